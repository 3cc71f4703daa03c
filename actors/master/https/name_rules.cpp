// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/https/name_rules.hpp"

#include <algorithm>

namespace agora::https {

status check_free_name(const std::string& host, const certificate_view& view,
                       const proxy_reports& proxies) {
  if (view.issuer_for(host).empty())
    return fail(errc::conflict,
                "no CA would sign for " + host
                  + "; first run `agora certificate configure` with "
                    "--acme-email, or with --private "
                  + host);
  auto is_of_app = [&](const Sync::Host& wish) {
    return wish.host() == host && !wish.is_name();
  };
  for (const auto* said : proxies)
    if (std::ranges::any_of(said->hosts(), is_of_app)
        || std::ranges::count(said->covered_hosts(), host) > 0)
      return fail(errc::conflict,
                  "an app has the domain " + host
                    + "; remove it there, or choose another name");
  // A host with an order has been routed, and may still be.
  if (proxies.empty() && !view.is_settled && view.record_of(host).has_order())
    return fail(errc::unreachable,
                "no balancer has said yet whether an app has " + host
                  + "; try again in 15 s");
  return {};
}

std::string refusal_by_name(const Sync::Host& wish,
                            const certificate_view& view) {
  if (wish.is_name() == (wish.host() == view.name))
    return {};
  return wish.is_name() ? "it is no longer the cluster's name"
                        : "it is the cluster's name";
}

std::string problem_of_name(const certificate_view& view,
                            const proxy_reports& proxies) {
  if (!view.is_enabled())
    return "automatic HTTPS is off, so its certificate is not renewed";
  if (std::ranges::count(proxies, view.name, &Sync::served_name) == 0)
    return "no balancer serves it";
  return {};
}

} // namespace agora::https
