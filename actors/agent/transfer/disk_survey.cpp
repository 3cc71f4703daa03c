// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/disk_survey.hpp"

#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/transfer/volume_switch.hpp"
#include "runtime/isolation/disk_usage.hpp"

#include <cstring>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

std::vector<fs::path> entries_in(const fs::path& directory) {
  std::vector<fs::path> all;
  std::error_code code;
  for (fs::directory_iterator at{directory, code}; !code && at != end(at);
       at.increment(code))
    all.push_back(at->path());
  return all;
}

/// The reverse of path_element, unless that has shortened the id.
std::string id_of_directory(const fs::path& path) {
  std::string id = path.filename();
  for (size_t at = 0; (at = id.find('%', at)) != std::string::npos; ++at)
    id.replace(at, 3, 1,
               static_cast<char>(
                 std::strtol(id.substr(at + 1, 2).c_str(), nullptr, 16)));
  return id;
}

} // namespace

result<disk_census> count_volumes(const fs::path& work_dir,
                                  const fs::path& root) {
  disk_census census;
  if (root == volume_root(work_dir))
    census.links = stored_disk_links(work_dir);
  for (const auto& upper : entries_in(root))
    if (const std::string name = upper.filename();
        name.starts_with(staging_prefix))
      census.staged.insert(name.substr(std::strlen(staging_prefix)));
    else if (!name.starts_with('.'))
      for (const auto& directory : entries_in(upper)) {
        auto& entry = *census.data.add_entries();
        entry.set_role(id_of_directory(upper));
        entry.set_id(id_of_directory(directory));
        entry.set_data_id(adopt_data(directory));
      }
  return census;
}

result<volume::TransferReport>
measure_volumes(const fs::path& root, const std::set<std::string>& abandoned) {
  for (const auto& transfer : abandoned) {
    auto staging = root / (staging_prefix + transfer);
    for (const auto& staged : entries_in(staging))
      static_cast<void>(remove_volume(staged));
    static_cast<void>(purge_volumes(root));
    ::rmdir(staging.c_str());
  }
  volume::TransferReport report;
  for (const auto& upper : entries_in(root))
    if (!upper.filename().native().starts_with('.'))
      for (const auto& directory : entries_in(upper)) {
        auto& use = *report.add_uses();
        use.set_role(id_of_directory(upper));
        use.set_id(id_of_directory(directory));
        use.set_bytes(disk_usage(directory));
      }
  return report;
}

} // namespace agora
