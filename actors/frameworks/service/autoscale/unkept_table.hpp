// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

/// Whether it has an image, and mounts a volume to keep data in.
bool keeps_data_of_image(const service_entry& service);

/// Whether what it writes to an uncovered VOLUME of its image matters.
bool minds_unkept_data(const service_entry& service);

/// The VOLUMEs of their images that tasks have written to, although nothing is
/// mounted there. That is what a mistyped mount path looks like, and no backup
/// has the data. The agents report them with the tasks' usage.
class unkept_table {
public:
  void take(const v1::Usage& answer, timestamp now);

  /// Forgets the tasks that no agent has reported for a while.
  void expire(timestamp now);

  /// Those that the instance's tasks have written to; null if there are none.
  const std::vector<std::string>* paths_of(const std::string& id,
                                           const instance& which) const;

  /// "it writes to /data, ..."; empty if all is well.
  std::string problem_of(const service_entry& service) const;

  /// Whether a task has just become ready, and its agent has not looked since.
  bool is_pending(const service_entry& service, timestamp now) const;

  static constexpr const char* remedy
    = "Mount a volume there, or set `discardVolumes: true` if the data may go.";

private:
  struct reading {
    timestamp received_at = 0;
    std::vector<std::string> paths;
  };

  std::map<std::string, reading> by_task_;
};

} // namespace agora::service
