// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/project_remover.hpp"
#include "tools/agora/commands/compose/project_source.hpp"
#include "tools/agora/commands/compose/release_client.hpp"

namespace agora::compose {

namespace {

status run_down(const project_remover& remover) {
  auto plan = remover.show_plan();
  if (!plan)
    return plan.error();
  if (remover.project.settings.dry_run)
    return remover.print_outcome(*plan);
  if (!remover.deleted.empty())
    if (auto refused = check_confirmed(remover.project.cluster.tool,
                                       "Delete the data of "
                                         + join_words(remover.deleted, ", ")
                                         + ", for good?"))
      return refused;
  auto failed = remover.remove(*plan);
  return failed ? failed : remover.print_outcome(*plan);
}

} // namespace

status take_down(const tool_settings& tool, const app_settings& app,
                 const project_flags& flags) {
  auto name = flags.project.project_name;
  std::optional<model> source;
  if (name.empty() || !flags.project.files.empty()) {
    auto read = read_source(tool, app, flags);
    if (!read)
      return fail(code_of(read.error()),
                  text_of(read.error())
                    + "; `agora down -p NAME` needs no file");
    source = std::move(*read);
    name = source->project["name"].text();
  }
  deployed_project project{tool, app, name};
  if (auto failed = project.load())
    return failed;
  // These rules make the most binds volumes, so that all are known and spared.
  project.options.docker_rules = true;
  project_remover remover{project};
  remover.choose_objects();
  remover.choose_volumes(flags.volumes, source);
  auto failed = run_down(remover);
  // Without its data, no release is worth returning to.
  return failed || !flags.volumes || app.dry_run
           ? failed
           : release_client{project.cluster.scheduler(project.listing.tenant),
                            project.group}
               .forget();
}

} // namespace agora::compose
