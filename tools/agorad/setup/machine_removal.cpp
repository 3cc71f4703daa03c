// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "actors/doctor/findings.hpp"
#include "actors/doctor/volume_facts.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/calendar/utc_time.hpp"
#include "runtime/node/node_config.hpp"
#include "runtime/node/setting_values.hpp"
#include "tools/agorad/setup/adoption.hpp"
#include "tools/agorad/setup/cluster_access.hpp"
#include "tools/agorad/setup/network_setup.hpp"
#include "tools/agorad/setup/node_runner.hpp"
#include "tools/agorad/setup/prerequisites.hpp"
#include "tools/agorad/setup/setup_command.hpp"

#include <spdlog/fmt/fmt.h>

#include <csignal>

namespace agora::setup {

namespace {

constexpr std::chrono::minutes removal_timeout{1};
/// For an agent that has just started, or whose leader has just changed.
constexpr std::chrono::seconds reconnect_timeout{10};

/// The masters, as one that leaves sees them.
struct membership {
  /// 0 if it is no member.
  uint32_t own_number = 0;
  bool leads = false;
  std::vector<node_address> others = {};
  /// Of the other voters: those that the leader reaches, and the rest.
  std::vector<uint32_t> reached = {};
  std::vector<std::string> missing = {};
};

result<membership> read_membership(const cluster_access& admin,
                                   const machine& own) {
  auto list = admin.masters();
  if (!list)
    return list.error();
  membership seen;
  for (const auto& member : list->masters()) {
    auto address = parse_address(member.address());
    if (!address)
      return address.error();
    if (*address == own.master_address()) {
      seen.own_number = member.number();
      seen.leads = list->leader() == member.number();
    } else if (!member.learner()) {
      seen.others.push_back(*address);
      if (member.connected())
        seen.reached.push_back(member.number());
      else
        seen.missing.push_back(member.address());
    }
  }
  return seen;
}

/// The leader may still take the agent for attached, or for lost. The remedies
/// for either would abandon volumes that a repeated `join` keeps.
status check_address_is_current(const machine_record& record) {
  if (record.stage == setup_stage::leaving
      || (!record.is_moving() && !check_own_address(record.address)))
    return {};
  return fail(errc::conflict,
              "this machine's address has changed; repeat its `agorad init` or "
              "`join`, which keeps its volumes, or give them up by --offline");
}

status cannot_ask(const status& reason) {
  const auto* remedy
    = "; start the masters, or add --offline if the cluster is gone for good";
  if (code_of(reason) == errc::conflict)
    remedy = "; start it, or remove it with `agora gone`";
  else if (code_of(reason) == errc::unauthenticated)
    remedy = "; renew it by `agorad join` with a new token, or add --offline "
             "to kill its tasks";
  return fail(errc::unreachable, text_of(reason) + remedy);
}

/// Refuses before the drain what the leader would refuse after it.
status check_server_may_leave(caf::actor_system& system, machine& own) {
  auto admin = access_by_key(system, own);
  auto seen = admin ? read_membership(*admin, own) : admin.error();
  if (!seen)
    return cannot_ask(seen.error());
  if (seen->others.empty())
    return fail(errc::conflict, "this is the last server; join another first, "
                                "or end the cluster with --offline");
  if (seen->reached.size() <= seen->missing.size())
    return fail(errc::conflict,
                "the other servers would have no quorum; bring "
                  + join_words(seen->missing, ", ")
                  + " back first, or use `agora masters remove` on it");
  if (seen->others.size() == 2)
    say("Note: two servers will be left; if either fails, no task can start.");
  own.record.masters = seen->others;
  return {};
}

/// Nothing once the agent is gone.
result<std::optional<session::Forecast>>
forecast_drain(const cluster_access& agent) {
  session::ToolRequest request;
  request.mutable_leave_cluster();
  request.set_dry_run(true);
  auto answer = agent.ask(request);
  if (answer)
    return std::optional{answer->forecast()};
  if (code_of(answer.error()) != errc::not_found)
    return answer.error();
  return std::optional<session::Forecast>{};
}

int tasks_in(const session::Forecast& forecast) {
  int count = 0;
  for (const auto& framework : forecast.tasks())
    count += framework.tasks_size();
  return count;
}

constexpr auto lost_data_advice
  = "The files stay on this machine, but the cluster never uses them again. An "
    "app with replicas and no `backup` gets new, empty volumes. Any other "
    "waits "
    "for `agora volume restore APP`, or until `agora app wipe` or `agora "
    "volume "
    "forget ID` starts it empty.";

void name_lost_volumes(const session::Forecast& forecast) {
  auto now = std::chrono::system_clock::now().time_since_epoch();
  for (const auto& one : forecast.lost_volumes()) {
    const doctor::volume_facts facts{one};
    auto age = now - std::chrono::nanoseconds{one.backed_up_ns()};
    say(printable(fmt::format(
      "Leaving abandons volume {} of {}role {} on {}: {:.0f} MiB, last backup "
      "{}",
      facts.id, facts.app.empty() ? "" : "app " + facts.app + " in ",
      facts.role, one.hostname(), facts.size_mib,
      one.has_backed_up_ns()    ? doctor::rough_duration(age) + " ago"
      : one.is_backup_unknown() ? "unknown"
                                : "never")));
  }
  if (!forecast.lost_volumes().empty())
    say(lost_data_advice);
}

/// Without the cluster, only the directories tell. Other disks are not entered,
/// since one that hangs may be why the machine leaves.
void name_stored_volumes(const std::filesystem::path& work_dir) {
  using std::filesystem::directory_iterator;
  std::set<std::string> all;
  std::error_code ignored;
  for (const auto& role : directory_iterator{volume_root(work_dir), ignored})
    if (is_disk_link(role.path()))
      all.insert("the volumes in " + read_symlink(role, ignored).string());
    else if (!role.path().filename().native().starts_with('.'))
      for (const auto& volume : directory_iterator{role, ignored})
        all.insert("volume " + volume.path().filename().string() + " of role "
                   + role.path().filename().string());
  for (const auto& one : all)
    say("Leaving abandons " + printable(one));
  if (!all.empty())
    say(lost_data_advice);
}

status drain_agent(const cluster_access& agent,
                   std::chrono::milliseconds deadline) {
  // For the grace periods of the tasks that are killed at the deadline.
  constexpr std::chrono::minutes kill_timeout{5};
  session::ToolRequest request;
  request.mutable_leave_cluster()->set_deadline_ns(
    std::chrono::nanoseconds{deadline}.count());
  if (auto bad = agent.change(request); bad && code_of(bad) != errc::not_found)
    return bad;
  say("To cancel, press Ctrl-C and run `agora reactivate AGENT`");
  int shown = 0;
  return retry(deadline + kill_timeout, [&] {
    auto left = forecast_drain(agent);
    if (!left || !*left)
      return status_of(left);
    if (auto count = tasks_in(**left); std::exchange(shown, count) != count)
      say(fmt::format("Tasks left: {}", count));
    return fail(errc::timeout, "the drain does not end; see `agora agents`, "
                               "and repeat this command");
  });
}

/// Succeeds once this machine's master is no member.
status ask_for_removal(const cluster_access& admin, const machine& own) {
  auto seen = read_membership(admin, own);
  if (!seen || seen->own_number == 0)
    return status_of(seen);
  session::ToolRequest request;
  auto& change = *request.mutable_change_masters();
  // A transfer spares the cluster an election.
  if (seen->leads && !seen->reached.empty())
    change.mutable_transfer()->set_to(seen->reached.front());
  else
    change.mutable_remove()->set_number(seen->own_number);
  if (auto bad = admin.change(request); bad || change.has_remove())
    return bad;
  return fail(errc::timeout, "the master is still a member");
}

status leave_cluster(caf::actor_system& system, machine& own,
                     const setup_settings& settings) {
  if (auto bad = check_address_is_current(own.record))
    return bad;
  if (own.record.is_server)
    if (auto bad = check_server_may_leave(system, own))
      return bad;
  auto agent = access_as_agent(system, own);
  session::Forecast forecast;
  auto ask = [&] {
    auto answer = forecast_drain(*agent);
    if (answer && *answer)
      forecast = **answer;
    return status_of(answer);
  };
  if (auto bad = agent ? retry(reconnect_timeout, ask) : agent.error())
    return cannot_ask(bad);
  name_lost_volumes(forecast);
  if (const auto& risks = forecast.warnings();
      !risks.empty() && !settings.force)
    return fail(errc::conflict, join_words({risks.begin(), risks.end()}, "; ")
                                  + "; add --force to leave anyway");
  say(fmt::format("{} the tasks ({}); those left after {} are killed",
                  settings.dry_run ? "Would move" : "Moving",
                  tasks_in(forecast), render_duration(settings.deadline)));
  if (settings.dry_run)
    return {};
  // Until the drain has ended, `agora reactivate` undoes everything.
  auto bad = drain_agent(*agent, settings.deadline);
  bad = bad ? bad : own.advance_to(setup_stage::leaving);
  if (!bad && own.record.is_server) {
    say("Removing the master");
    auto admin = access_by_key(system, own);
    bad = admin ? retry(removal_timeout,
                        std::bind_front(ask_for_removal, *admin, own))
                : admin.error();
  }
  return bad ? bad : own.advance_to(setup_stage::removed);
}

status stop_nodes(const machine& own) {
  if (auto holder = lock_holder(own.paths); holder > 0)
    ::kill(*holder, SIGTERM);
  auto bad = retry(removal_timeout, [&] {
    return lock_holder(own.paths)
             ? fail(errc::timeout, "an `agorad init` or `join` still runs "
                                   "here; stop it, and repeat this command")
             : status{};
  });
  if (own.paths.root == "/" && has_units())
    for (auto node = own.nodes.rbegin(); node != own.nodes.rend(); ++node)
      bad = bad ? bad : node_runner{true}.stop(*node);
  return bad;
}

/// The nodes have stopped, so a failure leaves only unused credentials.
void revoke_server(caf::actor_system& system, const machine& own) {
  auto admin = access_by_key(system, own);
  for (const auto& name :
       {token_name("services", own), token_name("discovery", own),
        token_name("root", own), to_string(own.master_address())})
    if (auto bad = admin ? admin->revoke_named(name) : admin.error())
      say(
        fmt::format("Warning: {} may still be in `agora token list --all`: {}",
                    name, text_of(bad)));
}

status retire_files(const machine& own) {
  using namespace std::chrono;
  own.clean_up_containers();
  remove_network();
  auto aside
    = retired_prefix
      + format_utc("%Y%m%dT%H%M%SZ", duration_cast<milliseconds>(
                                       system_clock::now().time_since_epoch()));
  if (auto bad = own.retire(aside))
    return fail(code_of(bad),
                text_of(bad) + "; correct that, and repeat this command");
  say(fmt::format("This machine has left. Its data{} is in {}; delete that "
                  "once you no longer need it.",
                  own.record.is_server ? ", with the cluster key," : "",
                  (own.paths.data() / "*" / aside).string()));
  return {};
}

} // namespace

status remove_machine(const setup_settings& settings) {
  const machine_paths paths{settings.prefix};
  auto record = read_record(paths);
  if (!record)
    return record.error();
  if (!*record)
    return fail(errc::not_found,
                "`agorad init` or `join` has not set this machine up, or it "
                "has left already; remove "
                "other machines with `agora drain --mark-gone` and `agora "
                "masters remove`");
  machine own{paths, **record};
  node_config config{2};
  caf::actor_system system{config};
  auto bad = own.plan();
  if (!bad && !settings.offline && own.record.stage != setup_stage::removed)
    bad = leave_cluster(system, own, settings);
  if (bad)
    return bad;
  if (settings.offline)
    name_stored_volumes(own.node("agent").work_dir());
  say((settings.dry_run ? "Would stop " : "Stopping ")
      + join_words(node_kinds(own.record.is_server), ", "));
  if (settings.dry_run)
    return {};
  auto is_removed = own.record.stage == setup_stage::removed;
  bad = is_removed ? status{} : own.advance_to(setup_stage::leaving);
  bad = bad ? bad : stop_nodes(own);
  if (bad)
    return bad;
  // A drain also ends if the agent hangs and its tasks are declared lost.
  bad = stop_tasks(own);
  if (bad && !settings.offline)
    return fail(code_of(bad),
                text_of(bad) + "; add --offline to kill the tasks");
  // An agent that cannot start must not keep the machine in its cluster.
  if (bad)
    say("Warning: the tasks get no grace period: " + text_of(bad));
  if (!is_removed)
    say("If the cluster goes on, run `agora gone` there for this machine's "
        "agent, and `agora masters remove` for its master.");
  else if (own.record.is_server)
    revoke_server(system, own);
  return retire_files(own);
}

} // namespace agora::setup
