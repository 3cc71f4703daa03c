// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/codes.hpp"
#include "runtime/contract/older_wording.hpp"
#include "runtime/json/json_value.hpp"

#include <map>

namespace agora {

/// Stands in for the verdict that a scheduler of an older release lacks.
class older_verdicts {
public:
  /// @param service An entry of /agora/health; may be null.
  /// @param is_deployed No deployment waits for it.
  json_value of(const json_value& service, bool is_deployed) {
    const auto& health = service["health"];
    const auto& state = health["state"].text();
    auto restarts = health["restarts"].number();
    auto first = restarts_.try_emplace(service["id"].text(), restarts).first;
    auto is_earlier = state == "crashing" && restarts <= first->second;
    auto is_stuck = !is_earlier && (state == "crashing" || state == "halted");
    auto has_failed = (is_stuck && is_deployed)
                      || (!is_earlier && service["needsChange"].is_true());
    return json_object{
      {"state", has_failed        ? "FAILED"
                : state == "fine" ? "SUCCEEDED"
                                  : "PENDING"},
      {"code", is_earlier ? codes::crashed_before : ""},
      {"stuck",
       is_stuck || state == "never fits"
         || older_wording::means(codes::quota_limit, health["reason"].text(),
                                 health["code"].text())},
      {"id", service["id"]},
      {"health", health}};
  }

private:
  /// By service, when it was first seen.
  std::map<std::string, double> restarts_;
};

} // namespace agora
