// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_release.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/isolation/host_program.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/site/site_applier.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <algorithm>
#include <cstdlib>

namespace agora::compose {

namespace {

using release_clock = std::chrono::steady_clock;

bool is_batch_of_jobs(const site_batch& batch) {
  return batch.edits.front().kind == "job";
}

} // namespace

std::string ask_git(const std::string& directory,
                    std::initializer_list<const char*> words) {
  if (directory.empty())
    return {};
  host_program git{{find_host_program("git"), "-C", directory}};
  git.arguments.insert(git.arguments.end(), words.begin(), words.end());
  for (auto* const* variable = environ; *variable != nullptr; ++variable)
    git.environment.emplace_back(*variable);
  git.deadline = release_clock::now() + std::chrono::seconds{5};
  auto said = git.arguments[0].empty() ? std::string{} : run_host_program(git);
  return said ? std::string{trim_blanks(*said)} : "";
}

release_client project_release::client() const {
  return {project_.cluster.scheduler(project_.cluster.tool.tenant),
          project_.group};
}

status project_release::load() {
  auto all = client().list();
  if (!all)
    return all.error();
  if (const auto& list = (*all)["releases"].items(); !list.empty())
    latest_ = list.front();
  secrets_ = (*all)["secrets"];
  // If there is none, the search for its images says so.
  if (!flags_.images_from.empty())
    if (auto last = release_client{project_.cluster.scheduler(
                                     project_.cluster.tool.tenant),
                                   group_of(flags_.images_from)}
                      .last_success())
      promoted_ = std::move(*last);
  return {};
}

/// Null if the scheduler cannot keep it.
json_value project_release::source() const {
  constexpr size_t source_bytes_limit = size_t{256} << 10;
  return secrets_.is_null()
             || to_json(origin_.source).size() > source_bytes_limit
           ? json_value{}
           : origin_.source;
}

void project_release::add_origin(json_value& request) const {
  auto commit = flags_.commit.value_or(promoted_["commit"].text());
  auto message = flags_.message;
  if (!flags_.commit && !promoted_.is_null() && message.empty())
    message = promoted_["message"].text();
  if (!flags_.commit && promoted_.is_null()) {
    commit = ask_git(origin_.directory, {"describe", "--always", "--dirty",
                                         "--abbrev=40", "--exclude=*"});
    if (message.empty() && !commit.empty())
      message = ask_git(origin_.directory,
                        {"log", "-1", "--no-show-signature", "--format=%s"});
  }
  request.set("commit", commit).set("message", message);
  static_assert(this_release == 25, "only 0.24 refuses the keys below");
  if (secrets_.is_null())
    return;
  const std::chrono::duration<double> age
    = release_clock::now() - origin_.read_at;
  request.set("source", source())
    .set("reusesSource", origin_.reuses_source)
    .set("ageSeconds", age.count())
    .set("yields", origin_.yields);
}

status project_release::check_fits(const site_plan& plan,
                                   const site_objects& wanted) const {
  // Below the scheduler's limit, which also counts the keys' defaults.
  constexpr size_t bytes_limit = size_t{600} << 10;
  size_t bytes = 0;
  for (const auto& one : wanted)
    bytes += to_json(one.fields).size();
  for (const auto& one : project_.present)
    bytes += project_.owns(one) ? to_json(one.fields).size() : 0;
  if (bytes > bytes_limit
      || plan.batches.size()
             - std::ranges::count_if(plan.batches, is_batch_of_jobs)
           > 1)
    return fail(errc::too_large,
                "the project is too large for a release, whose old and new "
                "definitions may have 600 KiB together");
  return {};
}

json_value project_release::request_for(const site_plan& plan,
                                        const site_objects& wanted) const {
  site_edits jobs;
  site_edits present;
  for (const auto& one : wanted)
    if (one.kind == "job")
      jobs.push_back(one);
  for (const auto& one : project_.present)
    if (one.kind == "job" && project_.owns(one)
        && !shim_job::is_leftover(project_, one))
      present.push_back(one);
  json_value request
    = json_object{{"project", project_.group.substr(1)},
                  {"after", latest_["number"].number()},
                  {"isUnchanged", plan.changes.empty()},
                  {"jobs", site_request("", jobs)["objects"]},
                  {"presentJobs", site_request("", present)["objects"]}};
  add_origin(request);
  if (flags_.rolls_back)
    request.set(
      "rollbackAfterSeconds",
      std::chrono::duration<double>{project_.settings.wait_timeout}.count());
  return request;
}

status project_release::apply(site_plan& plan, const site_objects& wanted) {
  auto waits = project_.settings.wait;
  if (plan.changes.empty() && latest_["state"].text() == "SUCCEEDED") {
    // A new ${NAME} in a file may change nothing until that variable is set.
    if (auto kept = source(); !kept.is_null())
      if (auto failed = client().set_source(latest_["number"], kept);
          failed && code_of(failed) != errc::conflict)
        return failed;
    return project_.apply(plan, waits);
  }
  if (auto bad = check_fits(plan, wanted)) {
    if (flags_.rolls_back)
      return bad;
    print_site_messages("warning: ",
                        {text_of(bad) + ", so it cannot be rolled back"});
    return project_.apply(plan, waits);
  }
  // What is left of the plan has only its volumes.
  auto batches = std::exchange(plan.batches, {});
  auto once_jobs = std::exchange(plan.once_jobs, {});
  if (auto failed = project_.apply(plan, false))
    return failed;
  plan.once_jobs = std::move(once_jobs);
  std::erase_if(batches, is_batch_of_jobs);
  auto begun = send_release(plan, project_.cluster, project_.listing.tenant,
                            batches.empty() ? site_batch{} : batches.front(),
                            request_for(plan, wanted));
  if (!begun) {
    auto seen = latest_["number"].number();
    was_overtaken_ = code_of(begun.error()) == errc::conflict && !load()
                     && latest_["number"].number() != seen;
    return begun.error();
  }
  number_ = *begun;
  return follow(plan);
}

status project_release::follow(const site_plan& plan) {
  using namespace std::chrono_literals;
  const auto& settings = project_.settings;
  auto releases = client();
  auto until = release_clock::now() + settings.wait_timeout;
  // Until then, a one-time job would show the result of its old definition.
  auto release = releases.await(number_, until, true);
  if (!release)
    return release.error();
  if (!settings.wait
      && ((*release)["state"].text() == "SUCCEEDED"
          || (*release)["hasEarlyJobs"].is_true()
          || (*release)["overtaken"].is_true()))
    return {};
  auto seen = settings.wait ? await_site(plan, project_.cluster) : status{};
  // The scheduler judges by the same rules, so it is only a moment behind.
  if (seen)
    until = release_clock::now() + (flags_.rolls_back ? 5s : 0s);
  release = releases.await(number_, until);
  if (!release)
    return seen ? seen : release.error();
  if (!seen && (*release)["state"].text() == "SUCCEEDED")
    return {};
  return releases.explain_failure(*release, seen, settings.wait_timeout);
}

} // namespace agora::compose
