// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance_id.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr std::string_view instance_mark = ".instance-";
constexpr size_t uuid_bytes = 36;

} // namespace

std::string make_instance_id(std::string_view service, std::string_view uuid) {
  std::string id{service.substr(1)};
  std::ranges::replace(id, '/', '_');
  return id.append(instance_mark).append(uuid);
}

task_name parse_task_id(std::string_view id) {
  // A service's id may contain the mark, and a container's name begin with it.
  for (auto at = id.rfind(instance_mark);
       at != std::string_view::npos && at > 0;
       at = id.rfind(instance_mark, at - 1)) {
    auto end = at + instance_mark.size() + uuid_bytes;
    if (end > id.size() || (end < id.size() && id[end] != '.'))
      continue;
    task_name name{"/" + std::string{id.substr(0, at)},
                   std::string{id.substr(0, end)},
                   std::string{id.substr(std::min(end + 1, id.size()))}};
    std::ranges::replace(name.service, '_', '/');
    return name;
  }
  return {};
}

} // namespace agora::service
