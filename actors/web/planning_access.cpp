// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/planning_access.hpp"

#include "actors/frameworks/service/framework_key.hpp"
#include "actors/web/destinations.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/cluster_request.hpp"

#include <atomic>
#include <mutex>

namespace agora::web {

namespace {

/// With one more answer, below the time for which a standby awaits the leader.
constexpr std::chrono::seconds planning_timeout{10};
constexpr std::chrono::seconds planning_answer_timeout{5};
constexpr size_t planning_answer_bytes = size_t{32} << 20;
constexpr size_t planning_values_limit = 2'000'000;
constexpr size_t planning_bytes_limit = size_t{64} << 20;

/// What the links of one request share.
struct planning_session {
  planning_session(master_reader& own, planning_caller caller)
    : reader(own), who(std::move(caller)) {
    // nop
  }

  master_reader& reader;
  planning_caller who;
  /// Guards the reader, because a drill's threads ask for tickets.
  std::mutex mutex;
  std::atomic<size_t> bytes = 0;
  std::chrono::steady_clock::time_point deadline
    = std::chrono::steady_clock::now() + planning_timeout;
};

template <class Query, class List>
result<session::ToolResponse>
whole_list(master_reader& reader, session::ToolRequest& request,
           Query* (session::ToolRequest::*choose)(),
           List* (session::ToolResponse::*part)()) {
  auto all = reader.list(choose, *(request.*choose)(), part);
  if (!all)
    return all.error();
  session::ToolResponse response;
  (response.*part)()->Swap(&*all);
  return response;
}

result<session::ToolResponse> ask_for_plan(planning_session& own,
                                           session::ToolRequest request) {
  using session::ToolRequest;
  using session::ToolResponse;
  const std::lock_guard guard{own.mutex};
  if (request.has_get_agents())
    return whole_list(own.reader, request, &ToolRequest::mutable_get_agents,
                      &ToolResponse::mutable_agents);
  if (request.has_get_frameworks())
    return whole_list(own.reader, request, &ToolRequest::mutable_get_frameworks,
                      &ToolResponse::mutable_frameworks);
  if (request.has_get_roles())
    return whole_list(own.reader, request, &ToolRequest::mutable_get_roles,
                      &ToolResponse::mutable_roles);
  if (request.has_get_volumes())
    return whole_list(own.reader, request, &ToolRequest::mutable_get_volumes,
                      &ToolResponse::mutable_volumes);
  return own.reader.ask(std::move(request));
}

result<session::FrameworkSummary>
choose_scheduler(const session::FrameworkList& all,
                 const planning_caller& who) {
  const auto& tenant = who.tenant;
  const auto& services = who.services;
  if (!tenant.empty() && !services.empty())
    return fail(errc::invalid_argument, "give tenant or services, not both");
  if (!tenant.empty())
    return planning::find_managed(all, tenant, "tenant");
  std::vector<const session::FrameworkSummary*> found;
  for (const auto& one : all.frameworks()) {
    // A tenant's token shows no root, but its own scheduler.
    auto is_meant = one.has_lineage()
                      ? services.empty() && role_of(one) == who.role
                      : services.empty() || one.info().name() == services;
    if (!serves_apps(one) || !is_meant)
      continue;
    if (one.has_lineage()
        || one.info().name() == service::default_framework_name)
      return one;
    found.push_back(&one);
  }
  if (found.size() == 1)
    return *found.front();
  return found.empty()
           ? fail(errc::not_found, "there is no such service framework")
           : fail(errc::invalid_argument,
                  "there are several service frameworks; name one as services");
}

status scheduler_refusal(const http_response& response) {
  constexpr size_t text_bytes = 1'000;
  auto body = parse_json(response.body);
  auto text = body ? (*body)["message"].text().substr(0, text_bytes) : "";
  if (text.empty())
    text = "HTTP status " + std::to_string(response.status);
  return fail(response.status == 404   ? errc::not_found
              : response.status == 403 ? errc::permission_denied
              : response.status >= 500 ? errc::unreachable
                                       : errc::conflict,
              text);
}

/// A tenant chooses its scheduler's address, so nothing is sent there before
/// the server has named the framework.
class scheduler_sender {
public:
  using finder = std::function<result<session::FrameworkSummary>()>;

  scheduler_sender(std::shared_ptr<planning_session> own, finder find)
    : own_(std::move(own)), find_(std::move(find)) {
    // nop
  }

  result<std::string> operator()(const http_request& request) {
    if (auto bad = origin_.empty() ? locate() : status{})
      return bad;
    auto got = send(origin_, request);
    if (!got)
      return got.error();
    if (got->status / 100 != 2)
      return scheduler_refusal(*got);
    return std::move(got->body);
  }

private:
  status locate() {
    auto framework = find_();
    if (!framework)
      return framework.error();
    if (!serves_apps(*framework))
      return fail(errc::not_found, "that framework is no tenant");
    const auto& url = framework->info().webui_url();
    auto is_secure = own_->who.is_secure;
    if (framework->state() != "connected" || !is_plain_origin(url, is_secure))
      return fail(errc::unreachable, "its scheduler is not subscribed");
    if (is_secure) {
      const std::lock_guard guard{own_->mutex};
      auto issued = ticket_for(own_->reader, *framework);
      if (!issued)
        return issued.error();
      ticket_ = std::move(*issued);
    }
    auto info = send(url, {"GET", "/v2/info", {}, {}, {}});
    if (!info)
      return info.error();
    if (check_identity(info, framework->info().id().value()))
      return fail(errc::unreachable, "its scheduler does not answer");
    origin_ = url;
    return {};
  }

  result<http_response> send(const std::string& origin, http_request request) {
    if (std::chrono::steady_clock::now() > own_->deadline
        || own_->bytes > planning_bytes_limit)
      return fail(errc::limit_reached, "the schedulers' answers take over 10 s "
                                       "or 64 MiB; name a smaller group");
    auto options = with_credentials({}, ticket_);
    options.timeout = planning_answer_timeout;
    options.body_bytes = planning_answer_bytes;
    options.is_replaced
      = std::bind_front(&std::stop_token::stop_requested, own_->who.stop);
    options.request_target = std::exchange(request.target, origin);
    auto got = http_exchange(request, options);
    // The reason would tell a tenant which ports the master can reach.
    if (!got)
      return fail(errc::unreachable, "its scheduler does not answer");
    own_->bytes += got->body.size();
    return got;
  }

  std::shared_ptr<planning_session> own_;
  finder find_;
  std::string origin_;
  std::string ticket_;
};

} // namespace

planning::cluster_access access_for(master_reader& reader,
                                    planning_caller caller) {
  auto own = std::make_shared<planning_session>(reader, std::move(caller));
  const planning::master_call ask = [own](session::ToolRequest request) {
    return ask_for_plan(*own, std::move(request));
  };
  auto link_to = [own](const session::FrameworkSummary& framework) {
    auto find = [framework] {
      return framework;
    };
    return planning::scheduler_link{scheduler_sender{own, find},
                                    planning_values_limit};
  };
  auto find_apps = [own]() -> result<session::FrameworkSummary> {
    auto all = planning::list_frameworks([&](session::ToolRequest request) {
      return ask_for_plan(*own, std::move(request));
    });
    return all ? choose_scheduler(*all, own->who) : all.error();
  };
  return {ask,
          link_to,
          {scheduler_sender{own, find_apps}, planning_values_limit},
          own->deadline};
}

} // namespace agora::web
