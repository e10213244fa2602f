#include "plan/apply/difference.h"

namespace clusterctl::plan {

Json to_json(const FieldChange& c) {
  return {{"field", c.field}, {"from", c.from}, {"to", c.to}};
}

Json to_json(const Difference& d) {
  static constexpr const char* kWords[] = {"add", "change", "remove"};
  Json nodes = Json::array(), globals = Json::array(), steps = Json::array(),
       warnings = Json::array();
  for (const NodeDifference& n : d.nodes) {
    Json fields = Json::array();
    for (const FieldChange& c : n.fields) fields.push_back(to_json(c));
    nodes.push_back(
        {{"name", n.name}, {"what", kWords[static_cast<int>(n.what)]}, {"fields", fields}});
  }
  for (const FieldChange& c : d.globals) globals.push_back(to_json(c));
  for (const Step& s : d.steps) {
    Json step = to_json(s.plan, d.after);
    if (s.removes) step["removes"] = true;
    steps.push_back(std::move(step));
  }
  for (const Problem& w : d.warnings)
    warnings.push_back(
        {{"code", w.code}, {"message", w.message}, {"hint", w.hint}, {"node", w.node}});
  return {{"nodes", nodes},         {"globals", globals},       {"steps", steps},
          {"missing", d.missing},   {"unchanged", d.unchanged}, {"warnings", warnings},
          {"left_out", d.left_out}, {"nothing", d.nothing()}};
}

}  // namespace clusterctl::plan
