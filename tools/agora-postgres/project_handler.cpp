// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "project_handler.hpp"

#include "project_keys.hpp"
#include <algorithm>
#include <sstream>

namespace postgres {

namespace {

bool has_flag(const request& asked, const char* name) {
  return asked.query.contains(name) && asked.query.at(name) == "true";
}

response in_state(json_value answer, const char* state,
                  const std::string& message = {}) {
  return json_response(200, answer.set("state", state).set("message", message));
}

/// A build's progress comes before the reason, in lines that begin with '#'.
std::string last_lines_of(const std::string& text) {
  constexpr size_t lines_limit = 15;
  constexpr size_t line_bytes = 300;
  std::vector<std::string> lines;
  std::istringstream stream{text};
  for (std::string line; std::getline(stream, line);)
    if (!line.empty() && !line.starts_with('#'))
      lines.push_back(line.substr(0, line_bytes));
  std::string last;
  for (auto i = lines.size() - std::min(lines.size(), lines_limit);
       i < lines.size(); ++i)
    last.append("\n").append(lines[i]);
  return "its image or its keys are refused:" + last;
}

} // namespace

response project_handler::provide(const request& asked) {
  // The end of its command must be known before the database is taken for
  // ready.
  review();
  auto id = "/" + asked.captures[0];
  auto service = parse_json(asked.body);
  auto members = table_.find(id);
  if (auto bad = !service  ? service.error()
                 : members ? status{}
                           : check_new_id(id))
    return error_response(400, text_of(bad));
  if (members && members->db.is_deleted) {
    // An empty one would pass for the deleted one.
    if (!members->db.is_replaceable && members->db.has_begun)
      return error_response(
        409, "it was deleted; `agora-postgres undelete` brings it back, and "
             "`agora-postgres create --replace` makes an empty one");
    members = nullptr;
  }
  auto plan = plan_for_project(id, *service,
                               members ? members->db.wanted : json_value{});
  if (!plan)
    return error_response(400, text_of(plan.error()));
  if (auto busy
      = plan->command.empty() ? status{} : replacements_.check_idle(id))
    return error_response(409, text_of(busy));
  const auto* last = replacements_.of(id);
  auto is_replacing = last != nullptr && last->is_open();
  if (members && members->db.wanted["allow"].is_null())
    plan->changes.emplace_back("admits only the project from now on");
  if (members && members->db.is_stopped && !is_replacing)
    plan->changes.emplace_back("starts the database");
  const json_object answer{{"changes", plan->changes},
                           {"warnings", plan->warnings}};
  if (has_flag(asked, "dryRun"))
    return json_response(200, answer);
  if (is_replacing)
    return in_state(answer, last->pauses_writes() ? "pending" : "ready",
                    last->message());
  if (members) {
    auto& db = members->db;
    db.is_of_project = true;
    if (db.wanted["allow"].is_null())
      db.wanted.set("allow", parent_group_of(id));
    db.awaits_ready = db.awaits_ready || db.is_stopped || !db.has_begun;
    members->set_stopped(false);
    members->review();
  }
  if (!plan->command.empty())
    return apply(plan->command, answer);
  if (running_ && command_.at(1) == id)
    return in_state(answer, "pending", "its members start");
  // A lost replica or a failed backup must not hold up the project's releases.
  if (!members->db.awaits_ready)
    return in_state(answer, "ready");
  auto view = members->view();
  const auto& message = view["message"].text();
  return view["state"].text() == "failed"
           ? error_response(409, message)
           : in_state(answer, "pending",
                      message.empty() ? "its members start" : message);
}

response project_handler::apply(const std::vector<std::string>& command,
                                json_value answer) {
  if (auto failed = failures_.extract(command))
    return error_response(400, failed.mapped().text);
  if (!running_) {
    running_ = start_(command_ = command);
    started_at_ = now_of(cluster_);
  }
  return in_state(std::move(answer), "checking",
                  command == command_ ? "its image is built and checked"
                                      : "another database's image is built");
}

void project_handler::review() {
  constexpr double command_seconds = 1800;
  constexpr double kept_seconds = 10;
  auto now = now_of(cluster_);
  std::erase_if(failures_, [&](const auto& entry) {
    return now > entry.second.at + kept_seconds;
  });
  auto outcome = running_ ? running_() : std::nullopt;
  if (running_ && !outcome && now > started_at_ + command_seconds)
    outcome = {1, "", "its image was not built within 30 minutes"};
  if (!outcome)
    return;
  running_ = nullptr;
  auto members = table_.find(command_.at(1));
  if (outcome->exit_code != 0) {
    failures_[command_] = {last_lines_of(outcome->errors), now};
  } else if (members) {
    members->db.is_of_project = members->db.awaits_ready = true;
    members->save();
  }
}

response project_handler::withdraw(const request& asked) {
  auto id = "/" + asked.captures[0];
  auto members = table_.find(id);
  json_value answer = json_object{};
  // These go with their database, and are all there is of it during a move.
  auto is_beside = false;
  for (const std::string place : {next_place, undo_place})
    if (!members && id.ends_with(place)) {
      members = table_.find(id.substr(0, id.size() - place.size()));
      is_beside = true;
    }
  if (!members || !members->db.is_of_project)
    return error_response(404, "No project has the database " + id);
  if (auto busy = replacements_.check_idle(members->db.id))
    return error_response(409, text_of(busy));
  if (is_beside)
    return in_state(answer, "ready");
  auto deletes = has_flag(asked, "data");
  auto& db = members->db;
  if (!db.is_deleted && (deletes || !db.is_stopped))
    answer.set("changes",
               json_array(1, deletes
                               ? "deletes the database. Its archive "
                                 "stays, and its volumes until `agora "
                                 "volume purge`"
                               : "stops the database, and keeps its data"));
  if (has_flag(asked, "dryRun"))
    return json_response(200, answer);
  if (deletes && !db.is_deleted) {
    db.is_replaceable = true;
    replacements_.forget(id);
    members->remove();
    require(cluster_.record("database_deleted", id));
  }
  if (!db.is_deleted)
    members->set_stopped(true);
  members->review();
  auto has_ended
    = deletes ? !cluster_.find_owned(id) && !cluster_.find_owned(db.trial_id())
              : std::ranges::all_of(members->app().instances,
                                    [](const auto& instance) {
                                      return instance.task.empty();
                                    });
  return in_state(answer, has_ended ? "ready" : "pending");
}

} // namespace postgres
