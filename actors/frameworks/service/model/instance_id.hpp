// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace agora::service {

/// "shop_web.instance-UUID"; a task's id adds "." and the task's name.
std::string make_instance_id(std::string_view service, std::string_view uuid);

struct task_name {
  std::string service;
  std::string instance;
  /// Empty in an instance's id.
  std::string task;
};

/// Splits the id of a task or an instance. All parts are empty for other text.
task_name parse_task_id(std::string_view id);

} // namespace agora::service
