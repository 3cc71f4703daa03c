// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/test_actors.hpp"

#include "actors.hpp"

namespace {

using agora::simulation::test_actors;

/// Moves money while members die, pause, lose disks and are cut off.
std::string keeps_all_money(test_actors& bank) {
  std::vector<int64_t> expected(10, 100);
  for (size_t owner = 0; owner < expected.size(); ++owner)
    bank.call(accounts(), std::to_string(owner), deposit_of(100),
              [](const result<Account>&) {});
  for (int step = 0; step < 200; ++step) {
    auto from = bank.pick(expected.size());
    auto to = bank.pick(expected.size());
    Transfer transfer;
    transfer.set_to(std::to_string(to));
    transfer.set_amount(1 + static_cast<int64_t>(bank.pick(50)));
    bank.call(accounts(), std::to_string(from), transfer,
              [&, from, to, transfer](const result<Account>& answer) {
                expected[from] -= answer ? transfer.amount() : 0;
                expected[to] += answer ? transfer.amount() : 0;
              });
    if (step % 20 == 0)
      bank.strike();
    bank.run_for(std::chrono::milliseconds{bank.pick(50)});
  }
  if (bank.settle() > 0)
    return "a message has become a dead letter";
  for (size_t owner = 0; owner < expected.size(); ++owner)
    if (auto key = std::to_string(owner);
        bank.state_of(accounts(), key).balance() != expected[owner])
      return "account/" + key + " does not match the answered transfers";
  return {};
}

} // namespace

int main() {
  return agora::simulation::test_with_seeds({accounts()}, keeps_all_money);
}
