// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/project_eraser.hpp"

#include "runtime/contract/owned_objects.hpp"

namespace agora::compose {

namespace {

/// The first secret of the project that a definition names; empty for none.
std::string first_secret_in(const json_value& fields,
                            const project_scope& project) {
  for (const auto& [key, value] : fields.members()) {
    if ((key == "secret" || key == "source")
        && project.has_secret(value.text()))
      return value.text();
    if (auto inner = first_secret_in(value, project); !inner.empty())
      return inner;
  }
  for (const auto& item : fields.items())
    if (auto inner = first_secret_in(item, project); !inner.empty())
      return inner;
  return {};
}

/// Why `object`, which stays, forbids the removal; empty if it does not.
std::string objection_to_removal(const site_object& object,
                                 const project_scope& project) {
  const auto& owner = object.fields["labels"][owner_label].text();
  if (owner == postgres_operator_name && project.contains(object.id))
    return object.kind != "app" ? "" : deletion_by_owner(owner, object.id);
  auto secret = first_secret_in(object.fields, project);
  return secret.empty()
           ? ""
           : "it uses the secret " + secret
               + "; give it one of its own or remove it first, or use `agora "
                 "down`, which keeps secrets";
}

} // namespace

project_scope project_eraser::scope() const {
  return {.group = project_.group, .tenant = project_.facts.scope};
}

/// `project list` shows my-shop for the project my_shop.
void project_eraser::take_name_of_services() {
  for (const auto& object : project_.present)
    if (const auto& name = object.fields["labels"][project_member_label].text();
        scope().contains(object.id) && group_of(name) == project_.group)
      project_.name = name;
}

status project_eraser::check_unused() const {
  std::vector<std::string> errors;
  for (const auto& object : project_.present)
    if (auto why = objection_to_removal(object, scope());
        !project_.owns(object) && !remover_.operated.has(object.id)
        && !why.empty())
      errors.push_back(object.name() + ": " + why);
  return project_.events.check(errors);
}

void project_eraser::choose_secrets() {
  for (const auto& [role, name] : project_.facts.secrets) {
    if (!scope().has_role(role) || !scope().has_secret(name))
      continue;
    auto& secret
      = *secret_removals_.requests.emplace_back().mutable_set_secret();
    secret.set_role(role);
    secret.set_name(name);
    remover_.also_listed.emplace_back("secret", name);
  }
}

status project_eraser::choose_variables() {
  auto stored = releases_.variables();
  if (!stored)
    return stored.error();
  for (const auto& variable : (*stored)["variables"].members()) {
    unset_variables_.set(variable.first, json_value{});
    remover_.also_listed.emplace_back("variable", variable.first);
  }
  for (const auto& name : (*stored)["secrets"].items()) {
    unset_variables_.set(name.text(), json_value{});
    remover_.also_listed.emplace_back("variable", name.text());
  }
  has_branch_ = !(*stored)["branch"].is_null();
  if (has_branch_)
    remover_.also_listed.emplace_back("branch", (*stored)["branch"].text());
  // The caller may not see those projects, and they may be down for now.
  std::vector<std::string> errors;
  for (const auto& share : (*stored)["shares"].members())
    errors.push_back("other projects may use its secret " + share.first
                     + "; if none does, end that with `agora project share "
                     + project_.name + " " + share.first + "`");
  return project_.events.check(errors);
}

status project_eraser::choose_releases() {
  auto all = releases_.list();
  if (!all)
    return all.error();
  std::set<std::string> mounted;
  for (const auto& summary : (*all)["releases"].items()) {
    auto release
      = releases_.get(static_cast<uint32_t>(summary["number"].number()));
    if (!release)
      return release.error();
    // The newest release decides, since it may have made a volume external.
    for (const auto& [id, is_own] : (*release)["volumes"].members())
      if (mounted.insert(id).second && is_own.is_true())
        remover_.released_volumes.insert(id);
    remover_.also_listed.emplace_back("release", to_json(summary["number"]));
  }
  return {};
}

status project_eraser::choose() {
  take_name_of_services();
  if (auto refused = check_unused())
    return refused;
  choose_secrets();
  if (auto failed = choose_variables())
    return failed;
  if (auto failed = choose_releases())
    return failed;
  remover_.choose_objects();
  remover_.choose_volumes(true, std::nullopt);
  if (remover_.removals.empty() && remover_.also_listed.empty())
    return fail(errc::not_found, "there is no project " + project_.name
                                   + "; see `agora project list`");
  return {};
}

status project_eraser::erase() {
  if (auto failed = project_.cluster.change(secret_removals_))
    return failed;
  if (!unset_variables_.members().empty())
    if (auto failed = releases_.set_variables(unset_variables_))
      return failed;
  if (auto failed = has_branch_ ? releases_.set_branch("") : status{})
    return failed;
  return releases_.forget();
}

} // namespace agora::compose
