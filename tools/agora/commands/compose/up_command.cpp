// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/served_ports.hpp"
#include "actors/projects/compose/translation/drafts.hpp"
#include "actors/projects/compose/translation/settings_planner.hpp"
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora/commands/compose/bind_sender.hpp"
#include "tools/agora/commands/compose/cluster_builder.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/project_builds.hpp"
#include "tools/agora/commands/compose/project_source.hpp"
#include "tools/agora/commands/compose/published_ports.hpp"
#include "tools/agora/commands/compose/release_watch.hpp"

#include <algorithm>
#include <array>
#include <unistd.h>

namespace agora::compose {

namespace {

/// The same for each `up` of one user in one folder of one computer.
std::string folder_identity(const std::string& folder) {
  constexpr size_t identity_bytes = 4;
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  auto machine = read_text_file("/etc/machine-id", host.size());
  return encode_hex(sha256_of(join_words({machine ? *machine : "", host.data(),
                                          std::to_string(::getuid()), folder}))
                      .substr(0, identity_bytes));
}

/// The settings of an uploaded repository could make git run anything.
void add_commit(ProjectRequest& request, const model& source,
                const project_flags& flags) {
  const auto& given = flags.release;
  request.set_message(valid_utf8(given.message));
  request.mutable_history()->Add(given.history.begin(), given.history.end());
  if (given.commit)
    request.set_commit(valid_utf8(*given.commit));
  if (given.commit || !given.images_from.empty() || !flags.upload.empty()
      || request.dry_run())
    return;
  request.set_commit(
    ask_git(source.directory,
            {"describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"}));
  if (given.message.empty() && !request.commit().empty())
    request.set_message(valid_utf8(ask_git(
      source.directory, {"log", "-1", "--no-show-signature", "--format=%s"})));
}

void add_up_flags(ProjectRequest& request, const model& source,
                  const project_flags& flags) {
  request.set_build(flags.build);
  request.set_remove_orphans(flags.remove_orphans);
  if (flags.docker_rules)
    request.set_docker_rules(*flags.docker_rules);
  request.set_registry(flags.registry);
  request.set_images_from(flags.release.images_from);
  request.set_rolls_back(flags.release.rolls_back);
  const auto& overrides = flags.project.overrides;
  request.mutable_overrides()->Add(overrides.begin(), overrides.end());
  request.set_source(to_json(source_to_keep(source)));
  if (flags.upload.empty())
    request.set_folder(folder_identity(source.directory));
  add_commit(request, source, flags);
}

/// Answers the leader's questions from the project's files.
struct project_files {
  project_sender& project;
  const model& read;
  const project_flags& flags;
  /// With its domains and ports.
  model source = {};
  translation site = {};
  /// By the id of a service whose image is known.
  exposed_ports exposed = {};

  result<serving_wishes> wishes_for(const Question::Translate& asked) {
    serving_wishes wishes{flags.domains,
                          flags.ports,
                          {asked.domains().begin(), asked.domains().end()}};
    wishes.is_https_only = uses_tls();
    translator::project_draft names{read, project.options};
    names.out.group = project.group;
    for (const auto& [name, service] : read.project["services"].members()) {
      auto id = names.id_of_service(name);
      auto& facts = wishes.facts[name];
      if (asked.ports().contains(id))
        facts.deployed = asked.ports().at(id);
      facts.was_flagged = std::ranges::count(asked.flagged_ports(), id) > 0;
      if (project.options.awaits_image_volumes || project.settings.dry_run
          || service["build"].is_null())
        continue;
      if (!exposed.contains(id) && asked.images().contains(id)
          && is_built_image(asked.images().at(id))) {
        auto ports = ports_of_kept_image(project, id, asked.images().at(id));
        if (!ports)
          return ports.error();
        exposed[id] = std::move(*ports);
      }
      facts.is_pulled = !exposed.contains(id);
      if (!facts.is_pulled)
        facts.exposed = exposed.at(id);
    }
    return wishes;
  }

  status translate_for(const Question::Translate& asked, Answer& given) {
    source = read;
    auto wishes = wishes_for(asked);
    auto awaits_ports
      = wishes ? apply_serving_wishes(source, *wishes) : wishes.error();
    if (!awaits_ports)
      return awaits_ports.error();
    site = translate(source, project.options);
    auto bad = site.needs_decision() ? status{} : check_sync_flags(site, flags);
    if (!bad && !site.needs_decision())
      bad = size_new_binds(site, project.options);
    *given.mutable_translation() = encode_translation(source, site);
    given.mutable_translation()->set_awaits_ports(*awaits_ports);
    return bad;
  }

  status answer(const Question& question, Answer& given) {
    if (question.has_translate())
      return translate_for(question.translate(), given);
    if (question.has_build())
      return build_images(project, source, site, flags, question.build(), given,
                          exposed);
    for (const auto& service : question.send_binds().services())
      if (auto failed = send_binds(project, site, flags, service, given))
        return fail(code_of(failed),
                    text_of(failed)
                      + "; services restart only once all binds are sent");
    return {};
  }
};

status print_up_outcome(const project_sender& project, const Outcome& outcome) {
  const auto& app = project.settings;
  auto ports = outcome.published().empty() || app.dry_run
                 ? json_array{}
                 : published_ports(project, outcome);
  if (project.cluster.tool.json()) {
    auto plan = project.plan.value_or(Plan{});
    plan.mutable_new_secrets()->MergeFrom(plan.changed_secrets());
    return write_json(json_object{
      {"group", project.group},
      {"changes", changes_of(project.plan)},
      {"unchanged", plan.unchanged()},
      {"findings", findings_json(decode_findings(outcome.findings()))},
      {"release", outcome.release()},
      {"secrets", to_json_array(plan.new_secrets())},
      {"ports", ports}});
  }
  if (!app.dry_run)
    return write_output(outcome_view(project, outcome)
                        + ports_view(ports, app.wait));
  return write_output(
    std::string{outcome.skips_builds()
                  ? "a dry run sees no change in the sources of an image\n"
                  : ""}
    + (outcome.skips_binds()
         ? "a dry run does not compare binds with their volumes\n"
         : "")
    + (app.pull ? "a dry run does not see which jobs get a new image\n" : ""));
}

} // namespace

status bring_up(const tool_settings& tool, const app_settings& app,
                const project_flags& flags) {
  if (auto bad = check_build_flags(flags, app))
    return bad;
  auto source = read_source(tool, app, flags);
  if (!source)
    return source.error();
  if (source->project["services"].members().empty())
    return fail(errc::invalid_argument,
                "the project has no active service; see --profile");
  if (auto refused = check_stored_variables(*source, flags))
    return refused;
  warn_of_unused_variables(*source);
  project_sender project{tool, app, ProjectRequest::UP,
                         source->project["name"].text()};
  project.id = flags.request;
  add_up_flags(project.request, *source, flags);
  project_files files{project, *source, flags};
  auto outcome = project.send(std::bind_front(&project_files::answer, &files));
  if (!outcome)
    return outcome.error();
  auto failed = app.dry_run ? status{} : follow_outcome(project, *outcome);
  return failed ? failed : print_up_outcome(project, *outcome);
}

} // namespace agora::compose
