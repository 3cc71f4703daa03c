// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/emulation/emulated_network.hpp"

#include "runtime/network/network_changes.hpp"

#include <utility>

namespace agora::load {

namespace {

/// Only the agent's actor calls it.
class emulated_network final : public network_host {
public:
  explicit emulated_network(uint32_t address) : address_(address) {
    // nop
  }

  void start(std::function<void()> wake) override {
    wake_ = std::move(wake);
  }

  void receive(const std::string& bytes) override {
    network::Update update;
    if (!update.ParseFromString(bytes))
      return;
    if (update.begins_snapshot() && !update.keeps_nodes())
      nodes_.clear();
    for (auto& node : *update.mutable_nodes())
      if (auto id = node.agent_id(); node.subnet() != 0)
        nodes_[id] = std::move(node);
      else
        nodes_.erase(id);
    next_.set_applied(update.sequence());
    if (update.has_settings()) {
      auto& state = *next_.mutable_state();
      state.mutable_node()->set_address(address_);
      state.set_takes_changes(true);
      if (!update.begins_snapshot())
        state.set_nodes_digest(network::nodes_digest(nodes_));
    }
    if (wake_)
      wake_();
  }

  void disconnect() override {
    next_.Clear();
  }

  std::optional<std::string> take_report() override {
    if (!next_.has_applied())
      return std::nullopt;
    return std::exchange(next_, {}).SerializeAsString();
  }

  std::string firewall_report() const override {
    return {};
  }

  std::map<std::string, double> metrics() const override {
    return {};
  }

private:
  uint32_t address_;
  std::map<std::string, cluster::NetworkNode> nodes_;
  network::Report next_;
  std::function<void()> wake_;
};

} // namespace

std::shared_ptr<network_host> make_emulated_network(uint32_t number) {
  // 198.18.0.0/15 is reserved for benchmarks.
  constexpr uint32_t first_address = 0xc6120001;
  return std::make_shared<emulated_network>(first_address + number);
}

} // namespace agora::load
