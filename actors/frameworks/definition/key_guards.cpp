// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/key_guards.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"

namespace agora::service {

key_guards::key_guards(const google::protobuf::Descriptor& type,
                       const decltype(key::feature)& option) {
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    guard one{field, field->options().GetExtension(option), nullptr};
    if (field->message_type() != nullptr)
      if (key_guards inner{*field->message_type(), option};
          !inner.guards_.empty())
        one.inner = std::make_unique<key_guards>(std::move(inner));
    if (!one.feature.empty() || one.inner)
      guards_.push_back(std::move(one));
  }
}

void key_guards::add_used(const google::protobuf::Message& message,
                          kit::feature_set& used) const {
  const auto& access = *message.GetReflection();
  for (const auto& one : guards_) {
    const auto* field = one.field;
    if (!has_key(message, field)
        || (field->type() == google::protobuf::FieldDescriptor::TYPE_BOOL
            && !access.GetBool(message, field)))
      continue;
    if (!one.feature.empty())
      used.insert(one.feature);
    if (!one.inner)
      continue;
    if (!field->is_repeated())
      one.inner->add_used(access.GetMessage(message, field), used);
    else
      for (int i = 0; i < access.FieldSize(message, field); ++i)
        one.inner->add_used(access.GetRepeatedMessage(message, field, i), used);
  }
}

kit::feature_set key_guards::declared() const {
  kit::feature_set all;
  for (const auto& one : guards_) {
    if (!one.feature.empty())
      all.insert(one.feature);
    if (one.inner)
      all.merge(one.inner->declared());
  }
  return all;
}

} // namespace agora::service
