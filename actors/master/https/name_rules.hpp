// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/https/order_planner.hpp"
#include "runtime/base/result.hpp"

namespace agora::https {

/// What each proxy has said last.
using proxy_reports = std::vector<const Sync*>;

/// Whether the cluster can take this valid name without taking it from an app.
/// @returns errc::conflict; errc::unreachable until the proxies have reported.
status check_free_name(const std::string& host, const certificate_view& view,
                       const proxy_reports& proxies);

/// Keeps the certificate of the name from a proxy that would serve an app with
/// it. Empty if the name is no obstacle to the wish.
std::string refusal_by_name(const Sync::Host& wish,
                            const certificate_view& view);

/// See Name.problem. Empty if there is none.
std::string problem_of_name(const certificate_view& view,
                            const proxy_reports& proxies);

} // namespace agora::https
