// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/status_history.hpp"

#include "storage/cluster/format/record_codec.hpp"

#include <google/protobuf/wire_format_lite.h>

#include <bit>
#include <utility>

namespace agora {

namespace {

/// The wire tags of TaskStatus' fields.
constexpr char state_tag = 0x10;
constexpr char timestamp_tag = 0x31;
constexpr char uuid_tag = 0x5a;
constexpr char container_tag = 0x6a;

/// A tag and a one-byte state, then a tag and a double.
constexpr size_t earlier_state_bytes = 11;

/// One entry may give a status to every task of an agent, and must stay within
/// entry_changes_bytes.
constexpr size_t inherited_container_bytes = 256;

/// The part of `stored` before the newest status. Every status begins with its
/// state, which is the lowest field that is stored.
std::string_view earlier_states(std::string_view stored) {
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

status_outline outline_status(std::string_view stored) {
  using wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(stored.data()),
    static_cast<int>(stored.size())};
  auto read_bytes = [&](std::string_view& into) {
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size))
      return false;
    into = stored.substr(in.CurrentPosition(), size);
    return in.Skip(size);
  };
  status_outline found;
  uint64_t number = 0;
  for (auto is_sound = true; is_sound;) {
    switch (auto tag = in.ReadTag()) {
      case 0:
        return found;
      case state_tag:
        is_sound = in.ReadVarint64(&number);
        if (v1::TaskState_IsValid(static_cast<int>(number)))
          found.state = static_cast<v1::TaskState>(number);
        break;
      case timestamp_tag:
        is_sound = in.ReadLittleEndian64(&number);
        found.timestamp = std::bit_cast<double>(number);
        break;
      case uuid_tag:
        is_sound = read_bytes(found.uuid);
        break;
      case container_tag:
        is_sound = read_bytes(found.container.emplace());
        break;
      default:
        is_sound = wire::SkipField(&in, tag);
    }
  }
  return {};
}

std::string append_status(std::string_view stored, v1::TaskStatus& update) {
  auto last = outline_status(stored);
  std::string earlier{last.state ? earlier_states(stored) : ""};
  if (last.state && *last.state != update.state()) {
    v1::TaskStatus brief;
    brief.set_state(*last.state);
    brief.set_timestamp(last.timestamp);
    brief.AppendToString(&earlier);
  }
  constexpr auto bytes_limit = earlier_states_limit * earlier_state_bytes;
  if (earlier.size() > bytes_limit)
    earlier.erase(earlier_state_bytes, earlier.size() - bytes_limit);
  auto container = last.container.value_or("");
  auto inherits = !update.has_container_status() && last.container
                  && container.size() <= inherited_container_bytes;
  if (inherits)
    update.mutable_container_status()->ParseFromArray(
      container.data(), static_cast<int>(container.size()));
  // The task's record has the ids.
  update.clear_task_id();
  update.clear_agent_id();
  earlier += stable_bytes(update);
  earlier.shrink_to_fit();
  if (inherits)
    update.clear_container_status();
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
  newest.clear_cause();
  for (auto& one : *task.mutable_statuses()) {
    *one.mutable_task_id() = task.task_id();
    *one.mutable_agent_id() = task.agent_id();
    if (newest.has_container_status())
      *one.mutable_container_status() = newest.container_status();
  }
}

} // namespace agora
