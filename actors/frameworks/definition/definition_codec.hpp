// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include <google/protobuf/message.h>

namespace agora::service {

/// Reads Marathon's JSON into a message of definitions.proto, as leniently as
/// any version of Marathon did: null is absent, numbers and booleans may be
/// strings, enumerators have any case. An unknown key is a warning. Fields with
/// a default are set.
void read_definition(const json_value& from, google::protobuf::Message& to,
                     const std::string& path, findings& found);

/// The field whose JSON name is `key`; null if there is none.
const google::protobuf::FieldDescriptor*
field_of_key(const google::protobuf::Descriptor& holder,
             const std::string& key);

/// Sets the unset fields of `message` that have a default.
void set_defaults(google::protobuf::Message& message);

/// The fields that are set, and all lists and maps but those that
/// key::omit_empty leaves out.
json_value write_definition(const google::protobuf::Message& message);

/// Whether `value` asks for nothing: null, false, "", [] or {}.
bool is_blank(const json_value& value);

} // namespace agora::service
