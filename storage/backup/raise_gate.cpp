// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/backup/raise_gate.hpp"

#include <utility>

namespace agora::backup {

bool raise_gate::ask(uint32_t version, time_point now) {
  const std::lock_guard guard{mutex_};
  if (last_ && last_->version == version
      && now < last_->at + (last_->failure ? retry_interval : outcome_lifetime))
    return !last_->failure;
  if (ordered_ == 0)
    ordered_ = version;
  return false;
}

uint32_t raise_gate::order() const {
  const std::lock_guard guard{mutex_};
  return ordered_;
}

void raise_gate::finish(const status& failure, time_point now) {
  const std::lock_guard guard{mutex_};
  last_ = outcome{std::exchange(ordered_, 0), now, failure};
}

std::string raise_gate::problem(time_point now) const {
  const std::lock_guard guard{mutex_};
  return last_ && last_->failure && now < last_->at + outcome_lifetime
           ? text_of(last_->failure)
           : "";
}

} // namespace agora::backup
