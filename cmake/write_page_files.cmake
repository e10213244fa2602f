# Writes the C++ source OUTPUT, which holds the FILES of FOLDER under the paths at which the daemon serves them.
function(add_row path hex)
  string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${hex}")
  set(rows "${rows}      {\"${path}\", \"${escaped}\"sv},\n" PARENT_SCOPE)
endfunction()

list(SORT FILES)
foreach(file IN LISTS FILES)
  file(RELATIVE_PATH name ${FOLDER} ${file})
  file(READ ${file} hex HEX)
  if(name MATCHES "^css/")
    string(APPEND style "${hex}")
  elseif(name STREQUAL "index.html")
    add_row(/ "${hex}")
  else()
    add_row(/${name} "${hex}")
  endif()
endforeach()
add_row(/style.css "${style}")

file(WRITE ${OUTPUT} "#include \"api/page_files.h\"

std::span<const clusterctl::api::PageFile> clusterctl::api::embedded_page_files() {
  using namespace std::string_view_literals;
  static constexpr PageFile kFiles[] = {
${rows}  };
  return kFiles;
}
")
