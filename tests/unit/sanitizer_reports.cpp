// Appends the sanitizers' reports to REPORTS_FILE, which scripts/test reads after a suite. Every
// program of a sanitizer build contains this, so it also works in a child with an empty
// environment and no standard error. It is compiled without a sanitizer and does not allocate.
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cstring>

extern "C" [[gnu::weak]] void __asan_set_error_report_callback(void (*callback)(const char*));

namespace {

void write_line(int file, const char* text) {
  char newline = '\n';
  const iovec line[] = {{const_cast<char*>(text), std::strlen(text)}, {&newline, 1}};
  [[maybe_unused]] const auto written = ::writev(file, line, 2);
}

void keep(const char* text) {
  const int file = ::open(REPORTS_FILE, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
  if (file < 0) return;
  write_line(file, text);
  ::close(file);
}

// Only the address sanitizer offers the whole text, with its stack traces.
[[gnu::constructor]] void keep_whole_reports() {
  if (__asan_set_error_report_callback) __asan_set_error_report_callback(keep);
}

}  // namespace

// Every sanitizer ends a report with this call. The summary names the fault and its place.
extern "C" void __sanitizer_report_error_summary(const char* summary) {
  keep(summary);
  write_line(STDERR_FILENO, summary);
}
