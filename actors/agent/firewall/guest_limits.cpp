// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/guest_limits.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::firewall {

namespace {

/// A metadata service gives the machine's credentials to any client that has
/// its address, so a site that fetches a visitor's URL would pass them on. Most
/// clouds use a link-local address; the other two are Alibaba's and Azure's.
/// The same addresses serve DNS and time.
constexpr auto metadata_rule = R"(
  {} ip daddr {{ 169.254.0.0/16, 100.100.100.200, 168.63.129.16 }} \
    meta l4proto {{ tcp, udp }} th dport != {{ 53, 123 }} reject)";

/// The machine forwards, so a neighbour on its segment could route to a
/// container's own address, and pass the guard of the host ports.
constexpr auto bridge_entry_rule = R"(
  oifname "{0}" iifname != "{0}" ct direction original \
    ct status & dnat == 0 drop)";

} // namespace

std::string guest_limits_script(const rule_settings& settings,
                                const network::RuleState& state) {
  if (state.guests().empty() && !state.has_network())
    return "";
  std::string rules;
  if (!settings.allows_metadata) {
    rules += fmt::format(metadata_rule,
                         fmt::format("iifname \"{}\"", bridge_device));
    if (state.has_network())
      rules
        += fmt::format(metadata_rule, "ip saddr " + state.network().range());
  }
  if (settings.scope != port_scope::open)
    rules += fmt::format(bridge_entry_rule, bridge_device);
  return "chain limit_guests {\n  type filter hook forward priority -5" + rules
         + "\n}\n";
}

} // namespace agora::firewall
