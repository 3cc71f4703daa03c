// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/request_access.hpp"
#include "actors/master/operator/operator_table.hpp"

#include <gmock/gmock.h>

namespace agora {

namespace {

using session::Principal;
using session::ToolRequest;
using request_names = std::set<std::string>;

/// One of each kind, about the role "victim" where it names a role.
std::map<std::string, ToolRequest> every_request() {
  std::map<std::string, ToolRequest> all;
  const auto* kinds = ToolRequest::descriptor()->FindOneofByName("request");
  for (int i = 0; i < kinds->field_count(); ++i) {
    const auto* field = kinds->field(i);
    auto& request = all[field->name()];
    if (field->message_type() == nullptr) {
      ToolRequest::GetReflection()->SetString(&request, field, "victim");
      continue;
    }
    auto* part = ToolRequest::GetReflection()->MutableMessage(&request, field);
    if (const auto* role = field->message_type()->FindFieldByName("role"))
      part->GetReflection()->SetString(part, role, "victim");
  }
  return all;
}

request_names allowed_to(Principal::Level level, const std::string& role = {}) {
  auto who = std::make_shared<Principal>();
  who->set_level(level);
  who->set_role(role);
  request_names allowed;
  for (auto [name, request] : every_request())
    if (!authorize_request(who, request, cluster_state{}))
      allowed.insert(name);
  return allowed;
}

/// Their answers are totals, or are limited to the caller's role.
request_names listings_and(request_names more) {
  more.insert({"check_token", "get_agents", "get_frameworks", "get_machines",
               "get_masters", "get_offers", "get_reservations", "get_roles",
               "get_status", "get_tasks", "get_volumes"});
  return more;
}

TEST(OperatorAccess, EveryRequestHasARowUnlessItIsForAgents) {
  request_names without;
  for (const auto& [name, request] : every_request())
    if (row_of(request) == nullptr)
      without.insert(name);
  EXPECT_EQ(without, (request_names{"check_sandboxes", "containers",
                                    "get_agent_view", "read_file"}));
}

TEST(OperatorAccess, EachLevelHasTheseRequestsAndNoOthers) {
  EXPECT_EQ(allowed_to(Principal::ANONYMOUS), request_names{});
  EXPECT_EQ(allowed_to(Principal::OPERATOR, "victim2"),
            listings_and({"append_audit", "issue_certificate"}));
  EXPECT_EQ(allowed_to(Principal::OPERATOR, "victim/below"),
            allowed_to(Principal::OPERATOR, "victim2"));
  EXPECT_EQ(allowed_to(Principal::VIEWER, "victim"),
            listings_and({"get_policies", "get_secrets"}));
  EXPECT_EQ(allowed_to(Principal::OPERATOR, "victim"),
            listings_and({"append_audit", "get_audit", "get_policies",
                          "get_secrets", "issue_certificate", "set_secret"}));
  EXPECT_EQ(allowed_to(Principal::METRICS),
            (request_names{"check_token", "get_metrics"}));
  EXPECT_EQ(
    allowed_to(Principal::AGENT),
    (request_names{"append_audit", "check_token", "issue_certificate"}));
  EXPECT_EQ(allowed_to(Principal::JOIN_AGENT),
            (request_names{"check_token", "issue_certificate"}));
  EXPECT_EQ(allowed_to(Principal::ADMIN).size(), every_request().size());
}

TEST(AgentTicket, OnlyItsAgentCanUseIt) {
  cluster_authority authority{cluster_key::generate({}), nullptr, {}};
  Principal admin;
  admin.set_level(Principal::ADMIN);
  session::CheckToken question;
  question.set_token(authority.agent_ticket(admin, "agent-1"));
  auto is_valid_at = [&](Principal::Level level, const char* name) {
    Principal asker;
    asker.set_level(level);
    asker.set_id(name);
    return authority.check(asker, question, {}).engaged();
  };
  EXPECT_TRUE(is_valid_at(Principal::AGENT, "agent-1"));
  EXPECT_FALSE(is_valid_at(Principal::AGENT, "agent-2"));
  EXPECT_FALSE(is_valid_at(Principal::OPERATOR, "agent-1"));
  EXPECT_FALSE(
    authority.identify({.address = {}, .token = question.token()}, {}));
}

TEST(AuditLog, RefusalsDoNotPushChangesOut) {
  access_table table;
  write_batch changes;
  session::AccessRecord record;
  record.mutable_audit()->set_action("change");
  table.put(record, 0, changes);
  record.mutable_audit()->set_refusal("no");
  for (uint64_t i = 0; i < access_table::audit_limit + 5; ++i)
    table.put(record, 0, changes);
  auto kept = table.range(access_keys::audit);
  EXPECT_EQ(std::ranges::distance(kept), access_table::audit_limit + 1);
  EXPECT_FALSE(kept.begin()->second.audit().has_refusal());
}

} // namespace

} // namespace agora
