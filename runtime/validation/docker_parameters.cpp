// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/docker_parameters.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/signal_names.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <map>

namespace agora {

namespace {

using parameter_text = const std::string&;

/// Returns false for a value that it cannot take.
using parameter_reader = bool (*)(parameter_text, container_options&);

struct docker_parameter {
  /// What the value must be.
  const char* form;
  parameter_reader read;
};

std::pair<std::string, std::string> split_at(parameter_text text, char mark) {
  auto at = text.find(mark);
  return {text.substr(0, at),
          at == std::string::npos ? "" : text.substr(at + 1)};
}

bool read_switch(parameter_text text, bool& flag) {
  flag = text.empty() || text == "true";
  return flag || text == "false";
}

bool read_capabilities(parameter_text text, capability_set& set) {
  auto one = parse_capability(text);
  set |= one ? *one : 0;
  return static_cast<bool>(one);
}

bool read_resolver_word(parameter_text text, std::vector<std::string>& list) {
  list.push_back(text);
  return is_token(text, ".:-_%", 255);
}

bool read_ulimit(parameter_text text, container_options& to) {
  auto [name, values] = split_at(text, '=');
  auto [soft, hard] = split_at(values, ':');
  for (auto& c : name)
    c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  v1::RLimitInfo::RLimit::Type type{};
  auto read = [](parameter_text number, uint64_t& limit) {
    limit = UINT64_MAX;
    return number == "-1" || read_decimal(number, limit);
  };
  uint64_t low = 0;
  uint64_t high = 0;
  if (!v1::RLimitInfo::RLimit::Type_Parse("RLMT_" + name, &type)
      || !read(soft, low) || !read(hard.empty() ? soft : hard, high)
      || low > high)
    return false;
  auto& limit = *to.rlimits.add_rlimits();
  limit.set_type(type);
  limit.set_soft(low);
  limit.set_hard(high);
  return true;
}

bool read_docker_volume(parameter_text text, container_options& to) {
  auto [from, rest] = split_at(text, ':');
  auto [target, mode] = split_at(rest, ':');
  to.volumes.push_back({volume_option::kind::host, from, target, mode == "ro"});
  return from.starts_with('/')
         && (mode.empty() || mode == "ro" || mode == "rw");
}

/// No cgroup guards devices, so a device is a path of the host like any other.
bool read_device(parameter_text text, container_options& to) {
  auto parts = split_words(text, ":");
  if (!text.starts_with("/dev/"))
    return false;
  if (parts.back() == "rw" || parts.back() == "rwm")
    parts.pop_back();
  to.volumes.push_back(
    {volume_option::kind::host, parts.front(), parts.back(), false, true});
  return parts.size() <= 2 && parts.back().starts_with('/');
}

bool read_bind_mount(parameter_text text, container_options& to) {
  auto& volume = to.volumes.emplace_back();
  volume.must_exist = true;
  auto is_bind = false;
  for (const auto& option : split_words(text, ",")) {
    auto [name, value] = split_at(option, '=');
    if (name == "type")
      is_bind = value == "bind";
    else if (name == "source" || name == "src")
      volume.from = value;
    else if (name == "target" || name == "destination" || name == "dst")
      volume.to = value;
    else if ((name != "readonly" && name != "ro")
             || !read_switch(value, volume.read_only))
      return false;
  }
  return is_bind;
}

bool read_sysctl(parameter_text text, container_options& to) {
  const auto& setting = to.sysctls.emplace_back(split_at(text, '='));
  auto begins_with = [&](std::initializer_list<const char*> prefixes) {
    return std::ranges::any_of(prefixes, [&](const char* prefix) {
      return text.starts_with(prefix);
    });
  };
  to.has_unsafe_sysctl |= !begins_with(
    {"net.core.somaxconn=", "net.ipv4.ip_local_",
     "net.ipv4.ip_unprivileged_port_start=", "net.ipv4.ping_group_range=",
     "net.ipv4.tcp_fin_timeout=", "net.ipv4.tcp_keepalive_",
     "net.ipv4.tcp_syncookies=", "net.ipv4.tcp_tw_reuse="});
  return begins_with(
           {"net.", "fs.mqueue.", "kernel.msg", "kernel.sem", "kernel.shm"})
         && is_token(setting.first, "._-", 128)
         && is_token(setting.second, " ,_-", 256);
}

bool read_tmpfs(parameter_text text, container_options& to) {
  auto [target, options] = split_at(text, ':');
  volume_option volume{volume_option::kind::tmpfs, "mode=1777", target};
  for (const auto& option : split_words(options, ",")) {
    auto [name, value] = split_at(option, '=');
    if ((name == "size" || name == "mode" || name == "uid" || name == "gid")
        && is_token(value, "%", 20))
      volume.from += "," + option;
    else if (option == "ro")
      volume.read_only = true;
    else if (option == "noexec")
      volume.from.insert(0, "noexec,");
    else if (option != "rw" && option != "exec" && option != "nosuid"
             && option != "nodev")
      return false;
  }
  to.volumes.push_back(std::move(volume));
  return true;
}

bool read_extra_host(parameter_text text, container_options& to) {
  auto [name, address]
    = split_at(text, text.find('=') == std::string::npos ? ':' : '=');
  to.hosts += address + " " + name + "\n";
  return is_token(name, ".-_", 255) && is_token(address, ".:", 45);
}

bool read_docker_network(parameter_text text, container_options& to) {
  if (text == "host")
    to.network = network_mode::host;
  else
    to.network = text == "none" ? network_mode::none : network_mode::bridge;
  return text == "host" || text == "bridge" || text == "none";
}

bool read_log_option(parameter_text text, container_options& to) {
  auto [name, value] = split_at(text, '=');
  return name == "max-size"
           ? read_docker_size(value, to.log_file_bytes)
           : name == "max-file" && read_decimal(value, to.log_files);
}

bool read_security_option(parameter_text text, container_options& to) {
  auto lifts = text == "seccomp=unconfined" || text == "seccomp:unconfined";
  to.unconfined |= lifts;
  to.no_new_privileges |= !lifts;
  return lifts || text == "no-new-privileges"
         || text == "no-new-privileges:true"
         || text == "no-new-privileges=true";
}

bool is_always_on(parameter_text text, container_options&) {
  return text.empty() || text == "true";
}

// clang-format off
#define AGORA_READ(...) [](parameter_text text, [[maybe_unused]] container_options& to) -> bool { __VA_ARGS__; }
const std::map<std::string, docker_parameter>& docker_parameters() {
  static const std::map<std::string, docker_parameter> all{
    {"add-host", {"NAME:ADDRESS", read_extra_host}},
    {"cap-add", {"a capability", AGORA_READ(return read_capabilities(text, to.added))}},
    {"cap-drop", {"a capability", AGORA_READ(return read_capabilities(text, to.dropped))}},
    {"device", {"/dev/PATH[:PATH][:rwm]", read_device}},
    {"dns", {"an address", AGORA_READ(return read_resolver_word(text, to.name_servers))}},
    {"dns-option", {"one word", AGORA_READ(return read_resolver_word(text, to.resolver_options))}},
    {"dns-search", {"a domain", AGORA_READ(return read_resolver_word(text, to.search_domains))}},
    {"entrypoint", {"", AGORA_READ(to.entrypoint = text; return true)}},
    {"env", {"NAME=VALUE", AGORA_READ(to.environment.push_back(split_at(text, '='));
                                      return text.find('=') + 1 > 1)}},
    {"group-add", {"a group", AGORA_READ(to.groups.push_back(text); return is_token(text, "._-", 64))}},
    {"hostname", {"", AGORA_READ(to.hostname = text; return true)}},
    {"init", {"true", AGORA_READ(return to.wants_init = is_always_on(text, to))}},
    {"ipc", {"host or private", AGORA_READ(to.shares_ipc = text == "host";
                                           return text == "host" || text == "private")}},
    // Labels are metadata, which stays readable in the task's definition.
    {"label", {"NAME[=VALUE]", AGORA_READ(return !text.empty())}},
    {"log-driver", {"json-file or local", AGORA_READ(return text == "json-file" || text == "local")}},
    {"log-opt", {"max-size=SIZE or max-file=COUNT", read_log_option}},
    {"mount", {"type=bind,source=PATH,target=PATH[,readonly]", read_bind_mount}},
    {"network", {"host, bridge or none", read_docker_network}},
    {"pid", {"host", AGORA_READ(return to.shares_pids = text == "host")}},
    {"pids-limit", {"a count", AGORA_READ(return read_decimal(text, to.processes))}},
    {"privileged", {"true or false", AGORA_READ(return read_switch(text, to.privileged))}},
    {"read-only", {"true or false", AGORA_READ(return read_switch(text, to.read_only_root))}},
    {"rm", {"true", is_always_on}},
    {"security-opt", {"no-new-privileges or seccomp=unconfined", read_security_option}},
    {"shm-size", {"a size", AGORA_READ(return read_docker_size(text, to.shm_bytes))}},
    {"stop-signal", {"a signal", AGORA_READ(to.stop_signal = parse_signal(text);
                                            return to.stop_signal != 0)}},
    {"sysctl", {"NAME=VALUE, of the network or IPC namespace", read_sysctl}},
    {"tmpfs", {"PATH[:OPTIONS], with size, mode, uid, gid, ro or noexec", read_tmpfs}},
    {"ulimit", {"NAME=SOFT[:HARD]", read_ulimit}},
    {"user", {"USER[:GROUP]", AGORA_READ(to.user = text; return is_token(text, ":._-$", 128))}},
    {"volume", {"/HOST_PATH:PATH[:ro]", read_docker_volume}},
    {"workdir", {"an absolute path", AGORA_READ(to.working_directory = text;
                                                return text.starts_with('/'))}},
  };
  return all;
}
#undef AGORA_READ
// clang-format on

} // namespace

bool read_docker_size(const std::string& text, uint64_t& bytes) {
  auto size = ascii_lower(text);
  if (size.ends_with('b'))
    size.pop_back();
  auto unit = size.empty() ? std::string::npos
                           : std::string_view{"kmg"}.find(size.back());
  if (unit != std::string::npos)
    size.pop_back();
  double number = -1;
  const auto* end = size.data() + size.size();
  auto parsed
    = std::from_chars(size.data(), end, number, std::chars_format::fixed);
  number *= static_cast<double>(uint64_t{1} << (10 * (unit + 1)));
  auto is_size = parsed.ptr == end && number >= 0 && number <= 0x1p63;
  if (is_size)
    bytes = static_cast<uint64_t>(number);
  return is_size;
}

status apply_docker_parameter(const std::string& key, const std::string& value,
                              container_options& to) {
  static const std::map<std::string, std::string> aliases{
    {"dns-opt", "dns-option"}, {"e", "env"},
    {"h", "hostname"},         {"l", "label"},
    {"net", "network"},        {"u", "user"},
    {"v", "volume"},           {"w", "workdir"}};
  auto alias = aliases.find(key);
  auto found
    = docker_parameters().find(alias != aliases.end() ? alias->second : key);
  if (found == docker_parameters().end())
    return fail(errc::invalid_argument, "the Docker parameter "
                                          + quoted_excerpt(key)
                                          + " is not supported");
  if (value.find('\0') != std::string::npos || !found->second.read(value, to))
    return fail(errc::invalid_argument, "the Docker parameter " + key
                                          + " must be " + found->second.form
                                          + ", not " + quoted_excerpt(value));
  return {};
}

} // namespace agora
