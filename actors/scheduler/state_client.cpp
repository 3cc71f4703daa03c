// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/state_client.hpp"

#include "actors/scheduler/framework_state.hpp"

#include <string>

namespace agora {

namespace {

bool is_change(const session::StateRequest& request) {
  return request.has_store() || request.has_erase() || request.has_transact();
}

/// For people: "store of \"jobs/1\"".
std::string name_of(const session::StateRequest& request) {
  if (request.has_fetch())
    return "fetch of \"" + request.fetch().key() + "\"";
  if (request.has_store())
    return "store of \"" + request.store().key() + "\"";
  if (request.has_erase())
    return "erasure of \"" + request.erase().key() + "\"";
  if (request.has_transact())
    return "transaction";
  if (request.has_list())
    return "list of \"" + request.list().prefix() + "\"";
  if (request.has_watch())
    return "watch of \"" + request.watch().prefix() + "\"";
  return "end of the watch of \"" + request.unwatch().prefix() + "\"";
}

status error_of(const session::StateAnswer& answer) {
  if (!answer.has_code())
    return {};
  auto code = parse_errc(answer.code());
  if (!code || *code == errc::none)
    return fail(errc::malformed_message,
                "the master refused with an unknown code \"" + answer.code()
                  + "\": " + answer.text());
  if (*code == errc::conflict && answer.has_found_version())
    return state_conflict(answer.text(), answer.found_version());
  return fail(*code, answer.text());
}

} // namespace

state_client::state_client(uint64_t client, const driver_limits& limits)
  : client_(client), limits_(limits) {
  // nop
}

// -- inputs -------------------------------------------------------------------

result<state_client::ticket> state_client::submit(session::StateRequest what,
                                                  time_point deadline) {
  if (ended_)
    return ended_;
  auto bytes = what.ByteSizeLong();
  if (bytes > limits_.state_request_bytes)
    return fail(errc::too_large,
                name_of(what) + " has " + std::to_string(bytes)
                  + " bytes; the driver's limit is "
                  + std::to_string(limits_.state_request_bytes));
  if (pending_.size() >= limits_.state_requests
      || bytes > limits_.state_bytes - bytes_)
    return fail(errc::limit_reached,
                name_of(what)
                  + " was not done: " + std::to_string(pending_.size())
                  + " requests of " + std::to_string(bytes_)
                  + " bytes wait for a master already");
  what.set_client(client_);
  auto which = next_ticket_++;
  bytes_ += bytes;
  deadlines_.emplace(deadline, which);
  pending_.emplace(which, pending{std::move(what), bytes, deadline});
  pump();
  return which;
}

void state_client::withdraw(ticket which) {
  auto found = pending_.find(which);
  if (found == pending_.end())
    return;
  remove(found);
  pump();
}

void state_client::subscribed() {
  subscribed_ = true;
  cursor_ = 0;
  pump();
}

void state_client::unsubscribed() {
  subscribed_ = false;
  // What no session took is as good as sent: it has its number.
  requests_.clear();
  in_flight_ = in_flight_bytes_ = 0;
  for (auto& [which, what] : pending_)
    what.in_flight = false;
}

void state_client::answered(session::StateAnswer answer) {
  auto named = by_id_.find(answer.id());
  if (named == by_id_.end())
    return;
  auto found = pending_.find(named->second);
  if (!found->second.in_flight)
    return;
  // The next one that leads is asked again.
  auto failed = error_of(answer);
  if (code_of(failed) == errc::not_leader)
    return;
  if (!found->second.given_up)
    outcomes_.push_back({found->first, std::move(failed), std::move(answer)});
  remove(found);
  pump();
}

void state_client::tick(time_point now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    expire(pending_.find(deadlines_.begin()->second));
  pump();
}

void state_client::expire(pending_map::iterator which) {
  auto& [number, what] = *which;
  auto name = name_of(what.request);
  if (!is_change(what.request)) {
    report(number, fail(errc::timeout, name + ": no master answered in time"));
    return remove(which);
  }
  if (what.request.id() == 0) {
    auto why = subscribed_ ? ": what was asked before it was not answered in "
                             "time"
                           : ": no master that leads was found in time (no "
                             "quorum?)";
    report(number,
           fail(errc::timeout,
                name + why + "; it was never sent, and nothing was done"));
    return remove(which);
  }
  report(number, fail(errc::timeout, name
                                       + ": no master answered in time; "
                                         "whether it was done, or will be, is "
                                         "not known"));
  deadlines_.erase({what.deadline, number});
  what.given_up = true;
}

void state_client::end(status reason) {
  if (ended_)
    return;
  for (auto& [which, what] : pending_) {
    if (what.given_up)
      continue;
    auto text = name_of(what.request) + ": " + text_of(reason);
    if (is_change(what.request))
      text += what.request.id() == 0
                ? "; it was never sent, and nothing was done"
                : "; whether it was done is not known";
    report(which, fail(code_of(reason), std::move(text)));
  }
  pending_.clear();
  by_id_.clear();
  deadlines_.clear();
  requests_.clear();
  bytes_ = in_flight_ = in_flight_bytes_ = 0;
  ended_ = std::move(reason);
}

// -- what is kept -------------------------------------------------------------

void state_client::report(ticket which, status failed) {
  outcomes_.push_back({which, std::move(failed), {}});
}

void state_client::remove(pending_map::iterator which) {
  auto& what = which->second;
  bytes_ -= what.bytes;
  if (what.in_flight) {
    --in_flight_;
    in_flight_bytes_ -= what.bytes;
  }
  by_id_.erase(what.request.id());
  deadlines_.erase({what.deadline, which->first});
  pending_.erase(which);
}

void state_client::pump() {
  if (!subscribed_)
    return;
  for (auto next = pending_.lower_bound(cursor_); next != pending_.end();
       ++next) {
    auto& what = next->second;
    auto full
      = in_flight_ >= limits_.state_in_flight
        || in_flight_bytes_ + what.bytes > limits_.state_in_flight_bytes;
    if (full && in_flight_ != 0)
      return;
    if (what.request.id() == 0) {
      what.request.set_id(next_id_++);
      by_id_.emplace(what.request.id(), next->first);
    }
    what.in_flight = true;
    ++in_flight_;
    in_flight_bytes_ += what.bytes;
    cursor_ = next->first + 1;
    send(what);
  }
}

void state_client::send(pending& what) {
  what.request.set_answered_below(by_id_.begin()->first);
  requests_.push_back(what.request);
}

// -- outputs ------------------------------------------------------------------

std::vector<session::StateRequest> state_client::take_requests() {
  return std::exchange(requests_, {});
}

std::vector<state_client::outcome> state_client::take_outcomes() {
  return std::exchange(outcomes_, {});
}

std::optional<state_client::time_point> state_client::next_wakeup() const {
  if (deadlines_.empty())
    return std::nullopt;
  return deadlines_.begin()->first;
}

} // namespace agora
