// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/tool.pb.h"

#include <span>
#include <string_view>
#include <variant>

namespace agora {

class tool_desk;
class tool_listings;
struct operator_call;

/// What a tool's request needs before it is answered.
enum class tool_request_class {
  /// The leader's state, and the proof that it still leads; or, with
  /// may_be_old, what the master that is asked knows.
  read,
  /// What a proposal's commit proves: a change, or what nobody knows.
  change,
  /// The proof that the leader still leads: an agent is told something of which
  /// the log knows nothing.
  order,
  /// What this master's replica knows, or does with its own copy of the log:
  /// every master answers.
  members,
  /// The log itself changes, at the leader.
  change_members,
};

/// The requests that the master's log answers. The master actor implements it.
class log_requests {
public:
  virtual ~log_requests() = default;

  virtual void list_masters(session_number session,
                            session::ToolRequest& request)
    = 0;
  virtual void change_masters(session_number session,
                              session::ToolRequest& request)
    = 0;
  virtual void log_status(session_number session, session::ToolRequest& request)
    = 0;
  virtual void log_entries(session_number session,
                           session::ToolRequest& request)
    = 0;
  virtual void compact_log(session_number session,
                           session::ToolRequest& request)
    = 0;
  virtual void read_backup(session_number session,
                           session::ToolRequest& request)
    = 0;
  /// The history beside the log answers it.
  virtual void read_history(session_number session,
                            session::ToolRequest& request)
    = 0;
  /// It needs no leader, so that masters can join before there is one.
  virtual void issue_certificate(session_number session,
                                 session::ToolRequest& request)
    = 0;
  /// It waits for the network, which the leader's decisions never do.
  virtual void dial_back(session_number session, session::ToolRequest& request)
    = 0;
};

/// One kind of operator request. The admin tool and the masters take all that
/// they know of a request from its row.
struct operator_row {
  /// Answers from applied state, so any master can, for a read that may be old.
  using listing = status (*)(const tool_listings&, const session::ToolRequest&,
                             session::ToolResponse&);
  /// The same with shares, which a leader asks its allocator for.
  using share_listing
    = void (*)(const tool_listings&, const share_report&,
               const session::ToolRequest&, session::ToolResponse&);
  /// Needs the leader. It answers, or proposes an entry.
  using function = status (*)(const operator_call&);
  /// The same, for a method of the handler that decides the request's subject.
  using method = status (*)(tool_desk&, const operator_call&);
  using log_handler
    = void (log_requests::*)(session_number, session::ToolRequest&);

  /// Of its field in ToolRequest.
  std::string_view name;
  tool_request_class kind;
  permission needs;
  std::variant<listing, share_listing, function, method, log_handler> handler;
  /// Whether the request may be a dry run.
  bool has_forecast = false;
};

std::span<const operator_row> operator_table();

/// Null for a request that masters do not know.
const operator_row* row_of(const session::ToolRequest& request);

/// Its row's kind, but a dry run is a read, and the kill of an orphan an order.
/// What is unknown is a change, which the leader refuses at once.
tool_request_class class_of(const session::ToolRequest& request);

} // namespace agora
