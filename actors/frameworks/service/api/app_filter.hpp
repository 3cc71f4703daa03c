// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/service/definitions.pb.h"

#include <functional>

namespace agora::service {

using app_filter = std::function<bool(const App&)>;

/// The filter of GET /v2/apps. An app passes if its id and its command contain
/// `id` and `cmd`, whatever the case, and its labels match every term of
/// `selector`: "KEY", "KEY==VALUE", "KEY!=VALUE", "KEY in (A, B)",
/// "KEY notin (A, B)", separated by commas. A backslash escapes a character.
/// @returns errc::invalid_argument.
result<app_filter> make_app_filter(const std::string& id,
                                   const std::string& cmd,
                                   std::string_view selector);

} // namespace agora::service
