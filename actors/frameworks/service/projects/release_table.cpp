// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/projects/release_table.hpp"

#include <algorithm>

namespace agora::service {

namespace {

std::string release_key(const std::string& group, uint32_t number) {
  return std::string{release_table::prefix} + group.substr(1) + "/"
         + std::to_string(number);
}

} // namespace

const ReleaseRecord* latest_release(const release_list& list) {
  return list.empty() ? nullptr : &list.rbegin()->second;
}

const ReleaseRecord* last_success(const release_list& list) {
  for (auto at = list.rbegin(); at != list.rend(); ++at)
    if (at->second.state() == ReleaseRecord::SUCCEEDED)
      return &at->second;
  return nullptr;
}

status release_table::load(const std::string& value) {
  ReleaseRecord record;
  if (!record.ParseFromString(value) || !record.group().starts_with('/'))
    return fail(errc::store_corrupt, "a release's record cannot be parsed");
  put(std::move(record));
  return {};
}

void release_table::put(ReleaseRecord record) {
  auto& stored = projects_[record.group()][record.number()];
  auto& own = project_bytes_[record.group()];
  auto before = stored.ByteSizeLong();
  auto after = record.ByteSizeLong();
  bytes_ = bytes_ - before + after;
  own = own - before + after;
  stored = std::move(record);
}

void release_table::save(ReleaseRecord record) {
  auto group = record.group();
  record.set_has_ended(true);
  commits_.write(release_key(group, record.number()),
                 record.SerializeAsString());
  put(std::move(record));
  expire(group);
}

void release_table::erase(const std::string& group, uint32_t number) {
  commits_.write(release_key(group, number), std::nullopt);
  auto list = projects_.find(group);
  auto bytes = list->second.extract(number).mapped().ByteSizeLong();
  bytes_ -= bytes;
  project_bytes_[group] -= bytes;
  if (list->second.empty()) {
    project_bytes_.erase(group);
    projects_.erase(list);
  }
}

size_t release_table::bytes_limit() const {
  return std::max(size_t{32} << 20, 2 * commits_.budget().change_limit());
}

void release_table::erase_project(const std::string& group) {
  while (projects_.contains(group))
    erase(group, of(group).begin()->first);
}

/// Failures are counted apart, so that they displace nothing to return to.
void release_table::expire(const std::string& group) {
  constexpr size_t kept_of_each = 10;
  std::map<bool, std::vector<uint32_t>> by_success;
  for (const auto& [number, one] : of(group))
    by_success[one.state() == ReleaseRecord::SUCCEEDED].push_back(number);
  for (const auto& [has_succeeded, numbers] : by_success)
    for (size_t i = 0; i + kept_of_each < numbers.size(); ++i)
      erase(group, numbers[i]);
  // A large project must not displace the releases of all small ones.
  while (is_full()) {
    const ReleaseRecord* oldest = nullptr;
    for (const auto& [name, list] : projects_)
      for (const auto& [number, one] : list)
        if (&one != latest_release(list) && &one != last_success(list)
            && (oldest == nullptr
                || project_bytes_[name] > project_bytes_[oldest->group()]))
          oldest = &one;
    if (oldest == nullptr)
      return;
    erase(std::string{oldest->group()}, oldest->number());
  }
}

const release_list& release_table::of(const std::string& group) const {
  static const release_list none;
  auto found = projects_.find(group);
  return found != projects_.end() ? found->second : none;
}

} // namespace agora::service
