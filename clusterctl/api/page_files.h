// Declares the files of web/ that cmake/clusterctl_page.cmake puts into the program.
// Constant; any thread.
#pragma once

#include <span>
#include <string_view>

namespace clusterctl::api {

struct PageFile {
  std::string_view path;  // as served: "/", "/style.css", "/js/app.js"
  std::string_view content;
};

std::span<const PageFile> embedded_page_files();

}  // namespace clusterctl::api
