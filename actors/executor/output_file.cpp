// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/executor/output_file.hpp"

#include "runtime/contract/task_output.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace agora {

void attach_output_file(const std::filesystem::path& sandbox,
                        v1::TaskStatus& finished) {
  auto path = sandbox / task_output_file;
  auto& data = *finished.mutable_data();
  // A link would expose the agent's files, and a pipe would block the agent.
  const unique_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW
                                              | O_NONBLOCK | O_NOCTTY)};
  if (!file && errno == ENOENT)
    return;
  struct stat about = {};
  if (file && ::fstat(file.get(), &about) == 0 && S_ISREG(about.st_mode)) {
    data.resize(
      std::min(static_cast<size_t>(about.st_size), task_output_bytes + 1));
    if (::read(file.get(), data.data(), data.size()) == std::ssize(data))
      return;
  }
  finished.clear_data();
  if (finished.state() != v1::TASK_FINISHED)
    return;
  finished.set_state(v1::TASK_FAILED);
  finished.set_reason(v1::TaskStatus::REASON_COMMAND_EXECUTOR_FAILED);
  finished.set_message("$AGORA_JOB_OUTPUT is not a readable regular file");
}

} // namespace agora
