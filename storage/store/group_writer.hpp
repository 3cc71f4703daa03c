// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "storage/store/store.hpp"
#include "storage/store/store_limits.hpp"
#include "storage/store/write_batch.hpp"

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace agora {

/// Has what a store is given written in groups: while one is on its way to the
/// disk the next gathers. So the slower the disk, the larger the groups.
/// A thread of its own writes, so that a stalled disk holds up no actor.
class group_writer {
public:
  using ticket = store::ticket;

  /// What it writes to. One call at a time, not always from the same thread.
  class target {
  public:
    virtual ~target() = default;

    /// Its own thread writes for the first time.
    virtual status begin() = 0;

    /// Writes the changes of `group`, which is not empty, and returns when they
    /// are on the disk.
    virtual status write(std::vector<write_batch> group) = 0;
  };

  struct settings {
    store_limits limits;
    /// No more is written at once, but for a batch that is larger.
    size_t group_bytes;
  };

  /// @param where Must outlive this object.
  /// @param path For texts.
  group_writer(target& where, std::string path, settings how);

  group_writer(const group_writer&) = delete;
  group_writer& operator=(const group_writer&) = delete;

  ~group_writer();

  /// Writes all that it has taken, unless it has failed, and ends its thread.
  /// Nothing may be submitted any more.
  void close();

  /// As those of the store.
  void listen(store::listener who);
  status submit(write_batch&& batch, ticket t);
  status write_now(write_batch batch);

  /// The disk failed elsewhere: the listener hears of it from the thread of
  /// this object. Any thread.
  void fail_soon(status what);

private:
  struct queued_batch {
    write_batch batch;
    ticket t = 0;
  };

  std::vector<queued_batch> take_group();
  status write_group(std::vector<queued_batch> group);
  void write_groups();
  void give_up(status what);

  target& where_;
  const std::string path_;
  const settings settings_;
  /// Set before the first submit, then only read.
  store::listener listener_;

  /// Guards everything below.
  std::mutex mutex_;
  std::condition_variable work_;
  std::deque<queued_batch> queue_;
  /// Submitted and not yet persisted: queued, or being written.
  size_t queued_bytes_ = 0;
  size_t queued_batches_ = 0;
  ticket newest_ = 0;
  status failure_;
  status failure_elsewhere_;
  bool closing_ = false;

  std::thread thread_;
};

} // namespace agora
