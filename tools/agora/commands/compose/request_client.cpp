// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/request_client.hpp"

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/kept_connections.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora/client/planning_client.hpp"

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <semaphore.h>
#include <thread>

namespace agora::compose {

namespace {

using request_clock = std::chrono::steady_clock;

/// Above the time for which the leader keeps a call waiting.
constexpr std::chrono::seconds turn_timeout{15};

/// @returns errc::unreachable if another attempt may succeed.
result<std::string> call_master(const http_request& request,
                                std::function<bool()> is_replaced = {}) {
  auto options = with_credentials({});
  options.timeout = turn_timeout;
  options.is_repeatable = true;
  options.is_replaced = std::move(is_replaced);
  auto got = http_exchange_on_kept_connection(request, options);
  if (!got)
    return fail(code_of(got.error()) == errc::unauthenticated
                  ? errc::unauthenticated
                  : errc::unreachable,
                "the leader's HTTP port: " + text_of(got.error()));
  if (got->status == 200)
    return std::move(got->body);
  constexpr release_gate<25> requests{"`up`, `down` and releases of settings"};
  if (got->status == 405)
    return requests.check(previous_release, "every master");
  auto body = parse_json(got->body);
  auto code = body ? parse_errc((*body)["code"].text()) : std::nullopt;
  return fail(
    got->status == 502 || got->status == 503 ? errc::unreachable
                                             : code.value_or(errc::conflict),
    code ? (*body)["message"].text() : std::string{trim_blanks(got->body)});
}

result<RequestView> post_turn(const std::string& url, const Turn& turn,
                              std::function<bool()> is_replaced = {}) {
  auto body = call_master({"POST",
                           url,
                           {{"Content-Type", uploads::turn_type}},
                           turn.SerializeAsString(),
                           {}},
                          std::move(is_replaced));
  if (!body)
    return body.error();
  RequestView view;
  if (!view.ParseFromString(*body))
    return fail(errc::malformed_message, "the leader's answer is malformed");
  return view;
}

/// Cancels this process's open request at a signal. The main thread may be
/// blocked in a build, so another thread does that, and then lets the signal
/// end the process.
class signal_canceller {
public:
  /// It is never destroyed, since its thread outlives main().
  static signal_canceller& instance() {
    static auto* canceller = new signal_canceller;
    return *canceller;
  }

  /// @param url Empty for no request.
  void watch(const std::string& url, const std::string& key) {
    const std::lock_guard guard{mutex};
    url_ = url;
    key_ = key;
  }

  /// Held from a signal on, so that the main thread reports nothing.
  std::mutex mutex;

private:
  signal_canceller() {
    ::sem_init(&is_signalled, 0, 0);
    // An ignored signal stays so, as under nohup.
    for (auto signal : {SIGHUP, SIGINT, SIGTERM})
      if (std::signal(signal, note_signal) == SIG_IGN)
        std::signal(signal, SIG_IGN);
    std::thread{&signal_canceller::cancel_at_signal, this}.detach();
  }

  static void note_signal(int signal) {
    // A second Ctrl-C does not wait for a cluster that is down.
    if (signal == SIGINT)
      std::signal(SIGINT, SIG_DFL);
    last_signal = signal;
    ::sem_post(&is_signalled);
  }

  void cancel_at_signal() {
    while (::sem_wait(&is_signalled) != 0)
      continue;
    const std::lock_guard guard{mutex};
    Turn turn;
    turn.set_key(key_);
    turn.set_cancels(true);
    turn.set_after(UINT32_MAX);
    // The leader cleans up alone. Waiting for it spares the next command that.
    for (auto until = request_clock::now() + turn_timeout;
         !url_.empty() && request_clock::now() < until;) {
      auto view = post_turn(url_, turn);
      if (view && view->stage() != ENDED)
        continue;
      if (view && view->is_cancelled())
        std::fputs("agora: cancelled\n", stderr);
      break;
    }
    const int signal = last_signal;
    std::signal(signal, SIG_DFL);
    std::raise(signal);
    // Process 1 of a pipeline's container ignores that.
    constexpr int killed_status_base = 128;
    std::_Exit(killed_status_base + signal);
  }

  static inline sem_t is_signalled;
  static inline std::atomic<int> last_signal;
  std::string url_;
  std::string key_;
};

status cancelled_request() {
  return fail(errc::conflict, "it was cancelled; nothing was released");
}

status error_in(const Failure& failure) {
  return fail(parse_errc(failure.code()).value_or(errc::conflict),
              failure.text());
}

} // namespace

std::string requests_path(const std::string& group) {
  return uploads::route + group.substr(1) + "/requests";
}

result<std::string> ask_leader(site_cluster& cluster, http_request request) {
  auto origin = leader_origin(cluster.masters);
  if (!origin)
    return origin.error();
  request.target.insert(0, *origin);
  return call_master(request);
}

result<std::string> services_name(const site_cluster& cluster) {
  if (cluster.app.services.find("://") == std::string::npos)
    return cluster.app.services;
  // The leader asks no address that a client has chosen.
  auto info = cluster.scheduler_of("").get("/v2/info");
  auto all = info ? planning::list_frameworks(cluster.ask) : info.error();
  if (!all)
    return all.error();
  for (const auto& framework : all->frameworks())
    if (framework.info().id().value() == (*info)["frameworkId"].text())
      return framework.has_lineage() && cluster.tool.tenant.empty()
               ? fail(errc::invalid_config,
                      "--services names a tenant's scheduler; give --tenant "
                        + framework.lineage().path())
               : result<std::string>{framework.info().name()};
  return fail(errc::invalid_config,
              "--services names a scheduler of another cluster than --master");
}

request_client::request_client(site_cluster& cluster, ProjectRequest& request,
                               std::string id)
  : cluster_(cluster),
    request_(request),
    key_(secure_random(16)),
    path_(requests_path(group_of(request_.name())) + "/"
          + (id.empty() ? encode_hex(secure_random(6)) : std::move(id))) {
  // nop
}

std::mutex& request_client::signal_lock() {
  return signal_canceller::instance().mutex;
}

/// After a failover nobody waits for that, and the answer finds the new leader.
void request_client::show_presence(const std::stop_token& stop) {
  Turn turn;
  turn.set_key(key_);
  turn.set_is_busy(true);
  turn.set_after(UINT32_MAX);
  if (auto view = post_turn(
        url_, turn, std::bind_front(&std::stop_token::stop_requested, stop));
      view && (view->is_cancelled() || view->stage() >= CLEANING_UP))
    is_given_up_ = true;
}

void request_client::keep_lease(const std::stop_token& stop) {
  constexpr std::chrono::seconds interval{3};
  std::mutex mutex;
  std::unique_lock guard{mutex};
  while (!std::condition_variable_any{}.wait_for(
    guard, stop, interval,
    std::bind_front(&std::stop_token::stop_requested, stop)))
    show_presence(stop);
}

status request_client::check_open() {
  show_presence({});
  return is_given_up_ ? cancelled_request() : status{};
}

result<RequestView> request_client::take_turn(Turn& turn) {
  constexpr std::chrono::milliseconds retry_pause{100};
  constexpr uint32_t failovers_limit = 10;
  auto is_replaced = [&] {
    auto origin = leader_origin(cluster_.masters);
    return origin && *origin + path_ != url_;
  };
  std::optional<request_clock::time_point> deadline;
  for (uint32_t restarts = 0;;) {
    if (url_.empty()) {
      auto origin = leader_origin(cluster_.masters);
      if (!origin && code_of(origin.error()) != errc::unreachable)
        return origin.error();
      // A master that leads again may have the request, with other events.
      if (origin && std::exchange(origin_, *origin) != *origin) {
        turn.clear_answer();
        turn.clear_after();
      }
      if (origin)
        signal_canceller::instance().watch(url_ = *origin + path_, key_);
      else if (!deadline || request_clock::now() >= *deadline)
        return origin.error();
    }
    if (turn.has_request() && !url_.empty()) {
      const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::now() - began_);
      *turn.mutable_request() = request_;
      turn.mutable_request()->set_age_ms(
        std::clamp<int64_t>(request_.age_ms() + age.count(), 0, UINT32_MAX));
      request_.set_repeats(request_.repeats() + 1);
    }
    auto view = url_.empty() ? fail(errc::unreachable, "no master leads")
                             : post_turn(url_, turn, is_replaced);
    auto code = view ? errc::none : code_of(view.error());
    if (view && view->is_cancelled())
      is_given_up_ = true;
    if (code == errc::not_found && is_given_up_)
      return cancelled_request();
    if (code == errc::not_found && !turn.has_request()
        && ++restarts < failovers_limit) {
      std::fputs("the leader has changed; planning again\n", stderr);
      turn.clear_answer();
      turn.clear_after();
      turn.mutable_request();
      continue;
    }
    if (code != errc::unreachable)
      return view;
    deadline = deadline.value_or(request_clock::now() + cluster_.tool.timeout);
    if (request_clock::now() + retry_pause >= *deadline)
      return view;
    url_.clear();
    std::this_thread::sleep_for(retry_pause);
  }
}

Answer request_client::answer_to(const Event& event,
                                 const event_handler& handle) {
  const std::jthread lease{std::bind_front(&request_client::keep_lease, this)};
  Answer answer;
  if (auto failed = handle(event, answer)) {
    answer.Clear();
    answer.mutable_failure()->set_code(to_string(code_of(failed)));
    answer.mutable_failure()->set_text(valid_utf8(text_of(failed)));
  }
  answer.set_question(event.number());
  return answer;
}

result<Outcome> request_client::run(const event_handler& handle) {
  constexpr uint32_t repeats_limit = 1'000;
  Turn turn;
  turn.set_key(key_);
  turn.mutable_request();
  std::optional<result<Outcome>> end;
  while (!end) {
    auto view = request_.repeats() < repeats_limit
                  ? take_turn(turn)
                  : fail(errc::unreachable, "no leader has lasted long enough");
    if (!view) {
      end.emplace(view.error());
      break;
    }
    turn.clear_request();
    turn.clear_answer();
    for (auto& event : *view->mutable_events()) {
      turn.set_after(event.number());
      Answer unused;
      if (event.has_outcome())
        end.emplace(std::move(*event.mutable_outcome()));
      else if (event.has_failure())
        end.emplace(error_in(event.failure()));
      else if (!event.has_question())
        static_cast<void>(handle(event, unused));
      else if (event.question().question_case() != Question::QUESTION_NOT_SET)
        *turn.mutable_answer() = answer_to(event, handle);
    }
  }
  signal_canceller::instance().watch("", "");
  return std::move(*end);
}

} // namespace agora::compose
