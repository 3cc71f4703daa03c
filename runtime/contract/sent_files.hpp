// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// How the files that `agora up` has sent to a bind's volume return with a
// rollback. An upload is known by its stamp: the `changed_ns` of the volume's
// upload_mark, in decimal.

namespace agora::sent_files {

/// Followed by a volume's id, in a definition: the upload that it was released
/// with. It comes from the volume, so the next `up` restarts a service if this
/// one is interrupted.
inline constexpr const char* sent_label = "compose.sent";

/// Likewise: the uploads that a rollback has withdrawn, with spaces between
/// them. Naming them keeps a restart from undoing a later upload.
inline constexpr const char* withdrawn_label = "compose.withdrawn";

/// Tells the agent of those. It is a JSON list of objects with these texts:
/// `volume`, the volume's link in the sandbox; `copy`, the path of the task's
/// files for it; `subPath`; and the two labels as `sent` and `withdrawn`.
inline constexpr const char* variable = "AGORA_WITHDRAWN_UPLOADS";

/// Among the missing features of an agent that may ignore that variable, as
/// those of 0.24 do.
inline constexpr const char* feature = "rollbacks of binds";

} // namespace agora::sent_files
