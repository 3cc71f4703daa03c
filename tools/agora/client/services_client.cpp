// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/services_client.hpp"

#include "actors/frameworks/service/framework_key.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <spdlog/fmt/fmt.h>

#include <cstdio>
#include <thread>

namespace agora {

namespace {

/// For a question that only finds out which scheduler to ask.
constexpr std::chrono::seconds locate_timeout{2};
/// A scheduler writes to an idle stream every 10 s.
constexpr std::chrono::seconds stream_silence{15};

result<session::FrameworkSummary>
subscribed_tenant(const session::FrameworkList& all, const std::string& path) {
  auto tenant = find_managed(all, path, "tenant");
  if (!tenant)
    return tenant.error();
  // Another scheduler may have its last address by now.
  if (tenant->state() != "connected")
    return fail(errc::unreachable,
                "the scheduler of tenant " + path
                  + " is not subscribed; `agora explain framework " + path
                  + "` says why");
  if (!is_service_framework(*tenant))
    return fail(errc::not_found, path + " is a framework, but no tenant");
  return tenant;
}

status refusal_of(const http_response& response) {
  auto parsed = parse_json(response.body);
  auto body = parsed ? *parsed : json_value{};
  auto text = body["message"].text();
  if (text.empty())
    text = "HTTP status " + std::to_string(response.status);
  if (!body["deployments"].is_null())
    text = "deployment " + body["deployments"].items().at(0)["id"].text()
           + " is still running; wait for it, or use --force";
  if (body["details"].is<std::string>())
    text += ": " + body["details"].text();
  const auto* separator = ": ";
  for (const auto& detail : body["details"].items())
    for (const auto& error : detail["errors"].items())
      text += std::exchange(separator, "; ") + detail["path"].text() + ": "
              + error.text();
  if (response.status == 404)
    return fail(errc::not_found, text);
  auto did_nothing = !field_value(response.headers, "Retry-After").empty();
  return fail(did_nothing ? errc::unreachable : errc::conflict, text);
}

/// A stream has a connection of its own, since its reader may ask meanwhile.
result<http_response> send_to_scheduler(const http_request& request,
                                        const http_client_options& options) {
  return options.on_data ? http_exchange(request, options)
                         : http_exchange_on_kept_connection(request, options);
}

} // namespace

services_client::services_client(tool_settings settings, std::string which)
  : settings_(std::move(settings)), which_(std::move(which)) {
  // nop
}

services_client::services_client(tool_settings settings,
                                 session::FrameworkSummary framework)
  : settings_(std::move(settings)), framework_(std::move(framework)) {
  // nop
}

result<std::string>
services_client::url_of(cluster_client& cluster,
                        const session::FrameworkSummary& framework) {
  framework_id_ = framework.info().id().value();
  if (!uses_tls())
    return framework.info().webui_url();
  // Its address is from before the cluster was secure, and may need TLS now.
  if (framework.state() != "connected"
      && framework.info().webui_url().starts_with("http://"))
    return fail(errc::unreachable,
                "the service framework has not subscribed over TLS yet");
  auto role = framework.has_lineage() ? framework.lineage().declaration().role()
                                      : scope_of(framework.info());
  session::ToolRequest request;
  ticket_role_ = role == "*" && !framework.has_lineage() ? "" : role;
  request.mutable_check_token()->set_ticket_role(ticket_role_);
  auto issued = cluster.ask(std::move(request));
  if (!issued)
    return issued.error();
  ticket_ = issued->token().token();
  return framework.info().webui_url();
}

result<std::string> services_client::viewer_ticket() const {
  if (!uses_tls())
    return std::string{};
  session::ToolRequest request;
  request.mutable_check_token()->set_ticket_role(ticket_ ? ticket_role_
                                                         : settings_.tenant);
  request.mutable_check_token()->set_ticket_only_views(true);
  auto issued = cluster_client{settings_.masters, settings_.timeout}.ask(
    std::move(request));
  if (!issued)
    return issued.error();
  return issued->token().token();
}

result<std::string> services_client::choose_url() {
  auto urls = split_words(which_, ", ");
  for (auto& url : urls) {
    if (!is_http_url(url))
      return fail(errc::invalid_config,
                  "--services: " + quoted_excerpt(url) + " is not a URL");
    url.erase(url.find_last_not_of('/') + 1);
  }
  auto options = with_credentials({});
  options.timeout = locate_timeout;
  auto answers = [&](const std::string& url) {
    auto pong = http_exchange({"GET", url + "/ping", {}, {}, {}}, options);
    // The request itself reports a certificate that is not trusted.
    return pong ? pong->status != 503
                : code_of(pong.error()) == errc::unauthenticated;
  };
  for (size_t tried = 0; tried < urls.size(); ++tried) {
    if (urls.size() == 1 || answers(urls[chosen_]))
      return urls[chosen_]
             + (settings_.tenant.empty()
                  ? ""
                  : "/tenants/" + percent_encode(settings_.tenant));
    chosen_ = (chosen_ + 1) % urls.size();
  }
  return fail(errc::unreachable, "no scheduler answers at " + which_);
}

bool services_client::is_replaced() const {
  auto other = *this;
  other.settings_.timeout = locate_timeout;
  auto located = other.locate();
  return located && *located != url_;
}

result<std::string> services_client::locate() {
  if (is_http_url(which_.substr(0, which_.find(','))))
    return choose_url();
  cluster_client cluster{settings_.masters, settings_.timeout};
  if (framework_)
    return url_of(cluster, *framework_);
  auto listed = living_frameworks(cluster);
  if (!listed)
    return listed.error();
  if (!settings_.tenant.empty()) {
    auto tenant = subscribed_tenant(*listed, settings_.tenant);
    return tenant ? url_of(cluster, *tenant) : tenant.error();
  }
  std::map<std::string, session::FrameworkSummary> known;
  for (const auto& framework : listed->frameworks())
    // Keys are unique; names are not.
    if (framework.key()
        == std::string{service_key_prefix} + framework.info().name())
      known[framework.info().name()] = framework;
  auto name
    = which_.empty() ? std::string{service::default_framework_name} : which_;
  if (known.contains(name) || (which_.empty() && known.size() == 1))
    return url_of(cluster,
                  known.contains(name) ? known[name] : known.begin()->second);
  // A tenant's token shows no root, but its own scheduler.
  if (auto who = known.empty() && uses_tls() ? own_principal(cluster)
                                             : session::Principal{};
      who && !who->role().empty()) {
    for (const auto& framework : listed->frameworks())
      if (is_service_framework(framework)
          && framework.lineage().declaration().role() == who->role())
        return url_of(cluster, framework);
    return fail(errc::unreachable,
                "this token is limited to the role " + who->role()
                  + ", which has no scheduler. A role belongs to a tenant, not "
                    "to a group of apps; use a token without --role, or see "
                    "`agora tenant create`");
  }
  if (known.empty())
    return fail(errc::unreachable, "the cluster has no service framework; "
                                   "`agorad services` starts one");
  std::string names;
  for (const auto& entry : known)
    names += " " + entry.first;
  return fail(errc::invalid_config, "--services: choose one of" + names);
}

result<http_response>
services_client::try_once(http_request request,
                          const http_client_options& options) {
  if (url_.empty()) {
    auto located = locate();
    if (!located)
      return located.error();
    url_ = *located;
  }
  request.target.insert(0, url_);
  if (!idempotency_key_.empty())
    request.headers.emplace_back("Idempotency-Key", idempotency_key_);
  auto response
    = send_to_scheduler(request, with_credentials(options, ticket_));
  // The ticket has expired, or has ended with a key rotation.
  if (response && response->status == 401 && ticket_ && locate() == url_)
    response = send_to_scheduler(request, with_credentials(options, ticket_));
  // A standby redirects event streams.
  if (response && response->status == 307) {
    request.target = field_value(response->headers, "Location");
    response = send_to_scheduler(
      request,
      with_credentials(
        options, std::string{field_value(response->headers, "Agora-Ticket")}));
  }
  if (!response && code_of(response.error()) == errc::unauthenticated)
    return fail(errc::unauthenticated,
                url_ + " is not trusted: " + text_of(response.error()));
  if (!response) {
    auto may_repeat = request.method == "GET" || repeats_changes_
                      || code_of(response.error()) == errc::unreachable;
    return fail(
      may_repeat ? errc::unreachable : errc::timeout,
      "the service framework at " + url_ + ": " + text_of(response.error())
        + (may_repeat ? "" : "; the change may or may not have been applied"));
  }
  print_warnings(response->headers);
  if (response->status == 503 && repeats_changes_)
    return fail(errc::unreachable, text_of(refusal_of(*response)));
  if (response->status / 100 != 2)
    return refusal_of(*response);
  return response;
}

result<http_response> services_client::exchange(const http_request& request,
                                                http_client_options options) {
  constexpr std::chrono::milliseconds pause{100};
  auto deadline = std::chrono::steady_clock::now() + settings_.timeout;
  options.timeout = options.on_data ? stream_silence : settings_.timeout;
  options.connect_timeout = std::max<std::chrono::milliseconds>(
    locate_timeout, settings_.timeout / 5);
  options.is_repeatable = repeats_changes_;
  options.is_replaced = [this] {
    return is_replaced();
  };
  for (;;) {
    auto response = try_once(request, options);
    if (response || code_of(response.error()) != errc::unreachable)
      return response;
    url_.clear();
    // A stream that broke is resumed by the caller, who knows from where.
    if (options.on_data || std::chrono::steady_clock::now() + pause >= deadline)
      return response;
    std::this_thread::sleep_for(pause);
  }
}

result<services_client::answer> services_client::ask(const std::string& method,
                                                     const std::string& path,
                                                     const json_value& body) {
  auto response = exchange({method,
                            path,
                            {{"Content-Type", "application/json"}},
                            body.is_null() ? "" : to_json(body),
                            {}});
  if (!response)
    return response.error();
  auto parsed = response->body.empty()
                  ? json_value{}
                  : parse_json(response->body, {1024, SIZE_MAX});
  if (!parsed)
    return parsed.error();
  return answer{
    std::move(*parsed),
    std::string{field_value(response->headers, "Marathon-Deployment-Id")}};
}

result<json_value> services_client::get(const std::string& path) {
  auto got = ask("GET", path);
  if (!got)
    return got.error();
  return std::move(got->body);
}

result<json_value> services_client::get_pages(const std::string& path,
                                              const char* key, size_t limit) {
  constexpr size_t page_limit = 1000;
  json_array all;
  for (std::string after;;) {
    auto page = get(fmt::format(
      "{}limit={}{}", path, std::min(page_limit, limit - all.size()), after));
    if (!page || !(*page)[key].is<json_array>())
      return page ? fail(errc::malformed_message, "the answer has no list")
                  : page.error();
    const auto& items = (*page)[key].items();
    all.insert(all.end(), items.begin(), items.end());
    const auto& next = (*page)["next"].text();
    if (next.empty() || items.empty() || all.size() >= limit) {
      page->set(key, std::move(all));
      return page;
    }
    after = "&after=" + percent_encode(next);
  }
}

void services_client::repeat_under_key() {
  constexpr size_t key_bytes = 16;
  idempotency_key_ = encode_hex(secure_random(key_bytes));
  repeat_changes();
}

void services_client::print_warnings(const http_fields& headers) {
  auto words = split_words(field_value(headers, codes::warnings_header), " ");
  size_t next = 0;
  for (const auto& [name, text] : headers) {
    if (name != "Agora-Warning")
      continue;
    auto code = next < words.size() ? words[next++] : "";
    if (std::ranges::count(printed_warnings_, text, &api_warning::text) > 0)
      continue;
    printed_warnings_.push_back(
      {text, code == "-" ? "" : code, text.substr(0, text.find(": "))});
    std::fprintf(stderr, "agora: warning: %s\n", printable(text).c_str());
  }
}

} // namespace agora
