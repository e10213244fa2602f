// The table of job kinds for which the controller has a part of its own in accepting a request.
// Jobs::create calls the hooks in their order here. Each request has its own object, in one thread.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "controller/jobs/job_queue.h"
#include "controller/jobs/jobs.h"
#include "plan/rules/losses.h"

namespace clusterctl::controller {

struct RequestSurroundings {
  Core& core;
  Adoptions& adoptions;
  std::shared_ptr<const fleet::Looked> looked;
};

// The base class serves all kinds without a row. An error from any function refuses the request.
class RequestHooks {
 public:
  explicit RequestHooks(RequestSurroundings around) : around_(std::move(around)) {}
  virtual ~RequestHooks() = default;
  RequestHooks(const RequestHooks&) = delete;
  RequestHooks& operator=(const RequestHooks&) = delete;

  // Finds out what the planner needs. It runs without the controller's lock, so it may take long.
  virtual Status gather(const plan::Request& request);
  // Returns the answer if the kind plans and commits its job by itself.
  virtual std::optional<Result<Accepted>> accept(Edit& edit, const plan::Request& request,
                                                 const Origin& origin);
  // Completes the request with what `gather` has found.
  virtual Result<plan::Request> settle(const State& now, const plan::Request& request);
  virtual Result<plan::Plan> make_plan(const State& now, const plan::Request& request);

 protected:
  Core& core() const { return around_.core; }
  Adoptions& adoptions() const { return around_.adoptions; }
  const fleet::Looked& looked() const { return *around_.looked; }

 private:
  RequestSurroundings around_;
  std::optional<plan::Survey> survey_;
  std::shared_ptr<const fleet::Workloads> last_look_;
  std::vector<Problem> site_warnings_;
};

std::unique_ptr<RequestHooks> request_hooks_of(std::string_view kind,
                                               const RequestSurroundings& around);

}  // namespace clusterctl::controller
