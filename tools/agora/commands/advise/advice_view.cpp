// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/advise/advice_view.hpp"

#include "runtime/base/words.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <cmath>

namespace agora {

namespace {

json_value size_as_json(const task_size& size) {
  return json_object{{"cpus", size.cpus}, {"mem", size.mem}};
}

/// As in "4 GiB -> 1 GiB".
table_cell resize_cell(double from, double to, std::string (*text)(double)) {
  if (from == to)
    return text(from);
  return {text(from) + " -> " + text(to),
          to < from ? tone::good : tone::warning};
}

std::string freed_phrase(double amount, std::string (*text)(double)) {
  if (amount == 0)
    return "the same";
  return text(std::abs(amount)) + (amount < 0 ? " more" : " less");
}

} // namespace

json_value advice_as_json(const advice_row& row) {
  return json_object{{"id", row.id},
                     {"kind", row.is_job ? "job" : "app"},
                     {"instances", row.instances},
                     {"reserved", size_as_json(row.advice.present)},
                     {"advised", size_as_json(row.advice.advised)},
                     {"frees", size_as_json(row.freed())},
                     {"enoughData", row.advice.has_enough_data},
                     {"days", row.seen.days},
                     {"peakMem", row.seen.peak_mem},
                     {"busyCpus", row.seen.busy_cpus},
                     {"memoryKills", row.seen.memory_kills},
                     {"notes", to_json_array(row.advice.notes)}};
}

std::string advice_view(const std::vector<advice_row>& rows, bool colour) {
  if (rows.empty())
    return "no apps or measured jobs\n";
  table listed{{{"ID"},
                {"DAYS", true},
                {"PEAK", true},
                {"MEM"},
                {"FREES", true},
                {"BUSY", true},
                {"CPUS"},
                {"NOTES"}}};
  task_size total;
  for (const auto& row : rows) {
    const auto& from = row.advice.present;
    const auto& to = row.advice.advised;
    auto freed = row.freed();
    total = {total.cpus + freed.cpus, total.mem + freed.mem};
    auto is_measured = row.seen.days > 0;
    listed.add({row.id + (row.is_job ? " (job)" : ""),
                std::to_string(row.seen.days),
                is_measured ? human_mib(std::ceil(row.seen.peak_mem)) : "-",
                resize_cell(from.mem, to.mem, human_mib),
                freed.mem > 0 ? human_mib(freed.mem) : "-",
                is_measured ? human_number(row.seen.busy_cpus) : "-",
                resize_cell(from.cpus, to.cpus, human_number),
                join_words(row.advice.notes, "; ")});
  }
  if (total == task_size{})
    return listed.render(colour);
  return listed.render(colour)
         + "\nIn all, mem: " + freed_phrase(total.mem, human_mib)
         + "; cpus: " + freed_phrase(total.cpus, human_number) + ".\n";
}

} // namespace agora
