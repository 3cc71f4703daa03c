// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/replication/replica_links.hpp"

#include "actors/replication/replica_flow.hpp"
#include "actors/session/connector_actor.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/release_window.hpp"
#include "runtime/node/node_program.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <utility>

namespace agora {

namespace {

session::OpenSession introduction(const log_replica_state& state) {
  session::OpenSession result;
  result.set_protocol_version(session_protocol_version);
  result.set_kind(session::REPLICA);
  result.set_cluster_id(state.log->cluster_id());
  result.set_software(state.options.software);
  return result;
}

/// As spawn_connector does it, and `newest` tells which session it has opened.
connector_actor
spawn_noting(log_replica_ptr self, connector_options how,
             const std::shared_ptr<std::atomic<session_number>>& newest) {
  log_replica_actor me{self};
  auto usual = bind_owner<session::ReplicaMessages>(me);
  auto binding = std::make_shared<owner_binding>(*usual);
  binding->up = [up = usual->up, newest](session_ptr session, session_up note) {
    newest->store(note.number);
    up(session, std::move(note));
  };
  // By address: connectors must not keep their owner alive.
  auto failed
    = [weak = caf::actor_cast<caf::actor_addr>(me)](const dial_failed& note) {
        if (auto to = caf::actor_cast<log_replica_actor>(weak))
          caf::anon_send(to, note);
      };
  return self->system().spawn(
    connector, std::move(how), self->state.options.link,
    session_binding{std::move(binding)}, std::move(failed));
}

bool is_reached_at(const log_replica_state& state, const std::string& address,
                   member_uid who) {
  auto* peer = answers_at(state, address);
  return peer != nullptr && peer->uid == who;
}

/// Whether it means this machine to whoever uses it.
bool means_oneself(const std::string& address) {
  auto parsed = parse_address(address);
  return !parsed || is_loopback(parsed->host)
         || means_all_addresses(parsed->host);
}

/// Whether the log shall say that `member` is at `told`.
bool has_moved(const log_replica_state& state, const log_member& member,
               const std::string& told) {
  if (told == member.address)
    return false;
  // A node that was not told how others reach it knows less than the log.
  if (member.uid == state.log->machine().self())
    return means_oneself(member.address)
           || (!means_oneself(told) && !state.options.address_is_guess);
  return is_reached_at(state, told, member.uid)
         && !is_reached_at(state, member.address, member.uid);
}

/// Whoever leads remembers up to where each member had the log on its disk. Of
/// a member that was just started, what it says cannot be overtaken by that.
void look_again(replicated_log& log, const session::ReplicaHello& hello) {
  member_uid uid{hello.uid()};
  auto* leads = log.machine().leads();
  auto* progress = leads == nullptr ? nullptr : leads->progress_of(uid);
  if (progress == nullptr || !hello.has_last_index())
    return;
  if (hello.last_index() < progress->match())
    logfmt::warn(
      "master {} has confirmed entry {}, and its log ends with entry "
      "{}: it is sent again what it lacks; its disk does not keep "
      "what it says it has written, or its data directory is an "
      "older copy",
      hello.number(), progress->match(), hello.last_index());
  log.peer_started_anew(uid, hello.last_index());
}

void send_node_report(log_replica_ptr self, member_uid to,
                      std::string message) {
  auto peer = self->state.peers.session_with(to);
  if (!peer || message.empty())
    return;
  session::ReplicaMessages body;
  body.add_messages()->set_node_report(std::move(message));
  send_body(self, peer, body);
}

} // namespace

void dial_member(log_replica_ptr self, const std::string& address) {
  auto& state = self->state;
  auto parsed = parse_address(address);
  if (!parsed || !state.options.link || state.dialed.contains(address))
    return;
  connector_options how;
  how.addresses = {std::move(*parsed)};
  how.session.kind = session::REPLICA;
  how.session.limits = state.options.sessions;
  how.backoff = backoff_of_few;
  if (state.options.scatter_seed)
    how.scatter_seed = *state.options.scatter_seed + how.addresses[0].port;
  how.introduction = introduction(state);
  auto newest = std::make_shared<std::atomic<session_number>>(0);
  auto spawned = spawn_noting(self, std::move(how), newest);
  state.dialed[address] = {std::move(spawned), std::move(newest)};
}

const replica_introduction* answers_at(const log_replica_state& state,
                                       const std::string& address) {
  auto found = state.dialed.find(address);
  return found == state.dialed.end()
           ? nullptr
           : state.peers.find(found->second.newest->load());
}

void follow_members(log_replica_ptr self) {
  auto& state = self->state;
  auto& members = state.log->machine().log().members();
  std::set<std::string> wanted;
  if (state.change)
    if (auto address = state.change->new_address(); !address.empty())
      wanted.insert(std::move(address));
  if (wanted.empty() && state.followed_members == members)
    return;
  for (auto& member : members.members()) {
    if (member.uid == state.log->machine().self())
      continue;
    wanted.insert(member.address);
    // If all have moved, nobody is left who could change the log.
    auto told = state.told_addresses.find(member.number);
    if (told != state.told_addresses.end())
      wanted.insert(told->second);
  }
  wanted.erase(to_string(state.options.address));
  // Who belongs to no cluster waits to be found.
  if (!members.members().empty()) {
    std::erase_if(state.dialed, [&](auto& one) {
      if (wanted.contains(one.first))
        return false;
      self->send_exit(one.second.connector, caf::exit_reason::user_shutdown);
      return true;
    });
    state.followed_members.reset();
    if (!state.change)
      state.followed_members = members;
  }
  for (auto& address : wanted)
    dial_member(self, address);
}

void log_moves(log_replica_ptr self) {
  auto& state = self->state;
  auto& machine = state.log->machine();
  auto& view = machine.log();
  if (machine.leads() == nullptr || view.members_index() > view.commit_index())
    return;
  for (auto& member : view.members().members()) {
    auto told = state.told_addresses.find(member.number);
    if (told == state.told_addresses.end()
        || !has_moved(state, member, told->second))
      continue;
    auto before = member;
    auto now = member;
    now.address = told->second;
    // One at a time, and what is not possible yet is tried again.
    if (!state.log->change({configuration_change::step::move, now}))
      continue;
    logfmt::info("master has moved number={} from={} to={}", now.number,
                 before.address, now.address);
    return schedule_flow(self);
  }
}

void greet(log_replica_ptr self, const session_actor& session) {
  auto& state = self->state;
  session::ReplicaMessages body;
  auto& hello = *body.add_messages()->mutable_hello();
  hello.set_uid(state.log->machine().self().value);
  hello.set_number(state.options.number);
  hello.set_cluster_id(state.log->cluster_id());
  hello.set_founds(state.to_found.has_value());
  hello.set_process(state.options.process);
  hello.set_last_index(state.log->machine().log().last_index());
  hello.set_branch(state.log->branch());
  hello.set_entry_version(state.options.entry_version);
  hello.set_http_address(state.options.http_address);
  hello.set_software(state.options.software);
  send_body(self, session, body);
}

status check_same_log(const replica_introduction& who,
                      const replicated_log& own) {
  auto peer = "master " + std::to_string(who.number);
  if (who.cluster_id != own.cluster_id()) {
    auto theirs = who.cluster_id.empty() ? std::string{"no cluster"}
                                         : "cluster " + who.cluster_id;
    return fail(errc::wrong_cluster, peer + " belongs to " + theirs
                                       + ", this one to " + own.cluster_id());
  }
  // Which of the two shall go on only people know.
  if (who.branch != own.branch())
    return fail(errc::wrong_cluster,
                "the logs of " + peer
                  + " and of this master have parted: one of them was restored "
                    "from a backup or a copy. End whichever shall not go on, "
                    "empty its data directory, and add it as a new one");
  return {};
}

status take_greeting(log_replica_ptr self, session_number number,
                     const session::ReplicaHello& hello) {
  auto& state = self->state;
  auto& machine = state.log->machine();
  member_uid uid{hello.uid()};
  auto name = "master " + std::to_string(hello.number());
  // The gateway has not seen the peer of a session that this master dialed.
  if (auto refused = check_release(hello.software()))
    return refused;
  if (uid == member_uid{})
    return fail(errc::malformed_message, name + " has no uid");
  if (uid == machine.self())
    return fail(errc::conflict,
                name
                  + " has the uid of this master's data directory: it is "
                    "this master, or a copy of its directory");
  replica_introduction who{uid,
                           hello.number(),
                           hello.cluster_id(),
                           hello.founds(),
                           hello.process(),
                           hello.branch(),
                           hello.entry_version(),
                           hello.http_address(),
                           hello.software()};
  if (!state.log->cluster_id().empty() && !who.cluster_id.empty())
    if (auto bad = check_same_log(who, *state.log))
      return bad;
  auto* member = member_with_number(machine.log().members(), hello.number());
  if (member != nullptr && member->uid != uid)
    return fail(errc::conflict,
                name + " is known with another data directory ("
                  + to_string(member->uid) + "), and this one is "
                  + to_string(uid)
                  + ": if its disk was lost, remove it with 'agora masters "
                    "remove' and add it again");
  auto* known = machine.log().members().find(uid);
  if (known != nullptr && hello.number() != 0
      && known->number != hello.number())
    return fail(errc::conflict,
                name + " has the data directory of master "
                  + std::to_string(known->number)
                  + ": start it with the --id that it had, or with another "
                    "directory");
  // Who is taken in by a number must be one. What crashed is forgotten with its
  // session.
  auto other = state.peers.with_number(hello.number());
  if (hello.number() != 0 && other && other->uid != uid)
    return fail(errc::already_exists,
                "two masters say that they are number "
                  + std::to_string(hello.number()) + ": " + to_string(uid)
                  + ", and " + to_string(other->uid)
                  + " before it; give one of them another --id");
  if (state.peers.has_other_process(who))
    return fail(errc::already_exists,
                "two processes run with the data directory " + to_string(uid)
                  + " of " + name
                  + ": one has a copy; end that one, empty its directory, and "
                    "take it in under a number of its own");
  if (state.to_found)
    if (auto bad = state.to_found->heard(who))
      return bad;
  if (state.peers.is_started_anew(who))
    look_again(*state.log, hello);
  auto is_news = state.reports.connected(uid, self->clock().now());
  logfmt::log(is_news ? spdlog::level::info : spdlog::level::debug,
              "replica connected session={} member={} number={}", number,
              to_string(uid), hello.number());
  state.peers.introduced(number, std::move(who));
  return {};
}

void introduce_anew(log_replica_ptr self) {
  auto& state = self->state;
  for (auto& [address, one] : state.dialed)
    self->send(one.connector, new_introduction{introduction(state)});
  for (auto& session : state.peers.sessions())
    greet(self, session);
}

void join_cluster(log_replica_ptr self, const replica_introduction& leader) {
  auto& state = self->state;
  logfmt::info("taken into a cluster cluster={}", leader.cluster_id);
  state.log->adopt_cluster(leader.cluster_id, leader.branch);
  introduce_anew(self);
}

void ask_for_node_reports(log_replica_ptr self) {
  auto& state = self->state;
  if (!state.options.report_request
      || state.ticked_at - state.reports_asked_at < std::chrono::seconds{1})
    return;
  state.reports_asked_at = state.ticked_at;
  for (const auto& member : state.log->machine().log().members().members())
    send_node_report(self, member.uid, state.options.report_request());
}

void take_node_report(log_replica_ptr self, const replica_introduction& who,
                      const std::string& message) {
  const auto& state = self->state;
  const auto* member = state.log->machine().log().members().find(who.uid);
  if (member != nullptr && state.options.take_report)
    send_node_report(self, who.uid,
                     state.options.take_report(member->number, message));
}

} // namespace agora
