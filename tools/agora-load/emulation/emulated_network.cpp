// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-load/emulation/emulated_network.hpp"

#include "actors/agent/network/network_machine.hpp"

namespace agora::load {

namespace {

/// Only the agent's actor calls it.
class emulated_network final : public network_host {
public:
  explicit emulated_network(network::ipv4 address) : address_(address) {
    // nop
  }

  void start(std::function<void()> wake) override {
    wake_ = std::move(wake);
  }

  void receive(const std::string& bytes) override {
    constexpr uint32_t path_mtu = 1500;
    network::Update update;
    if (!update.ParseFromString(bytes) || !machine_.receive(std::move(update)))
      return;
    if (const auto& settings = machine_.inputs().view.settings())
      machine_.set_facts({"", address_, path_mtu}, *settings);
    machine_.applied(machine_.plan(), {});
    if (wake_)
      wake_();
  }

  void disconnect() override {
    machine_.disconnect();
  }

  std::optional<std::string> take_report() override {
    auto report = machine_.take_report({});
    return report ? std::optional{report->SerializeAsString()} : std::nullopt;
  }

  std::string firewall_report() const override {
    return {};
  }

  std::map<std::string, double> metrics() const override {
    return {};
  }

private:
  network::ipv4 address_;
  network::network_machine machine_;
  std::function<void()> wake_;
};

} // namespace

std::shared_ptr<network_host> make_emulated_network(uint32_t number) {
  // 198.18.0.0/15 is reserved for benchmarks.
  constexpr network::ipv4 first_address = 0xc6120001;
  return std::make_shared<emulated_network>(first_address + number);
}

} // namespace agora::load
