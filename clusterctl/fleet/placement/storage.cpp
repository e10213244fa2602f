#include "fleet/placement/storage.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/placement/registry.h"
#include "fleet/vars.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

// A storage type, as dtr_storage names it.
struct Storage {
  std::string_view word;
  bool shared;
};
constexpr Storage kStorage[] = {
    {"local", false}, {"filesystem", false}, {"volplugin", true}, {"nfs", true}, {"s3", true},
    {"azure", true},  {"gcs", true},         {"swift", true},     {"oss", true},
};

std::string storage_of(const Json& vars) {
  const std::string word = var_text(vars, "dtr_storage");
  return word.empty() || word == "filesystem" ? "local" : word;
}

const Storage* known_storage(std::string_view word) {
  const auto it = std::find_if(std::begin(kStorage), std::end(kStorage),
                               [&](const Storage& s) { return s.word == word; });
  return it == std::end(kStorage) ? nullptr : &*it;
}

constexpr const char* kShared =
    "`clusterctl global set registry_storage=nfs` (or volplugin, s3, azure, gcs, swift, oss)";

// The machine as `check` found it: ` (b-series, "Cisco Systems Inc UCSB-B200-M4")`; empty when
// nothing is known of it.
std::string seen_machine(const Node& node) {
  if (!node.status.hardware) return "";
  const Hardware& h = *node.status.hardware;
  std::vector<std::string> parts;
  if (!h.series.empty() && h.series != "other") parts.push_back(h.series);
  const std::string model = trim(h.vendor + " " + h.model);
  if (!model.empty()) parts.push_back(shown(model));
  return parts.empty() ? "" : " (" + join(parts, ", ") + ")";
}

bool is_blade(const Node& node) {
  return node.status.hardware && node.status.hardware->series == "b-series";
}

// Checks storage on the node's own disk. `total` is the resulting number of registry nodes.
void check_local(const Placement& p, const Candidate& c, size_t total, Findings& out) {
  const bool installed = std::ranges::any_of(p.registry_services, [&](const std::string& name) {
    return c.node->status.services.contains(name);
  });
  const std::string machine = c.node->name + seen_machine(*c.node);
  if (is_blade(*c.node)) {
    out.refuse(
        "local_storage_on_blade", c,
        std::format(
            "{} is a blade and must not keep images on its own disk, but registry_storage is local",
            machine),
        std::string(kShared) + ", or choose a rack server");
  } else if (total > 1) {
    out.refuse(
        "storage_not_shared", c,
        std::format("{}: {} registry nodes need shared storage, but registry_storage is local",
                    c.node->name, total),
        kShared);
  } else if (!installed) {  // An installation fixes the storage.
    out.warn("local_storage", c.node->name,
             std::format("{} keeps the images on its own disk: they are lost with it, and no "
                         "replica can be added",
                         machine),
             kShared);
  }
}

// volplugin lets one container mount a volume unless its policy is unlocked, and even a single
// replica has several. The role `dtr` checks a policy that the variables do not describe.
void check_unlocked(const Candidate& c, bool registry_exists, Findings& out) {
  const std::string driver = var_text(c.vars, "dtr_volume_driver");
  const std::string volume = var_text(c.vars, "dtr_volume");
  const std::string name = volume.substr(0, volume.find('/'));
  const Json* policies = find_var(c.vars, "volplugin_policies");
  const Json* policy = policies ? find_var(*policies, name) : nullptr;
  if (!policy || (!driver.empty() && driver != "volcontiv")) return;
  if (var_text(*policy, "unlocked") == "true") return;
  std::string message = std::format(
      "{}: the policy {} of dtr_volume is not unlocked, so only one container can mount the volume",
      c.node->name, shown(name));
  std::string hint = "use an NFS policy with `unlocked: true`, or another dtr_storage";
  if (registry_exists || is_commissioned(*c.node)) {
    out.warn("storage_locked", c.node->name, std::move(message), std::move(hint));
  } else {
    out.refuse("storage_locked", c, std::move(message), std::move(hint));
  }
}

}  // namespace

void check_registry_storage(const Placement& p, Findings& out) {
  const auto existing = existing_registry(p);
  std::vector<const Candidate*> fresh;
  for (const Candidate& c : p.candidates) {
    if (p.registry.carried(c.capabilities) && c.registry_unmet.empty()) fresh.push_back(&c);
  }
  if (fresh.empty()) return;
  const Json& vars_before = existing.empty() ? fresh[0]->vars : existing[0]->vars;
  const std::string before = storage_of(vars_before);
  const std::string& other = existing.empty() ? fresh[0]->node->name : existing[0]->node->name;
  for (const Candidate* c : fresh) {
    const std::string word = storage_of(c->vars);
    const Storage* storage = known_storage(word);
    if (!storage) {
      std::vector<std::string> words;
      for (const Storage& s : kStorage) words.emplace_back(s.word);
      out.refuse("unknown_storage", *c,
                 std::format("{}: registry_storage {} is not known", c->node->name, shown(word)),
                 "one of: " + join(words, ", "));
    } else if (word != before) {
      out.refuse("storage_differs", *c,
                 std::format("{} would keep images in {}, {} keeps them in {}", c->node->name, word,
                             other, before),
                 "set registry_storage once for all nodes of the registry, as a global");
    } else if (!storage->shared) {
      check_local(p, *c, existing.size() + fresh.size(), out);
    } else if (word == "volplugin") {
      check_unlocked(*c, !existing.empty(), out);
    }
  }
}

}  // namespace clusterctl::fleet
