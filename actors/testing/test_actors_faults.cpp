// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/test_actors_core.hpp"

namespace agora::simulation {

namespace {

/// Both within an election's timeout, and beyond that of a session.
world::duration outage_time(random_source& random) {
  using namespace std::chrono_literals;
  return random.chance(0.7) ? random.between(1ms, 2s) : random.between(2s, 12s);
}

} // namespace

void test_actors::core::for_a_while(simulated_member& member,
                                    const std::string& fault,
                                    std::function<void()> repair) {
  sim.say("fault: " + member.address.host + " " + fault);
  member.is_struck = true;
  ++open_faults;
  sim.after(outage_time(sim.random()),
            [this, &member, repair = std::move(repair)] {
              sim.say(member.address.host + " is repaired");
              repair();
              member.is_struck = false;
              --open_faults;
            });
}

/// From some machines only, so that a deposed leader may keep its callers.
void test_actors::core::cut_off(machine_number machine, world::duration time) {
  auto& random = sim.random();
  auto is_one_way = random.chance(0.2);
  for (machine_number other = 0; other < members.size() + callers.size();
       ++other) {
    if (other == machine || random.chance(other < members.size() ? 0.1 : 0.6))
      continue;
    net.cut(machine, other);
    if (!is_one_way)
      net.cut(other, machine);
    ++open_faults;
    sim.after(time, [this, machine, other] {
      net.heal(machine, other);
      net.heal(other, machine);
      --open_faults;
    });
  }
}

void test_actors::core::strike() {
  auto& random = sim.random();
  auto* target = &members[random.below(members.size())];
  if (auto* leader = leader_of(target->shard); leader && random.chance(0.7))
    target = leader;
  auto& member = *target;
  if (member.is_struck)
    return;
  auto restart = [this, &member] {
    net.machine_back(member.machine);
    start(member);
  };
  switch (random.below(9)) {
    case 0:
      crash(member);
      return for_a_while(member, "is killed", restart);
    case 1:
      net.machine_lost(member.machine);
      crash(member);
      return for_a_while(member, "loses power", restart);
    case 2:
      // A shard survives the loss of one disk at a time.
      for (const auto& other : members)
        if (other.shard == member.shard && !other.is_ready())
          return;
      crash(member);
      member.disk->wipe();
      return for_a_while(member, "loses its disk", restart);
    case 3:
      sim.stop(member.process);
      return for_a_while(member, "is paused", [this, &member] {
        sim.proceed(member.process);
      });
    case 4:
      member.disk->slow_down(100);
      return for_a_while(member, "has a slow disk", [&member] {
        member.disk->repair();
      });
    case 5:
      member.worker_dies_next = true;
      return sim.say("fault: the worker of " + member.address.host + " dies");
    case 6:
      net.reset_all(member.machine);
      return sim.say("fault: " + member.address.host + " is disconnected");
    default:
      cut_off(member.machine, outage_time(random));
      return sim.say("fault: " + member.address.host + " is cut off");
  }
}

} // namespace agora::simulation
