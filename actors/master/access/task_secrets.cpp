// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/task_secrets.hpp"

#include "actors/master/access/launch_access.hpp"
#include "runtime/contract/project_scope.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/secret_versions.hpp"

#include <algorithm>

namespace agora {

std::string_view secrets_role(std::string_view role) {
  return role.substr(0, role.find(scheduler_role_mark));
}

const session::AccessRecord* record_for_task(const cluster_state& state,
                                             const framework_record& framework,
                                             std::string_view role,
                                             std::string_view task,
                                             std::string_view reference) {
  // A release without a version was made with the plain record, and a rollback
  // returns to it. Tasks of other projects follow the latest value.
  const project_scope owner{
    "/" + std::string{reference.substr(0, reference.find('/'))}};
  auto is_released
    = !version_of_secret(reference).empty() || owner.has_task(task);
  auto find_in = [&](std::string_view holder) {
    return is_released ? released_secret(state.access(), holder, reference)
                       : newest_secret(state.access(), holder, reference);
  };
  role = secrets_role(role);
  const auto* own = find_in(role);
  if (role != "services" || framework.lineage
      || std::ranges::count(roles_of(framework.info), "*") == 0)
    return own;
  // `up` sends its versions to "*".
  auto is_sent = !version_of_secret(reference).empty()
                 && state.access().find_secret("*", reference) != nullptr;
  return own == nullptr || is_sent ? find_in("*") : own;
}

std::optional<std::string> value_for_task(const cluster_state& state,
                                          const cluster_key& key,
                                          const task_record& task,
                                          const v1::Secret& secret) {
  const auto& role = task.role.text();
  if (!secret.has_reference())
    return key.unseal(secret_context(secrets_role(role), ""),
                      secret.value().data());
  std::string value;
  for (const auto& part : parts_of_secret_source(secret.reference().name())) {
    std::optional<std::string> text;
    if (!part.is_reference)
      text = part.text;
    else if (const auto* record = record_for_task(state, *task.framework, role,
                                                  *task.id, part.text))
      text = key.unseal(
        secret_context(record->secret().role(), record->secret().name()),
        record->secret().sealed());
    if (!text || value.size() + text->size() > launch_secrets_bytes)
      return std::nullopt;
    value += *text;
  }
  return value;
}

} // namespace agora
