// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/node_security.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/node/log_setup.hpp"
#include "runtime/security/security_counters.hpp"

namespace agora {

credential_checker remote_checker(const std::shared_ptr<master_link>& masters) {
  return {[link = std::weak_ptr{masters}](
            const peer_credential& shown, const session::CheckToken& more,
            const credential_checker::callback& done) {
    // Only masters know which certificates are revoked.
    if (shown.node)
      return done(fail(errc::unauthenticated,
                       "a node's certificate is accepted by masters only"));
    session::ToolRequest request;
    *request.mutable_check_token() = more;
    request.mutable_check_token()->set_token(shown.token);
    auto alive = link.lock();
    if (!alive)
      return done(fail(errc::unreachable, "this node is shutting down"));
    alive->ask(
      std::move(request), [done](const result<session::ToolResponse>& answer) {
        auto refusal = answer ? error_of(*answer) : answer.error();
        if (!refusal)
          done(answer->token());
        else if (answer && is_access_refusal(refusal))
          done(refusal);
        else if (code_of(refusal) == errc::unauthenticated)
          done(
            fail(errc::shutting_down,
                 "this node's own credential is refused: " + text_of(refusal)));
        else
          done(fail(errc::unreachable,
                    "the token cannot be checked now: " + text_of(refusal)));
      });
  }};
}

certificate_keeper::issuer
remote_issuer(const std::shared_ptr<master_link>& masters) {
  return [masters](const session::IssueCertificate& wanted,
                   const certificate_keeper::receiver& done) {
    session::ToolRequest request;
    *request.mutable_issue_certificate() = wanted;
    masters->ask(
      std::move(request), [done](const result<session::ToolResponse>& answer) {
        auto refusal = answer ? error_of(*answer) : answer.error();
        done(refusal
               ? refusal
               : result<session::IssuedCertificate>{answer->certificate()});
      });
  };
}

node_security::node_security(certificate_keeper keeper,
                             std::shared_ptr<master_link> masters,
                             guard_options options, key_follower keys)
  : keeper_(std::move(keeper)),
    masters_(std::move(masters)),
    keys_(std::move(keys)) {
  options.tls = keeper_.context();
  if (!options.checker.check)
    options.checker = remote_checker(masters_);
  guard_ = std::make_shared<access_guard>(std::move(options));
  make_log_private();
  publish_expiry();
  thread_ = std::thread{&node_security::run, this};
}

node_security::~node_security() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  stopped_.notify_all();
  thread_.join();
}

void node_security::run() {
  std::unique_lock lock{mutex_};
  while (!stopped_.wait_for(lock, std::chrono::seconds{1}, [this] {
    return stopping_;
  })) {
    keys_.refresh(keeper_, *masters_, *guard_);
    guard_->recheck(false);
    reload_http_certificate();
    publish_expiry();
    for (const auto& job : jobs_)
      job();
    send_audit();
  }
}

void node_security::each_second(std::function<void()> job) {
  const std::lock_guard lock{mutex_};
  jobs_.push_back(std::move(job));
}

void node_security::reload_http_certificate() {
  const auto& http = guard_->options().http;
  if (!http)
    return;
  auto changed = http->reload();
  auto problem = changed ? "" : text_of(changed.error());
  if (std::exchange(http_problem_, problem) != problem && !changed)
    logfmt::warn(
      "http certificate not reloaded; the old one stays in use reason={}",
      problem);
  if (changed && *changed)
    logfmt::info("http certificate reloaded");
}

void node_security::publish_expiry() const {
  using clock = std::chrono::system_clock;
  const auto& options = guard_->options();
  if (auto own = read_certificate(options.tls->material().certificate)) {
    security_totals().node_since = clock::to_time_t(own->from);
    security_totals().node_expiry = clock::to_time_t(own->until);
  }
  if (options.http)
    security_totals().http_expiry = clock::to_time_t(options.http->expiry());
}

void node_security::send_audit() {
  auto records = guard_->take_audit();
  if (records.empty())
    return;
  session::ToolRequest request;
  for (const auto& record : records)
    *request.mutable_append_audit()->add_records()->mutable_audit() = record;
  masters_->ask(
    std::move(request),
    [guard = guard_, records](const result<session::ToolResponse>& answer) {
      if (!answer || answer->has_error())
        guard->return_audit(records);
    });
}

} // namespace agora
