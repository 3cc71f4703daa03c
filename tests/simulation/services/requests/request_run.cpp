// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/request_run.hpp"

#include "runtime/base/words.hpp"
#include "runtime/security/cluster_key.hpp"
#include "tests/simulation/services/requests/request_faults.hpp"
#include "tests/simulation/services/requests/shop_checker.hpp"
#include "tests/simulation/services/requests/simulated_thread.hpp"

#include <algorithm>
#include <deque>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

/// The owner of the project, as a simulated thread. Each round is one command
/// with its faults, and then the checks on a healed cluster.
class shop_owner {
public:
  shop_owner(world& sim, tested_cluster& cluster)
    : links{sim, cluster}, sim_(sim) {
    // nop
  }

  void play() {
    constexpr int rounds = 8;
    simulated_thread::sleep(10s);
    for (int i = 0; i < rounds && !sim_.failed(); ++i)
      play_round();
    is_done = true;
  }

  request_links links;
  simulated_books books{links};
  shop_checker checker{links};
  request_faults faults{links, books,
                        std::bind_front(&shop_owner::send_another, this)};
  /// The rounds that were checked for what a request leaves behind.
  uint64_t undone = 0;
  bool is_done = false;

private:
  using fault = request_fault;

  void send(const compose::ProjectRequest& request) {
    sources_.version = std::to_string(senders_.size() + 1);
    if (sources_.password.empty() || random_.chance(0.6))
      sources_.password = "password" + sources_.version;
    // A new one, or that of earlier sources.
    if (sources_.bind.empty() || random_.chance(0.5))
      sources_.bind = "/shop/bind-v" + sources_.version;
    else if (random_.chance(0.3))
      sources_.bind = senders_.at(random_.below(senders_.size())).sources.bind;
    checker.add(sources_);
    sent_at_ = sim_.now();
    round_.push_back(&senders_.emplace_back(links, books, sources_, request));
  }

  void up() {
    compose::ProjectRequest request;
    request.set_action(compose::ProjectRequest::UP);
    // With these rules, the leader's own jobs inspect the images.
    request.set_docker_rules(has_docker_rules_);
    send(request);
  }

  void down(bool deletes_volumes) {
    compose::ProjectRequest request;
    request.set_action(compose::ProjectRequest::DOWN);
    request.set_deletes_volumes(deletes_volumes);
    request.set_wait_timeout_ms(60'000);
    if (deletes_volumes)
      checker.give_up_volumes();
    send(request);
  }

  void send_another() {
    // The order of two commands is known only to within a step's latency.
    constexpr auto gap = 200ms;
    if (sim_.now() < sent_at_ + gap)
      sim_.after(gap, std::bind_front(&shop_owner::send_another, this));
    else if (random_.chance(0.25))
      down(false);
    else
      up();
  }

  /// As await(), for a thread.
  void wait_for(const std::string& failure,
                const std::function<std::string()>& missing) {
    for (auto end = sim_.now() + 300s; !sim_.failed();
         simulated_thread::sleep(1s)) {
      auto left = missing();
      if (left.empty())
        return;
      if (sim_.now() >= end)
        sim_.violated(join_words({failure, left}, ": "));
    }
  }

  void wait_for_requests() {
    wait_for("a request does not end", [this] {
      for (const auto* sender : round_)
        if (!sender->has_exited())
          return sender->id;
      return std::string{books.open_count() > 0 ? "it is in a book" : ""};
    });
  }

  void play_round() {
    round_.clear();
    auto before = checker.holdings();
    if (!is_down_ && random_.chance(0.2))
      down(random_.chance(0.5));
    else
      up();
    faults.arm(*round_.front());
    wait_for_requests();
    faults.heal();
    wait_for_requests();
    checker.read_releases();
    for (const auto* sender : round_)
      check_end(*sender);
    check_leftovers(before);
    check_project();
  }

  [[nodiscard]] size_t failovers() const {
    return faults.count({fault::leader_crashes, fault::leader_freezes,
                         fault::leader_is_cut_off, fault::scheduler_crashes});
  }

  [[nodiscard]] bool was_abandoned(const model_sender& sender) const {
    return &sender == round_.front()
           && faults.count({fault::sender_is_lost, fault::sender_is_interrupted,
                            fault::operator_cancels})
                > 0;
  }

  /// What a sender has told its user must be true.
  void check_end(const model_sender& sender) {
    if (!sender.end)
      return;
    const auto& end = *sender.end;
    auto release = checker.release_of(sender.id);
    // A new leader may get the requests in another order, and a `down` then
    // ends an `up`, or forgets its release.
    auto may_be_removed
      = failovers() > 0 && round_.size() > 1
        && std::ranges::any_of(round_, &model_sender::removes);
    if (may_be_removed)
      return;
    if (end && !sender.removes() && (release == 0 || release != end->release()))
      sim_.violated(sender.id + " reports a release that is not its own");
    if (end)
      return;
    auto why = text_of(end.error());
    if (release != 0 && why.find("nothing was released") != std::string::npos)
      sim_.violated(sender.id + " has a release, but reports: " + why);
    // Several failovers in a row may outlast its timeout.
    if (&sender == round_.back() && !was_abandoned(sender) && failovers() < 2)
      sim_.violated(sender.id + " fails: " + why);
  }

  /// A leader that is replaced forgets what it has made.
  void check_leftovers(const shop_holdings& before) {
    if (failovers() > 0)
      return;
    for (const auto* sender : round_)
      if (auto jobs = checker.jobs_of(sender->id); !jobs.empty())
        sim_.violated(join_words({sender->id, "leaves behind", jobs}));
    const auto& sender = *round_.front();
    // Another request may rely on it.
    if (round_.size() > 1 || !was_abandoned(sender)
        || checker.release_of(sender.id) != 0)
      return;
    ++undone;
    auto after = checker.holdings();
    for (const auto& volume : after.volumes)
      if (!before.volumes.contains(volume))
        sim_.violated(join_words({sender.id, "leaves the volume", volume}));
    for (const auto& secret : after.secrets)
      if (!before.secrets.contains(secret))
        sim_.violated(join_words({sender.id, "leaves the secret", secret}));
  }

  void check_project() {
    auto removes = std::ranges::any_of(round_, &model_sender::removes);
    auto has_release = std::ranges::any_of(round_, [&](const auto* sender) {
      return checker.release_of(sender->id) != 0;
    });
    is_down_ = (is_down_ || removes) && !has_release;
    // A removal may stop halfway, and the same command goes on from there.
    if (std::ranges::any_of(round_, [](const auto* sender) {
          return sender->removes() && !(sender->end && *sender->end);
        })) {
      down(false);
      wait_for_requests();
      is_down_ = true;
    }
    if (is_down_) {
      if (auto left = checker.remains(); !left.empty())
        sim_.violated("without a release, the project has " + left);
      return;
    }
    if (random_.chance(0.5))
      checker.kill_instances();
    wait_for("no whole release", [&] {
      // A `down` beside an `up` may be the later one.
      is_down_ = removes && checker.remains().empty();
      return is_down_ ? "" : checker.differences();
    });
  }

  world& sim_;
  random_source random_ = sim_.random().fork();
  bool has_docker_rules_ = random_.chance(0.5);
  shop_sources sources_;
  std::deque<model_sender> senders_;
  /// The oldest first.
  std::vector<model_sender*> round_;
  world::time_point sent_at_;
  bool is_down_ = true;
};

} // namespace

seeds::seed_result run_requests(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how = make_plan(random, profile::calm);
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), 0};
  sim.verbose(order.verbose);
  auto owner = std::make_shared<shop_owner*>();
  how.frameworks.clear();
  how.shares = false;
  how.agents = 2;
  how.masters = random.chance(0.75) ? 3 : 1;
  // No agent is lost here, and with it a migration.
  how.agent_timeout = how.reattach_timeout = 120s;
  how.behavior = [owner](const launch_spec& process, const std::string&) {
    return (*owner)->checker.behavior_of(process);
  };
  auto& cluster = *new tested_cluster{sim, how, order.work_dir};
  auto& user = *(*owner = new shop_owner{sim, cluster});
  // As in `agorad local`.
  auto key = std::make_shared<const cluster_key>(
    cluster_key::generate(sim.wall_now()));
  for (auto& master : cluster.masters())
    master->configure = [key](master_node_options& options) {
      options.settings.secrets_key = key;
    };
  for (auto& agent : cluster.agents())
    agent->configure = [](agent_options& options) {
      options.isolation.set_mode("auto");
    };
  for (const auto* name : {"services-a", "services-b"})
    cluster.add_framework(name).start = std::bind_front(
      &simulated_service::start_with_jobs, &user.links.service);
  cluster.start();
  simulated_thread::start(sim, sim.begin_process("owner"),
                          std::bind_front(&shop_owner::play, &user));
  while (!user.is_done && !sim.failed())
    sim.run(sim.now() + 1s);
  auto sums = user.faults.sums();
  sums.emplace_back("undone", user.undone);
  sums.emplace_back("served", user.checker.served());
  return {sim.violation(),
          "profile=requests hash=" + std::to_string(sim.hash()),
          std::move(sums)};
}

} // namespace agora::simulation
