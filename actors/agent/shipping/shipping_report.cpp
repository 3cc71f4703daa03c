// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/shipping/shipping_report.hpp"

#include "runtime/base/logfmt.hpp"

#include <utility>

namespace agora {

shipping_report::shipping_report() {
  for (const auto* name : {"lines_sent", "lines_rejected", "lines_cut",
                           "lost_bytes", "lost_sandboxes", "failing"})
    count(name, 0);
}

void shipping_report::count(const std::string& name, int64_t more) {
  const std::lock_guard guard{mutex_};
  metrics_["shipping/" + name] += more;
}

void shipping_report::set_problem(const std::string& problem,
                                  std::string_view answer) {
  const std::lock_guard guard{mutex_};
  metrics_["shipping/failing"] = problem.empty() ? 0 : 1;
  if (std::exchange(problem_, problem) != problem && !problem.empty())
    logfmt::warn("log shipping fails reason={} answer={}", problem,
                 answer.substr(0, 300));
}

std::map<std::string, int64_t> shipping_report::metrics() const {
  const std::lock_guard guard{mutex_};
  return metrics_;
}

std::string shipping_report::problem() const {
  const std::lock_guard guard{mutex_};
  return problem_;
}

} // namespace agora
