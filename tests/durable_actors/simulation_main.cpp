// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// actor_simulation --seeds A-B [--profile P] [--jobs N] [--verbose]
//
// Judges the promises of durable actors by what their callers are told.
#include "actors/testing/test_actors_core.hpp"
#include "tests/durable_actors/probes.hpp"
#include "tests/seeds/seed_program.hpp"

namespace {

using namespace std::chrono_literals;
using agora::simulation::test_actors;
using agora::simulation::world;
using probes::counters;
using probes::relays;

constexpr size_t keys = 5;
constexpr int64_t opening_balance = 100;

void require(bool holds, const std::string& otherwise) {
  if (!holds)
    throw std::runtime_error{otherwise};
}

/// What the answers of one counter allow.
struct counter_history {
  int64_t begun = 0;
  /// The highest value that any call has returned.
  int64_t seen = 0;
  std::set<int64_t> returned;
};

/// Calls all the time, so that backups and upgrades meet open calls.
class workload {
public:
  workload(test_actors& service, bool has_faults)
    : service_(service),
      sim_(service.internals().sim),
      has_faults_(has_faults) {
    service.internals().fatal_message = "probes.Crash";
    for (size_t key = 0; key < keys; ++key)
      service.call(accounts(), std::to_string(key), deposit_of(opening_balance),
                   [](const auto&) {});
    service.settle();
    step();
  }

  bool is_over() const {
    return steps_left_ == 0;
  }

  void check_end() {
    auto dead = service_.settle();
    require(dead == poisoned_, std::to_string(dead) + " dead letters, not "
                                 + std::to_string(poisoned_));
    check_whole(service_);
    int64_t rings = 0;
    for (size_t key = 0; key < keys; ++key) {
      auto name = std::to_string(key);
      require(service_.state_of(accounts(), name).balance() == balances_[key],
              "account/" + name + " does not match the answered transfers");
      require(service_.state_of(counters(), name).value()
                == history_[key].begun,
              "counter/" + name + " has lost or doubled an increment");
      rings += service_.state_of(relays(), name).rings();
    }
    require(rings == reminders_, "a timer was lost, or has acted twice");
  }

  /// What holds at any one moment, once the messages have arrived.
  static void check_whole(test_actors& service) {
    int64_t sum = 0;
    std::vector<probes::Relay> all;
    for (size_t key = 0; key < keys; ++key) {
      sum += service.state_of(accounts(), std::to_string(key)).balance();
      all.push_back(service.state_of(relays(), std::to_string(key)));
    }
    require(sum == int64_t{keys} * opening_balance,
            "the bank's sum has changed");
    for (size_t from = 0; from < keys; ++from) {
      require(all[from].out_of_order() == 0, "a message came out of order");
      require(all[from].early_rings() == 0, "a timer came early");
      for (const auto& [to, count] : all[from].sent())
        require((*all[std::stoul(to)].mutable_received())[std::to_string(from)]
                  == count,
                "a message was lost, or has acted twice");
    }
  }

  const auto& history() const {
    return history_;
  }

  uint64_t answers = 0;

private:
  void step() {
    for (auto calls = 1 + service_.pick(6); calls > 0; --calls)
      begin_call(service_.pick(keys), service_.pick(keys));
    if (has_faults_ && service_.pick(25) == 0)
      service_.strike();
    if (--steps_left_ > 0)
      sim_.after(
        sim_.random().between(0ms, service_.pick(4) == 0 ? 150ms : 2ms),
        [this] {
          step();
        });
  }

  /// No call fails for a fault: its caller repeats it.
  template <class Reply>
  bool is_answer(const result<Reply>& reply, errc expected = errc::none) {
    ++answers;
    if (!reply && agora::code_of(reply.error()) != expected)
      sim_.violated("a call has failed: " + agora::describe(reply.error()));
    return static_cast<bool>(reply);
  }

  void begin_call(size_t from, size_t to) {
    auto key = std::to_string(from);
    auto must_succeed = [this](const result<void>& reply) {
      is_answer(reply);
    };
    auto kind = service_.pick(100);
    if (kind < 25) {
      transfer(from, to);
    } else if (kind < 80) {
      count(from, kind < 50);
    } else if (kind < 92) {
      probes::Pass pass;
      pass.set_to(std::to_string(to));
      pass.set_count(1 + service_.pick(3));
      service_.call(relays(), key, pass, must_succeed);
    } else if (kind < 98) {
      probes::Remind remind;
      remind.set_to(std::to_string(to));
      remind.set_delay_ms(service_.pick(3'000));
      ++reminders_;
      service_.call(relays(), key, remind, must_succeed);
    } else if (kind < 99) {
      service_.call(
        counters(), key, probes::Crash{}, [this](const auto& reply) {
          if (is_answer(reply, errc::handler_failed))
            sim_.violated("a call that kills its worker has succeeded");
        });
    } else {
      probes::Forward forward;
      forward.set_to(std::to_string(to));
      if (service_.pick(2) == 0)
        forward.mutable_crash();
      else
        forward.mutable_fail()->set_way(probes::Fail::THROW);
      ++poisoned_;
      service_.call(counters(), key, forward, must_succeed);
    }
  }

  void transfer(size_t from, size_t to) {
    Transfer order;
    order.set_to(std::to_string(to));
    order.set_amount(1 + static_cast<int64_t>(service_.pick(80)));
    service_.call(accounts(), std::to_string(from), order,
                  [=, this](const result<Account>& reply) {
                    if (!is_answer(reply, errc::conflict))
                      return;
                    balances_[from] -= order.amount();
                    balances_[to] += order.amount();
                  });
  }

  /// For a counter, these checks are all of linearizability.
  void count(size_t key, bool increments) {
    auto& counter = history_[key];
    auto check = [this, &counter, increments,
                  least = counter.seen + (increments ? 1 : 0)](
                   const result<probes::Count>& reply) {
      if (!is_answer(reply))
        return;
      auto value = reply->value();
      if (value < least || value > counter.begun)
        sim_.violated("a counter gave " + std::to_string(value) + ", not "
                      + std::to_string(least) + " to "
                      + std::to_string(counter.begun));
      if (increments && !counter.returned.insert(value).second)
        sim_.violated("two increments gave " + std::to_string(value));
      counter.seen = std::max(counter.seen, value);
    };
    counter.begun += increments ? 1 : 0;
    if (increments)
      service_.call(counters(), std::to_string(key), probes::Increment{},
                    check);
    else
      service_.call(counters(), std::to_string(key), probes::Read{}, check);
  }

  test_actors& service_;
  world& sim_;
  bool has_faults_;
  int steps_left_ = 300;
  std::vector<int64_t> balances_ = std::vector<int64_t>(keys, opening_balance);
  std::array<counter_history, keys> history_;
  int64_t reminders_ = 0;
  uint64_t poisoned_ = 0;
};

/// @returns whether there was a backup. A change of a leader fails it.
bool check_backup(test_actors& service, const workload& load,
                  agora::simulation::actor_test_options options) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): calls go on.
  auto before = load.history();
  auto backup = service.backup();
  if (!backup)
    return false;
  options.backup = *backup;
  test_actors restored{probes::types_of(probes::version::second), options};
  restored.internals().fatal_message = "probes.Crash";
  restored.settle();
  workload::check_whole(restored);
  for (size_t key = 0; key < keys; ++key)
    require(restored.state_of(counters(), std::to_string(key)).value()
              >= before[key].seen,
            "a backup lacks an answered increment");
  return true;
}

agora::seeds::seed_result run_seed(const agora::seeds::seed_order& order) try {
  if (order.verbose)
    ::setenv("AGORA_TRACE", "1", 1); // NOLINT(concurrency-mt-unsafe)
  const agora::simulation::actor_test_options options{
    order.seed, 1 + static_cast<uint32_t>(order.seed % 3)};
  test_actors service{probes::types_of(probes::version::first), options};
  auto has_faults
    = order.profile.empty() ? order.seed % 10 != 0 : order.profile == "faults";
  workload load{service, has_faults};
  service.run_for(std::chrono::milliseconds{service.pick(3'000)});
  auto has_backup = check_backup(service, load, options);
  require(has_backup || has_faults, "a backup has failed without a fault");
  if (order.seed % 2 == 0)
    service.upgrade(probes::types_of(probes::version::second));
  while (!load.is_over())
    service.run_for(100ms);
  load.check_end();
  auto steps = service.internals().sim.steps();
  return {
    {},
    "steps=" + std::to_string(steps),
    {{"steps", steps}, {"answers", load.answers}, {"restores", has_backup}}};
} catch (const std::runtime_error& violation) {
  return {violation.what(), {}, {}};
}

} // namespace

int main(int argc, char** argv) {
  return agora::seeds::seed_program{"actor_simulation",
                                    "Runs durable actors on virtual time, with "
                                    "faults, a backup and an upgrade.",
                                    {"calm", "faults"},
                                    run_seed}
    .execute(argc, argv);
}
