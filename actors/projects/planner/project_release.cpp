// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/project_release.hpp"

#include "actors/projects/site/site_applier.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/contract/release.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

bool is_batch_of_jobs(const site_batch& batch) {
  return batch.edits.front().kind == "job";
}

} // namespace

std::string project_release::signature() const {
  const auto& tag = project_.request.tag();
  return project_.request_id + (tag.empty() ? "" : "-" + tag);
}

double project_release::age_seconds() const {
  return std::chrono::duration<double>{project_.now - read_at_}.count();
}

status project_release::load() {
  const auto& asked = project_.request;
  if (read_at_ == instant::min())
    read_at_ = project_.now - std::chrono::milliseconds{asked.age_ms()};
  auto all = client().list();
  if (!all)
    return all.error();
  const auto& list = (*all)["releases"].items();
  latest_ = list.empty() ? json_value{} : list.front();
  for (const auto& release : list)
    if (release["request"].text() == signature())
      number_ = static_cast<uint32_t>(release["number"].number());
  history_refusal_ = refusal_by_history(list);
  secrets_ = (*all)["secrets"];
  was_overtaken_ = false;
  // If there is none, the search for its images says so.
  if (!asked.images_from().empty())
    if (auto last
        = release_client{project_.scheduler, group_of(asked.images_from())}
            .last_success())
      promoted_ = std::move(*last);
  return {};
}

status project_release::check_newest() const {
  auto all = yields_ ? client().list() : json_value{};
  if (!all)
    return all.error();
  const auto& list = (*all)["releases"].items();
  const std::chrono::duration<double, std::milli> age{
    (*all)["latestAgeMs"].number()};
  if (list.empty() || age.count() <= 0 || age >= project_.now - read_at_)
    return refusal_by_history(list);
  return fail(errc::conflict,
              "Release " + to_json(list.front()["number"])
                + " was started later than this one, and may have newer "
                  "sources; to replace it, run `up` again");
}

status project_release::refusal_by_history(const json_array& releases) const {
  const auto& history = project_.request.history();
  auto current = std::ranges::find_if(releases, [](const json_value& release) {
    return release["state"].text() != "FAILED";
  });
  if (history.empty() || number_ != 0 || current == releases.end())
    return {};
  const auto& named = (*current)["commit"].text();
  // `up` appends "-dirty".
  auto commit = named.substr(0, named.find('-'));
  if (!uploads::is_commit_id(commit) || std::ranges::count(history, commit) > 0)
    return {};
  return fail(errc::conflict,
              "release " + to_json((*current)["number"]) + " has the commit "
                + commit.substr(0, 7)
                + ", which this branch lacks; pull first, or replace it with "
                  "`git push -o force`");
}

/// Null if the scheduler cannot keep it.
json_value project_release::source() const {
  constexpr size_t source_bytes_limit = size_t{256} << 10;
  const auto& text = project_.request.source();
  if (secrets_.is_null() || text.size() > source_bytes_limit)
    return {};
  auto kept = parse_json(text);
  return kept ? std::move(*kept) : json_value{};
}

void project_release::add_origin(json_value& request) const {
  const auto& asked = project_.request;
  auto is_promoted = !asked.has_commit() && !promoted_.is_null();
  request
    .set("commit", is_promoted ? promoted_["commit"].text() : asked.commit())
    .set("message", is_promoted && asked.message().empty()
                      ? promoted_["message"].text()
                      : asked.message());
  static_assert(this_release == 25, "only 0.24 refuses the keys below");
  if (secrets_.is_null())
    return;
  request.set("request", signature())
    .set("source", source())
    .set("reusesSource", asked.action() == ProjectRequest::RELEASE_SETTINGS)
    .set("ageSeconds", age_seconds())
    .set("yields", yields_);
}

json_value project_release::request_for(const site_plan& plan,
                                        const site_objects& wanted) const {
  site_edits jobs;
  site_edits present;
  for (const auto& one : wanted)
    if (one.kind == "job")
      jobs.push_back(one);
  for (const auto& one : project_.present)
    if (one.kind == "job" && project_.owns(one) && !project_.is_temporary(one))
      present.push_back(one);
  json_value request
    = json_object{{"project", project_.group.substr(1)},
                  {"after", latest_["number"].number()},
                  {"isUnchanged", plan.changes.empty()},
                  {"jobs", site_request("", jobs)["objects"]},
                  {"presentJobs", site_request("", present)["objects"]}};
  add_origin(request);
  if (project_.request.rolls_back())
    request.set("rollbackAfterSeconds",
                std::chrono::duration<double>{project_.wait_timeout()}.count());
  return request;
}

status project_release::apply(site_plan& plan, const site_objects& wanted) {
  if (plan.changes.empty() && latest_["state"].text() == "SUCCEEDED") {
    // A new ${NAME} in a file may change nothing until that variable is set.
    if (auto kept = source(); !kept.is_null())
      if (auto failed
          = client().set_source(latest_["number"], kept, age_seconds());
          failed && code_of(failed) != errc::conflict)
        return failed;
    return project_.apply(plan);
  }
  if (auto failed = project_.change_volumes(plan))
    return failed;
  auto apps = std::ranges::find_if_not(plan.batches, is_batch_of_jobs);
  auto begun = send_release(plan, project_.cluster, project_.listing.tenant,
                            apps == plan.batches.end() ? site_batch{} : *apps,
                            request_for(plan, wanted));
  if (begun) {
    number_ = *begun;
    return {};
  }
  auto seen = latest_number();
  was_overtaken_ = code_of(begun.error()) == errc::conflict && !load()
                   && latest_number() != seen;
  return begun.error();
}

} // namespace agora::compose
