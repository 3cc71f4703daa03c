// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// Lets the record of a deleted app expire once no agent retains its data.
class purge_watch {
public:
  /// The ids of the retained volumes, and of the agents that retain data whose
  /// id is unknown.
  using retained_ids = std::set<std::string>;
  /// Gives each answer of the masters once, and asks them for the next. Nothing
  /// if they have given no complete list.
  using retained_source = std::function<std::optional<retained_ids>()>;

  purge_watch(service_context& context, retained_source source)
    : context_(context), source_(std::move(source)) {
    // nop
  }

  void run_if_due();

  std::optional<timestamp> next_deadline() const;

private:
  bool has_data(const DeletedRecord& record,
                const retained_ids& retained) const;

  service_context& context_;
  retained_source source_;
  /// The records whose data the last answer lacked.
  std::set<deleted_table::key> missed_;
  timestamp due_ = 0;
};

} // namespace agora::service
