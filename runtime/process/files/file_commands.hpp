// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora::files {

// An image may have no tar and no shell, so the shim itself serves copies. It
// runs as a command of the container, and has only that container's rights:
//
//   /proc/self/exe --files VERB ARGUMENT...
//
// send PATH           writes a tree_stream
// receive PATH NAME   reads one, and puts it where `cp` would
// state VOLUME KIND   prints "written " or "unwritten ", and the upload_mark
// list VOLUME         writes a tree_stream without bytes
// mirror VOLUME KIND MARK   reads changes; fails if the volume is written
// sync VOLUME KIND MARK     reads changes without deletions
// volumes             makes the image's VOLUMEs the job's output VOLUMES
// wait                keeps the container for the commands above
//
// KIND is "file" or "directory": what the volume's bind mounts.

inline constexpr const char* command_program = "/proc/self/exe";
inline constexpr const char* command_flag = "--files";

/// With DockerRules, the agent sets it to the image's VOLUMEs, as a JSON list.
inline constexpr const char* image_volumes_variable = "AGORA_IMAGE_VOLUMES";

} // namespace agora::files
