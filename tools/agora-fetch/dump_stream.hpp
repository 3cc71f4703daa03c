// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-fetch/restic.hpp"

namespace agora {

/// Joins restic to the command that the agent runs in the app's container. It
/// holds their FIFO open, so the reader sees no end until the writer has
/// succeeded.
class dump_stream {
public:
  /// Has the agent start the command. `files` is runner::directory.
  explicit dump_stream(std::filesystem::path files);

  /// Waits until the command has printed something.
  status await_output();

  /// Waits for the copy that the agent makes in place of running a command.
  status await_copy();

  /// Gives the command's output to `call`, which is killed if the command
  /// fails.
  status store(restic& program, restic_call call);

  /// Has `run` write to the command's input, and waits for the command. A
  /// `check` of the call runs all that time.
  status feed(const std::function<status(restic_call)>& run, restic_call call);

private:
  /// Relays the command's log for a moment. Fails if the command has failed.
  status watch();
  bool has_data() const;

  std::filesystem::path files_;
  unique_fd data_;
  unique_fd log_;
  std::string last_words_;
  /// Empty while the command runs.
  std::string end_;
};

} // namespace agora
