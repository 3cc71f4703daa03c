// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/requirements.hpp"

#include "agora/service/key_options.pb.h"

#include <memory>
#include <vector>

namespace agora::service {

/// The fields within a message, at any depth, that name a feature. Their
/// options are read once, so that checking a definition visits no other field.
class key_guards {
public:
  /// @param option key::feature or key::job_feature.
  /// @pre `type` does not contain itself.
  key_guards(const google::protobuf::Descriptor& type,
             const decltype(key::feature)& option);

  /// Adds the features of the keys that `message` uses. A flag that is false
  /// and an empty list are not in use.
  void add_used(const google::protobuf::Message& message,
                kit::feature_set& used) const;

  /// All features that the fields name.
  kit::feature_set declared() const;

private:
  struct guard {
    const google::protobuf::FieldDescriptor* field;
    /// Empty if only fields further in name one.
    std::string_view feature;
    /// Null unless some do.
    std::unique_ptr<key_guards> inner;
  };

  std::vector<guard> guards_;
};

} // namespace agora::service
