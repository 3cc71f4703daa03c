// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/caller/call_router.hpp"

#include "actors/durable/rules.hpp"
#include "runtime/base/words.hpp"

namespace agora::shards {

void call_router::ask(asked what, time_point now) {
  constexpr size_t requests_limit = 16'384;
  constexpr size_t bytes_limit = size_t{32} << 20;
  auto& request = what.request;
  if (auto bad = check_size("the message", request.call().body().size()))
    return what.done(answer_with(bad));
  if (auto bad = request.has_call() ? check_actor_name(request.call().actor())
                                    : status{})
    return what.done(answer_with(bad));
  if (open_.size() >= requests_limit || open_bytes_ >= bytes_limit)
    return what.done(
      answer_with(fail(errc::limit_reached, "too many calls are open")));
  request.set_number(++last_number_);
  auto has_own_id = request.has_call() && !request.call().has_id();

  if (request.has_call())
    request.mutable_call()->set_id(
      has_own_id ? generated_id_mark + id_prefix_ + std::to_string(last_number_)
                 : user_id_mark + request.call().id());
  auto bytes = request.ByteSizeLong();
  open_bytes_ += bytes;
  open_.emplace_hint(
    open_.end(), last_number_,
    open_request{std::move(what), now + timeout_, bytes, has_own_id});
}

void call_router::finish(std::map<uint64_t, open_request>::iterator request,
                         Answer answer) {
  auto ended = open_.extract(request);
  open_bytes_ -= ended.mapped().bytes;
  ended.mapped().what.done(std::move(answer));
}

std::optional<uint32_t> call_router::shard_for(const Request& request) const {
  if (leaders_.empty())
    return std::nullopt;
  auto shard
    = request.has_call() ? shard_of(request.call().actor(), leaders_.size())
      : request.has_inspect() ? shard_of(request.inspect(), leaders_.size())
                              : request.shard();
  return shard < leaders_.size() ? std::optional{shard} : std::nullopt;
}

void call_router::take_reply(session_number from, Reply& reply) {
  auto found = open_.find(reply.number());
  if (found == open_.end())
    return;
  auto& request = found->second;
  // An earlier attempt may have acted, so the refusal is not the call's answer.
  if (!reply.answer().is_final() && request.attempts > 1
      && request.what.request.has_call()) {
    obstacle_ = failure_of(reply.answer());
    if (request.sent_to.first == from)
      request.sent_to = {};
    has_refused_repeats_ = true;
    return;
  }
  // Another attempt could still be on its way, and must find the receipt.
  if (auto shard = shard_for(request.what.request); shard && reply.has_receipt()
                                                    && request.has_own_id
                                                    && request.attempts == 1)
    released_[*shard].push_back(std::move(*reply.mutable_receipt()));
  finish(found, std::move(*reply.mutable_answer()));
}

void call_router::take_replies(session_number from, Replies replies) {
  for (auto& reply : *replies.mutable_replies())
    take_reply(from, reply);
  if (!replies.has_standing())
    return;
  members_[from] = std::move(*replies.mutable_standing());
  choose_leaders();
}

void call_router::session_ended(session_number number) {
  members_.erase(number);
  choose_leaders();
}

void call_router::choose_leaders() {
  auto shards
    = members_.empty() ? 0 : members_.rbegin()->second.layout().size();
  leaders_.assign(static_cast<size_t>(shards), {});
  released_.resize(leaders_.size());
  for (const auto& [number, standing] : members_)
    if (standing.shard() < leaders_.size()
        && standing.leads_in() >= leaders_[standing.shard()].second)
      leaders_[standing.shard()] = {number, standing.leads_in()};
  routed_until_ = 0;
}

std::vector<std::pair<session_number, Requests>> call_router::take_bodies() {
  std::vector<std::pair<session_number, Requests>> bodies;
  // By shard: its last body, and the bytes of that.
  std::map<uint32_t, std::pair<size_t, size_t>> filling;
  for (auto next = open_.upper_bound(routed_until_); next != open_.end();
       ++next) {
    auto& request = next->second;
    auto shard = shard_for(request.what.request);
    if (!shard || leaders_[*shard].second == 0
        || leaders_[*shard] == request.sent_to)
      continue;
    request.sent_to = leaders_[*shard];
    ++request.attempts;
    auto& [index, bytes] = filling[*shard];
    if (bytes == 0 || bytes >= part_bytes) {
      index = bodies.size();
      bytes = 0;
      auto& body
        = bodies.emplace_back(request.sent_to.first, Requests{}).second;
      body.set_term(request.sent_to.second);
      for (auto& receipt : std::exchange(released_[*shard], {}))
        body.add_released(std::move(receipt));
    }
    bytes += request.bytes;
    *bodies[index].second.add_requests() = request.what.request;
  }
  routed_until_ = last_number_;
  return bodies;
}

void call_router::tick(time_point now) {
  if (std::exchange(has_refused_repeats_, false))
    routed_until_ = 0;
  while (!open_.empty() && open_.begin()->second.deadline <= now) {
    auto text = open_.begin()->second.attempts == 0
                  ? "no leader of the shard was reached"
                  : "the shard has not answered, so the outcome is unknown";
    finish(open_.begin(),
           answer_with(
             fail(errc::timeout,
                  text + (obstacle_ ? "; last: " + text_of(obstacle_) : ""))));
  }
  if (open_.empty())
    obstacle_ = {};
}

void call_router::give_up(const status& why) {
  while (!open_.empty())
    finish(open_.begin(), answer_with(why));
}

std::set<std::string> call_router::named_addresses() const {
  std::set<std::string> addresses;
  for (const auto& [number, standing] : members_)
    for (const auto& members : standing.layout())
      for (auto& address : split_words(members, ","))
        addresses.insert(std::move(address));
  return addresses;
}

} // namespace agora::shards
