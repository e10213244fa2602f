# Makes the target `httplib` of the header that scripts/fetch-httplib finds.
set(CLUSTERCTL_HTTPLIB "" CACHE FILEPATH "The httplib.h to build with; empty: the environment's variable of this name, or else a download")

function(clusterctl_find_httplib)
  if(NOT CLUSTERCTL_HTTPLIB AND NOT "$ENV{CLUSTERCTL_HTTPLIB}" STREQUAL "")
    set_property(CACHE CLUSTERCTL_HTTPLIB PROPERTY VALUE "$ENV{CLUSTERCTL_HTTPLIB}")
  endif()
  # All presets share one download.
  set(cache ${CMAKE_SOURCE_DIR}/build)
  cmake_path(IS_PREFIX cache ${CMAKE_BINARY_DIR} is_preset)
  if(NOT is_preset)
    set(cache ${CMAKE_BINARY_DIR})
  endif()
  set(script ${CMAKE_SOURCE_DIR}/scripts/fetch-httplib)
  execute_process(COMMAND ${script} ${cache}/httplib-downloads ${CLUSTERCTL_HTTPLIB} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
                  OUTPUT_VARIABLE header OUTPUT_STRIP_TRAILING_WHITESPACE RESULT_VARIABLE failed)
  if(failed)
    message(FATAL_ERROR "cpp-httplib is missing; the line above says what to do")
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
  configure_file(${header} ${CMAKE_BINARY_DIR}/httplib/httplib.h COPYONLY)
  add_library(httplib INTERFACE)
  target_include_directories(httplib SYSTEM INTERFACE ${CMAKE_BINARY_DIR}/httplib)
endfunction()
