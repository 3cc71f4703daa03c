// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/guarded_changes.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/access/secret_versions.hpp"
#include "storage/cluster/access/task_policies.hpp"

#include <map>

namespace agora {

namespace {

constexpr release_gate<25> secret_versions_gate{"versions of secrets"};

result<const cluster_key*> key_for_secrets(const operator_call& call) {
  const auto& settings = call.context.settings;
  if (auto bad = call.check_secure(); bad && !settings.secrets_key)
    return bad;
  return settings.authority ? &settings.authority->key()
                            : settings.secrets_key.get();
}

status check_secret_name(const std::string& name, uint32_t cluster_release) {
  auto secret = secret_of(name);
  if (secret == name && is_token(name, "._-/", 255))
    return {};
  if (is_token(secret, "._-/", 255)
      && is_token(version_of_secret(name), ".", 64)
      && !name.starts_with(backup_jobs::secret_prefix))
    return secret_versions_gate.check(cluster_release, "every master");
  return fail(errc::invalid_argument,
              "a secret's name has up to 255 letters, digits and ._-/");
}

/// For a request that replaces or removes the stored secret `name`.
/// @param asked The name in the request, with its mark.
status check_may_lose(const std::string& name, std::string_view asked) {
  if (name.starts_with(backup_jobs::secret_prefix)
      && !asked.starts_with(forced_mark))
    return fail(errc::conflict,
                "the secret " + name
                  + " is a repository of backups, and the cluster may have the "
                    "only copy of its password; use `agora repository add "
                    "--replace` or `agora repository remove`");
  if (asked.starts_with(only_new_mark))
    return fail(errc::conflict, "the secret " + name + " exists already");
  return {};
}

/// The root's apps take a secret from either of two roles, depending on whether
/// they have a volume. A rotation of a project's secret must reach both kinds.
/// @returns the other role, if that has the secret too; otherwise nothing.
std::string twin_role_of_secret(const operator_call& call,
                                const std::string& role,
                                const std::string& name) {
  const auto& state = call.context.state;
  auto who = call.context.principal_of(call.session);
  const std::string twin{role == "*" ? default_volume_role : "*"};
  auto is_of_project = name.find('/') != std::string::npos
                       && !name.starts_with(backup_jobs::secret_prefix);
  auto is_of_root = (role == "*" || role == default_volume_role)
                    && tenant_of(state, default_volume_role).empty()
                    && (!who || who->role().empty());
  return is_of_project && is_of_root
             && newest_secret(state.access(), twin, name) != nullptr
           ? twin
           : "";
}

} // namespace

status set_secret(const operator_call& call) {
  const auto& state = call.context.state;
  const auto& wanted = call.request.set_secret();
  const std::string name{plain_secret_name(without_mark(wanted.name()))};
  auto key = key_for_secrets(call);
  if (!key)
    return key.error();
  if (wanted.value().size() > secret_bytes_limit)
    return fail(errc::too_large, "a secret has at most 64 KiB");
  if (auto bad = check_secret_name(name, state.version()))
    return bad;
  if (auto bad = check_role_path(wanted.role()))
    return bad;
  std::vector<std::string> roles{wanted.role()};
  if (auto twin = twin_role_of_secret(call, wanted.role(), name);
      !twin.empty() && wanted.has_value())
    roles.push_back(twin);
  cluster::AccessChanged change;
  for (const auto& role : roles) {
    session::StoredSecret secret;
    secret.set_role(role);
    secret.set_name(name);
    if (wanted.has_value())
      secret.set_sealed(
        (*key)->seal(secret_context(role, name), wanted.value()));
    if (const auto* stored = newest_secret(state.access(), role, name)) {
      // A script that sets the same value again must not make its apps look
      // outdated.
      if (stored->secret().sealed() == secret.sealed())
        continue;
      if (auto bad = check_may_lose(name, wanted.name()))
        return bad;
    }
    *(wanted.has_value() ? change.add_put() : change.mutable_erase())
       ->mutable_secret()
      = std::move(secret);
  }
  return propose_access(call, std::move(change));
}

status compare_secrets(const operator_call& call) {
  const auto& access = call.context.state.access();
  const auto& asked = call.request.compare_secrets();
  auto key = key_for_secrets(call);
  if (auto bad = key ? check_role_path(asked.role()) : key.error())
    return bad;
  std::multimap<int64_t, session::SecretComparison::Value> by_age;
  auto compare = [&](const session::StoredSecret& stored, int64_t at_ns,
                     const std::string& value) {
    session::SecretComparison::Value compared;
    compared.set_reference(stored.name());
    compared.set_is_equal(
      (*key)->unseal(secret_context(stored.role(), stored.name()),
                     stored.sealed())
      == value);
    by_age.emplace(at_ns, std::move(compared));
  };
  for (const auto& entry : asked.values()) {
    if (const auto* plain = access.find_secret(asked.role(), entry.first))
      compare(*plain, 0, entry.second);
    for (const auto& [place, version] :
         versions_of_secret(access, asked.role(), entry.first))
      compare(version.secret(), version.at_ns(), entry.second);
  }
  auto& answer = *call.answer().mutable_secret_comparison();
  for (auto& [at_ns, compared] : by_age)
    *answer.add_values() = std::move(compared);
  return {};
}

} // namespace agora
