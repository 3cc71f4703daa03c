// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/launch/launch_obstacles.hpp"

#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/volume_work.hpp"

#include <map>
#include <set>

namespace agora::service {

namespace {

/// Each with its code.
using sample_obstacles = std::vector<std::pair<std::string, std::string>>;

const char* code_of_misfit(const v1::DemandStatus& fit) {
  for (const auto* code : {codes::no_agent, codes::unmet_needs})
    if (fit.code() == code)
      return code;
  return codes::never_fits;
}

/// The master knows whose repositories a role may use. It judges the task with
/// and without the secret, so a single refusal is about the repository.
bool lacks_repository(const master_query& ask, session::ToolRequest request,
                      const std::string& name) {
  auto& query = *request.mutable_preview_demand();
  if (name.empty() || query.tasks().empty())
    return false;
  auto& task = *query.add_tasks();
  task = query.tasks(0);
  auto& variable
    = *task.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(repository_variable);
  variable.set_type(v1::Environment::Variable::SECRET);
  variable.mutable_secret()->set_type(v1::Secret::REFERENCE);
  variable.mutable_secret()->mutable_reference()->set_name(
    backup_jobs::secret_prefix + name);
  auto answer = ask(std::move(request));
  return answer && answer->demand_preview().refusals_size() == 1;
}

result<sample_obstacles> obstacles_of_sample(const master_query& ask,
                                             const std::string& framework,
                                             const json_value& sample) {
  session::ToolRequest request;
  auto& query = *request.mutable_preview_demand();
  if (auto bad = from_json(to_json(sample), query))
    return bad;
  query.mutable_framework_id()->set_value(framework);
  auto answer = ask(request);
  if (!answer)
    return answer.error();
  const auto& preview = answer->demand_preview();
  const auto& role = query.demand().role();
  sample_obstacles found;
  for (const auto& why : preview.refusals())
    found.emplace_back(codes::launch_refused, "cannot start: " + why);
  for (const auto& why : preview.bad_user_lists())
    found.emplace_back(codes::bad_users, "cannot check passwords: " + why);
  for (const auto& why : volume_obstacles(ask, role, sample["volumes"]))
    found.emplace_back(codes::launch_refused, "cannot start: " + why);
  if (const auto& fit = preview.status();
      fit.state() == v1::DemandStatus::NEVER_FITS)
    found.emplace_back(code_of_misfit(fit), "never fits: " + fit.message());
  if (const auto& name = sample["repository"].text();
      lacks_repository(ask, request, name))
    found.emplace_back(
      codes::no_repository,
      "cannot be backed up: no repository " + name + " was added for role "
        + role + "; see `agora repository list` and `agora repository add`");
  return found;
}

} // namespace

result<json_array> find_obstacles(const master_query& ask,
                                  const json_value& plan) {
  // The apps of a large site have few shapes.
  std::map<std::string, sample_obstacles> known;
  json_array obstacles;
  for (auto sample : plan["samples"].items()) {
    auto id = sample.take("id").text();
    auto [entry, is_new] = known.try_emplace(to_json(sample));
    if (is_new) {
      auto found = obstacles_of_sample(ask, plan["frameworkId"].text(), sample);
      if (!found)
        return fail(code_of(found.error()), "the master has not checked " + id
                                              + ": " + text_of(found.error()));
      entry->second = std::move(*found);
    }
    for (const auto& [code, message] : entry->second)
      obstacles.emplace_back(
        json_object{{"id", id}, {"code", code}, {"message", message}});
  }
  return obstacles;
}

std::vector<std::string> volume_obstacles(const master_query& ask,
                                          const std::string& role,
                                          const json_value& ids) {
  if (ids.items().empty())
    return {};
  session::ToolRequest request;
  auto& page = *request.mutable_get_volumes()->mutable_page();
  session::VolumeList list;
  do {
    auto answer = ask(request);
    if (!answer)
      return {};
    list.MergeFrom(answer->volumes());
    page.set_after(answer->volumes().next());
  } while (!page.after().empty());
  const auto owner = role.empty() ? default_volume_role : role;
  std::map<std::string, const session::VolumeList::Volume*> present;
  for (const auto& one : list.volumes())
    if (auto tag = tag_from_wire(one.resource()); tag && tag->role() == owner)
      present[volume_name_of(*tag)] = &one;
  std::vector<std::string> obstacles;
  std::string first_agent;
  std::string moves;
  for (const auto& id : ids.items()) {
    const auto* one = present[id.text()];
    if (one == nullptr) {
      obstacles.push_back(
        "volume " + id.text()
        + " does not exist; apply it with `kind: volume`, or if its agent is "
          "gone, run `agora volume restore --all`");
      continue;
    }
    if (first_agent.empty())
      first_agent = one->agent_id().value();
    else if (first_agent != one->agent_id().value())
      moves += "; run `agora volume move " + id.text() + " --to " + first_agent
               + "`";
    if (!one->problem().empty())
      obstacles.push_back("volume " + id.text() + " is on " + one->hostname()
                          + ", and " + one->problem());
  }
  if (!moves.empty())
    obstacles.emplace_back("its volumes are on different agents" + moves);
  return obstacles;
}

} // namespace agora::service
