// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/access_views.hpp"

#include "runtime/base/words.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/sso_clients.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

namespace agora {

namespace {

std::string text_or_dash(const std::string& text) {
  return text.empty() ? "-" : text;
}

std::string
comma_list(const google::protobuf::RepeatedPtrField<std::string>& list) {
  return text_or_dash(join_words({list.begin(), list.end()}, ","));
}

std::string policy_switches(const session::TaskPolicy& policy) {
  std::vector<std::string> set;
  auto add = [&](const std::string& name, bool is_set, bool value) {
    if (is_set)
      set.push_back(value ? name : name + "=false");
  };
  add("bursting", policy.has_bursting(), policy.bursting());
  add("host-tmp", policy.has_host_tmp(), policy.host_tmp());
  add("any-port", policy.has_any_port(), policy.any_port());
  add("agent-registry-login", policy.has_agent_registry_login(),
      policy.agent_registry_login());
  add("any-agent", policy.has_any_agent(), policy.any_agent());
  add("user-namespace", policy.has_user_namespace(), policy.user_namespace());
  if (policy.has_max_priority())
    set.push_back("max-priority=" + std::to_string(policy.max_priority()));
  for (const auto& host : policy.notify_hosts())
    set.push_back("notify-hosts=" + host);
  for (const auto& driver : policy.volume_drivers())
    set.push_back("volume-drivers=" + driver);
  return text_or_dash(join_words(set, ","));
}

} // namespace

std::string token_table(const session::AccessRecords& list, bool colour) {
  table out{{{"ID"},
             {"NAME"},
             {"LEVEL"},
             {"ROLE"},
             {"CREATED"},
             {"EXPIRES"},
             {"HOST"},
             {"PROJECT"}}};
  for (const auto& record : list.records()) {
    const auto& who = record.token().principal();
    auto add = [&](const auto& rights) {
      out.add({who.id(), who.name(), name_of(rights.level()),
               text_or_dash(rights.role()), human_time(record.at_ns()),
               human_time(who.expires_ns()), text_or_dash(who.address()),
               text_or_dash(who.project())});
    };
    if (!record.token().has_login())
      add(who);
    for (const auto& grant : record.token().login().grants())
      add(grant);
  }
  return out.render(colour);
}

std::string sso_table(const session::AccessRecords& list, bool colour) {
  std::string head = "Single sign-on is not set up.\n";
  table grants{{{"GROUP"}, {"LEVEL"}, {"ROLE"}}};
  for (const auto& record : list.records()) {
    if (const auto& grant = record.sso_grant(); record.has_sso_grant()) {
      grants.add(
        {grant.group(), name_of(grant.level()), text_or_dash(grant.role())});
      continue;
    }
    const auto& provider = record.sso_provider();
    table settings{{{"SETTING"}, {"VALUE"}}};
    settings.add({"issuer", provider.issuer()});
    settings.add({"issuer CA", provider.has_ca() ? "set" : "-"});
    settings.add(
      {"client id", registration_for(provider, sso_flow::browser).id});
    if (has_device_client(provider))
      settings.add(
        {"device client id", registration_for(provider, sso_flow::device).id});
    settings.add({"client secret", provider.is_confidential() ? "set" : "-"});
    settings.add({"scopes", provider.scopes()});
    settings.add({"groups claim", provider.groups_claim()});
    settings.add({"name claim", text_or_dash(provider.name_claim())});
    settings.add(
      {"ttl", human_duration(std::chrono::nanoseconds{provider.ttl_ns()})});
    head = settings.render(colour);
  }
  return head + "\n" + grants.render(colour);
}

std::string secret_table(const session::AccessRecords& list, bool colour) {
  table out{{{"ROLE"}, {"NAME"}, {"CHANGED"}}};
  for (const auto& record : list.records())
    out.add({record.secret().role(), record.secret().name(),
             human_time(record.at_ns())});
  return out.render(colour);
}

std::string policy_table(const session::AccessRecords& list, bool colour) {
  table out{{{"ROLE"},
             {"USERS"},
             {"HOST PATHS"},
             {"CAPABILITIES"},
             {"PRIVILEGED"},
             {"HOSTS"},
             {"CERTIFICATES"},
             {"SWITCHES"},
             {"NETWORKS"}}};
  for (const auto& record : list.records()) {
    const auto& policy = record.policy();
    const auto* privileged = policy.privileged() ? "yes" : "no";
    out.add({policy.role(), comma_list(policy.users()),
             comma_list(policy.host_paths()), comma_list(policy.capabilities()),
             policy.users().empty() ? "-" : privileged,
             comma_list(policy.hosts()), comma_list(policy.certificates()),
             policy_switches(policy), comma_list(policy.networks())});
  }
  return out.render(colour);
}

std::string audit_table(const session::AccessRecords& list, bool colour) {
  table out{{{"TIME"},
             {"PRINCIPAL"},
             {"ADDRESS"},
             {"ROLE"},
             {"ACTION"},
             {"TARGET"},
             {"OUTCOME"}}};
  for (const auto& record : list.records()) {
    const auto& one = record.audit();
    out.add(
      {human_time(record.at_ns()), one.principal(), text_or_dash(one.address()),
       text_or_dash(one.role()), one.action(), text_or_dash(one.target()),
       one.has_refusal() ? table_cell{"refused: " + one.refusal(), tone::bad}
                         : "ok"});
  }
  return out.render(colour);
}

std::string principal_line(const session::Principal& who) {
  return who.name() + ": " + name_of(who.level()) + " of "
         + (who.has_project() ? "project " + who.project() + " in " : "")
         + (who.role().empty() ? "the cluster" : who.role()) + ", token "
         + who.id()
         + (who.has_expires_ns() ? ", expires " + human_time(who.expires_ns())
                                 : "")
         + "\n";
}

} // namespace agora
