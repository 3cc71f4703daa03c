// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// A leader that resumes after a freeze may go on with a project's removal,
// which its successor has finished, and delete what was released since. So its
// calls to a scheduler name its term, and one that knows a later term refuses
// them.

namespace agora::leader_term {

/// Has the term in decimal.
inline constexpr const char* header = "Agora-Leader-Term";

/// The HTTP status of that refusal.
inline constexpr int outdated_status = 421;

} // namespace agora::leader_term
