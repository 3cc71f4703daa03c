// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/disk_monitor.hpp"

namespace agora {

disk_monitor::disk_monitor(std::filesystem::path work_dir,
                           const std::vector<disk_source>& disks)
  : work_dir_(std::move(work_dir)) {
  for (const auto& disk : disks)
    disks_[disk_link(work_dir_, disk.root)].source = disk;
}

std::map<std::string, std::string> disk_monitor::check() {
  constexpr std::chrono::seconds answer_timeout{5};
  for (auto& [link, disk] : disks_) {
    if (disk.answer.valid())
      continue;
    auto answer = std::make_shared<std::promise<status>>();
    disk.answer = answer->get_future();
    disk.deadline = std::chrono::steady_clock::now() + answer_timeout;
    probes_.post(
      [answer, work_dir = work_dir_, source = disk.source] {
        answer->set_value(claim_disk(work_dir, source));
      },
      {.resource = link});
  }
  std::map<std::string, std::string> problems;
  for (auto& [link, disk] : disks_) {
    disk.hangs
      = disk.answer.wait_until(disk.deadline) != std::future_status::ready;
    if (auto err = disk.hangs ? check_responsive(link) : disk.answer.get())
      problems[disk.source.root] = text_of(err);
  }
  return problems;
}

status disk_monitor::check_responsive(const std::filesystem::path& link) const {
  auto found = disks_.find(link);
  if (found == disks_.end() || !found->second.hangs)
    return {};
  return fail(errc::timeout,
              "the disk " + found->second.source.root
                + " does not respond; check its device or file server");
}

std::set<std::filesystem::path> disk_monitor::links() const {
  auto all = stored_disk_links(work_dir_);
  for (const auto& entry : disks_)
    all.insert(entry.first);
  return all;
}

} // namespace agora
