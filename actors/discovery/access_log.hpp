// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "runtime/process/unique_fd.hpp"

#include <filesystem>
#include <thread>

namespace agora::discovery {

struct request_query {
  /// The pool whose requests are wanted.
  std::string pool_name;
  /// The `next` of an earlier page.
  uint64_t after = 0;
  /// In milliseconds since 1970.
  int64_t since = 0;
  int64_t until = INT64_MAX;
};

/// A proxy's requests. The proxy writes them to a named pipe without blocking,
/// so a slow disk costs lines and no time. The pipe outlives this process, and
/// holds the lines of a restart.
///
/// A line is "TIME BACKEND CLIENT STATUS MILLISECONDS BYTES METHOD PATH HOST".
/// A file is named by the number of bytes that were logged before it.
class access_log {
public:
  static constexpr size_t page_requests = 2'000;

  /// Starts a thread that copies the pipe to files in `directory`.
  /// @param bytes_limit Of all files; the oldest are removed.
  access_log(std::filesystem::path directory, uint64_t bytes_limit);

  /// For a proxy that is about to start. It holds no descriptor on failure.
  unique_fd open_writer();

  /// False for a proxy that was started without open_writer().
  bool is_fed() const;

  /// The next page: `requests` in the order of their ends, `next`, and `more`.
  /// It reads files, and is thread-safe.
  json_value read(const request_query& query) const;

  /// For a proxy that is started without a log.
  static void remove_pipe(const std::filesystem::path& directory);

private:
  /// In order, the numbers that name the files.
  std::vector<uint64_t> list_files() const;
  std::filesystem::path file_at(uint64_t start) const;
  void copy_pipe(const std::stop_token& stop);
  void append(std::string_view lines);

  std::filesystem::path directory_;
  uint64_t file_bytes_;
  // Only the thread uses these three.
  unique_fd file_;
  uint64_t start_ = 0;
  uint64_t end_ = 0;
  /// Last, so that it ends first.
  std::jthread thread_;
};

} // namespace agora::discovery
