// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/stored_task_writer.hpp"

#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "runtime/validation/task_states.hpp"

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <bit>
#include <utility>

namespace agora::mesos {

namespace {

struct wire_field {
  /// With its tag. Empty if the message lacks the field.
  std::string_view whole;
  /// Of a string or a message.
  std::string_view bytes;
  uint64_t number = 0;

  explicit operator bool() const {
    return !whole.empty();
  }
};

/// Visits the fields of a serialized message. Returns false if it is damaged.
template <class Visitor>
bool for_each_field(std::string_view message, Visitor visitor) {
  enum wire_type : uint8_t { varint, fixed64, delimited, fixed32 = 5 };
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(message.data()),
    static_cast<int>(message.size())};
  for (size_t begin = 0; begin < message.size();) {
    auto tag = in.ReadTag();
    auto type = tag & 7U;
    uint64_t number = 0;
    int size = 0;
    auto is_sound
      = (type == delimited && in.ReadVarintSizeAsInt(&size) && in.Skip(size))
        || (type == varint && in.ReadVarint64(&number))
        || (type == fixed64 && in.ReadLittleEndian64(&number))
        || (type == fixed32 && in.Skip(4));
    if (tag == 0 || !is_sound)
      return false;
    auto whole = message.substr(begin, in.CurrentPosition() - begin);
    visitor(static_cast<int>(tag >> 3U),
            wire_field{whole, whole.substr(whole.size() - size), number});
    begin += whole.size();
  }
  return true;
}

/// The fields with these numbers. Of a repeated one, `whole` spans all items.
template <int... Numbers>
auto pick_fields(std::string_view message, bool* is_damaged = nullptr) {
  std::array<wire_field, sizeof...(Numbers)> found;
  auto is_sound = for_each_field(message, [&](int number, wire_field field) {
    size_t at = 0;
    if (!((number == Numbers || (++at, false)) || ...))
      return;
    if (found.at(at))
      field.whole = {found.at(at).whole.begin(), field.whole.end()};
    found.at(at) = field;
  });
  if (!is_sound && is_damaged != nullptr)
    *is_damaged = true;
  return found;
}

/// Like Protobuf's parser, takes an unknown state for none.
v1::TaskState state_in(const wire_field& field) {
  return field && v1::TaskState_IsValid(static_cast<int>(field.number))
           ? static_cast<v1::TaskState>(field.number)
           : v1::TASK_STAGING;
}

} // namespace

/// `write` writes one object for the Message in `bytes`.
template <class Message, class Write>
const std::string&
stored_task_writer::members(part& last, std::string_view bytes, Write write) {
  if (last.bytes == bytes)
    return last.json;
  last.bytes = bytes;
  Message message;
  message.ParseFromString(*last.bytes);
  write(scratch_, message);
  auto text = scratch_.take();
  text.pop_back();
  text.erase(0, text.find('{') + 1);
  return last.json = text.empty() ? text : "," + text;
}

template <class Message>
void stored_task_writer::add_message(part& last, const char* key,
                                     std::string_view bytes) {
  json_ += members<Message>(last, bytes,
                            [key](json_stream& out, const Message& value) {
                              out.object().key(key).message(value).end();
                            });
}

void stored_task_writer::add_text(std::string_view before,
                                  std::string_view value) {
  append_json_text(json_ += before, value);
}

void stored_task_writer::add_state(std::string_view before,
                                   v1::TaskState state) {
  static const auto names = [] {
    std::array<std::string, v1::TaskState_ARRAYSIZE> all;
    for (size_t i = 0; i < all.size(); ++i)
      append_json_text(all.at(i), v1::TaskState_Name(static_cast<int>(i)));
    return all;
  }();
  json_.append(before).append(names.at(state));
}

const scalar_sums& stored_task_writer::used() {
  if (uncounted_ > 0)
    used_.add(amount_, std::exchange(uncounted_, 0));
  return used_;
}

void stored_task_writer::add_resources(std::string_view bytes,
                                       std::string_view role) {
  json_ += members<cluster::TaskRecord>(
    resources_, bytes, [this](json_stream& out, cluster::TaskRecord& task) {
      used();
      amount_.Swap(task.mutable_resources());
      write_resources(out.object().key("resources"), amount_);
      out.end();
    });
  uncounted_ += is_terminal(state_) ? 0 : 1;
  if (!amount_.empty())
    add_text(R"(,"role":)", role);
}

void stored_task_writer::add_labels(std::string_view bytes) {
  json_ += R"(,"labels":[)";
  for_each_field(bytes, [this](int number, const wire_field& label) {
    if (number != v1::Labels::kLabelsFieldNumber)
      return;
    auto [key, value]
      = pick_fields<v1::Label::kKeyFieldNumber, v1::Label::kValueFieldNumber>(
        label.bytes);
    if (json_.back() != '[')
      json_ += ',';
    json_ += '{';
    if (key)
      add_text(R"("key":)", key.bytes);
    if (value)
      add_text(key ? R"(,"value":)" : R"("value":)", value.bytes);
    json_ += '}';
  });
  json_ += ']';
}

void stored_task_writer::render_container_status(std::string_view bytes) {
  auto [id] = pick_fields<v1::ContainerStatus::kContainerIdFieldNumber>(bytes);
  auto [value, parent]
    = pick_fields<v1::ContainerID::kValueFieldNumber,
                  v1::ContainerID::kParentFieldNumber>(id.bytes);
  auto& out = container_status_ = R"(,"container_status":{)";
  // The id differs for each task, so it is kept out of the part that may recur.
  if (value && !parent && bytes.ends_with(id.whole)) {
    append_json_text(out += R"("container_id":{"value":)", value.bytes);
    out += '}';
    bytes.remove_suffix(id.whole.size());
  }
  const auto& rest = members<v1::ContainerStatus>(
    addresses_, bytes, std::mem_fn(&json_stream::message));
  if (!rest.empty())
    out.append(rest, out.back() == '{' ? 1 : 0);
  out += '}';
}

/// See storage/cluster/format/status_history.hpp: each state begins a status.
void stored_task_writer::add_statuses(std::string_view bytes) {
  using wire = v1::TaskStatus;
  auto [labels, container, healthy]
    = pick_fields<wire::kLabelsFieldNumber, wire::kContainerStatusFieldNumber,
                  wire::kHealthyFieldNumber>(bytes);
  container_status_.clear();
  if (container)
    render_container_status(container.bytes);
  wire_field state;
  double timestamp = 0;
  auto begin_status = [&] {
    add_state(R"({"state":)", state_in(state));
    append_json_number(json_ += R"(,"timestamp":)", timestamp);
  };
  for_each_field(bytes, [&](int number, const wire_field& field) {
    if (number == wire::kTimestampFieldNumber)
      timestamp = std::bit_cast<double>(field.number);
    if (number != wire::kStateFieldNumber)
      return;
    if (state) {
      begin_status();
      json_.append(container_status_).append("},");
    }
    state = field;
  });
  begin_status();
  if (labels)
    add_labels(labels.bytes);
  json_ += container_status_;
  if (healthy)
    json_ += healthy.number != 0 ? R"(,"healthy":true)" : R"(,"healthy":false)";
  json_ += '}';
}

void stored_task_writer::add_info(std::string_view bytes) {
  using wire = v1::TaskInfo;
  auto [limits, command, executor, labels, discovery, container, check]
    = pick_fields<wire::kLimitsFieldNumber, wire::kCommandFieldNumber,
                  wire::kExecutorFieldNumber, wire::kLabelsFieldNumber,
                  wire::kDiscoveryFieldNumber, wire::kContainerFieldNumber,
                  wire::kHealthCheckFieldNumber>(bytes);
  if (limits)
    json_ += members<wire>(limits_, limits.whole,
                           [](json_stream& out, const wire& info) {
                             add_limits(out.object(), info.limits());
                             out.end();
                           });
  auto [user] = pick_fields<v1::CommandInfo::kUserFieldNumber>(command.bytes);
  if (!user && executor) {
    command
      = pick_fields<v1::ExecutorInfo::kCommandFieldNumber>(executor.bytes)[0];
    user = pick_fields<v1::CommandInfo::kUserFieldNumber>(command.bytes)[0];
  }
  if (user)
    add_text(R"(,"user":)", user.bytes);
  if (labels)
    add_labels(labels.bytes);
  if (discovery)
    add_message<v1::DiscoveryInfo>(discovery_, "discovery", discovery.bytes);
  if (container)
    add_message<v1::ContainerInfo>(container_, "container", container.bytes);
  if (check)
    add_message<v1::HealthCheck>(health_check_, "health_check", check.bytes);
}

status stored_task_writer::render(std::string_view task,
                                  std::string_view state) {
  using wire = cluster::TaskRecord;
  using state_wire = cluster::TaskStateRecord;
  auto is_damaged = false;
  auto [id, name, framework, executor, agent, amount, role, info]
    = pick_fields<wire::kTaskIdFieldNumber, wire::kNameFieldNumber,
                  wire::kFrameworkIdFieldNumber, wire::kExecutorIdFieldNumber,
                  wire::kAgentIdFieldNumber, wire::kResourcesFieldNumber,
                  wire::kRoleFieldNumber, wire::kTaskInfoFieldNumber>(
      task, &is_damaged);
  auto [newest, statuses]
    = pick_fields<state_wire::kStateFieldNumber,
                  state_wire::kStatusFieldNumber>(state, &is_damaged);
  if (is_damaged)
    return fail(errc::store_corrupt, "its records cannot be parsed");
  state_ = state_in(newest);
  json_.clear();
  add_text(R"({"id":)", id.bytes);
  add_text(R"(,"name":)", name.bytes);
  add_text(R"(,"framework_id":)", framework.bytes);
  add_text(R"(,"executor_id":)", executor.bytes);
  add_text(R"(,"slave_id":)", agent.bytes);
  add_state(R"(,"state":)", state_);
  add_resources(amount.whole, role.bytes);
  json_ += R"(,"statuses":[)";
  if (!statuses.bytes.empty())
    add_statuses(statuses.bytes);
  json_ += ']';
  add_info(info.bytes);
  json_ += '}';
  return {};
}

} // namespace agora::mesos
