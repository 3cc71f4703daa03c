// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/isolation_spec.hpp"

#include "runtime/process/proc_stat.hpp"

#include <type_traits>

namespace agora {

namespace {

template <class Archive, class Record>
void visit_fields(Archive& field, Record& x) {
  using type = std::remove_const_t<Record>;
  if constexpr (std::is_same_v<type, cgroup_setting>)
    field(x.file, x.value, x.optional);
  else if constexpr (std::is_same_v<type, cgroup_spec>)
    field(x.path, x.unified, x.settings, x.limits_memory);
  else if constexpr (std::is_same_v<type, mount_spec>)
    field(x.what, x.target, x.source, x.base, x.options, x.read_only,
          x.creates_source, x.creates_target, x.source_is_users,
          x.target_is_users, x.source_is_shared);
  else if constexpr (std::is_same_v<type, output_spec>)
    field(x.how, x.path, x.file_bytes, x.files);
  else if constexpr (std::is_same_v<type, port_span>)
    field(x.first, x.last);
  else if constexpr (std::is_same_v<type, sysctl_setting>)
    field(x.name, x.value);
  else if constexpr (std::is_same_v<type, device_rule>)
    field(x.is_block, x.major, x.minor, x.reads, x.writes);
  else if constexpr (std::is_same_v<type, device_file>)
    field(x.path, x.device, x.mode, x.uid, x.gid);
  else if constexpr (std::is_same_v<type, hook_spec>)
    field(x.when, x.path, x.arguments, x.environment, x.timeout_seconds);
  else if constexpr (std::is_same_v<type, device_spec>)
    field(x.denied, x.groups, x.files, x.hooks, x.hook_state);
  else if constexpr (std::is_same_v<type, docker_spec>)
    field(x.is_on, x.is_process_one, x.keeps_files, x.allows_set_id);
  else
    field(x.cgroups, x.namespaces, x.shared_namespaces, x.hostname, x.overlay,
          x.read_only_root, x.mounts, x.working_directory, x.drops_privileges,
          x.bounding_capabilities, x.root_capabilities, x.user_capabilities,
          x.seccomp, x.parent_shim, x.parent_record, x.takes_parents_user,
          x.output, x.input, x.terminal, x.rows, x.columns);
}

/// A number is its digits and a space. A text or a list follows its length.
struct field_writer {
  std::string text;

  template <class... Fields>
  void operator()(const Fields&... fields) {
    (put(fields), ...);
  }

  template <class Field>
  void put(const Field& field) {
    if constexpr (std::is_scalar_v<Field>) {
      text += std::to_string(static_cast<uint64_t>(field)) + " ";
    } else if constexpr (std::is_same_v<Field, std::string>) {
      put(field.size());
      text += field;
    } else if constexpr (requires { field.size(); }) {
      put(field.size());
      for (const auto& item : field)
        put(item);
    } else {
      visit_fields(*this, field);
    }
  }
};

struct field_parser {
  std::string_view rest;
  bool is_sound = true;

  template <class... Fields>
  void operator()(Fields&... fields) {
    (take(fields), ...);
  }

  template <class Field>
  void take(Field& field) {
    uint64_t number = 0;
    if constexpr (std::is_scalar_v<Field>) {
      is_sound = is_sound && take_number(rest, number);
      field = static_cast<Field>(number);
    } else if constexpr (requires { field.size(); }) {
      is_sound = is_sound && take_number(rest, number) && number <= rest.size();
      field.resize(is_sound ? number : 0);
      if constexpr (std::is_same_v<Field, std::string>)
        rest.remove_prefix(rest.copy(field.data(), field.size()));
      else
        for (auto& item : field)
          take(item);
    } else {
      visit_fields(*this, field);
    }
  }
};

} // namespace

std::string encode_isolation(const isolation_spec& spec) {
  field_writer writer;
  writer.put(spec);
  auto has_sixth_part = spec.docker.is_on || spec.docker.keeps_files;
  auto has_fifth_part = has_sixth_part || !spec.init_steps.empty();
  auto has_fourth_part = has_fifth_part || !spec.devices.empty();
  auto has_third_part
    = has_fourth_part || !spec.seccomp_profile.empty() || !spec.sysctls.empty();
  if (has_third_part || !spec.denied_ports.empty() || spec.root_id != 0
      || spec.is_tenants)
    writer(spec.denied_ports, spec.root_id, spec.is_tenants);
  if (has_third_part)
    writer(spec.seccomp_profile, spec.sysctls);
  if (has_fourth_part)
    writer(spec.devices);
  if (has_fifth_part)
    writer(spec.init_steps);
  if (has_sixth_part)
    writer(spec.docker);
  return std::move(writer.text);
}

bool decode_isolation(std::string_view text, isolation_spec& spec) {
  field_parser parser{text};
  parser.take(spec);
  if (!parser.rest.empty())
    parser(spec.denied_ports, spec.root_id, spec.is_tenants);
  if (!parser.rest.empty())
    parser(spec.seccomp_profile, spec.sysctls);
  if (!parser.rest.empty())
    parser(spec.devices);
  if (!parser.rest.empty())
    parser(spec.init_steps);
  if (!parser.rest.empty())
    parser(spec.docker);
  return parser.is_sound && parser.rest.empty();
}

} // namespace agora
