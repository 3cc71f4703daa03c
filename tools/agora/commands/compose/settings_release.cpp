// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/settings_release.hpp"

#include "actors/projects/compose/translation/settings_planner.hpp"
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/compose/project_source.hpp"
#include "tools/agora/commands/compose/release_watch.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

namespace agora::compose {

namespace {

Translation translate_kept(const model& source,
                           const translation_options& options) {
  auto site = translate(source, options);
  auto sent = encode_translation(source, site);
  // This computer's files are not those of the release.
  sent.clear_secrets();
  return sent;
}

status not_released(const status& why) {
  return fail(code_of(why),
              text_of(why)
                + ". The settings are stored, and `agora up` releases them");
}

} // namespace

status release_settings(const tool_settings& tool, const app_settings& app,
                        release_client releases, release_flags flags,
                        const std::set<std::string>& named) {
  auto latest = releases.source();
  auto stored = latest ? stored_variables(releases) : latest.error();
  if (!stored)
    return not_released(stored.error());
  const auto& kept = (*latest)["source"];
  if (kept.is_null())
    return not_released(
      fail(errc::conflict, "the latest release has not kept its files"));
  auto renewed = changed_variables(stored_in_source(kept), *stored);
  renewed.insert(named.begin(), named.end());
  auto old_source = read_kept_source(kept, stored_in_source(kept), {});
  auto source = old_source ? read_kept_source(kept, *stored, renewed)
                           : old_source.error();
  if (!source)
    return not_released(source.error());
  // That .env may be a laptop's, and only `up` can tell.
  for (const auto& name : source->uses.of_env_file)
    if (!old_source->uses.of_env_file.contains(name))
      return not_released(
        fail(errc::conflict, name + " would get its value from .env"));
  print_site_messages("warning: ", source->warnings);
  warn_of_unused_variables(*source);
  if (auto bad = check_needs_no_files(*old_source, *source))
    return not_released(bad);
  if (flags.message.empty())
    flags.message
      = "settings: " + join_words({renewed.begin(), renewed.end()}, ", ");
  project_sender project{tool, app, ProjectRequest::RELEASE_SETTINGS,
                         kept["name"].text()};
  auto& request = project.request;
  request.set_base_release(
    static_cast<uint32_t>((*latest)["release"].number()));
  request.set_commit((*latest)["commit"].text());
  request.set_message(valid_utf8(flags.message));
  request.set_rolls_back(flags.rolls_back);
  request.set_source(to_json(source_to_keep(*source)));
  auto outcome = project.send([&](const Question&, Answer& given) {
    *given.mutable_former() = translate_kept(*old_source, project.options);
    *given.mutable_translation() = translate_kept(*source, project.options);
    return status{};
  });
  if (!outcome)
    return project.plan ? outcome.error() : not_released(outcome.error());
  if (auto failed = follow_outcome(project, *outcome))
    return failed;
  return tool.json()
           ? write_json(json_object{{"group", project.group},
                                    {"changes", changes_of(project.plan)},
                                    {"release", outcome->release()}})
           : write_output(outcome_view(project, *outcome));
}

void warn_of_unreleased_variables(release_client releases) {
  auto latest = releases.source();
  auto stored = latest ? stored_variables(releases) : latest.error();
  if (!stored || (*latest)["source"].is_null())
    return;
  auto names
    = changed_variables(stored_in_source((*latest)["source"]), *stored);
  if (!names.empty())
    print_site_messages(
      "warning: ", {"the next release takes the stored "
                    + join_words({names.begin(), names.end()}, ", ")
                    + " again; `agora project set` or `unset` changes that"});
}

} // namespace agora::compose
