// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/notifier/notifier.hpp"
#include "actors/testing/world.hpp"

namespace agora::simulation {

/// Plays the receivers of channels, which fail before or after they have taken
/// a message, and the health that a scheduler reports. It judges only by what
/// the receivers have taken.
class channel_checker {
public:
  static inline const std::vector<std::string> channels{"chat", "pager"};

  explicit channel_checker(world& sim) : sim_(sim) {
    // nop
  }

  notify::outside_calls calls();

  /// A job's process has ended with an error.
  void job_failed(const std::string& id) {
    failed_.insert("job " + id);
  }

  /// An app crashes until `repair_apps`.
  void app_crashes(const std::string& id) {
    crashing_.insert("app " + id);
  }

  void repair_apps() {
    crashing_.clear();
  }

  void heal() {
    is_healed_ = true;
  }

  /// Empty if each channel has heard of each failure, and of no app but those
  /// that crash now.
  std::string untold() const;

  size_t failures() const {
    return failed_.size();
  }

  /// Items that a channel has got again.
  size_t repeats() const {
    return repeats_;
  }

private:
  struct receiver {
    std::set<std::string> failed;
    std::set<std::string> crashing;
  };

  notify::reading read(const session::FrameworkSummary& framework);
  status receive(const notify::delivery& sent);
  bool fails(double chance);

  world& sim_;
  random_source random_ = sim_.random().fork();
  bool is_healed_ = false;
  std::set<std::string> failed_;
  std::set<std::string> crashing_;
  std::map<std::string, receiver> receivers_;
  size_t repeats_ = 0;
};

} // namespace agora::simulation
