// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/definitions.pb.h"
#include "agora/service/key_options.pb.h"

#include <algorithm>
#include <vector>

// The lists of keys that follow from the options of key_options.proto.

namespace agora::service {

/// Each field's json_name() is its key.
using key_fields = std::vector<const google::protobuf::FieldDescriptor*>;

/// The fields of `type` that have a flag or a position, such as key::job. They
/// are ordered by position, and then as they are declared.
template <class Option>
key_fields fields_with(const google::protobuf::Descriptor& type,
                       const Option& option) {
  auto position = [&](const google::protobuf::FieldDescriptor* field) {
    return static_cast<uint32_t>(field->options().GetExtension(option));
  };
  key_fields fields;
  for (int i = 0; i < type.field_count(); ++i)
    if (auto own = position(type.field(i)); own > 0)
      fields.insert(std::ranges::upper_bound(fields, own, {}, position),
                    type.field(i));
  return fields;
}

/// As fields_with(), computed once.
template <const auto& Option, class Message = App>
const key_fields& keys_with() {
  static const auto fields = fields_with(*Message::descriptor(), Option);
  return fields;
}

/// Whether the field is set; for a list or a map, whether it has an item.
inline bool has_key(const google::protobuf::Message& message,
                    const google::protobuf::FieldDescriptor* field) {
  const auto& access = *message.GetReflection();
  return field->is_repeated() ? access.FieldSize(message, field) > 0
                              : access.HasField(message, field);
}

} // namespace agora::service
