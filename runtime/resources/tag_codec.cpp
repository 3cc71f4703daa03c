// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/tag_codec.hpp"

#include "runtime/resources/role_name.hpp"
#include "runtime/resources/text_reader.hpp"

#include <algorithm>
#include <filesystem>

namespace agora {

// Frameworks without RESERVATION_REFINEMENT still send and read `role`.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace {

using wire_reservation = v1::Resource::ReservationInfo;
using wire_source = v1::Resource::DiskInfo::Source;

constexpr int stack_limit = 16;
constexpr size_t reservation_bytes_limit = 4096;
constexpr size_t volume_text_bytes_limit = 255;

status bad_tag(std::string text) {
  return fail(errc::invalid_resources, std::move(text));
}

status push_reservation(const wire_reservation& from, const std::string& role,
                        bool is_static, std::vector<reservation>& stack) {
  if (auto bad = check_role_path(role))
    return bad_tag(text_of(bad));
  if (role == "*")
    return bad_tag("nothing can be reserved for role '*'");
  if (from.ByteSizeLong() > reservation_bytes_limit)
    return bad_tag("a reservation with its labels is larger than 4096 bytes");
  if (is_static
      && (!stack.empty() || from.has_principal() || from.has_labels()))
    return bad_tag(
      "a static reservation comes first, and has no principal or labels");
  if (!stack.empty() && !is_within_role(role, stack.back().role))
    return bad_tag("role " + role + " cannot refine a reservation for "
                   + stack.back().role);
  auto& added
    = stack.emplace_back(reservation{role, is_static, from.principal()});
  for (const auto& label : from.labels().labels())
    added.labels.emplace_back(label.key(), label.has_value()
                                             ? std::optional{label.value()}
                                             : std::nullopt);
  std::sort(added.labels.begin(), added.labels.end());
  return {};
}

status read_reservations(const v1::Resource& from,
                         std::vector<reservation>& stack) {
  if (from.reservations().empty()) {
    if (from.role() == "*" && !from.has_reservation())
      return {};
    return push_reservation(from.reservation(), from.role(),
                            !from.has_reservation(), stack);
  }
  if (from.reservations_size() > stack_limit)
    return bad_tag("has more than 16 reservations");
  for (const auto& one : from.reservations()) {
    if (one.type() == wire_reservation::UNKNOWN)
      return bad_tag("a reservation has no type");
    if (auto bad = push_reservation(
          one, one.role(), one.type() == wire_reservation::STATIC, stack))
      return bad;
  }
  if ((from.has_role() && from.role() != stack.back().role)
      || (from.has_reservation() && stack.back().is_static))
    return bad_tag("role or reservation contradicts reservations");
  return {};
}

result<persistent_volume> read_volume(const v1::Resource& from) {
  const auto& disk = from.disk();
  const auto& id = disk.persistence().id();
  const auto& mount = disk.volume();
  if (!disk.has_persistence())
    return bad_tag("disk and shared need disk.persistence");
  if (id.empty() || id == "." || id == ".."
      || id.size() > volume_text_bytes_limit
      || disk.persistence().principal().size() > volume_text_bytes_limit
      || std::ranges::any_of(id, [](unsigned char c) {
           return c <= ' ' || c == '/' || c == '\\' || c == 0x7f;
         }))
    return bad_tag(
      "volume id " + agora::quoted(id)
      + " must have 1 to 255 bytes, and no space, slash or control character");
  if (mount.has_host_path() || mount.has_image() || mount.has_source())
    return bad_tag("a persistent volume has no host_path, image or source");
  if (auto bad = check_container_path(mount.container_path()))
    return bad;
  auto size = scalar_amount::from_double(from.scalar().value());
  if (!size)
    return std::move(size.error());
  return persistent_volume{id,
                           *size,
                           mount.container_path(),
                           from.has_shared(),
                           disk.persistence().principal(),
                           mount.has_mode() && mount.mode() == v1::Volume::RO};
}

result<disk_source> read_source(const v1::Resource& from) {
  const auto& source = from.disk().source();
  auto is_mount = source.type() == wire_source::MOUNT;
  if ((!is_mount && source.type() != wire_source::PATH) || source.has_id()
      || source.has_vendor() || source.has_metadata())
    return bad_tag("disk.source must have the type MOUNT or PATH, and no id, "
                   "vendor or metadata");
  if (source.has_mount() != is_mount || source.has_path() == is_mount)
    return bad_tag(
      "disk.source needs either mount.root or path.root, as its type says");
  auto size = scalar_amount::from_double(from.scalar().value());
  if (!size)
    return std::move(size.error());
  return make_disk_source(
    is_mount ? disk_source::kind::mount : disk_source::kind::path,
    is_mount ? source.mount().root() : source.path().root(), source.profile(),
    *size);
}

void write_source(const disk_source& from, wire_source& to) {
  if (from.type == disk_source::kind::mount) {
    to.set_type(wire_source::MOUNT);
    to.mutable_mount()->set_root(from.root);
  } else {
    to.set_type(wire_source::PATH);
    to.mutable_path()->set_root(from.root);
  }
  if (!from.profile.empty())
    to.set_profile(from.profile);
}

void write_details(const reservation& from, wire_reservation& to) {
  if (!from.principal.empty())
    to.set_principal(from.principal);
  for (const auto& [key, value] : from.labels) {
    auto& label = *to.mutable_labels()->add_labels();
    label.set_key(key);
    if (value)
      label.set_value(*value);
  }
}

/// "a/b" for "./a//b/".
std::string normal_path(std::string_view path) {
  auto text = std::filesystem::path{path}.lexically_normal().string();
  if (text.ends_with('/'))
    text.pop_back();
  return text;
}

} // namespace

result<resource_tag> tag_from_wire(const v1::Resource& from) {
  std::vector<reservation> stack;
  if (auto bad = read_reservations(from, stack))
    return bad;
  if (!from.has_disk() && !from.has_shared())
    return resource_tag{std::move(stack)};
  std::optional<disk_source> source;
  if (const auto& disk = from.disk(); disk.has_source()) {
    auto read = read_source(from);
    if (!read)
      return std::move(read.error());
    source = std::move(*read);
    if (!disk.has_persistence() && !disk.has_volume() && !from.has_shared())
      return resource_tag{std::move(stack), {}, std::move(source)};
  }
  auto volume = read_volume(from);
  if (!volume)
    return std::move(volume.error());
  if (stack.empty())
    return bad_tag("a persistent volume must be reserved for a role");
  return resource_tag{std::move(stack), std::move(*volume), std::move(source)};
}

void tag_to_wire(const resource_tag& tag, bool old_format, v1::Resource& to) {
  if (const auto* source = tag.source())
    write_source(*source, *to.mutable_disk()->mutable_source());
  if (!tag.is_reserved()) {
    if (old_format)
      to.set_role("*");
    return;
  }
  const auto& stack = tag.reservations();
  if (old_format && stack.size() == 1) {
    to.set_role(stack[0].role);
    if (!stack[0].is_static)
      write_details(stack[0], *to.mutable_reservation());
  } else {
    for (const auto& one : stack) {
      auto& added = *to.add_reservations();
      added.set_type(one.is_static ? wire_reservation::STATIC
                                   : wire_reservation::DYNAMIC);
      added.set_role(one.role);
      write_details(one, added);
    }
  }
  if (const auto* volume = tag.volume()) {
    auto& disk = *to.mutable_disk();
    disk.mutable_persistence()->set_id(volume->id);
    if (!volume->principal.empty())
      disk.mutable_persistence()->set_principal(volume->principal);
    disk.mutable_volume()->set_mode(v1::Volume::RW);
    disk.mutable_volume()->set_container_path(volume->container_path);
    if (volume->shared)
      to.mutable_shared();
  }
}

#pragma GCC diagnostic pop

result<disk_source> make_disk_source(disk_source::kind type,
                                     std::string_view root,
                                     std::string_view profile,
                                     scalar_amount size) {
  // The text form of resources must be able to hold them.
  auto is_plain = [](std::string_view text) {
    return text.size() <= volume_text_bytes_limit
           && text.find_first_of(";()[]") == std::string_view::npos
           && std::ranges::all_of(text, [](unsigned char c) {
                return c >= ' ' && c != 0x7f;
              });
  };
  if (!is_plain(root) || !is_plain(profile))
    return bad_tag("a disk's root and profile have at most 255 bytes, no "
                   "control character and none of ;()[]");
  auto normal = normal_path(root);
  if (!normal.starts_with('/') || normal.ends_with('/'))
    return bad_tag("disk root " + agora::quoted(root)
                   + " must be an absolute path other than /");
  return disk_source{type, std::move(normal), std::string{profile},
                     type == disk_source::kind::mount ? size : scalar_amount{}};
}

status check_container_path(std::string_view path) {
  const std::filesystem::path parts{path};
  if (path.empty() || path.size() > volume_text_bytes_limit
      || parts.is_absolute() || path.find('\0') != std::string_view::npos
      || normal_path(path) == "."
      || std::find(parts.begin(), parts.end(), "..") != parts.end())
    return bad_tag("container path " + agora::quoted(path)
                   + " must be a relative path inside the sandbox, without "
                     "'..', of at most 255 bytes");
  if (auto normal = normal_path(path); normal == "stdout" || normal == "stderr")
    return bad_tag("container path " + agora::quoted(path)
                   + " is taken by the task's output");
  return {};
}

status check_paths_apart(std::string_view one, std::string_view other) {
  auto first = normal_path(one) + "/";
  auto second = normal_path(other) + "/";
  if (first.starts_with(second) || second.starts_with(first))
    return bad_tag("container paths " + agora::quoted(one) + " and "
                   + agora::quoted(other) + " overlap");
  return {};
}

std::vector<resource_tag>
volumes_in(const google::protobuf::RepeatedPtrField<v1::Resource>& list) {
  std::vector<resource_tag> volumes;
  for (const auto& one : list)
    if (one.disk().has_persistence())
      if (auto tag = tag_from_wire(one))
        volumes.push_back(std::move(*tag));
  return volumes;
}

std::string disk_name_of(const v1::Resource& disk) {
  auto source = read_source(disk);
  return source ? to_string(*source) : "root";
}

} // namespace agora
