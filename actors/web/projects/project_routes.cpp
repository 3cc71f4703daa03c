// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/project_routes.hpp"

#include "actors/projects/planner/project_steps.hpp"
#include "actors/projects/requests/projects_actor.hpp"
#include "actors/projects/site/list_pages.hpp"
#include "actors/projects/site/scheduler_choice.hpp"
#include "actors/web/api/answer_codec.hpp"
#include "actors/web/destinations.hpp"
#include "actors/web/leader_routes.hpp"
#include "actors/web/projects/push_route.hpp"
#include "actors/web/projects/request_access.hpp"
#include "actors/web/projects/upload_route.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora::web {

namespace {

template <class Message>
std::function<void(result<Message>)> reply_in_json(const exchange& asked) {
  return [reply = asked.reply](const result<Message>& shown) {
    reply->send(shown ? uncached_json(to_json_answer(*shown))
                      : coded_error(shown.error()));
  };
}

/// The caller sees only the schedulers that it may use.
result<session::FrameworkSummary> scheduler_for(master_reader& reader,
                                                const exchange& asked,
                                                const std::string& tenant,
                                                const std::string& services) {
  auto all = planning::list_frameworks([&](session::ToolRequest request) {
    return ask_all_pages(std::move(request),
                         [&](const session::ToolRequest& page) {
                           return reader.ask(page);
                         });
  });
  auto found = all ? find_scheduler(*all, tenant, services,
                                    [&] {
                                      return scope_of(asked.who());
                                    })
                   : all.error();
  if (!found)
    return found;
  auto role = role_of(*found);
  if (auto denied
      = authorize_in_project(asked.who().get(), permission::operate,
                             role == "*" && !found->has_lineage() ? "" : role))
    return denied;
  return found;
}

status check_request(const compose::ProjectRequest& request,
                     const std::string& group) {
  constexpr size_t word_bytes = 1'000;
  if (!request.has_action() || compose::group_of(request.name()) != group
      || request.name().size() > word_bytes
      || !is_token(request.folder() + request.tag(), "", word_bytes)
      || request.folder().empty())
    return fail(errc::invalid_argument,
                "the request needs an action, a folder and its project's name");
  return {};
}

std::string name_of_caller(const exchange& asked) {
  return is_authenticated(asked.who()) ? asked.who()->name() : "";
}

/// PROJECT/requests and PROJECT/requests/ID, on the leader.
struct request_routes {
  master_handles node;
  compose::projects_actor projects;
  std::stop_token stop;

  answer serve(master_reader& reader, const exchange& asked) const {
    const auto& path = asked.target.path;
    const auto& method = asked.request.method;
    auto id = path.size() > 2 ? path[2] : "";
    if (path.size() < 2 || path.size() > 3 || path[1] != "requests"
        || (path.size() == 2 ? method == "POST" : !uploads::is_request_id(id)))
      return fail(errc::not_found, "a project has no such route");
    auto group = compose::group_of(path[0]);
    if (auto own = project_of(asked.who()); !own.contains_group(group))
      return outside_of(own);
    auto call = method == "POST" ? read_turn(reader, asked, group, id)
                                 : read_query(reader, asked, group, id);
    if (!call)
      return call.error();
    caf::anon_send(projects, std::move(*call));
    return answered();
  }

  result<compose::request_call> read_turn(master_reader& reader,
                                          const exchange& asked,
                                          const std::string& group,
                                          const std::string& id) const {
    constexpr size_t key_bytes = 16;
    compose::turn_call call{id, {}, {}, {}};
    if (!call.turn.ParseFromString(asked.request.body)
        || call.turn.key().size() != key_bytes)
      return fail(errc::malformed_message, "the body is no agora.compose.Turn");
    auto masters = master_reader{node, nullptr}.masters();
    if (!masters || masters->leader() != masters->answered_by())
      return fail(errc::not_leader, "this master does not lead");
    if (call.turn.has_request()) {
      auto submitted = submit(reader, asked, group, id, call.turn.request(),
                              masters->term());
      if (!submitted)
        return submitted.error();
      call.submitted = std::move(*submitted);
    }
    call.reply = [reply
                  = asked.reply](const result<compose::RequestView>& view) {
      reply->send(view ? http_response{200,
                                       {{"Content-Type", uploads::turn_type}},
                                       view->SerializeAsString()}
                       : coded_error(view.error()));
    };
    return compose::request_call{std::move(call)};
  }

  result<compose::submission>
  submit(master_reader& reader, const exchange& asked, const std::string& group,
         const std::string& id, compose::ProjectRequest request,
         uint64_t term) const {
    // A step holds one of a few threads for that long.
    constexpr uint32_t longest_timeout_ms = 120'000;
    if (auto bad = check_request(request, group))
      return bad;
    auto scheduler
      = scheduler_for(reader, asked, request.tenant(), request.services());
    if (!scheduler)
      return scheduler.error();
    request.set_tenant(scheduler->lineage().path());
    const auto& role = scheduler->lineage().declaration().role();
    const std::chrono::milliseconds timeout{
      std::min(request.timeout_ms(), longest_timeout_ms)};
    return compose::submission{
      {scheduler->info().id().value(), group},
      role.substr(0, role.find('/')),
      name_of_caller(asked),
      compose::make_procedure(
        access_for(node, {asked.who(), *scheduler, term, timeout, stop}), id,
        std::move(request))};
  }

  static result<compose::request_call> read_query(master_reader& reader,
                                                  const exchange& asked,
                                                  const std::string& group,
                                                  const std::string& id) {
    auto cancels = asked.request.method == "DELETE";
    for (const auto& [name, value] : asked.target.query)
      if (name != "tenant" && name != "services"
          && (name != "after" || cancels || id.empty()))
        return fail(errc::invalid_argument,
                    "the parameter " + quoted_excerpt(name) + " is unknown");
    auto after = asked.number("after", 0);
    auto scheduler = after ? scheduler_for(reader, asked, asked.query("tenant"),
                                           asked.query("services"))
                           : after.error();
    if (!scheduler)
      return scheduler.error();
    const compose::project_key project{scheduler->info().id().value(), group};
    if (!cancels && !id.empty())
      return compose::request_call{compose::watch_call{
        project, id,
        static_cast<uint32_t>(std::min<int64_t>(*after, UINT32_MAX)),
        reply_in_json<compose::RequestView>(asked)}};
    return compose::request_call{compose::list_call{
      project, id,
      cancels ? std::optional{name_of_caller(asked)} : std::nullopt,
      reply_in_json<compose::RequestList>(asked)}};
  }
};

} // namespace

std::shared_ptr<void>
add_project_routes(router& routes, master_handles& node,
                   const std::filesystem::path& directory) {
  auto open = std::make_shared<std::atomic<size_t>>();
  node.add_metrics = [open, others = node.add_metrics](auto& all) {
    if (others)
      others(all);
    all["master/project_requests_open"] = static_cast<double>(*open);
  };
  const std::stop_source stop;
  const request_routes requests{
    node, compose::spawn_projects(*node.system, open), stop.get_token()};
  auto serve_request = leader_routes{routes, node}.at_leader(
    std::bind_front(&request_routes::serve, requests));
  auto senders = std::make_shared<sender_pool>(node, directory / "uploads");
  routes.add("agora/v1/projects", permission::operate, lane::quick,
             for_projects<mesos::route_handler>([=](exchange& asked) {
               const auto& method = asked.request.method;
               return method == "PUT"
                          || (method == "DELETE"
                              && asked.target.path.size() < 2)
                        ? serve_upload(*senders, asked)
                        : serve_request(asked);
             }),
             "GET, POST, PUT, DELETE");
  routes.add("git", permission::operate, lane::quick,
             for_projects<mesos::route_handler>(
               [senders, caches = directory / "pushes"](exchange& asked) {
                 return serve_push(*senders, caches, asked);
               }),
             "GET, POST");
  return {nullptr, [stop, owned = own_actor(requests.projects)](void*) {
            std::stop_source{stop}.request_stop();
          }};
}

} // namespace agora::web
