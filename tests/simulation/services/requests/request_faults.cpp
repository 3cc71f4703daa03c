// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/request_faults.hpp"

#include "tests/simulation/services/requests/simulated_thread.hpp"

#include <algorithm>
#include <array>

namespace agora::simulation {

using namespace std::chrono_literals;

namespace {

/// In the order of request_fault.
constexpr std::array request_fault_names{
  "leader-crashes",    "leader-freezes", "leader-cut-off",
  "scheduler-crashes", "lost-answers",   "lost-senders",
  "interrupts",        "cancellations",  "second-requests"};

} // namespace

request_faults::request_faults(request_links& links, simulated_books& books,
                               std::function<void()> send_another)
  : links_(links),
    books_(books),
    send_another_(std::move(send_another)),
    random_(links.sim.random().fork()) {
  links.on_call = std::bind_front(&request_faults::count_call, this);
}

void request_faults::arm(model_sender& victim) {
  victim_ = &victim;
  struck_.clear();
  // About as many as a request without faults has.
  uint64_t changes = victim.removes() ? 6 : 20;
  uint64_t calls = victim.removes() ? 40 : 90;
  for (auto chance : {0.95, 0.5, 0.4}) {
    if (!random_.chance(chance))
      return;
    auto fault
      = static_cast<request_fault>(random_.below(request_fault_names.size()));
    if (pending_.empty() && random_.chance(0.2))
      fault = request_fault::second_request;
    auto awaits_changes = random_.chance(0.7);
    pending_.push_back(
      {fault, awaits_changes, random_.below(awaits_changes ? changes : calls)});
    changes /= 2;
    calls /= 2;
  }
}

void request_faults::count_call(bool is_change) {
  if (pending_.empty() || (pending_.front().awaits_changes && !is_change)
      || pending_.front().calls_left-- > 0)
    return;
  // At once, or while that call is on its way.
  links_.sim.after(
    random_.chance(0.6) ? world::duration{} : random_.between(0ms, 30ms),
    std::bind_front(&request_faults::strike, this, pending_.front().fault));
  pending_.pop_front();
}

void request_faults::strike(request_fault fault) {
  links_.sim.say(std::string{"fault: "}
                 + request_fault_names.at(static_cast<size_t>(fault)));
  struck_.push_back(fault);
  ++totals_[fault];
  switch (fault) {
    case request_fault::scheduler_crashes:
      return crash_scheduler();
    case request_fault::answer_is_lost:
      links_.loses_answer = true;
      return;
    case request_fault::sender_is_lost:
      return victim_->lose();
    case request_fault::sender_is_interrupted:
      return victim_->interrupt();
    case request_fault::operator_cancels:
      return books_.cancel(victim_->id);
    case request_fault::second_request:
      return send_another_();
    default:
      return harm_leader(fault);
  }
}

void request_faults::harm_leader(request_fault fault) {
  auto& sim = links_.sim;
  auto& cluster = links_.cluster;
  auto* leader = cluster.leading_master();
  if (leader == nullptr || sim.stopped(leader->process))
    return;
  if (fault == request_fault::leader_crashes) {
    cluster.crash_master(*leader);
    repair_after(random_.between(100ms, 5s), [&cluster, leader] {
      cluster.start_master(*leader);
    });
  } else if (fault == request_fault::leader_freezes) {
    sim.stop(leader->process);
    // A single master would lose its agents.
    repair_after(random_.between(1s, cluster.masters().size() > 1 ? 18s : 3s),
                 [&sim, process = leader->process] {
                   sim.proceed(process);
                 });
  } else {
    for (const auto& other : cluster.masters())
      if (other.get() != leader) {
        cluster.net().cut(leader->machine, other->machine);
        cluster.net().cut(other->machine, leader->machine);
      }
    repair_after(random_.between(1s, 18s), [&cluster] {
      cluster.net().heal_all();
    });
  }
}

void request_faults::crash_scheduler() {
  auto& cluster = links_.cluster;
  const auto* active = links_.service.active();
  for (const auto& framework : cluster.frameworks())
    if (active != nullptr && framework->machine == active->machine
        && cluster.runs(*framework)) {
      cluster.crash_framework(*framework);
      repair_after(random_.between(100ms, 5s),
                   [&cluster, crashed = framework.get()] {
                     if (!cluster.runs(*crashed))
                       cluster.start_framework(*crashed);
                   });
    }
}

void request_faults::repair_after(world::duration time,
                                  std::function<void()> repair) {
  repaired_at_ = std::max(repaired_at_, links_.sim.now() + time);
  links_.sim.after(time, std::move(repair));
}

void request_faults::heal() {
  pending_.clear();
  // The last fault may be about to strike.
  simulated_thread::sleep(500ms);
  simulated_thread::sleep(repaired_at_ - links_.sim.now() + 500ms);
  links_.loses_answer = false;
}

size_t
request_faults::count(std::initializer_list<request_fault> faults) const {
  size_t found = 0;
  for (auto fault : faults)
    found += std::ranges::count(struck_, fault);
  return found;
}

std::vector<std::pair<std::string, uint64_t>> request_faults::sums() const {
  std::vector<std::pair<std::string, uint64_t>> all;
  for (const auto* name : request_fault_names) {
    auto total = totals_.find(static_cast<request_fault>(all.size()));
    all.emplace_back(name, total != totals_.end() ? total->second : 0);
  }
  return all;
}

} // namespace agora::simulation
