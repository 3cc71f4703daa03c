// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/message.h>

namespace agora::doctor {

/// Removes all text and bytes but names, ids, states and the doctor's own
/// words, at any depth. A field that is added later is removed too, until it is
/// listed as harmless.
void redact(google::protobuf::Message& message);

} // namespace agora::doctor
