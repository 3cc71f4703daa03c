// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/state/index_set.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

/// An odd number of bounds before an index means that the set has it.
void assign_indexes(IndexSet& set, uint32_t first, uint32_t end,
                    bool is_member) {
  const auto& old = set.bounds();
  auto low = std::lower_bound(old.begin(), old.end(), first);
  auto high = std::upper_bound(low, old.end(), end);
  IndexSet made;
  made.mutable_bounds()->Add(old.begin(), low);
  if (((low - old.begin()) % 2 == 1) != is_member)
    made.add_bounds(first);
  if (((high - old.begin()) % 2 == 1) != is_member)
    made.add_bounds(end);
  made.mutable_bounds()->Add(high, old.end());
  set = std::move(made);
}

} // namespace

void add_indexes(IndexSet& set, uint32_t first, uint32_t end) {
  if (first < end)
    assign_indexes(set, first, end, true);
}

void add_indexes(IndexSet& set, const IndexSet& more) {
  for (int i = 1; i < more.bounds_size(); i += 2)
    add_indexes(set, more.bounds(i - 1), more.bounds(i));
}

bool remove_index(IndexSet& set, uint32_t index) {
  auto before = count_indexes(set);
  assign_indexes(set, index, index + 1, false);
  return count_indexes(set) < before;
}

uint32_t count_indexes(const IndexSet& set) {
  uint32_t count = 0;
  for (int i = 1; i < set.bounds_size(); i += 2)
    count += set.bounds(i) - set.bounds(i - 1);
  return count;
}

std::string format_indexes(const IndexSet& set) {
  std::string text;
  for (int i = 1; i < set.bounds_size(); i += 2) {
    text += (text.empty() ? "" : ",") + std::to_string(set.bounds(i - 1));
    if (set.bounds(i) - set.bounds(i - 1) > 1)
      text += "-" + std::to_string(set.bounds(i) - 1);
  }
  return text;
}

} // namespace agora::jobs
