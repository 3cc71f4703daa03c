// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/operated_services.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

std::string operator_route(const std::string& framework) {
  return "/agora/operators/" + percent_encode(framework);
}

std::string provide_route(const std::string& framework, const std::string& id,
                          bool is_dry) {
  return operator_route(framework) + "/provide" + percent_encode(id)
         + "?dryRun=" + to_json(is_dry);
}

result<scheduler_answer> ask_operator(deployed_project& project,
                                      const site_object& service, bool is_dry) {
  auto body = service.fields;
  body.take("volumes");
  return project.scheduler.send(
    {"PUT", provide_route(service.kind, service.id, is_dry), std::move(body)});
}

void tell_operators_lines(deployed_project& project, const std::string& id,
                          const json_value& answer) {
  for (const auto& line : answer["changes"].items())
    project.events.note(join_words({id, line.text()}, ": "));
  for (const auto& line : answer["warnings"].items())
    project.events.warn({join_words({id, line.text()}, ": ")});
}

std::string operators_refusal(const site_object& service, const status& why) {
  return join_words({service.file, service.id, text_of(why)}, ": ");
}

/// Why the operator would start empty beside the data of a plain service; empty
/// if there is none.
std::string former_data_of(const deployed_project& project,
                           const site_object& service) {
  if (const auto* app = project.find("app", service.id))
    return app->fields["labels"][owner_label].text() == service.kind
             ? ""
             : "it runs as a plain service";
  const auto& named = service.fields["volumes"].items();
  for (const auto& id : project.options.volumes)
    if (id.starts_with(service.id + ".")
        || std::ranges::count(named, id, &json_value::text) > 0)
      return "the volume " + id + " may have its data";
  return {};
}

std::string way_to_import(const site_object& service) {
  return service.kind != postgres_operator_name
           ? "move that data, and remove both"
           : "to bring its data along, dump it, run `agora app destroy "
               + service.id
               + "`, and then `agora-postgres create` and `agora-postgres "
                 "import` with that id";
}

} // namespace

status check_operated(deployed_project& project, const site_objects& wanted) {
  std::vector<std::string> errors;
  for (const auto& service : wanted) {
    if (auto data = former_data_of(project, service); !data.empty()) {
      errors.push_back(operators_refusal(
        service, fail(errc::conflict,
                      join_words({data, way_to_import(service)}, "; "))));
      continue;
    }
    auto answer = ask_operator(project, service, true);
    auto code = answer ? errc::none : code_of(answer.error());
    // The operator has yet to start, and judges the keys then.
    if (code == errc::not_found || code == errc::unreachable)
      answer = project.scheduler.send(
        {"PUT", operator_route(service.kind) + "?dryRun=true"});
    if (!answer)
      errors.push_back(operators_refusal(service, answer.error()));
    else if (code == errc::not_found)
      project.events.note(service.id + ": is created by " + service.kind);
    else
      tell_operators_lines(project, service.id, answer->body);
  }
  return project.events.check(errors);
}

result<std::string> provide_operated(deployed_project& project,
                                     const site_objects& wanted) {
  std::string awaited;
  for (const auto& service : wanted) {
    auto answer = ask_operator(project, service, false);
    if (!answer && code_of(answer.error()) == errc::not_found) {
      auto failed
        = project.scheduler.change({"PUT", operator_route(service.kind)});
      answer = failed ? failed : ask_operator(project, service, false);
    }
    auto code = answer ? errc::none : code_of(answer.error());
    if (code == errc::not_found)
      return fail(errc::conflict,
                  service.kind
                    + " runs no services of projects; if it is of "
                      "an earlier release, run `agora framework "
                      "restart "
                    + service.kind + "`");
    if (!answer && code != errc::unreachable)
      return project.events.check(
        split_words(operators_refusal(service, answer.error()), "\n"));
    // A fix of the other services must not wait for an operator that is down.
    if (!answer && !project.is_forced)
      awaited = service.id + ": " + text_of(answer.error());
    if (!answer)
      continue;
    const auto& state = answer->body["state"].text();
    if (state != "ready" && (state != "pending" || !project.is_forced))
      awaited = service.id + ": " + answer->body["message"].text();
  }
  return awaited;
}

result<scheduler_answer> operated_removal::ask(const std::string& framework,
                                               const std::string& id,
                                               bool is_dry) const {
  return project_.scheduler.send(
    {"DELETE",
     provide_route(framework, id, is_dry) + "&data=" + to_json(deletes_data_)});
}

status operated_removal::choose() {
  for (const auto& object : project_.present) {
    const auto& owner = object.fields["labels"][owner_label].text();
    if (object.kind != "app" || owner.empty()
        || !object.id.starts_with(project_.group + "/"))
      continue;
    auto answer = ask(owner, object.id, true);
    if (!answer && code_of(answer.error()) != errc::not_found
        && !project_.is_forced)
      return answer.error();
    if (!answer) {
      project_.events.warn({join_words(
        {object.id, "stays, since the project's files have not made it:",
         deletion_by_owner(owner, object.id)})});
      continue;
    }
    operators_[object.id] = owner;
    tell_operators_lines(project_, object.id, answer->body);
    if (deletes_data_ && !answer->body["changes"].items().empty())
      deleted.push_back(object.id);
  }
  return {};
}

result<std::string> operated_removal::withdraw() {
  std::string awaited;
  for (const auto& [id, framework] : operators_) {
    auto answer = ask(framework, id, false);
    if (!answer && code_of(answer.error()) != errc::not_found)
      return answer.error();
    if (answer && answer->body["state"].text() != "ready")
      awaited = id + " to stop";
  }
  return awaited;
}

} // namespace agora::compose
