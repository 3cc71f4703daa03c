// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace agora {

/// The text of one job in a list.
struct job_entry {
  /// A shell command, or a JSON object or string.
  std::string text;
  bool is_json = false;
  /// Where it begins, for error messages.
  size_t line = 0;
  /// Its line if each job of the list took one line; names unnamed jobs.
  size_t position = 0;
};

/// Splits a job list and calls `visit` for each job until it fails. A job is a
/// line of shell, a JSON object of any number of
/// lines, or an element of a JSON array. Blank lines and # comments are
/// skipped.
/// @returns the error of `visit`, or errc::invalid_argument naming the line.
status for_each_job_entry(std::string_view list,
                          const std::function<status(job_entry)>& visit);

} // namespace agora
