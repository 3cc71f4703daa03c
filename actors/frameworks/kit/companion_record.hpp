// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_machine.hpp"

namespace agora::kit {

/// Knows whether a scheduler's companion exists, and creates it.
///
/// A managed scheduler's companion is its child, so the master confines it to
/// the role and ends it with its parent. A child cannot have the role "*", so
/// any other companion has a framework key, and a stored key says that it
/// exists.
class companion_record {
public:
  enum class presence : uint8_t { unknown, absent, requested, present };

  /// @param role Empty unless the scheduler is managed. It must then watch its
  /// children.
  /// @param commits The scheduler's own.
  companion_record(const std::string& name, std::string role,
                   commit_queue& commits);

  /// @returns whether the stored key is this record's.
  bool load(const std::string& key);

  /// @returns the master's reason, if it refuses the child.
  status handle(const v1::scheduler::Event& event);

  /// It is present once that is durable.
  void create();

  /// Forgets a companion that was torn down. After any other `reason`, the
  /// companion still exists.
  void driver_ended(const status& reason);

  presence state() const {
    return state_;
  }

  /// The framework id of a child that is present.
  const std::string& child_id() const {
    return child_id_;
  }

private:
  std::string key_;
  v1::ChildFramework child_;
  commit_queue& commits_;
  presence state_;
  std::string child_id_;
};

} // namespace agora::kit
