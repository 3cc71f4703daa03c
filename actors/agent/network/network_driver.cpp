// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_driver.hpp"

#include "actors/agent/network/kernel/neighbour_table.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/workers/await_callback.hpp"

#include <caf/send.hpp>

#include <utility>

namespace agora::network {

network_driver::network_driver(agent_network_settings settings,
                               std::shared_ptr<firewall::rule_keeper> rules)
  : settings_(std::move(settings)),
    rules_(std::move(rules)),
    leases_(std::make_shared<address_leases>(forget_flows_of)),
    books_(std::make_shared<network_books>(load_view(settings_.view_file()))) {
  // nop
}

void network_driver::spawn_actors(caf::actor_system& system) {
  rules_->spawn_actor(system);
  auto route
    = [books = books_](const std::string& client, const std::string& name) {
        const std::lock_guard guard{books->mutex};
        return route_name(books->machine.inputs(), books->servers,
                          parse_ipv4(client).value_or(0), name);
      };
  actor_ = spawn_network_actor(
    system, books_,
    make_network_effects(settings_, books_->machine.inputs().view, rules_,
                         leases_, route),
    settings_.cni.timeout);
  // The last plan may still need the rule keeper.
  actor_->attach_functor([rules = rules_] {
    rules->stop_actor();
  });
}

void network_driver::stop_actors() {
  caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
}

// -- the agent ----------------------------------------------------------------

void network_driver::start(std::function<void()> wake) {
  const std::lock_guard guard{books_->mutex};
  books_->wake = std::move(wake);
  if (books_->wake)
    rules_->start();
  caf::anon_send(actor_, view_change{});
}

void network_driver::receive(const std::string& update) {
  Update part;
  if (!part.ParseFromString(update))
    return logfmt::error("unreadable network update ignored");
  if (part.has_machines())
    return rules_->set_machines(part.machines());
  const std::lock_guard guard{books_->mutex};
  auto whole = books_->machine.receive(std::move(part));
  if (!whole)
    return;
  books_->journal.add(*whole, books_->machine.inputs().view);
  caf::anon_send(actor_,
                 view_change{{whole->probes().begin(), whole->probes().end()},
                             !whole->draining().empty()});
}

void network_driver::disconnect() {
  const std::lock_guard guard{books_->mutex};
  books_->machine.disconnect();
  must_ask_for_machines_ = rules_->wants_machines();
}

std::optional<std::string> network_driver::take_report() {
  if (must_ask_for_machines_.exchange(false)) {
    Report request;
    request.set_wants_machines(true);
    const std::lock_guard guard{books_->mutex};
    books_->notify();
    return request.SerializeAsString();
  }
  if (!books_->has_news.exchange(false))
    return std::nullopt;
  const std::lock_guard guard{books_->mutex};
  auto report = books_->machine.take_report(std::chrono::steady_clock::now());
  return report ? std::optional{report->SerializeAsString()} : std::nullopt;
}

std::string network_driver::firewall_report() const {
  auto report = rules_->report();
  std::unique_lock lock{books_->mutex};
  if (auto layout = books_->machine.layout()) {
    lock.unlock();
    auto table = read_neighbour_table(layout->machine.address);
    lock.lock();
    const auto& inputs = books_->machine.inputs();
    if (auto problem
        = find_neighbour_problem(table, inputs.peers, inputs.members.size()))
      *report.add_problems() = std::move(*problem);
  }
  return report.SerializeAsString();
}

// -- tasks --------------------------------------------------------------------

void network_driver::adopt(const Member& member,
                           const std::filesystem::path& space) {
  const std::lock_guard guard{books_->mutex};
  books_->spaces[member.address()] = space;
  books_->machine.add_member(member);
}

status network_driver::await(task_wait::goal awaited, const Member& member) {
  return await_callback([&](auto done) {
    caf::anon_send(actor_, task_wait{awaited, member, std::move(done)});
  });
}

result<node_layout> network_driver::prepare(const identity& who) {
  std::unique_lock lock{books_->mutex};
  if (!books_->machine.inputs().view.settings())
    return fail(errc::launch_failed,
                "it is not enabled: run `agora network enable`");
  lock.unlock();
  Member announced;
  *announced.mutable_identity() = to_message(who);
  if (auto err = await(task_wait::goal::layout, announced))
    return err;
  lock.lock();
  auto layout = books_->machine.layout();
  if (auto problem = books_->machine.problem(); !layout || !problem.empty())
    return fail(errc::launch_failed, "this agent cannot join: " + problem);
  return *layout;
}

status network_driver::admit(const Member& member,
                             const std::filesystem::path& space) {
  adopt(member, space);
  return await(task_wait::goal::admission, member);
}

status network_driver::release(const Member& member) {
  return await(task_wait::goal::release, member);
}

void network_driver::clear_flows_soon() {
  caf::anon_send(actor_, lease_end{});
}

} // namespace agora::network
