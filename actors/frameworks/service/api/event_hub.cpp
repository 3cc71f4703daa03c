// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/event_hub.hpp"

#include <charconv>

namespace agora::service {

std::shared_ptr<const std::string>
event_hub::newest(size_t count, const std::set<std::string>& types) const {
  std::string text;
  for (auto i = kept_.size() - count; i < kept_.size(); ++i)
    if (types.empty() || types.contains(kept_[i].type))
      text += kept_[i].text;
  return std::make_shared<const std::string>(std::move(text));
}

uint64_t event_hub::missed_after(std::string_view last_id) const {
  auto last = UINT64_MAX;
  if (last_id.starts_with(epoch_ + "-"))
    std::from_chars(last_id.data() + epoch_.size() + 1,
                    last_id.data() + last_id.size(), last);
  return last <= published_ ? published_ - last : UINT64_MAX;
}

bool event_hub::subscribe(const http_reply_ptr& reply,
                          std::set<std::string> types, std::string_view last_id,
                          std::string peer) {
  if (streams_.size() >= streams_limit)
    return false;
  auto resumes = resumes_after(last_id);
  reply->begin_stream({{"Content-Type", "text/event-stream"},
                       {"Cache-Control", "no-cache"},
                       {"Agora-Resumed", resumes ? "true" : "false"}});
  if (resumes)
    reply->write(newest(missed_after(last_id), types));
  streams_.push_back({reply, std::move(types), std::move(peer)});
  return true;
}

void event_hub::publish(const std::vector<kit::api_event>& events) {
  for (const auto& event : events) {
    kept_.push_back(
      {event.type, "event: " + event.type + "\r\ndata: " + event.json
                     + "\r\nid: " + epoch_ + "-" + std::to_string(++published_)
                     + "\r\n\r\n"});
    kept_bytes_ += kept_.back().text.size();
  }
  // Streams with the same types share one text.
  std::map<std::set<std::string>, std::shared_ptr<const std::string>> texts;
  for (const auto& one : streams_) {
    auto& text = texts[one.types];
    if (!text)
      text = newest(events.size(), one.types);
    if (!text->empty())
      one.reply->write(text);
  }
  for (; kept_bytes_ > replay_bytes; kept_.pop_front())
    kept_bytes_ -= kept_.front().text.size();
}

void event_hub::keep_alive() {
  auto blank = std::make_shared<const std::string>("\r\n");
  for (const auto& one : streams_)
    one.reply->write(blank);
}

std::vector<std::string> event_hub::take_detached() {
  std::vector<std::string> peers;
  std::erase_if(streams_, [&](const stream& one) {
    auto is_gone = !one.reply->is_open();
    if (is_gone)
      peers.push_back(one.peer);
    return is_gone;
  });
  return peers;
}

} // namespace agora::service
