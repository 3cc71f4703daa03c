// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/order_actor.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/workers/run_job.hpp"

namespace agora::https {

namespace {

constexpr std::chrono::minutes sweep_interval{2};

using orders_actor = caf::typed_actor<
  // INTERNAL: time to poll, unless a timer with a higher number was set since.
  caf::reacts_to<caf::tick_atom, uint64_t>,
  // INTERNAL: time to sweep.
  caf::reacts_to<caf::delete_atom>>;

/// Its job stops with it.
struct order_run {
  order_run() = default;
  order_run(const order_run&) = delete;
  order_run& operator=(const order_run&) = delete;

  ~order_run() {
    stop.request_stop();
  }

  std::stop_source stop;
  /// It is repeated for as long as the leader lists the order.
  std::optional<Work::Result> outcome;
};

using order_key = std::pair<std::string, int64_t>;

order_key key_of(const Order& order) {
  return {order.host(), order.started_ns()};
}

struct orders_state {
  static inline const char* name = "certificate orders";

  order_options options;
  poll_pace pace;
  uint64_t timers = 0;
  bool is_asking = false;
  /// A job that is left behind would leave the account's key on the disk.
  job_lane lane{"certificate orders", {.grace = {}}};
  /// After the lane, which waits for their jobs.
  std::map<order_key, order_run> runs;
};

using orders_self = orders_actor::stateful_pointer<orders_state>;

void await_poll(orders_self self) {
  auto& state = self->state;
  auto now = self->clock().now();
  auto at = std::max(state.pace.due_at(), now + poll_pace::shortest);
  if (!state.is_asking)
    self->delayed_send(self, at - now, caf::tick_atom::value, ++state.timers);
}

void end_order(orders_self self, const Order& order,
               const result<Work::Result>& ended) {
  auto run = self->state.runs.find(key_of(order));
  if (run == self->state.runs.end())
    return;
  auto& outcome = run->second.outcome.emplace(ended ? *ended : Work::Result{});
  *outcome.mutable_order() = order;
  if (!ended)
    outcome.set_error(text_of(ended.error()));
  if (outcome.has_pem())
    logfmt::info("app certificate issued host={}", order.host());
  else
    logfmt::warn("app certificate not issued host={} reason=\"{}\"",
                 order.host(), outcome.error());
  self->state.pace.hurry();
  await_poll(self);
}

void follow_orders(orders_self self, const Response& response) {
  auto& state = self->state;
  std::erase_if(state.runs, [&](const auto& entry) {
    return std::ranges::count(response.orders(), entry.first, key_of) == 0;
  });
  for (const auto& order : response.orders()) {
    auto [run, is_new] = state.runs.try_emplace(key_of(order));
    if (!is_new)
      continue;
    logfmt::info("app certificate ordered host={} attempt={}", order.host(),
                 order.attempts());
    run_job(self, state.lane,
            [get = state.options.order, settings = response.settings(), order,
             stop = run->second.stop.get_token()](const std::stop_token&) {
              return result<Work::Result>{get(settings, order, stop)};
            },
            std::bind_front(end_order, self, order),
            {.resource = order.host()});
  }
}

void poll_orders(orders_self self) {
  auto& state = self->state;
  Request asked;
  auto& work = *asked.mutable_work();
  work.set_process(state.options.process);
  if (auto problem = state.options.problem(); !problem.empty())
    work.set_problem(std::move(problem));
  for (const auto& [key, run] : state.runs)
    if (run.outcome)
      *work.add_results() = *run.outcome;
  session::ToolRequest request;
  request.set_https(asked.SerializeAsString());
  auto take = [self](const result<session::ToolResponse>& answer) {
    self->state.is_asking = false;
    if (auto response = self->state.pace.take(answer, self->clock().now()))
      follow_orders(self, *response);
    await_poll(self);
  };
  state.is_asking = true;
  self
    ->request(state.options.masters, std::chrono::seconds{30},
              std::move(request))
    .then(
      [take](session::ToolResponse& answer) {
        take(std::move(answer));
      },
      [take](caf::error& reason) {
        take(std::move(reason));
      });
}

void sweep_orders(orders_self self) {
  run_job(
    self, self->state.lane,
    [sweep = self->state.options.sweep](const std::stop_token&) {
      sweep();
      return status{};
    },
    [self](const status&) {
      self->delayed_send(self, sweep_interval, caf::delete_atom::value);
    },
    {.resource = "temporary files"});
}

orders_actor::behavior_type certificate_orders(orders_self self,
                                               order_options options) {
  self->state.options = std::move(options);
  sweep_orders(self);
  poll_orders(self);
  return {
    [self](caf::tick_atom, uint64_t timer) {
      if (timer == self->state.timers && !self->state.is_asking)
        poll_orders(self);
    },
    [self](caf::delete_atom) {
      sweep_orders(self);
    },
  };
}

} // namespace

owned_actor spawn_orders(caf::actor_system& system, order_options options) {
  return own_actor(system.spawn(certificate_orders, std::move(options)));
}

} // namespace agora::https
