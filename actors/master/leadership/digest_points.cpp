// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/leadership/digest_points.hpp"

#include "runtime/base/check.hpp"

namespace agora {

void digest_points::note(uint64_t index, uint64_t digest) {
  AGORA_CHECK(points_.empty() || index > points_.back().index);
  if (points_.size() == most)
    points_.pop_front();
  points_.push_back({index, digest});
}

void digest_points::add_to(session::LogStatus& to, uint64_t index,
                           uint64_t digest) const {
  auto add = [&](uint64_t at, uint64_t value) {
    auto& one = *to.add_digests();
    one.set_index(at);
    one.set_digest(value);
  };
  for (auto& one : points_)
    add(one.index, one.digest);
  if (points_.empty() || points_.back().index < index)
    add(index, digest);
}

} // namespace agora
