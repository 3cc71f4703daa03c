// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/message.h>

#include <string>

namespace agora::shards {

/// What record_reader reads.
inline std::string to_record(const google::protobuf::Message& message) {
  auto record = std::to_string(message.ByteSizeLong()) + '\n';
  message.AppendToString(&record);
  return record;
}

} // namespace agora::shards
