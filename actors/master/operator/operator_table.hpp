// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/tool.pb.h"

#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

namespace agora {

class cluster_state;
class tool_desk;
class tool_listings;
struct access_check;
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

using message_type = const google::protobuf::Descriptor* (*)();

/// One route below /agora/v1. It only says how an HTTP request becomes that of
/// its row, which has the permission and does the work.
struct api_route {
  /// The method and the path. {name} is one of `takes`, and may have slashes.
  std::string_view line;
  /// Its operationId.
  std::string_view name;
  std::string_view summary;
  /// The fields that a client may set; "*" for all of the message. They go by
  /// their last part, so "page.after" is `after`. Those that are not in the
  /// path are in the query of GET and DELETE, and otherwise in a JSON body.
  std::string_view takes = {};
  /// Null for an empty object.
  message_type answer = nullptr;
  /// For a row whose request is bytes, and for a route without a row.
  message_type request = nullptr;
  /// JSON of the fields that the route sets itself. For a row whose request is
  /// a string, what precedes the one value that it takes.
  std::string_view preset = {};
  /// The field that gets the body byte for byte. `takes` is then in the query.
  std::string_view raw_body = {};
  /// For a list that the row does not page: the fields that identify an item.
  std::string_view page_keys = {};
  /// Without a row, and for a row that checks each of its parts for itself.
  std::optional<permission> needs = {};
  /// A key of the body whose default would remove something, or be refused.
  std::string_view required = {};
  /// Parameters of the query that put a mark before the name: force, only_new.
  std::string_view switches = {};
  /// The name of its row, which api_routes() fills in. Empty if the route has a
  /// handler of its own.
  std::string_view row = {};

  std::string_view method() const {
    return line.substr(0, line.find(' '));
  }

  std::string_view path() const {
    return line.substr(line.find(' ') + 1);
  }
};

/// What a request is about.
struct request_target {
  /// The caller needs the permission for it. Empty: the whole cluster.
  std::string role = {};
  /// For the audit log; never a secret.
  std::string text = {};
};

/// One kind of operator request. The admin tool, the masters, the audit log and
/// the OpenAPI document take all that they know of a request from its row.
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
  /// Refuses the request, or narrows it to what the caller may see.
  using access_rule = status (*)(const access_check&);

  /// Of its field in ToolRequest.
  std::string_view name;
  tool_request_class kind;
  permission needs;
  std::variant<listing, share_listing, function, method, log_handler> handler;
  /// Whether the request may be a dry run.
  bool has_forecast = false;
  /// Null: the whole cluster, and the audit log gets all of the request.
  request_target (*subject)(const session::ToolRequest&, const cluster_state&)
    = nullptr;
  /// Null: the caller must have `needs` for the subject's role.
  access_rule authorize = nullptr;
  /// Takes its place for a project's token. Null: such a token is refused.
  access_rule for_project = nullptr;
  /// Only nodes and schedulers send it. Each other row has a route.
  bool is_internal = false;
  std::vector<api_route> routes = {};
};

std::span<const operator_row> operator_table();

/// Null for a request that masters do not know.
const operator_row* row_of(const session::ToolRequest& request);

/// Its row's kind, but a dry run is a read, and the kill of an orphan an order.
/// What is unknown is a change, which the leader refuses at once.
tool_request_class class_of(const session::ToolRequest& request);

} // namespace agora
