// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/group_writer.hpp"

#include "runtime/base/check.hpp"

#include <functional>
#include <utility>

namespace agora {

group_writer::group_writer(target& where, std::string path, settings how)
  : where_(where), path_(std::move(path)), settings_(how) {
  thread_ = std::thread{[this] {
    write_groups();
  }};
}

group_writer::~group_writer() {
  close();
}

void group_writer::close() {
  {
    std::lock_guard guard{mutex_};
    closing_ = true;
  }
  work_.notify_one();
  if (thread_.joinable())
    thread_.join();
}

void group_writer::listen(store::listener who) {
  status failed;
  {
    std::lock_guard guard{mutex_};
    AGORA_CHECK(!listener_.persisted && newest_ == 0);
    listener_ = std::move(who);
    failed = failure_;
  }
  // It may have failed before anybody listened.
  if (failed && listener_.failed)
    listener_.failed(failed);
}

status group_writer::submit(write_batch&& batch, ticket t) {
  if (auto bad = check_batch(batch, settings_.limits))
    return bad;
  auto is_first = false;
  {
    std::lock_guard guard{mutex_};
    AGORA_CHECK(t > newest_);
    if (failure_)
      return fail(errc::io_failed, path_ + " has failed: " + text_of(failure_));
    if (auto bad
        = check_queue(queued_bytes_, queued_batches_, settings_.limits))
      return bad;
    newest_ = t;
    queued_bytes_ += batch.bytes();
    ++queued_batches_;
    queue_.push_back({std::move(batch), t});
    is_first = queue_.size() == 1;
  }
  // Whoever is woken wants the mutex.
  if (is_first)
    work_.notify_one();
  return {};
}

status group_writer::write_now(write_batch batch) {
  if (auto bad = check_batch(batch, settings_.limits))
    return bad;
  {
    std::lock_guard guard{mutex_};
    AGORA_CHECK(newest_ == 0);
    if (failure_)
      return failure_;
  }
  std::vector<write_batch> group;
  group.push_back(std::move(batch));
  auto bad = where_.write(std::move(group));
  if (bad) {
    std::lock_guard guard{mutex_};
    failure_ = bad;
  }
  return bad;
}

void group_writer::fail_soon(status what) {
  {
    std::lock_guard guard{mutex_};
    if (failure_elsewhere_)
      return;
    failure_elsewhere_ = std::move(what);
  }
  work_.notify_one();
}

/// Takes what one group may hold. The mutex is held.
std::vector<group_writer::queued_batch> group_writer::take_group() {
  std::vector<queued_batch> group;
  size_t bytes = 0;
  while (!queue_.empty() && bytes < settings_.group_bytes) {
    bytes += queue_.front().batch.bytes();
    group.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  return group;
}

/// Writes `group`, which is not empty, and tells.
status group_writer::write_group(std::vector<queued_batch> group) {
  size_t bytes = 0;
  auto newest = group.back().t;
  std::vector<write_batch> batches;
  batches.reserve(group.size());
  for (auto& queued : group) {
    bytes += queued.batch.bytes();
    batches.push_back(std::move(queued.batch));
  }
  if (auto bad = where_.write(std::move(batches)))
    return bad;
  {
    std::lock_guard guard{mutex_};
    queued_bytes_ -= bytes;
    queued_batches_ -= group.size();
  }
  if (listener_.persisted)
    listener_.persisted(newest);
  return {};
}

/// Its own thread.
void group_writer::write_groups() {
  for (auto first = true;; first = false) {
    std::vector<queued_batch> group;
    {
      std::unique_lock guard{mutex_};
      work_.wait(guard, [this] {
        return closing_ || failure_elsewhere_ || !queue_.empty();
      });
      if (failure_elsewhere_) {
        auto what = failure_elsewhere_;
        guard.unlock();
        return give_up(std::move(what));
      }
      if (queue_.empty())
        return;
      group = take_group();
    }
    auto bad = first ? where_.begin() : status{};
    if (!bad)
      bad = write_group(std::move(group));
    if (bad)
      return give_up(std::move(bad));
  }
}

/// Nothing is written any more, and the owner is told, once.
void group_writer::give_up(status what) {
  std::function<void(const status&)> tell;
  {
    std::lock_guard guard{mutex_};
    if (failure_)
      return;
    failure_ = what;
    queue_.clear();
    tell = listener_.failed;
  }
  if (tell)
    tell(what);
}

} // namespace agora
