// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/attachment_line.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace agora {

void attachment_line::join(session_number session,
                           session::AttachAgent&& request) {
  requests_.insert_or_assign(session, std::move(request));
}

std::optional<attachment_line::waiting> attachment_line::next() {
  if (under_way_ >= let_through || requests_.empty())
    return std::nullopt;
  ++under_way_;
  auto first = requests_.extract(requests_.begin());
  return waiting{first.key(), std::move(first.mapped())};
}

void attachment_line::done() {
  AGORA_CHECK(under_way_ > 0);
  --under_way_;
}

void attachment_line::leave(session_number session) {
  requests_.erase(session);
}

bool attachment_line::has(const std::string& uid) const {
  return std::any_of(requests_.begin(), requests_.end(), [&](auto& one) {
    return one.second.uid() == uid;
  });
}

} // namespace agora
