// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/redaction.hpp"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

namespace agora::doctor {

namespace {

using google::protobuf::FieldDescriptor;

bool is_harmless(const FieldDescriptor& field) {
  constexpr auto names = std::to_array<std::string_view>(
    {"address", "architecture", "cgroups", "cluster_id", "features", "hostname",
     "http_address", "maintenance", "mode", "name", "role", "roles",
     "rotation_step", "software", "state", "uid"});
  const auto& owner = *field.containing_type();
  return field.file()->package() == "agora.doctor"
         || owner.name().ends_with("ID") || owner.map_key() == &field
         || std::ranges::count(names, field.name()) > 0;
}

} // namespace

void redact(google::protobuf::Message& message) {
  const auto& access = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING
        && !is_harmless(*field))
      access.ClearField(&message, field);
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE)
      continue;
    if (!field->is_repeated())
      redact(*access.MutableMessage(&message, field));
    else
      for (int i = 0; i < access.FieldSize(message, field); ++i)
        redact(*access.MutableRepeatedMessage(&message, field, i));
  }
}

} // namespace agora::doctor
