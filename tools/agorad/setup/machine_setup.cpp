// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/invitation_link.hpp"
#include "runtime/node/node_config.hpp"
#include "tools/agorad/agent/port_scope.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/setup/adoption.hpp"
#include "tools/agorad/setup/enrollment.hpp"
#include "tools/agorad/setup/firewall_setup.hpp"
#include "tools/agorad/setup/machine_start.hpp"
#include "tools/agorad/setup/network_setup.hpp"
#include "tools/agorad/setup/prerequisites.hpp"
#include "tools/agorad/setup/setup_command.hpp"
#include "tools/agorad/setup/setup_request.hpp"
#include "tools/agorad/setup/site_restore.hpp"

#include <spdlog/fmt/fmt.h>

#include <unistd.h>

namespace agora::setup {

namespace {

using session::Principal;

std::vector<std::string> acme_flags(const setup_settings& settings) {
  std::vector<std::string> flags;
  for (const auto& [flag, value] : settings.acme)
    if (!value.empty())
      flags.push_back(fmt::format("{}={}", flag, value));
  return flags;
}

void show_plan(const setup_request& request) {
  const auto& own = request.own;
  if (auto missing = missing_packages(request); !missing.empty())
    say((request.settings.no_install ? "Missing: " : "Would install ")
        + join_words(missing));
  for (const auto& node : own.nodes) {
    say((node.changes.empty() ? "Would keep " : "Would write to ")
        + node.file.string());
    for (const auto& [name, value] : node.changes)
      say(fmt::format("  {} = {}", name, value));
  }
  if (request.is_new && !request.token && !own.record.is_restored()
      && !request.settings.no_network)
    say("Would enable the cluster network");
  if (!request.settings.name.empty() && own.record.stage != setup_stage::ready)
    say("Would name the cluster " + ascii_lower(request.settings.name));
  say(fmt::format("Would keep keys and tokens in {} and {}, and start {}",
                  own.paths.etc().string(), own.paths.data().string(),
                  join_words(node_kinds(own.record.is_server), ", ")));
}

/// A machine can do without images, but a server not without its balancer.
status provide_packages(const setup_request& request) {
  auto missing = missing_packages(request);
  if (!missing.empty() && !request.settings.no_install) {
    say("Installing " + join_words(missing));
    if (auto bad = install_packages(missing))
      say("Warning: " + text_of(bad));
    missing = missing_packages(request);
  }
  auto remedy = "programs are missing; run `apt-get install "
                + join_words(missing) + "`, or your system's equivalent";
  for (const auto& name : missing)
    if (name == "haproxy"
        || (name == "lego" && !acme_flags(request.settings).empty()))
      return fail(errc::not_found, remedy);
  if (!missing.empty())
    say("Warning: for images, HTTPS and the cluster network, " + remedy);
  return {};
}

/// Its agent would not start, and leave the machine half set up.
status check_agent_rules(const machine& own) {
  auto agent = own.node("agent").values;
  isolation_settings settings;
  settings.rules.address = own.record.address;
  if (agent["task-ports"] != "open")
    settings.rules.scope = firewall::port_scope::cluster;
  return check_port_rules(settings);
}

status prepare_machine(setup_request& request) {
  auto& own = request.own;
  auto lacking = check_machine(own);
  if (lacking && !request.settings.dry_run
      && !missing_packages(request).empty()) {
    if (auto bad = provide_packages(request))
      return bad;
    lacking = check_machine(own);
  }
  if (!lacking)
    return lacking.error();
  if (auto bad = check_program_versions(request))
    return bad;
  for (const auto& line : *lacking)
    say(line.starts_with(' ') ? line : "Note: the agent " + line);
  if (request.settings.dry_run)
    return {};
  if (auto bad = check_agent_rules(own))
    return bad;
  // The units of an archive come with settings files.
  auto bad = provide_users_and_units(own, !request.settings.foreground);
  return bad ? bad : own.plan(request.overrides);
}

/// Nothing for a machine that has its keys: it may restart without a quorum,
/// and long after its token has expired.
result<std::optional<enrollment>> use_token(caf::actor_system& system,
                                            const setup_request& request) {
  std::optional<enrollment> nothing;
  if (!request.token || access_as_agent(system, request.own)
      || (request.own.record.is_server
          && request.own.record.stage == setup_stage::ready))
    return nothing;
  if (auto bad = check_join_token(system, request.own, *request.token))
    return bad;
  if (request.settings.dry_run)
    return nothing;
  auto given = enroll(system, request.own, *request.token, request.is_new);
  if (!given)
    return given.error();
  return std::optional{*given};
}

status configure_https(const cluster_access& admin,
                       const setup_request& request) {
  // A repeated command must not undo what was configured since.
  if (request.own.record.stage == setup_stage::ready
      || request.own.record.is_restored()) {
    if (auto words = acme_flags(request.settings); !words.empty())
      say("Note: the cluster keeps its settings for HTTPS; to replace them, "
          "run `agora certificate configure "
          + join_words(words) + "`");
    return {};
  }
  https::Request change;
  *change.mutable_configure()->mutable_settings() = request.https_settings;
  session::ToolRequest envelope;
  envelope.set_https(change.SerializeAsString());
  return admin.change(envelope);
}

/// @returns https://NAME; empty if the cluster has no name.
result<std::string> configure_name(const cluster_access& admin,
                                   const setup_request& request) {
  session::ToolRequest envelope;
  envelope.mutable_get_status();
  auto answer = admin.ask(envelope);
  if (!answer)
    return answer.error();
  auto url = answer->status().url();
  auto name = ascii_lower(request.settings.name);
  if (name.empty() || url == "https://" + name)
    return url;
  // A repeated command must not undo what was configured since.
  if (request.own.record.stage == setup_stage::ready) {
    say("Note: a repeated init changes no name; run `agora name set " + name
        + "`");
    return url;
  }
  https::Request change;
  change.mutable_set_name()->set_host(name);
  envelope.set_https(change.SerializeAsString());
  if (auto bad = admin.change(envelope))
    return bad;
  return "https://" + name;
}

status print_next_commands(const cluster_access& admin, const machine& own,
                           const std::string& url) {
  auto server = admin.create_token(Principal::JOIN_MASTER, "");
  auto worker = server ? admin.create_token(Principal::JOIN_AGENT, "") : server;
  session::ToolRequest request;
  request.mutable_create_invitation()->set_level(Principal::ADMIN);
  auto invitation = worker ? admin.ask(request) : worker.error();
  auto for_browser = invitation ? admin.ask(request) : invitation;
  if (!for_browser)
    return for_browser.error();
  fmt::print("\nThese commands work for 24 hours.\n"
             "On two more machines, so that any one may fail:\n"
             "  agorad join --server {}\n"
             "On any further machine:\n  agorad join {}\n"
             "On your own computer, once:\n  agora login {}\n"
             "In a browser, once:\n  {}\n\n",
             *server, *worker, invitation->token().token(),
             invitation_link(url, for_browser->token().token()));
  if (invitation->token().principal().has_url())
    say("Point " + url.substr(url.rfind('/') + 1)
        + " at the servers' public addresses. Your own computer needs only "
          "port 443; an ACME server needs port 80.");
  say("Keep a copy of " + key_file_in(own.node("master").work_dir()).string()
      + ": backups need it.");
  if (own.record.is_restored() && own.record.stage != setup_stage::ready)
    say("When the machines have joined, `agora volume restore --all` brings "
        "the apps' data back.");
  return {};
}

/// @returns the end of the line that says that the server is ready.
result<std::string> finish_server(caf::actor_system& system,
                                  const setup_request& request) {
  const auto& own = request.own;
  auto admin = access_by_key(system, own);
  if (!admin)
    return admin.error();
  if (auto bad = request.token ? status{} : configure_https(*admin, request))
    return bad;
  if (auto bad = request.token ? status{} : configure_network(*admin, request))
    return bad;
  auto url = configure_name(*admin, request);
  if (!url)
    return url.error();
  if (url->empty())
    *url = "https://"
           + to_string(
             node_address{own.record.address,
                          own.node("master").listeners()["http-listen"].port});
  // What a script repeats at each boot often goes to a log.
  if (!request.token
      && (own.record.stage != setup_stage::ready
          || ::isatty(STDOUT_FILENO) != 0))
    if (auto bad = print_next_commands(*admin, own, *url))
      return bad;
  auto list = admin->masters();
  if (!list)
    return list.error();
  if (list->masters_size() == 2)
    say(
      "Note: if either of two servers fails, no task can start; add a third.");
  return "a server; the web UI is at " + *url;
}

status start_machine(caf::actor_system& system, setup_request& request,
                     node_runner& runner) {
  auto& own = request.own;
  if (auto bad = machine_start{system, request, runner}.run())
    return bad;
  auto what = own.record.is_server ? finish_server(system, request)
                                   : result<std::string>{"a worker"};
  if (!what)
    return what.error();
  finish_adoption(own);
  if (auto bad = own.advance_to(setup_stage::ready))
    return bad;
  say("Ready: " + own.record.address + " is " + *what);
  return {};
}

/// @returns the machine's lock; none after a dry run.
result<unique_fd> bring_up(setup_request& request, node_runner& runner) {
  node_config config{2};
  caf::actor_system system{config};
  auto& own = request.own;
  if (auto bad = follow_token(system, request))
    return bad;
  auto given = use_token(system, request);
  if (auto bad = given ? prepare_machine(request) : given.error())
    return bad;
  if (own.record.stage != setup_stage::ready || own.record.is_moving())
    advise_on_firewall(own);
  std::optional<site_backup> source;
  if (auto bad
      = awaits_backup(own) ? source.emplace(request).check() : status{})
    return bad;
  if (request.settings.dry_run) {
    show_plan(request);
    return unique_fd{};
  }
  auto lock = lock_machine(own.paths);
  if (!lock)
    return lock;
  // Nodes read new keys only when they start.
  auto bad = own.advance_to(*given ? setup_stage::starting : own.record.stage);
  bad = bad ? bad : stop_tasks_of_former_address(own, runner);
  bad = bad ? bad : own.write_settings();
  if (!bad && *given)
    bad = store_enrollment(own, **given);
  if (!bad && source)
    bad = source->install();
  source.reset();
  bad = bad ? bad : start_machine(system, request, runner);
  if (!bad)
    return lock;
  // A member must keep running, or the others may lose their quorum.
  auto is_needed = own.record.stage == setup_stage::ready
                   || (request.token && own.is_member);
  if (runner.children().empty() || !is_needed)
    return fail(code_of(bad),
                text_of(bad) + "; then repeat this command, which goes on");
  say("Warning: " + text_of(bad));
  return lock;
}

status set_up(const setup_settings& settings,
              std::optional<pinned_token> token) {
  auto request = make_request(settings, std::move(token));
  if (auto bad = request ? check_network_flags(*request) : request.error())
    return bad;
  if (auto bad = plan_restore(*request))
    return bad;
  if (settings.foreground)
    adopt_orphans();
  node_runner runner{!settings.foreground};
  auto lock = bring_up(*request, runner);
  if (!lock || runner.children().empty())
    return status_of(lock);
  supervisor::block_signals();
  auto code = supervisor{runner.children(), "agorad"}.run();
  request->own.clean_up_containers();
  return code == 0 ? status{}
                   : fail(errc::launch_failed, "a node does not stay up");
}

} // namespace

status init_machine(const setup_settings& settings) {
  return set_up(settings, std::nullopt);
}

status join_machine(const setup_settings& settings) {
  auto token = read_join_token(settings.token, settings.is_server);
  return token ? set_up(settings, *token) : token.error();
}

} // namespace agora::setup
