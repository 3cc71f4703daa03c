// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/rotation/rotation_survey.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/security/certificates.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Longer than a server waits between two reports.
constexpr std::chrono::seconds rotation_settle_time{5};

/// Longer than a healthy node needs for one step.
constexpr std::chrono::seconds rotation_stall_time{10};

std::string holder_name(const session::Principal& who) {
  return (who.level() == session::Principal::BALANCER ? "balancer"
                                                      : "scheduler")
         + (" at " + who.address()) + " (token " + who.name() + ")";
}

void survey_agents(const master_context& context, rotation_survey& survey) {
  const auto& reports = context.rotation.agents;
  context.state.for_each_agent([&](const agent_record& agent) {
    if (agent.node.empty())
      return true;
    auto name = "agent " + agent.hostname + ":" + std::to_string(agent.port);
    if (agent.state == cluster::AGENT_UNREACHABLE)
      survey.facts.unreachable_agents.push_back(name);
    if (!agent.counted())
      return true;
    auto found = reports.find(agent.node);
    survey.facts.agents.push_back(
      {name, found != reports.end() ? &found->second : nullptr,
       context.agents.attached(agent.id)});
    survey.agents.push_back(&agent);
    return true;
  });
}

void survey_servers(const master_context& context, const std::string& old_admin,
                    rotation_facts& facts) {
  const auto& book = context.rotation;
  std::set<std::string> with_old_admin;
  for (const auto& [token, processes] : book.servers)
    for (const auto& [process, one] : processes) {
      facts.servers.push_back({holder_name(one.sender), &one.keys});
      if (token == old_admin)
        with_old_admin.insert(holder_name(one.sender));
    }
  for (const auto& [session, who] : context.principals)
    if (who->id() == old_admin && context.frameworks.framework_of(session))
      with_old_admin.insert(holder_name(*who));
  for (const auto& name : with_old_admin)
    facts.dependants.push_back(
      name + " uses the old admin.token: restart it with another token");
}

void survey_schedulers(const master_context& context, rotation_facts& facts) {
  std::set<std::pair<std::string, std::string>> kept;
  for (const auto& [digest, who] : context.rotation.tokens)
    kept.emplace(who.framework_id(), who.task_id());
  // A launch just behind the switch in the log may still have the old key.
  auto old_until
    = from_nanoseconds(context.state.access().rotation().switched_ns())
      + rotation_stall_time;
  context.state.for_each_framework([&](const framework_record& parent) {
    if (parent.children.empty())
      return true;
    for (const auto& [id, task] : parent.tasks) {
      const auto* child = framework_run_by(task);
      if (child != nullptr && child->lineage && !task.terminal()
          && task.agent->counted()
          && from_nanoseconds(task.launched_ns) < old_until
          && !kept.contains({child->id.text(), id}))
        facts.dependants.push_back(
          "the scheduler of " + child->lineage->path()
          + " is not connected, or was launched by an older release: agora "
            "framework restart "
          + child->lineage->path());
    }
    return true;
  });
}

} // namespace

rotation_survey survey_rotation(const master_context& context) {
  const auto& book = context.rotation;
  const auto& access = context.state.access();
  const auto& key = context.settings.authority->keys().newest();
  auto old_admin = key_id_of(access.rotation().old_key());
  rotation_survey survey;
  auto& facts = survey.facts;
  facts.new_ca = certificate_fingerprint(key.ca());
  facts.old_ca = certificate_fingerprint(access.rotation().old_ca());
  // Agents that a backup lacks bring tasks whose origins the old key signed.
  facts.is_settled = context.now - context.started >= rotation_settle_time
                     && !context.may_recover_frameworks();
  facts.is_stalled = context.now - std::max(context.started, book.progress_at)
                     >= rotation_stall_time;
  for (const auto& [number, address] : book.members) {
    auto found = book.masters.find(number);
    auto reports = found != book.masters.end();
    facts.masters.push_back(
      {"master " + std::to_string(number) + " at " + address,
       reports ? &found->second.keys : nullptr, reports});
  }
  if (access.rotation().step() == session::Rotation::DISTRIBUTE)
    return survey;
  survey_agents(context, survey);
  survey_servers(context, old_admin, facts);
  survey_schedulers(context, facts);
  for (const auto& [name, record] : access.range(access_keys::secrets))
    facts.secrets_to_reseal += key.has_sealed(record.secret().sealed()) ? 0 : 1;
  facts.keeps_admin = std::ranges::any_of(
    access.range(access_keys::tokens), [&](const auto& entry) {
      const auto& who = entry.second.token().principal();
      return who.level() == session::Principal::ADMIN && !who.has_expires_ns()
             && who.id() != old_admin;
    });
  return survey;
}

std::optional<session::SecurityStatus>
describe_security(const cluster_state& state, const master_settings& settings,
                  const rotation_book* book) {
  const auto* key = state.access().find(access_keys::key);
  if (key == nullptr || !settings.authority)
    return std::nullopt;
  session::SecurityStatus out;
  out.set_key_id(key_id_of(key->key()));
  out.set_key_since_ns(key->at_ns());
  out.set_ca(settings.authority->trusted());
  if (auto terms = read_certificate(settings.authority->key().ca()))
    out.set_ca_expires_ns(to_nanoseconds(terms->until));
  if (auto terms = read_certificate(settings.authority->certificate()))
    out.set_certificate_expires_ns(to_nanoseconds(terms->until));
  const auto& rotation = state.access().rotation();
  *out.mutable_left_out() = rotation.left_out();
  if (rotation.step() == session::Rotation::DONE)
    return out;
  out.set_rotation_started_ns(rotation.started_ns());
  out.set_rotation_step(
    ascii_lower(session::Rotation::Step_Name(rotation.step())));
  if (book == nullptr)
    return out;
  if (rotation.options().prepare() && book->least_waiting == 0)
    out.set_rotation_step("prepared");
  out.set_waiting(static_cast<uint32_t>(book->waiting));
  out.mutable_waiting_for()->Assign(book->waiting_for.begin(),
                                    book->waiting_for.end());
  return out;
}

} // namespace agora
