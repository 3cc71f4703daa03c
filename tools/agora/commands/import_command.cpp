// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/import_command.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/projects/compose/translation/compose_translation.hpp"
#include "runtime/base/utf8.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/commands/compose/config_command.hpp"
#include "tools/agora/import/crontab_import.hpp"
#include "tools/agora/import/job_import.hpp"
#include "tools/agora/import/marathon_import.hpp"
#include "tools/agora/import/mesos_import.hpp"
#include "tools/agora/import/network_import.hpp"
#include "tools/agora/site/site_reader.hpp"

#include <filesystem>
#include <memory>

namespace agora {

namespace {

struct import_settings {
  import_source marathon{"--marathon"};
  import_source mesos{"--mesos"};
  import_source metronome{"--metronome"};
  import_source chronos{.flag = "--chronos", .takes_yaml = true};
  crontab_sources crontabs;
  compose::model_options project;
  source_options options;
  std::string directory;
};

status check_import_settings(const import_settings& what) {
  auto lacks_others
    = what.marathon.places.empty() && what.mesos.places.empty()
      && what.metronome.places.empty() && what.chronos.places.empty()
      && what.crontabs.user_files.empty() && what.crontabs.system_files.empty();
  if (what.directory.empty() || lacks_others == what.project.files.empty())
    return fail(errc::invalid_config,
                "import needs --out, and --marathon or --mesos, or for jobs "
                "--metronome, --chronos, --crontab or --system-crontab; "
                "or --compose alone");
  // The files of an earlier import hold decisions that people have made.
  std::error_code missing;
  for (const auto& entry :
       std::filesystem::directory_iterator{what.directory, missing})
    if (!entry.path().filename().string().starts_with('.'))
      return fail(errc::conflict,
                  what.directory
                    + " is not empty; import into a new directory");
  return {};
}

/// The commands that give a cluster the secrets, whose values no site has.
std::vector<std::string> secret_commands_for(const compose::translation& site,
                                             const std::string& tenant) {
  std::vector<std::string> lines;
  for (const auto& secret : site.secrets) {
    auto set = "agora secret set " + secret.name
               + (tenant.empty() ? "" : " --tenant " + tenant);
    lines.push_back(secret.file.empty()
                      ? "printf %s \"$" + secret.variable + "\" | " + set
                      : set + " <'" + secret.file + "'");
  }
  return lines;
}

tool_exit import_compose(const tool_settings& tool, const import_settings& what,
                         const std::string& tenant) {
  auto project = read_project(what.project);
  if (!project)
    return report(project.error());
  compose::translation_options options;
  options.tenant = tenant;
  options.has_memory_quota = !tenant.empty();
  auto site = compose::translate(*project, options);
  for (const auto& build : site.builds)
    site.findings.push_back(
      {project->place_of({"services", build.service, "build"}),
       "services." + build.service + ".build", "import builds no image",
       "push it and set image, or use `agora up`", build.image.empty()});
  auto secrets = secret_commands_for(site, tenant);
  auto text = compose::findings_text(site.findings);
  auto bad
    = fail(errc::invalid_argument, "nothing is written until you decide");
  if (!site.needs_decision()) {
    // As a whole site, it would let --prune delete every other project.
    auto files = render_site(site.objects, tenant);
    files.erase(site_marker);
    bad = write_site(what.directory, files, false);
  }
  if (!bad) {
    text += "To run it:\n";
    for (const auto& line : secrets)
      text += "  " + printable(line) + "\n";
    text += "  agora apply " + printable(what.directory) + " --wait\n";
  }
  auto printed
    = tool.json()
        ? print_json(json_object{{"findings", findings_json(site.findings)},
                                 {"secrets", to_json_array(secrets)}})
        : print_text(text);
  return bad ? report(bad) : printed;
}

tool_exit import_site(const tool_settings& tool, const import_settings& what) {
  import_report found;
  found.tenant = service::resolve_id(tool.tenant).value_or("/").substr(1);
  if (found.tenant.empty() && !tool.tenant.empty())
    return report(fail(errc::invalid_config,
                       "--tenant must be a path, such as search/ranking"));
  input_budget budget;
  auto add = [&](const import_source& source,
                 const std::vector<source_route>& routes, auto convert) {
    if (source.places.empty())
      return status{};
    auto answers
      = read_source(source, what.options, routes, found.notes, budget);
    return answers ? convert(*answers, found) : answers.error();
  };
  if (auto bad = check_import_settings(what))
    return report(bad);
  if (!what.project.files.empty())
    return import_compose(tool, what, found.tenant);
  if (auto bad = add(what.marathon, marathon_routes(), import_marathon))
    return report(bad);
  if (auto bad = add(what.mesos, mesos_routes(), import_mesos))
    return report(bad);
  if (auto bad
      = add(what.metronome, metronome_source_routes(), import_metronome))
    return report(bad);
  if (auto bad = add(what.chronos, chronos_source_routes(), import_chronos))
    return report(bad);
  if (auto bad = import_crontabs(what.crontabs, found, budget))
    return report(bad);
  adapt_dcos_networking(found);
  review_job_graph(found);
  if (auto bad = write_site(what.directory, render_import(found), false))
    return report(bad);
  auto printed = tool.json() ? print_json(import_report_json(found))
                             : print_text(import_report_text(found));
  auto incomplete = check_import_complete(found);
  return incomplete ? report(incomplete) : printed;
}

} // namespace

void add_import_command(command& line, const tool_settings& tool) {
  auto what = std::make_shared<import_settings>();
  auto& cmd = line.subcommand(
    "import", "Reads Marathon, Mesos, Metronome, Chronos, crontabs or "
              "Compose, and writes files for 'agora apply'.");
  cmd.flags_only();
  for (auto* source :
       {&what->marathon, &what->mesos, &what->metronome, &what->chronos}) {
    cmd.repeated(source->flag, source->places, "URL|FILE",
                 "its URL, or a saved answer");
    cmd.option(source->flag + "-auth-file", source->auth_file,
               "file with a token of DC/OS, or USER:PASSWORD, for that URL");
  }
  cmd.repeated("--crontab", what->crontabs.user_files, "FILE",
               "a user's crontab");
  cmd.repeated("--system-crontab", what->crontabs.system_files, "FILE",
               "a crontab whose lines name a user, as in /etc/cron.d");
  cmd.option("--crontab-timezone", what->crontabs.timezone,
             "the zone of the crontabs' machine; UTC by default");
  cmd.repeated("--compose", what->project.files, "FILE",
               "a Compose file; later ones override earlier ones");
  cmd.option("--out", what->directory, "a new or empty directory");
  cmd.option("--source-ca-file", what->options.ca_file,
             "the CA of the sources, in place of the system's");
  cmd.option("--source-timeout", what->options.timeout,
             "for each of their answers");
  cmd.on_run([&tool, what] {
    return static_cast<int>(import_site(tool, *what));
  });
}

} // namespace agora
