// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace agora::discovery {

/// Where the schedulers of one service framework are. Thread-safe.
class scheduler_urls {
public:
  /// @param given If there are none, the masters name the active scheduler.
  explicit scheduler_urls(std::vector<std::string> given)
    : is_automatic_(given.empty()), urls_(std::move(given)) {
    // nop
  }

  bool is_automatic() const {
    return is_automatic_;
  }

  /// Empty until the masters have named one.
  std::vector<std::string> get() const {
    const std::lock_guard guard{mutex_};
    return urls_;
  }

  /// Has no effect on URLs that were given.
  void found_at(const std::string& url) {
    const std::lock_guard guard{mutex_};
    if (is_automatic_)
      urls_ = {url};
  }

private:
  bool is_automatic_;
  mutable std::mutex mutex_;
  std::vector<std::string> urls_;
};

using scheduler_urls_ptr = std::shared_ptr<scheduler_urls>;

} // namespace agora::discovery
