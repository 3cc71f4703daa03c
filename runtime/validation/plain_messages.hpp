// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/message.h>

namespace agora {

/// Whether a message has the usual shape of its type, and no required field is
/// missing in it. False decides nothing: reflection must then look.
using plain_check = bool (*)(const google::protobuf::Message&);

/// How many messages deep a plain one is at most, below itself.
inline constexpr int plain_depth = 3;

/// Only the types that every launch sends have one; null for the others.
plain_check plain_check_of(const google::protobuf::Descriptor* type);

} // namespace agora
