// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <mutex>
#include <string>

namespace agora {

/// What metrics and the doctor show of log shipping. Thread-safe.
class shipping_report {
public:
  shipping_report();

  void count(const std::string& name, int64_t more);
  /// Logs a new problem, with the beginning of the receiver's answer.
  void set_problem(const std::string& problem, std::string_view answer = {});

  std::map<std::string, int64_t> metrics() const;
  /// Empty if the receiver has taken all of the last request.
  std::string problem() const;

private:
  mutable std::mutex mutex_;
  std::map<std::string, int64_t> metrics_;
  std::string problem_;
};

} // namespace agora
