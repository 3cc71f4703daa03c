// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/adapter/job_translation.hpp"
#include "tools/agora/import/import_report.hpp"
#include "tools/agora/import/source_reader.hpp"

namespace agora {

std::vector<source_route> metronome_source_routes();
std::vector<source_route> chronos_source_routes();

/// Each adds the jobs in lists, or single ones, to `report`.
/// @returns errc::malformed_message for an answer that has something else.
status import_metronome(const std::vector<source_answer>& answers,
                        import_report& report);
status import_chronos(const std::vector<source_answer>& answers,
                      import_report& report);

/// Adds a job. Its errors become decisions, and its warnings adaptations.
imported_object& add_imported_job(const jobs::translated_job& read,
                                  const service::findings& found,
                                  import_report& report);

/// Once all sources are read: leaves undecided the jobs whose id is taken, and
/// those that follow a missing or undecided one, so that the rest applies.
void review_job_graph(import_report& report);

} // namespace agora
