// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/operator/operator_table.hpp"
#include "actors/master/operator/project_requests.hpp"
#include "actors/master/operator/request_access.hpp"
#include "actors/master/operator/tool_desk.hpp"

// The operator table has a file for each topic. A row's subject and rules stand
// above it, unless several topics share them.

namespace agora::operator_rows {

using kind = tool_request_class;
using session::ToolRequest;
using session::ToolResponse;

/// Tokens, secrets, policies, the audit log and single sign-on.
std::vector<operator_row> access_rows();
/// Masters, agents, the network, certificates, notifications and backups.
std::vector<operator_row> cluster_rows();
/// Tasks, frameworks and roles.
std::vector<operator_row> work_rows();
std::vector<operator_row> volume_rows();

template <class Message>
constexpr message_type of = &Message::descriptor;

template <auto Method>
status by(tool_desk& desk, const operator_call& call) {
  return desk.pass(Method, call);
}

/// The handler refuses malformed bytes.
template <class Message>
Message parsed(const std::string& bytes) {
  Message message;
  message.ParseFromString(bytes);
  return message;
}

/// The whole cluster, and no text: the request has a secret, or is large.
inline request_target no_subject(const ToolRequest&, const cluster_state&) {
  return {};
}

template <auto Part>
request_target role_in(const ToolRequest& request, const cluster_state&) {
  return {(request.*Part)().role()};
}

inline project_view view_of(const access_check& check) {
  return {project_of(check.who), check.state};
}

/// The handler, or restrict_to_project, leaves out what is not the project's.
inline status filtered_for_project(const access_check& check) {
  return check.for_project();
}

/// Likewise. The cursor of a short page would name what the answer omits.
template <auto Query>
status unpaged_for_project(const access_check& check) {
  (check.request.*Query)()->mutable_page()->clear_limit();
  return check.for_project();
}

} // namespace agora::operator_rows
