// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/job_id.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/words.hpp"

namespace agora::jobs {

std::optional<std::string> resolve_job_id(std::string_view id,
                                          std::string_view base) {
  if (id.empty() || id.size() > job_id_bytes)
    return std::nullopt;
  std::string path{id.starts_with('/') ? "/" : base};
  for (const auto& segment : split_words(id, "/")) {
    if (!is_token(segment, "_-.", job_id_bytes)
        || (segment == ".." && path == "/"))
      return std::nullopt;
    if (segment == "..")
      path = service::parent_of(path);
    else if (segment != ".")
      path = service::prefix_of(path).append(segment);
  }
  if (path == "/" || path.size() > job_id_bytes)
    return std::nullopt;
  return path;
}

} // namespace agora::jobs
