// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/stored_tasks.hpp"
#include "runtime/json/json_stream.hpp"

namespace agora::mesos {

/// Renders what write_task does, straight from a task's stored records.
/// Building a v1::Task first would be most of the time of /state. Neighbours in
/// the store are mostly tasks of one app, so a part that equals the previous
/// task's is not rendered again.
class stored_task_writer {
public:
  stored_task_writer() {
    // A stream takes only one outermost value.
    scratch_.array();
  }

  /// Takes what stored_tasks::for_each_record gives.
  /// Fails with errc::store_corrupt.
  status render(std::string_view task, std::string_view state);

  /// Of the last task.
  const std::string& json() const {
    return json_;
  }

  /// Of the last task.
  v1::TaskState state() const {
    return state_;
  }

  /// The resources of all rendered tasks that have not ended.
  const scalar_sums& used();

private:
  /// Members of an object, each after a comma, and what they were made from.
  struct part {
    std::optional<std::string> bytes;
    std::string json;
  };

  template <class Message, class Write>
  const std::string& members(part& last, std::string_view bytes, Write write);

  template <class Message>
  void add_message(part& last, const char* key, std::string_view bytes);

  void add_text(std::string_view before, std::string_view value);
  void add_state(std::string_view before, v1::TaskState state);
  void add_resources(std::string_view bytes, std::string_view role);
  void add_labels(std::string_view bytes);
  void add_statuses(std::string_view bytes);
  void add_info(std::string_view bytes);
  void render_container_status(std::string_view bytes);

  std::string json_;
  std::string container_status_;
  v1::TaskState state_ = v1::TASK_STAGING;
  json_stream scratch_;
  part resources_, addresses_, limits_, discovery_, container_, health_check_;
  scalar_sums used_;
  /// `used_` still lacks `amount_`, so many times.
  int64_t uncounted_ = 0;
  wire_resources amount_;
};

} // namespace agora::mesos
