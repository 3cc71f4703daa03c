// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/input_planner.hpp"

#include "actors/frameworks/job/planning/join_rounds.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

constexpr size_t inputs_bytes_limit = size_t{64} << 10;

size_t input_bytes_of(const Run& run) {
  size_t bytes = 0;
  for (const auto* values : {&run.inputs(), &run.unwritten()})
    for (const auto& [name, value] : *values)
      bytes += name.size() + value.size();
  return bytes;
}

std::optional<Run> run_beside(const job_context& context,
                              const std::string& job, const Run& member) {
  const auto* entry
    = context.runs.find(run_id_in_workflow(context, job, member));
  return entry != nullptr ? std::optional{entry->record()} : std::nullopt;
}

/// The parents in a run's workflow, those at fault first. A skipped peer may
/// have no record of its own.
std::vector<Workflow::Step> parent_steps(const job_context& context,
                                         const Run& run) {
  std::vector<Workflow::Step> steps;
  for (const auto& job : context.jobs.graph().parents_of(run.job()))
    if (auto parent = run_beside(context, job, run))
      steps.push_back(step_of(context, *parent));
    else if (const auto* joined
             = context.workflows.of_peer({job, run.planned_at()});
             joined != nullptr && joined->id() == run.workflow())
      steps.push_back(*find_step(*joined, job));
  std::stable_partition(steps.begin(), steps.end(), is_fault);
  return steps;
}

std::string describe_parents(std::vector<Workflow::Step> steps) {
  // Linux limits a variable to 128 KiB.
  constexpr size_t parents_limit = 50;
  steps.resize(std::min(steps.size(), parents_limit));
  return to_json(to_json_array(steps, [](const Workflow::Step& step) {
    json_object view{{"job", step.job()},
                     {"state", Run::State_Name(step.state())}};
    if (step.has_reason())
      view.emplace_back("reason", step.reason());
    if (step.has_exit_code())
      view.emplace_back("exitCode", step.exit_code());
    return view;
  }));
}

/// The outputs of the jobs before `id`, each with the nearest job that has it.
std::map<std::string, std::string> outputs_before(const job_context& context,
                                                  const std::string& id) {
  std::map<std::string, std::string> outputs;
  auto jobs = context.jobs.graph().parents_of(id);
  auto seen = std::set(jobs.begin(), jobs.end());
  for (size_t i = 0; i < jobs.size(); ++i) {
    auto job = context.jobs.find(jobs[i])->definition();
    for (const auto& name : job.outputs())
      outputs.emplace(name, job.id());
    for (const auto& parent : job.after())
      if (seen.insert(parent).second)
        jobs.push_back(parent);
  }
  return outputs;
}

/// The order is that of the task's variables.
const std::string* find_value(const Job& job, const Run& run,
                              const std::string& name) {
  for (const auto* values :
       {&run.parameters(), &run.inputs(), &job.parameters(), &run.defaults()})
    if (values->contains(name))
      return &values->at(name);
  return nullptr;
}

/// plan_indexes() fails a run that has gone past the limit.
/// @param to The run's `inputs` or `unwritten`.
void add_unknown_names(const Run& run, parameter_map& to,
                       const parameter_map& values) {
  for (auto bytes = input_bytes_of(run); const auto& value : values)
    if (bytes <= inputs_bytes_limit && !run.inputs().contains(value.first)
        && to.insert(value).second)
      bytes += value.first.size() + value.second.size();
}

/// A failed run's output may name half a file. So a step that does not handle
/// failures gets it only if it has no other value.
parameter_map take_doubtful_outputs(const job_entry& job, const Run& run,
                                    std::vector<Run>& sources) {
  parameter_map doubtful;
  for (auto& source : sources)
    if (source.state() != Run::SUCCEEDED && !handles_failure(job.trigger))
      for (const auto& value : std::exchange(*source.mutable_outputs(), {}))
        if (find_value(job.definition(), run, value.first) == nullptr)
          doubtful.insert(value);
  return doubtful;
}

/// A join of different schedules has parents in other workflows. Their outputs
/// fill its gaps, and replace no default.
void borrow_inputs(const job_context& context, Run& run) {
  if (run.unwritten().empty())
    return;
  auto missing
    = find_missing_inputs(context.jobs.find(run.job())->definition(), run);
  for (const auto& partner : find_partners(context, run))
    for (const auto* values : {&partner.outputs(), &partner.inputs()})
      for (const auto& value : *values)
        if (missing.erase(value.first) > 0
            && input_bytes_of(run) <= inputs_bytes_limit) {
          run.mutable_unwritten()->erase(value.first);
          run.mutable_inputs()->insert(value);
        }
}

} // namespace

std::string find_failed_step(const job_context& context, const Run& run) {
  for (const auto& step : parent_steps(context, run)) {
    if (step.follows_failure())
      return run_beside(context, step.job(), run).value_or(Run{}).failed_step();
    if (is_fault(step))
      return step.job();
  }
  return {};
}

void gather_inputs(const job_context& context, Run& run) {
  if (!run.has_parent_results()
      && handles_failure(context.jobs.find(run.job())->trigger))
    run.set_parent_results(describe_parents(parent_steps(context, run)));
  auto jobs = context.jobs.graph().parents_of(run.job());
  auto seen = std::set(jobs.begin(), jobs.end());
  std::vector<Run> sources;
  parameter_map declared;
  for (size_t i = 0; i < jobs.size(); ++i) {
    auto job = context.jobs.find(jobs[i])->definition();
    for (const auto& name : job.outputs())
      declared.insert({name, job.id()});
    auto source = run_beside(context, job.id(), run);
    if (source && source->state() != Run::SKIPPED)
      sources.push_back(std::move(*source));
    else // It has no inputs to pass on.
      for (const auto& parent : job.after())
        if (seen.insert(parent).second)
          jobs.push_back(parent);
  }
  run.clear_unwritten();
  // A parent may have been retried since, or have left the history.
  auto earlier = std::exchange(*run.mutable_inputs(), {});
  auto doubtful
    = take_doubtful_outputs(*context.jobs.find(run.job()), run, sources);
  for (auto values : {&Run::outputs, &Run::inputs})
    for (const auto& source : sources)
      add_unknown_names(run, *run.mutable_inputs(), (source.*values)());
  for (const auto* values : {&doubtful, &earlier})
    add_unknown_names(run, *run.mutable_inputs(), *values);
  add_unknown_names(run, *run.mutable_unwritten(), declared);
  for (const auto& source : sources)
    add_unknown_names(run, *run.mutable_unwritten(), source.unwritten());
  borrow_inputs(context, run);
}

parameter_map find_missing_inputs(const Job& job, const Run& run) {
  parameter_map missing;
  for (const auto& [name, source] : run.unwritten())
    if (find_value(job, run, name) == nullptr
        && !job.task().env().contains(name)
        && !job.task().secret_env().contains(name))
      missing[name] = source;
  return missing;
}

std::string describe_inputs(const parameter_map& inputs) {
  constexpr size_t names_limit = 5;
  std::vector<std::string> names;
  for (const auto& [name, source] : inputs)
    names.push_back((name + " of ").append(source));
  std::ranges::sort(names);
  if (names.size() > names_limit) {
    names.resize(names_limit);
    names.back()
      += " and " + std::to_string(inputs.size() - names_limit) + " more";
  }
  return join_words(names, ", ");
}

result<uint32_t> plan_indexes(const Job& job, const Run& run) {
  if (input_bytes_of(run) > inputs_bytes_limit)
    return fail(errc::limit_reached,
                "the outputs of the steps before it are larger than 64 KiB");
  for (const auto& name : required_names(job))
    if (find_value(job, run, name) == nullptr)
      return fail(errc::invalid_argument,
                  "it requires " + name
                    + ", which no parameter or earlier output has set");
  // Without DIR, `rm -rf "scratch/$DIR"` would remove the files of all runs.
  parameter_map needed;
  for (const auto& input : run.missing_inputs())
    if (needs_variable(job, input.first))
      needed.insert(input);
  if (!needed.empty())
    return fail(errc::invalid_argument,
                "it was not run, because it lacks " + describe_inputs(needed)
                  + " and has no default in `parameters`");
  if (const auto* value = find_value(job, run, array_source_of(job)))
    return array_size_of(job, *value);
  return run.count();
}

void validate_start(const job_context& context,
                    const std::vector<std::string>& first,
                    const parameter_map& given, findings& found) {
  const std::string path = "/parameters";
  std::set<std::string> declared;
  std::set<std::string> supplied;
  std::vector<std::pair<std::string, std::string>> required;
  auto is_first = [&](const std::string& id) {
    return std::ranges::count(first, id) > 0;
  };
  for (const auto& id : context.jobs.graph().with_followers(first)) {
    auto job = context.jobs.find(id)->definition();
    for (const auto& parameter : job.parameters()) {
      declared.insert(parameter.first);
      if (is_first(id))
        supplied.insert(parameter.first);
    }
    supplied.insert(job.outputs().begin(), job.outputs().end());
    for (const auto& name : required_names(job))
      required.emplace_back(name, id);
    if (const auto& source = array_source_of(job);
        !source.empty() && given.contains(source))
      if (auto size = array_size_of(job, given.at(source)); !size)
        found.require(false, path, text_of(size.error()));
  }
  for (const auto& entry : required)
    declared.insert(entry.first);
  // A start in the middle would otherwise succeed with empty variables.
  auto start = context.jobs.find(first.front())->definition();
  std::vector<std::string> missing;
  for (const auto& [name, id] : outputs_before(context, start.id())) {
    declared.insert(name);
    if (!given.contains(name) && !start.parameters().contains(name))
      missing.push_back((name + " of ").append(id));
  }
  found.require(missing.empty(), path,
                "must stand in for the outputs of earlier steps: "
                  + join_words(missing, ", ")
                  + ". Set them, or start the first step");
  validate_parameters(start, given, path, found, declared);
  for (const auto& [name, id] : required)
    found.require(given.contains(name)
                    || (supplied.contains(name) && !is_first(id)),
                  "/parameters/" + name, "is required by " + id);
}

} // namespace agora::jobs
