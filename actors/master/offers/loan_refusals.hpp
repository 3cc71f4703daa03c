// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

/// Why a part of an ACCEPT may not use borrowed resources.
namespace agora::loan_refusals {

inline constexpr const char* task
  = "only a preemptible task may use a borrowed or revocable offer";
inline constexpr const char* executor
  = "a custom executor outlives its tasks, so its own resources cannot be "
    "borrowed unless it is dedicated";
inline constexpr const char* operation = "a borrowed offer is for tasks only";

inline bool contains(std::string_view text) {
  return text == task || text == executor || text.ends_with(operation);
}

} // namespace agora::loan_refusals
