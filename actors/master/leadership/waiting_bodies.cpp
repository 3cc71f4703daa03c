// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/leadership/waiting_bodies.hpp"

namespace agora {

namespace {

/// The string and the list's node, so that empty bodies count too.
constexpr size_t waiting_body_overhead = 64;

} // namespace

void waiting_bodies::push(session_number session, std::string body) {
  auto& which = queues_[session];
  resize(session, which, which.bytes + body.size() + waiting_body_overhead);
  which.bodies.push_back(std::move(body));
}

std::optional<std::string> waiting_bodies::pop(session_number session) {
  auto found = queues_.find(session);
  if (found == queues_.end())
    return std::nullopt;
  auto& which = found->second;
  auto body = std::move(which.bodies.front());
  which.bodies.pop_front();
  resize(session, which, which.bytes - body.size() - waiting_body_overhead);
  if (which.bodies.empty())
    queues_.erase(found);
  return body;
}

session_number waiting_bodies::next_session() {
  auto next = queues_.upper_bound(last_turn_);
  last_turn_ = (next == queues_.end() ? queues_.begin() : next)->first;
  return last_turn_;
}

void waiting_bodies::resize(session_number session, queue& which,
                            size_t bytes) {
  by_size_.erase({which.bytes, session});
  if (bytes > 0)
    by_size_.emplace(bytes, session);
  bytes_ = bytes_ - which.bytes + bytes;
  which.bytes = bytes;
}

} // namespace agora
