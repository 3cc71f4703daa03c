// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/rsync_host.hpp"

#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/transfer/survey_machine.hpp"
#include "actors/agent/transfer/transfer_worker.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/node_network.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/workers/owned_actor.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <mutex>

namespace agora {

/// A peer with a valid ticket asks for a pass over a volume.
struct pass_request {
  volume::CopyRequest request;
  std::shared_ptr<raw_stream> stream;
};

/// Starts the surveys.
struct transfers_start {
  std::function<void()> wake;
};

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::pass_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::transfers_start)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::volume::TransferOrders)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::shared_ptr<agora::transfer_job>)

namespace agora {

namespace {

namespace fs = std::filesystem;

/// The threads are for each phase of a transfer, or each disk.
constexpr lane_limits transfer_lane_limits{.threads = 16, .waiting = 100'000};

using transfers_actor = caf::typed_actor<
  // From the agent: start(), follow() and run() of transfer_host.
  caf::reacts_to<transfers_start>, caf::reacts_to<volume::TransferOrders>,
  caf::reacts_to<std::shared_ptr<transfer_job>>,
  // From the network. A refusal closes the stream.
  caf::reacts_to<pass_request>,
  // INTERNAL: time to count the volumes.
  caf::reacts_to<caf::tick_atom>>;

/// The newest survey_machine::report(), which the agent reads in its own turn.
struct published_survey {
  std::mutex mutex;
  std::string report;
};

struct open_transfer {
  volume::TransferOrder order;
  std::shared_ptr<transfer_worker> worker;
  /// Clearing it ends the passes that are being served.
  std::shared_ptr<std::atomic<bool>> is_served
    = std::make_shared<std::atomic<bool>>();
};

struct transfers_state {
  static inline const char* name = "volume transfers";

  fs::path work_dir;
  std::shared_ptr<std::atomic<uint64_t>> moved_bytes;
  std::shared_ptr<published_survey> published;
  std::function<void()> wake;
  std::map<std::string, open_transfer> open;
  survey_machine machine;
  job_lane surveys{"volume surveys", transfer_lane_limits};
  job_lane transfers{"transfers", transfer_lane_limits};
};

using transfers_self = transfers_actor::stateful_pointer<transfers_state>;

status check_going_on(bool goes_on) {
  return goes_on ? status{} : fail(errc::shutting_down, "cancelled");
}

void follow_orders(transfers_self self, const volume::TransferOrders& orders) {
  auto& state = self->state;
  auto ended = std::exchange(state.open, {});
  std::set<std::string> ids;
  for (const auto& order : orders.orders()) {
    const auto& id = order.transfer().id();
    ids.insert(id);
    state.open.insert(ended.extract(id));
    state.open[id].order = order;
    *state.open[id].is_served = is_served(order);
  }
  for (const auto& [id, transfer] : ended)
    *transfer.is_served = false;
  state.machine.follow(std::move(ids));
}

void run_transfer_job(transfers_self self,
                      const std::shared_ptr<transfer_job>& job) {
  auto& state = self->state;
  const auto& transfer = job->order.transfer();
  auto& worker = state.open.at(transfer.id()).worker;
  if (!worker)
    worker = std::make_shared<transfer_worker>(
      state.work_dir, [moved = state.moved_bytes,
                       stop = state.transfers.stop_token()](size_t bytes) {
        *moved += bytes;
        return check_going_on(!stop.stop_requested());
      });
  // Each phase has its threads, so that no stopped app waits for a first pass.
  run_job(
    self, state.transfers,
    [worker, job](const std::stop_token&) {
      return worker->run(*job);
    },
    [self, job](const status& outcome) {
      job->outcome = outcome;
      job->has_ended = true;
      self->state.wake();
    },
    {.resource = std::to_string(transfer.phase()), .key = transfer.id()});
}

void serve_peer(transfers_self self, const pass_request& pass) {
  auto& state = self->state;
  auto open = state.open.find(pass.request.transfer());
  if (open == state.open.end() || !is_served(open->second.order))
    return;
  pass.stream->watch = [is_wanted = open->second.is_served,
                        stop = state.transfers.stop_token()](size_t) {
    return check_going_on(*is_wanted && !stop.stop_requested());
  };
  for (const auto& tag : volumes_in(open->second.order.transfer().from()))
    if (tag.volume()->id == pass.request.volume()) {
      auto path = volume_directory(state.work_dir, tag);
      run_job(
        self, state.transfers,
        [pass, path](const std::stop_token&) {
          return serve_pass(*pass.stream, pass.request, path);
        },
        [path](const status& err) {
          if (err)
            logfmt::info("volume served in part path={} reason={}",
                         path.string(), describe(err));
        },
        {.resource = pass.request.is_last() ? "serve last" : "serve"});
    }
}

void publish_survey(transfers_state& state) {
  auto report = state.machine.report().SerializeAsString();
  const std::lock_guard lock{state.published->mutex};
  if (std::exchange(state.published->report, report) != report)
    state.wake();
}

void measure_disk(transfers_self self, const fs::path& root,
                  const std::set<std::string>& abandoned) {
  run_job(
    self, self->state.surveys,
    [root, abandoned](const std::stop_token&) {
      return measure_volumes(root, abandoned);
    },
    [self, root](const result<volume::TransferReport>& uses) {
      self->state.machine.measured(root, uses, self->clock().now());
      publish_survey(self->state);
    },
    {.resource = root});
}

void count_disks(transfers_self self, const std::vector<fs::path>& roots) {
  for (const auto& root : roots)
    run_job(
      self, self->state.surveys,
      [work_dir = self->state.work_dir, root](const std::stop_token&) {
        return count_volumes(work_dir, root);
      },
      [self, root](const result<disk_census>& census) {
        auto next
          = self->state.machine.counted(root, census, self->clock().now());
        publish_survey(self->state);
        count_disks(self, next.new_disks);
        if (next.measures)
          measure_disk(self, root, next.abandoned);
      },
      {.resource = root});
}

void await_count(transfers_self self) {
  self->delayed_send(self, self->state.machine.interval(),
                     caf::tick_atom::value);
}

transfers_actor::behavior_type
volume_transfers(transfers_self self, const fs::path& work_dir,
                 std::shared_ptr<std::atomic<uint64_t>> moved_bytes,
                 std::shared_ptr<published_survey> published) {
  self->state.work_dir = work_dir;
  self->state.moved_bytes = std::move(moved_bytes);
  self->state.published = std::move(published);
  self->state.machine.start(volume_root(work_dir));
  return {
    [self](transfers_start& start) {
      self->state.wake = std::move(start.wake);
      await_count(self);
    },
    [self](const volume::TransferOrders& orders) {
      follow_orders(self, orders);
    },
    [self](const std::shared_ptr<transfer_job>& job) {
      run_transfer_job(self, job);
    },
    [self](const pass_request& pass) {
      serve_peer(self, pass);
    },
    [self](caf::tick_atom) {
      count_disks(self, self->state.machine.begin_counts());
      if (!self->state.open.empty())
        self->state.wake(); // For the progress.
      await_count(self);
    },
  };
}

std::string make_ticket(uint16_t port, const std::string& key,
                        const std::string& transfer) {
  return std::to_string(port) + " " + encode_hex(hmac_sha256(key, transfer));
}

/// The agent's side of the actor.
class rsync_host final : public transfer_host {
public:
  rsync_host(caf::actor_system& system, const fs::path& work_dir, uint16_t port)
    : ticket_(std::bind_front(make_ticket, port, secure_random(32))),
      actor_(own_actor(
        system.spawn(volume_transfers, work_dir, moved_bytes, published_))) {
    // nop
  }

  void start(std::function<void()> wake) override {
    if (wake)
      caf::anon_send(*actor_, transfers_start{std::move(wake)});
    else
      caf::anon_send_exit(*actor_, caf::exit_reason::user_shutdown);
  }

  void follow(const volume::TransferOrders& orders) override {
    has_orders_ = true;
    caf::anon_send(*actor_, orders);
  }

  std::string ticket(const std::string& transfer) override {
    return ticket_(transfer);
  }

  void run(std::shared_ptr<transfer_job> job) override {
    caf::anon_send(*actor_, std::move(job));
  }

  void add_uses(volume::TransferReport& report) override {
    volume::TransferReport survey;
    const std::lock_guard lock{published_->mutex};
    survey.ParseFromString(published_->report);
    // A transfer may have ended while the agent was down. The leader then sends
    // orders only if a report names it.
    if (has_orders_)
      survey.clear_transfers();
    report.MergeFrom(survey);
  }

  /// The network outlives the actor, so it gets only its address.
  stream_handler acceptor() const {
    return [address = actor_->address(),
            ticket = ticket_](raw_stream stream, const std::string& opening) {
      pass_request pass{{}, std::make_shared<raw_stream>(std::move(stream))};
      if (auto actor = caf::actor_cast<caf::actor>(address);
          actor && pass.request.ParseFromString(opening)
          && is_same_secret(pass.request.ticket(),
                            ticket(pass.request.transfer())))
        caf::anon_send(actor, std::move(pass));
    };
  }

private:
  std::function<std::string(const std::string&)> ticket_;
  std::shared_ptr<published_survey> published_
    = std::make_shared<published_survey>();
  bool has_orders_ = false;
  owned_actor actor_;
};

} // namespace

std::shared_ptr<transfer_host> make_rsync_host(caf::actor_system& system,
                                               node_network* network,
                                               const fs::path& work_dir,
                                               uint16_t port) {
  auto host = std::make_shared<rsync_host>(system, work_dir, port);
  if (network != nullptr)
    network->serve_streams(host->acceptor());
  return host;
}

} // namespace agora
