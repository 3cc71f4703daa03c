// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "tools/agora-replay/replay_run.hpp"
#include "tools/version/version.hpp"

#include <cstdio>

int main(int argc, char** argv) {
  using namespace agora;
  command_line line{"agora-replay",
                    "Plays a trace through the allocator on virtual time, and "
                    "compares it with EASY backfill or best fit."};
  line.version(full_version("agora-replay"));
  line.flags_only();
  load::replay_settings settings;
  line.argument("TRACE", settings.trace,
                "in the Standard Workload Format, or Alibaba's list of pods");
  line.option("--processors", settings.processors,
              "of the cluster; 0: as the trace's header says");
  line.option("--preemptible-up-to", settings.preemptible_up_to,
              "jobs of at most so many processors are preemptible");
  line.option("--nodes", settings.nodes, "Alibaba's list of nodes");
  line.option("--seed", settings.seed,
              "shuffles Alibaba's pods unless it is 0");
  line.on_run([&] {
    auto figures = load::measure_replay(settings);
    if (!figures) {
      std::fprintf(stderr, "agora-replay: %s\n",
                   text_of(figures.error()).c_str());
      return code_of(figures.error()) == errc::invalid_config ? exit_usage : 1;
    }
    std::puts(to_json(*figures).c_str());
    return 0;
  });
  return line.run(argc, argv);
}
