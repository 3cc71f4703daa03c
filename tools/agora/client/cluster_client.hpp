// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/sandbox_reader/file_cursor.hpp"
#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"

#include "agora/session/tool.pb.h"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// For what masters answer from memory, whether they lead or not: one that has
/// not done so by then is cut off, or gone.
inline constexpr std::chrono::milliseconds answer_from_memory{2'000};

/// Told once that no master that leads has answered: from then on, `master`
/// (HOST:PORT) answers from what it knows, which stands where `view` says.
using old_view_note = std::function<void(const std::string& master,
                                         const session::OwnView& view)>;

/// Asks the cluster questions, one after the other, from a plain program. What
/// it has of actors is hidden, so that the commands stay plain C++.
class cluster_client {
public:
  /// Connects with the first question, to whichever of `masters` leads.
  /// @param on_old_view If set, reads that no leading master answers are
  ///        answered by the one that has got furthest. For who only looks.
  cluster_client(std::vector<node_address> masters,
                 std::chrono::milliseconds timeout,
                 old_view_note on_old_view = {});

  /// Ends the session.
  ~cluster_client();

  /// Asks the master that leads. A list that comes in pages is asked for page
  /// after page, and whole. Fails: errc::unreachable, with a text that says
  /// what to do, if none of the masters is reached, leads, or answers a read in
  /// time; errc::timeout, if a change was asked for and nobody knows whether it
  /// was made; errc::too_large, if a list does not end; and with what the
  /// master refuses with, but never with errc::unreachable for that.
  result<session::ToolResponse> ask(session::ToolRequest request);

  /// If set, it is called after each request that a master has granted.
  static inline void (*on_answer)(cluster_client& cluster,
                                  const std::vector<node_address>& masters,
                                  const session::ToolRequest& answered)
    = nullptr;

  /// Whether answers may be old, as on_old_view was told.
  bool shows_old_view() const {
    return is_old_;
  }

  /// Asks each of `nodes` the same, at the same time, whether it leads or not.
  /// @returns an answer, or why there is none, for each; as ask.
  static std::vector<result<session::ToolResponse>>
  ask_each(const std::vector<node_address>& nodes,
           const session::ToolRequest& request,
           std::chrono::milliseconds timeout);

  /// HOST:PORT of the master that answered the last question.
  std::string answered_by() const;

  /// Reads a file of a task's sandbox; returns when all of it was read. Fails:
  /// errc::not_found, errc::unreachable, and what the sink fails with.
  status read(const v1::AgentID& agent, file_request what,
              std::function<status(std::string_view)> sink);

private:
  struct actors;

  /// One question, one answer.
  result<session::ToolResponse> exchange(session::ToolRequest request);

  /// From here on, asks the master that has got furthest of those that answer.
  /// @returns false if none does.
  bool turn_to_old_view();

  std::unique_ptr<actors> actors_;
  old_view_note on_old_view_;
  bool is_old_ = false;
};

} // namespace agora
