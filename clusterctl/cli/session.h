// The Session gives a running command its terminal, daemon connection, clock and output format.
// It lives for one command. Single-threaded.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/record_check.h"
#include "base/build.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/command.h"
#include "cli/context_file.h"
#include "cli/terminal.h"
#include "client/curl_client.h"
#include "client/rest_client.h"
#include "client/sse_reader.h"

namespace clusterctl::cli {

enum class Format { kTable, kWide, kJson, kYaml, kName };
class Table;
using Query = std::vector<std::pair<std::string, std::string>>;

struct Session {
  Terminal& terminal;
  client::RestClient& rest;
  client::Timer& timer;
  const Tree& tree;
  std::string version;  // client version
  Format format = Format::kTable;
  bool quiet = false;
  bool color = false;
  bool asked = false;          // a request was sent, so an error may come from the daemon
  size_t requested_nodes = 0;  // the total in "3 of 12 nodes refused"
  // Creates a client for commands that choose their own server (needs_server is false).
  std::function<std::unique_ptr<client::RestClient>(client::Settings)> connect = nullptr;
  bool compact = false;      // print each JSON document on one line, for streams
  Connection given{};        // connection options from the command line
  fs::path contexts_path{};  // the contexts file; empty without a home directory
  std::map<std::string, std::string> env{};
  // Opens a second connection to the daemon, so that a stream and requests can run together.
  std::function<std::unique_ptr<client::RestClient>()> second_client{};
  // Returns the wall-clock time, used to show ages.
  std::function<Time()> today = [] { return SystemClock().now(); };
  Build build{};  // of the client
  backup::RecordCheck check_records = nullptr;

  bool structured() const { return format == Format::kJson || format == Format::kYaml; }
  bool names_only() const { return quiet || format == Format::kName; }

  // These return the body of a 2xx response. It must be an object, or empty, which gives null.
  Result<Json> get(const std::string& path, Query query = {});
  Result<Json> call(const std::string& method, const std::string& path, Json body,
                    std::map<std::string, std::string> headers = {});
  // Returns a string member of a response, or an error if it is missing or empty.
  Result<std::string> required_text(const Json& answer, std::string_view key) const;
  // Fetches up to `limit` items of the paged list `key`, or one page if there is no limit. The
  // other members of the result come from the last page.
  Result<Json> get_some(const std::string& path, Query query, const std::string& key,
                        std::optional<int64_t> limit);
  // Fetches every page and returns the items of the list `key`.
  Result<Json> get_all(const std::string& path, Query query, const std::string& key);

  // Prints to standard output. In a terminal, a sentence breaks at words.
  void line(std::string_view text);
  void note(std::string_view text);  // prints to standard error, unless quiet
  // Prints a suggested next step, unless the output is quiet or machine-readable.
  void next(std::string_view text);
  void data(const Json& value);                   // prints JSON or YAML
  std::string document(const Json& value) const;  // returns what data() would print
  // Returns the width for the text of a view, or 0 without a terminal and with -o wide.
  int view_width() const { return format == Format::kWide ? 0 : terminal.text_width(); }
  // Renders a table for the terminal, and names the columns that it leaves out. A pipe gets the
  // exact table, unless that is wider than COLUMNS.
  std::string rendered(const Table& table) const;
  void warnings(const Json& answer);  // prints a response's warnings as notes
};

// Returns a value as YAML, or else as JSON. `compact` is for streams of documents.
std::string document_text(const Json& value, Format format, bool compact = false);
// Returns an error's message or hint without tokens and control characters.
std::string shown_error_text(const std::string& text);

// Prints "error: …" and "hint: …" to standard error, with the problems and a count of the refused
// nodes. In a terminal, it fits the screen.
void print_error(Terminal& terminal, const Error& error, size_t requested_nodes, bool color);

}  // namespace clusterctl::cli
