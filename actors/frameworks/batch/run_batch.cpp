// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/run_batch.hpp"

#include "actors/frameworks/batch/batch_planner.hpp"
#include "actors/frameworks/batch/batch_scheduler_actor.hpp"
#include "actors/scheduler/framework_program.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/node/node_program.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <system_error>

namespace agora {

namespace {

constexpr size_t job_file_bytes = size_t{64} << 20;

/// Of the framework: a batch dies with its program; what it left behind ends
/// soon after.
constexpr double batch_failover_seconds = 60;

/// Makes a framework of it that another process can go on with.
void last(const batch_options& options, framework_options& program) {
  auto& info = program.driver.info;
  if (!options.resume.empty())
    info.mutable_id()->set_value(options.resume);
  // To be told what the log does not have.
  info.add_capabilities()->set_type(
    v1::FrameworkInfo::Capability::PARTITION_AWARE);
  info.mutable_labels()->add_labels()->set_key(keep_ends_label);
  program.driver.explicit_acknowledgements = true;
  program.on_interrupt = interrupt_policy::leave;
}

} // namespace

result<std::string> read_job_file(const std::string& path) {
  return read_text_file(path, job_file_bytes);
}

int run_batch(batch_options options) {
  if (!options.output_folder.empty()) {
    std::error_code error;
    std::filesystem::create_directories(options.output_folder, error);
    if (error) {
      std::fprintf(stderr, "error: cannot make %s: %s\n",
                   printable(options.output_folder).c_str(),
                   error.message().c_str());
      return 1;
    }
  }
  framework_options program;
  program.masters = options.masters;
  program.driver.info.set_name(batch_framework_name);
  // Under a parent, every start goes on with the same batch. An error here is
  // reported by run_framework.
  if (!read_managed_environment(program) && program.driver.managed) {
    options.durable = true;
    options.resume = program.driver.managed->id.text();
    options.masters = program.masters;
  }
  if (options.lasts())
    last(options, program);
  else
    program.driver.info.set_failover_timeout(batch_failover_seconds);
  auto uses_gpus = options.resumes_gpus || std::ranges::any_of(options.jobs, [](const job& one) { return one.size.gpus > 0; });
  describe_job_framework(options.role, program.driver.info, uses_gpus);
  if (!options.user.empty())
    program.driver.info.set_user(options.user);
  program.driver.give_up_after = options.master_timeout;
  program.driver.pipelined_updates = true;
  auto outcome = std::make_shared<batch_outcome>();
  auto interrupted_by = std::make_shared<std::atomic<int>>(0);
  program.first_interrupt
    = [interrupted_by](const scheduler_actor& scheduler, int signal) {
        *interrupted_by = signal;
        caf::anon_send(caf::actor_cast<batch_actor>(scheduler),
                       caf::close_atom::value);
      };
  auto reader = [masters = options.masters](caf::actor_system& system,
                                            const caf::strong_actor_ptr& user) {
    return spawn_sandbox_reader(system, user, masters, framework_reader_limits);
  };
  auto code = run_framework(
    std::move(program),
    [&](caf::actor_system& system, const framework_driver_actor& driver) {
      return scheduler_actor{system.spawn(batch_scheduler, driver,
                                          std::move(options),
                                          reader_factory{reader}, outcome)};
    });
  if (code != 0)
    return code;
  if (outcome->interrupted)
    return exit_after_signal + *interrupted_by;
  if (!outcome->table)
    return 1;
  return outcome->table->totals().failed == 0 && !outcome->output_is_cut ? 0
                                                                         : 1;
}

} // namespace agora
