// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/cluster/own_masters.hpp"

#include <fstream>
#include <unistd.h>
#include <utility>

namespace agora::load {

namespace {

constexpr const char* host = "127.0.0.1";

} // namespace

result<reserved_addresses> reserve_addresses(uint32_t count) {
  reserved_addresses all;
  for (uint32_t i = 0; i < count; ++i) {
    auto one = tcp_reserve(host, 0);
    if (!one)
      return std::move(one.error());
    all.addresses.push_back({host, one->port});
    all.reservations.push_back(std::move(one->socket));
  }
  return all;
}

std::string beside_this_program(const std::string& name) {
  std::error_code ignored;
  auto own = std::filesystem::read_symlink("/proc/self/exe", ignored);
  return (own.parent_path() / name).string();
}

result<own_masters> own_masters::choose(std::filesystem::path directory,
                                        uint32_t count, uint64_t sessions) {
  auto addresses = reserve_addresses(count);
  if (!addresses)
    return std::move(addresses.error());
  return own_masters{std::move(directory), sessions, std::move(*addresses)};
}

own_masters::own_masters(std::filesystem::path directory, uint64_t sessions,
                         reserved_addresses reserved)
  : directory_(std::move(directory)),
    sessions_(sessions),
    reserved_(std::move(reserved)),
    programs_(addresses().size()) {
  // nop
}

std::string own_masters::name_of(size_t which) const {
  return "master-" + std::to_string(which + 1);
}

std::string own_masters::log_of(size_t which) const {
  return (directory_ / (name_of(which) + ".log")).string();
}

status own_masters::start(size_t which) {
  std::error_code ignored;
  std::filesystem::remove(log_of(which), ignored);
  std::string peers;
  for (uint32_t i = 0; i < addresses().size(); ++i)
    peers += (i == 0 ? "" : ",")
             + to_string(numbered_address{i + 1, addresses()[i]});
  std::vector<std::string> arguments{"master",
                                     "--id",
                                     std::to_string(which + 1),
                                     "--peers",
                                     peers,
                                     "--listen",
                                     to_string(addresses()[which]),
                                     "--work-dir",
                                     (directory_ / name_of(which)).string(),
                                     "--end-with-parent",
                                     std::to_string(getpid()),
                                     "--max-sessions",
                                     std::to_string(sessions_)};
  arguments.insert(arguments.end(), more_arguments_.begin(), more_arguments_.end());
  if (which == 0)
    arguments.emplace_back("--bootstrap");
  if (std::filesystem::exists(key_file(), ignored))
    arguments.insert(arguments.end(), {"--key-file", key_file()});
  auto started = child_program::start(
    name_of(which), beside_this_program("agorad"), arguments, log_of(which));
  if (!started)
    return std::move(started.error());
  programs_[which] = std::move(*started);
  return {};
}

bool own_masters::listens(size_t which) const {
  std::ifstream in{log_of(which)};
  for (std::string line; std::getline(in, line);)
    if (line.find("master up listen=") != std::string::npos)
      return true;
  return false;
}

void own_masters::kill(size_t which) {
  programs_[which].reset();
}

std::optional<std::string> own_masters::end() {
  for (auto& program : programs_)
    if (program)
      if (auto how = program->end())
        return how;
  return std::nullopt;
}

pid_t own_masters::pid(size_t which) const {
  return programs_[which]->pid();
}

} // namespace agora::load
