// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/container_options.hpp"

#include "runtime/base/words.hpp"
#include "runtime/validation/docker_parameters.hpp"
#include "runtime/validation/framework_volume.hpp"
#include "runtime/validation/network_options.hpp"

#include <linux/capability.h>

#include <algorithm>
#include <cctype>
#include <filesystem>

namespace agora {

namespace {

constexpr int capability_base = 1000;
constexpr size_t container_list_limit = 256;

status bad_container(std::string text) {
  return fail(errc::invalid_argument, std::move(text));
}

status not_supported(const std::string& field) {
  return bad_container(field + " is not supported");
}

capability_set set_of(const v1::CapabilityInfo& info) {
  capability_set set = 0;
  for (auto one : info.capabilities())
    if (one >= capability_base)
      set |= capability_set{1} << (one - capability_base);
  return set;
}

bool is_plain_path(const std::string& text) {
  const std::filesystem::path path{text};
  return !text.empty() && text.size() <= 1024
         && text.find('\0') == std::string::npos
         && std::ranges::count(path, "..") == 0;
}

bool is_driver_word(std::string_view name, size_t bytes_limit) {
  return is_token(name, "-._", bytes_limit)
         && is_token(name.substr(0, 1), "", 1);
}

status check_csi_source(const v1::Volume::Source::CSIVolume& volume) {
  if (volume.has_name() == volume.has_static_provisioning())
    return bad_container(
      "volumes: a csi_volume needs either name or static_provisioning");
  return volume.static_provisioning().volume_capability().has_block()
           ? not_supported("volumes: the CSI access type block")
           : status{};
}

status check_docker_source(const v1::Volume::Source::DockerVolume& volume) {
  if (!volume.driver().empty() && volume.driver() != "local")
    return bad_container("volumes: the Docker volume driver "
                         + quoted_excerpt(volume.driver())
                         + " is not supported; use local, or a CSI volume");
  if (!volume.driver_options().parameter().empty())
    return not_supported("volumes: docker_volume.driver_options");
  if (!is_driver_word(volume.name(), 200))
    return bad_container("volumes: the name " + quoted_excerpt(volume.name())
                         + " must match [A-Za-z0-9][A-Za-z0-9_.-]{0,199}");
  return {};
}

status read_volume(const v1::Volume& from, container_options& to) {
  using source = v1::Volume::Source;
  volume_option volume{volume_option::kind::host, from.host_path(),
                       from.container_path(), from.mode() == v1::Volume::RO};
  const auto& origin = from.source();
  if (from.has_image())
    return not_supported("volumes.image");
  if (from.has_host_path() == from.has_source())
    return bad_container("volumes: each needs either host_path or source");
  if (origin.type() == source::HOST_PATH) {
    if (origin.host_path().mount_propagation().mode()
        == v1::MountPropagation::BIDIRECTIONAL)
      return not_supported("volumes: bidirectional mount propagation");
    volume.from = origin.host_path().path();
  } else if (origin.type() == source::SANDBOX_PATH) {
    volume.from = origin.sandbox_path().path();
    volume.source = origin.sandbox_path().type() == source::SandboxPath::PARENT
                      ? volume_option::kind::group
                      : volume_option::kind::sandbox;
  } else if (origin.type() == source::SECRET) {
    if (auto bad = check_secret(origin.secret()))
      return bad_container("volumes: " + text_of(bad));
    volume = {volume_option::kind::secret, origin.secret().SerializeAsString(),
              from.container_path(), true};
  } else if (origin.type() == source::CSI_VOLUME) {
    if (auto bad = check_csi_source(origin.csi_volume()))
      return bad;
    volume.source = volume_option::kind::csi;
  } else if (origin.type() == source::DOCKER_VOLUME) {
    if (auto bad = check_docker_source(origin.docker_volume()))
      return bad;
    volume.source = volume_option::kind::local;
    volume.from = origin.docker_volume().name();
  } else if (from.has_source()) {
    return not_supported("volumes.source " + source::Type_Name(origin.type()));
  }
  if (from.has_host_path() && !volume.from.starts_with('/'))
    volume.source = volume_option::kind::sandbox;
  to.volumes.push_back(std::move(volume));
  return {};
}

/// `Docker` is Image.Docker or DockerInfo.
template <class Docker>
status read_pull_secret(const Docker& docker, container_options& to) {
  if (!docker.has_config())
    return {};
  if (auto bad = check_secret(docker.config()))
    return bad_container("docker.config: " + text_of(bad));
  to.pull_secret = docker.config().SerializeAsString();
  return {};
}

status read_image(const v1::Image& image, container_options& to) {
  if (image.type() != v1::Image::DOCKER)
    return not_supported("mesos.image of type APPC");
  // The credential's accessor is deprecated.
  using docker = v1::Image::Docker;
  if (docker::GetReflection()->HasField(
        image.docker(), docker::descriptor()->FindFieldByName("credential")))
    return bad_container("mesos.image.docker.credential is not supported; put "
                         "the login into the secret `config`");
  if (auto bad = read_pull_secret(image.docker(), to))
    return bad;
  to.image = image.docker().name();
  to.always_pulls = !image.cached();
  return check_image_reference(to.image);
}

status read_docker(const v1::ContainerInfo::DockerInfo& docker,
                   container_options& to) {
  using info = v1::ContainerInfo::DockerInfo;
  if (info::GetReflection()->HasField(
        docker, info::descriptor()->FindFieldByName("volume_driver")))
    return not_supported("docker.volume_driver");
  if (auto bad = read_pull_secret(docker, to))
    return bad;
  to.image = docker.image();
  to.is_docker = true;
  to.always_pulls = docker.force_pull_image();
  to.privileged = docker.privileged();
  if (docker.network() != info::HOST && docker.network() != info::USER)
    to.network = docker.network() == info::BRIDGE ? network_mode::bridge
                                                  : network_mode::none;
  for (const auto& mapping : docker.port_mappings())
    to.ports.emplace_back().ParseFromString(mapping.SerializeAsString());
  for (const auto& parameter : docker.parameters())
    if (auto bad
        = apply_docker_parameter(parameter.key(), parameter.value(), to))
      return bad_container("docker.parameters: " + text_of(bad));
  return check_image_reference(to.image);
}

status read_linux(const v1::LinuxInfo& info, container_options& to) {
  to.seccomp_profile = info.seccomp().profile_name();
  if (!to.seccomp_profile.empty()
      && !is_seccomp_profile_name(to.seccomp_profile))
    return bad_container(
      "the seccomp profile " + quoted_excerpt(to.seccomp_profile)
      + " must be a file name of letters, digits, '-', '.' and '_'");
  const auto* old_field
    = v1::LinuxInfo::descriptor()->FindFieldByName("capability_info");
  if (v1::LinuxInfo::GetReflection()->HasField(info, old_field))
    to.effective = set_of(dynamic_cast<const v1::CapabilityInfo&>(
      v1::LinuxInfo::GetReflection()->GetMessage(info, old_field)));
  if (info.has_effective_capabilities())
    to.effective = set_of(info.effective_capabilities());
  to.bounding = info.has_bounding_capabilities()
                  ? set_of(info.bounding_capabilities())
                  : to.effective;
  if (to.bounding && (to.effective.value_or(0) & ~*to.bounding) != 0)
    return bad_container(
      "linux_info: the effective capabilities exceed the bounding ones");
  to.unconfined = info.seccomp().unconfined();
  to.shares_pids = info.share_pid_namespace();
  if (info.ipc_mode() != v1::LinuxInfo::UNKNOWN)
    to.shares_ipc = info.ipc_mode() == v1::LinuxInfo::SHARE_PARENT;
  to.shm_bytes = uint64_t{info.shm_size()} << 20;
  return {};
}

status check_whole(const container_options& options) {
  if (options.volumes.size() > container_list_limit)
    return bad_container("volumes: there are more than "
                         + std::to_string(container_list_limit));
  for (const auto& volume : options.volumes)
    if (auto bad = check_volume(volume))
      return bad_container("volumes: " + text_of(bad));
  if (!options.hostname.empty() && !is_token(options.hostname, "-._", 64))
    return bad_container(
      "hostname must be 1 to 64 letters, digits, '-', '.' or '_'");
  return {};
}

/// The agent stores the name as a line of a link, and reports it.
status check_retained_names(const v1::ImageVolumes& volumes) {
  constexpr size_t name_bytes = 2048;
  constexpr int former_names_limit = 8;
  const auto& name = volumes.name();
  return name.size() > name_bytes
             || name.find_first_of("\n\0", 0, 2) != std::string::npos
             || volumes.former_names_size() > former_names_limit
           ? bad_container("image_volumes takes a name of one line and 2048 "
                           "bytes, and 8 former ones")
           : status{};
}

} // namespace

result<capability_set> parse_capability(std::string_view name) {
  std::string upper;
  for (auto c : name)
    upper += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (upper == "ALL")
    return ~capability_set{0};
  v1::CapabilityInfo::Capability one{};
  if (!v1::CapabilityInfo::Capability_Parse(
        upper.substr(upper.starts_with("CAP_") ? 4 : 0), &one)
      || one < capability_base)
    return bad_container(quoted_excerpt(name) + " is no capability");
  return capability_set{1} << (one - capability_base);
}

std::string capability_names(capability_set set) {
  std::vector<std::string> names;
  for (int one = capability_base; v1::CapabilityInfo::Capability_IsValid(one);
       ++one)
    if (((set >> (one - capability_base)) & 1) != 0)
      names.push_back(v1::CapabilityInfo::Capability_Name(one));
  return join_words(names, ", ");
}

bool is_image_digest(std::string_view text) {
  constexpr std::string_view start = "sha256:";
  constexpr size_t digits = 64;
  return text.starts_with(start) && text.size() == start.size() + digits
         && is_token(text.substr(start.size()), "", digits);
}

bool has_registry_tag(const std::string& reference) {
  return !reference.empty() && reference.find('@') == std::string::npos
         && (reference.starts_with("docker://")
             || reference.find(":/") == std::string::npos);
}

status check_image_reference(const std::string& reference) {
  for (const std::string_view local :
       {"oci:/", "oci-archive:/", "docker-archive:/"})
    if (reference.starts_with(local) && is_plain_path(reference))
      return {};
  auto name = reference.substr(reference.starts_with("docker://") ? 9 : 0);
  auto is_local = name.starts_with("oci:") || name.starts_with("oci-archive:")
                  || name.starts_with("docker-archive:");
  if (is_local || !is_token(name, "._-/:@[]", 512) || name.starts_with('-')
      || name.starts_with('/') || name.starts_with('.'))
    return bad_container(
      "image " + quoted_excerpt(reference)
      + " must be [REGISTRY/]NAME[:TAG][@DIGEST], or oci:, oci-archive: or "
        "docker-archive: with an absolute path");
  return {};
}

status check_volume(const volume_option& volume) {
  using kind = volume_option::kind;
  auto target = std::filesystem::path{volume.to}.lexically_normal();
  if (!is_plain_path(volume.to) || target == "/" || target == ".")
    return bad_container(quoted_excerpt(volume.to)
                         + " cannot be a mount point");
  if (is_framework_volume(volume))
    return volume.read_only
             ? status{}
             : bad_container("the framework's sandboxes need the mode RO");
  if (volume.source != kind::tmpfs && volume.source != kind::secret
      && volume.source != kind::csi
      && (!is_plain_path(volume.from)
          || volume.from.starts_with('/') != (volume.source == kind::host)))
    return bad_container(
      quoted_excerpt(volume.from) + " must be "
      + (volume.source == kind::host ? "an absolute" : "a relative")
      + " path without \"..\"");
  return {};
}

status check_secret(const v1::Secret& secret) {
  auto is_reference = secret.type() == v1::Secret::REFERENCE;
  if ((!is_reference && secret.type() != v1::Secret::VALUE)
      || secret.has_reference() != is_reference
      || secret.has_value() == is_reference)
    return bad_container("a secret needs the type REFERENCE and a reference, "
                         "or the type VALUE and a value");
  if (!secret.reference().key().empty())
    return not_supported("secret.reference.key");
  return {};
}

bool is_seccomp_profile_name(std::string_view name) {
  return is_token(name, "-._", 128) && !name.starts_with('.');
}

bool is_csi_driver_name(std::string_view name) {
  return is_driver_word(name, 63);
}

bool needs_isolation(const v1::ContainerInfo& info) {
  return (info.has_type() && info.type() == v1::ContainerInfo::DOCKER)
         || info.has_docker() || info.mesos().has_image()
         || !info.volumes().empty() || !info.network_infos().empty()
         || info.has_linux_info() || info.has_csi_driver();
}

const capability_set default_capabilities
  = 1U << CAP_AUDIT_WRITE | 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE
    | 1U << CAP_FOWNER | 1U << CAP_FSETID | 1U << CAP_KILL
    | 1U << CAP_NET_BIND_SERVICE | 1U << CAP_SETFCAP | 1U << CAP_SETGID
    | 1U << CAP_SETPCAP | 1U << CAP_SETUID | 1U << CAP_SYS_CHROOT;

const capability_set mapped_capabilities = 1U << CAP_MKNOD | 1U << CAP_NET_RAW;

result<container_options> read_container(const v1::ContainerInfo& info) {
  container_options options;
  if (info.has_docker_rules() && !(info.docker_defaults() && has_image(info)))
    return bad_container("docker_rules need an image, and docker_defaults");
  if (info.has_docker_rules())
    options.docker_rules = info.docker_rules();
  options.image_volumes = info.image_volumes();
  if (auto err = check_retained_names(options.image_volumes))
    return err;
  options.rlimits = info.rlimit_info();
  if (info.has_tty_info())
    options.terminal = info.tty_info();
  if (!needs_isolation(info)) {
    if (is_token(info.hostname(), "-._", 64))
      options.hostname = info.hostname();
    return options;
  }
  options.hostname = info.hostname();
  auto is_docker = info.type() == v1::ContainerInfo::DOCKER;
  if (is_docker != info.has_docker() || (is_docker && info.mesos().has_image()))
    return bad_container("docker must be set for type DOCKER, and only for it");
  auto bad = read_linux(info.linux_info(), options);
  if (!bad && is_docker)
    bad = read_docker(info.docker(), options);
  if (!bad && info.mesos().has_image())
    bad = read_image(info.mesos().image(), options);
  if (!bad)
    bad = read_network_infos(info, options);
  for (const auto& volume : info.volumes())
    bad = bad ? bad : read_volume(volume, options);
  if (auto first = bad ? bad : check_whole(options))
    return first;
  if (info.has_csi_driver() && !is_csi_driver_name(info.csi_driver()))
    return bad_container("the CSI driver " + quoted_excerpt(info.csi_driver())
                         + " must match [A-Za-z0-9][A-Za-z0-9_.-]{0,62}");
  if (info.has_image_pin()) {
    const auto& pin = info.image_pin();
    if (pin.has_digest() && !is_image_digest(pin.digest()))
      return bad_container("image_pin.digest must be a SHA-256 digest");
    if (!has_registry_tag(options.image))
      return bad_container("image_pin needs a tag in a registry");
    options.image_digest = pin.digest();
    options.resolves_tag = !pin.has_digest();
    options.always_pulls = options.resolves_tag && pin.must_pull();
  }
  options.csi_driver = info.csi_driver();
  options.privileged |= info.has_csi_driver();
  return options;
}

} // namespace agora
