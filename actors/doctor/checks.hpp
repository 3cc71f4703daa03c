// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/doctor/findings.hpp"

#include "agora/doctor/snapshot.pb.h"

// The checks of the cluster are functions of a snapshot. Apps are checked by
// their own scheduler.

namespace agora::doctor {

/// The leader, the quorum and the copies of the log.
void examine_masters(const Snapshot& seen, Diagnosis& out);

/// What each node has reported about itself.
void examine_nodes(const Snapshot& seen, Diagnosis& out);

/// What is left of an upgrade.
void examine_versions(const Snapshot& seen, Diagnosis& out);

/// Whether a volume is nearly full, or lacks its data.
void examine_volume(const session::VolumeList::Volume& one,
                    const session::FrameworkList& frameworks, Diagnosis& out);

/// Those and all others, after the snapshot's own findings. Not ranked.
Diagnosis diagnose(const Snapshot& seen);

std::string subject_of(const session::MasterEntry& master);
std::string subject_of(const session::AgentSummary& agent);
std::string subject_of(const session::FrameworkSummary& framework);
std::string subject_of(const session::VolumeList::Volume& volume);

} // namespace agora::doctor
