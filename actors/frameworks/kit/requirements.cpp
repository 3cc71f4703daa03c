// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/requirements.hpp"

#include "runtime/contract/release.hpp"

#include <charconv>
#include <utility>

namespace agora::kit {

namespace {

constexpr std::string_view requirement_prefix = "requires/";

std::string requirement_key() {
  return std::string{requirement_prefix} + std::to_string(this_release);
}

} // namespace

bool requirements::has_key(std::string_view key) {
  return key.starts_with(requirement_prefix)
         || key.starts_with("deployment/claim/upgrade this scheduler for ");
}

status requirements::load(const std::string& key) {
  // It stays 0 for the key of a single feature, which this release has.
  uint32_t release = 0;
  std::from_chars(key.data() + requirement_prefix.size(),
                  key.data() + key.size(), release);
  if (release > this_release)
    return fail(errc::version_mismatch,
                "a stored definition needs release " + release_name(release)
                  + ", and this scheduler has " + release_name(this_release)
                  + "; upgrade it");
  is_stored_ = is_stored_ || release == this_release;
  return {};
}

void requirements::note(const std::string& record, bool needs_this_release) {
  if (needs_this_release && !std::exchange(is_stored_, true))
    commits_.write(requirement_key(), "1");
  note_loaded(record, needs_this_release);
}

void requirements::note_loaded(const std::string& record,
                               bool needs_this_release) {
  if (needs_this_release)
    users_.insert(record);
  else
    users_.erase(record);
}

void requirements::erase_unused() {
  if (users_.empty() && std::exchange(is_stored_, false))
    commits_.write(requirement_key(), std::nullopt);
}

} // namespace agora::kit
