// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/checkpoint/checkpoint_keys.hpp"

#include "storage/store/store_keys.hpp"

#include <utility>

namespace agora {

namespace {

constexpr const char* executors_space = "executors/";
constexpr const char* tasks_space = "tasks/";
constexpr const char* task_changes_space = "task-changes/";
constexpr const char* statuses_space = "statuses/";

/// `space`, then `first` behind its length, so that no two pairs meet.
std::string pair_key(const std::string& prefix, std::string_view space,
                     const std::string& first, const std::string& second) {
  std::string key;
  key.reserve(prefix.size() + space.size() + first.size() + second.size()
              + 2 * sizeof(uint64_t));
  key.append(prefix).append(space);
  store_keys::append_number(key, first.size());
  key.append(first).append(second);
  return key;
}

} // namespace

checkpoint_keys::checkpoint_keys(std::string prefix)
  : prefix_(std::move(prefix)) {
  // nop
}

std::string checkpoint_keys::identity() const {
  return prefix_ + "identity";
}

std::string checkpoint_keys::framework(const framework_id& id) const {
  return frameworks() + id.text();
}

std::string checkpoint_keys::executor(const executor_key& key) const {
  return pair_key(prefix_, executors_space, key.framework.text(),
                  key.executor.text());
}

std::string checkpoint_keys::task(const task_key& key) const {
  return pair_key(prefix_, tasks_space, key.framework.text(),
                  key.task.text());
}

std::string checkpoint_keys::task_change(const task_key& key) const {
  return pair_key(prefix_, task_changes_space, key.framework.text(),
                  key.task.text());
}

std::string checkpoint_keys::status(const framework_id& id,
                                    uint64_t number) const {
  auto key = pair_key(prefix_, statuses_space, id.text(), {});
  store_keys::append_number(key, number);
  return key;
}

std::string checkpoint_keys::frameworks() const {
  return prefix_ + "frameworks/";
}

std::string checkpoint_keys::executors() const {
  return prefix_ + executors_space;
}

std::string checkpoint_keys::tasks() const {
  return prefix_ + tasks_space;
}

std::string checkpoint_keys::task_changes() const {
  return prefix_ + task_changes_space;
}

std::string checkpoint_keys::statuses() const {
  return prefix_ + statuses_space;
}

} // namespace agora
