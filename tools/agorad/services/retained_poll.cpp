// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/retained_poll.hpp"

#include <mutex>

namespace agora {

namespace {

struct retained_answer {
  void store(const result<session::ToolResponse>& answer) {
    if (!answer || !answer->retained().is_complete())
      return;
    const std::lock_guard guard{mutex};
    ids.emplace();
    for (const auto& volume : answer->retained().volumes())
      ids->insert(volume.id().empty() ? volume.agent_id().value()
                                      : volume.id());
  }

  std::mutex mutex;
  std::optional<service::purge_watch::retained_ids> ids;
};

} // namespace

service::purge_watch::retained_source
poll_retained(std::weak_ptr<const master_link> masters, std::string role) {
  return [masters = std::move(masters), role = std::move(role),
          last = std::make_shared<retained_answer>()] {
    session::ToolRequest request;
    request.mutable_get_retained()->set_role(role);
    const std::lock_guard guard{last->mutex};
    if (auto link = masters.lock())
      link->ask(std::move(request),
                std::bind_front(&retained_answer::store, last));
    return std::exchange(last->ids, {});
  };
}

} // namespace agora
