// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/https_poll.hpp"

#include <map>
#include <optional>

// The runs of lego that make up one order. Paths are relative to the order's
// directory.
//
// The proxies answer challenges with the cluster's account key, so lego must
// use that key. Up to version 4, it registers a key that it is given. lego 5
// only looks one up, so a new account is made with another key and rolled over.
//
//   probe --fails--> order_with_old_flags
//     |
//   find_account --fails--> add_account --> adopt_key
//     |                                         |
//   order <-------------------------------------+

namespace agora {

enum class lego_step : uint8_t {
  probe,
  order_with_old_flags,
  find_account,
  add_account,
  adopt_key,
  order
};

/// Unset if the order ends with this step.
std::optional<lego_step> next_lego_step(lego_step ended, bool has_succeeded);

/// The arguments of env(1), which sets lego's variables.
std::vector<std::string> lego_command(lego_step step,
                                      const https::Settings& settings,
                                      const std::string& program,
                                      const std::string& host);

/// The files that the step reads, by their path. `input` is its standard input.
std::map<std::string, std::string> lego_files(lego_step step,
                                              const https::Settings& settings);

/// The reason in the last line of lego's log.
std::string lego_error(std::string line);

} // namespace agora
