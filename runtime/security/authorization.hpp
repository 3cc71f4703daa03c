// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/session/principal.pb.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace agora {

/// Null on a node without security, and for a node's own requests.
using principal_ptr = std::shared_ptr<const session::Principal>;

/// What a call needs. Each route and each operator request names one.
enum class permission : uint8_t {
  /// Nothing, not even a credential.
  none,
  /// Any valid credential.
  identify,
  /// Agents, masters and totals; lists show only what `view` allows.
  view_cluster,
  view,
  view_metrics,
  read_catalog,
  /// Report a balancer.
  balance,
  /// Run frameworks, kill tasks, exec, read framework state, set secrets.
  operate,
  administer,
  /// Check the tokens of one's own clients, and report to the audit log.
  serve,
  get_certificate,
  attach_agent,
  replicate,
  /// Act as a custom executor.
  execute,
};

/// "view_cluster".
std::string_view name_of(permission what);

/// "operator", "join-agent".
std::string name_of(session::Principal::Level level);

/// The one decision on access: what no rule allows is denied.
/// @param role What the call concerns; empty: the whole cluster.
/// @returns errc::unauthenticated for an anonymous principal, or else
///          errc::permission_denied.
status authorize(const session::Principal* who, permission what,
                 std::string_view role = {});

inline status authorize(const principal_ptr& who, permission what,
                        std::string_view role = {}) {
  return authorize(who.get(), what, role);
}

/// The same for a call about one container, where its own executor may do all.
status authorize_container(const session::Principal* who, permission what,
                           std::string_view role, std::string_view container);

/// The role that `who` is limited to; empty for none.
inline const std::string& scope_of(const principal_ptr& who) {
  return (who ? *who : session::Principal::default_instance()).role();
}

/// Whose fair_share of a node's limits `who` uses: its top-level role's, or an
/// executor's own. Empty for a principal of the whole cluster.
std::string share_owner(const session::Principal* who);

/// Whether `who` has shown a credential to a secure node.
inline bool is_authenticated(const principal_ptr& who) {
  return who && who->level() != session::Principal::PLAINTEXT
         && who->level() != session::Principal::ANONYMOUS;
}

/// Whether `reason` is a refusal that belongs into the audit log.
inline bool is_access_refusal(const status& reason) {
  return code_of(reason) == errc::unauthenticated
         || code_of(reason) == errc::permission_denied;
}

/// Its texts are cut, and made printable.
session::AuditRecord make_audit_record(const session::Principal& who,
                                       std::string_view action,
                                       std::string_view target,
                                       std::string_view role,
                                       const status& refusal = {});

/// Cuts the texts of `record`, and makes them printable.
void limit_audit_record(session::AuditRecord& record);

} // namespace agora
