// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/release_client.hpp"

namespace agora::compose {

result<json_value> release_client::list() {
  return api_.get(route_ + "/releases");
}

result<json_value> release_client::get(uint32_t number) {
  return api_.get(route_ + "/releases/" + std::to_string(number));
}

result<json_value> release_client::roll_back(uint32_t to, bool dry_run) {
  auto answer = api_.send({"POST",
                           route_ + "/rollback?dryRun=" + to_json(dry_run)
                             + (to == 0 ? "" : "&to=" + std::to_string(to)),
                           {},
                           true});
  if (!answer)
    return answer.error();
  return std::move(answer->body);
}

result<json_value> release_client::cancel(const json_value& number) {
  auto answer = api_.send(
    {"POST", route_ + "/cancel?number=" + to_json(number), {}, true});
  if (!answer)
    return answer.error();
  return std::move(answer->body);
}

status release_client::forget() {
  return api_.change({"DELETE", route_ + "/releases"});
}

result<std::map<std::string, std::string>> release_client::images() {
  auto last = last_success();
  auto release = last ? get(static_cast<uint32_t>((*last)["number"].number()))
                      : last.error();
  if (!release)
    return release.error();
  std::map<std::string, std::string> found;
  for (const auto& [id, image] : (*release)["images"].members())
    found[id.substr(id.find('/', 1) + 1)] = image.text();
  return found;
}

result<json_value> release_client::last_success() {
  auto all = list();
  if (!all)
    return all.error();
  for (const auto& release : (*all)["releases"].items())
    if (release["state"].text() == "SUCCEEDED")
      return release;
  return fail(errc::not_found, "that project has no successful release");
}

result<json_value> release_client::variables() {
  return api_.get(route_ + "/variables");
}

status release_client::set_variables(const json_value& changes) {
  return api_.change({"PATCH", route_ + "/variables", changes});
}

status release_client::set_shares(const json_value& changes) {
  return api_.change({"PATCH", route_ + "/shares", changes});
}

status release_client::set_branch(const std::string& name) {
  return api_.change(
    {"PUT", route_ + "/branch", json_object{{"branch", name}}});
}

result<json_value> release_client::source() {
  return api_.get(route_ + "/source");
}

status release_client::set_source(const json_value& release,
                                  const json_value& source,
                                  double age_seconds) {
  return api_.change({"PUT", route_ + "/source",
                      json_object{{"release", release},
                                  {"source", source},
                                  {"ageSeconds", age_seconds}}});
}

} // namespace agora::compose
