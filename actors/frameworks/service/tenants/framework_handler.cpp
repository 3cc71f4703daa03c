// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/tenants/framework_handler.hpp"

#include "actors/frameworks/kit/companion_name.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <google/protobuf/util/message_differencer.h>

namespace agora::service {

namespace {

constexpr timestamp refusal_pause = 10'000;
constexpr size_t waiters_limit = 10'000;

std::optional<v1::ChildFramework> wanted_by(const Spec* spec) {
  return spec != nullptr ? std::optional{declaration_of(spec->app())}
                         : std::nullopt;
}

bool is_same_child(const std::optional<v1::ChildFramework>& left,
                   const std::optional<v1::ChildFramework>& right) {
  return left && right
           ? google::protobuf::util::MessageDifferencer::Equals(*left, *right)
           : !left && !right;
}

v1::scheduler::Call watch_call(const service_scope& scope) {
  auto call = calls::watch_frameworks(scope.is_root);
  if (scope.is_root && scope.checks_tenants)
    call.mutable_watch_frameworks()->set_with_placements(true);
  return call;
}

void forget_removal(service_table& table, const std::string& id) {
  if (auto& record = table.children.at(id).record; record.has_recursive()) {
    record.clear_recursive();
    table.save_child(id);
  }
}

/// The definition that its last scheduler ran, or else a default one without
/// service ports. The quota is the master's, as it changes without a restart.
Spec lost_tenant_spec(const v1::Lineage& lineage, const service_scope& scope) {
  const auto& declared = lineage.declaration();
  Spec spec;
  if (RecoveryData data; data.ParseFromString(lineage.recovery_data())
                         && data.spec().app().has_tenant()) {
    spec = data.spec();
  } else {
    json_value definition
      = json_object{{"id", declared.name()}, {"role", declared.role()}};
    for (const auto& entry : declared.scheduler_resources())
      definition.set(entry.first, entry.second);
    set_tenant_defaults(definition, scope.tenant_command);
    findings found;
    spec = read_app(std::move(definition), "/", nullptr, false, "", found);
  }
  auto& tenant = *spec.mutable_app()->mutable_tenant();
  *tenant.mutable_guarantees() = declared.tenancy().guarantees();
  *tenant.mutable_limits() = declared.tenancy().limits();
  tenant.set_weight(declared.tenancy().weight());
  return spec;
}

} // namespace

void framework_handler::disconnected() {
  is_current_ = false;
  calls_.clear();
  silent_.clear();
  lost_.clear();
}

void framework_handler::subscribed() {
  disconnected();
  auto& scope = context_.table.scope;
  // A root stays one without its flag, or balancers would drop its tenants.
  scope.is_root
    = scope.is_root || (scope.path.empty() && !context_.table.children.empty());
  if (scope.runs_frameworks())
    context_.commits.call(watch_call(scope));
}

void framework_handler::take_report(
  const v1::scheduler::Event::Frameworks& report) {
  auto& children = context_.table.children;
  if (report.has_network_grants()) {
    auto& allowed = context_.table.scope.allowed_networks;
    allowed.clear();
    for (const auto& one : report.network_grants().items())
      allowed[one.role()].assign(one.networks().begin(), one.networks().end());
  }
  if (report.begins_snapshot()) {
    is_current_ = false;
    for (auto& entry : children) {
      entry.second.status.reset();
      context_.changed.insert(entry.first);
    }
  }
  for (const auto& one : report.frameworks())
    if (one.has_lineage()
        && !kit::is_companion_name(one.lineage().declaration().name())
        && one.lineage().parent_id().value() == context_.framework_id)
      take_status(one);
  if (!report.ends_snapshot())
    return;
  is_current_ = true;
  for (const auto& [id, child] : children) {
    if (!child.status)
      note_end(id);
    context_.changed.insert(id);
  }
}

void framework_handler::take_status(const v1::FrameworkStatus& reported) {
  const auto& name = reported.lineage().declaration().name();
  auto has_ended = reported.state() == v1::FrameworkStatus::ENDED;
  auto found = context_.table.children.find("/" + name);
  lost_.erase(name);
  // It must not be taken for an earlier one of its name that is being removed.
  if (reported.lineage().has_recovery_data() && !has_ended
      && (found == context_.table.children.end()
          || (context_.table.target_of(found->first) == nullptr
              && found->second.record.framework_id()
                   != reported.framework_id().value()))) {
    lost_[name] = reported;
    return;
  }
  if (found == context_.table.children.end()) {
    // A late SET_CHILD has created it after its definition was deleted.
    if (reported.state() == v1::FrameworkStatus::STARTING)
      context_.commits.call(calls::remove_child(name, false));
    return;
  }
  auto& [id, child] = *found;
  context_.changed.insert(id);
  child.status = has_ended ? std::nullopt : std::optional{reported};
  if (has_ended)
    return note_end(id);
  if (child.record.framework_id() == reported.framework_id().value())
    return;
  child.record.Clear();
  child.record.set_framework_id(reported.framework_id().value());
  context_.table.save_child(id);
}

void framework_handler::define_lost_tenants() {
  for (const auto& [name, reported] : std::exchange(lost_, {})) {
    // If a service of the backup has its name, it waits until that is deleted.
    if (context_.table.find("/" + name) == nullptr) {
      service_change change;
      change.services["/" + name]
        = lost_tenant_spec(reported.lineage(), context_.table.scope);
      change.keeps_ports = true;
      findings found;
      deployments_.submit(std::move(change), found);
    }
    take_status(reported);
  }
}

void framework_handler::note_end(const std::string& id) {
  auto& record = context_.table.children.at(id).record;
  if (!record.has_framework_id())
    return;
  auto was_asked = record.has_recursive();
  record.Clear();
  if (const auto* spec = context_.table.target_of(id);
      spec != nullptr && !was_asked)
    record.set_ended_version(spec->version());
  context_.table.save_child(id);
}

void framework_handler::take_result(
  const v1::scheduler::Event::ChildResult& told) {
  auto id = "/" + told.name();
  auto call = calls_.find(id);
  if (call == calls_.end() || call->second.request != told.request())
    return;
  context_.changed.insert(id);
  auto* service = context_.table.find(id);
  // After a restore, the master may have had the child before its definition
  // came. The call has then changed nothing, and has caused no report.
  if (auto child = context_.table.children.find(id);
      !told.has_error() && call->second.wanted
      && child != context_.table.children.end() && !child->second.status
      && context_.table.groups.at("/").has_restore())
    context_.commits.call(watch_call(context_.table.scope));
  if (!told.has_error() || service == nullptr
      || !is_same_child(call->second.wanted,
                        wanted_by(context_.table.effective_spec(*service)))) {
    calls_.erase(call);
    return;
  }
  call->second.retry_at = context_.now + refusal_pause;
  context_.table.children.at(id).refusal = told.error();

  refused(*service, call->second);
  if (service->target() != nullptr)
    forget_removal(context_.table, id);
  answer(id, told.error());
}

void framework_handler::refused(service_entry& service, const open_call& call) {
  const auto* lock = context_.table.lock_of(service);
  const auto& record = service.record;
  // Rolling back to what was refused would never end.
  if (lock == nullptr
      || is_same_child(
        call.wanted,
        wanted_by(record.has_original() ? &record.original() : nullptr)))
    return;
  auto id = lock->id;
  const auto* reason = "the master has refused it";
  auto quote = ": " + context_.table.children.at(service.id).refusal;
  findings found;
  deployments_.roll_back(id, {codes::withdrawn, reason, quote}, found);
  if (!found.errors.empty())
    deployments_.cancel(id, {codes::rollback_failed, reason, quote});
}

bool framework_handler::declare(service_entry& service, verdict& made) {
  auto& child = context_.table.children.at(service.id);
  const auto* spec = context_.table.effective_spec(service);
  auto wanted = wanted_by(spec);
  if (auto call = calls_.find(service.id); call != calls_.end()) {
    const auto& retry_at = call->second.retry_at;
    if (!retry_at)
      return false;
    // A request that repeats the refused one is tried at once.
    if (context_.now < *retry_at && is_same_child(call->second.wanted, wanted)
        && !waiters_.contains(service.id)) {
      made.next = retry_at;
      // The scheduler of a child that exists is kept running meanwhile.
      return spec != nullptr && child.status;
    }
    calls_.erase(call);
  }
  child.refusal.clear();
  if (child.status && service.target() != nullptr)
    forget_removal(context_.table, service.id);
  if (is_same_child(wanted,
                    child.status
                      ? std::optional{child.status->lineage().declaration()}
                      : std::nullopt))
    return true;
  if (!wanted && !child.record.has_recursive()) {
    child.record.set_recursive(false);
    context_.table.save_child(service.id);
  }
  auto call = wanted
                ? calls::set_child(*wanted, ++requests_)
                : calls::remove_child(service.id.substr(1),
                                      child.record.recursive(), ++requests_);
  if (spec != nullptr)
    call.mutable_set_child()->set_force(spec->app().tenant().force());
  context_.commits.call(std::move(call));
  calls_[service.id] = {requests_, std::move(wanted)};
  return false;
}

std::optional<timestamp>
framework_handler::watch_scheduler(service_entry& service) {
  const auto& child = context_.table.children.at(service.id);
  const auto& reported
    = child.status ? *child.status : v1::FrameworkStatus::default_instance();
  auto running
    = std::ranges::find_if(service.instances, [&](const auto& entry) {
        return entry.second.is_active(
          service.last_spec().app().unreachable_strategy(), context_.now);
      });
  auto since = silent_.extract(service.id);
  if (running == service.instances.end())
    return std::nullopt;
  auto& [id, which] = *running;
  // A scheduler that does not name its task is taken to be the one that runs.
  const auto& task = reported.lineage().scheduler_task().value();
  auto is_last
    = task.empty()
        ? !which.record.unsubscribed()
            || (which.is_running()
                && reported.state() == v1::FrameworkStatus::CONNECTED)
        : parse_task_id(task).instance == id;
  auto is_subscribed
    = is_last && reported.state() == v1::FrameworkStatus::CONNECTED;
  if (which.record.unsubscribed() == is_subscribed) {
    which.record.set_unsubscribed(!is_subscribed);
    context_.table.save_instance(id, which);
  }
  // A large state may take long to load, and a replacement would start over.
  auto is_loading = is_last && !task.empty()
                    && reported.state() == v1::FrameworkStatus::STARTING;
  if (is_subscribed || is_loading)
    return std::nullopt;
  const auto& failover = service.last_spec().app().failover();
  auto seconds = is_last || !child.status ? failover.reconnect_timeout_seconds()
                                          : failover.start_timeout_seconds();
  auto deadline = !since.empty() && since.mapped().first == id
                    ? since.mapped().second
                    : context_.now + milliseconds_of(seconds);
  if (context_.now < deadline) {
    silent_[service.id] = {id, deadline};
    return deadline;
  }
  instances_.give_up(
    service, std::string{id},
    is_last
      ? "the scheduler lost its subscription, and did not renew it in time"
      : "the scheduler did not subscribe in time");
  return std::nullopt;
}

framework_handler::verdict
framework_handler::review_ended(service_entry& service) {
  // The scheduler gets some time to exit by itself.
  verdict made{verdict::kind::ended, watch_scheduler(service)};
  if (service.instances.empty() && context_.table.lock_of(service) == nullptr) {
    service_change change;
    change.services[service.id].reset();
    change.removes_frameworks = true;
    findings found;
    deployments_.submit(std::move(change), found);
    made.what = verdict::kind::wait;
  }
  answer(service.id, {});
  return made;
}

framework_handler::verdict framework_handler::review(service_entry& service) {
  auto child = context_.table.children.find(service.id);
  if (child == context_.table.children.end())
    return {};
  if (!is_current_)
    return {verdict::kind::wait};
  if (service.target() != nullptr
      && service.target()->version() == child->second.record.ended_version())
    return review_ended(service);
  verdict made;
  if (!declare(service, made)) {
    made.what = verdict::kind::wait;
    return made;
  }
  answer(service.id, child->second.refusal);
  if (auto next = watch_scheduler(service))
    made.next = std::min(*next, made.next.value_or(*next));
  return made;
}

void framework_handler::await_master(const std::string& id, waiter done) {
  if (waiters_.size() >= waiters_limit)
    answer(std::string{waiters_.begin()->first}, {});
  waiters_.emplace(id, std::move(done));
  if (context_.table.children.contains(id))
    context_.changed.insert(id);
  else
    answer(id, {});
}

void framework_handler::answer(const std::string& id,
                               const std::string& refusal) {
  while (auto waiting = waiters_.extract(id))
    context_.commits.reply([done = std::move(waiting.mapped()), refusal] {
      done(refusal);
    });
}

} // namespace agora::service
