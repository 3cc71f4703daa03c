// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/routes/release_routes.hpp"

#include "actors/frameworks/job/model/job_id.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/release_views.hpp"
#include "actors/frameworks/service/api/site_change.hpp"
#include "actors/frameworks/service/deployment/change_limits.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/http/request_authentication.hpp"

#include <algorithm>

namespace agora::service {

namespace {

const release_list& releases_in(const api_call& call) {
  return call.view.releases.table().of(call.id());
}

const ReleaseRecord* find_release(const api_call& call,
                                  const std::string& text) {
  uint32_t number = 0;
  const auto& list = releases_in(call);
  return read_decimal(text, number) && list.contains(number) ? &list.at(number)
                                                             : nullptr;
}

std::string stored_caller(session::Principal who) {
  who.clear_nonce();
  return who.SerializeAsString();
}

/// The job scheduler holds a release to the rights of whoever asked for it.
void sign_release(ReleaseRecord& release, const api_call& call) {
  const auto& who = call.request.principal;
  if (who && !release.has_caller())
    release.set_caller(stored_caller(*who));
  if (is_authenticated(who))
    release.set_author(who->name());
}

/// The rollback that a user asks for.
rollback_plan plan_return(api_call& call, const ReleaseRecord& to) {
  auto plan = plan_rollback(to, releases_in(call), call.table(), call.found);
  plan.release.set_source(to.source());
  plan.release.set_asked_at(call.now());
  sign_release(plan.release, call);
  return plan;
}

/// Holds `plan` to the caller's rights, and answers with what `carry_out` makes
/// of it. A dry run only checks it, and answers with `preview`.
http_response
follow_plan(api_call& call, rollback_plan plan,
            const std::function<json_value()>& preview,
            const std::function<json_value(rollback_plan)>& carry_out) {
  if (auto denied
      = check_project_rollback(project_of(call), call.table(), plan))
    return access_response(denied);
  json_value body;
  if (call.dry_run()) {
    plan.change.dry_run = true;
    call.commands.deploy(std::move(plan.change), call.found);
    body = preview();
  } else {
    body = carry_out(std::move(plan));
  }
  return call.found.errors.empty() ? json_response(body) : call.invalid();
}

/// Call it before the request's objects are deployed.
void note_additions(ReleaseRecord& release, const ReleaseRecord& before,
                    const api_call& call) {
  auto& added = *release.mutable_added();
  for (const auto& object : call.body["objects"].items()) {
    const auto& kind = object["kind"].text();
    const auto& id = object["id"].text();
    if (kind == "rule" && !call.table().rules.contains(id))
      added.add_rules(id);
    else if (kind == "app" && call.table().target_of(id) == nullptr)
      added.add_apps(id);
  }
  for (const auto& entry : release.jobs())
    if (!before.jobs().contains(entry.first))
      added.add_jobs(entry.first);
  // A Protobuf map has no order.
  std::sort(added.mutable_jobs()->begin(), added.mutable_jobs()->end());
}

void read_released_jobs(ReleaseRecord& release, const json_value& list,
                        bool are_kept, findings& found) {
  for (const auto& object : list.items()) {
    const auto& id = object["id"].text();
    auto is_removed = object["delete"].is_true() && !are_kept;
    if (!found.require(jobs::resolve_job_id(id) == id
                         && id.starts_with(release.group() + "/")
                         && (is_removed || object["fields"].is<json_object>()),
                       "/release/jobs",
                       "each needs an id in the project, and fields"))
      return;
    if (is_removed) {
      release.mutable_jobs()->erase(id);
      release.add_removed_jobs(id);
      continue;
    }
    auto& job = (*release.mutable_jobs())[id];
    job.set_fields(to_json(object["fields"]));
    job.set_is_kept(are_kept);
  }
}

/// @param before Gets what is there now.
ReleaseRecord read_release(api_call& call, ReleaseRecord& before) {
  constexpr size_t commit_bytes = 100;
  constexpr size_t subject_bytes = 200;
  constexpr double longest_timeout = 30 * 86'400;
  const auto& asked = call.body["release"];
  auto& found = call.found;
  auto group = "/" + asked["project"].text();
  for (const auto& [key, value] : asked.members())
    found.require(std::ranges::count(
                    split_words("project after commit message jobs presentJobs "
                                "isUnchanged rollbackAfterSeconds source "
                                "reusesSource ageSeconds yields request"),
                    key)
                    > 0,
                  "/release/" + key, "is unknown");
  require_project(group, found);
  before.set_group(group);
  before.set_subject("as it ran before");
  read_released_jobs(before, asked["presentJobs"], true, found);
  auto release = before;
  take_apps(before, call.table(), true);
  read_released_jobs(release, asked["jobs"], false, found);
  const auto& commit = asked["commit"].text();
  found.require(commit.empty() || is_token(commit, "-._+/", commit_bytes),
                "/release/commit", "must be one word of up to 100 characters");
  release.set_commit(commit);
  if (const auto& id = asked["request"].text(); !id.empty()) {
    found.require(is_token(id, "-", commit_bytes), "/release/request",
                  "must be one word of up to 100 characters");
    release.set_request(id);
  }
  const auto& message = asked["message"].text();
  release.set_subject(
    valid_utf8(message.substr(0, std::min(message.find('\n'), subject_bytes))));
  if (const auto& after = asked["rollbackAfterSeconds"];
      !after.is_null()
      && found.require(after.number() > 0 && after.number() <= longest_timeout,
                       "/release/rollbackAfterSeconds",
                       "must be above 0, and at most 30 days"))
    release.set_deadline(call.now()
                         + static_cast<timestamp>(after.number() * 1000));
  constexpr double longest_age = 86'400;
  release.set_asked_at(
    call.now()
    - static_cast<timestamp>(
      std::clamp(asked["ageSeconds"].number(), 0.0, longest_age) * 1000));
  if (!asked["source"].is_null())
    release.set_source(to_json(asked["source"]));
  // A project's token has stored those files and jobs, and nobody has read them
  // since. They must not gain the rights of whoever changes a variable.
  if (const auto* latest = latest_release(call.view.releases.table().of(group));
      asked["reusesSource"].is_true() && latest != nullptr) {
    if (agora::project_of(caller_of(*latest)))
      release.set_caller(latest->caller());
    // Such a release has not looked at the volumes, so its stamps are old.
    *release.mutable_later_uploads() = latest->later_uploads();
  }
  sign_release(release, call);
  if (release.has_caller())
    before.set_caller(release.caller());
  return release;
}

/// Without it, a rollback could not return to a project that an older release
/// has deployed, and would undo the edits of other commands.
bool is_unreleased(const ReleaseRecord& present, const release_list& list) {
  const auto* latest = latest_release(list);
  if (latest == nullptr)
    return !present.apps().empty() || !present.jobs().empty();
  return latest->state() == ReleaseRecord::SUCCEEDED && !present.apps().empty()
         && !has_same_apps(present, *latest);
}

/// The project's own secrets that its releases name, the latest release's
/// first. `up` takes the present versions from it, and removes the others.
json_array secrets_of_releases(const release_list& list) {
  json_array references;
  std::set<std::string> seen;
  for (auto at = list.rbegin(); at != list.rend(); ++at) {
    const auto& release = at->second;
    auto add = [&](const std::string& source) {
      if (source.starts_with(release.group().substr(1) + "/")
          && source.find(secret_template_mark) == std::string::npos
          && seen.insert(source).second)
        references.emplace_back(source);
    };
    for (const auto& app : release.apps())
      for (const auto& secret : app.second.app().secrets())
        add(secret.second.source());
    for (const auto& job : release.jobs())
      if (auto fields = parse_json(job.second.fields()))
        for (const auto& secret : (*fields)["secrets"].members())
          add(secret.second["source"].text());
  }
  return references;
}

size_t bytes_of_fields(const json_value& objects) {
  size_t bytes = 0;
  for (const auto& object : objects.items())
    if (!object["fields"].is_null())
      bytes += to_json(object["fields"]).size();
  return bytes;
}

/// Holds the apps of a request to the rights that read_release has chosen.
status check_reused_source(const api_call& call, const ReleaseRecord& release) {
  if (!call.body["release"]["reusesSource"].is_true())
    return {};
  rollback_plan plan;
  plan.change = read_site_change(call.body, call.table(), false).definitions;
  return check_project_rollback(agora::project_of(caller_of(release)),
                                call.table(), plan);
}

} // namespace

void require_project(const std::string& group, findings& found) {
  constexpr size_t name_bytes = 200;
  found.require(is_token(group.substr(1), "-.", name_bytes)
                  && resolve_id(group) == group,
                "/project", "must be the name of a top-level group");
}

http_response list_projects(api_call& call) {
  list_response out{"projects"};
  auto project = project_of(call);
  for (const auto& [group, list] : call.view.releases.table().projects())
    if (project.contains_group(group))
      out.add(release_summary(call.view, *latest_release(list)));
  return out.finish();
}

http_response list_releases(api_call& call) {
  list_response out{"releases"};
  const auto& list = releases_in(call);
  for (auto at = list.rbegin(); at != list.rend(); ++at)
    out.add(release_summary(call.view, at->second));
  auto age = list.empty() ? 0 : call.now() - latest_release(list)->asked_at();
  return out.finish({{"secrets", secrets_of_releases(list)},
                     {"latestAgeMs", std::max<timestamp>(age, 0)}});
}

http_response get_release(api_call& call) {
  const auto* release = find_release(call, call.captures.at(1));
  // A client must not act on a verdict that a failover could take back.
  call.sending.awaits_commit = true;
  return release != nullptr
           ? json_response(release_details(call.view, *release))
           : not_found("Release", call.captures.at(1));
}

http_response roll_back_project(api_call& call) {
  const auto& list = releases_in(call);
  auto number = call.parameter("to");
  if (list.empty())
    return not_found("Project", call.captures.at(0));
  const auto* to
    = number.empty() ? previous_release(list) : find_release(call, number);
  if (to == nullptr && !number.empty())
    return not_found("Release", number);
  if (to == nullptr || to->state() != ReleaseRecord::SUCCEEDED)
    return message_response(
      409, to == nullptr ? "No earlier release has succeeded"
                         : "Release " + number + " has not succeeded");
  auto preview = [&] {
    return release_details(call.view, *to);
  };
  auto roll_back = [&](rollback_plan plan) {
    auto begun
      = call.commands.releases().roll_back(std::move(plan), call.found);
    return begun == 0 ? json_value{}
                      : release_summary(call.view, releases_in(call).at(begun));
  };
  return follow_plan(call, plan_return(call, *to), preview, roll_back);
}

http_response cancel_release(api_call& call) {
  const auto& list = releases_in(call);
  const auto* running = latest_release(list);
  if (running == nullptr || running->state() != ReleaseRecord::RUNNING)
    return message_response(409, "No release is running");
  auto name = "Release " + std::to_string(running->number());
  if (auto number = call.parameter("number");
      !number.empty() && find_release(call, number) != running)
    return message_response(409, name + " is running, and not the named one");
  if (running->has_restores())
    return message_response(409, name
                                   + " is a rollback, which cannot be "
                                     "cancelled; a later release replaces it");
  const auto* success = last_success(list);
  auto preview = [&] {
    return release_summary(call.view, *running);
  };
  auto cancel = [&](rollback_plan plan) {
    const auto& who = call.request.principal;
    auto release = *running;
    // A project's token must not remove jobs with an administrator's rights.
    if (success == nullptr && project_of(call))
      release.set_caller(stored_caller(*who));
    release = call.commands.releases().cancel(
      std::move(release),
      "it was cancelled" + (is_authenticated(who) ? " by " + who->name() : ""),
      std::move(plan), call.found);
    return release_summary(call.view, release);
  };
  return follow_plan(call,
                     success != nullptr
                       ? plan_return(call, *success)
                       : plan_withdrawal(*running, call.table()),
                     preview, cancel);
}

http_response forget_project(api_call& call) {
  if (!call.dry_run())
    call.commands.releases().forget(call.id());
  return json_response(json_object{});
}

http_response release_site(api_call& call,
                           const std::function<http_response(size_t)>& apply) {
  const auto& asked = call.body["release"];
  ReleaseRecord before;
  auto release = read_release(call, before);
  if (auto project = project_of(call); !project.contains_group(release.group()))
    return access_response(outside_of(project));
  if (!call.found.errors.empty())
    return call.invalid();
  if (auto denied = check_reused_source(call, release))
    return access_response(denied);
  auto& releases = call.commands.releases();
  const auto& list = releases.table().of(release.group());
  // The request has only what differs from the state that its client has seen.
  if (auto last = list.empty() ? 0 : list.rbegin()->first;
      asked["after"].number() != last)
    return message_response(409, "Release " + std::to_string(last)
                                   + " has begun meanwhile");
  // Otherwise the pipeline with the longer build would win, whatever its
  // commit.
  if (!list.empty()
      && (asked["yields"].is_true() || latest_release(list)->was_cancelled())
      && latest_release(list)->asked_at() > release.asked_at()
      // A clock that was set back must not hold up all releases.
      && latest_release(list)->asked_at() <= call.now())
    return message_response(
      409, "Release " + std::to_string(list.rbegin()->first)
             + " was started later than this one, and may have newer sources; "
               "to replace it, run `up` again");
  if (list.empty() && releases.table().is_full())
    return message_response(
      429, "This scheduler holds "
             + std::to_string(releases.table().bytes_limit() >> 20)
             + " MiB of releases; `agora down --volumes` forgets a project's");
  // The present state may be adopted, and an open release is saved as failed.
  const auto* latest = latest_release(list);
  auto bytes = 2 * before.ByteSizeLong() + call.request.body.size()
               + (latest != nullptr ? latest->ByteSizeLong() : 0);
  const auto& budget = call.table().budget();
  if (bytes > budget.change_limit()
      || bytes_of_fields(call.body["objects"]) + bytes_of_fields(asked["jobs"])
           > project_bytes_in(budget))
    return message_response(413, project_too_large_text(budget));
  if (auto full = budget.check_reserve({0, bytes}))
    return message_response(507, text_of(full));
  auto adopts = !asked["isUnchanged"].is_true() && is_unreleased(before, list);
  if (!adopts && last_success(list) == nullptr)
    note_additions(release, before, call);
  http_response response;
  call.commands.atomically([&] {
    response = apply(bytes);
    auto body = parse_json(response.body);
    if (response.status != 200 || !body)
      return;
    if (adopts)
      releases.adopt(std::move(before));
    body->set("release", releases.begin(std::move(release)));
    response.body = to_json(*body);
  });
  return response;
}

} // namespace agora::service
