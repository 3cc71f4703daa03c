// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/calendar/time_zone.hpp"

#include "runtime/base/words.hpp"

#include <cctz/time_zone.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>

namespace agora {

namespace {

constexpr size_t zone_name_bytes_limit = 64;

/// Every IANA name begins with a capital. That excludes paths, the machine's
/// own "localtime", and the copies below "posix" and "right".
bool is_zone_name(const std::string& name) {
  return is_token(name, "/_+-", zone_name_bytes_limit) && name[0] >= 'A'
         && name[0] <= 'Z' && name.find("//") == std::string::npos;
}

/// cctz 2.3 computes wrong times from the output of `zic -b slim`. Its first
/// header has a `charcnt` of 1 (RFC 8536, section 3.1).
bool is_slim_zone_file(const std::filesystem::path& path) {
  std::string header(44, '\0');
  std::ifstream{path, std::ios::binary}.read(header.data(), std::ssize(header));
  return header.back() == 1;
}

result<cctz::time_zone> load_zone(const std::string& name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread sets variables.
  const char* chosen = std::getenv("TZDIR");
  const std::filesystem::path system
    = chosen != nullptr && *chosen == '/' ? chosen : "/usr/share/zoneinfo";
  std::error_code error;
  const auto bundled
    = std::filesystem::read_symlink("/proc/self/exe", error).parent_path()
      / "../lib/agora-bundled/zoneinfo";
  // The machine's database gets updates, so it precedes a portable archive's.
  // cctz remembers each failure for ever, so it sees only existing files.
  for (const auto& path : {system / name, bundled / name})
    if (cctz::time_zone loaded; is_regular_file(path, error)
                                && !is_slim_zone_file(path)
                                && cctz::load_time_zone(path, &loaded))
      return loaded;
  if (is_regular_file(system / name, error))
    return fail(errc::not_found,
                "cannot use " + (system / name).string()
                  + "; set TZDIR to the output of `zic -b fat`");
  return fail(errc::not_found,
              "unknown time zone " + quoted_excerpt(name)
                + "; check its spelling, and that tzdata is installed");
}

} // namespace

result<time_zone> time_zone::find(const std::string& name) {
  time_zone zone;
  if (name.empty() || name == "UTC")
    return zone;
  if (!is_zone_name(name))
    return fail(errc::not_found, "unknown time zone " + quoted_excerpt(name)
                                   + "; use a name such as Europe/Berlin");
  static std::mutex mutex;
  static std::map<std::string, cctz::time_zone> known;
  const std::lock_guard lock{mutex};
  if (!known.contains(name)) {
    const auto loaded = load_zone(name);
    if (!loaded)
      return loaded.error();
    known.emplace(name, *loaded);
  }
  zone.rules_ = &known.at(name);
  return zone;
}

cctz::time_zone time_zone::rules() const {
  return is_utc() ? cctz::utc_time_zone() : *rules_;
}

zone_span time_zone::span_at(std::chrono::sys_seconds time) const {
  using namespace std::chrono;
  zone_span span{sys_days{year::min() / 1 / 1}, sys_days{year::max() / 1 / 1},
                 0s, 0s};
  if (is_utc())
    return span;
  span.previous_offset = span.offset = seconds{rules_->lookup(time).offset};
  const auto instant = [&](const cctz::civil_second& reading) {
    return sys_seconds{seconds{reading - cctz::civil_second{}}} - span.offset;
  };
  cctz::time_zone::civil_transition change;
  if (rules_->prev_transition(time + 1s, &change)) {
    span.begin = instant(change.to);
    span.previous_offset -= seconds{change.to - change.from};
  }
  if (rules_->next_transition(time, &change))
    span.end = instant(change.from);
  return span;
}

std::chrono::sys_seconds
time_zone::reaches(std::chrono::local_seconds reading) const {
  const auto found
    = rules().lookup(cctz::civil_second{} + reading.time_since_epoch().count());
  return found.kind == cctz::time_zone::civil_lookup::SKIPPED ? found.trans
                                                              : found.pre;
}

std::string time_zone::format(const std::string& format,
                              std::chrono::milliseconds since_epoch) const {
  return cctz::format(
    format, cctz::time_point<std::chrono::milliseconds>{since_epoch}, rules());
}

} // namespace agora
