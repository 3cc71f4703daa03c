// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/address_leases.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <cstdio>
#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace agora::network {

namespace {

constexpr const char* last_lease_file = "last_reserved_ip.0";

std::set<ipv4> leased_in(const std::filesystem::path& directory) {
  std::set<ipv4> all;
  std::error_code code;
  for (std::filesystem::directory_iterator at{directory, code};
       !code && at != end(at); at.increment(code))
    if (auto address = parse_ipv4(at->path().filename()))
      all.insert(*address);
  return all;
}

/// A kill must not leave a lease without its owner, which nobody would end.
bool write_lease(const std::filesystem::path& directory, ipv4 address,
                 const std::string& owner) {
  auto draft = directory / "draft";
  return (std::ofstream{draft} << owner << std::flush)
         && ::renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD,
                        (directory / ipv4_text(address)).c_str(),
                        RENAME_NOREPLACE)
              == 0;
}

} // namespace

result<ipv4> address_leases::take(const std::filesystem::path& directory,
                                  const subnet& own, const std::string& owner,
                                  std::optional<ipv4> wanted) {
  const std::lock_guard guard{mutex_};
  make_directories(directory, 0755);
  // All but the subnet's own address, the gateway and the broadcast address.
  auto first = gateway_of(own.first) + 1;
  auto last = own.first + static_cast<ipv4>(own.size()) - 2;
  auto leased = leased_in(directory);
  if (own_ != own)
    if (auto err = cleaner_([&](ipv4 one) {
          return one >= first && one <= last && !leased.contains(one);
        }))
      return err;
  own_ = own;
  auto address
    = parse_ipv4(read_small_file(directory / last_lease_file)).value_or(0);
  for (auto tried = first; tried <= last; ++tried) {
    address = address >= first && address < last ? address + 1 : first;
    if (leased.contains(address) || (wanted && address != *wanted))
      continue;
    if (auto err = stale_.contains(address) ? clear_stale() : status{})
      return err;
    if (!write_lease(directory, address, owner))
      return fail(errc::io_failed,
                  "cannot write a lease in " + directory.string());
    std::ofstream{directory / last_lease_file} << ipv4_text(address);
    return address;
  }
  return fail(errc::launch_failed,
              (wanted ? ipv4_text(*wanted) + " is not" : "no address is")
                + std::string{" free in the agent's subnet "} + own.text());
}

void address_leases::give_back(const std::filesystem::path& directory,
                               const std::string& owner,
                               std::optional<ipv4> known) {
  const std::lock_guard guard{mutex_};
  for (auto address : known ? std::set{*known} : leased_in(directory))
    if (auto file = directory / ipv4_text(address);
        read_small_file(file) == owner && ::unlink(file.c_str()) == 0)
      stale_.insert(address);
}

void address_leases::clear_flows() {
  const std::lock_guard guard{mutex_};
  static_cast<void>(clear_stale());
}

status address_leases::clear_stale() {
  if (stale_.empty())
    return {};
  auto err = cleaner_([this](ipv4 one) {
    return stale_.contains(one);
  });
  if (!err)
    stale_.clear();
  return err;
}

} // namespace agora::network
