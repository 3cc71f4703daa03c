// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/event_feed.hpp"

#include "actors/mesos_api/protocol/v1_views.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/private_values.hpp"

#include <algorithm>

namespace agora::mesos {

namespace {

std::shared_ptr<const std::string> heartbeat_record(codec format) {
  v1::master::Event event;
  event.set_type(v1::master::Event::HEARTBEAT);
  return to_record(encode(event, format));
}

} // namespace

void event_feed::start() {
  const std::lock_guard guard{mutex_};
  has_started_ = true;
  changed_.notify_all();
}

void event_feed::send(const client& to, uint64_t sequence,
                      encodings& made) const {
  const auto& kept = kept_[sequence - first_sequence_];
  if (kept.index <= to.from.index
      || authorize(to.principal, permission::view, kept.scope))
    return;
  auto is_whole = sees_private_values(to.principal);
  auto& record = made.at((is_whole ? 0 : 4) + (to.format == codec::json ? 0 : 2)
                         + (to.resumes ? 1 : 0));
  if (!record) {
    v1::master::Event event;
    event.ParseFromString(kept.event);
    if (!is_whole)
      hide_private_values(event);
    if (to.resumes)
      event.set_position(to_text({sequence + 1, 0}));
    record = to_record(encode(event, to.format));
  }
  to.reply->write(record);
}

void event_feed::publish(const session::ClusterChange& change) {
  auto event = to_event(change).SerializeAsString();
  const std::lock_guard guard{mutex_};
  kept_bytes_ += event.size();
  kept_.push_back({change.index(), std::move(event), change.scope()});
  encodings made;
  for (const auto& to : clients_)
    if (to.reply->is_open())
      send(to, next_sequence() - 1, made);
  for (; kept_bytes_ > bytes_limit_; kept_.pop_front(), ++first_sequence_)
    kept_bytes_ -= kept_.front().event.size();
}

size_t event_feed::subscribers() const {
  const std::lock_guard guard{mutex_};
  return std::ranges::count_if(clients_, [](const client& one) {
    return one.reply->is_open();
  });
}

bool event_feed::heartbeat() {
  auto json = heartbeat_record(codec::json);
  auto protobuf = heartbeat_record(codec::protobuf);
  const std::lock_guard guard{mutex_};
  std::erase_if(clients_, [](const client& one) {
    return !one.reply->is_open();
  });
  for (const auto& to : clients_)
    to.reply->write(to.format == codec::json ? json : protobuf);
  idle_heartbeats_ = clients_.empty() ? idle_heartbeats_ + 1 : 0;
  return idle_heartbeats_ * heartbeat_interval <= std::chrono::minutes{5};
}

void event_feed::close(status reason) {
  const std::lock_guard guard{mutex_};
  closed_ = std::move(reason);
  clients_.clear();
  first_sequence_ = next_sequence();
  kept_.clear();
  changed_.notify_all();
}

bool event_feed::is_closed() const {
  const std::lock_guard guard{mutex_};
  return static_cast<bool>(closed_);
}

result<uint64_t> event_feed::await_start() {
  std::unique_lock lock{mutex_};
  idle_heartbeats_ = 0;
  if (!changed_.wait_for(lock, heartbeat_interval, [this] {
        return has_started_ || closed_;
      }))
    return fail(errc::timeout, "the master does not answer");
  if (closed_)
    return closed_;
  return next_sequence();
}

std::string event_feed::to_text(position at) const {
  return name_ + "." + std::to_string(at.sequence) + "."
         + std::to_string(at.index);
}

std::optional<event_feed::position>
event_feed::parse(std::string_view text) const {
  auto parts = split_words(text, ".");
  position at;
  const std::lock_guard guard{mutex_};
  if (parts.size() == 3 && parts[0] == name_
      && read_decimal(parts[1], at.sequence) && read_decimal(parts[2], at.index)
      && at.sequence >= first_sequence_ && at.sequence <= next_sequence())
    return at;
  return std::nullopt;
}

status event_feed::join(client who, std::string_view subscribed) {
  auto first = to_record(subscribed);
  const std::lock_guard guard{mutex_};
  if (closed_)
    return closed_;
  if (who.from.sequence < first_sequence_)
    return fail(
      errc::limit_reached,
      "too much has changed while the state was read; subscribe again");
  who.reply->begin_stream({{"Content-Type", media_type(who.format)}});
  who.reply->write(first);
  who.reply->write(heartbeat_record(who.format));
  for (auto sequence = who.from.sequence; sequence < next_sequence();
       ++sequence) {
    encodings made;
    send(who, sequence, made);
  }
  clients_.push_back(std::move(who));
  return {};
}

} // namespace agora::mesos
