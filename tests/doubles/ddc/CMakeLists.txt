# The programs of the stand-ins. No part of the normal build: `build` in this folder calls it.
cmake_minimum_required(VERSION 4.4)
project(standins LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
add_compile_options(-O1 -Wall -Wextra -Wno-missing-field-initializers)
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

# Images hold nothing but a program, so the programs need no shared library.
set(OPENSSL_USE_STATIC_LIBS ON)
set(ZLIB_USE_STATIC_LIBS ON)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
find_package(nlohmann_json REQUIRED)
find_library(ZLIB_ARCHIVE libz.a REQUIRED)

get_filename_component(DOUBLES ${CMAKE_CURRENT_SOURCE_DIR} DIRECTORY)
include_directories(${DOUBLES})
add_link_options(-static -s)

function(standin_sources variable folder)
  file(GLOB found CONFIGURE_DEPENDS ${DOUBLES}/${folder}/*.cpp)
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

standin_sources(shared ddc)
add_library(ddc STATIC ${shared})
target_link_libraries(ddc PUBLIC OpenSSL::SSL OpenSSL::Crypto ${ZLIB_ARCHIVE} nlohmann_json::nlohmann_json Threads::Threads)

# Each product has a program for people, tool.cpp, and one for the containers on nodes, node_program.cpp.
foreach(product ucp dtr)
  standin_sources(sources ${product})
  list(REMOVE_ITEM sources ${DOUBLES}/${product}/tool.cpp ${DOUBLES}/${product}/node_program.cpp)
  add_library(${product}_parts STATIC ${sources})
  target_link_libraries(${product}_parts PUBLIC ddc)
  foreach(program tool node_program)
    add_executable(${product}_${program} ${DOUBLES}/${product}/${program}.cpp)
    target_link_libraries(${product}_${program} PRIVATE ${product}_parts)
  endforeach()
endforeach()

standin_sources(sources volplugin)
add_executable(volplugin ${sources})
target_link_libraries(volplugin PRIVATE ddc)

# tests/contract/test_reconciler.py builds and runs this.
find_package(GTest QUIET)
if(GTest_FOUND)
  add_executable(ucp_reconcile_test ${DOUBLES}/ucp/tests/reconcile_test.cpp)
  target_link_libraries(ucp_reconcile_test PRIVATE ucp_parts GTest::gtest_main)
endif()
