// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string_view>

namespace agora {

/// Refuses a program of Agora's own whose release is more than one away from
/// this one. A program that names no release passes: the admin tool and the
/// balancers of 0.24 name none, and neither do users' programs.
/// @param software How the peer introduces itself; see own_software().
/// @returns errc::version_mismatch with codes::unsupported_release. The text
///          has both releases and the remedy, and nothing of `software`.
status check_release(std::string_view software);

} // namespace agora
