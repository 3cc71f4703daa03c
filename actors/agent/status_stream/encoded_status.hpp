// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/ids.hpp"

#include "agora/v1/tasks.pb.h"

#include <google/protobuf/unknown_field_set.h>

#include <string>

namespace agora {

/// A status update that is serialized once, for the disk and for each sending,
/// with the fields that its stream decides by.
struct encoded_status {
  /// Implicit, because it is the same update in another form.
  encoded_status(const v1::TaskStatus& from)
    : task(id_of<task_id>(from.task_id())),
      uuid(from.uuid()),
      state(from.state()),
      has_data(from.has_data()),
      timestamp(from.timestamp()),
      bytes(from.SerializeAsString()) {
    // nop
  }

  /// Makes it this field of the serialized `message`. The field's accessors do
  /// not see it until those bytes are parsed.
  template <class Message>
  void embed(Message& message, int field) const {
    message.mutable_unknown_fields()->AddLengthDelimited(field, bytes);
  }

  task_id task;
  std::string uuid;
  v1::TaskState state;
  bool has_data;
  double timestamp;
  std::string bytes;
};

} // namespace agora
