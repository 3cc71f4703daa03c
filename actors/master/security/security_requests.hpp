// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/operator_call.hpp"

namespace agora {

// Operators' requests about access; see operator_call.

// Tokens, listings and the audit log: access_requests.cpp.
status create_token(const operator_call& call);
status revoke_credential(const operator_call& call);
status check_token(const operator_call& call);
status append_audit(const operator_call& call);
status list_access(const operator_call& call);

// Secrets: secret_requests.cpp.
status set_secret(const operator_call& call);
status compare_secrets(const operator_call& call);

// Credentials that create_token has not made: credential_requests.cpp.
status get_credentials(const operator_call& call);
status record_credential(const operator_call& call);

// Logins that work once: invitation_requests.cpp.
status create_invitation(const operator_call& call);
status accept_invitation(const operator_call& call);

// Task policies: policy_requests.cpp.
status set_policy(const operator_call& call);

// Single sign-on: sso_requests.cpp.
status set_sso_provider(const operator_call& call);
status set_sso_grant(const operator_call& call);
status get_sso_client(const operator_call& call);
status create_login(const operator_call& call);
status end_login(const operator_call& call);

/// @returns errc::invalid_argument for a token that nobody may create.
status check_new_token(const session::CreateToken& wanted);

/// Adds the record that makes `token` valid.
void put_token(cluster::AccessChanged& change, const session::Principal& claims,
               const std::string& token);

/// A signed token that also tells its holder where the masters are.
std::string sign_with_addresses(const master_context& context,
                                session::Principal claims);

/// Proposes the change, unless the access table would reject it.
/// @param token The answer, if the change creates a token.
status propose_access(const operator_call& call, cluster::AccessChanged change,
                      std::shared_ptr<const session::TokenInfo> token = {});

/// Extends the revocation of an agent to its schedulers, or replaces that of
/// an executor's token by the executor's shutdown.
status revoke_of_tasks(master_context& context, const std::string& name,
                       cluster::AccessChanged& change);

/// Logs the cluster key's fingerprint and the first token when a secure
/// master's term starts, unless the log has them.
void begin_security(master_context& context, const applied_entry& what);

} // namespace agora
