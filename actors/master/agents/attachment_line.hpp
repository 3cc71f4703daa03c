// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/agent.pb.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>

namespace agora {

/// Agents that wait to be attached. When a master takes over, all of them come
/// at once: a few at a time are let through to the log, so that what frameworks
/// and people ask meanwhile does not stand behind thousands of them.
class attachment_line {
public:
  /// Attachments between proposal and application: enough that each fsync of
  /// the log serves many, and few enough to be applied in some milliseconds.
  static constexpr size_t let_through = 256;

  struct waiting {
    session_number session = 0;
    session::AttachAgent request;
  };

  /// One request waits for each session: a later one takes the place of an
  /// earlier one, so that the line is no longer than there are sessions.
  void join(session_number session, session::AttachAgent&& request);

  /// That of the oldest session, unless enough are under way. Each has to be
  /// followed by `done`.
  std::optional<waiting> next();

  /// One that `next` gave is applied, or was refused.
  void done();

  /// The session has ended.
  void leave(session_number session);

  /// Whether the agent with that uid waits.
  bool has(const std::string& uid) const;

private:
  std::map<session_number, session::AttachAgent> requests_;
  size_t under_way_ = 0;
};

} // namespace agora
