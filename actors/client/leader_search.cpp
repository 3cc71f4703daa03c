// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/client/leader_search.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace agora {

leader_search::leader_search(std::vector<node_address> nodes)
  : nodes_(std::move(nodes)) {
  AGORA_CHECK(!nodes_.empty());
  next_ = nodes_.front();
}

const leader_search::attempt*
leader_search::last_attempt(const node_address& node) const {
  auto found
    = std::find_if(attempts_.begin(), attempts_.end(), [&](const attempt& one) {
        return one.node == node;
      });
  return found == attempts_.end() ? nullptr : &*found;
}

bool leader_search::tried(const node_address& node) const {
  return last_attempt(node) != nullptr;
}

std::optional<std::chrono::milliseconds> leader_search::patience() const {
  if (nodes_.size() == 1 || (tried(next_) && !reached_))
    return std::nullopt;
  // Followers name a silent leader until they have elected another.
  return first_patience * (tried(next_) ? 1 + timeouts_ : 1);
}

void leader_search::note(status reason, bool cut_short) {
  auto found = std::find_if(attempts_.begin(), attempts_.end(),
                            [this](const attempt& one) {
                              return one.node == next_;
                            });
  if (found != attempts_.end())
    *found = {next_, std::move(reason), cut_short};
  else if (!named_ || attempts_.size() < named_limit)
    attempts_.push_back({next_, std::move(reason), cut_short});
}

bool leader_search::hopeless() const {
  return !reached_
         && std::all_of(nodes_.begin(), nodes_.end(),
                        [this](const node_address& node) {
                          auto* last = last_attempt(node);
                          return last != nullptr && !last->cut_short;
                        });
}

void leader_search::take_turn() {
  turn_ = (turn_ + 1) % nodes_.size();
  next_ = nodes_[turn_];
  named_ = false;
  pause_ = tried(next_) ? pause_between : std::chrono::milliseconds{};
}

void leader_search::not_reached(status reason) {
  note(std::move(reason));
  take_turn();
}

void leader_search::too_slow() {
  ++timeouts_;
  // An earlier answer says more than this timeout.
  if (const auto* last = last_attempt(next_); last == nullptr || last->reason)
    note(fail(errc::timeout, to_string(next_) + " did not answer in time"),
         true);
  // If a follower has named it, it may also be the next of the list.
  auto slow = next_;
  take_turn();
  if (next_ == slow)
    take_turn();
}

void leader_search::not_leader(std::string_view leader) {
  note({});
  reached_ = true;
  auto named = parse_address(leader);
  if (named_ || !named || *named == next_) {
    take_turn();
    pause_ = pause_between;
    return;
  }
  next_ = std::move(*named);
  named_ = true;
  pause_ = tried(next_) ? pause_between : std::chrono::milliseconds{};
}

void leader_search::end() {
  reached_ = false;
  timeouts_ = 0;
  named_ = false;
  pause_ = {};
  attempts_.clear();
}

status leader_search::outcome() const {
  std::string asked;
  std::string others;
  status last;
  for (auto& one : attempts_)
    if (one.reason) {
      // It names the node, unless it is about the token: then all say the same.
      if (code_of(one.reason) != errc::unauthenticated
          || others.find(text_of(one.reason)) == std::string::npos)
        others += (others.empty() ? "" : "; ") + text_of(one.reason);
      last = one.reason;
    } else {
      asked += (asked.empty() ? "" : ", ") + to_string(one.node);
    }
  if (!reached_ || (asked.empty() && code_of(last) == errc::unauthenticated))
    return code_of(last) == errc::none ? last
                                       : fail(code_of(last), std::move(others));
  return fail(errc::not_leader,
              "no master leads: asked " + asked
                + (others.empty() ? "" : "; " + others)
                + "; there is no quorum: more than half of the masters must "
                  "run and reach each other. Or an upgrade waits for a backup, "
                  "and the leader's log says why");
}

} // namespace agora
