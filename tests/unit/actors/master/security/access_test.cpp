// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/call_access.hpp"
#include "actors/master/access/host_rules.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/notify/channel_requests.hpp"
#include "actors/master/operator/operator_table.hpp"
#include "actors/master/operator/request_access.hpp"
#include "tests/support/master_bench.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <spdlog/fmt/fmt.h>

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

request_names allowed_to(Principal::Level level, const std::string& role = {},
                         const std::string& project = {}) {
  auto who = std::make_shared<Principal>();
  if (!project.empty())
    who->set_project(project);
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
  more.insert({"accept_invitation",  "check_token",
               "get_agents",         "get_frameworks",
               "get_machines",       "get_masters",
               "get_offers",         "get_reservations",
               "get_roles",          "get_status",
               "get_tasks",          "get_volumes",
               "get_transfers",      "end_login",
               "get_demands",        "preview_demand",
               "query_history",      "get_network",
               "explain_connection", "get_external_volumes",
               "get_notifications"});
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
  EXPECT_EQ(
    allowed_to(Principal::OPERATOR, "victim2"),
    listings_and({"append_audit", "issue_certificate", "set_notifications"}));
  EXPECT_EQ(allowed_to(Principal::OPERATOR, "victim/below"),
            allowed_to(Principal::OPERATOR, "victim2"));
  EXPECT_EQ(allowed_to(Principal::VIEWER, "victim"),
            listings_and({"get_policies", "get_retained", "get_secrets"}));
  EXPECT_EQ(
    allowed_to(Principal::OPERATOR, "victim"),
    listings_and({"append_audit", "get_audit", "get_policies", "get_secrets",
                  "get_retained", "purge_retained", "issue_certificate",
                  "set_secret", "compare_secrets", "set_notifications"}));
  EXPECT_EQ(allowed_to(Principal::METRICS),
            (request_names{"accept_invitation", "check_token", "get_metrics"}));
  EXPECT_EQ(allowed_to(Principal::AGENT),
            (request_names{"accept_invitation", "append_audit", "check_token",
                           "dial_back", "issue_certificate", "leave_cluster"}));
  EXPECT_EQ(allowed_to(Principal::INVITED),
            (request_names{"accept_invitation", "check_token"}));
  EXPECT_EQ(
    allowed_to(Principal::JOIN_AGENT),
    (request_names{"accept_invitation", "check_token", "issue_certificate"}));
  auto of_admin = allowed_to(Principal::ADMIN);
  for (const auto* only_for_nodes :
       {"copy_history", "create_login", "dial_back", "get_sso_client",
        "leave_cluster", "record_credential"})
    EXPECT_TRUE(of_admin.insert(only_for_nodes).second);
  EXPECT_EQ(of_admin.size(), every_request().size());
}

TEST(OperatorAccess, AProjectsTokenHasTheseRequestsAndNoOthers) {
  EXPECT_EQ(
    allowed_to(Principal::OPERATOR, "victim", "/shop"),
    (request_names{"check_token", "get_agents", "get_demands",
                   "get_external_volumes", "get_frameworks", "get_masters",
                   "get_network", "get_policies", "get_reservations",
                   "get_roles", "get_secrets", "get_status", "get_tasks",
                   "get_transfers", "get_volumes", "query_history"}));
}

TEST(OperatorAccess, NoPrincipalReadsTheSecretsOfChannels) {
  auto who = std::make_shared<Principal>();
  who->set_level(Principal::ADMIN);
  notify::Request poll;
  poll.set_action(notify::Request::POLL);
  session::ToolRequest request;
  request.set_get_notifications(poll.SerializeAsString());
  EXPECT_EQ(code_of(authorize_request(who, request, cluster_state{})),
            errc::permission_denied);
}

TEST(AgentHosts, OmitThoseOfMastersAndThoseOutsideThePatterns) {
  using hosts = std::vector<std::string>;
  session::AccessRecord record;
  auto& master = *record.mutable_token()->mutable_principal();
  master.set_level(Principal::MASTER);
  master.set_address("192.0.2.1");
  for (const auto* host : {"m.example", "2001:db8::1", "localhost"})
    master.add_hosts(host);
  access_table access;
  write_batch changes;
  access.put(record, 0, changes);
  Principal agent;
  agent.set_address("192.0.2.9");
  EXPECT_EQ(permitted_hosts(
              agent,
              {"M.Example.", "192.0.2.1", "::ffff:c000:201", "2001:db8:0::1"},
              access, {}),
            hosts{"192.0.2.9"});
  const hosts wanted{"a.example", "b.test", "localhost", "m.example"};
  EXPECT_EQ(permitted_hosts(agent, wanted, access, {}),
            (hosts{"a.example", "b.test", "localhost"}));
  EXPECT_EQ(permitted_hosts(agent, wanted, access, {"*.example"}),
            (hosts{"a.example", "localhost"}));
  agent.set_address(master.address());
  EXPECT_EQ(permitted_hosts(agent, wanted, access, {}), wanted);

  // A second master shares the name m.example and a gateway with the first.
  master.set_id("second");
  master.set_address("192.0.2.2");
  master.add_hosts("m2.example");
  access.put(record, 0, changes);
  const hosts of_masters{"localhost", "m.example", "m2.example"};
  for (const auto* address : {"192.0.2.1", "2001:db8::1"}) {
    agent.set_address(address);
    EXPECT_EQ(permitted_hosts(agent, of_masters, access, {}, "second"),
              hosts{"localhost"});
  }
  agent.set_address("127.0.0.1");
  agent.set_is_local(true);
  EXPECT_EQ(permitted_hosts(agent, of_masters, access, {}, "second"),
            (hosts{"localhost", "m2.example"}));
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

TEST(AuditLog, ATenantPushesOutOnlyItsOwnRecords) {
  for (auto is_shared : {false, true}) {
    access_table before;
    write_batch changes;
    session::AccessRecord record;
    record.mutable_audit()->set_role("bravo");
    before.put(record, 0, changes);
    access_table table;
    for (const auto& [key, stored] : before.range(access_keys::all))
      ASSERT_FALSE(table.load(key, stored));
    for (uint64_t i = 0; i < access_table::audit_limit; ++i) {
      record.mutable_audit()->set_role("alpha/" + std::to_string(i));
      table.put(record, 0, changes, is_shared);
    }
    auto kept = table.range(access_keys::audit);
    EXPECT_EQ(std::ranges::distance(kept), access_table::audit_limit);
    EXPECT_EQ(kept.begin()->second.audit().role(),
              is_shared ? "bravo" : "alpha/0");
  }
}

TEST(OperatorAccess, AMasterWithoutALeaderWithholdsOnlyCertificates) {
  Principal admin;
  admin.set_level(Principal::ADMIN);
  request_names refused;
  for (const auto& [name, request] : every_request())
    if (authorize_without_leader(admin, request))
      refused.insert(name);
  EXPECT_EQ(refused, request_names{"issue_certificate"});
}

class SecureMasterTest : public testing::Test {
protected:
  template <class Message>
  static Message parse(const std::string& text) {
    Message made;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &made))
      << text;
    return made;
  }

  static principal_ptr principal(const std::string& text) {
    return std::make_shared<Principal>(parse<Principal>(text));
  }

  session::ToolResponse ask(const std::string& request) {
    return bench.ask(parse<ToolRequest>(request));
  }

  /// Why the tenant may not launch this task; "allowed" if it may.
  std::string screen(const std::string& text) {
    auto task = parse<v1::TaskInfo>(text);
    const framework_record framework{};
    auto bad
      = launch_screen{bench.state(), authority.get(), tenant, framework, "a/b"}
          .screen(task, nullptr);
    return bad ? text_of(bad) : "allowed";
  }

  principal_ptr tenant = principal("level: OPERATOR role: 'a' name: 't'");
  std::shared_ptr<cluster_authority> authority
    = std::make_shared<cluster_authority>(cluster_key::generate({}), nullptr,
                                          authority_settings{});
  test::master_bench bench{[this] {
    master_settings settings;
    settings.authority = authority;
    return settings;
  }()};
};

/// Inputs in Protobuf's text format, each with a part of its verdict.
using access_cases = std::vector<std::pair<std::string, std::string>>;

TEST_F(SecureMasterTest, RefusesMalformedTokensPoliciesAndSecrets) {
  const std::string policy = "set_policy { role: 'a' users: 'u' ";
  const std::string large(70'000, 'x');
  for (const auto& [request, why] : access_cases{
         {"create_token { level: MASTER }", "no token has the level"},
         {"create_token { level: ADMIN role: 'a' }", "cannot be limited"},
         {"create_token { level: OPERATOR role: '*' }", "cannot be limited"},
         {"create_token { level: VIEWER name: 'a b' }", "a token's name"},
         {"create_token { level: VIEWER ttl_ns: 0 }", "the ttl"},
         {"revoke: 'a b'", "is no id"},
         {policy + "users: 'a b' }", "is no user"},
         {fmt::format("{}users: '{}' }}", policy, large), "16 KiB"},
         {policy + "host_paths: 'srv' }", "must be /PATH"},
         {policy + "host_paths: '/srv:rw' }", "must be /PATH"},
         {policy + "host_paths: '/srv:/data:ro' }", "must be /PATH"},
         {policy + "capabilities: 'FLY' }", "FLY"},
         {"set_secret { role: 'a' name: 'a b' value: '' }", "a secret's name"},
         {"set_secret { role: 'a' name: 'n' value: '" + large + "' }", "KiB"}})
    EXPECT_THAT(ask(request).error().text(), testing::HasSubstr(why))
      << request.substr(0, 80);
}

TEST_F(SecureMasterTest, TenantsCannotTakeEachOthersKeys) {
  auto subscribe = [&](const std::string& scope, const std::string& key) {
    auto number = bench.open();
    bench.machine().session_opened(
      number, principal("level: OPERATOR name: 'n' role: '" + scope + "'"));
    bench.from_scheduler(
      number, parse<session::SchedulerToMaster>(fmt::format(
                "key: '{}' driver: {} calls {{ type: SUBSCRIBE subscribe {{ "
                "framework_info {{ name: 'f' user: '' roles: '{}' }} }} }}",
                key, number, scope.empty() ? "*" : scope)));
    EXPECT_TRUE(bench.is_open(number)) << scope;
    return number;
  };
  auto root = subscribe("", "root");
  for (const auto* name : {"a", "b"})
    bench.call(root, parse<v1::scheduler::Call>(
                       fmt::format("type: SET_CHILD set_child {{ child {{ "
                                   "name: '{0}' role: '{0}' tenancy {{}} }} }}",
                                   name)));
  ASSERT_EQ(bench.state().framework_count(), 3U);
  // The last one is a standby.
  for (const auto* scope : {"a", "b", "", "a"})
    subscribe(scope, "k");
  EXPECT_EQ(bench.state().framework_count(), 6U);
}

TEST_F(SecureMasterTest, AllowsRootOnlyInTheUserNamespaceOfAnImage) {
  const std::string root = "command { user: 'root' } ";
  const std::string image
    = root + "container { type: DOCKER docker { image: 'i' ";
  EXPECT_THAT(screen(image + "}}"), testing::HasSubstr("the user"));
  ask("change_policy { fields: 'user_namespace' policy { role: 'a' "
      "user_namespace: true } }");
  ask("set_policy { role: 'a' users: 'u' privileged: true }");
  EXPECT_EQ(screen(image + "}}"), "allowed");
  EXPECT_THAT(screen(root), testing::HasSubstr("the user"));
  EXPECT_THAT(screen(image + "privileged: true }}"),
              testing::HasSubstr("in a user namespace"));
}

TEST_F(SecureMasterTest, TheNearestListOfNetworksApplies) {
  auto allow = [&](const std::string& role, const std::string& names) {
    return !ask("change_policy { fields: 'networks' policy { role: '" + role
                + "' networks: " + names + " } }")
              .has_error();
  };
  const std::string joins
    = "container { type: MESOS network_infos { name: 'n' } }";
  EXPECT_EQ(screen(joins), "allowed");
  EXPECT_FALSE(allow("a", "['none', 'n']"));
  ASSERT_TRUE(allow("a", "'other'"));
  for (const auto& task : {joins, "executor { " + joins + " }"})
    EXPECT_THAT(screen(task), testing::HasSubstr("not allow the network"));
  ASSERT_TRUE(allow("a", "'n'"));
  EXPECT_EQ(screen(joins), "allowed");
  ASSERT_TRUE(allow("a/b", "'none'"));
  EXPECT_THAT(screen(joins), testing::HasSubstr("not allow the network"));
}

TEST_F(SecureMasterTest, HoldsLaunchesToTheInheritedPolicy) {
  ASSERT_FALSE(ask("set_policy { role: 'a' users: 'u' capabilities: 'NET_RAW' "
                   "host_paths: ['/ro:ro', '/rw'] }")
                 .has_error());
  auto in = [](const std::string& text) {
    return "container { type: MESOS " + text + " }";
  };
  auto mount = [&](const std::string& text) {
    return in("volumes { container_path: '/m' host_path: " + text + " }");
  };
  auto image = [&](const std::string& name) {
    return in("mesos { image { type: DOCKER docker { name: '" + name + "' }}}");
  };
  auto secret = [](const std::string& text) {
    return "command { environment { variables { secret { " + text + " }}}}";
  };
  const std::string grant = "linux_info { effective_capabilities { ";
  for (const auto& [task, verdict] : access_cases{
         {"command { uris { value: 'file:///ro/x' } }", "allowed"},
         {"command { uris { value: '/rob/x' } }", "the host path"},
         {"command { uris { value: '/ro/x/../y' } }", "the host path"},
         {"health_check { command { user: '' } }", "an empty user"},
         {"more_health_checks { command { user: 'root' } }", "the user"},
         {"executor { command { user: 'root' } }", "the user"},
         {mount("'/rw/' mode: RW"), "allowed"},
         {mount("'/ro' mode: RW"), "writing to"},
         {mount("'/rw/x' mode: RO"), "the host path"},
         {image("oci:/ro/i:1"), "allowed"},
         {image("oci:/rw/i"), "a writable host path"},
         {image("oci:/other"), "the host path"},
         {in("rlimit_info { rlimits { type: RLMT_NICE } }"), "its priority"},
         {in(grant + "capabilities: NET_RAW }}"), "allowed"},
         {in(grant + "capabilities: SYS_ADMIN }}"), "the capabilities"},
         {secret("reference { name: 'n' }"), "has no secret"},
         {secret("value { data: 'a\\0' }"), "no zero byte"},
         {"health_check { " + secret("") + " }", "a check cannot"},
         {"executor {} " + secret(""), "give them to the executor"}})
    EXPECT_THAT(screen(task), testing::HasSubstr(verdict)) << task;
}

TEST_F(SecureMasterTest, AStandbyDoesNotRefuseWhatItMayNotKnowYet) {
  const wall_time now{
    std::chrono::nanoseconds{bench.state().last_proposed_ns()}};
  auto verdict = [&](const std::string& token, bool leads) {
    auto who = credential_table{bench.state(), leads}.check_token(
      authority->key(), token, "", now);
    return who ? errc::none : code_of(who.error());
  };
  auto ticket = [&](const std::string& claims) {
    return sign_token(authority->key().token_key(), *principal(claims));
  };
  auto id = make_token_id(now);
  for (const auto& token :
       {make_stored_token(id, "x"), ticket("framework_id: 'f'"),
        ticket("is_stored: true id: '" + id + "'")}) {
    EXPECT_EQ(verdict(token, false), errc::not_leader);
    EXPECT_EQ(verdict(token, true), errc::unauthenticated);
  }
  EXPECT_EQ(verdict(make_stored_token("fffffffff", "x"), false),
            errc::unauthenticated);
  EXPECT_EQ(verdict(authority->key().first_admin_token(), false), errc::none);
}

TEST_F(SecureMasterTest, ATenantsSchedulerStaysWithinItsRole) {
  const std::string child = "set_child { child { name: 'a/c' role: ";
  for (const auto& [call, verdict] : access_cases{
         {"watch_frameworks { whole_cluster: true }", "the whole cluster"},
         {child + "'a/c' tenancy {} } }", "allowed"},
         {child + "'a/c' } force: true }", "the whole cluster"},
         {child + "'a' tenancy {} } }", "the whole cluster"},
         {child + "'b' } }", "other roles"},
         {child + "'a/c' tenancy { guarantees { key: 'cpus' value: 1 } } } }",
          "no guarantee"}}) {
    auto bad = authorize_call(tenant, parse<v1::scheduler::Call>(call),
                              framework_id{"f"}, bench.state());
    EXPECT_THAT(bad ? text_of(bad) : "allowed", testing::HasSubstr(verdict))
      << call;
  }
}

TEST_F(SecureMasterTest, AnswersHideOtherTenants) {
  for (const auto& [whole, shown] : access_cases{
         {"offers { offers {} }", "offers { }"},
         {"machines { answers {} }", "machines { }"},
         {"agents { agents { holdings { sums { role: 'b' } preemptible { "
          "role: 'b' task_id: 't' } } } }",
          "holdings { }"},
         {"forecast { warnings: 'b' roles { role: 'b' } }", "forecast { }"},
         {"explanation { agents { detail: 'b' free { reservations { role: 'b' "
          "} } } }",
          "explanation { agents { } }"},
         {"metrics {}", "not for tenants"}}) {
    auto response = parse<session::ToolResponse>(whole);
    restrict_response(*tenant, bench.state(), *authority, response);
    EXPECT_THAT(response.ShortDebugString(), testing::HasSubstr(shown));
  }
}

} // namespace

} // namespace agora
