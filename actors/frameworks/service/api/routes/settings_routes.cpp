// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/release_routes.hpp"
#include "actors/frameworks/service/deployment/change_limits.hpp"
#include "actors/frameworks/service/projects/bind_history.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

#include <set>

namespace agora::service {

namespace {

constexpr size_t setting_name_bytes = 255;

/// YAML has no types, so it could not tell null from text.
/// @returns null unless the body is a JSON object.
json_value json_object_in(const api_call& call) {
  auto body = parse_json(call.request.body);
  return body && body->is<json_object>() ? std::move(*body) : json_value{};
}

http_response save_settings(api_call& call, VariablesRecord record) {
  require_project(call.id(), call.found);
  if (!call.found.errors.empty())
    return call.invalid();
  if (auto bad = call.view.variables.check_room(record))
    return message_response(413, text_of(bad));
  if (!call.dry_run())
    call.commands.set_variables(std::move(record));
  return json_response(json_object{});
}

} // namespace

http_response get_variables(api_call& call) {
  using sorted = std::map<std::string, std::string>;
  auto stored = call.view.variables.of(call.id());
  const sorted values{stored.values().begin(), stored.values().end()};
  json_value answer
    = json_object{{"variables", json_object{values.begin(), values.end()}}};
  if (!stored.secrets().empty())
    answer.set("secrets", to_json_array(stored.secrets()));
  json_object shares;
  for (const auto& [name, projects] :
       sorted{stored.shares().begin(), stored.shares().end()})
    shares.emplace_back(name, to_json_array(split_words(projects)));
  if (!shares.empty())
    answer.set("shares", std::move(shares));
  if (stored.has_branch())
    answer.set("branch", stored.branch());
  return json_response(answer);
}

http_response set_variables(api_call& call) {
  auto& found = call.found;
  auto changes = json_object_in(call);
  if (changes.is_null())
    return message_response(400, "Send a JSON object of names and values");
  auto record = call.view.variables.of(call.id());
  std::set<std::string> secrets{record.secrets().begin(),
                                record.secrets().end()};
  for (const auto& [name, value] : changes.members()) {
    found.require(is_token(name, "_.-", setting_name_bytes), "/",
                  quoted_excerpt(name) + " is no name of a variable");
    record.mutable_values()->erase(name);
    if (value.is_null()) {
      secrets.erase(name);
    } else if (value["secret"].is_true()) {
      secrets.insert(name);
    } else {
      found.require(value.is<std::string>() && is_utf8(value.text())
                      && value.text().find('\0') == std::string::npos,
                    "/", "a value is text, or null to remove it");
      // A file of variables that still has it would make it readable again.
      found.require(
        !secrets.contains(name), "/",
        quoted_excerpt(name)
          + " is a secret; set it with --secret, or unset it first");
      (*record.mutable_values())[name] = value.text();
    }
  }
  record.mutable_secrets()->Assign(secrets.begin(), secrets.end());
  return save_settings(call, std::move(record));
}

http_response set_shares(api_call& call) {
  auto changes = json_object_in(call);
  if (changes.is_null())
    return message_response(400, "Send a JSON object of secrets and projects");
  auto record = call.view.variables.of(call.id());
  for (const auto& [name, projects] : changes.members()) {
    call.found.require(is_token(name, "._-/", setting_name_bytes)
                         && (projects.is_null() || projects.is<json_array>()),
                       "/", "each key is a secret's name, with a list");
    std::vector<std::string> names;
    for (const auto& project : projects.items())
      if (project.text() != "*")
        require_project("/" + names.emplace_back(project.text()), call.found);
      else
        names.push_back(project.text());
    if (names.empty())
      record.mutable_shares()->erase(name);
    else
      (*record.mutable_shares())[name] = join_words(names);
  }
  return save_settings(call, std::move(record));
}

http_response set_branch(api_call& call) {
  const auto body = json_object_in(call);
  if (body.members().size() != 1 || !body["branch"].is<std::string>())
    return message_response(400, "Send a JSON object with the text branch");
  const auto& name = body["branch"].text();
  call.found.require(name.size() <= setting_name_bytes && is_utf8(name)
                       && printable(name) == name
                       && name.find_first_of(" \t\n~^:?*[\\")
                            == std::string::npos
                       && !name.starts_with("refs/"),
                     "/branch", "must be a branch's name, such as main");
  auto record = call.view.variables.of(call.id());
  record.set_branch(name);
  if (name.empty())
    record.clear_branch();
  return save_settings(call, std::move(record));
}

http_response get_source(api_call& call) {
  const auto* release
    = latest_release(call.view.releases.table().of(call.id()));
  if (release == nullptr)
    return not_found("Project", call.captures.at(0));
  json_value answer = json_object{{"release", release->number()},
                                  {"commit", release->commit()}};
  if (auto source = parse_json(release->source()))
    answer.set("source", std::move(*source));
  json_object jobs;
  for (const auto& job : release->jobs())
    if (auto fields = parse_json(job.second.fields());
        fields && !job.second.is_kept())
      jobs.emplace_back(job.first, std::move(*fields));
  return json_response(answer.set("jobs", std::move(jobs)));
}

http_response set_source(api_call& call) {
  auto body = json_object_in(call);
  const auto* release
    = latest_release(call.view.releases.table().of(call.id()));
  if (release == nullptr)
    return not_found("Project", call.captures.at(0));
  if (!body["source"].is<json_object>())
    return message_response(400, "Send a JSON object with release and source");
  if (body["release"].number() != release->number())
    return message_response(409, "That is not the latest release");
  if (call.dry_run())
    return json_response(json_object{});
  // A command that has found nothing to change, such as a revert, must still
  // win over an earlier one that is building.
  if (auto age = std::min(body["ageSeconds"].number(), 86'400.0); age > 0) {
    auto confirmed = *release;
    confirmed.set_asked_at(std::max(
      release->asked_at(), call.now() - static_cast<timestamp>(age * 1000)));
    call.commands.releases().amend(std::move(confirmed));
    release = latest_release(call.view.releases.table().of(call.id()));
  }
  auto source = to_json(body["source"]);
  if (source == release->source())
    return json_response(json_object{});
  // A later release would use them with the rights of this one's author.
  if (project_of(call) && !agora::project_of(caller_of(*release)))
    return message_response(409, "A project's token cannot replace the files "
                                 "of another's release");
  auto bytes = release->ByteSizeLong() + source.size();
  if (const auto& budget = call.table().budget();
      source.size() > project_bytes_in(budget) || bytes > budget.change_limit())
    return message_response(413, project_too_large_text(budget));
  if (auto full = call.table().budget().check_reserve({0, bytes}))
    return message_response(507, text_of(full));
  auto amended = *release;
  amended.set_source(std::move(source));
  call.commands.releases().amend(std::move(amended));
  return json_response(json_object{});
}

http_response announce_upload(api_call& call) {
  const auto body = json_object_in(call);
  const auto& volume = body["volume"].text();
  const auto& stamp = body["stamp"].text();
  uint64_t number = 0;
  if (!volume.starts_with(call.id() + "/")
      || !is_token(volume, "._-/", setting_name_bytes)
      || !read_decimal(stamp, number) || std::to_string(number) != stamp)
    return message_response(400, "Send a JSON object with a volume of the "
                                 "project, and a stamp of digits, as texts");
  const auto* release
    = latest_release(call.view.releases.table().of(call.id()));
  // Without a release, there are no files to return to.
  if (!call.dry_run() && release != nullptr) {
    auto amended = *release;
    add_later_upload(amended, volume, stamp);
    call.commands.releases().amend(std::move(amended));
  }
  return json_response(json_object{});
}

} // namespace agora::service
