// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/plain_messages.hpp"

#include "agora/options.pb.h"
#include "agora/v1/scheduler/scheduler.pb.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <set>

namespace agora {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::Message;

bool can_lack_a_field(const Descriptor* type,
                      std::set<const Descriptor*> above = {}) {
  if (type == nullptr || !above.insert(type).second)
    return false;
  for (int i = 0; i < type->field_count(); ++i)
    if (type->field(i)->options().GetExtension(required)
        || can_lack_a_field(type->field(i)->message_type(), above))
      return true;
  return false;
}

/// Removes each required field below `part`, and adds each absent field that
/// could lack one. So a field that is new in the schema fails this test.
void expect_strict(const Message& root, Message& part) {
  auto is_plain = plain_check_of(root.GetDescriptor());
  const auto* access = part.GetReflection();
  auto saved = part.SerializeAsString();
  for (int i = 0; i < part.GetDescriptor()->field_count(); ++i) {
    const auto* field = part.GetDescriptor()->field(i);
    ASSERT_TRUE(is_plain(root));
    auto is_list = field->is_repeated();
    if (can_lack_a_field(field->message_type())) {
      if (is_list && access->FieldSize(part, field) > 0) {
        expect_strict(root, *access->MutableRepeatedMessage(&part, field, 0));
      } else if (!is_list && access->HasField(part, field)) {
        expect_strict(root, *access->MutableMessage(&part, field));
      } else {
        (is_list ? access->AddMessage(&part, field)
                 : access->MutableMessage(&part, field))
          ->Clear();
        EXPECT_FALSE(is_plain(root)) << "with " << field->full_name();
      }
    }
    if (field->options().GetExtension(required)) {
      access->ClearField(&part, field);
      EXPECT_FALSE(is_plain(root)) << "without " << field->full_name();
    }
    ASSERT_TRUE(part.ParseFromString(saved));
  }
}

TEST(PlainMessagesTest, TaskAgreesWithTheSchema) {
  v1::TaskInfo task;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
    "name: 'n' task_id {value: 't'} agent_id {value: 'a'} "
    "resources {name: 'cpus' type: SCALAR scalar {value: 1}} "
    "command {environment {variables {name: 'A'}}} labels {labels {key: 'k'}}",
    &task));
  expect_strict(task, task);
}

TEST(PlainMessagesTest, AcknowledgementAgreesWithTheSchema) {
  v1::scheduler::Call call;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
    "type: ACKNOWLEDGE framework_id {value: 'f'} acknowledge {uuid: 'u' "
    "task_id {value: 't'} agent_id {value: 'a'}}",
    &call));
  expect_strict(call, call);
}

} // namespace

} // namespace agora
