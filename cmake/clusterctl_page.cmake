# Puts the web page into a library of its own, as api::embedded_page_files() (api/page_files.h). A changed file costs one small
# compilation and a link.
function(clusterctl_page target folder)
  file(GLOB top CONFIGURE_DEPENDS ${folder}/index.html ${folder}/icon.svg)
  file(GLOB_RECURSE below CONFIGURE_DEPENDS ${folder}/css/*.css ${folder}/js/*.js)
  list(FILTER below EXCLUDE REGEX "/\\.[^/]*$")  # editors' lock files
  set(files ${top} ${below})
  set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/write_page_files.cmake)
  set(output ${CMAKE_CURRENT_BINARY_DIR}/embed/page_files.cpp)
  add_custom_command(OUTPUT ${output} DEPENDS ${files} ${script} VERBATIM
                     COMMAND ${CMAKE_COMMAND} -DFOLDER=${folder} "-DFILES=${files}" -DOUTPUT=${output} -P ${script})
  add_library(${target} STATIC ${output})
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/clusterctl)
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF EXPORT_COMPILE_COMMANDS OFF)
endfunction()
