// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/shards/worker.pb.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>

#include <map>
#include <memory>
#include <string>

namespace agora::shards {

/// What stored bytes rely on, such as "the number of Account.balance": "1".
/// A shard keeps the facts of all its programs, so that a field's number is
/// not used again after its removal.
using schema_facts = std::map<std::string, std::string>;

/// The types of one program, as its worker has described them. Thread-safe.
class program_schema {
public:
  /// @returns errc::invalid_config, naming the type.
  static result<std::shared_ptr<const program_schema>> read(Schema described);

  const Schema& described() const {
    return described_;
  }

  /// @returns errc::not_found, which lists those that there are.
  result<const Schema::Type*> find_type(std::string_view actor) const;

  /// The same.
  /// @param message With or without its package.
  result<const Schema::Handler*> find_handler(std::string_view actor,
                                              std::string_view message) const;

  /// @param type A full name from the schema.
  /// @returns errc::malformed_message, naming the field.
  result<std::string> from_json(const std::string& type,
                                std::string_view text) const;

  /// "{}" for no type; "null" for bytes that this program cannot read.
  std::string to_json(const std::string& type, const std::string& bytes) const;

  const schema_facts& facts() const {
    return facts_;
  }

  /// @returns errc::version_mismatch if this program would misread the bytes
  ///          of one that had these facts.
  status check_against(const schema_facts& stored) const;

private:
  status add_type(const Schema::Type& type);
  void add_facts(const google::protobuf::Descriptor& message);
  std::unique_ptr<google::protobuf::Message>
  make_message(const std::string& type) const;

  Schema described_;
  google::protobuf::DescriptorPool pool_;
  google::protobuf::DynamicMessageFactory factory_;
  /// By full name.
  std::map<std::string, const google::protobuf::Message*> prototypes_;
  schema_facts facts_;
};

using schema_ptr = std::shared_ptr<const program_schema>;

} // namespace agora::shards
