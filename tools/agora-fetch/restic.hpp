// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backup/snapshot_codec.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/unique_fd.hpp"

#include <filesystem>

namespace agora {

struct restic_call {
  std::vector<std::string> arguments;
  /// How long it waits for the locks of others.
  std::chrono::seconds lock_wait{0};
  /// The files of its standard streams.
  std::string input = "/dev/null";
  std::string output = "/dev/stdout";
  /// As in host_program.
  std::function<status()> check = {};
  std::chrono::seconds timeout = std::chrono::days{30};
};

/// Runs the host's restic, 0.14 or later, on one repository.
class restic {
public:
  /// @param scratch For its cache and temporary files.
  restic(volume::Repository repository, std::filesystem::path scratch);

  /// @returns an error that names the cause, and then quotes restic.
  status run(const restic_call& call);

  /// Lists the backups of all apps.
  /// @param creator If set, a repository that does not exist is initialized. It
  /// must differ between runs at the same time.
  result<tagged_backups> open(const std::string& creator);

  /// Sets the sizes that the snapshots of dumps lack.
  status measure_dumps(tagged_backups& all);

  /// Whether the last call has logged this.
  bool said(std::string_view words) const {
    return log.find(words) != std::string::npos;
  }

  bool is_locked() const {
    return said("is already locked");
  }

  /// The id of the snapshot that the last call has saved, even if it has then
  /// failed; empty if there is none.
  std::string saved_snapshot() const;

  /// The standard output and error of the last call.
  std::string output;
  std::string log;
  /// The snapshots that `open` has left out; see tags_of.
  tagged_backups unsealed;
  /// The ids of the seals whose backups another program has removed.
  std::vector<std::string> stray_seals;

private:
  status run_once(const restic_call& call);
  result<tagged_backups> list();
  bool is_missing() const;
  std::string cause() const;
  status create_directory();
  status create_remote(const std::string& creator);
  /// The path of a file that never reaches a disk.
  std::string memory_file(const std::string& text);

  volume::Repository repository_;
  std::filesystem::path scratch_;
  std::vector<std::string> options_;
  std::vector<unique_fd> files_;
  /// Restic may exit before it has passed on why ssh has failed.
  std::string ssh_log_;
};

/// The value of a variable; empty if it is not set.
std::string own_variable(const char* name);

} // namespace agora
