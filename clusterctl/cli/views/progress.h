// Turns a job's event stream into progress output: lines to append and a block to redraw.
// It does no I/O and reads no clock. Events are untrusted. Single-threaded.
//
// Appended lines say which nodes fail, but not why: the job's result tells each cause once.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/json.h"
#include "base/name_ranges.h"
#include "cli/views/remarks.h"
#include "client/sse_reader.h"

namespace clusterctl::cli {

class Progress {
 public:
  using Ms = std::chrono::milliseconds;
  enum class Style {
    kLive,    // The block shows the present, and a few lines sum up the past.
    kLog,     // Each stage gets a few lines, and each batch of a large job gets one.
    kVerbose  // Each service of each node gets a line.
  };

  // `width` is the one at which appended lines are wrapped.
  Progress(const std::vector<std::string>& nodes, Style style, int width = 80);

  // Consumes an event and returns the lines to append. `now` is any monotonic time.
  Lines feed(const client::SseMessage& message, Ms now);
  // Returns the stage and its nodes, limited to `max_lines` and `width`. Nodes that do the same
  // share a line if there is no room for one each.
  Lines block(int width, int max_lines, Ms now) const;

  bool ended() const { return ended_; }
  bool paused() const { return paused_; }

 private:
  struct Node {
    std::string service, latest;         // `latest` names the last task that has ended
    std::string failure;                 // its message
    std::vector<std::string> open;       // tasks that have begun on this node alone, oldest first
    std::set<std::string> announced;     // services that have had their line in this stage
    std::vector<std::string> remaining;  // what the current task still waits for
    size_t remaining_count = 0;          // including what `remaining` leaves out
    int changed = 0;
    std::optional<Time> last;
  };
  struct NaturalOrder {
    bool operator()(const std::string& a, const std::string& b) const { return natural_less(a, b); }
  };
  struct Stage {
    std::string name, key, service, task;
    int64_t batch = 0;
    std::optional<Time> start, end;
    bool open = false;
    std::map<std::string, Node, NaturalOrder> nodes;
    std::set<std::string> announced, narrated;  // the services and the nodes that have lines
    std::vector<std::string> failed, up_to_date;
    std::vector<Remark> differences;
  };
  // A batch, or a stage outside batches, as far as it has run.
  struct Round {
    int64_t batch = 0;
    std::optional<Time> start, end;
    std::vector<std::string> stages, failed;
    std::set<std::string> nodes;
  };
  struct Row {
    std::string text;
    const Node* held_up = nullptr;  // the node, if a drain waits for it
    size_t nodes = 1;
  };

  Lines feed_state(const Json& document);
  Lines feed_stage(const Json& stage);
  Lines feed_task(const Json& event);
  Lines feed_waiting(const std::string& name, Node& node, const Json& event);
  Lines feed_result(const std::string& name, Node& node, const Json& event);
  Lines feed_differences(const std::string& name, const Json& found);
  Lines announce(const std::string& name, Node& node, const Json& event);
  bool narrates(const std::string& name);
  Lines begin_stage(const std::string& key, const Json& stage);
  Lines end_stage();
  Lines end_round();
  Lines end_job();
  Lines difference_lines() const;
  void note_time(const std::optional<Time>& t);
  Lines timed(const std::string& sentence) const;

  // These build the block, in progress_block.cpp.
  std::string headline(Ms now) const;
  std::vector<Row> rows_by_node() const;
  std::vector<Row> rows_by_activity(size_t names_width) const;
  static Lines remaining_rows(const Node& node, int width, size_t limit);

  const Style style_;
  const Viewport viewport_;
  const size_t job_nodes_;
  Stage stage_;
  Round round_;
  std::set<std::string> done_, failed_;  // the nodes of earlier batches and stages
  size_t told_rounds_ = 0, untold_batches_ = 0, untold_stages_ = 0;
  Ms untold_time_{};
  std::optional<Time> first_, last_;
  Ms now_{};
  std::optional<Time> epoch_;  // the daemon's time when the monotonic time was 0
  bool ended_ = false, paused_ = false;
};

}  // namespace clusterctl::cli
