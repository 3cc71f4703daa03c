// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/shim/stream_frames.hpp"
#include "tools/agora-shim/log_file.hpp"

#include <optional>
#include <poll.h>

namespace agora::shim {

/// Copies a task's standard streams, without ever blocking. The task gets pipes
/// or a terminal, which it can open again as /dev/stderr and lose nothing.
class task_streams {
public:
  explicit task_streams(const launch_plan& plan) : plan_(plan) {
    // nop
  }

  task_streams(const task_streams&) = delete;
  task_streams& operator=(const task_streams&) = delete;
  ~task_streams();

  bool open(start_failure& failure);

  /// What becomes the task's descriptors 0 to 2. One that is empty is opened
  /// by the task itself.
  std::array<unique_fd, 3> task_ends;

  /// Adds what to wait for. Returns true if it must be asked again soon.
  bool add_interests(std::vector<pollfd>& interests);

  /// Copies what can be copied now. Returns false if that was no output.
  bool copy();

  /// The task has ended: full files take the rest of its output.
  void stop_waiting() {
    waits_ = false;
  }

  bool has_unsent_output() const {
    return session_ && !unsent_.empty();
  }

  /// True once, when the reader of a session has left.
  bool notice_abandonment();

  void end_input() {
    task_input_.reset();
  }

  /// The `output` line for the launcher; empty if the sizes are unknown.
  record_text describe_sizes() const;

private:
  struct output {
    frame_kind kind;
    unique_fd source = {};
    std::optional<log_file> file = {};
  };

  bool open_destinations(start_failure& failure);
  bool open_terminal();
  bool open_pipes();
  bool give_to_user(const unique_fd& end) const;
  bool has_room(output& stream);
  bool copy_output(output& stream);
  void take_frames();
  void copy_input();

  const launch_plan& plan_;
  unique_fd directory_;
  int64_t latest_us_ = 0;
  std::array<output, 2> outputs_{{{frame_kind::output}, {frame_kind::error}}};
  unique_fd session_;
  std::string unsent_;
  unique_fd input_;
  unique_fd task_input_;
  std::string unread_;
  /// The beginning of the next frame of `input_`.
  std::string frames_;
  bool has_input_ended_ = false;
  bool waits_ = true;
};

} // namespace agora::shim
