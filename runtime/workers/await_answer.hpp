// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <caf/scoped_actor.hpp>

namespace agora {

/// Asks an actor from a thread that may block, such as a worker of the HTTP
/// server. Never call it in an actor.
template <class Answer, class Handle, class... Question>
result<Answer> await_answer(const Handle& actor, std::chrono::seconds timeout,
                            Question&&... question) {
  result<Answer> answer = fail(errc::timeout, "no answer in time");
  const caf::scoped_actor self{actor.home_system(), true};
  self->request(actor, timeout, std::forward<Question>(question)...)
    .receive(
      [&](Answer& given) {
        answer = std::move(given);
      },
      [&](caf::error& reason) {
        if (code_of(reason) != errc::none)
          answer = std::move(reason);
      });
  return answer;
}

} // namespace agora
