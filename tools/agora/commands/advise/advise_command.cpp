// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/advise/advise_command.hpp"

#include "actors/planning/cluster_access.hpp"
#include "runtime/base/words.hpp"
#include "runtime/history_report/typed_time.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/client/planning_client.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/advise/advice_view.hpp"

#include <iostream>

namespace agora {

namespace {

struct advise_flags {
  std::string since;
  uint32_t min_days = 7;
  bool apply = false;
};

tool_exit print_advice(const tool_settings& tool,
                       const planning::Advice& rows) {
  if (tool.json())
    return print_json(
      json_object{{"advice", to_json_array(rows.advice(), advice_as_json)}});
  return print_text(advice_view(rows, style_of(tool).colour));
}

tool_exit apply_advice(const tool_settings& tool, const app_settings& app,
                       const planning::Advice& rows) {
  auto id = *planning::absolute_id(app.id);
  if (rows.advice_size() != 1 || rows.advice(0).id() != id
      || rows.advice(0).kind() != "app")
    return report(
      fail(errc::invalid_config,
           "--apply needs the id of one app, not of a group or a job"));
  const auto& row = rows.advice(0);
  json_value size = json_object{};
  if (row.advised().cpus() != row.reserved().cpus())
    size.set("cpus", row.advised().cpus());
  if (row.advised().mem() != row.reserved().mem())
    size.set("mem", row.advised().mem());
  if (size.members().empty() && !row.enough_data())
    return report(fail(
      errc::conflict,
      id + ": " + join_words({row.notes().begin(), row.notes().end()}, "; ")
        + "; --min-days accepts fewer"));
  if (size.members().empty()) {
    std::cerr << "nothing to change\n";
    return print_advice(tool, rows);
  }
  services_client api{tool, app.services};
  auto path = "/agora/size" + percent_encode(id);
  std::cerr << advice_view(rows, false)
            << "If the app has a file, set this there too: " << to_json(size)
            << "\nIn a Compose file: cpus and memory of "
               "deploy.resources.reservations\n";
  return send_change(api, tool, app, "PUT", path, size);
}

tool_exit advise_sizes(const tool_settings& tool, const app_settings& app,
                       const advise_flags& flags) {
  if (!flags.apply
      && (app.wait || app.force || app.dry_run || app.rollback_after))
    return report(
      fail(errc::invalid_config, "the flags of a deployment need --apply"));
  cluster_client masters{tool.masters, tool.timeout};
  auto scheduler = name_scheduler(tool, masters, app.services);
  if (!scheduler)
    return report(scheduler.error());
  planning::AdviceRequest asked;
  asked.set_id(app.id);
  asked.set_since(flags.since);
  asked.set_time_zone(history::local_zone_name());
  asked.set_min_days(flags.min_days);
  asked.set_tenant(scheduler->tenant);
  asked.set_services(scheduler->services);
  planning::Advice rows;
  if (auto bad = plan_at_leader(tool, masters, {"advice", asked}, rows))
    return report(bad);
  return flags.apply ? apply_advice(tool, app, rows) : print_advice(tool, rows);
}

} // namespace

void add_advise_command(command& line, const tool_settings& tool,
                        app_settings& app) {
  auto flags = std::make_shared<advise_flags>();
  auto& cmd = line.subcommand("advise",
                              "Advises cpus and memory from the measured use.");
  cmd.flags_only();
  cmd.argument("ID", app.id, "an app, a job or a group; by default all", false);
  cmd.option("--since", flags->since,
             "the start of the period; by default 14d");
  cmd.option("--min-days", flags->min_days,
             "on how many days the use must have been measured");
  cmd.flag("--apply", flags->apply,
           "deploy one app's size; a memory kill undoes a smaller one");
  add_change_flags(cmd, app).on_run([&tool, &app, flags] {
    return static_cast<int>(advise_sizes(tool, app, *flags));
  });
}

} // namespace agora
