// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/agent.pb.h"

#include <map>
#include <optional>
#include <vector>

namespace agora {

/// Attach requests of processes whose agent uid another session holds. Such a
/// process is a restart whose old connection has not timed out yet, or it runs
/// on a copy of the work directory. The holder's answer to a probe, or the end
/// of its session, tells which. At most one claim for each open session.
class identity_claims {
public:
  struct claim {
    session_number session = 0;
    session_number holder = 0;
    session::AttachAgent request;
  };

  /// Replaces an earlier claim of the same session.
  void add(claim waiting);

  /// Removes and returns the claim of `session`, if it waits for `holder`.
  std::optional<claim> take(session_number session, session_number holder);

  /// Removes and returns all claims that wait for `holder`.
  std::vector<claim> take_all(session_number holder);

  /// The session has ended.
  void drop(session_number session);

private:
  std::map<session_number, claim> claims_;
};

} // namespace agora
