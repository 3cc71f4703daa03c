// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/state_desk.hpp"

#include "runtime/base/utf8.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <utility>

namespace agora {

namespace {

status check_key(const std::string& key) {
  if (key.empty())
    return fail(errc::invalid_argument, "the key is empty");
  if (!is_utf8(key))
    return fail(errc::invalid_argument, "the key is no text in UTF-8");
  return {};
}

status check_prefix(const std::string& prefix) {
  if (!is_utf8(prefix))
    return fail(errc::invalid_argument, "the prefix is no text in UTF-8");
  return {};
}

state_value value_of(session::StateValue& from) {
  state_value value;
  value.key = std::move(*from.mutable_key());
  value.value = std::move(*from.mutable_value());
  value.version = from.version();
  value.bytes = from.has_bytes() ? from.bytes() : value.value.size();
  return value;
}

state_list list_of(session::StateList& from) {
  state_list list;
  for (auto& value : *from.mutable_values())
    list.values.push_back(value_of(value));
  if (from.has_next())
    list.next = from.next();
  list.keys = from.keys();
  list.bytes = from.bytes();
  return list;
}

} // namespace

state_desk::state_desk(uint64_t client, const driver_limits& limits)
  : client_(client, limits), watches_(client_, limits) {
  // nop
}

// -- requests -----------------------------------------------------------------

template <class T>
caf::result<T> state_desk::submit(self_pointer self,
                                  session::StateRequest request,
                                  std::chrono::milliseconds timeout,
                                  answer_kind kind, std::string key) {
  auto deadline
    = self->clock().now()
      + std::min<std::chrono::milliseconds>(timeout, longest_timeout);
  auto ticket = client_.submit(std::move(request), deadline);
  if (!ticket)
    return std::move(ticket.error());
  auto promise = self->make_response_promise<caf::response_promise>();
  requesters_.emplace(*ticket, requester{promise, kind, std::move(key)});
  return promise;
}

caf::result<state_value> state_desk::fetch(self_pointer self,
                                           fetch_state& what) {
  if (auto bad = check_key(what.key))
    return bad;
  session::StateRequest request;
  request.mutable_fetch()->set_key(what.key);
  return submit<state_value>(self, std::move(request), what.timeout,
                             answer_kind::value, std::move(what.key));
}

caf::result<uint64_t> state_desk::store(self_pointer self, store_state& what) {
  if (auto bad = check_key(what.key))
    return bad;
  session::StateRequest request;
  auto& store = *request.mutable_store();
  store.set_key(std::move(what.key));
  store.set_value(std::move(what.value));
  if (what.expected_version)
    store.set_expected_version(*what.expected_version);
  return submit<uint64_t>(self, std::move(request), what.timeout,
                          answer_kind::version, {});
}

caf::result<uint64_t> state_desk::erase(self_pointer self, erase_state& what) {
  if (auto bad = check_key(what.key))
    return bad;
  session::StateRequest request;
  auto& erase = *request.mutable_erase();
  erase.set_key(std::move(what.key));
  if (what.expected_version)
    erase.set_expected_version(*what.expected_version);
  return submit<uint64_t>(self, std::move(request), what.timeout,
                          answer_kind::version, {});
}

caf::result<uint64_t> state_desk::transact(self_pointer self,
                                           transact_state& what) {
  session::StateRequest request;
  auto& all = *request.mutable_transact();
  if (!what.events.empty())
    all.set_events(std::move(what.events));
  for (auto& wanted : what.operations) {
    if (auto bad = check_key(wanted.key))
      return bad;
    auto& operation = *all.add_operations();
    operation.set_key(std::move(wanted.key));
    if (wanted.what == state_operation::kind::store)
      operation.set_value(std::move(wanted.value));
    else if (wanted.what == state_operation::kind::erase)
      operation.set_erase(true);
    if (wanted.expected_version)
      operation.set_expected_version(*wanted.expected_version);
  }
  return submit<uint64_t>(self, std::move(request), what.timeout,
                          answer_kind::version, {});
}

caf::result<state_list> state_desk::list(self_pointer self, list_state& what) {
  if (auto bad = check_prefix(what.prefix))
    return bad;
  session::StateRequest request;
  auto& list = *request.mutable_list();
  list.set_prefix(std::move(what.prefix));
  if (!what.after.empty())
    list.set_after(std::move(what.after));
  if (what.limit != 0)
    list.set_limit(what.limit);
  list.set_with_values(what.with_values);
  return submit<state_list>(self, std::move(request), what.timeout,
                            answer_kind::list, {});
}

caf::result<uint64_t> state_desk::watch(self_pointer self, watch_state& what,
                                        const state_watcher_actor& watcher) {
  if (ended_)
    return fail(errc::shutting_down, "the framework's driver has ended");
  if (!watcher)
    return fail(errc::invalid_argument, "there is no watcher");
  if (auto bad = check_prefix(what.prefix))
    return bad;
  auto now = self->clock().now();
  auto deadline
    = now + std::min<std::chrono::milliseconds>(what.timeout, longest_timeout);
  if (auto refused = watches_.add(what.prefix, deadline, now))
    return refused;
  // Ended watchers are told of at once. Never undone: the driver may have to
  // see the same actor end for reasons of its own.
  if (monitored_.insert(watcher.address()).second)
    self->monitor(watcher);
  auto promise = self->make_response_promise<caf::response_promise>();
  watchers_[std::move(what.prefix)] = {watcher, promise};
  return promise;
}

caf::result<void> state_desk::unwatch(self_pointer self,
                                      const unwatch_state& what) {
  if (auto refused = watches_.remove(what.prefix, self->clock().now()))
    return refused;
  auto ended = watchers_.extract(what.prefix);
  if (!ended.empty() && ended.mapped().promise)
    ended.mapped().promise->deliver(
      fail(errc::conflict, "the watch was ended before it began"));
  return caf::unit;
}

// -- from the driver ----------------------------------------------------------

void state_desk::follow(bool subscribed, time_point now) {
  if (subscribed_ == subscribed || ended_)
    return;
  subscribed_ = subscribed;
  if (subscribed) {
    client_.subscribed();
    watches_.subscribed(now);
  } else {
    client_.unsubscribed();
    watches_.unsubscribed();
  }
}

void state_desk::receive(session::MasterToScheduler& body, time_point now) {
  if (!subscribed_)
    return;
  for (auto& change : body.state_changes())
    watches_.changed(change);
  for (auto& answer : *body.mutable_state_answers())
    client_.answered(std::move(answer));
  collect(now);
}

void state_desk::tick(time_point now) {
  client_.tick(now);
  collect(now);
  watches_.tick(now);
}

void state_desk::collect(time_point now) {
  // A watch may ask for its next page, and that may fail at once.
  for (auto all = client_.take_outcomes(); !all.empty();
       all = client_.take_outcomes())
    for (auto& what : all)
      if (!watches_.answered(what, now))
        answered_.push_back(std::move(what));
}

void state_desk::watcher_down(const caf::actor_addr& who, time_point now) {
  if (monitored_.erase(who) == 0)
    return;
  for (auto at = watchers_.begin(); at != watchers_.end();) {
    if (at->second.watcher.address() != who) {
      ++at;
      continue;
    }
    watches_.remove(at->first, now);
    auto ended = watchers_.extract(at++);
    if (auto& promise = ended.mapped().promise)
      promise->deliver(fail(errc::not_found, "the watcher has ended"));
  }
}

void state_desk::end(const status& reason) {
  if (std::exchange(ended_, true))
    return;
  client_.end(reason);
  collect({});
  for (auto& [prefix, which] : std::exchange(watchers_, {}))
    if (which.promise)
      which.promise->deliver(reason);
}

// -- to the driver ------------------------------------------------------------

void state_desk::answer(time_point now) {
  collect(now);
  for (auto& what : std::exchange(answered_, {})) {
    auto found = requesters_.find(what.of);
    if (found == requesters_.end())
      continue;
    answer_one(found->second, what);
    requesters_.erase(found);
  }
  for (auto& what : watches_.take_begun())
    watch_begun(what);
}

void state_desk::answer_one(requester& who, state_client::outcome& what) {
  auto& answer = what.answer;
  if (what.failed)
    return who.promise.deliver(std::move(what.failed));
  if (who.kind == answer_kind::value && answer.has_value()) {
    auto value = value_of(*answer.mutable_value());
    value.key = std::move(who.key);
    return who.promise.deliver(std::move(value));
  }
  if (who.kind == answer_kind::version && answer.has_version())
    return who.promise.deliver(answer.version());
  if (who.kind == answer_kind::list && answer.has_list())
    return who.promise.deliver(list_of(*answer.mutable_list()));
  who.promise.deliver(
    fail(errc::malformed_message, "the master answered something else"));
}

void state_desk::watch_begun(state_watches::begun& what) {
  auto found = watchers_.find(what.prefix);
  if (found == watchers_.end())
    return;
  auto promise = std::exchange(found->second.promise, std::nullopt);
  if (what.failed)
    watchers_.erase(found);
  if (!promise)
    return;
  if (what.failed)
    promise->deliver(std::move(what.failed));
  else
    promise->deliver(what.version);
}

std::vector<state_desk::news> state_desk::take_news() {
  std::vector<news> all;
  for (auto& told : watches_.take_told()) {
    auto found = watchers_.find(told.prefix);
    if (found != watchers_.end())
      all.push_back({found->second.watcher,
                     {std::move(told.prefix), std::move(told.changes)}});
  }
  return all;
}

std::optional<state_desk::time_point> state_desk::next_wakeup() const {
  if (ended_)
    return std::nullopt;
  auto client = client_.next_wakeup();
  auto watches = watches_.next_wakeup();
  if (!client || !watches)
    return client ? client : watches;
  return std::min(*client, *watches);
}

} // namespace agora
