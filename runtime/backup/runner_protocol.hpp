// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// What an agent gives to `agora-fetch volume`, which does a task's VolumeWork.

namespace agora::runner {

/// The VolumeWork, as JSON.
inline constexpr const char* work_variable = "AGORA_VOLUME_WORK";

/// The share of a disk that a trial leaves free. Below it, the agent would
/// delete retained data.
inline constexpr const char* headroom_variable = "AGORA_DISK_HEADROOM";

/// The agent's files, in the sandbox. The names below are in this directory.
inline constexpr const char* directory = "work";
/// Has a mount for each volume, or a link if the agent has no namespaces.
inline constexpr const char* volumes = "volumes";
/// Has a link for each volume, whose target is the identity of its data.
inline constexpr const char* identities = "identities";
/// A link whose target is the machine's name.
inline constexpr const char* host = "host";
/// A link to `paused_form`, if a backup names no form. Its `volumes` are empty
/// at first. The agent fills them in place of running a command: see `log` and
/// `end`.
inline constexpr const char* form = "form";
inline constexpr const char* snapshot_form = "snapshot";
inline constexpr const char* paused_form = "paused";
/// A FIFO for the dump.
inline constexpr const char* data = "data";
/// A FIFO for the command's other output. The command starts once it is opened.
/// A stopped backup opens it when it has read the volumes.
inline constexpr const char* log = "log";
/// A link that appears when the command has ended. Its target says how.
inline constexpr const char* end = "end";
inline constexpr const char* success = "ok";
/// Precedes the cause in `end` if another attempt would fail as well.
inline constexpr const char* lasting_failure = "lasting: ";

} // namespace agora::runner
