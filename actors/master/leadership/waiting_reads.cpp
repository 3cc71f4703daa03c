// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/leadership/waiting_reads.hpp"

#include "runtime/base/check.hpp"

#include <string>
#include <utility>

namespace agora {

status waiting_reads::add(session_number session, read_question&& question) {
  auto bytes = std::visit(
    [](auto& what) {
      return what.ByteSizeLong();
    },
    question);
  if (size() >= limits_.requests || bytes_ + bytes > limits_.bytes)
    return fail(errc::limit_reached,
                std::to_string(size()) + " requests with "
                  + std::to_string(bytes_)
                  + " bytes wait already for the log to prove that this "
                    "master leads; ask again later");
  bytes_ += bytes;
  waiting_.push_back({session, std::move(question), bytes});
  return {};
}

bool waiting_reads::begin_barrier() {
  if (under_way_ || waiting_.empty())
    return false;
  under_way_ = true;
  covered_ = std::exchange(waiting_, {});
  return true;
}

std::vector<waiting_reads::read> waiting_reads::end_barrier() {
  AGORA_CHECK(under_way_);
  under_way_ = false;
  for (auto& one : covered_)
    bytes_ -= one.bytes;
  return std::exchange(covered_, {});
}

void waiting_reads::forget(session_number session) {
  auto is_of_it = [&](const read& one) {
    if (one.session != session)
      return false;
    bytes_ -= one.bytes;
    return true;
  };
  std::erase_if(covered_, is_of_it);
  std::erase_if(waiting_, is_of_it);
}

} // namespace agora
