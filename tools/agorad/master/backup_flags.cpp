// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master/backup_flags.hpp"

#include "runtime/node/command_line.hpp"

namespace agora::backup {

void add_schedule_options(command& cmd, schedule_settings& settings) {
  cmd.option("--backup-dir", settings.directory.path,
             "directory for scheduled backups, if not WORK_DIR/backups");
  cmd.option("--backup-interval", settings.interval,
             "time between scheduled backups; 0: none");
  cmd.option("--backup-keep", settings.directory.keep,
             "how many of its scheduled backups this master keeps");
}

status check_schedule(const schedule_settings& settings,
                      const std::filesystem::path& data) {
  if (settings.directory.keep == 0)
    return fail(
      errc::invalid_config,
      "backup-keep: at least 1; --backup-interval 0 turns backups off");
  auto normal = [](const std::filesystem::path& path) {
    std::error_code ignored;
    return (std::filesystem::absolute(path, ignored) / "")
      .lexically_normal()
      .string();
  };
  const auto& path = settings.directory.path;
  if (!path.empty() && normal(path).starts_with(normal(data)))
    return fail(errc::invalid_config, "backup-dir: must be outside "
                                        + data.string()
                                        + ", which a restore replaces");
  return {};
}

} // namespace agora::backup
