# Gives `target` the commit of its sources as daemon::kCommit. Each build asks git, and a new commit costs one small
# compilation and a link.
function(clusterctl_name_commit target)
  set(output ${CMAKE_CURRENT_BINARY_DIR}/embed/commit.cpp)
  add_custom_target(clusterctl_find_commit BYPRODUCTS ${output} VERBATIM COMMENT "Finding the commit"
                    COMMAND ${CMAKE_COMMAND} -DTOP=${CMAKE_SOURCE_DIR} -DOUTPUT=${output} -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/write_commit.cmake)
  add_library(clusterctl_commit STATIC ${output})
  add_dependencies(clusterctl_commit clusterctl_find_commit)
  set_target_properties(clusterctl_commit PROPERTIES UNITY_BUILD OFF EXPORT_COMPILE_COMMANDS OFF)
  target_link_libraries(${target} PRIVATE clusterctl_commit)
endfunction()
