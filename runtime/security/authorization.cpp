// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/authorization.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/project_access.hpp"

#include <algorithm>
#include <array>

namespace agora {

namespace {

using access_level = session::Principal;

struct access_rule {
  std::string_view name;
  /// Whether the call's role must be within the principal's.
  bool is_scoped;
  /// Bit N is the level N.
  uint32_t levels;
};

constexpr uint32_t any_of(auto... levels) {
  return ((1U << levels) | ...);
}

constexpr auto operators = any_of(access_level::ADMIN, access_level::OPERATOR);
constexpr auto viewers = operators | any_of(access_level::VIEWER);
constexpr auto servers
  = operators | any_of(access_level::BALANCER, access_level::AGENT);

/// In the order of `permission`.
constexpr auto access_rules = std::to_array<access_rule>({
  {"none", false, ~0U},
  {"identify", false, ~any_of(access_level::ANONYMOUS)},
  {"view_cluster", false, viewers},
  {"view", true, viewers},
  {"view_metrics", true, viewers | any_of(access_level::METRICS)},
  {"read_catalog", true, viewers | any_of(access_level::BALANCER)},
  {"balance", true, operators | any_of(access_level::BALANCER)},
  {"operate", true, operators},
  {"administer", false, any_of(access_level::ADMIN)},
  {"serve", false, servers | any_of(access_level::MASTER)},
  {"get_certificate", false,
   servers | any_of(access_level::JOIN_AGENT, access_level::JOIN_MASTER)},
  {"attach_agent", false, any_of(access_level::AGENT)},
  {"replicate", false, any_of(access_level::MASTER)},
  {"execute", false, any_of(access_level::EXECUTOR)},
});

static_assert(access_rules.size()
                == static_cast<size_t>(permission::execute) + 1,
              "every permission needs its rule");

} // namespace

std::string_view name_of(permission what) {
  return access_rules.at(static_cast<size_t>(what)).name;
}

std::string name_of(session::Principal::Level level) {
  auto name = ascii_lower(session::Principal::Level_Name(level));
  std::ranges::replace(name, '_', '-');
  return name;
}

status authorize(const session::Principal* who, permission what,
                 std::string_view role) {
  if (who == nullptr || who->level() == access_level::PLAINTEXT)
    return {};
  // See project_access.hpp.
  if (auto project = project_of(who);
      project && what != permission::none && what != permission::identify)
    return outside_of(project);
  const auto& rule = access_rules.at(static_cast<size_t>(what));
  auto has_level = (rule.levels & any_of(who->level())) != 0;
  if (has_level && (!rule.is_scoped || is_within_role(role, who->role())))
    return {};
  if (who->level() == access_level::ANONYMOUS)
    return fail(errc::unauthenticated,
                "this cluster needs a token; see `agora login`");
  // One text for all, or it would tell which tenants and frameworks exist.
  const auto* where = " for other roles, or for the whole cluster";
  return fail(errc::permission_denied,
              who->name() + " (" + name_of(who->level())
                + (who->role().empty() ? "" : " of " + who->role())
                + ") lacks the permission " + std::string{rule.name}
                + (has_level ? where : ""));
}

status authorize_container(const session::Principal* who, permission what,
                           std::string_view role, std::string_view container) {
  auto is_own = who != nullptr && who->level() == access_level::EXECUTOR
                && who->container_id() == container;
  return is_own ? status{} : authorize(who, what, role);
}

std::string share_owner(const session::Principal* who) {
  if (who == nullptr)
    return {};
  // Roles have no spaces.
  if (who->role().empty() && !who->project().empty())
    return "project " + who->project();
  return who->level() == access_level::EXECUTOR
           ? "executor " + who->container_id()
           : who->role().substr(0, who->role().find('/'));
}

session::AuditRecord make_audit_record(const session::Principal& who,
                                       std::string_view action,
                                       std::string_view target,
                                       std::string_view role,
                                       const status& refusal) {
  session::AuditRecord record;
  record.set_principal(who.has_name() ? who.name() : name_of(who.level()));
  if (!who.project().empty())
    record.mutable_principal()->append(" (" + who.project() + ")");
  record.set_token_id(who.id());
  record.set_address(who.address());
  record.set_action(std::string{action});
  record.set_target(std::string{target});
  record.set_role(std::string{role});
  if (refusal)
    record.set_refusal(text_of(refusal));
  limit_audit_record(record);
  return record;
}

void limit_audit_record(session::AuditRecord& record) {
  constexpr size_t text_bytes = 256;
  record.DiscardUnknownFields();
  const auto* access = session::AuditRecord::GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  access->ListFields(record, &fields);
  for (const auto* field : fields)
    access->SetString(
      &record, field,
      valid_utf8(
        printable(access->GetString(record, field).substr(0, text_bytes))
          .substr(0, text_bytes)));
}

} // namespace agora
