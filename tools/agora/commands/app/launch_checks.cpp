// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/app/launch_checks.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/older_wording.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/validation/volume_work.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/commands/app/canary_room.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"

#include <cstdio>

namespace agora {

namespace {

void print_warning(const std::string& text) {
  std::fprintf(stderr, "agora: warning: %s\n", printable(text).c_str());
}

} // namespace

result<std::vector<std::string>> launch_obstacles(cluster_client& cluster,
                                                  const std::string& framework,
                                                  const json_value& sample,
                                                  v1::DemandStatus* fit) {
  session::ToolRequest request;
  auto& query = *request.mutable_preview_demand();
  if (auto bad = from_json(to_json(sample), query))
    return bad;
  query.mutable_framework_id()->set_value(framework);
  auto answer = cluster.ask(request);
  if (!answer)
    return answer.error();
  const auto& preview = answer->demand_preview();
  if (fit != nullptr)
    *fit = preview.status();
  std::vector<std::string> obstacles;
  for (const auto& refusal : preview.refusals())
    obstacles.push_back("cannot start: " + refusal);
  for (const auto& why :
       volume_obstacles(cluster, query.demand().role(), sample["volumes"]))
    obstacles.push_back("cannot start: " + why);
  if (preview.status().state() == v1::DemandStatus::NEVER_FITS)
    obstacles.push_back("never fits: " + preview.status().message());
  return obstacles;
}

std::string backup_obstacle(cluster_client& cluster,
                            const std::string& framework,
                            const json_value& sample) {
  const auto& name = sample["repository"].text();
  session::ToolRequest request;
  auto& query = *request.mutable_preview_demand();
  if (name.empty() || from_json(to_json(sample), query)
      || query.tasks().empty())
    return {};
  query.mutable_framework_id()->set_value(framework);
  // The master knows whose repositories a role may use. It judges the task with
  // and without the secret, so a single refusal is about the repository.
  auto& task = *query.add_tasks();
  task = query.tasks(0);
  auto& variable
    = *task.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(repository_variable);
  variable.set_type(v1::Environment::Variable::SECRET);
  variable.mutable_secret()->set_type(v1::Secret::REFERENCE);
  variable.mutable_secret()->mutable_reference()->set_name(
    backup_jobs::secret_prefix + name);
  auto answer = cluster.ask(request);
  if (!answer || answer->demand_preview().refusals_size() != 1)
    return {};
  return "cannot be backed up: no repository " + name + " was added for role "
         + query.demand().role()
         + "; see `agora repository list` and `agora repository add`";
}

status check_ignored_keys_confirmed(const tool_settings& tool,
                                    const std::vector<api_warning>& warnings) {
  for (const auto& warning : warnings) {
    if (older_wording::means(codes::looks_like_job, warning.text, warning.code))
      return check_confirmed(
        tool, "Deploy it as an app, which restarts whenever it ends?");
    if (older_wording::means(codes::ignored_key, warning.text, warning.code))
      return check_confirmed(tool, "Deploy without " + warning.subject + "?");
  }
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

void warn_of_obstacles(const tool_settings& tool, const std::string& services,
                       const json_value& plan) {
  constexpr size_t warnings_limit = 100;
  if (plan["samples"].items().empty()
      || services.find("://") != std::string::npos)
    return;
  cluster_client cluster{tool.masters, tool.timeout};
  warn_of_canary_room(tool, plan);
  std::map<std::string, std::vector<std::string>> known;
  size_t count = 0;
  for (auto sample : plan["samples"].items()) {
    auto id = sample.take("id").text();
    auto [entry, is_new] = known.try_emplace(to_json(sample));
    if (is_new) {
      auto found
        = launch_obstacles(cluster, plan["frameworkId"].text(), sample);
      if (!found)
        return print_warning("the master has not checked " + id + ": "
                             + text_of(found.error()));
      entry->second = std::move(*found);
      if (auto why
          = backup_obstacle(cluster, plan["frameworkId"].text(), sample);
          !why.empty())
        entry->second.push_back(why);
    }
    for (const auto& obstacle : entry->second)
      if (++count <= warnings_limit)
        print_warning(join_words({id, obstacle}));
  }
  if (count > warnings_limit)
    print_warning("and " + std::to_string(count - warnings_limit) + " more");
}

} // namespace agora
