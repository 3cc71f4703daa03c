// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/checks.hpp"
#include "actors/doctor/volume_facts.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::doctor {

std::string subject_of(const session::VolumeList::Volume& volume) {
  const volume_facts facts{volume};
  return fmt::format("volume {} of role {} on {}", facts.id, facts.role,
                     volume.hostname());
}

void examine_volume(const session::VolumeList::Volume& one,
                    const session::FrameworkList& frameworks, Diagnosis& out) {
  const volume_facts facts{one};
  if (!one.awaits_data() && facts.fill < nearly_full)
    return;
  auto subject = subject_of(one);
  if (one.awaits_data())
    return add_finding(
      out, Finding::CRITICAL, "volume-data", subject,
      "its data is missing, so no task starts on it",
      fmt::format("`agora volume restore {0}{2}` brings a backup back; `agora "
                  "volume forget {1}{2}` starts it empty.",
                  facts.app.empty() ? "APP" : facts.app, facts.id,
                  flag_to_reach(facts.owner_in(frameworks))));
  auto growth
    = !facts.app.empty()
        ? "Deploy " + facts.app + " with a larger size, which grows it in place"
        : fmt::format("{} `agora volume resize {} {} --role {} --size SIZE`",
                      facts.name.empty()
                        ? "Run"
                        : "Apply " + facts.name + " with a larger size, or run",
                      one.agent_id().value(), facts.id, facts.role);
  add_finding(out, Finding::WARNING, "volume-size", subject,
              fmt::format("holds {} of {:.0f} MiB ({:.0f} %), and needs a "
                          "larger size",
                          one.used_bytes() >> 20U, facts.size_mib,
                          100 * facts.fill),
              growth
                + ". Beyond its size, its tasks are stopped under a quota or "
                  "on a full disk.");
}

} // namespace agora::doctor
