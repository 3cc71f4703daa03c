// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/configuration/address_lists.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// Keeps the files that list addresses current. It sends WRITE_FILES until the
/// agent confirms it. Nothing is stored: a new scheduler sends them all once.
class file_handler {
public:
  explicit file_handler(service_context& context) : context_(context) {
    // nop
  }

  /// Sends the files that are due, and notes whose addresses the service needs.
  /// @returns when to call it again.
  std::optional<timestamp> review(service_entry& service);

  void take_result(const v1::FilesWritten& result);

  /// The other services that list the addresses of `id`.
  std::set<std::string> readers_of(const std::string& id) const;

  void forget(const std::string& id);

private:
  /// What the instances of one configuration should have.
  struct wanted_files {
    const Spec* spec = nullptr;
    address_lists lists = {};
    /// The indexes of the files that list addresses, and lack none.
    std::set<int> changing = {};
    uint64_t digest = 0;
  };

  wanted_files files_of(const Spec* spec) const;
  void note_reader(const std::string& id, const Spec* spec);
  void send(const std::string& id, instance& which, const wanted_files& wanted);

  service_context& context_;
  /// Pairs of a listed service and its reader, and the same by reader.
  std::set<std::pair<std::string, std::string>> readers_;
  std::map<std::string, std::set<std::string>> listed_by_;
};

} // namespace agora::service
