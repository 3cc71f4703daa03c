// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/message.h>

#include <memory>
#include <vector>

namespace agora::service {

/// The fields within a message, at any depth, that have the option key::since.
/// The options are read once, so that checking a definition visits no other
/// field.
class key_guards {
public:
  /// @pre `type` does not contain itself.
  explicit key_guards(const google::protobuf::Descriptor& type);

  /// Whether `message` uses one of those keys. A flag that is false and an
  /// empty list are not in use.
  bool uses_new_key(const google::protobuf::Message& message) const;

private:
  struct guard {
    const google::protobuf::FieldDescriptor* field;
    /// Null if the field itself is new.
    std::unique_ptr<key_guards> inner;

    bool is_used_by(const google::protobuf::Message& message) const;
  };

  std::vector<guard> guards_;
};

} // namespace agora::service
