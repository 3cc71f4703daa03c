// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/simulated_books.hpp"

#include "actors/projects/planner/project_steps.hpp"
#include "tests/simulation/services/requests/simulated_thread.hpp"

namespace agora::simulation {

using namespace std::chrono_literals;

namespace {

compose::project_key shop_key() {
  return {"services", "/shop"};
}

} // namespace

process_number simulated_books::leader() const {
  const auto* master = links_.cluster.leading_master();
  return master != nullptr ? master->process : no_process;
}

result<compose::RequestView> simulated_books::post(process_number master,
                                                   const std::string& id,
                                                   const compose::Turn& turn) {
  auto& sim = links_.sim;
  auto view = simulated_thread::call<result<compose::RequestView>>(
    15s,
    [&] {
      return master == no_process || !sim.lives(master)
             || (leader() != no_process && leader() != master);
    },
    [&](const compose::view_reply& reply) {
      if (master != no_process)
        after_in(sim, master, 1ms, [this, master, id, turn, reply] {
          serve(master, {id, turn, {}, reply});
        });
    });
  if (!view || (!*view && code_of(view->error()) == errc::not_leader))
    return fail(errc::unreachable, "the leader does not answer");
  return std::move(*view);
}

void simulated_books::serve(process_number master, compose::turn_call call) {
  if (leader() != master)
    return call.reply(fail(errc::not_leader, "this master does not lead"));
  if (call.turn.has_request())
    call.submitted = compose::submission{
      shop_key(), "", "",
      compose::make_procedure(
        links_.access_at(*links_.cluster.leading_master()), call.id,
        call.turn.request())};
  nodes_[master].book.take(std::move(call), links_.sim.now());
  advance(master);
}

void simulated_books::cancel(const std::string& id) {
  if (auto master = leader(); master != no_process)
    after_in(links_.sim, master, {}, [this, master, id] {
      nodes_[master].book.take(
        compose::list_call{shop_key(), id, "an operator",
                           [](const result<compose::RequestList>&) {}},
        links_.sim.now());
      advance(master);
    });
}

void simulated_books::advance(process_number master) {
  auto& sim = links_.sim;
  auto& own = nodes_[master];
  auto now = sim.now();
  for (const auto& due : own.book.advance(now))
    simulated_thread::start(sim, master, [this, &own, master, due, now] {
      auto report = due.steps->advance(now);
      own.book.end_step(due.id, std::move(report), links_.sim.now());
      advance(master);
    });
  own.ticks.erase(own.ticks.begin(), own.ticks.upper_bound(now));
  if (auto next = own.book.next_deadline();
      next && (own.ticks.empty() || *next < *own.ticks.begin())) {
    own.ticks.insert(*next);
    after_in(sim, master, std::max<world::duration>(*next - now, 1ms),
             std::bind_front(&simulated_books::advance, this, master));
  }
}

size_t simulated_books::open_count() const {
  size_t count = 0;
  for (const auto& [master, own] : nodes_)
    count += links_.sim.lives(master) ? own.book.open_count() : 0;
  return count;
}

} // namespace agora::simulation
