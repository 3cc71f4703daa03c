// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/security_actor.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/security/security_counters.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace agora {

/// The answers that the next job takes.
struct security_answers {
  std::optional<result<session::IssuedCertificate>> certificate = {};
  std::optional<result<session::ToolResponse>> keys = {};
};

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::security_answers)

namespace agora {

namespace {

constexpr std::chrono::seconds security_interval{1};

using security_actor = caf::typed_actor<
  // INTERNAL: a second has passed.
  caf::reacts_to<caf::tick_atom>,
  // INTERNAL: the issuer or the leader has answered.
  caf::reacts_to<security_answers>>;

struct security_state {
  static inline const char* name = "node security";

  /// While a job runs, only it uses the keeper and the key follower.
  std::shared_ptr<security_options> node;
  bool is_refreshing = false;
  security_answers answers;
  std::string http_problem;
  /// A job that is left behind would use the actor system after its end.
  job_lane lane{"node keys", {.waiting = 1, .grace = {}}};
};

using security_self = security_actor::stateful_pointer<security_state>;

void publish_expiry(const guard_options& options) {
  using clock = std::chrono::system_clock;
  if (auto own = read_certificate(options.tls->material().certificate)) {
    security_totals().node_since = clock::to_time_t(own->from);
    security_totals().node_expiry = clock::to_time_t(own->until);
  }
  if (options.http)
    security_totals().http_expiry = clock::to_time_t(options.http->expiry());
}

/// The job.
/// @returns whether the HTTP certificate has changed, or why it is not read.
result<bool> refresh_files(security_options& node,
                           const security_answers& answers, wall_time now,
                           const certificate_keeper::receiver& issued) {
  node.keys.follow(answers.keys, node.keeper);
  node.keeper.refresh(now, answers.certificate, issued);
  node.keys.store(node.keeper, *node.guard);
  const auto& options = node.guard->options();
  auto changed = options.http ? options.http->reload() : false;
  publish_expiry(options);
  if (node.each_second)
    node.each_second();
  return changed;
}

void log_http_reload(security_self self, const result<bool>& changed) {
  auto problem = changed ? "" : text_of(changed.error());
  if (std::exchange(self->state.http_problem, problem) != problem && !changed)
    logfmt::warn(
      "http certificate not reloaded; the old one stays in use reason={}",
      problem);
  if (changed && *changed)
    logfmt::info("http certificate reloaded");
}

void report_keys(security_self self) {
  auto& node = *self->state.node;
  if (auto report = node.keys.next_report(node.keeper, self->clock().now()))
    node.ask_masters(std::move(*report), [actor = security_actor{self}](
                                           result<session::ToolResponse> keys) {
      caf::anon_send(actor, security_answers{.keys = std::move(keys)});
    });
}

/// Most seconds of an agent need no job, which would wake several threads.
bool needs_job(const security_state& state, wall_time now) {
  const auto& node = *state.node;
  return state.answers.certificate || state.answers.keys
         || node.keeper.is_due(now) || node.keys.is_master()
         || node.guard->options().http || node.each_second;
}

void refresh_keys(security_self self) {
  auto& state = self->state;
  if (state.is_refreshing)
    return;
  auto now = state.node->wall();
  if (!needs_job(state, now))
    return report_keys(self);
  auto issued = [actor = security_actor{self}](
                  result<session::IssuedCertificate> certificate) {
    caf::anon_send(actor, security_answers{std::move(certificate)});
  };
  state.is_refreshing = true;
  run_job(
    self, state.lane,
    [node = state.node, answers = std::exchange(state.answers, {}), now,
     issued](const std::stop_token&) {
      return refresh_files(*node, answers, now, issued);
    },
    [self](const result<bool>& http_changed) {
      self->state.is_refreshing = false;
      log_http_reload(self, http_changed);
      if (self->state.answers.certificate)
        refresh_keys(self);
      else
        report_keys(self);
    });
}

void send_audit(const security_options& node) {
  auto records = node.guard->take_audit();
  if (records.empty())
    return;
  session::ToolRequest request;
  for (const auto& record : records)
    *request.mutable_append_audit()->add_records()->mutable_audit() = record;
  node.ask_masters(
    std::move(request),
    [guard = node.guard, records](const result<session::ToolResponse>& answer) {
      if (!answer || answer->has_error())
        guard->return_audit(records);
    });
}

security_actor::behavior_type
keep_secure(security_self self, std::shared_ptr<security_options> node) {
  self->state.node = std::move(node);
  self->delayed_send(self, security_interval, caf::tick_atom::value);
  return {
    [self](caf::tick_atom) {
      self->delayed_send(self, security_interval, caf::tick_atom::value);
      refresh_keys(self);
      self->state.node->guard->recheck(false);
      send_audit(*self->state.node);
    },
    [self](security_answers& answers) {
      // The keys wait for the next second, or a rotation would poll without a
      // pause.
      if (answers.keys)
        self->state.answers.keys = std::move(answers.keys);
      if (answers.certificate) {
        self->state.answers.certificate = std::move(answers.certificate);
        refresh_keys(self);
      }
    },
  };
}

} // namespace

owned_actor spawn_security(caf::actor_system& system,
                           security_options options) {
  publish_expiry(options.guard->options());
  return own_actor(system.spawn(
    keep_secure, std::make_shared<security_options>(std::move(options))));
}

} // namespace agora
