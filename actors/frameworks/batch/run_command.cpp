// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/run_command.hpp"

#include "actors/frameworks/batch/batch_planner.hpp"
#include "actors/frameworks/batch/exit_code.hpp"
#include "actors/frameworks/batch/run_scheduler_actor.hpp"
#include "actors/scheduler/framework_program.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/validation/container_options.hpp"

#include <caf/actor_system.hpp>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <mutex>
#include <poll.h>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

/// Copies to a descriptor of this process; blocks while its reader does.
file_sink copy_to(int fd) {
  // The ranks of a gang share it, and a long write is not atomic.
  return [fd, turn = std::make_shared<std::mutex>()](std::string_view data) -> status {
    const std::lock_guard lock{*turn};
    while (!data.empty()) {
      auto written = write(fd, data.data(), data.size());
      if (written < 0 && errno == EINTR)
        continue;
      if (written < 0 && errno == EAGAIN) {
        pollfd room{fd, POLLOUT, 0};
        ::poll(&room, 1, -1);
        continue;
      }
      if (written < 0)
        return fail(errno == EPIPE ? errc::session_lost : errc::io_failed,
                    std::string{"cannot write: "} + std::strerror(errno));
      data.remove_prefix(static_cast<size_t>(written));
    }
    return {};
  };
}

} // namespace

int run_command(run_options options) {
  if (options.command.empty() && !has_image(options.container)) {
    std::fprintf(stderr, "error: there is no command\n");
    return exit_not_run;
  }
  // Called by a managed scheduler, it must not act as that framework.
  ::unsetenv(managed_id_variable); // NOLINT(concurrency-mt-unsafe)
  framework_options program;
  program.masters = options.masters;
  program.driver.info.set_name("run " + options.name);
  program.driver.info.set_failover_timeout(0);
  describe_job_framework(options.role, program.driver.info, options.size.gpus > 0);
  if (!options.user.empty())
    program.driver.info.set_user(options.user);
  program.driver.give_up_after = options.master_timeout;
  program.first_interrupt = [](const scheduler_actor& scheduler, int) {
    caf::anon_send(caf::actor_cast<run_actor>(scheduler),
                   caf::close_atom::value);
  };
  auto outcome = std::make_shared<run_outcome>();
  // Both streams of every rank are followed at once.
  auto limits = framework_reader_limits;
  limits.readers += size_t{2} * options.gang;
  limits.detached = options.gang > 0;
  auto reader = [masters = options.masters, limits](caf::actor_system& system,
                                            const caf::strong_actor_ptr& user) {
    return spawn_sandbox_reader(system, user, masters, limits);
  };
  auto code = run_framework(
    std::move(program),
    [&](caf::actor_system& system, const framework_driver_actor& driver) {
      auto sinks = run_sinks{copy_to(STDOUT_FILENO), copy_to(STDERR_FILENO)};
      return scheduler_actor{system.spawn(
        run_scheduler, driver, std::move(options), std::move(sinks),
        std::function<sandbox_reader_actor(
          caf::actor_system&, const caf::strong_actor_ptr&)>{reader},
        outcome)};
    });
  // What became of the task counts for more than how the framework ended.
  if (!outcome->status.has_state())
    return code > exit_failed ? code : exit_not_run;
  auto ended = exit_code_of(outcome->status);
  return ended == 0 && outcome->output_is_cut ? exit_failed : ended;
}

} // namespace agora
