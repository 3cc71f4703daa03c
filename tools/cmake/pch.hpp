// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// What most units need. The messages of the log, the admin tool and the
// frameworks change too often: each change here rebuilds everything.
#include "agora/session/agent.pb.h"
#include "agora/session/demands.pb.h"
#include "agora/session/executor.pb.h"
#include "agora/session/masters.pb.h"
#include "agora/session/replica.pb.h"
#include "agora/session/scheduler.pb.h"
#include "runtime/base/ids.hpp"
#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/resources/resources.hpp"
#include "runtime/resources/role_config.hpp"
#include "runtime/security/authorization.hpp"

#include <caf/all.hpp>
#include <google/protobuf/message.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <variant>
#include <vector>

// With {fmt} 9, each unit that logs would compile all of the formatting code.
// runtime/base/format_instance.cpp has the one copy.
#if FMT_VERSION / 10000 == 9
extern template void fmt::detail::vformat_to(fmt::detail::buffer<char>&,
                                             fmt::string_view, fmt::format_args,
                                             fmt::detail::locale_ref);
#endif
