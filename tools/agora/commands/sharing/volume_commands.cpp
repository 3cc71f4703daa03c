// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_codec.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/observer.hpp"
#include "tools/agora/commands/sharing/sharing_commands.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/commands/volume/volume_transfers.hpp"
#include "tools/agora/output/human.hpp"

#include "agora/volume/external_requests.pb.h"

namespace agora {

namespace {

/// Empty without a leader.
volume::ExternalVolumeList external_volumes_on(cluster_client& masters,
                                               const std::string& agent) {
  session::ToolRequest request;
  request.set_get_external_volumes("");
  volume::ExternalVolumeList all;
  volume::ExternalVolumeList found;
  if (auto answer = masters.ask(request))
    all.ParseFromString(answer->external_volumes());
  for (const auto& one : all.volumes())
    if (agent.empty() || std::ranges::count(one.agent_ids(), agent) > 0)
      *found.add_volumes() = one;
  return found;
}

std::string external_volume_table(const volume::ExternalVolumeList& list,
                                  bool colour) {
  auto joined = [](const auto& words) {
    return words.empty() ? "-" : join_words({words.begin(), words.end()}, ", ");
  };
  table rows{{{"EXTERNAL"},
              {"ROLE"},
              {"DRIVER"},
              {"SIZE", true},
              {"HOST"},
              {"USED BY"},
              {"STATE"}}};
  for (const auto& one : list.volumes())
    rows.add(
      {one.name().empty() ? one.id() : one.name(), one.role(), one.driver(),
       one.bytes() > 0 ? human_mib(static_cast<double>(one.bytes() >> 20U))
                       : "-",
       joined(one.hostnames()), joined(one.users()),
       one.state() + (one.problem().empty() ? "" : ": " + one.problem())});
  return rows.empty() ? "" : "\n" + rows.render(colour);
}

tool_exit cancel_move(const tool_settings& tool, cluster_client& masters,
                      const planning::MoveRequest& asked) {
  auto open = find_open_move(access_of(tool, masters), asked);
  if (auto bad = open ? cancel_transfer(masters, open->id()) : open.error())
    return report(bad);
  return tool.json()
           ? print_json(*open)
           : print_text(printable(volumes_text(*open)) + " stays as it was\n");
}

} // namespace

tool_exit show_volumes(const tool_settings& tool,
                       const sharing_settings& what) {
  auto masters = observer(tool);
  session::ToolRequest request;
  auto& query = *request.mutable_get_volumes();
  if (!what.agent.empty()) {
    auto agent = find_agent(masters, what.agent);
    if (!agent)
      return report(agent.error());
    *query.mutable_agent_id() = agent->info().id();
  }
  auto local = masters.ask(request);
  if (!local)
    return report(local.error());
  auto external = external_volumes_on(masters, query.agent_id().value());
  auto style = style_of(tool);
  if (!tool.json())
    return observed(
      masters, print_text(view_of(local->volumes(), style)
                          + external_volume_table(external, style.colour)));
  // One object has both lists. A json_value would round their large numbers.
  auto text = to_json_answer(local->volumes());
  if (!external.volumes().empty()) {
    auto more = to_json_answer(external);
    text.resize(text.rfind(']') + 1);
    text += ",\n    \"external\": " + more.substr(more.find('['));
  }
  return observed(masters, print_text(printable_json(text) + "\n"));
}

tool_exit move_volume(const tool_settings& tool, const sharing_settings& what) {
  if (what.cancel && (what.dry_run || !what.agent.empty()))
    return report(
      fail(errc::invalid_config, "--cancel takes neither --to nor --dry-run"));
  cluster_client masters{tool.masters, tool.timeout};
  planning::MoveRequest asked;
  asked.set_volume(what.volume);
  asked.set_role(what.role);
  asked.set_tenant(tool.tenant);
  if (what.cancel)
    return cancel_move(tool, masters, asked);
  asked.set_to(what.agent);
  asked.set_dry_run(what.dry_run);
  auto moves = start_moves(tool, masters, asked);
  if (!moves || moves->transfers().empty())
    return report(moves ? fail(errc::malformed_message,
                               "the master has started no transfer")
                        : moves.error());
  auto* started = moves->mutable_transfers(0)->mutable_transfer();
  if (!what.dry_run)
    if (auto bad = await_transfer(tool, masters, started->id()))
      return report(bad);
  started->clear_phase();
  return tool.json() ? print_json(*started)
                     : print_text((what.dry_run ? "would move " : "moved ")
                                  + printable(volumes_text(*started))
                                  + " to agent " + started->target() + "\n");
}

} // namespace agora
