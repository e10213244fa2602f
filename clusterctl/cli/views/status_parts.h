// Words the parts of `status`, each in a whole and a brief form. status_view.h chooses among them.
// The functions are pure and thread-safe. A width of 0 shortens nothing.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/json.h"
#include "cli/wrap.h"

namespace clusterctl::cli {

struct Wording {
  Lines whole, brief;
};

// One row of the verdict.
struct StatusRow {
  Lines head, remedy;       // `remedy` includes the hint, without which a command may be of no use.
  Wording detail, related;  // `related` has the folded findings, and a range that is long.
};
StatusRow status_row(const Json& row, Time now, int width, bool color);

// A list of jobs or warnings. `entries` has only as many as the screen could hold.
struct StatusList {
  std::string title;
  size_t total = 0;
  std::vector<Wording> entries{};
};
StatusList status_jobs(std::string title, const Json& jobs, const Screen& screen, bool color);
// Leaves out what a row of the verdict already says.
StatusList status_warnings(const Json& status, const Screen& screen);

// Returns the lines on the nodes, the virtual address and the age of the facts.
Lines status_overview(const Json& status, Time now, int width);
// Returns the table of the services that need a majority.
Lines status_quorums(const Json& status, int width);

}  // namespace clusterctl::cli
