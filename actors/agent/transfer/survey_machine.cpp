// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/survey_machine.hpp"

#include <algorithm>
#include <utility>

namespace agora {

using namespace std::chrono_literals;

void survey_machine::follow(std::set<std::string> open) {
  for (auto& [root, disk] : disks_)
    disk.is_outdated |= !open_ || !open_->empty();
  open_ = std::move(open);
}

std::chrono::seconds survey_machine::interval() const {
  // An agent without volumes only has to notice its first one.
  auto is_unused = (!open_ || open_->empty())
                   && std::ranges::all_of(disks_, [](const auto& entry) {
                        return entry.second.census && !entry.second.has_data();
                      });
  return is_unused ? 3s : 1s;
}

std::vector<survey_machine::path> survey_machine::begin_counts() {
  std::vector<path> roots;
  for (auto& [root, disk] : disks_)
    if (!std::exchange(disk.is_counting, true))
      roots.push_back(root);
  return roots;
}

survey_machine::work survey_machine::counted(const path& root,
                                             const result<disk_census>& census,
                                             clock::time_point now) {
  work next;
  auto& disk = disks_.at(root);
  disk.is_counting = false;
  if (!census)
    return next;
  disk.census = *census;
  for (const auto& link : census->links)
    if (!disks_.contains(link)) {
      disks_[link].is_counting = true;
      next.new_disks.push_back(link);
    }
  next.measures = !disk.measuring_since && (disk.is_outdated || disk.due <= now)
                  && (disk.has_data() || !disk.uses.uses().empty());
  if (!next.measures)
    return next;
  disk.measuring_since = now;
  disk.is_outdated = false;
  // The orders are newer than the census, so they name each transfer that is
  // still open and has staged something.
  if (open_)
    std::ranges::set_difference(
      census->staged, *open_,
      std::inserter(next.abandoned, next.abandoned.end()));
  return next;
}

void survey_machine::measured(const path& root,
                              const result<volume::TransferReport>& uses,
                              clock::time_point now) {
  auto& disk = disks_.at(root);
  if (uses)
    disk.uses = *uses;
  // Measuring takes at most 1 % of the time, but is not put off for hours.
  auto took = now - std::exchange(disk.measuring_since, {}).value_or(now);
  disk.due = now + std::clamp<clock::duration>(100 * took, 10s, 1h);
}

volume::TransferReport survey_machine::report() const {
  volume::TransferReport all;
  auto is_complete = true;
  for (const auto& [root, disk] : disks_) {
    all.MergeFrom(disk.uses);
    if (!disk.census) {
      is_complete = false;
      continue;
    }
    all.mutable_census()->MergeFrom(disk.census->data);
    for (const auto& transfer : disk.census->staged)
      all.add_transfers()->set_id(transfer);
  }
  // A disk that is not counted yet must not pass for an empty one.
  if (!is_complete)
    all.clear_census();
  return all;
}

} // namespace agora
