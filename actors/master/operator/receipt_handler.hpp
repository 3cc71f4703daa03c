// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/operator_call.hpp"

#include <functional>
#include <set>

namespace agora {

/// Lets a client repeat a change whose answer was lost. The receipt is part of
/// the change's own entry, so a later leader has both or neither. A request
/// that proposes nothing, or is rejected, leaves no receipt.
class receipt_handler {
public:
  /// Answers a repeat from its receipt, or else calls `dispatch`.
  /// @returns errc::timeout while the first request is in flight, and
  ///          errc::conflict for a key that another request has used.
  status handle(const operator_call& call,
                const std::function<status()>& dispatch);

  void applied(const proposed_for_tool& asked) {
    in_flight_.erase(asked.receipt);
  }

private:
  std::set<std::string> in_flight_;
};

} // namespace agora
