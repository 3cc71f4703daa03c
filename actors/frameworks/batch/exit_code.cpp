// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/exit_code.hpp"

#include "runtime/contract/stored_wording.hpp"
#include "runtime/node/node_program.hpp"

#include <csignal>

namespace agora {

int exit_code_of(const v1::TaskStatus& end) {
  if (end.state() == v1::TASK_FINISHED)
    return 0;
  auto cause = stored_wording::cause_of(end);
  if (cause.exit_code() > 0 && cause.exit_code() <= UINT8_MAX)
    return cause.exit_code();
  if (cause.signal() > 0 && cause.signal() <= UINT8_MAX)
    return exit_after_signal + cause.signal();
  if (end.has_reason()
      && end.reason() == v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED)
    return exit_not_run;
  switch (end.state()) {
    case v1::TASK_FAILED:
      return 1;
    case v1::TASK_KILLED:
      return exit_after_signal + SIGTERM;
    case v1::TASK_ERROR:
    case v1::TASK_DROPPED:
      return exit_not_run;
    default:
      return exit_lost;
  }
}

} // namespace agora
