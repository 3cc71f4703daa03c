// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/rebalance/rebalance_watch.hpp"

namespace agora::planning {

status rebalance_watch::poll(service::MovePlans& plans,
                             service::timestamp now) {
  constexpr service::timestamp silence_limit = 120'000;
  auto stored = drivers_.empty() ? read_rebalance(scheduler_, id_)
                                 : fail(errc::version_mismatch, "");
  auto bad = stored ? status{} : stored.error();
  if (stored || code_of(bad) == errc::not_found) {
    update_plans(plans, stored ? *stored : service::MovePlans{});
    bad = {};
  } else if (code_of(bad) == errc::version_mismatch) {
    size_t moving = 0;
    for (auto& plan : *plans.mutable_apps())
      if (is_open(plan) && ++moving <= service::services_moving_at_once)
        bad = drive(plan, now);
  }
  silent_since_
    = bad ? silent_since_.value_or(now) : std::optional<service::timestamp>{};
  if (now - silent_since_.value_or(now) < silence_limit)
    return {};
  return fail(errc::timeout, "the rebalance may go on, but its scheduler does "
                             "not answer: "
                               + text_of(bad));
}

status rebalance_watch::drive(service::MovePlan& plan, service::timestamp now) {
  auto& driver = drivers_[plan.id()];
  auto path = "/agora/moves" + percent_encode(plan.id());
  auto answer = scheduler_.get(path);
  if (!answer && code_of(answer.error()) != errc::not_found)
    return answer.error();
  if (!answer || (*answer)["services"].items().empty()) {
    plan.set_failure("it was deleted");
    return {};
  }
  const auto& app = (*answer)["services"].items().front();
  const auto& last = app["move"];
  const auto* next = driver.advance(
    plan,
    {app["obstacle"].text(), agents_by_instance(app), last["instance"].text(),
     last["state"].text() != "moving", last["reason"].text()},
    now);
  if (next == nullptr)
    return {};
  const json_value body = json_object{{"instance", next->instance()},
                                      {"agentId", next->to_agent()}};
  if (auto started = scheduler_.send({"POST",
                                      path,
                                      {{"Content-Type", "application/json"}},
                                      to_json(body),
                                      {}});
      !started && code_of(started.error()) != errc::unreachable)
    plan.set_failure(text_of(started.error()));
  return {};
}

} // namespace agora::planning
