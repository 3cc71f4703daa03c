// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/disks/retained_scan.hpp"

#include "actors/agent/sandbox/retained_volumes.hpp"

namespace agora {

namespace {

uint64_t length_of_files(const std::filesystem::path& directory) {
  namespace fs = std::filesystem;
  uint64_t bytes = 0;
  std::error_code code;
  for (fs::recursive_directory_iterator at{
         directory, fs::directory_options::skip_permission_denied, code};
       !code && at != fs::recursive_directory_iterator{}; at.increment(code)) {
    std::error_code unreadable;
    if (!fs::is_regular_file(at->symlink_status(unreadable)))
      continue;
    if (auto length = at->file_size(unreadable); !unreadable)
      bytes += length;
  }
  return bytes;
}

} // namespace

void add_retained_volumes(const std::filesystem::path& root,
                          leftover_map& known) {
  for (const auto& volume : labelled_volumes(root)) {
    auto& use = known[volume.path];
    use.set_role(volume.role);
    use.set_retained(volume.path.filename());
    use.set_volume(volume.is_replaced ? "" : volume.id);
  }
}

disk_scan scan_retained(disk_scan scan, const std::filesystem::path& root) {
  leftover_map found;
  add_retained_volumes(root, found);
  for (auto& [path, use] : found)
    use.set_bytes(scan.leftovers && scan.leftovers->contains(path)
                    ? scan.leftovers->at(path).bytes()
                    : length_of_files(path));
  scan.leftovers = std::make_shared<leftover_map>(std::move(found));
  return scan;
}

} // namespace agora
