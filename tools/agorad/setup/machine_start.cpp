// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/machine_start.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/http_client.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/login_path.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/setup/adoption.hpp"
#include "tools/agorad/setup/enrollment.hpp"
#include "tools/agorad/setup/network_setup.hpp"
#include "tools/agorad/setup/site_restore.hpp"

namespace agora::setup {

namespace {

using session::Principal;

constexpr std::chrono::seconds node_timeout{90};
constexpr std::chrono::seconds tenants_timeout{45};
constexpr std::chrono::seconds probe_timeout{5};
/// One dial may fail by chance, as while the leader changes.
constexpr std::chrono::seconds dial_back_timeout{10};

/// A master that made the key itself would print join tokens into its log.
status provide_first_key(const machine& own) {
  if (is_present(key_file_in(own.node("master").work_dir())))
    return {};
  return store_first_key(
    own, cluster_key::generate(std::chrono::system_clock::now()));
}

/// Stock images need root, which a task must not have on the host. Apps with a
/// volume have the role `services`.
status allow_stock_images(const cluster_access& admin) {
  for (const auto* role : {"*", "services"}) {
    session::ToolRequest request;
    auto& change = *request.mutable_change_policy();
    change.mutable_policy()->set_role(role);
    change.mutable_policy()->set_user_namespace(true);
    change.add_fields("user_namespace");
    if (auto bad = admin.change(request))
      return bad;
  }
  return {};
}

/// So that `agora` works on a server. A login to another cluster is kept.
status log_root_in(const cluster_access& admin, const machine& own) {
  auto tool = own_program("agora");
  auto addresses = known_addresses(own);
  // A login replaces the old one only if the two have an address in common.
  for (const auto& former : own.record.former_addresses)
    addresses.push_back({former, own.master_address().port});
  auto masters = "--master=" + address_list(addresses);
  // cloud-init sets no HOME.
  auto path = login_path("/root");
  auto home = "XDG_CONFIG_HOME=" + path.parent_path().parent_path().string();
  if (is_present(path.string()) && !own.record.is_moving()) {
    if (run_program({tool, masters, "whoami"}, {home}))
      return {};
    say("Logging in anew; `agora context list` has your other clusters");
  }
  auto token
    = admin.create_token(session::Principal::ADMIN, token_name("root", own));
  if (!token)
    return token.error();
  auto done
    = run_program({tool, masters, "login"},
                  {home, "AGORA_TOKEN=" + *token,
                   "AGORA_CA_PEM=" + admin.credentials().tls->material().ca});
  return done ? revoke_former_tokens(admin, own, "root") : done.error();
}

/// Asks the leader to connect to this machine's agent.
status ask_for_dial_back(const cluster_access& cluster, const machine& own) {
  const auto& agent = own.node("agent");
  session::ToolRequest request;
  // An agent that listens everywhere chooses the address that it advertises.
  request.set_dial_back(means_all_addresses(agent.listeners()["listen"].host)
                          ? ""
                          : to_string(agent.reached_at(own.record.address)));
  return cluster.change(request);
}

} // namespace

status machine_start::run() {
  if (own_.record.stage == setup_stage::bootstrapping)
    if (auto bad = own_.record.is_restored() ? take_over() : bootstrap())
      return bad;
  // Balancers and tasks must not wait for a quorum after a restart.
  if (own_.record.stage == setup_stage::ready)
    for (const auto& node : own_.nodes)
      if (auto bad = launch(node.kind))
        return bad;
  auto bad = own_.record.is_server ? start_server() : launch("agent");
  bad = bad ? bad : await_agent();
  if (bad || !own_.record.is_restored()
      || own_.record.stage == setup_stage::ready)
    return bad;
  return await_recovery();
}

status machine_start::bootstrap() {
  // The flag stays out of the settings file: a master that has it would create
  // a second cluster after the loss of its disk.
  say("Creating the cluster");
  auto bad = provide_first_key(own_);
  return bad ? bad : run_master_alone({"--bootstrap"}, allow_stock_images);
}

status machine_start::take_over() {
  // No other node runs yet, so none learns the addresses of the old agents.
  say("Marking the agents of the backup as gone");
  if (auto bad = give_tree_to(own_.node("master"), own_.master_data()))
    return bad;
  return run_master_alone({}, [this](const cluster_access& admin) {
    auto bad = abandon_old_agents(admin);
    return bad ? bad : move_network(admin, settings_, own_);
  });
}

status machine_start::run_master_alone(
  const std::vector<std::string>& flags,
  const std::function<status(const cluster_access&)>& prepare) {
  const auto& master = own_.node("master");
  auto admin = access_by_key(system_, own_);
  node_runner once{false};
  if (auto bad = admin ? once.start(master, flags) : admin.error())
    return bad;
  auto bad = retry(node_timeout, std::bind_front(prepare, *admin),
                   std::bind_front(&node_runner::check_running, &once, master));
  static_cast<void>(once.stop(master));
  return bad ? bad : own_.advance_to(setup_stage::starting);
}

status machine_start::await_recovery() {
  // A scheduler refuses this route for as long as it refuses changes.
  constexpr auto route = "/agora/site";
  if (auto bad = await_answer("services", route))
    return bad;
  auto viewer = access_by_key(system_, own_, Principal::VIEWER);
  auto missing = viewer ? list_tenants(*viewer) : viewer.error();
  if (!missing)
    return missing.error();
  // One machine may lack the room for all of them, which must not stop a join.
  auto bad = retry(tenants_timeout, [&] {
    std::erase_if(*missing, [&](const std::string& path) {
      return !probe(*viewer, "services", "/tenants/" + path + route);
    });
    return missing->empty() ? status{}
                            : fail(errc::timeout, join_words(*missing, ", "));
  });
  if (bad)
    say("Warning: these tenants have no scheduler yet, and may need more "
        "machines: "
        + text_of(bad));
  return {};
}

status machine_start::start_server() {
  auto admin = access_by_key(system_, own_);
  if (auto bad = admin ? become_voter(*admin) : admin.error())
    return bad;
  if (auto bad
      = write_private_file(own_.paths.etc() / "ca.pem",
                           admin->credentials().tls->material().ca, 0644))
    return bad;
  if (auto bad = own_.record.is_moving() ? announce_move(*admin) : status{})
    return bad;
  // The leader may change while other servers join.
  auto bad = await("master", [&] {
    if (auto failed = provide_agent_certificate())
      return failed;
    auto failed = provide_token(*admin, "services", Principal::OPERATOR);
    return failed ? failed
                  : provide_token(*admin, "discovery", Principal::BALANCER);
  });
  for (const auto* kind : {"agent", "services", "discovery"})
    bad = bad ? bad : launch(kind);
  bad = bad ? bad : await_answer("services", "/v2/deployments");
  bad = bad ? bad : await_answer("discovery", "/status");
  return bad ? bad : log_root_in(*admin, own_);
}

status machine_start::become_voter(const cluster_access& admin) {
  if (auto bad = launch("master"))
    return bad;
  auto bad = await("master", [&] {
    auto open = tcp_connect(own_.master_address(), probe_timeout);
    return open ? ask_for_membership(admin) : open.error();
  });
  if (code_of(bad) == errc::timeout && own_.record.is_moving())
    return fail(errc::timeout, text_of(bad) + advice_without_quorum(own_));
  return bad;
}

status machine_start::announce_move(const cluster_access& admin) {
  auto bad = await("master", [&] {
    return provide_agent_certificate();
  });
  // The master will lead for a moment, so the others must reach this machine.
  bad = bad ? bad : launch("agent");
  bad = bad ? bad : await_agent();
  if (bad)
    return bad;
  uint32_t former_leader = 0;
  bad = await("master", [&] {
    return move_master(admin, own_, former_leader);
  });
  if (bad)
    return bad;
  return await("master", [&] {
    return move_name_servers(admin, own_);
  });
}

status machine_start::ask_for_membership(const cluster_access& admin) {
  auto list = admin.masters();
  if (!list)
    return list.error();
  auto pending = fail(errc::timeout, "it has not caught up with the leader; "
                                     "see `agora masters`");
  auto address = to_string(own_.master_address());
  auto uid = own_.record.is_moving() ? own_master_uid(system_, admin, own_)
                                     : std::string{};
  if (!uid)
    return uid.error();
  uint32_t number = 1;
  for (const auto& member : list->masters()) {
    if (uid->empty() ? member.address() == address : member.uid() == *uid) {
      own_.is_member = true;
      own_.record.master_id = std::to_string(member.number());
      return member.learner() || !member.connected() ? pending : status{};
    }
    number = std::max(number, member.number() + 1);
  }
  if (own_.record.stage == setup_stage::ready)
    return fail(errc::launch_failed,
                "the cluster has removed this master; run `agorad "
                "leave`, and join again");
  // A server that joins at the same time may take the number first.
  if (auto id = std::to_string(number);
      id != own_.node("master").values.at("id")) {
    auto bad = own_.plan({{"master", {{"id", id}}}});
    bad = bad ? bad : own_.write_settings();
    bad = bad ? bad : runner_.restart(own_.node("master"));
    return bad ? bad : pending;
  }
  session::ToolRequest request;
  auto& added = *request.mutable_change_masters()->mutable_add();
  added.set_number(number);
  added.set_address(address);
  say("Waiting until the leader reaches " + address);
  auto bad = admin.change(request);
  if (code_of(bad) == errc::invalid_config
      || code_of(bad) == errc::version_mismatch)
    return fail(errc::launch_failed, text_of(bad));
  if (code_of(bad) == errc::unreachable || code_of(bad) == errc::timeout)
    return fail(errc::unreachable, "the leader does not reach " + address
                                     + "; open that port in the firewall");
  return bad ? bad : pending;
}

status machine_start::provide_agent_certificate() {
  if (access_as_agent(system_, own_))
    return {};
  auto joiner = access_by_key(system_, own_, Principal::JOIN_AGENT);
  auto given = joiner ? enroll_agent(*joiner, own_) : joiner.error();
  if (auto bad = given ? store_enrollment(own_, *given) : given.error())
    return bad;
  return launched_.contains("agent") ? runner_.restart(own_.node("agent"))
                                     : status{};
}

status machine_start::provide_token(const cluster_access& admin,
                                    const std::string& kind,
                                    Principal::Level level) {
  const auto& node = own_.node(kind);
  const auto& file = node.values.at("token-file");
  if (auto bad = revoke_former_tokens(admin, own_, kind))
    return bad;
  if (auto stored = read_private_file(file)) {
    session::ToolRequest request;
    request.mutable_check_token()->set_token(std::string{trim_blanks(*stored)});
    if (auto bad = admin.change(request); !is_access_refusal(bad))
      return bad ? bad : write_for_group(node, file, *stored);
  }
  // An interrupted run may have created one, and not stored it.
  auto name = token_name(kind, own_);
  if (auto bad = admin.revoke_named(name))
    return bad;
  auto token = admin.create_token(level, name);
  if (auto bad
      = token ? write_for_group(node, file, *token + "\n") : token.error())
    return bad;
  return launched_.contains(kind) ? runner_.restart(node) : status{};
}

status machine_start::await_agent() {
  auto cluster = access_as_agent(system_, own_);
  if (!cluster)
    return cluster.error();
  // Only a connected agent gets this forecast.
  session::ToolRequest request;
  request.mutable_leave_cluster();
  request.set_dry_run(true);
  auto is_first_server = own_.record.joined_ca.empty();
  auto bad = await("agent", [&] {
    if (auto failed = cluster->change(request);
        failed || (is_first_server && !own_.record.is_moving()))
      return failed;
    auto failed = check_certificate_has_moved(own_);
    return failed ? failed : check_dial_back(*cluster);
  });
  if (code_of(bad) == errc::timeout && !own_.record.is_server
      && own_.record.stage == setup_stage::ready)
    return fail(errc::timeout,
                text_of(bad)
                  + "; if the servers have new addresses, take a new token");
  return bad;
}

status machine_start::check_dial_back(const cluster_access& cluster) {
  auto bad = ask_for_dial_back(cluster, own_);
  if (code_of(bad) != errc::unreachable)
    return bad;
  auto now = std::chrono::steady_clock::now();
  if (!unreached_since_)
    unreached_since_ = now;
  if (now < *unreached_since_ + dial_back_timeout)
    return bad;
  auto port = own_.node("agent").reached_at(own_.record.address).port;
  return fail(errc::launch_failed,
              text_of(bad) + "; open TCP port " + std::to_string(port)
                + " for the cluster's machines, or give an --address that they "
                  "reach");
}

status machine_start::await_answer(const std::string& kind,
                                   const std::string& path) {
  // Discovery faces the public, and must not see an administrator's token.
  auto viewer = access_by_key(system_, own_, Principal::VIEWER);
  if (!viewer)
    return viewer.error();
  return await(kind, [&] {
    return probe(*viewer, kind, path);
  });
}

status machine_start::probe(const cluster_access& viewer,
                            const std::string& kind,
                            const std::string& path) const {
  auto url = "https://"
             + to_string(own_.node(kind).reached_at(own_.record.address))
             + path;
  http_client_options options;
  options.timeout = probe_timeout;
  options.ca = viewer.credentials().tls->material().ca;
  options.token = viewer.credentials().token;
  auto answer = http_exchange({"GET", url, {}, {}, {}}, options);
  if (!answer || answer->status == 200)
    return status_of(answer);
  return fail(errc::unreachable, std::string{trim_blanks(answer->body)});
}

status machine_start::launch(const std::string& kind) {
  if (!launched_.insert(kind).second)
    return {};
  const auto& node = own_.node(kind);
  if (own_.record.stage == setup_stage::ready && node.changes.empty()
      && !own_.record.is_moving())
    return runner_.start(node);
  say("Starting " + kind);
  return runner_.restart(node);
}

status machine_start::await(const std::string& kind,
                            const std::function<status()>& attempt) {
  auto bad = retry(node_timeout, attempt, [&] {
    return runner_.check_running(own_.node(kind));
  });
  if (!bad || code_of(bad) == errc::launch_failed)
    return bad;
  return fail(errc::timeout,
              "the " + kind + " node is not ready: " + text_of(bad));
}

} // namespace agora::setup
