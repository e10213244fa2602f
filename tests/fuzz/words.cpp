// The input is read as each kind of word that people type: selector, range, address, time, number.
#include "ansible/ssh_args.h"
#include "base/duration.h"
#include "base/ids.h"
#include "base/name_ranges.h"
#include "base/names.h"
#include "base/numbers.h"
#include "base/strings.h"
#include "base/time.h"
#include "base/versions.h"
#include "client/endpoint.h"
#include "discover/targets.h"
#include "fleet/placement/subnet.h"
#include "fleet/selector.h"
#include "harness.h"
#include "inventory/host_ranges.h"
#include "inventory/ssh_arguments.h"

namespace clusterctl::fuzz {
namespace {

constexpr size_t kMostJoined = 200;  // Joining longer lists again would only slow the fuzzer.

std::set<std::string> set_of(const std::vector<std::string>& names) {
  return {names.begin(), names.end()};
}

void read_selector(std::string_view input) {
  const auto selector = fleet::Selector::parse(input);
  if (!accepted(selector) || selector->empty()) return;
  const std::map<std::string, std::string> labels{{"rack", "r1"}, {"gpu", ""}};
  const auto narrower = fleet::Selector::parse(std::string(input) + ",rack=r1");
  require(narrower && narrower->matches(labels) == selector->matches(labels),
          "a term that holds changes nothing");
}

void read_ranges(const std::string& input) {
  accepted(inventory::check_ranges(input));
  inventory::has_uneven_range(input);
  if (const auto hosts = inventory::expand_range(input); accepted(hosts))
    require(hosts->size() <= inventory::kMaxInventoryHosts, "a range of hosts is limited");
  const auto names = expand_name_lists({input});
  if (!accepted(names) || names->size() > kMostJoined || !std::ranges::all_of(*names, is_name))
    return;
  const auto again = expand_name_lists(name_ranges(*names));
  require(again && set_of(*again) == set_of(*names), "joined names give the same names",
          join(name_ranges(*names), " "));
  if (names->size() < 2) return;
  require(
      !natural_less(names->front(), names->back()) || !natural_less(names->back(), names->front()),
      "of two names only one comes first");
}

void read_targets(std::string_view input) {
  discover::Targets targets;
  if (!accepted(discover::add_targets_in(targets, input))) return;
  require(targets.size() <= discover::kMaxTargets, "targets are limited");
  std::vector<std::string> hosts, hosts_again;
  for (const discover::Target& target : targets) {
    require(!target.host.empty() && target.host[0] != '-' && !target.user.starts_with('-'),
            "no target is an option of ssh", target.host);
    require_line(target.user + target.host);
    hosts.push_back(target.host);
  }
  if (hosts.size() > kMostJoined) return;
  const std::string joined = join(discover::address_ranges(hosts), " ");
  discover::Targets again;
  const bool read = discover::add_targets_in(again, joined).has_value();
  for (const discover::Target& target : again) hosts_again.push_back(target.host);
  require(read && set_of(hosts_again) == set_of(hosts), "joined targets give the same hosts",
          joined);
}

void read_addresses(std::string_view input) {
  if (const auto subnet = fleet::Subnet::parse(input)) {
    const std::string_view ip = input.substr(0, input.find('/'));
    require(subnet->contains(ip) && subnet->overlaps(*subnet), "a subnet holds its own address");
    subnet->is_edge(ip);
  }
  if (is_addr(input)) require(is_addr(canonical_addr(input)), "an address stays one");
  if (const auto login = read_login(input))
    require(!login->host.starts_with('-') && !login->user.starts_with('-'), "a login is no option");
  is_loopback(input);
  accepted(client::parse_endpoints(input));
  accepted(inventory::read_ssh_arguments(input));
  require(inventory::shell_words(ansible::shell_word(input)) == std::vector{std::string(input)},
          "a quoted word is read as it is written");
}

void read_quantities(const std::string& input) {
  if (const auto time = parse_time(input); accepted(time))
    require(parse_time(format_time(*time)) == *time, "a time is read as it is written");
  constexpr DurationLimits kLimits{std::chrono::milliseconds(0), std::chrono::days(3650),
                                   std::chrono::milliseconds(1), std::chrono::hours(24)};
  if (const auto length = parse_duration_within(input, kLimits); accepted(length))
    require(*length >= kLimits.least && *length <= kLimits.most, "a duration is within its limits");
  if (const auto length = parse_duration(input); accepted(length)) format_duration(*length);
  if (const auto number = parse_whole_number(input))
    require(parse_whole_number(std::to_string(*number)) == number, "a number stays the same");
  parse_boolean(input);
  ulid_time(input);
  require(!is_older(input, input), "no version is older than itself");
}

}  // namespace

void fuzz_one(std::string_view input) {
  const std::string text(input);
  read_selector(text);
  read_ranges(text);
  read_targets(text);
  read_addresses(text);
  read_quantities(text);
}

}  // namespace clusterctl::fuzz
