// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"

namespace postgres {

/// Reaches the cluster by running `agora`, which has the user's login.
class admin_tool {
public:
  explicit admin_tool(std::string tenant) : tenant_(std::move(tenant)) {
    // nop
  }

  /// @param is_quiet Drops what it says on standard error.
  /// @returns its output. The error is errc::not_found or errc::unreachable for
  ///          those exit codes, and has no text, since `agora` has said why.
  [[nodiscard]] result<std::string> run(std::vector<std::string> words,
                                        bool is_quiet = false,
                                        const std::string& input = {}) const;

  [[nodiscard]] result<json_value> read(std::vector<std::string> words,
                                        bool is_quiet = false) const;

  /// The same with a file as its input, and with this process's output.
  [[nodiscard]] status run_on_file(std::vector<std::string> words,
                                   int input) const;

  /// Replaces this process by `agora`, and returns only if that fails.
  [[nodiscard]] status become(std::vector<std::string> words) const;

  /// A request to the operator's API.
  [[nodiscard]] result<json_value> call(const std::string& method,
                                        const std::string& path,
                                        const json_value& body = {},
                                        bool is_quiet = false) const;

  /// Starts the operator unless it runs, and waits until it answers.
  [[nodiscard]] status start_operator() const;

  /// Has the cluster build the members' image, and returns its name.
  /// @param extensions Their names, with blanks between.
  [[nodiscard]] result<std::string> build_image(const std::string& base,
                                                const std::string& extensions,
                                                bool pulls) const;

private:
  /// Adds the program and the tenant to `words`, into which the result points.
  std::vector<char*> command_line(std::vector<std::string>& words) const;

  [[nodiscard]] status run_with(std::vector<std::string> words, int input,
                                int output, int errors) const;

  std::string tenant_;
};

} // namespace postgres
