# Writes the C++ source OUTPUT with the commit of the tree TOP. The file is left alone if it says that already.
cmake_minimum_required(VERSION 4.4)

set(commit "$Format:%H$")  # git archive puts the commit here; see .gitattributes.
if(EXISTS ${TOP}/.git)
  execute_process(COMMAND git -C ${TOP} rev-parse HEAD OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND git -C ${TOP} --no-optional-locks status --porcelain --untracked-files=no OUTPUT_VARIABLE changes ERROR_QUIET)
endif()
if(commit MATCHES "^[0-9a-f]+$")
  string(SUBSTRING ${commit} 0 12 commit)
  if(changes)
    string(APPEND commit -dirty)
  endif()
else()
  set(commit "")
endif()

file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT "namespace clusterctl::daemon {
extern const char* const kCommit;
const char* const kCommit = \"@commit@\";
}  // namespace clusterctl::daemon
")
