// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// history_simulation --seeds A-B [--profile P] [--jobs N] [--verbose]
//
// Runs clusters whose masters keep their histories; see README.md.

#include "actors/testing/tool_client.hpp"
#include "storage/history/queries.hpp"
#include "tests/seeds/seed_program.hpp"
#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/kept_history.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

class history_run {
public:
  history_run(world& sim, const plan& how, const std::filesystem::path& path)
    : sim_(sim), cluster_(sim, how, path), histories_(how.masters) {
    for (auto& master : cluster_.masters())
      master->configure = [this, which = master.get(), path](auto& options) {
        add_history(*which, path / which->name, options);
      };
  }

  seeds::seed_result run() {
    cluster_.start();
    faults_.begin();
    for (auto end = sim_.now() + cluster_.how().turbulence;
         sim_.now() < end && !sim_.failed();) {
      sim_.run(sim_.now() + sim_.random().between(1ms, 6'000ms));
      fill_some_disk();
      // Whatever a master lacks now must show as a gap.
      for (const auto& one : histories_)
        if (one.data)
          check(reader_of(one), true);
    }
    faults_.heal();
    histories_.back().is_disk_full = false;
    sim_.run(sim_.now() + 30s);
    replace_last_master();
    check_leader();
    return {sim_.violation(),
            fmt::format("entries={} gaps={}", cluster_.log().index(), gaps_),
            {{"faults", faults_.faults()},
             {"moments", cluster_.log().moments().size()},
             {"answers-with-gaps", gaps_}}};
  }

private:
  void add_history(const simulated_master& which,
                   const std::filesystem::path& path,
                   master_node_options& options) {
    auto& kept = histories_[which.number - 1];
    keep_history(sim_, kept, which, path, options);
    // The second master's queue overflows, for single roles and for all.
    if (which.number == 2)
      options.settings.recorder = std::make_shared<history::recorder>(1'000);
  }

  void fill_some_disk() {
    histories_.back().is_disk_full = sim_.random().chance(0.2);
  }

  moment_checker::reader reader_of(const kept_history& kept) {
    auto& log = cluster_.log();
    const history::position applied{log.state().last_proposed_ns(),
                                    log.index()};
    return [applied, view = kept.data->view()](const history::Query& query) {
      return history::answer_query(*view, query, {.applied = applied});
    };
  }

  void check(const moment_checker::reader& read, bool may_have_gaps) {
    auto found = cluster_.log().moments().compare(read);
    gaps_ += found.unknown;
    if (!found.difference.empty())
      sim_.violated(found.difference);
    else if (!may_have_gaps && found.unknown > unknown_to_all())
      sim_.violated("a master has a gap that another could fill");
  }

  /// The moments for which no master has a whole answer.
  size_t unknown_to_all() {
    return cluster_.log()
      .moments()
      .compare([this](const history::Query& query) {
        auto answer = reader_of(histories_[0])(query);
        for (const auto& one : histories_)
          if (!answer || answer->is_unknown() || !answer->gaps().empty())
            answer = reader_of(one)(query);
        return answer;
      })
      .unknown;
  }

  /// A new member has no part of the history until it has copied it.
  void replace_last_master() {
    auto before = histories_.back().beginnings;
    operator_.replace(*cluster_.masters().back());
    // Copies are tried again after up to five minutes.
    sim_.run(sim_.now() + 11min);
    if (histories_.back().beginnings == before)
      sim_.violated("the last master was not replaced");
    for (const auto& one : histories_)
      check(reader_of(one), false);
  }

  /// Asks as the admin tool does, through the master and its history actor.
  void check_leader() {
    auto& tool
      = *new tool_client{sim_, cluster_, cluster_.net().add_machine("tool"),
                         sim_.begin_process("tool")};
    check(
      [&](const history::Query& query) {
        result<history::Answer> answer = fail(errc::timeout, "no answer");
        session::ToolRequest request;
        request.set_query_history(query.SerializeAsString());
        tool.ask(request, [&](const session::ToolResponse& response) {
          if (history::Answer page; response.has_history()
                                    && page.ParseFromString(response.history()))
            answer = std::move(page);
        });
        while (!tool.is_idle() && !sim_.failed())
          sim_.run(sim_.now() + 50ms);
        return answer;
      },
      false);
  }

  world& sim_;
  tested_cluster cluster_;
  fault_injector faults_{sim_, cluster_};
  master_operator operator_{sim_, cluster_};
  std::vector<kept_history> histories_;
  uint64_t gaps_ = 0;
};

seeds::seed_result run_history_seed(const seeds::seed_order& order) {
  random_source random{order.seed};
  auto how
    = make_plan(random, parse_profile(order.profile).value_or(profile::faults));
  how.masters = 3;
  how.shares = false;
  // A master that was away gets a snapshot, and so a gap.
  how.retained_entries = static_cast<uint64_t>(random.between(5, 100));
  how.weights.change_masters = 2;
  // Never destroyed: the actors of dead processes would be woken for it.
  auto& sim = *new world{random.next(), how.stall_chance};
  sim.verbose(order.verbose);
  return (new history_run{sim, how, order.work_dir})->run();
}

} // namespace

} // namespace agora::simulation

int main(int argc, char** argv) {
  return agora::seeds::seed_program{
    "history_simulation",
    "Holds each master's history against the log, on virtual time.",
    {"faults", "chaos"},
    agora::simulation::run_history_seed}
    .execute(argc, argv);
}
