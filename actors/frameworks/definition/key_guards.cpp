// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/key_guards.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"

#include <algorithm>

namespace agora::service {

key_guards::key_guards(const google::protobuf::Descriptor& type) {
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    if (field->options().HasExtension(key::since))
      guards_.push_back({field, nullptr});
    else if (field->message_type() != nullptr)
      if (auto inner = std::make_unique<key_guards>(*field->message_type());
          !inner->guards_.empty())
        guards_.push_back({field, std::move(inner)});
  }
}

bool key_guards::uses_new_key(const google::protobuf::Message& message) const {
  return std::ranges::any_of(guards_, [&](const guard& guarded) {
    return guarded.is_used_by(message);
  });
}

bool key_guards::guard::is_used_by(
  const google::protobuf::Message& message) const {
  if (!has_key(message, field))
    return false;
  const auto& access = *message.GetReflection();
  if (!field->is_repeated() && inner)
    return inner->uses_new_key(access.GetMessage(message, field));
  if (!field->is_repeated())
    return field->type() != google::protobuf::FieldDescriptor::TYPE_BOOL
           || access.GetBool(message, field);
  for (int i = 0; i < access.FieldSize(message, field); ++i)
    if (!inner
        || inner->uses_new_key(access.GetRepeatedMessage(message, field, i)))
      return true;
  return false;
}

} // namespace agora::service
