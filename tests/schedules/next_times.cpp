// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// For each line "COUNT SECONDS ZONE DIALECT CRON", prints the next planned
// times in seconds, or the error.
#include "actors/frameworks/job/schedule/schedule.hpp"

#include <iostream>

int main() {
  using namespace agora::jobs;
  int count = 0;
  timestamp from = 0;
  for (std::string name, dialect, cron;
       std::getline(std::cin >> count >> from >> name >> dialect, cron);) {
    const auto zone = agora::time_zone::find(name);
    const auto times = zone ? schedule::parse_cron(cron,
                                                   dialect == "vixie"
                                                     ? cron_dialect::vixie
                                                     : cron_dialect::metronome,
                                                   *zone)
                            : zone.error();
    if (!times)
      std::cout << agora::text_of(times.error());
    std::optional at = from * 1000;
    for (int i = 0; times && i < count && (at = times->next_after(*at)); ++i)
      std::cout << *at / 1000 << ' ';
    std::cout << '\n';
  }
}
