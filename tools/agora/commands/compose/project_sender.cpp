// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_sender.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/work/change_views.hpp"

#include <algorithm>
#include <cstdio>

namespace agora::compose {

namespace {

uint32_t milliseconds_of(std::chrono::nanoseconds duration) {
  return static_cast<uint32_t>(std::min<int64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(duration).count(),
    UINT32_MAX));
}

void print_event_lines(const char* prefix, const Event::Lines& all) {
  for (const auto& line : all.lines())
    std::fprintf(stderr, "agora: %s%s\n", prefix, printable(line).c_str());
}

json_value json_list_in(const std::string& text) {
  auto list = parse_json(text);
  return list ? std::move(*list) : json_array{};
}

} // namespace

json_value changes_of(const std::optional<Plan>& plan) {
  return json_list_in(plan ? plan->changes() : "");
}

status write_json(const json_value& answer) {
  return write_output(printable_json(to_json(answer, json_layout::indented))
                      + "\n");
}

project_sender::project_sender(const tool_settings& tool,
                               const app_settings& app,
                               ProjectRequest::Action action,
                               std::string project_name)
  : cluster(tool, app), name(std::move(project_name)) {
  request.set_action(action);
  request.set_name(name);
  request.set_tenant(tool.tenant);
  request.set_timeout_ms(milliseconds_of(tool.timeout));
  request.set_wait_timeout_ms(milliseconds_of(app.wait_timeout));
  request.set_wait(app.wait);
  request.set_dry_run(app.dry_run);
  request.set_force(app.force);
  request.set_pull(app.pull);
  request.set_tag(encode_hex(secure_random(4)));
  // Without a folder, nobody recognizes what it sends.
  request.set_folder(encode_hex(secure_random(4)));
}

result<Outcome> project_sender::send(
  const std::function<status(const Question&, Answer&)>& answer) {
  if (group == "/")
    return fail(errc::invalid_config,
                "a project's name needs a letter or a digit");
  auto services = services_name(cluster);
  if (!services)
    return services.error();
  request.set_services(*services);
  request.set_age_ms(
    milliseconds_of(std::chrono::steady_clock::now() - read_at));
  return client_.emplace(cluster, request, id)
    .run([&](const Event& event, Answer& given) {
      if (!event.has_question())
        return print(event);
      const auto& question = event.question();
      if (question.has_confirm())
        return confirm(question.confirm());
      if (question.has_translate())
        options = decode_options(question.translate().options());
      jobs = question.jobs();
      return answer(question, given);
    });
}

status project_sender::confirm(const Question::Confirm& asked) {
  const auto& former = request.confirmed().volumes();
  auto is_known = request.has_confirmed()
                  && std::ranges::all_of(
                    asked.removal().volumes(), [&](const std::string& volume) {
                      return std::ranges::count(former, volume) > 0;
                    });
  if (is_known)
    return {};
  auto refused = asked.text().empty()
                   ? status{}
                   : check_confirmed(cluster.tool, asked.text());
  if (!refused)
    *request.mutable_confirmed() = asked.removal();
  return refused;
}

status project_sender::print(const Event& event) {
  auto content = event;
  content.clear_number();
  if (event.has_traces())
    *request.mutable_traces() = event.traces();
  if (event.has_plan())
    plan = event.plan();
  if (!printed_.insert(sha256_of(content.SerializeAsString())).second)
    return {};
  if (event.has_progress())
    std::fprintf(stderr, "%s\n", printable(event.progress()).c_str());
  print_event_lines("", event.notes());
  print_event_lines("warning: ", event.warnings());
  print_event_lines("", event.errors());
  std::fputs(
    findings_text(decode_findings(event.findings().findings())).c_str(),
    stderr);
  return event.has_plan() ? print_plan(event.plan()) : status{};
}

/// It names the keys that change. Their values may be passwords.
status project_sender::print_plan(const Plan& shown) const {
  const auto& tool = cluster.tool;
  print_notice(tool,
               app_data_notice(tool, settings.services,
                               json_list_in(shown.retained_apps()).items(),
                               data_fate::retained),
               settings.dry_run);
  std::string text;
  for (const auto& secret : shown.new_secrets())
    text.append("+ secret ").append(printable(secret)).append("\n");
  for (const auto& secret : shown.changed_secrets())
    text.append("~ secret ").append(printable(secret)).append("\n");
  const auto changes = json_list_in(shown.changes());
  text += changed_names_view(changes.items(), style_of(tool))
          + changes_summary(changes.items(), shown.unchanged());
  auto failed = tool.json() ? status{} : write_output(text);
  for (auto [volumes, fate] :
       {std::pair{&shown.kept_volumes(), data_fate::kept},
        {&shown.destroyed_volumes(), data_fate::destroyed}})
    if (session::VolumeList list; list.ParseFromString(*volumes))
      print_notice(tool, data_notice(tool, list, fate), settings.dry_run);
  return failed;
}

} // namespace agora::compose
