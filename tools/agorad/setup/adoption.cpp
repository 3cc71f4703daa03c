// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/adoption.hpp"

#include "runtime/base/words.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/setup/address_change.hpp"
#include "tools/agorad/setup/enrollment.hpp"
#include "tools/agorad/setup/prerequisites.hpp"

#include "agora/network/requests.pb.h"

#include <spdlog/fmt/fmt.h>

namespace agora::setup {

namespace {

/// If all servers have moved, its own master is the only one that a node finds.
status name_own_master(setup_request& request) {
  auto& own = request.own;
  for (const auto& node : own.nodes)
    if (auto named = parse_addresses(node.values.at("master"));
        named && std::ranges::count(*named, own.master_address()) == 0) {
      named->push_back(own.master_address());
      request.overrides[node.kind]["master"] = address_list(*named);
    }
  return own.plan(request.overrides);
}

status transfer_leadership(const cluster_access& admin, uint32_t to) {
  session::ToolRequest request;
  request.mutable_change_masters()->mutable_transfer()->set_to(to);
  return admin.change(request);
}

} // namespace

status plan_address(setup_request& request) {
  auto& own = request.own;
  auto is_named = !request.settings.address.empty();
  if (is_named || check_own_address(own.record.address)) {
    auto address = find_address(request);
    if (auto bad = address ? check_own_address(*address) : address.error())
      return bad;
    if (*address != own.record.address) {
      if (auto bad
          = check_address_change(own.record.address, *address, is_named))
        return bad;
      own.record = with_address(own.record, *address);
    }
  }
  if (auto bad = own.plan(request.overrides); bad || !own.record.is_moving())
    return bad;
  say(fmt::format("{} the address {} in place of {}",
                  request.settings.dry_run ? "Would adopt" : "Adopting",
                  own.record.address,
                  join_words(own.record.former_addresses, ", ")));
  return own.record.is_server ? name_own_master(request) : status{};
}

status follow_token(caf::actor_system& system, setup_request& request) {
  auto& own = request.own;
  // A member's own master tells its nodes where the others are.
  if (!request.token || request.is_new
      || (own.record.is_server && own.record.stage == setup_stage::ready))
    return {};
  auto known = own;
  known.record.masters.clear();
  known.record.masters = known_addresses(known);
  auto is_known = [&](const node_address& master) {
    return std::ranges::count(known.record.masters, master) > 0;
  };
  if (std::ranges::all_of(own.record.masters, is_known)
      || !check_join_token(system, known, *request.token))
    return {};
  if (auto bad = check_join_token(system, own, *request.token)) {
    say("Note: this machine keeps its list of servers: " + text_of(bad));
    return {};
  }
  auto masters = address_list(own.record.masters);
  say("The servers are now at " + masters);
  for (const auto& node : own.nodes)
    request.overrides[node.kind]["master"] = masters;
  // If this run is interrupted, the next one must still restart the nodes.
  own.record.stage = setup_stage::starting;
  return own.plan(request.overrides);
}

status stop_tasks(const machine& own) {
  const auto& agent = own.node("agent");
  if (!is_present(agent.work_dir() / "security/node.pem"))
    return {};
  return status_of(
    run_program({own_program("agorad"), "stop-tasks", "--config", agent.file}));
}

status stop_tasks_of_former_address(const machine& own, node_runner& runner) {
  const auto& agent = own.node("agent");
  // Without changes, an interrupted run has stopped them already.
  if (!own.record.is_moving() || agent.changes.empty())
    return {};
  say("Stopping this machine's tasks; they start again with the new address");
  if (auto bad = runner.stop(agent))
    return bad;
  if (auto bad = stop_tasks(own))
    say("Warning: restart the apps that still run here: " + text_of(bad));
  return {};
}

status check_certificate_has_moved(const machine& own) {
  const auto& agent = own.node("agent");
  auto text = read_private_file(agent.work_dir() / "security/node.pem");
  auto terms = text ? read_certificate(*text) : text.error();
  // The operator renews a certificate of the site's own CA.
  if (!terms || agent.values.contains("tls-cert")
      || std::ranges::count(terms->hosts, own.record.address) > 0
      || std::ranges::find_first_of(terms->hosts, own.record.former_addresses)
           == terms->hosts.end())
    return {};
  return fail(errc::timeout, "its certificate still has the old address");
}

result<std::string> own_master_uid(caf::actor_system& system,
                                   const cluster_access& admin,
                                   const machine& own) {
  const cluster_access master{
    system,
    {own.master_address()},
    std::make_shared<const client_credentials>(admin.credentials())};
  session::ToolRequest request;
  request.mutable_get_log_status();
  auto answer = master.ask(request);
  if (!answer)
    return answer.error();
  return answer->log_status().uid();
}

status move_master(const cluster_access& admin, const machine& own,
                   uint32_t& former_leader) {
  auto list = admin.masters();
  if (!list)
    return list.error();
  auto pending = fail(errc::timeout, "the cluster still has its old address; "
                                     "see `agora masters`");
  auto self = std::ranges::find_if(list->masters(), [&](const auto& member) {
    return std::to_string(member.number()) == own.record.master_id;
  });
  if (self == list->masters().end() || list->changing())
    return pending;
  if (self->address() == to_string(own.master_address())) {
    // Another server that has moved can reach only those that have not.
    if (former_leader != 0)
      static_cast<void>(transfer_leadership(admin, former_leader));
    return {};
  }
  // A master logs its own address when it leads.
  if (list->leader() == self->number())
    return pending;
  former_leader = list->leader();
  auto bad = transfer_leadership(admin, self->number());
  return bad ? bad : pending;
}

status move_name_servers(const cluster_access& admin, const machine& own) {
  session::ToolRequest request;
  request.set_get_network("");
  auto answer = admin.ask(request);
  if (!answer)
    return answer.error();
  network::Overview seen;
  seen.ParseFromString(answer->network());
  const auto& before = seen.settings().mesos_dns();
  network::Configure change;
  for (const auto& server : before) {
    auto address = parse_address(server);
    change.mutable_settings()->add_mesos_dns(
      address ? to_string(moved_address(*address, own.record)) : server);
  }
  if (std::ranges::equal(before, change.settings().mesos_dns()))
    return {};
  request.set_set_network(change.SerializeAsString());
  return admin.change(request);
}

status revoke_former_tokens(const cluster_access& admin, const machine& own,
                            const std::string& holder) {
  for (const auto& address : own.record.former_addresses) {
    auto list = admin.masters();
    if (!list)
      return list.error();
    // A server that has taken the address since has tokens of the same names.
    auto is_taken = std::ranges::any_of(list->masters(), [&](const auto& one) {
      auto at = parse_address(one.address());
      return at && at->host == address;
    });
    auto former = own;
    former.record.address = address;
    if (auto bad
        = is_taken ? status{} : admin.revoke_named(token_name(holder, former)))
      return bad;
  }
  return {};
}

std::string advice_without_quorum(const machine& own) {
  const auto& master = own.node("master");
  return fmt::format(
    "; if most servers have new addresses, they cannot find each other: add a "
    "line `peers = {}={},NUMBER=ADDRESS:PORT,...` with all servers and their "
    "`id` to {} on each, and run their commands at the same time",
    master.values.at("id"), to_string(own.master_address()),
    master.file.string());
}

void finish_adoption(machine& own) {
  if (own.record.is_server && own.record.is_moving())
    say("Note: update your domains' DNS records. If no server has kept its "
        "address, repeat `agorad join` on each worker with a token of `agora "
        "token create --join worker`, and `agora login` on other computers.");
  own.record.former_addresses.clear();
}

} // namespace agora::setup
