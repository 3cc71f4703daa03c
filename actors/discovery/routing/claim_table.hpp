// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>

namespace agora::discovery {

/// What an app needs exclusively, such as "port 10000", and on what terms. Apps
/// can hold a claim together if their terms are equal.
using claims = std::map<std::string, std::string>;

/// Which apps hold which host names and ports. The first to claim keeps.
class claim_table {
public:
  /// Another app that holds `key` on other terms; null if there is none.
  const std::string* rival(const std::string& app, const std::string& key,
                           const std::string& terms) const;

  /// @pre There is no rival.
  void take(const std::string& app, const std::string& key,
            const std::string& terms);

  /// Releases what `app` holds, except for `kept`.
  /// @returns whether anything was released.
  bool release(const std::string& app, const claims& kept = {});

  const claims& held_by(const std::string& app) const;

private:
  std::map<std::string, claims> held_;
  std::map<std::string, std::set<std::string>> holders_;
};

} // namespace agora::discovery
