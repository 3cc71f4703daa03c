// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/offer_answers.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>

namespace agora::kit {

void answer_offers(std::vector<open_offer>& offers, bool was_cut_short,
                   commit_queue& commits, demand_table& demands,
                   std::vector<v1::scheduler::Call>& direct_calls) {
  using namespace std::chrono_literals;
  std::vector<v1::OfferID> unused;
  commits.atomically([&] {
    for (auto& open : offers) {
      if (!open.operations.empty())
        commits.call(
          calls::accept({open.offer->id()}, std::move(open.operations), 0ms));
      else if (!open.is_in_gang)
        unused.push_back(open.offer->id());
    }
    demands.flush();
  });
  if (!unused.empty())
    direct_calls.push_back(
      calls::decline(unused, was_cut_short ? 100ms : 5'000ms));
}

void add_role_calls(std::vector<v1::scheduler::Call> role_calls,
                    std::vector<v1::scheduler::Call>& direct_calls) {
  for (auto& call : role_calls) {
    auto place
      = call.has_revive()
          ? direct_calls.end()
          : std::ranges::find(direct_calls, v1::scheduler::Call::DECLINE,
                              &v1::scheduler::Call::type);
    direct_calls.insert(place, std::move(call));
  }
}

} // namespace agora::kit
