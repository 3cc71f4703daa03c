// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/transfers/simulated_volumes.hpp"

#include "runtime/resources/tag_codec.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

namespace agora::simulation {

using cluster::Transfer;

class simulated_volumes::host : public transfer_host {
public:
  host(simulated_volumes& all, const simulated_agent& agent)
    : all_(all), agent_(agent) {
  }

  void start(std::function<void()> wake) override {
    // A dead process may be destroyed after its successor has started.
    if (wake)
      wake_ = std::move(wake);
  }

  void follow(const volume::TransferOrders&) override {
  }

  void add_uses(volume::TransferReport&) override {
  }

  std::string ticket(const std::string&) override {
    return std::to_string(agent_.process);
  }

  void run(std::shared_ptr<transfer_job> job) override {
    using namespace std::chrono_literals;
    auto& sim = all_.sim_;
    const auto& transfer = job->order.transfer();
    // A copy may miss every write that follows its start.
    auto source = all_.disks_.find(job->order.peer_hostname());
    auto seen = source != all_.disks_.end() ? source->second.placed : copies{};
    auto fails
      = transfer.phase() <= Transfer::FINISHING && sim.random().chance(0.05);
    // A wiped or restarted source no longer honours the ticket.
    if (transfer.phase() <= Transfer::FINISHING && !transfer.restores()
        && !sim.lives(std::stoul(job->order.from_peer())))
      return;
    sim.after(sim.random().between(1ms, 2s),
              [=, this, &sim, process = agent_.process] {
                if (!sim.lives(process) || job->is_cancelled)
                  return;
                if (fails)
                  job->outcome = fail(errc::io_failed, "the disk is full");
                else
                  all_.finish(agent_.name, job->order, seen);
                job->has_ended = true;
                sim.as(process, wake_);
              });
  }

private:
  simulated_volumes& all_;
  const simulated_agent& agent_;
  std::function<void()> wake_;
};

simulated_volumes::simulated_volumes(world& sim, tested_cluster& cluster)
  : sim_(sim), cluster_(cluster) {
  for (auto& agent : cluster.agents()) {
    agent->transfers = std::make_shared<host>(*this, *agent);
    agent->configure = [](agent_options& options) {
      options.isolation.set_mode("auto");
      for (const auto* feature : {"rsync", "backups"})
        options.isolation.add_features(feature);
    };
  }
}

void simulated_volumes::finish(const std::string& machine,
                               const volume::TransferOrder& order,
                               copies source) {
  const auto& transfer = order.transfer();
  const auto& id = transfer.id();
  auto phase = transfer.phase();
  auto& own = disks_[machine];
  auto places = phase == Transfer::SWITCHED && own.switched.insert(id).second;
  auto retires = phase == Transfer::RETIRING
                   ? !order.is_target()
                   : phase == Transfer::UNDOING && own.switched.erase(id) > 0;
  for (const auto& tag : volumes_in(transfer.to())) {
    const auto& name = tag.volume()->id;
    if (phase <= Transfer::FINISHING)
      own.staged[id][name] = transfer.restores()
                               ? restored_.emplace(++writes_, id).first->first
                               : source[name];
    if (places)
      own.replaced[id][name]
        = std::exchange(own.placed[name], own.staged[id][name]);
    if (retires && order.is_source() && order.is_target())
      own.placed[name] = own.replaced[id][name];
    else if (retires)
      own.placed.erase(name);
  }
  if (phase > Transfer::FINISHING)
    own.staged.erase(id);
}

void simulated_volumes::add_writer(const std::string& task,
                                   const std::string& machine,
                                   const std::string& volume) {
  for (const auto& agent : cluster_.agents())
    if (agent->name == machine)
      writers_.push_back({task, agent.get(), volume});
}

void simulated_volumes::write_as(const writer& one) {
  auto& copy = disks_[one.agent->name].placed[one.volume];
  auto transfer_of = [&](const std::string& id) -> const Transfer& {
    return *cluster_.log().state().find_transfer(id);
  };
  // After a failed proof, the last write before the restore must be back.
  if (auto way = ways_back_.find(one.volume); way != ways_back_.end())
    if (auto phase = transfer_of(way->second.first).phase();
        phase == Transfer::UNDOING || phase == Transfer::UNDONE)
      newest_[one.volume] = ways_back_.extract(way).mapped().second;
  auto restore = restored_.extract(copy);
  auto is_restored = restore && !one.has_run
                     && (has_switched(transfer_of(restore.mapped()))
                         || is_returning(transfer_of(restore.mapped())));
  if (is_restored && transfer_of(restore.mapped()).has_proof())
    ways_back_[one.volume] = {restore.mapped(), newest_[one.volume]};
  if (copy != newest_[one.volume] && !is_restored)
    sim_.violated("volume " + one.volume + " has lost a write on "
                  + one.agent->name);
  copy = newest_[one.volume] = ++writes_;
  written.insert(one.volume);
}

void simulated_volumes::write() {
  std::map<std::string, const simulated_agent*> places;
  for (auto& one : writers_) {
    if (!one.agent->host->runs_task(one.task))
      continue;
    if (places.emplace(one.volume, one.agent).first->second != one.agent)
      sim_.violated("volume " + one.volume + " has two writers");
    write_as(one);
    one.has_run = true;
  }
  std::erase_if(writers_, [](const writer& one) {
    return one.has_run && !one.agent->host->runs_task(one.task);
  });
}

std::string simulated_volumes::leftover() const {
  std::set<std::string> seen;
  for (const auto& [machine, one] : disks_) {
    if (!one.staged.empty())
      return machine + " keeps a staged copy";
    for (const auto& [volume, copy] : one.placed)
      if (!seen.insert(volume).second)
        return "volume " + volume + " is in place twice";
  }
  return {};
}

} // namespace agora::simulation
