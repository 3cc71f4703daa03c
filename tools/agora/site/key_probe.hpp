// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

#include <functional>
#include <map>
#include <set>

namespace agora {

/// For a scheduler that is too old to publish its keys: finds the top-level
/// keys of apps and pods that this release knows and that scheduler ignores.
///
/// The warnings of a large change are cut short. So it asks about one made-up
/// app and pod, which have all keys that the change uses.
class key_probe {
public:
  /// Posts a request to /agora/site as a dry run, and returns the answer.
  using dry_run = std::function<result<json_value>(const json_value&)>;

  /// @param definition An app, a pod, a group, or a list of those.
  void add(const json_value& definition);

  /// @returns errc::version_mismatch, naming the keys.
  status check(const dry_run& ask) const;

private:
  /// By "app" or "pod".
  std::map<std::string, std::set<std::string>> keys_;
  bool has_short_keys_ = false;
  /// An app has `volumes` in a form that older schedulers drop with a warning.
  bool has_new_volumes_ = false;
};

/// @returns errc::version_mismatch, naming the keys, if there are any.
status check_none_ignored(const std::set<std::string>& ignored);

} // namespace agora
