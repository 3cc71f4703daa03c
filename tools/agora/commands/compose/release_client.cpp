// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/release_client.hpp"

#include "runtime/base/utf8.hpp"
#include "tools/agora/output/progress_printer.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace agora::compose {

namespace {

uint32_t release_number(const json_value& number) {
  return static_cast<uint32_t>(number.number());
}

} // namespace

result<json_value> release_client::list() {
  return api_.get(route_ + "/releases");
}

result<json_value> release_client::get(uint32_t number) {
  return api_.get(route_ + "/releases/" + std::to_string(number));
}

result<json_value> release_client::roll_back(uint32_t to, bool dry_run) {
  auto once = api_;
  once.repeat_under_key();
  auto answer
    = once.ask("POST", route_ + "/rollback?dryRun=" + to_json(dry_run)
                         + (to == 0 ? "" : "&to=" + std::to_string(to)));
  if (!answer)
    return answer.error();
  return std::move(answer->body);
}

status release_client::forget() {
  auto answer = api_.ask("DELETE", route_ + "/releases");
  return answer ? status{} : answer.error();
}

result<json_value> release_client::await(uint32_t number, deadline until,
                                         bool only_early_jobs) {
  using namespace std::chrono_literals;
  progress_printer progress;
  for (auto pause = 5'000us;; pause = std::min(pause * 11 / 10, 200'000us)) {
    auto seen = get(number);
    auto is_late = std::chrono::steady_clock::now() >= until;
    if (seen ? (*seen)["state"].text() != "RUNNING" || is_late
                 || (only_early_jobs && (*seen)["hasEarlyJobs"].is_true())
             : code_of(seen.error()) != errc::unreachable || is_late) {
      progress.clear();
      return seen;
    }
    if (seen && pause > 50ms && !(*seen)["waitsFor"].text().empty())
      progress.show(printable((*seen)["waitsFor"].text()));
    std::this_thread::sleep_for(pause);
  }
}

status release_client::explain_failure(const json_value& release,
                                       const status& seen,
                                       std::chrono::milliseconds timeout) {
  auto name = "release " + to_json(release["number"]);
  auto is_running = release["state"].text() == "RUNNING";
  auto why
    = is_running ? release["waitsFor"].text() : release["failure"].text();
  if (release["rolledBackBy"].is_null()) {
    std::fputs(runs_view(release).c_str(), stderr);
    if (seen)
      return seen;
    return is_running
             ? fail(errc::timeout,
                    name + " is still running after --wait-timeout: " + why)
             : fail(errc::conflict, name + " failed: " + why);
  }
  std::fprintf(stderr, "%s failed; rolling back\n", name.c_str());
  auto back = await(release_number(release["rolledBackBy"]),
                    std::chrono::steady_clock::now() + timeout);
  if (back)
    std::fputs(runs_view(*back).c_str(), stderr);
  auto outcome
    = !back ? "its rollback is unknown: " + text_of(back.error())
      : (*back)["state"].text() == "SUCCEEDED"
        ? "it was rolled back to release " + to_json((*back)["restores"])
        : "its rollback has not succeeded: " + (*back)["failure"].text()
            + (*back)["waitsFor"].text();
  return fail(errc::conflict, name + " failed, and " + outcome + ". " + why);
}

result<std::map<std::string, std::string>> release_client::images() {
  auto last = last_success();
  auto release = last ? get(release_number((*last)["number"])) : last.error();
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
  api_.repeat_changes();
  auto answer = api_.ask("PATCH", route_ + "/variables", changes);
  return answer ? status{} : answer.error();
}

status release_client::set_shares(const json_value& changes) {
  api_.repeat_changes();
  auto answer = api_.ask("PATCH", route_ + "/shares", changes);
  return answer ? status{} : answer.error();
}

result<json_value> release_client::source() {
  return api_.get(route_ + "/source");
}

status release_client::set_source(const json_value& release,
                                  const json_value& source) {
  api_.repeat_changes();
  auto answer = api_.ask("PUT", route_ + "/source",
                         json_object{{"release", release}, {"source", source}});
  return answer ? status{} : answer.error();
}

std::string runs_view(const json_value& release) {
  std::string text;
  for (const auto& one : release["runs"].items()) {
    auto origin = one["release"].is_null()
                    ? "a version of no release"
                    : "release " + to_json(one["release"]);
    auto count = one["instances"].number();
    text += printable("  " + one["kind"].text() + " " + one["id"].text() + ": "
                      + origin)
            + (one["instances"].is_null() ? ""
               : count == 0               ? ", no working instance"
               : count == 1               ? ", 1 instance"
                            : ", " + to_json(one["instances"]) + " instances")
            + "\n";
  }
  return (text.empty() ? text : "What runs now:\n" + text)
         + unreturned_view(release);
}

std::string unreturned_view(const json_value& release) {
  std::string text;
  for (const auto& sentence : release["unreturnedBinds"].items())
    text += "warning: " + printable(sentence.text()) + "\n";
  return text;
}

} // namespace agora::compose
