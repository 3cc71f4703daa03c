// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/framework_ledger.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

namespace agora::simulation {

/// In the ids of tasks, so that checks need not trust the master's records.
inline constexpr auto opted_in_mark = "-preemptible";
inline constexpr auto gang_mark = "-gang";

/// The name of a demand that no agent has room for.
inline constexpr auto oversized_demand = "oversized";

/// The part of a simulated scheduler that states demands, and answers their
/// offers and revocable ones.
class demand_client {
public:
  using call_sender = std::function<void(v1::scheduler::Call)>;

  demand_client(world& sim, framework_ledger& ledger, call_sender send);

  /// Whether the offer is for this client to answer.
  static bool takes(const v1::Offer& offer) {
    return offer.has_demand() || offer.borrowed();
  }

  void handle(const v1::scheduler::Event& event);

  /// Sets the demand if its count has changed. Only the driver repeats it.
  void restate();

private:
  /// @param offers One, or those of a gang.
  void answer(const std::vector<v1::Offer>& offers);
  void launch_gang(const std::vector<v1::Offer>& offers);
  void launch(const v1::Offer& offer);
  v1::Offer::Operation make_group(const v1::Offer& offer);
  v1::TaskInfo make_task(const v1::Offer& offer, double cpus, double mem);

  const demand_terms& terms() const {
    return *ledger_.character().terms;
  }

  world& sim_;
  framework_ledger& ledger_;
  call_sender send_;
  random_source random_;
  std::optional<size_t> stated_;
};

} // namespace agora::simulation
