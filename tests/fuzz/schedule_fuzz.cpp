// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The first line is a schedule, and the second picks a zone and a time. The
// whole input is also read as a crontab.
#include "actors/frameworks/job/schedule/crontab.hpp"
#include "actors/frameworks/job/schedule/schedule.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/text_file.hpp"
#include "tests/fuzz/fuzz_target.hpp"

#include <limits>

namespace agora::jobs {

namespace {

/// Stepping, counting and searching backwards must agree.
void check_schedule_laws(const result<schedule>& times, timestamp from) {
  if (!times)
    return;
  AGORA_CHECK(!times->next_after(std::numeric_limits<timestamp>::max()));
  auto last = from;
  for (int steps = 1; steps <= 3; ++steps) {
    const auto next = times->next_after(last);
    if (!next)
      return;
    AGORA_CHECK(*next > last && times->contains(*next));
    AGORA_CHECK(times->count_in(from, *next) == steps);
    AGORA_CHECK(times->last_in(from, *next - 1).value_or(from) == last);
    last = *next;
  }
}

void fuzz_schedule(std::string_view input) {
  constexpr const char* zones[]
    = {"UTC", "Europe/Berlin", "America/Havana", "Australia/Lord_Howe"};
  for (const auto form : {crontab_form::user, crontab_form::system})
    (void)parse_crontab(input, form);
  const auto text = take_line(input);
  (void)time_zone::find(std::string{text});
  const auto zone
    = time_zone::find(zones[fuzz::take_choice(input, std::size(zones))]);
  AGORA_CHECK(zone);
  timestamp from = 0;
  for (const auto byte : input.substr(0, 4))
    from = from * 256 + timestamp{static_cast<uint8_t>(byte)} * 1999;
  for (const auto dialect : {cron_dialect::vixie, cron_dialect::metronome})
    check_schedule_laws(schedule::parse_cron(text, dialect, *zone), from);
  check_schedule_laws(schedule::parse_repeat(text, *zone, from), from);
}

} // namespace

} // namespace agora::jobs

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  agora::jobs::fuzz_schedule(agora::fuzz::text_of(data, size));
  return 0;
}
