#include "controller/state/join_token_record.h"

#include "base/json_fields.h"

namespace clusterctl::controller {

std::string_view state_word(const JoinToken& token, Time now) {
  if (token.revoked) return "revoked";
  if (token.used >= token.uses) return "used";
  return now >= token.expires ? "expired" : "active";
}

void convert(JsonFields& f, JoinToken& t) {
  f.required("id", t.id).not_empty();
  f.required("by", t.by);
  f.required("created", t.created);
  f.required("expires", t.expires);
  f.required("uses", t.uses).at_least(1);
  f.required("used", t.used).at_least(0);
  f.required("revoked", t.revoked);
  f.required("revoked_by", t.revoked_by);
  if (f.is_record()) f.required("digest", t.digest).not_empty();
}

Json to_json(const JoinToken& token, Time now) {
  Json out = encode_view(token);
  out["state"] = state_word(token, now);
  return out;
}

}  // namespace clusterctl::controller
