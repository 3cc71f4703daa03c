// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/app/launch_checks.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_codec.hpp"
#include "tools/agora/commands/app/canary_room.hpp"

#include <cstdio>

namespace agora {

namespace {

void print_warning(const std::string& text) {
  std::fprintf(stderr, "agora: warning: %s\n", printable(text).c_str());
}

} // namespace

result<json_array> obstacles_of(services_client& api, const json_value& plan) {
  if (plan["samples"].items().empty())
    return json_array{};
  const json_value asked = json_object{{"frameworkId", plan["frameworkId"]},
                                       {"samples", plan["samples"]}};
  auto answer = api.ask("POST", "/agora/obstacles", asked);
  if (!answer)
    return answer.error();
  return answer->body["obstacles"].items();
}

status check_ignored_keys_confirmed(const tool_settings& tool,
                                    const std::vector<api_warning>& warnings) {
  for (const auto& warning : warnings)
    if (warning.code == codes::ignored_key)
      return check_confirmed(tool, "Deploy without " + warning.subject + "?");
  return {};
}

std::string framework_id_of(services_client& api) {
  auto info = api.get("/v2/info");
  return info ? (*info)["frameworkId"].text() : "";
}

void warn_of_missing_checks(services_client& api, const json_value& plan) {
  for (const auto& sample : plan["samples"].items()) {
    const auto& job = sample["check"].text();
    if (job.empty())
      continue;
    if (auto found = api.get("/agora/jobs" + percent_encode(job));
        !found && code_of(found.error()) == errc::not_found)
      print_warning(sample["id"].text() + ": its canary's check, the job " + job
                    + ", does not exist; see `agora job deploy`");
  }
}

status check_user_lists(services_client& api, json_value plan) {
  auto samples = plan["samples"].items();
  std::erase_if(samples, [](const json_value& one) {
    return one["user_lists"].is_null();
  });
  auto found = obstacles_of(api, plan.set("samples", std::move(samples)));
  if (!found)
    return found.error();
  for (const auto& one : *found)
    if (one["code"].text() == codes::bad_users)
      return fail(errc::invalid_argument,
                  one["id"].text() + " " + one["message"].text());
  return {};
}

void warn_of_obstacles(services_client& api, const tool_settings& tool,
                       const std::string& services, const json_value& plan) {
  constexpr size_t warnings_limit = 100;
  if (plan["samples"].items().empty()
      || services.find("://") != std::string::npos)
    return;
  warn_of_canary_room(tool, plan);
  auto found = obstacles_of(api, plan);
  if (!found)
    return print_warning(text_of(found.error()));
  size_t count = 0;
  for (const auto& one : *found)
    if (++count <= warnings_limit)
      print_warning(join_words({one["id"].text(), one["message"].text()}));
  if (count > warnings_limit)
    print_warning("and " + std::to_string(count - warnings_limit) + " more");
}

} // namespace agora
