// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/status_history.hpp"

#include "storage/cluster/format/record_codec.hpp"

#include <utility>

namespace agora {

namespace {

/// A tag and a one-byte state, then a tag and a double.
constexpr size_t earlier_state_bytes = 11;

/// One entry may give a status to every task of an agent, and must stay within
/// entry_changes_bytes.
constexpr size_t inherited_container_bytes = 256;

/// The part of `stored` before the newest status. Every status begins with its
/// state, which is the lowest field that is stored.
std::string_view earlier_states(std::string_view stored) {
  constexpr char state_tag = 0x10;
  constexpr char timestamp_tag = 0x31;
  size_t end = 0;
  while (end + earlier_state_bytes < stored.size()
         && stored[end + 2] == timestamp_tag
         && stored[end + earlier_state_bytes] == state_tag)
    end += earlier_state_bytes;
  return stored.substr(0, end);
}

bool parse_status(std::string_view bytes, v1::TaskStatus& into) {
  return !bytes.empty()
         && into.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

} // namespace

std::string append_status(std::string_view stored, v1::TaskStatus update) {
  v1::TaskStatus last;
  if (!parse_status(stored, last))
    return compact_status(std::move(update));
  std::string earlier{earlier_states(stored)};
  if (last.state() != update.state()) {
    v1::TaskStatus brief;
    brief.set_state(last.state());
    brief.set_timestamp(last.timestamp());
    brief.AppendToString(&earlier);
  }
  constexpr auto bytes_limit = earlier_states_limit * earlier_state_bytes;
  if (earlier.size() > bytes_limit)
    earlier.erase(earlier_state_bytes, earlier.size() - bytes_limit);
  if (!update.has_container_status() && last.has_container_status()
      && last.container_status().ByteSizeLong() <= inherited_container_bytes)
    update.mutable_container_status()->Swap(last.mutable_container_status());
  earlier += compact_status(std::move(update));
  earlier.shrink_to_fit();
  return earlier;
}

void read_statuses(std::string_view stored, v1::Task& task) {
  if (stored.empty())
    return;
  for (auto rest = earlier_states(stored); !rest.empty();
       rest.remove_prefix(earlier_state_bytes))
    parse_status(rest.substr(0, earlier_state_bytes), *task.add_statuses());
  auto& newest = *task.add_statuses();
  parse_status(stored, newest);
  newest.clear_data();
  // Mesos' clients may refuse a field that they do not know.
  newest.clear_stdout_bytes();
  newest.clear_stderr_bytes();
  for (auto& one : *task.mutable_statuses()) {
    *one.mutable_task_id() = task.task_id();
    *one.mutable_agent_id() = task.agent_id();
    if (newest.has_container_status())
      *one.mutable_container_status() = newest.container_status();
  }
}

} // namespace agora
