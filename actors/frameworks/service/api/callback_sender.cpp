// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/callback_sender.hpp"

#include "actors/frameworks/kit/event_hub.hpp"

#include <algorithm>

namespace agora::service {

void callback_sender::publish(const CallbackRecord& callbacks,
                              const std::vector<kit::api_event>& events) {
  const std::lock_guard guard{mutex_};
  std::erase_if(receivers_, [&](const auto& entry) {
    return std::ranges::count(callbacks.urls(), entry.first) == 0;
  });
  if (callbacks.urls().empty())
    return;
  for (const auto& event : events) {
    if (kit::is_opt_in_event(event.type))
      continue;
    auto body = std::make_shared<const std::string>(event.json());
    for (const auto& url : callbacks.urls()) {
      auto& to = receivers_[url];
      if (to.bytes > queue_bytes) {
        ++undelivered_;
        continue;
      }
      to.bytes += body->size();
      to.queue.push_back(body);
      send_next(url);
    }
  }
}

void callback_sender::send_next(const std::string& url) {
  auto& to = receivers_.at(url);
  if (to.sending || to.queue.empty())
    return;
  http_request request{
    "POST", url, {{"Content-Type", "application/json"}}, *to.queue.front(), {}};
  to.queue.pop_front();
  to.bytes -= request.body.size();
  to.sending = true;
  http_client_options options;
  options.timeout = timeout;
  options.until = http_progress::header;
  client_.send(std::move(request), options,
               [this, url](const result<http_response>& answer) {
                 const std::lock_guard guard{mutex_};
                 undelivered_ += answer && answer->status / 100 == 2 ? 0 : 1;
                 if (auto found = receivers_.find(url);
                     found != receivers_.end()) {
                   found->second.sending = false;
                   send_next(url);
                 }
               });
}

} // namespace agora::service
