// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/scheduler_api.hpp"

#include "actors/mesos_api/node/call_stream.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/validation/call_validator.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/mesos_rules.hpp"

namespace agora::mesos {

namespace {

using scheduler_call = v1::scheduler::Call;
using scheduler_table = stream_table<scheduler_call>;

/// A stream's id alone does not let another tenant use it.
std::string stream_name(const std::string& framework,
                        const std::string& scope) {
  return framework + "\n" + scope;
}

class scheduler_stream
  : public call_stream<session::SchedulerToMaster, session::MasterToScheduler,
                       scheduler_call> {
public:
  scheduler_stream(caf::actor_config& config, const master_actor& master,
                   const principal_ptr& who, table_ptr table, codec format)
    : call_stream(config, master, session::SCHEDULER, who,
                  std::chrono::seconds{15}, std::move(table), format,
                  make_stream_id()),
      scope_(scope_of(who)) {
    // nop
  }

private:
  void on_input(http_call<scheduler_call>& input) override {
    ++calls_;
    if (input.backlog_slot)
      return gather(input);
    // These are answered when committed. If another call is lost, the scheduler
    // finds out when it subscribes again and reconciles.
    auto type = input.call.type();
    if (type == scheduler_call::UPDATE_FRAMEWORK)
      uncommitted_[calls_] = {std::move(input.reply), 200};
    else if (type == scheduler_call::KILL || type == scheduler_call::SHUTDOWN
             || type == scheduler_call::TEARDOWN)
      uncommitted_[calls_] = {std::move(input.reply), 202};
    tears_down_ |= type == scheduler_call::TEARDOWN;
    pass(std::move(input.call), std::move(input.reply));
  }

  void on_body(session::MasterToScheduler& body) override {
    if (body.has_leadership() && !body.leadership().leads())
      return end(fail(errc::not_leader, "this master does not lead"));
    for (const auto& one : body.events())
      take(one);
    for (const auto& refusal : body.refused()) {
      tears_down_ &= refusal.type() != scheduler_call::TEARDOWN;
      if (auto call = uncommitted_.extract(refusal.call()))
        call.mapped().reply->send(text_response(400, refusal.text()));
      else // It was answered with 202; Mesos logs these too.
        logfmt::warn("call of an HTTP scheduler refused framework={} type={} "
                     "reason=\"{}\"",
                     framework_, scheduler_call::Type_Name(refusal.type()),
                     refusal.text());
    }
    for (const auto& done : body.updated())
      if (auto call = uncommitted_.extract(done.call()))
        call.mapped().reply->send({call.mapped().success});
  }

  void take(const event& what) {
    // Mesos does not confirm a TEARDOWN.
    if (what.type() == event::ERROR && tears_down_)
      return;
    if (what.type() != event::SUBSCRIBED)
      return write(what);
    framework_ = what.subscribed().framework_id().value();
    enlist(stream_name(framework_, scope_));
    write(what);
    // Some clients handle an event only when the next one begins.
    on_tick();
  }

  void on_end(const status& reason) override {
    uncommitted_.clear(); // Their clients get 503.
    call_stream::on_end(reason);
  }

  struct uncommitted_call {
    http_reply_ptr reply;
    int success = 0;
  };

  std::string scope_;
  std::string framework_;
  /// Counted as the master counts them.
  uint64_t calls_ = 0;
  /// Answered when they are committed or refused.
  std::map<uint64_t, uncommitted_call> uncommitted_;
  bool tears_down_ = false;
};

answer subscribe_scheduler(exchange& asked, scheduler_call call, codec format,
                           const master_handles& node,
                           const std::shared_ptr<scheduler_table>& streams) {
  auto masters = master_reader{node, nullptr}.masters();
  if (!masters)
    return std::move(masters.error());
  if (masters->leader() == 0 || masters->leader() != masters->answered_by())
    return fail(errc::not_leader, "this master does not lead");
  make_mesos_compatible(*call.mutable_subscribe()->mutable_framework_info());
  caf::anon_send(node.system->spawn<scheduler_stream>(node.master, asked.who(),
                                                      streams, format),
                 http_call<scheduler_call>{std::move(call), asked.reply});
  return answered();
}

/// For a call of a framework that has no stream here.
answer refuse_stranger(const std::string& framework, const master_handles& node,
                       const principal_ptr& who) {
  auto known = master_reader{node, who}.frameworks();
  if (!known)
    return std::move(known.error());
  for (const auto& one : known->frameworks())
    if (one.info().id().value() == framework && one.state() != "ended")
      return text_response(403, one.state() == "connected"
                                  ? "Framework is not connected via HTTP"
                                  : "Framework is not subscribed");
  return text_response(400, "Framework cannot be found");
}

/// Most calls are acknowledgements. They are answered at once, so that those
/// of one burst reach the master together. If one is lost with its stream, the
/// update is sent again.
answer send_call(const scheduler_table::entry& stream, scheduler_call call,
                 const exchange& asked) {
  constexpr size_t acknowledgement_bytes = 1024;
  if (call.type() == scheduler_call::ACKNOWLEDGE
      && asked.request.body.size() <= acknowledgement_bytes
      && std::cmp_less(stream.backlog.use_count(), calls_ahead)) {
    caf::anon_send(stream.actor, http_call<scheduler_call>{
                                   std::move(call), nullptr, stream.backlog});
    return http_response{202};
  }
  caf::anon_send(stream.actor,
                 http_call<scheduler_call>{std::move(call), asked.reply});
  return answered();
}

} // namespace

void add_scheduler_api(router& routes, const master_handles& node) {
  auto streams = std::make_shared<scheduler_table>();
  routes.add(
    "api/v1/scheduler", permission::operate, lane::direct,
    [&routes, node, streams](exchange& asked) -> answer {
      scheduler_call call;
      if (auto refusal = decode_call(asked.request, call))
        return *refusal;
      if (call.has_type() && call.type() == scheduler_call::UNKNOWN)
        return text_response(501, "UNKNOWN is not implemented");
      if (auto bad = check_call(call))
        return bad;
      if (auto bad = check_mesos_call(call))
        return bad;
      auto id = field_value(asked.request.headers, "Mesos-Stream-Id");
      if (call.type() == scheduler_call::SUBSCRIBE) {
        auto format = accepted_codec(asked.request);
        if (!format)
          return not_acceptable();
        if (!id.empty())
          return text_response(
            400, "SUBSCRIBE must not have a Mesos-Stream-Id header");
        return routes.run(lane::quick, asked, [=](exchange& same) {
          return subscribe_scheduler(same, call, *format, node, streams);
        });
      }
      auto stream = streams->find(
        stream_name(call.framework_id().value(), scope_of(asked.who())),
        std::string{id});
      if (!stream)
        return routes.run(
          lane::quick, asked,
          [node, framework = call.framework_id().value()](exchange& same) {
            return refuse_stranger(framework, node, same.who());
          });
      if (id != stream->id)
        return text_response(
          400,
          id.empty()
            ? "The Mesos-Stream-Id header is missing"
            : "Mesos-Stream-Id is not that of this framework's subscription");
      return send_call(*stream, std::move(call), asked);
    });
}

} // namespace agora::mesos
