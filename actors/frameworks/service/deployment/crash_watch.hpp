// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

#include <optional>

namespace agora::service {

// A version crashes when it has failed three times in a row. A single failure
// is no crash: the database that it needs may be up a second later. A program
// that exits after ten seconds runs most of the time, so a running instance
// does not end the state: one must last twice as long as the failed ones did.
// A program with a memory leak works for minutes, which ends its streak. So
// such failures have a count of their own.
//
//     works --third failure in a row--> crashes --an instance lasts--> works

/// Counts the failure that `service.failure` describes, with its new streak.
/// @param worked_for How long the failed instance had worked; 0 if it had not.
void note_crash(service_entry& service, const Spec& spec, timestamp worked_for);

/// The cause of the last failure, also if an older release has recorded it.
v1::TaskCause cause_of(const FailureRecord& failure);

/// Ends the state if the service has recovered.
/// @param wanted How many instances the crashing version should have.
/// @returns when to look again.
std::optional<timestamp> review_crash(service_context& context,
                                      service_entry& service, size_t wanted);

bool is_crashing(const service_entry& service, const Spec& spec);

/// Whether it is proven, and has run for `least`.
bool has_lasted(const instance& which, timestamp least, timestamp now);

} // namespace agora::service
