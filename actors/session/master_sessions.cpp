// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/session/master_sessions.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/seen_masters.hpp"

#include <caf/send.hpp>

#include <utility>

namespace agora {

void master_sessions::start(
  dial_function connect,
  std::optional<std::chrono::milliseconds> outdated_timeout) {
  dial_ = std::move(connect);
  outdated_timeout_ = outdated_timeout;
  known_.told(dial_({}));
  dial(known_.unknown_of(with_seen_masters(known_.told_addresses())));
}

bool master_sessions::opened(const session_up& up, const session_actor& handle,
                             time_point now) {
  if (!choice_.opened(up.number, up.peer_epoch, now)) {
    caf::anon_send(handle, session_close{fail(errc::limit_reached,
                                              "told of too many masters")});
    return false;
  }
  sessions_.emplace(up.number, handle);
  choice_changed(up.number, up.peer_epoch, now);
  return true;
}

void master_sessions::closed(session_number number, time_point now) {
  sessions_.erase(number);
  unreached_.clear();
  choice_.closed(number, now);
  choice_changed(number, {}, now);
}

void master_sessions::said(session_number number,
                           const session::Leadership& what, time_point now) {
  if (!sessions_.contains(number))
    return;
  epoch claimed{what.epoch().generation(), what.epoch().term()};
  if (choice_.said(number, what.leads(), claimed, now))
    choice_changed(number, claimed, now);
  const auto& chosen = choice_.chosen();
  auto by_leader = chosen && chosen->number == number;
  if (by_leader)
    note_masters(known_.told_addresses(),
                 {what.masters().begin(), what.masters().end()});
  auto changes = known_.said(what, chosen.has_value(), by_leader);
  for (const auto& connector : changes.end)
    caf::anon_send_exit(connector, caf::exit_reason::user_shutdown);
  dial(std::move(changes.dial));
}

void master_sessions::not_reached(const dial_failed& failure) {
  // A master that was down may refuse once it is back, and that has a remedy.
  auto first
    = unreached_.insert(failure.address + to_string(code_of(failure.reason)))
        .second;
  logfmt::log(first ? spdlog::level::warn : spdlog::level::debug,
              "master not reached address={} reason={} retry_ms={}",
              failure.address, describe(failure.reason),
              failure.retry_in.count());
}

void master_sessions::accepted(epoch with, time_point now) {
  if (with > leader_.leads_with) {
    leader_.leads_with = with;
    choice_.said(leader_.number, true, with, now);
  }
}

void master_sessions::forget_epochs(time_point now) {
  choice_ = {};
  for (const auto& [number, handle] : sessions_)
    choice_.opened(number, {}, now);
}

void master_sessions::due(time_point now) {
  std::erase_if(outdated_, [&](const auto& entry) {
    if (entry.second > now)
      return false;
    caf::anon_send(sessions_.at(entry.first),
                   session_close{fail(errc::stale_epoch,
                                      "the master leads with an old epoch")});
    return true;
  });
  if (choice_.take_complaint(now))
    logfmt::warn("masters are reached, but none leads: no quorum? sessions={}",
                 size());
}

std::optional<master_sessions::time_point>
master_sessions::next_deadline() const {
  auto earliest = choice_.complaint_due();
  for (const auto& [number, at] : outdated_)
    if (!earliest || at < *earliest)
      earliest = at;
  return earliest;
}

bool master_sessions::follow(bool may_attach) {
  auto next = choice_.chosen().value_or(leader_session{});
  if (!may_attach && next != leader_)
    next = {};
  return std::exchange(leader_, next) != next;
}

session_actor master_sessions::find(session_number number) const {
  auto found = sessions_.find(number);
  return found == sessions_.end() ? session_actor{} : found->second;
}

void master_sessions::dial(std::vector<node_address> addresses) {
  if (addresses.empty() || !dial_)
    return;
  for (const auto& address : addresses)
    logfmt::info("master learned address={}", to_string(address));
  known_.dialed(dial_(std::move(addresses)));
}

void master_sessions::choice_changed(session_number number, epoch claimed,
                                     time_point now) {
  outdated_.erase(number);
  if (choice_.outdated(number)) {
    logfmt::warn(
      "master ignored: it leads with an old epoch epoch={} newest={}",
      to_string(claimed), to_string(choice_.newest()));
    if (outdated_timeout_)
      outdated_[number] = now + *outdated_timeout_;
  }
  if (!choice_.chosen())
    dial(known_.leader_lost());
}

} // namespace agora
