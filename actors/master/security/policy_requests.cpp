// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/security/security_requests.hpp"
#include "runtime/validation/policy_fields.hpp"
#include "runtime/validation/policy_rules.hpp"

namespace agora {

status set_policy(const operator_call& call) {
  auto wanted = call.request.change_policy();
  if (call.request.has_set_policy()) {
    *wanted.mutable_policy() = call.request.set_policy();
    wanted.mutable_fields()->Add(policy_user_fields.begin(),
                                 policy_user_fields.end());
  }
  const auto& policy = wanted.policy();
  if (auto bad = call.check_secure(); bad && needs_security(policy))
    return bad;
  auto removes = call.request.has_set_policy() && policy.users().empty();
  auto bad = check_policy(policy);
  if (!bad && !removes)
    bad = check_changed_fields(wanted);
  cluster::AccessChanged change;
  if (removes)
    *change.mutable_erase()->mutable_policy() = policy;
  else
    *change.mutable_change_policy() = wanted;
  return bad ? bad : propose_access(call, std::move(change));
}

} // namespace agora
