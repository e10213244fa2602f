// Matches failures against a table of known causes and returns a hint on what to do.
// The table is playbooks/hints.yml. It is immutable once read; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl::ansible {

// The details of one failure. Its untrusted texts are already split into lines of limited length.
struct Evidence {
  std::vector<std::string> message;  // the module's own message
  std::vector<std::string> output;   // standard error, else output
  std::optional<int64_t> rc;         // negative: a signal
  bool unreachable = false;
  bool whole_run = false;  // ansible-playbook itself aborted
  std::string code = "";   // the cause, if the module has named it
};

// The explanation of a failure. `code` and `hint` are empty if the cause is unknown.
struct Explanation {
  std::string line;  // the one line of the evidence that says why
  std::string code;
  std::string hint;
};

class Hints {
 public:
  // Refuses unknown keys, wrong types and entries that match everything. The Error names the entry.
  static Result<Hints> parse(std::string_view text, std::string_view file_name);
  static Result<Hints> read(const fs::path& file);
  // Returns the table that was compiled into the program.
  static Result<Hints> built_in();
  // Lets a site's entries give the advice. They never replace a code by which the daemon decides.
  void set_site(Hints site);

  // Uses the code in the evidence if it is a known one, or else the first entry that matches. The
  // hint is filled in with `node` (where the task failed), `service` and `target` (the node that
  // the task was for; `node` if empty).
  Explanation explain(const Evidence& evidence, std::string_view node, std::string_view service,
                      std::string_view target = "") const;
  std::vector<std::string> codes() const;

 private:
  struct Entry {
    std::string code, hint;
    std::vector<std::vector<std::string>> text;  // pieces between the asterisks, lower case
    std::vector<int64_t> rc;
    std::optional<bool> unreachable, whole_run;
  };
  static Result<Entry> parse_entry(const Json& value, const std::string& where);
  static bool fits(const Entry& entry, const Evidence& evidence,
                   const std::vector<std::string>& lowered, size_t& line);

  static Explanation first_match(const std::vector<Entry>& entries, const Evidence& evidence);
  Explanation usual_cause(const Evidence& evidence) const;

  std::vector<Entry> entries_, site_entries_;
};

// Returns the reason without using a table: the module's message unless it is generic ("non-zero
// return code"), otherwise the last line of output, otherwise the return code.
std::string plain_line(const Evidence& evidence);

// Splits untrusted text into non-empty lines without control characters. Returns the last
// `max_lines`, each cut to 2000 bytes.
std::vector<std::string> evidence_lines(std::string_view text, size_t max_lines = 100);

// Extracts evidence from the output of an aborted run: everything from the last line that begins
// with "ERROR!" or "[ERROR]:", or else the last lines.
Evidence output_evidence(std::string_view tail, int code, int signal);

}  // namespace clusterctl::ansible
