// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/words.hpp"
#include "runtime/isolation/host_program.hpp"

namespace agora::network {

/// Runs one of the host's programs, and returns its output.
/// @param arguments The first is its name.
inline result<std::string> run_program(std::vector<std::string> arguments,
                                       std::string input = {}) {
  constexpr std::chrono::seconds timeout{60};
  auto name = std::exchange(arguments[0], find_host_program(arguments[0]));
  if (arguments[0].empty())
    return fail(errc::not_found, "install the program " + name);
  auto output = run_host_program({std::move(arguments),
                                  {},
                                  std::move(input),
                                  std::chrono::steady_clock::now() + timeout});
  if (!output)
    return fail(code_of(output.error()), name + ": " + text_of(output.error()));
  return output;
}

/// The same for a command whose output does not matter. It is split at spaces.
inline status run_command(const std::string& command, std::string input = {}) {
  auto output = run_program(split_words(command), std::move(input));
  return output ? status{} : output.error();
}

/// The lines that a command prints; none if it fails.
inline std::vector<std::string> output_lines(const std::string& command) {
  auto output = run_program(split_words(command));
  return split_words(output ? *output : "", "\n");
}

} // namespace agora::network
