// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/rule_effects.hpp"

#include "actors/agent/firewall/socket_listing.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/network/machine_network.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/host_sockets.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>

namespace agora::firewall {

namespace {

using network::RuleState;

/// Discovery faces the public, and must not be able to close SSH.
void spare_ssh(std::vector<RuleState::Socket>& sockets) {
  constexpr uint16_t ssh_port = 22;
  auto is_ssh = [](const RuleState::Socket& socket) {
    return socket.port() == ssh_port;
  };
  if (std::ranges::none_of(sockets, is_ssh))
    return;
  auto holders = list_sockets({{ssh_port}}, socket_selection::servers);
  if (!holders || std::ranges::count(*holders, 0U, &host_socket::uid) > 0)
    std::erase_if(sockets, is_ssh);
}

std::vector<RuleState::Socket>
read_sockets(const std::filesystem::path& directory) {
  std::string text;
  for (const auto* name : {service_sockets_file, dns_sockets_file})
    if (std::error_code ignored;
        std::filesystem::is_regular_file(directory / name, ignored))
      text += read_small_file(directory / name) + ",";
  auto sockets = parse_sockets(text);
  spare_ssh(sockets);
  return sockets;
}

class linux_rule_effects final : public rule_effects {
public:
  linux_rule_effects(rule_settings settings, std::filesystem::path file)
    : settings_(std::move(settings)), file_(std::move(file)) {
    // nop
  }

  rule_outcome apply(RuleState& state, bool has_changed,
                     bool surveys) override {
    const std::lock_guard guard{mutex_};
    if (surveys)
      follow_discovery();
    state.mutable_sockets()->Assign(sockets_.begin(), sockets_.end());
    if (std::exchange(has_new_sockets_, false) || has_changed) {
      make_directories(file_.parent_path(), 0700);
      if (auto err = replace_file(file_, state.SerializeAsString()))
        logfmt::warn("machine rules not stored reason={}", text_of(err));
    }
    kernel_.apply(state, surveys);
    return kernel_.outcome();
  }

  bool watch(const std::stop_token& stop) override {
    while (!needs_survey())
      if (!sleep_unless_stopped(stop, watch_interval))
        return false;
    return true;
  }

  std::vector<std::string> resolve(const std::string& host) override {
    return network::addresses_of(host);
  }

  void skip_generation(uint32_t before) override {
    auto own = own_generations_.load();
    own_generations_
      = own_generations{own.last == before ? own.first : before, before + 1};
  }

private:
  bool needs_survey() {
    const std::lock_guard guard{mutex_};
    kernel_.skip(own_generations_);
    follow_discovery();
    return has_new_sockets_ || kernel_.is_outdated();
  }

  void follow_discovery() {
    if (settings_.scope != port_scope::cluster)
      return;
    auto sockets = read_sockets(settings_.discovery_dir);
    if (!std::ranges::equal(sockets, sockets_, {},
                            &RuleState::Socket::SerializeAsString,
                            &RuleState::Socket::SerializeAsString))
      has_new_sockets_ = true;
    sockets_ = std::move(sockets);
  }

  const rule_settings settings_;
  const std::filesystem::path file_;
  /// Not under the mutex, so that the cluster network waits for no round here.
  std::atomic<own_generations> own_generations_;

  /// The watch must not judge the kernel in the middle of a round.
  std::mutex mutex_;
  kernel_rules kernel_{settings_};
  std::vector<RuleState::Socket> sockets_;
  bool has_new_sockets_ = false;
};

} // namespace

std::shared_ptr<rule_effects> make_rule_effects(rule_settings settings,
                                                std::filesystem::path file) {
  return std::make_shared<linux_rule_effects>(std::move(settings),
                                              std::move(file));
}

} // namespace agora::firewall
