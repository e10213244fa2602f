// The table of request fields that are one word or a flag, and that only some kinds take.
// It serves reading, checking and writing a request. Internal to this room; pure.
#pragma once

#include <array>
#include <string>

#include "plan/kinds.h"

namespace clusterctl::plan {

// A row sets either `text` or `flag`.
struct PlainField {
  Field field;
  std::string Request::* text = nullptr;
  bool Request::* flag = nullptr;

  bool given(const Request& r) const { return text ? !(r.*text).empty() : r.*flag; }
};

inline constexpr std::array kPlainFields{
    PlainField{.field = Field::kWith, .text = &Request::with},
    PlainField{.field = Field::kTakeVars, .flag = &Request::take_vars},
    PlainField{.field = Field::kAdoption, .text = &Request::adoption},
    PlainField{.field = Field::kTrustNotes, .flag = &Request::trust_notes},
    PlainField{.field = Field::kSwarmId, .text = &Request::swarm_id},
    PlainField{.field = Field::kSkipBackup, .flag = &Request::skip_backup},
    PlainField{.field = Field::kFrom, .text = &Request::from},
    PlainField{.field = Field::kFromBackup, .text = &Request::from_backup},
    PlainField{.field = Field::kNoReboot, .flag = &Request::no_reboot},
    PlainField{.field = Field::kUnasked, .flag = &Request::unasked},
    PlainField{.field = Field::kCutPower, .flag = &Request::cut_power},
    PlainField{.field = Field::kLampOff, .flag = &Request::lamp_off},
    PlainField{.field = Field::kAbrupt, .flag = &Request::abrupt},
    PlainField{.field = Field::kChangeServices, .flag = &Request::change_services},
    PlainField{.field = Field::kAll, .flag = &Request::all},
    PlainField{.field = Field::kSkipDead, .flag = &Request::skip_dead},
    PlainField{.field = Field::kWithServices, .flag = &Request::with_services},
};

}  // namespace clusterctl::plan
