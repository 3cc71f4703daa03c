// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

// How a project reaches the leader. The admin tool sends it from a folder. For
// an upload, a master has a confined child of its own program do the same.

namespace agora::uploads {

/// Before the project's name.
inline constexpr const char* route = "/agora/v1/projects/";
inline constexpr const char* git_route = "/git/";

inline constexpr size_t bytes_limit = size_t{128} << 20;

/// Of the body of a Turn, and of its answer.
inline constexpr const char* turn_type = "application/x-protobuf";

/// An id becomes a part of the ids of jobs.
inline constexpr bool is_request_id(std::string_view id) {
  return id.size() >= 8 && id.size() <= 16
         && id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789")
              == std::string_view::npos;
}

/// With this, an upload's directory and the master's process id as its
/// arguments, `agorad` is that child. Its standard input has the ProjectUpload.
inline constexpr std::string_view sender_flag = "--project-sender";

/// In that directory: what the child prints, and all that it may write besides.
/// So it cannot make the first a link.
inline constexpr const char* output = "output";
inline constexpr const char* files = "files";

/// In `files`: a tar file, perhaps compressed. Without it, `project` has the
/// files already.
inline constexpr const char* archive = "archive";
inline constexpr const char* project = "project";

/// In `files`: the body of a push.
inline constexpr const char* push = "push";

/// In a push's cache: git's objects, and an empty file for each commit whose
/// whole history is among them.
inline constexpr const char* objects = "objects";
inline constexpr const char* commits = "commits";

inline constexpr bool is_commit_id(std::string_view id) {
  return id.size() == 40
         && id.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

} // namespace agora::uploads
