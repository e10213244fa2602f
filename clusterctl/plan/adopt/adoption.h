// Works out the records and variables with which a swarm that was looked at becomes the fleet.
// Pure; any thread. The result points into the findings, which must outlive it.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "catalog/catalog.h"
#include "plan/rules/adoption_report.h"

namespace clusterctl::plan {

struct AdoptionRules {
  bool trust_notes = false;
  Time now{};
  std::function<std::string()> new_id;
  // It refuses the variables that an operator could not set either, and all secret ones.
  std::function<Status(const Json&)> check_vars;
};

// Says what becomes of one member.
struct MemberOutcome {
  const SwarmMember* member = nullptr;
  const AskedMachine* machine = nullptr;  // It is set if the member is adopted now.
  std::string node;                       // the id of its node, unless it is left out
  std::optional<Problem> left_out;
};

struct Adoption {
  fleet::Snapshot after;               // with the new records, globals and name of the cluster
  std::set<std::string> changed;       // node ids
  std::vector<MemberOutcome> members;  // managers first
  Json etcd = Json::object(), vip = Json::object();
  std::vector<Problem> warnings;
  std::vector<Problem> later;  // work that the cluster lacks, with its command as the hint
  std::vector<Problem> needs;  // variables to set, which their codes name

  std::vector<const MemberOutcome*> newcomers() const;
};

// The code of the later work without which no manager can join the adopted etcd.
inline constexpr const char* kAuthorityLost = "etcd_authority_lost";

Result<Adoption> propose_adoption(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                                  const SwarmFindings& findings, const AdoptionRules& rules);

// Returns the fields of GET /v1/adoptions/{id} that describe the proposal.
Json adoption_json(const fleet::Snapshot& before, const Adoption& adoption);
// Returns the warnings that the job keeps: the members that are left out, and a lost authority.
std::vector<Problem> lasting_warnings(const Adoption& adoption);

// These are the last steps of propose_adoption. `first` is true if no node is commissioned yet.
void place_found_variables(const catalog::Catalog& catalog, const AdoptionRules& rules, bool first,
                           Adoption& adoption);
void advise_on_adoption(const fleet::Snapshot& before, const catalog::Catalog& catalog,
                        const SwarmFindings& findings, Adoption& adoption);

}  // namespace clusterctl::plan
