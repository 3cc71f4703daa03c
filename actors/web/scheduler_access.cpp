// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/scheduler_access.hpp"

#include "actors/web/destinations.hpp"
#include "runtime/http/cluster_request.hpp"

namespace agora::web {

namespace {

constexpr std::chrono::seconds scheduler_answer_timeout{5};
constexpr std::chrono::seconds scheduler_survey_timeout{20};

result<json_value> read_scheduler_json(const std::string& url,
                                       http_client_options options) {
  options.timeout = scheduler_answer_timeout;
  options.body_bytes = size_t{8} << 20;
  auto got = http_exchange({"GET", url, {}, {}, {}}, options);
  if (got && got->status == 404)
    return fail(errc::not_found, "its scheduler lacks the route");
  if (auto body = parse_json(got && got->status == 200 ? got->body : ""))
    return body;
  // The reason would tell a tenant which ports the master can reach.
  return fail(errc::unreachable, "its scheduler does not answer");
}

} // namespace

doctor::scheduler_survey survey_schedulers(master_reader& reader,
                                           const session::FrameworkList& all,
                                           bool is_secure,
                                           const std::stop_token& stop) {
  std::map<std::string, std::string> tickets;
  for (const auto& one : all.frameworks())
    if (is_secure && doctor::serves_runtime(one)) {
      auto ticket = ticket_for(reader, one, !doctor::has_apps(one));
      tickets[one.info().id().value()] = ticket ? *ticket : "";
    }
  auto get
    = [tickets = std::move(tickets), is_secure, stop,
       deadline = std::chrono::steady_clock::now() + scheduler_survey_timeout](
        const session::FrameworkSummary& framework,
        const std::string& path) -> result<json_value> {
    const auto& url = framework.info().webui_url();
    if ((is_secure && !url.starts_with("https://"))
        || std::chrono::steady_clock::now() > deadline)
      return fail(errc::unreachable, "its scheduler was not asked");
    http_client_options options;
    options.request_target = path;
    options.is_replaced
      = std::bind_front(&std::stop_token::stop_requested, stop);
    return read_scheduler_json(
      url, with_credentials(
             std::move(options),
             is_secure ? tickets.at(framework.info().id().value()) : ""));
  };
  return {std::move(get), [&reader] {
            return reader.list(&session::ToolRequest::mutable_get_volumes,
                               session::GetReservations{},
                               &session::ToolResponse::mutable_volumes);
          }};
}

} // namespace agora::web
