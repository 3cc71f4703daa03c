// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <future>
#include <memory>

namespace agora {

/// Calls `start` with a callback, and blocks until that gets a status. Unlike
/// await_answer() it sets no timer, so the callback's holder must limit the
/// wait. Never call it in an actor.
/// @returns errc::shutting_down if the callback is dropped.
template <class Start>
status await_callback(Start start) {
  auto promise = std::make_shared<std::promise<status>>();
  auto outcome = promise->get_future();
  start([promise = std::move(promise)](const status& answer) {
    promise->set_value(answer);
  });
  try {
    return outcome.get();
  } catch (const std::future_error&) {
    return fail(errc::shutting_down, "the node is shutting down");
  }
}

} // namespace agora
