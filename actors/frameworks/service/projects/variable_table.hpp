// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "actors/frameworks/kit/requirements.hpp"
#include "runtime/base/result.hpp"

#include "agora/service/releases.pb.h"

namespace agora::service {

/// The variables of all projects.
class variable_table {
public:
  /// Of its keys in the framework's state.
  static constexpr std::string_view prefix = "deployment/variables/";

  variable_table(kit::commit_queue& commits, kit::requirements& requirements)
    : commits_(commits), requirements_(requirements) {
    // nop
  }

  /// @returns errc::store_corrupt.
  status load(const std::string& value);

  /// Without values, for a group that has none.
  VariablesRecord of(const std::string& group) const;

  /// @returns errc::too_large.
  status check_room(const VariablesRecord& record) const;

  void save(VariablesRecord record);

private:
  void put(VariablesRecord record);

  kit::commit_queue& commits_;
  kit::requirements& requirements_;
  std::map<std::string, VariablesRecord> records_;
  size_t bytes_ = 0;
};

} // namespace agora::service
