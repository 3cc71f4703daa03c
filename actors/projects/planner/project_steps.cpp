// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/project_steps.hpp"

#include "actors/projects/compose/model/served_ports.hpp"
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/project_secrets.hpp"
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose {

using namespace std::chrono_literals;

std::unique_ptr<procedure> make_procedure(site_access cluster, std::string id,
                                          ProjectRequest request) {
  auto action = request.action();
  auto* make = action == ProjectRequest::UP ? &make_up_steps
               : action == ProjectRequest::RELEASE_SETTINGS
                 ? &make_settings_steps
                 : &make_removal_steps;
  return make(std::move(cluster), std::move(id), std::move(request));
}

step_report project_steps::advance(instant now) {
  project.now = now;
  project.step_bytes = 0;
  project.awaits_agent = false;
  // A copy, since it replaces itself.
  auto next = step{next_}();
  answer.Clear();
  tell_traces();
  return {std::move(next), project.events.take()};
}

void project_steps::tell_traces() {
  const auto& made = project.traces;
  auto count = made.volumes.size() + made.secrets.size();
  if (count <= std::exchange(told_traces_, count))
    return;
  auto& told = *project.events.add().mutable_traces();
  told.set_released_at(release.latest_time());
  told.mutable_volumes()->Add(made.volumes.begin(), made.volumes.end());
  told.mutable_secrets()->Add(made.secrets.begin(), made.secrets.end());
}

void project_steps::adopt_traces() {
  const auto& former = project.request.traces();
  if (former.released_at() != release.latest_time())
    return;
  project.traces.volumes = {former.volumes().begin(), former.volumes().end()};
  project.traces.secrets = {former.secrets().begin(), former.secrets().end()};
}

void project_steps::enter(Stage stage) {
  if (std::exchange(stage_, stage) != stage)
    project.events.add().set_stage(stage);
}

next_step project_steps::go(step then, step_pause pause) {
  next_ = std::move(then);
  return pause;
}

next_step project_steps::ask(Question question, step then) {
  next_ = std::move(then);
  return question;
}

next_step
project_steps::translate(step then,
                         const std::map<std::string, std::string>& images) {
  Question question;
  auto& asked = *question.mutable_translate();
  *asked.mutable_options() = encode_options(project.options);
  asked.mutable_images()->insert(images.begin(), images.end());
  for (const auto& object : project.present) {
    if (!project.owns(object))
      continue;
    const auto& labels = object.fields["labels"];
    for (auto& flag : split_words(labels[domains_label].text()))
      asked.add_domains(std::move(flag));
    if (!labels[port_label].is_null())
      asked.add_flagged_ports(object.id);
    if (const auto& ports = object.fields["container"]["portMappings"].items();
        object.kind == "app")
      (*asked.mutable_ports())[object.id]
        = ports.empty()
            ? 0
            : static_cast<uint32_t>(ports[0]["containerPort"].number());
  }
  return ask(std::move(question), std::move(then));
}

next_step project_steps::await_inspections(step then) {
  return go(
    [this, then = std::move(then)]() -> step_result {
      auto pause = inspector.look();
      return inspector.is_busy() ? next_step{pause} : go(then);
    },
    pause_after({}));
}

next_step project_steps::await_deployment(const std::string& id,
                                          instant deadline, step then) {
  deployed_at_.reset();
  return go(std::bind_front(&project_steps::look_at_deployment, this, id,
                            project.now, deadline, std::move(then)));
}

project_steps::step_result
project_steps::look_at_deployment(const std::string& id, instant began,
                                  instant deadline, const step& then) {
  constexpr auto balancers_timeout = 5s;
  auto seen = project.scheduler.get("/agora/deployments/" + id);
  auto is_late = project.now >= deadline;
  next_step again = pause_after(project.now - began);
  if (!seen)
    return code_of(seen.error()) == errc::unreachable && !is_late
             ? step_result{again}
             : seen.error();
  const auto& deployment = *seen;
  if (deployment["state"].text() == "RUNNING") {
    const auto& verdict = deployment["verdict"];
    const auto& why = verdict["message"].text();
    if (verdict["state"].text() == "FAILED")
      return fail(errc::conflict, why);
    if (!is_late)
      return again;
    return fail(errc::timeout, "deployment " + id
                                 + " is still running after --wait-timeout"
                                 + (why.empty() ? "" : ": " + why));
  }
  if (deployment["state"].text() != "SUCCEEDED")
    return fail(errc::conflict,
                "deployment " + id + " failed: " + deployment["reason"].text());
  deployed_at_ = deployed_at_.value_or(project.now);
  // Until then, they still route as before.
  return deployment["appliedSequence"].number()
               < deployment["catalogSequence"].number()
             && project.now < *deployed_at_ + balancers_timeout
           ? again
           : go(then);
}

project_steps::step_result
project_steps::await_operators(const std::function<result<std::string>()>& ask,
                               const std::function<step_result(bool)>& then) {
  auto awaited = ask();
  if (!awaited)
    return awaited.error();
  if (awaited->empty())
    return then(std::exchange(awaits_operators_since_, {}).has_value());
  auto since = awaits_operators_since_.value_or(project.now);
  awaits_operators_since_ = since;
  if (project.now >= since + project.wait_timeout())
    return fail(errc::timeout,
                "after --wait-timeout, it still waits for " + *awaited);
  project.events.tell_progress("waiting for " + *awaited);
  return go(std::bind_front(&project_steps::await_operators, this, ask, then),
            250ms);
}

bool project_steps::should_await_agent() {
  if (!project.awaits_agent)
    return false;
  project.events.tell_progress("waiting for an agent to be ready");
  awaits_agent_since_ = awaits_agent_since_.value_or(project.now);
  return project.now < *awaits_agent_since_ + project.timeout();
}

project_steps::step_result project_steps::carry_out(
  site_plan& plan, const std::function<status()>& send,
  const std::function<step_result(const status&)>& then) {
  auto failed = send();
  auto awaited = std::exchange(plan.awaited, {});
  if (!awaited)
    return then(failed);
  project.events.tell_progress("waiting for " + awaited->tenant
                               + awaited->object
                               + ", which the next changes need");
  return await_deployment(awaited->id, project.now + project.wait_timeout(),
                          [this, &plan, send, then] {
                            return carry_out(plan, send, then);
                          });
}

Outcome project_steps::outcome_of(const site_plan& plan) const {
  Outcome outcome;
  if (release.number() != 0)
    outcome.set_release(release.number());
  outcome.set_tenant(project.request.tenant());
  for (const auto& deployment : plan.deployments)
    outcome.add_deployments(deployment.second);
  for (const auto& [tenant, apps] : plan.services)
    outcome.mutable_apps()->Add(apps.begin(), apps.end());
  for (const auto& [tenant, jobs] : plan.once_jobs)
    outcome.mutable_once_jobs()->Add(jobs.begin(), jobs.end());
  return outcome;
}

void project_steps::wind_up(bool undoes) {
  next_ = std::bind_front(&project_steps::remove_jobs, this, undoes);
}

project_steps::step_result project_steps::remove_jobs(bool undoes) {
  const auto& traces = project.traces;
  // An earlier leader may have started some.
  if (traces.has_jobs || project.request.repeats() > 0) {
    // If another master leads by now, these jobs may be the ones it needs.
    auto leads = planning::list_frameworks(project.cluster.ask);
    auto ids = leads ? list_jobs_from(project.scheduler, project.job_prefix())
                     : leads.error();
    if (!ids)
      return ids.error();
    for (const auto& id : *ids)
      if (auto failed = remove_temporary_job(project.scheduler, id))
        return failed;
  }
  if (!undoes || (traces.volumes.empty() && traces.secrets.empty()))
    return next_step{Outcome{}};
  enter(CLEANING_UP);
  return go(std::bind_front(&project_steps::remove_secrets, this));
}

project_steps::step_result project_steps::remove_secrets() {
  constexpr auto unmount_timeout = 60s;
  auto seen = release.latest_number();
  if (auto failed = release.load())
    return failed;
  // That release may name what this request has made.
  if (release.latest_number() != seen)
    return next_step{Outcome{}};
  for (const auto& reference : project.traces.secrets)
    if (auto failed = remove_secret(project, reference))
      return failed;
  return go(std::bind_front(&project_steps::remove_volumes, this,
                            project.now + unmount_timeout));
}

project_steps::step_result project_steps::remove_volumes(instant deadline) {
  if (auto failed = project.load())
    return failed;
  auto& ids = project.traces.volumes;
  // Another command may have given it to an app, whose data it then has.
  for (const auto& object : project.present)
    for (const auto& id : mounted_volumes(object))
      std::erase(ids, id);
  auto volumes = named_volumes_in(project.facts.volumes, project.facts.scope);
  for (; !ids.empty(); ids.pop_back()) {
    auto found = volumes.find(ids.back());
    if (found == volumes.end())
      continue;
    // The task that has filled it is ending.
    if (!found->second.users.empty() && project.now < deadline)
      return next_step{200ms};
    if (auto failed
        = project.cluster.change_volume(volume_request(found->second, {})))
      return fail(code_of(failed),
                  join_words({"volume " + ids.back(), text_of(failed)}, ": "));
  }
  return next_step{Outcome{}};
}

} // namespace agora::compose
