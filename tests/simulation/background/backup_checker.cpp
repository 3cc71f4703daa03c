// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/background/backup_checker.hpp"

#include "storage/inspection/log_restorer.hpp"

namespace agora::simulation {

namespace fs = std::filesystem;

backup::backup_actor backup_checker::spawn(const simulated_master& which,
                                           master_settings& settings) {
  auto home = root_ / which.name;
  fs::create_directories(home);
  newest_.try_emplace(which.name);
  backup::backup_options options{
    {interval, {home / "backups", 2}},
    home,
    home / "upload",
    [this](const backup::upload& what, const std::stop_token&) {
      return receive(what);
    }};
  options.schedule.directory.space = [this](const fs::path&) {
    constexpr uint64_t size = uint64_t{1} << 40;
    auto is_full = !is_healed_ && random_.chance(0.05);
    return fs::space_info{size, size, is_full ? 0 : size};
  };
  options.clock = sim_.wall();
  auto actor
    = backup::spawn_backups(sim_.system(), std::move(options), settings);
  // These masters have no key, and so no secret that names a repository.
  settings.follow_secrets = {};
  caf::anon_send(actor, std::optional{backup::upload_order{
                          {"offsite", "secret", "1"}, "sim"}});
  return actor;
}

result<wall_time> backup_checker::restore(const fs::path& file) {
  auto header = verify_backup(file, backup_depth::state);
  if (header)
    return from_nanoseconds(header->made_ns);
  sim_.violated("a backup is half made: " + text_of(header.error()));
  return header.error();
}

result<std::string> backup_checker::receive(const backup::upload& what) {
  auto made = restore(what.file);
  if (!made || (!is_healed_ && random_.chance(0.3)))
    return fail(errc::unreachable, "the repository is down");
  uploaded_ = std::max(uploaded_, *made);
  return what.file.filename().string();
}

void backup_checker::check() {
  for (auto& [master, newest] : newest_) {
    auto has_backup = false;
    std::error_code missing;
    for (const auto& file :
         fs::directory_iterator{root_ / master / "backups", missing}) {
      if (file.path().extension() != ".backup")
        continue;
      has_backup = true;
      if (verified_.insert(file.path()).second)
        if (auto made = restore(file.path()))
          newest = std::max(newest, std::optional{*made});
    }
    if (newest && !has_backup)
      sim_.violated(master + " has deleted its last backup");
  }
}

std::string backup_checker::lacking(const simulated_cluster& cluster,
                                    wall_time since) const {
  for (const auto& master : cluster.masters())
    if (newest_.at(master->name) < since)
      return master->name + " has no new backup";
  return uploaded_ < since ? "the repository has no new backup" : "";
}

} // namespace agora::simulation
