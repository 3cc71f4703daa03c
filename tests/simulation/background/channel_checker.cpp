// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/background/channel_checker.hpp"

namespace agora::simulation {

notify::outside_calls channel_checker::calls() {
  return {
    [this](const session::FrameworkSummary& framework, const std::stop_token&) {
      return read(framework);
    },
    [this](const std::stop_token&) {
      return notify::reading{to_nanoseconds(sim_.wall_now()), {}, true};
    },
    [this](const notify::delivery& sent, const std::stop_token&) {
      return receive(sent);
    }};
}

bool channel_checker::fails(double chance) {
  return !is_healed_ && random_.chance(chance);
}

notify::reading
channel_checker::read(const session::FrameworkSummary& framework) {
  notify::reading found{to_nanoseconds(sim_.wall_now()), {}, !fails(0.2)};
  if (found.is_complete)
    for (const auto& app : crashing_)
      found.items.push_back(
        notify::make_item(notify::source_of(framework), app, "crashing", ""));
  return found;
}

status channel_checker::receive(const notify::delivery& sent) {
  if (fails(0.3))
    return fail(errc::unreachable, "connection refused");
  auto& heard = receivers_[sent.channel.name()];
  for (const auto& item : sent.plan.items) {
    sim_.say(sent.channel.name() + " hears " + item.ShortDebugString());
    auto& known = item.kind() == "crashing" ? heard.crashing : heard.failed;
    if (!item.is_resolved())
      repeats_ += known.insert(item.subject()).second ? 0 : 1;
    else if (crashing_.contains(item.subject()))
      sim_.violated(item.subject() + " is called resolved while it crashes");
    else
      heard.crashing.erase(item.subject());
  }
  return fails(0.1) ? fail(errc::timeout, "no answer") : status{};
}

std::string channel_checker::untold() const {
  for (const auto& channel : channels) {
    auto heard
      = receivers_.contains(channel) ? receivers_.at(channel) : receiver{};
    for (const auto& job : failed_)
      if (!heard.failed.contains(job))
        return std::string{channel}.append(" has not heard of ").append(job);
    if (heard.crashing != crashing_)
      return channel + " does not know which apps crash";
  }
  return {};
}

} // namespace agora::simulation
