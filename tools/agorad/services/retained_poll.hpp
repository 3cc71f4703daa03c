// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/purge_watch.hpp"
#include "actors/security/master_link.hpp"

namespace agora {

/// Asks the masters for the retained volumes of `role`, or of all if it is
/// empty. The source does nothing once `masters` has ended.
service::purge_watch::retained_source
poll_retained(std::weak_ptr<const master_link> masters, std::string role);

} // namespace agora
