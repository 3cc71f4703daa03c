// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/linux_host.hpp"

#include "actors/agent/csi/csi_layout.hpp"
#include "actors/agent/disks/disk_planner.hpp"
#include "actors/agent/disks/linux_disk_meter.hpp"
#include "actors/agent/isolation/backup_files.hpp"
#include "actors/agent/isolation/builder_files.hpp"
#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/isolation/container_groups.hpp"
#include "actors/agent/isolation/container_images.hpp"
#include "actors/agent/isolation/container_setup.hpp"
#include "actors/agent/isolation/copy/paused_copy.hpp"
#include "actors/agent/isolation/device_planner.hpp"
#include "actors/agent/isolation/external_mounts.hpp"
#include "actors/agent/isolation/host_probe.hpp"
#include "actors/agent/isolation/image_conventions.hpp"
#include "actors/agent/isolation/image_data.hpp"
#include "actors/agent/isolation/isolation_planner.hpp"
#include "actors/agent/isolation/kept_files.hpp"
#include "actors/agent/network/task_attachment.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/tree_removal.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/image_check.hpp"
#include "runtime/isolation/image_config.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/isolation/seccomp_profile.hpp"
#include "runtime/isolation/thread_descriptors.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/files/upload_mark.hpp"
#include "runtime/process/user_lookup.hpp"

#include <sys/mount.h>
#include <sys/stat.h>

#include <atomic>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

std::string user_text(const user_ids& user) {
  auto text = std::to_string(user.uid) + ":" + std::to_string(user.gid);
  for (auto group : user.groups)
    text += "," + std::to_string(group);
  return text;
}

status remove_whole(const fs::path& path) {
  const auto parent = open_directory(path.parent_path());
  auto code
    = parent ? remove_tree(parent.get(), path.filename()) : std::error_code{};
  return code && code != std::errc::no_such_file_or_directory
           ? fail(errc::io_failed,
                  "cannot remove " + path.string() + ": " + code.message())
           : status{};
}

/// Why the agent can never join the cluster network; empty if it may.
std::string network_obstacle(const session::IsolationSupport& support,
                             const cni_networks& networks) {
  if (networks.contains(network::cluster_network_name))
    return "its --cni-config-dir has a network of the same name";
  auto missing = support.missing().find("namespaces");
  return missing != support.missing().end() ? missing->second : "";
}

class linux_host final : public container_host {
public:
  linux_host(const isolation_settings& settings, const fs::path& work_dir,
             fetcher_settings fetcher, const cni_networks& networks)
    : planner_(settings, probe_host(settings, networks, work_dir,
                                    fetcher.program.parent_path())),
      work_dir_(work_dir),
      fetcher_(std::move(fetcher)),
      images_(work_dir),
      rules_(std::make_shared<firewall::rule_keeper>(
        rule_settings_of(settings, work_dir), work_dir / "network/rules")),
      network_({work_dir, settings.cni,
                network_obstacle(planner_.facts().support, networks),
                settings.network_address, settings.network_mtu,
                settings.network_users, settings.master_ports},
               rules_),
      groups_(work_dir, settings.cni, networks, network_, *rules_) {
    network::adopt_tasks(network_, work_dir / "groups");
    const auto& facts = planner_.facts();
    if (settings.disk_interval.count() > 0)
      meter_
        = make_linux_disk_meter(work_dir, settings.disk_interval, facts.cgroups,
                                facts.view.temporary.size());
    facts.cgroups.remove_abandoned();
  }

  const session::IsolationSupport& support() const override {
    return planner_.facts().support;
  }

  disk_meter* meter() const override {
    return meter_.get();
  }

  network_host* cluster_network() const override {
    return &network_;
  }

  bool isolates(const container_config& config) const override {
    return planner_.isolates(config);
  }

  bool has_files(const container_config& config) const override {
    return planner_.has_files(config);
  }

  status check(const container_config& config) const override {
    return planner_.check(config);
  }

  isolation_spec plan(const container_start& what,
                      const provisioned_container& provisioned) const override {
    auto spec = planner_.plan(what, provisioned);
    if (has_csi_root_ && spec.namespaces != 0)
      add_csi_mounts(work_dir_, what.config->options, spec);
    return spec;
  }

  launch_spec puller(const container_start& what) const override {
    return puller_spec(what, planner_, fetcher_, work_dir_);
  }

  void resize(const container_id& container,
              const container_config& config) override {
    planner_.facts().cgroups.update(container.text(),
                                    planner_.limits_of(config));
  }

  status update_filters(const container_id& container,
                        const container_config& config) override {
    guard_ports(container, config);
    const auto& groups = planner_.facts().cgroups;
    auto devices = access_of(planner_.settings().gpus, config.gpus);
    if ((groups.update_devices(container.text(), devices.allowed,
                               devices.denied)
         || errno == ENOENT)
        && (!has_port_filter(config) || support().missing().contains("ports")
            || groups.deny_ports(
              container.text(), denied_ports(config, planner_.settings().ports))
            || errno == ENOENT))
      return {};
    return fail(errc::io_failed, std::generic_category().message(errno));
  }

  std::map<std::string, std::string>
  device_variables(const container_config& config) const override {
    return gpu_variables(planner_.settings().gpus, config);
  }

  void guard_ports(const container_id& container,
                   const container_config& config) override {
    rules_->hold_ports(container.text(), config.assigned_ports, config.ports);
  }

  bool guards_ports(const container_config& config) const override {
    return rules_->guards_ports() && !config.assigned_ports.empty();
  }

  void
  after_port_guards(const std::function<void(const status&)>& done) override {
    rules_->after_held_ports(done);
  }

  void unguard_ports(const container_id& container) override {
    rules_->release_ports(container.text());
  }

  bool destroy_cgroups(const std::string& key) override {
    return planner_.facts().cgroups.destroy(key);
  }

  result<provisioned_container>
  provision(const container_start& what) override {
    auto made = provision_files(what);
    if (!made || !what.parent.empty()
        || what.config->options.seccomp_profile.empty())
      return made;
    const auto& options = what.config->options;
    auto filter = load_seccomp_profile(
      planner_.settings().seccomp_profile_dir, options.seccomp_profile,
      options.privileged ? ~capability_set{0} : bounding_set(options));
    if (!filter)
      return filter.error();
    made->seccomp_profile = std::move(*filter);
    return made;
  }

  result<provisioned_container> provision_files(const container_start& what) {
    if (!what.parent.empty())
      return with_user(what.parent, what.command.user(), {},
                       what.config->confinement.root_id());
    const auto& key = what.container.text();
    const auto& options = what.config->options;
    auto launched = first_provisioned_at(what, work_dir_);
    if (auto code = make_directories(directory_of(what.container), 0700))
      return fail(errc::io_failed,
                  "cannot make the container's directory: " + code.message());
    if (auto err = what.config->group.empty() ? status{}
                                              : groups_.join(key, *what.config))
      return err;
    if (has_host_view(*what.config))
      return provision_host_view(what);
    if (options.image.empty())
      return provisioned_container{};
    if (auto err = check_local_image(*what.config, work_dir_))
      return err;
    if (!missing_base_images(what, work_dir_).empty())
      return provisioned_container{true};
    if (is_builder(*what.config)) {
      if (auto err
          = make_builder_image(images_.lease_of(key), planner_.settings(),
                               fetcher_.program, fetcher_.environment))
        return err;
    } else if (!lease_image(what, work_dir_, launched)) {
      request_image_ticket(what, planner_.settings(), work_dir_);
      return provisioned_container{true};
    }
    auto image = read_image_defaults(images_.lease_of(key));
    if (!image)
      return image.error();
    if (auto paths = unkept_volumes(options, images_.lease_of(key), *image);
        !paths.empty())
      return provisioned_container{.unkept_paths = std::move(paths)};
    if (starts_in_root(what, images_.lease_of(key), *image))
      image->working_directory = "/";
    image->environment.insert(image->environment.begin(),
                              "HOSTNAME=" + visible_hostname(*what.config));
    auto root_id = root_id_of(*what.config);
    // A master that enforces a policy names a user, unless it allows root.
    auto is_images_choice
      = what.config->docker_defaults && what.command.user().empty();
    // The framework's user is one of the host.
    auto user = root_id != 0 || is_images_choice ? "" : what.user;
    for (const auto& named : {image->user, what.command.user(), options.user})
      user = named.empty() ? user : named;
    auto made
      = with_user(what.container, user.empty() ? "0" : user, std::move(*image),
                  root_id, options.groups, is_images_choice);
    if (made && options.docker_rules)
      use_docker_variables(*made);
    return made;
  }

  result<network_list> isolate(const container_start& what) override {
    const auto& config = *what.config;
    if (config.volume_work)
      if (auto err = make_backup_files(
            work_dir_, what, !support().missing().contains("namespaces")))
        return err;
    const auto& key = what.container.text();
    if (auto err = kept_.take(what, images_.lease_of(key)))
      return err;
    if (auto err = data_.take(what))
      return err;
    if (auto err = prepare_volumes(what, work_dir_))
      return err;
    if (auto err = adapt_volumes(what, images_.lease_of(key), work_dir_))
      return err;
    if (auto err = builds_.take(what))
      return err;
    if (!config.options.csi_driver.empty())
      has_csi_root_ = true;
    if (auto err
        = prepare_external_mounts(what, images_.lease_of(key), work_dir_))
      return err;
    if (auto err
        = config.group.empty() ? status{} : groups_.set_up(key, config))
      return err;
    if (meter_)
      meter_->watch(places_used_by(work_dir_, what));
    if (!has_name_files(config.options))
      return network_list{};
    if (auto err = write_name_files(config, directory_of(what.container),
                                    groups_.attachments_of(key)))
      return err;
    return networks_of(what.container);
  }

  void complete_check(const container_id& container,
                      v1::HealthCheck& check) const override {
    complete_image_check(images_.lease_of(container.text()), check);
  }

  std::optional<bool> is_unwritten(const container_start& what) override {
    constexpr uint64_t entries_limit = 1000;
    std::optional<bool> all;
    for (const auto& volume : watched_volumes(what, work_dir_))
      all = all != false && files::is_unwritten(volume, entries_limit);
    return all;
  }

  void discard_files(const container_id& container) override {
    kept_.disown(container);
  }

  status note_image_data(const container_start& what) override {
    return data_.note(what);
  }

  status expire_kept_files() override {
    status failed;
    auto expired = kept_.expire(std::chrono::system_clock::now());
    std::ranges::move(builds_.expire(), std::back_inserter(expired));
    for (const auto& path : expired)
      if (auto err = remove_whole(path))
        failed = err;
    return failed;
  }

  status clean_up(const container_id& container) override {
    auto unretained = data_.retain(container);
    // Kept files expire, so they must not include the data.
    if (!unretained)
      kept_.put_back(container);
    if (builds_.put_back(container))
      has_new_build_cache_ = true;
    if (auto err = remove_backup_files(work_dir_, container))
      return err;
    auto err = groups_.leave(container.text());
    return err ? err : unretained;
  }

  status remove_files(const container_id& container) override {
    for (const auto* name : {"net", "ipc", "shm"})
      ::umount2((directory_of(container) / "dissolved" / name).c_str(),
                MNT_DETACH);
    ::umount2((directory_of(container) / "secrets").c_str(), MNT_DETACH);
    auto err = remove_whole(images_.staging(container.text()));
    // A cache beyond the limit must not wait for the next periodic expiry,
    // which also reports what this one fails to remove.
    if (has_new_build_cache_.exchange(false))
      for (const auto& path : builds_.expire())
        static_cast<void>(remove_whole(path));
    return err ? err : remove_whole(directory_of(container));
  }

  std::vector<container_id> list() override {
    std::vector<container_id> all;
    std::error_code ignored;
    for (const auto& entry :
         fs::directory_iterator{container_directory(work_dir_, ""), ignored})
      all.emplace_back(entry.path().filename().string());
    return all;
  }

  network_list networks_of(const container_id& container) override {
    network_list networks;
    for (auto& one : groups_.attachments_of(container.text()))
      networks.push_back(std::move(one.info));
    return networks;
  }

  std::string resolved_digest(const container_id& container) override {
    return read_small_file(images_.digest_note_of(container.text()));
  }

  void read_usage(const container_id& container,
                  v1::ResourceStatistics& out) override {
    planner_.facts().cgroups.read_usage(container.text(), out);
  }

  cgroup_memory read_memory(const container_id& container) override {
    return planner_.facts().cgroups.read_memory(container.text());
  }

  std::optional<uint64_t> working_set(const container_id& container) override {
    return planner_.facts().cgroups.working_set(container.text());
  }

  std::shared_ptr<volume_copy> plan_copy(const container_start& runner,
                                         double headroom) const override {
    return make_paused_copy(work_dir_, runner, planner_.facts().cgroups,
                            headroom, fetcher_.program);
  }

  void thaw(const container_id& container) override {
    thaw_container(planner_.facts().cgroups, container);
  }

  void end_idling(const container_id& container) override {
    planner_.facts().cgroups.end_idling(container.text());
  }

  std::map<uint32_t, uint64_t>
  queued_descriptors(const container_id& container) override {
    return count_queued_descriptors(
      planner_.facts().cgroups.threads_of(container.text()));
  }

private:
  fs::path directory_of(const container_id& container) const {
    return container_directory(work_dir_, container.text());
  }

  result<provisioned_container>
  provision_host_view(const container_start& what) const {
    const auto& view = planner_.facts().view;
    auto own_tmp = has_own_tmp(*what.config);
    for (size_t i = 0; own_tmp && i < view.temporary.size(); ++i)
      if (auto code = make_directories(
            directory_of(what.container) / temporary_name(i), 01777))
        return fail(errc::io_failed,
                    "cannot make the container's /tmp: " + code.message());
    provisioned_container made;
    if (const auto& program = what.command.value();
        !what.command.shell() && view.replaces(program, !own_tmp)
        && is_public_program(program)) {
      made.program = program;
      made.libraries = public_libraries_of(program);
    }
    return made;
  }

  result<provisioned_container>
  with_user(const container_id& container, const std::string& name,
            image_defaults image, uint32_t root_id,
            const std::vector<std::string>& groups = {},
            bool may_be_root = false) const {
    auto trusts_image = root_id != 0 || may_be_root
                        || !planner_.settings().distrusts_image_users;
    auto look_up = [&](const std::string& who) {
      return trusts_image
               ? look_up_image_user(images_.lease_of(container.text()), who)
               : look_up_user(who);
    };
    auto user = look_up(name);
    for (const auto& group : groups) {
      auto member = look_up("0:" + group);
      if (!member)
        return member.error();
      if (user)
        user->groups.push_back(member->gid);
    }
    if (user && root_id != 0)
      user = mapped_user(std::move(*user), root_id);
    if (!user)
      return user.error();
    if (!trusts_image)
      user->home.clear();
    return provisioned_container{
      false,
      std::move(image),
      user_text(*user),
      {{"HOME", user->home.empty() ? std::string{image_sandbox} : user->home},
       {"LOGNAME", user->name},
       {"USER", user->name}}};
  }

  isolation_planner planner_;
  fs::path work_dir_;
  kept_files kept_{work_dir_};
  image_data data_{work_dir_};
  build_caches builds_{work_dir_, planner_.settings()};
  std::atomic<bool> has_new_build_cache_ = false;
  std::atomic<bool> has_csi_root_
    = ::access(csi_root(work_dir_).c_str(), F_OK) == 0;
  fetcher_settings fetcher_;
  image_cache images_;
  std::shared_ptr<firewall::rule_keeper> rules_;
  mutable network::network_driver network_;
  container_groups groups_;
  std::unique_ptr<disk_meter> meter_;
};

} // namespace

result<std::shared_ptr<container_host>>
make_linux_host(const isolation_settings& settings, const fs::path& work_dir,
                const fetcher_settings& fetcher) {
  if (auto err = check_isolation_settings(settings))
    return err;
  auto networks = load_cni_networks(settings.cni);
  if (!networks)
    return networks.error();
  // A container would create it with its own mode.
  make_directories(volume_root(work_dir), 0755);
  // Earlier versions let tasks in.
  ::chmod(fetch_cache_root(work_dir).c_str(), 0700);
  return std::shared_ptr<container_host>{
    std::make_shared<linux_host>(settings, work_dir, fetcher, *networks)};
}

} // namespace agora
