// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

/// Whether it has an image, and mounts a volume to keep data in. Any other
/// service is taken to be stateless, whatever its image declares.
bool keeps_data_of_image(const service_entry& service);

/// The VOLUMEs of their images that tasks have written to, although nothing is
/// mounted there. That is what a mistyped mount path looks like, and the data
/// ends with the task. The agents report them with the tasks' usage.
class unkept_table {
public:
  void take(const v1::Usage& answer, timestamp now);

  /// Forgets the tasks that no agent has reported for a while.
  void expire(timestamp now);

  /// "it writes to /data, ..."; empty if all is well.
  std::string problem_of(const service_entry& service) const;

  /// Whether a task has just become ready, and its agent has not looked since.
  bool is_pending(const service_entry& service, timestamp now) const;

  static constexpr const char* remedy
    = "Copy the data out with `agora exec`, and then correct the path of its "
      "volume. If the data may go, mount a sandbox volume there.";

private:
  struct reading {
    timestamp received_at = 0;
    std::vector<std::string> paths;
  };

  std::map<std::string, reading> by_task_;
};

} // namespace agora::service
