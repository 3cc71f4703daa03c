// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/external_access.hpp"

#include "actors/master/access/launch_access.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/volume_drivers.hpp"
#include "storage/cluster/access/task_policies.hpp"

#include <algorithm>

namespace agora::external {

namespace {

status check_role_driver(const cluster_state& state, const std::string& role,
                         const std::string& driver) {
  if (!is_csi_driver_name(driver))
    return fail(errc::invalid_argument,
                quoted_excerpt(driver) + " is no volume driver");
  return check_volume_driver(effective_policy(state, role),
                             !tenant_of(state, role).empty(), driver);
}

} // namespace

bool is_read_only(const ExternalVolume& volume) {
  auto mode = volume.spec().capability().access_mode().mode();
  return mode == access_mode::SINGLE_NODE_READER_ONLY
         || mode == access_mode::MULTI_NODE_READER_ONLY;
}

status check_new_volume(const cluster_state& state,
                        const ExternalVolume& volume) {
  constexpr size_t settings_bytes = size_t{8} << 10;
  const auto& spec = volume.spec();
  if (auto bad = check_role_driver(state, volume.role(), spec.driver()))
    return bad;
  if (volume.ByteSizeLong() > settings_bytes)
    return fail(errc::too_large, "a volume's settings have at most 8 KiB");
  if (!spec.capability().has_mount()
      || spec.capability().access_mode().mode() == access_mode::UNKNOWN
      || (volume.name().empty() && spec.id().empty()))
    return fail(errc::invalid_argument,
                "a CSI volume needs an id, an access mode and the type mount");
  for (const auto* secrets : {&spec.secrets(), &spec.publish_secrets()})
    for (const auto& [key, name] : *secrets)
      if (state.access().find_secret(spec.secrets_role(), name) == nullptr)
        return fail(errc::not_found,
                    "the volume's secret " + quoted_excerpt(key)
                      + " must name a secret of role " + spec.secrets_role()
                      + "; see `agora secret`");
  return state.external().check(volume);
}

bool mount_screen::inherits_default_role() const {
  return role == "services" && !framework.lineage
         && std::ranges::count(roles_of(framework.info), "*") > 0;
}

ExternalVolume mount_screen::volume_of(const csi_mount& mount) const {
  ExternalVolume made;
  made.set_role(role);
  if (mount.has_name()) {
    made.set_name(mount.name());
    if (inherits_default_role()
        && state.external().find(external_table::key_of(made)) == nullptr)
      made.set_role("*");
    return made;
  }
  const auto& given = mount.static_provisioning();
  auto& spec = *made.mutable_spec();
  spec.set_driver(mount.plugin_name());
  spec.set_id(given.volume_id());
  *spec.mutable_capability() = given.volume_capability();
  *spec.mutable_context() = given.volume_context();
  auto add_secrets = [&](const auto& from, auto& to) {
    for (const auto& [key, secret] : from) {
      to[key] = plain_secret_name(secret.reference().name());
      spec.set_secrets_role(role);
    }
  };
  add_secrets(given.node_stage_secrets(), *spec.mutable_secrets());
  add_secrets(given.node_publish_secrets(), *spec.mutable_publish_secrets());
  return made;
}

status mount_screen::screen_id(csi_mount& mount) const {
  const auto& given = mount.static_provisioning();
  for (const auto* list :
       {&given.node_stage_secrets(), &given.node_publish_secrets()})
    for (const auto& entry : *list)
      if (entry.second.has_value() || check_secret(entry.second))
        return fail(errc::invalid_argument,
                    "a CSI volume's secrets must be references without a key");
  const auto* known
    = state.external().find_by_id(mount.plugin_name(), given.volume_id());
  if (known != nullptr && !known->name().empty()) {
    mount.clear_static_provisioning();
    mount.set_name(known->name());
    if (volume_of(mount).role() == known->role())
      return {};
  } else if (!is_scoped && tenant_of(state, role).empty()) {
    return check_new_volume(state, volume_of(mount));
  }
  // An id can name any volume of the storage, also another tenant's.
  return fail(errc::permission_denied,
              "this volume id is not registered for role " + role
                + "; see `agora volume create --id`");
}

status mount_screen::screen_mount(v1::Volume& mount) const {
  auto source = mount.source().csi_volume();
  if (auto bad = source.has_name() ? status{} : screen_id(source))
    return bad;
  auto meant = volume_of(source);
  const auto* volume = source.has_name()
                         ? state.external().find(external_table::key_of(meant))
                         : &meant;
  if (volume == nullptr || volume->state() == ExternalVolume::DELETING
      || volume->spec().driver() != source.plugin_name())
    return fail(errc::not_found, "role " + role + " has no volume "
                                   + quoted_excerpt(source.name())
                                   + " of the driver " + source.plugin_name()
                                   + "; see `agora volume create --driver`");
  if (is_read_only(*volume) && mount.mode() != v1::Volume::RO)
    return fail(errc::invalid_argument, "a read-only volume needs the mode RO");
  // The leader finds claims by the first bytes of exactly this form.
  mount.clear_source();
  mount.mutable_source()->set_type(v1::Volume::Source::CSI_VOLUME);
  *mount.mutable_source()->mutable_csi_volume() = std::move(source);
  return {};
}

status mount_screen::screen(v1::ContainerInfo& container,
                            bool is_command) const {
  // A driver sees the volumes and secrets of all roles.
  if (container.has_csi_driver()
      && (is_scoped || !tenant_of(state, role).empty()))
    return fail(errc::permission_denied, "a tenant cannot run a CSI driver");
  for (auto& mount : *container.mutable_volumes()) {
    if (!needs_volume_driver(mount))
      continue;
    if (auto bad = check_role_driver(state, role, volume_driver_of(mount)))
      return bad;
    if (!is_csi_volume(mount))
      continue;
    if (!is_command
        || std::ranges::count(container.volumes(), mount.container_path(),
                              &v1::Volume::container_path)
             > 1)
      return fail(errc::invalid_argument,
                  "a CSI volume needs a container_path of its own, in a task "
                  "without a custom executor");
    if (auto bad = screen_mount(mount))
      return bad;
  }
  return {};
}

} // namespace agora::external
