// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/request_access.hpp"

#include "actors/projects/site/list_pages.hpp"
#include "actors/web/destinations.hpp"
#include "runtime/contract/leader_term.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"
#include "runtime/security/crypto.hpp"

#include <condition_variable>
#include <mutex>

namespace agora::web {

namespace {

class sender_link {
public:
  sender_link(master_handles node, request_sender sender)
    : node_(std::move(node)), sender_(std::move(sender)) {
    // nop
  }

  result<session::ToolResponse> ask(session::ToolRequest request) {
    if (auto failed = check_leads())
      return failed;
    master_reader reader{node_, sender_.who};
    auto answer = ask_all_pages(std::move(request),
                                [&](const session::ToolRequest& page) {
                                  return reader.ask(page);
                                });
    if (auto code = answer ? errc::none : code_of(answer.error());
        code == errc::not_leader || code == errc::session_lost
        || code == errc::shutting_down)
      deposed_ = answer.error();
    return answer;
  }

  result<scheduler_answer> send(const scheduler_request& asked) {
    constexpr std::chrono::milliseconds retry_pause{100};
    constexpr size_t key_bytes = 16;
    http_request request{asked.method,
                         asked.path,
                         {{"Content-Type", "application/json"}},
                         asked.body.is_null() ? "" : to_json(asked.body),
                         {}};
    request.headers.emplace_back(leader_term::header,
                                 std::to_string(sender_.term));
    if (asked.needs_key)
      request.headers.emplace_back("Idempotency-Key",
                                   encode_hex(secure_random(key_bytes)));
    auto deadline = std::chrono::steady_clock::now() + sender_.timeout;
    for (;; sleep(retry_pause)) {
      auto answer = send_once(request);
      if (answer || code_of(answer.error()) != errc::unreachable)
        return answer;
      origin_.clear();
      if (std::chrono::steady_clock::now() + retry_pause >= deadline)
        return answer;
    }
  }

  void sleep(std::chrono::milliseconds pause) {
    std::mutex mutex;
    std::unique_lock guard{mutex};
    std::condition_variable_any{}.wait_for(guard, sender_.stop, pause, [] {
      return false;
    });
  }

private:
  [[nodiscard]] status check_leads() const {
    return sender_.stop.stop_requested()
             ? fail(errc::shutting_down, "this master stops")
             : deposed_;
  }

  result<scheduler_answer> send_once(const http_request& request) {
    constexpr size_t values_limit = 4'000'000;
    // Another tenant's scheduler may get the address of one that has ended.
    constexpr std::chrono::seconds trusted_time{1};
    auto failed = check_leads();
    if (!failed
        && (origin_.empty()
            || std::chrono::steady_clock::now() > used_at_ + trusted_time))
      failed = locate();
    if (failed)
      return failed;
    auto got = exchange_with(origin_, request);
    used_at_ = std::chrono::steady_clock::now();
    if (!got)
      return got.error();
    if (got->status / 100 == 2)
      return answer_in(*got, values_limit);
    if (got->status == leader_term::outdated_status)
      return deposed_ = fail(errc::not_leader, "this master no longer leads");
    // A ticket may have expired, or have ended with a key rotation.
    auto refusal = refusal_in(*got);
    return got->status == 401 || got->status == 503
             ? fail(errc::unreachable, text_of(refusal))
             : refusal;
  }

  result<session::FrameworkSummary> find_framework() {
    // The route has just found it.
    if (!std::exchange(is_known_stale_, true))
      return sender_.scheduler;
    auto all
      = planning::list_frameworks(std::bind_front(&sender_link::ask, this));
    if (!all)
      return all.error();
    for (const auto& framework : all->frameworks())
      if (framework.info().id().value()
          == sender_.scheduler.info().id().value())
        return framework;
    return fail(errc::not_found, "the project's scheduler has ended");
  }

  /// A tenant chooses its scheduler's address, so nothing is sent there before
  /// the server has named the framework.
  status locate() {
    auto framework = find_framework();
    if (!framework)
      return framework.error();
    const auto& url = framework->info().webui_url();
    auto is_secure = is_authenticated(sender_.who);
    if (framework->state() != "connected" || !is_plain_origin(url, is_secure))
      return fail(errc::unreachable, "its scheduler is not subscribed");
    if (is_secure) {
      master_reader reader{node_, sender_.who};
      auto issued = ticket_for(reader, *framework);
      if (!issued)
        return issued.error();
      ticket_ = std::move(*issued);
    }
    if (check_identity(exchange_with(url, {"GET", "/v2/info", {}, {}, {}}),
                       framework->info().id().value()))
      return silent_scheduler();
    origin_ = url;
    return {};
  }

  result<http_response> exchange_with(const std::string& origin,
                                      http_request request) {
    constexpr size_t answer_bytes = size_t{64} << 20;
    auto options = with_credentials({}, ticket_);
    // A large release takes many commits.
    constexpr size_t bytes_per_second = size_t{64} << 10;
    options.timeout
      = sender_.timeout
        + std::chrono::seconds{request.body.size() / bytes_per_second};
    options.body_bytes = answer_bytes;
    options.is_repeatable = true;
    options.is_replaced = [&] {
      auto now = find_framework();
      return sender_.stop.stop_requested() || !now
             || now->info().webui_url() != origin;
    };
    options.request_target = std::exchange(request.target, origin);
    auto got = http_exchange_on_kept_connection(std::move(request), options);
    return got || code_of(got.error()) == errc::too_large ? std::move(got)
                                                          : silent_scheduler();
  }

  /// The reason would tell a tenant which ports the master can reach.
  static status silent_scheduler() {
    return fail(errc::unreachable, "its scheduler does not answer");
  }

  master_handles node_;
  request_sender sender_;
  status deposed_;
  bool is_known_stale_ = false;
  std::string origin_;
  std::chrono::steady_clock::time_point used_at_;
  std::string ticket_;
};

} // namespace

site_access access_for(const master_handles& node, request_sender sender) {
  auto is_secure = is_authenticated(sender.who);
  auto link = std::make_shared<sender_link>(node, std::move(sender));
  return {.ask = std::bind_front(&sender_link::ask, link),
          .scheduler_of =
            [link](const std::string&) {
              return scheduler_api{std::bind_front(&sender_link::send, link)};
            },
          .sleep = std::bind_front(&sender_link::sleep, link),
          .is_secure = is_secure};
}

} // namespace agora::web
