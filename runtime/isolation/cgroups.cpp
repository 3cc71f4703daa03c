// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/cgroups.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/cgroup_root.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/device_filter.hpp"
#include "runtime/process/port_filter.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <random>
#include <thread>
#include <unistd.h>

namespace agora {

namespace {

constexpr double period_us = 100'000;

bool make_cgroup_root(const std::string& path) {
  return !make_directories(path, 0755) && ::access(path.c_str(), W_OK) == 0;
}

std::string clamped(double value, double low, double high) {
  return std::to_string(static_cast<uint64_t>(std::clamp(value, low, high)));
}

std::string or_else(uint64_t limit, const char* unlimited) {
  return limit == 0 ? unlimited : std::to_string(limit);
}

/// For devices.allow and devices.deny, as "c 195:0 rw".
std::string device_line(const device_rule& rule) {
  return (rule.is_block ? "b " : "c ") + std::to_string(rule.major) + ":"
         + std::to_string(rule.minor) + (rule.reads ? " r" : " ")
         + (rule.writes ? "w" : "");
}

} // namespace

cgroups::cgroups(const std::string& mounts, const std::string& root) {
  for (const auto& line : split_words(mounts, "\n")) {
    auto fields = split_words(line);
    fields.resize(4);
    const auto path = fields[1] + "/" + root;
    if (fields[2] == "cgroup2" && !has("unified") && make_cgroup_root(path)
        && read_small_file(path + "/cgroup.type") == "domain\n")
      add_unified(fields[1], root);
    for (const auto& option :
         split_words(fields[2] == "cgroup" ? fields[3] : "", ","))
      if ((option == "cpu" || option == "cpuacct" || option == "memory"
           || option == "pids")
          && !has(option) && make_cgroup_root(path))
        roots_[option] = path;
      else if (option == "devices" && devices_root_.empty())
        devices_root_ = path;
  }
  if (!has("cpu"))
    return;
  // By default, all tasks together would weigh as much as one process of the
  // host. A weight that an operator has set stays.
  auto weight_of = [this](unsigned cpus) {
    return cpu_settings({.cpus_request = static_cast<double>(cpus)}).front();
  };
  if (auto file = roots_["cpu"] + "/" + weight_of(1).file;
      read_small_file(file) == weight_of(1).value + "\n")
    write_small_file(
      file, weight_of(std::max(std::thread::hardware_concurrency(), 1U)).value);
}

void cgroups::add_unified(const std::string& mount, const std::string& root) {
  const auto& path = roots_["unified"] = mount + "/" + root;
  for (const auto& controller : enable_controllers(mount, root))
    roots_[controller] = path;
}

bool cgroups::is_unified(const std::string& controller) const {
  return has("unified") && has(controller)
         && roots_.at(controller) == roots_.at("unified");
}

std::string cgroups::version() const {
  if (!has("unified"))
    return roots_.empty() ? "" : "v1";
  return std::ranges::all_of(roots_,
                             [this](const auto& one) {
                               return is_unified(one.first);
                             })
           ? "v2"
           : "hybrid";
}

std::vector<cgroup_setting>
cgroups::cpu_settings(const cgroup_limits& limits) const {
  auto quota = clamped(limits.cpus_limit * period_us, 1000, 1e12);
  auto is_limited = limits.cpus_limit > 0;
  // Before Linux 5.15, the lowest weight is all that an idle container gets.
  auto cpus = limits.is_idle ? 0 : limits.cpus_request;
  if (is_unified("cpu"))
    return {{"cpu.weight", clamped(cpus * 100, 1, 10'000)},
            {"cpu.max", is_limited ? quota : "max", !is_limited}};
  return {{"cpu.shares", clamped(cpus * 1024, 2, 262'144)},
          {"cpu.cfs_quota_us", is_limited ? quota : "-1", !is_limited}};
}

std::vector<cgroup_setting>
cgroups::memory_settings(const cgroup_limits& limits) const {
  auto request = std::to_string(limits.is_idle ? 0 : limits.memory_request);
  // Swap would lift the limit.
  if (is_unified("memory"))
    return {{"memory.max", or_else(limits.memory_limit, "max")},
            {"memory.swap.max", limits.memory_limit == 0 ? "max" : "0", true},
            {"memory.low", request, true},
            {"memory.oom.group", "1", true}};
  return {
    {"memory.limit_in_bytes", or_else(limits.memory_limit, "-1")},
    {"memory.memsw.limit_in_bytes", or_else(limits.memory_limit, "-1"), true},
    {"memory.soft_limit_in_bytes", request, true}};
}

std::vector<cgroup_spec>
cgroups::plan(const std::string& key,
              const std::optional<cgroup_limits>& limits,
              bool outranks_idle) const {
  std::vector<cgroup_spec> all;
  auto add = [&](const std::string& controller,
                 std::vector<cgroup_setting> settings = {}) {
    if (!has(controller))
      return;
    // Controllers may share a hierarchy.
    auto path = roots_.at(controller) + "/" + key;
    auto group = std::ranges::find(all, path, &cgroup_spec::path);
    if (group == all.end())
      group = all.insert(group, {path, is_unified(controller)});
    group->settings.insert(group->settings.end(), settings.begin(),
                           settings.end());
    group->limits_memory
      |= controller == "memory" && limits && limits->memory_limit != 0;
  };
  // A v2 cgroup can kill and counts CPU time, even without controllers.
  add(has("unified") ? "unified" : "pids");
  if (!has("unified"))
    add("cpuacct");
  add("memory");
  if (outranks_idle)
    add("cpu");
  if (limits) {
    add("memory", memory_settings(*limits));
    add("cpu", cpu_settings(*limits));
    if (limits->is_idle)
      add("cpu", {{idle_setting, "1", true}});
    add("pids", {{"pids.max", or_else(limits->processes, "max")}});
  }
  return all;
}

std::vector<std::string> cgroups::names_of(const std::string& path) const {
  if (version() == "v2")
    return {""};
  std::vector<std::string> names;
  for (const auto& [controller, root] : roots_)
    if (path.starts_with(root + "/"))
      names.push_back("/" + controller);
  return names;
}

std::map<std::string, std::string> cgroups::inherited() const {
  std::map<std::string, std::string> paths;
  auto joins_cpuacct = !has("unified")
                       || (has("cpu") && has("cpuacct")
                           && roots_.at("cpu") == roots_.at("cpuacct"));
  for (const auto& line :
       split_words(read_small_file("/proc/self/cgroup"), "\n"))
    if (auto fields = split_words(line, ":");
        fields.size() == 3 && version() != "v2"
        && (fields[1] == "cpuset"
            || (fields[1] == "cpuacct" && !joins_cpuacct)))
      if (auto path = "/sys/fs/cgroup/" + fields[1] + fields[2];
          ::access(path.c_str(), F_OK) == 0)
        paths[fields[1]] = path;
  return paths;
}

void cgroups::update(const std::string& key,
                     const cgroup_limits& limits) const {
  // Twice, since v1 takes a higher memory limit only after the one with swap.
  for (const auto& group : plan(key, limits))
    for (int round = 0; round < 2; ++round)
      for (const auto& setting : group.settings)
        write_small_file(group.path + "/" + setting.file, setting.value);
}

bool cgroups::deny_ports(const std::string& key,
                         const std::vector<port_span>& denied) const {
  return has("unified")
         && agora::deny_ports(roots_.at("unified") + "/" + key, denied);
}

int cgroups::probe(bool (*attach)(const std::string&)) const {
  // The agents of one host may share the root, and start together.
  auto path
    = roots_.at("unified") + "/probe-" + std::to_string(std::random_device{}());
  auto error = ::mkdir(path.c_str(), 0755) == 0 && attach(path) ? 0 : errno;
  ::rmdir(path.c_str());
  return error;
}

std::string cgroups::missing_for_port_filters() const {
  if (!has("unified"))
    return "it cannot write to a cgroup v2 hierarchy";
  auto error = probe([](const std::string& path) {
    return agora::deny_ports(path, {{1, 1}});
  });
  return error == 0 ? ""
                    : "the host refuses eBPF programs for cgroups: "
                        + std::generic_category().message(error);
}

bool cgroups::enable_device_filters() {
  auto attach = [](const std::string& path) {
    return deny_devices(path, {device_rule{}});
  };
  if (has("unified") && probe(attach) == 0)
    device_filter_ = device_filter::program;
  else if (!devices_root_.empty() && make_cgroup_root(devices_root_))
    device_filter_ = device_filter::controller;
  return device_filter_ != device_filter::none;
}

void cgroups::plan_devices(const std::string& key,
                           const std::vector<device_rule>& denied,
                           isolation_spec& spec) const {
  if (device_filter_ == device_filter::program)
    spec.devices.denied = denied;
  if (device_filter_ != device_filter::controller)
    return;
  auto path = devices_root_ + "/" + key;
  auto group = std::ranges::find(spec.cgroups, path, &cgroup_spec::path);
  if (group == spec.cgroups.end())
    group = spec.cgroups.insert(group, {path});
  for (const auto& rule : denied)
    group->settings.push_back({"devices.deny", device_line(rule)});
}

bool cgroups::update_devices(const std::string& key,
                             const std::vector<device_rule>& allowed,
                             const std::vector<device_rule>& denied) const {
  if (device_filter_ == device_filter::program)
    return deny_devices(roots_.at("unified") + "/" + key, denied);
  auto write_all
    = [&](const char* file, const std::vector<device_rule>& rules) {
        return std::ranges::all_of(rules, [&](const device_rule& rule) {
          return write_small_file(devices_root_ + "/" + key + file,
                                  device_line(rule));
        });
      };
  return device_filter_ == device_filter::none
         || (write_all("/devices.deny", denied)
             && write_all("/devices.allow", allowed));
}

std::string cgroups::read(const std::string& controller, const std::string& key,
                          const char* file) const {
  return has(controller)
           ? read_small_file(roots_.at(controller) + "/" + key + "/" + file)
           : "";
}

void cgroups::read_usage(const std::string& key,
                         v1::ResourceStatistics& out) const {
  auto seconds = [](const std::string& text, const char* name, double unit) {
    return static_cast<double>(keyed_number(text, name).value_or(0)) * unit;
  };
  if (auto times = read("unified", key, "cpu.stat"); !times.empty()) {
    out.set_cpus_user_time_secs(seconds(times, "user_usec", 1e-6));
    out.set_cpus_system_time_secs(seconds(times, "system_usec", 1e-6));
  } else if (auto ticks = read("cpuacct", key, "cpuacct.stat");
             !ticks.empty()) {
    auto tick = 1 / static_cast<double>(::sysconf(_SC_CLK_TCK));
    out.set_cpus_user_time_secs(seconds(ticks, "user", tick));
    out.set_cpus_system_time_secs(seconds(ticks, "system", tick));
  }
  auto cpu = read("cpu", key, "cpu.stat");
  if (auto periods = keyed_number(cpu, "nr_periods")) {
    out.set_cpus_nr_periods(static_cast<uint32_t>(*periods));
    out.set_cpus_nr_throttled(
      static_cast<uint32_t>(keyed_number(cpu, "nr_throttled").value_or(0)));
    out.set_cpus_throttled_time_secs(seconds(cpu, "throttled_usec", 1e-6)
                                     + seconds(cpu, "throttled_time", 1e-9));
  }
  auto is_v2 = is_unified("memory");
  if (auto memory = read("memory", key, "memory.stat"); !memory.empty()) {
    auto total
      = read("memory", key, is_v2 ? "memory.current" : "memory.usage_in_bytes");
    out.set_mem_total_bytes(std::strtoull(total.c_str(), nullptr, 10));
    out.set_mem_rss_bytes(
      keyed_number(memory, is_v2 ? "anon" : "total_rss").value_or(0));
    out.set_mem_cache_bytes(
      keyed_number(memory, is_v2 ? "file" : "total_cache").value_or(0));
  }
  const auto* tracker = has("unified") ? "unified" : "pids";
  if (auto members = read(tracker, key, "cgroup.procs"); !members.empty()) {
    out.set_processes(static_cast<uint32_t>(std::ranges::count(members, '\n')));
    out.set_threads(static_cast<uint32_t>(threads_of(key).size()));
  }
}

cgroup_memory cgroups::read_memory(const std::string& key) const {
  if (!has("memory"))
    return {};
  return read_cgroup_memory(roots_.at("memory") + "/" + key,
                            is_unified("memory"));
}

std::optional<uint64_t> cgroups::working_set(const std::string& key) const {
  auto is_v2 = is_unified("memory");
  auto inactive = keyed_number(read("memory", key, "memory.stat"),
                               is_v2 ? "inactive_file" : "total_inactive_file");
  if (!inactive)
    return std::nullopt;
  auto text
    = read("memory", key, is_v2 ? "memory.current" : "memory.usage_in_bytes");
  const uint64_t total = std::strtoull(text.c_str(), nullptr, 10);
  return total - std::min(total, *inactive);
}

void cgroups::end_idling(const std::string& key) const {
  if (has("cpu"))
    write_small_file(roots_.at("cpu") + "/" + key + "/" + idle_setting, "0");
}

std::vector<std::string> cgroups::threads_of(const std::string& key) const {
  return split_words(has("unified") ? read("unified", key, "cgroup.threads")
                                    : read("pids", key, "tasks"),
                     "\n");
}

bool cgroups::destroy(const std::string& key) const {
  auto is_gone = true;
  for (const auto& group : plan(key, cgroup_limits{}))
    is_gone = destroy_cgroup(group.path) && is_gone;
  return (devices_root_.empty() || destroy_cgroup(devices_root_ + "/" + key))
         && is_gone;
}

void cgroups::remove_abandoned() const {
  // Another agent's new container is empty for a moment.
  constexpr time_t age_seconds = 600;
  std::error_code ignored;
  auto roots = roots_;
  roots["devices"] = devices_root_;
  for (const auto& [controller, root] : roots)
    for (std::filesystem::directory_iterator at{root, ignored};
         at != std::filesystem::directory_iterator{}; at.increment(ignored))
      if (struct stat info{};
          ::stat(at->path().c_str(), &info) == 0 && S_ISDIR(info.st_mode)
          && info.st_mtime + age_seconds < std::time(nullptr))
        ::rmdir(at->path().c_str());
}

} // namespace agora
