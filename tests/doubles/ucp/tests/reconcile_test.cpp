// Tests the reconciler against an engine in memory.
#include "ucp/reconcile.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <mutex>
#include <regex>
#include <utility>

#include "ddc/certificates.h"

namespace ucp {
namespace {

using ddc::Json;

struct Machine {
  std::mutex mutex;
  std::map<std::string, Json> containers;  // The name of a container is also its ID.
  int requests_left = -1;                  // At 0 the client counts as killed.

  Json answer(const std::string& request) {
    const std::scoped_lock lock(mutex);
    if (requests_left == 0) throw ddc::Fatal("killed");
    --requests_left;
    static const std::regex target(R"((\w+) /\w+/(create\?name=)?([\w-]+)(/start)?)");
    std::smatch found;
    std::regex_search(request, found, target);
    const std::string name = found[3];
    if (name == "json") return list();
    if (found[2].matched) {
      const Json body = Json::parse(request.substr(request.find("\r\n\r\n")));
      containers[name] = {
          {"Names", {"/" + name}}, {"Labels", body.at("Labels")}, {"State", "created"}};
    }
    if (found[4].matched) containers.at(name)["State"] = "running";
    if (request.starts_with("DELETE /containers/")) containers.erase(name);
    return {{"Id", name}};
  }

  Json list() const {
    Json all = Json::array();
    for (const auto& [name, container] : containers) all.push_back(container);
    return all;
  }
};

class Connection : public ddc::Stream {
 public:
  explicit Connection(Machine& machine) : machine_(machine) {}

  void write(std::string_view request) override {
    response_ = "HTTP/1.1 200 OK\r\n\r\n" + machine_.answer(std::string(request)).dump();
  }
  bool read(std::string& to) override {
    to += response_;
    return !std::exchange(response_, "").empty();
  }
  void end_writing() override {}
  int descriptor() const override { return -1; }

 private:
  Machine& machine_;
  std::string response_;
};

class Reconcile : public testing::Test {
 protected:
  Reconcile() {
    setenv("STANDIN_VERSION", "3.3.4", 1);
    setenv("STANDIN_REPOSITORY", "mirantis", 1);
    state_.cluster_authority = state_.client_authority = ddc::new_authority("test");
  }

  void run(bool manager) {
    reconcile(engine_, {.id = "n1", .name = "node1", .address = "10.0.0.1", .manager = manager},
              state_);
  }

  // Sets up a new worker and tells whether so many requests were too few.
  bool is_killed_after(int requests) {
    machine_.containers.clear();
    machine_.requests_left = requests;
    try {
      run(false);
      return false;
    } catch (const ddc::Fatal&) {
      machine_.requests_left = -1;
      return true;
    }
  }

  Machine machine_;
  ddc::Engine engine_{[this] { return std::make_unique<Connection>(machine_); }};
  State state_;
};

TEST_F(Reconcile, FinishesWhatAKilledRunLeft) {
  for (const bool promoted : {false, true}) {
    int requests = 0;
    for (; is_killed_after(requests); ++requests) {
      run(promoted);
      for (const Part& part : parts_of(own_version(), promoted)) {
        ASSERT_EQ(machine_.containers.at(part.name).value("State", ""), "running")
            << part.name << " after " << requests << " requests";
      }
    }
    EXPECT_GT(requests, 3);
  }
}

TEST_F(Reconcile, LeavesAStoppedContainerAlone) {
  run(false);
  machine_.containers.at("ucp-proxy")["State"] = "exited";
  run(false);
  EXPECT_EQ(machine_.containers.at("ucp-proxy").value("State", ""), "exited");
}

}  // namespace
}  // namespace ucp
