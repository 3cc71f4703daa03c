// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/node_config.hpp"

#include "runtime/base/exception_text.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/node_network.hpp"
#include "runtime/workers/worker_scheduler.hpp"

#include <caf/make_message.hpp>
#include <caf/scheduled_actor.hpp>

#include <algorithm>
#include <chrono>
#include <thread>

// Replaces the function of CAF's shared library, which prints the exception on
// standard output and leaves its text out of the actor's exit reason. A handler
// cannot be set from outside instead: a user's actor runs as soon as it is
// spawned. This is weak so that a static CAF still links, with its own.
[[gnu::weak]] caf::error
caf::scheduled_actor::default_exception_handler(pointer ptr,
                                                std::exception_ptr& x) {
  auto text = agora::text_of_exception(x);
  agora::logfmt::error("actor threw an exception actor={} reason=\"{}\"",
                       ptr->name(), text);
  return make_error(sec::runtime_error, "exception: " + text);
}

namespace agora {

namespace {

// Messages that an actor takes before others have their turn. By CAF's default
// it goes on for as long as it has any.
constexpr size_t messages_in_a_row = 300;

constexpr uint32_t fewest_workers = 2;
constexpr uint32_t most_workers_by_default = 16;

} // namespace

node_config::node_config(uint32_t worker_threads) {
  if (worker_threads == 0)
    worker_threads = std::clamp(std::thread::hardware_concurrency(),
                                fewest_workers, most_workers_by_default);
  set("scheduler.max-threads", static_cast<size_t>(worker_threads));
  set("scheduler.max-throughput", messages_in_a_row);
  module_factories.emplace_back(make_worker_scheduler);
  module_factories.emplace_back(node_network::make);
}

} // namespace agora
