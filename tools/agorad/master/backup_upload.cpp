// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master/backup_upload.hpp"

#include "runtime/contract/built_images.hpp"
#include "runtime/images/image_store.hpp"
#include "tools/agorad/repository_work.hpp"

namespace agora::backup {

namespace {

/// Stores a backup, and the images that this master keeps.
result<std::string> send_to_repository(const schedule_settings& settings,
                                       const std::filesystem::path& work_dir,
                                       const std::string& host,
                                       const upload& what,
                                       const std::stop_token& stop) {
  auto keep = settings.directory.keep;
  auto store = [&](const char* verb, const std::vector<std::string>& more) {
    std::vector<std::string> words{
      verb,
      what.file,
      what.order.lineage,
      std::to_string(what.applied_index),
      host,
      std::to_string(keep),
      std::to_string(settings.interval.count() * settings.directory.keep)};
    words.insert(words.end(), more.begin(), more.end());
    return work_on_repository(what.order.target.secret, std::move(words), stop);
  };
  // The images come first, so that the newest state never lacks them.
  auto images = work_dir / kept_images_name;
  std::error_code ignored;
  auto unsent = std::filesystem::exists(images, ignored)
                  ? store("store-images", {images}).failure
                  : status{};
  if (!unsent
      && std::filesystem::exists(images / images::incomplete_store_mark,
                                 ignored))
    unsent = fail(errc::not_found, "this master lacks some of them");
  // Pruning would remove what the next upload can continue from.
  if (unsent && code_of(unsent) == errc::timeout)
    keep = UINT32_MAX;
  auto done = store("store", {});
  if (done.failure)
    return done.failure;
  if (unsent)
    return fail(code_of(unsent),
                "the state is stored, but not its images: " + text_of(unsent));
  return done.output;
}

} // namespace

backup_options options_of(schedule_settings schedule,
                          const std::filesystem::path& work_dir,
                          const std::filesystem::path& data,
                          const std::string& host) {
  if (schedule.directory.path.empty())
    schedule.directory.path = work_dir / "backups";
  return {schedule, data, work_dir / "backup-upload",
          std::bind_front(send_to_repository, schedule, work_dir, host)};
}

} // namespace agora::backup
