// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/operator/operator_table.hpp"

namespace agora {

/// A request before the rules of its row.
struct access_check {
  /// Never null.
  const principal_ptr& who;
  session::ToolRequest& request;
  const cluster_state& state;
  const operator_row& row;

  /// Requires the row's permission for the role of its subject.
  status for_subject() const;

  /// Requires it of a project's token, and that the subject `is_own`.
  status for_project(bool is_own = true) const;
};

/// The role that a framework lies in. Empty for one that is not known, so that
/// tenants learn nothing of it.
std::string framework_scope(const cluster_state& state,
                            const v1::FrameworkID& id);

/// Authorizes an operator request by its row, and limits it to what `who` may
/// see.
/// @returns errc::permission_denied.
status authorize_request(const principal_ptr& who,
                         session::ToolRequest& request,
                         const cluster_state& state);

/// The record of a request that was made, or refused.
session::AuditRecord audit_of(const session::Principal& who,
                              const session::ToolRequest& request,
                              const cluster_state& state,
                              const status& refusal = {});

/// Takes out of a response what is outside of the role of `who`. A response
/// that has no rule here becomes an error.
void restrict_response(const session::Principal& who,
                       const cluster_state& state,
                       const cluster_authority& authority,
                       session::ToolResponse& response);

/// What a master without a leader answers. It may have missed a revocation, so
/// only masters and an administrator on its own machine get a certificate,
/// which would outlast the outage and may come with the cluster key.
/// @returns errc::unreachable.
status authorize_without_leader(const session::Principal& who,
                                const session::ToolRequest& request);

} // namespace agora
