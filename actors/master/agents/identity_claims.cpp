// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/identity_claims.hpp"

#include <utility>

namespace agora {

void identity_claims::add(claim waiting) {
  auto session = waiting.session;
  claims_.insert_or_assign(session, std::move(waiting));
}

std::optional<identity_claims::claim>
identity_claims::take(session_number session, session_number holder) {
  auto found = claims_.find(session);
  if (found == claims_.end() || found->second.holder != holder)
    return std::nullopt;
  return std::move(claims_.extract(found).mapped());
}

std::vector<identity_claims::claim>
identity_claims::take_all(session_number holder) {
  std::vector<claim> taken;
  for (auto next = claims_.begin(); next != claims_.end();)
    if (auto current = next++; current->second.holder == holder)
      taken.push_back(std::move(claims_.extract(current).mapped()));
  return taken;
}

void identity_claims::drop(session_number session) {
  claims_.erase(session);
}

} // namespace agora
