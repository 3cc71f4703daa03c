// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/check/check_report.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/network_options.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace agora {

namespace {

std::string purpose_of(const std::string& feature) {
  static const std::map<std::string, std::string> purposes{
    {"bridge", "the bridge network, with port mappings"},
    {"compose", "init steps, and Docker's defaults and health checks"},
    {"cpu", "CPU shares and limits"},
    {"devices", "keeping tasks to their own GPUs"},
    {"disk", "disk limits"},
    {"docker-rules", "dockerRules, and `agora cp`"},
    {"images", "container images"},
    {"mem", "memory limits"},
    {"namespaces", "private processes and mounts, and mounted volumes"},
    {"network:cluster", "the cluster network, with names and policy"},
    {"pids", "limits on processes"},
    {"ports", "keeping tenants to their own ports"},
    {"rsync", "moving volumes between agents"},
    {"sockets", "keeping tenants from each other's abstract sockets"},
    {"tenants", "keeping tenants out of each other's files"},
    {"transfers", "replacing the data of volumes"},
    {"undo", "undoing restores of volumes, and trying backups"},
    {"unlinked", "finding deleted files after a restart, for disk quotas"},
    {"userns", "user namespaces"},
    {"users", "tasks of other Unix users"}};
  if (purposes.contains(feature))
    return purposes.at(feature);
  return feature.starts_with(network_feature_prefix) ? "a named network" : "";
}

} // namespace

std::string remedy_for(const std::string& reason) {
  // The first phrase that the reason contains decides.
  for (auto [phrase, remedy] :
       {std::pair{"is not root", "run the agent as root"},
        {" is invalid: ", "correct or remove that file"},
        {"--isolation", "set --isolation to auto or strict"},
        {"--disk-check-interval", "set --disk-check-interval above 0"},
        {"overlaps the route", "give `agora network enable` another --range, "
                               "and test it with --network-range"},
        {"apt install", "install these packages, or your system's equivalents"},
        {"CNI", "install the package containernetworking-plugins, or name its "
                "directory with --cni-plugins"},
        {"install iptables", "install the package iptables"},
        {"install ", "install the packages skopeo and umoci"},
        {"overlay",
         "put --work-dir on ext4 or XFS; in a container, on a volume"},
        {"not ext4", "put --work-dir on ext4, XFS or Btrfs"},
        {"block device", "let the agent read that device in /dev"},
        {"idmapped",
         "boot Linux 5.19 or later, and put --work-dir on ext4 or XFS"},
        {"Landlock", "boot Linux 6.12 or later, with landlock in lsm="},
        {"needs Linux", "boot a newer kernel"},
        {"cgroup controller",
         "mount /sys/fs/cgroup writable with that controller; in a container, "
         "start the agent once, which frees the top cgroup"},
        {"cgroup v2", "mount cgroup2 writable, or boot with "
                      "systemd.unified_cgroup_hierarchy=1"},
        {"eBPF", "boot a kernel with CONFIG_CGROUP_BPF, and give the agent "
                 "CAP_BPF and CAP_NET_ADMIN"},
        {"user namespaces", "set the sysctl user.max_user_namespaces above 0"},
        {"seccomp", "boot a kernel with CONFIG_SECCOMP_FILTER"}})
    if (reason.find(phrase) != std::string::npos)
      return remedy;
  return "give the agent all of root's capabilities: run it on the host, or in "
         "a privileged container";
}

std::string feature_report(const session::IsolationSupport& support) {
  std::set<std::string> all{support.features().begin(),
                            support.features().end()};
  for (const auto& entry : support.missing())
    all.insert(entry.first);
  size_t width = 11;
  for (const auto& feature : all)
    width = std::max(width, feature.size());
  std::string text;
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& feature : all) {
    auto is_missing = support.missing().contains(feature);
    text += fmt::format("{:<{}} {:<5}{}\n", printable(feature), width,
                        is_missing ? "no" : "yes", purpose_of(feature));
    if (is_missing)
      by_reason[support.missing().at(feature)].push_back(feature);
  }
  for (const auto& [reason, features] : by_reason)
    text += fmt::format("\nlacks {}: {}\n  remedy: {}\n",
                        join_words(features, ", "), printable(reason),
                        remedy_for(reason));
  return text;
}

} // namespace agora
