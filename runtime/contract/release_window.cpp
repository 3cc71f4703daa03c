// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/release_window.hpp"

#include "runtime/contract/codes.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/contract/release.hpp"

#include <charconv>
#include <optional>

namespace agora {

namespace {

/// It calls itself 0.1.0, as every build before it does.
constexpr uint32_t first_release = 24;

/// The commits before 0.24 have its cluster version too, but may lack its
/// features. Masters and agents name their commit without its time.
bool is_first_release(const program_build& build) {
  constexpr int64_t committed_seconds = 1'799'181'236;
  if (build.version != first_release)
    return false;
  if (build.committed_seconds != 0)
    return build.committed_seconds >= committed_seconds;
  return build.name.contains("commit d59bd676")
         || build.name.contains("commit unknown");
}

/// @returns 0 for a build from before the first release.
std::optional<uint32_t> release_of(std::string_view software) {
  auto program = software.substr(0, software.find_first_of(" /"));
  if (program != "agorad" && program != "agora" && program != "agora-python")
    return std::nullopt;
  const program_build build{software};
  if (!build.name.starts_with("0."))
    return std::nullopt;
  if (build.name.starts_with("0.1.0"))
    return is_first_release(build) ? first_release : 0;
  uint32_t release = 0;
  std::from_chars(build.name.data() + 2, build.name.data() + build.name.size(),
                  release);
  return release;
}

} // namespace

status check_release(std::string_view software) {
  auto release = release_of(software);
  if (!release
      || (*release >= previous_release && *release <= this_release + 1))
    return {};
  auto peer = *release == 0
                ? "a build from before " + release_name(first_release)
                : "release " + release_name(*release);
  return codes::error(
    errc::version_mismatch, codes::unsupported_release,
    "a node of release " + release_name(this_release) + " refuses " + peer
      + ", because releases may be only one apart. Upgrade the older of the "
        "two. To upgrade nodes that far, stop them all, install the new "
        "release and start them; their tasks keep running");
}

} // namespace agora
