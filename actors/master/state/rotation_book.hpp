// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/credentials.pb.h"

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// What a leader has heard about the keys of other processes. Nothing of it is
/// logged: they report again to the next leader.
struct rotation_book {
  using time_point = std::chrono::steady_clock::time_point;

  struct report {
    session::KeyReport keys;
    session::Principal sender;
    time_point at;
  };

  /// The addresses of the log's members, by number.
  std::map<uint32_t, std::string> members;
  std::map<uint32_t, report> masters;
  /// Schedulers and balancers, by the id of their token and then by process.
  std::map<std::string, std::map<std::string, report>> servers;
  /// These two are by the name in the agent's certificate.
  std::map<std::string, session::KeyReport> agents;
  std::map<std::string, time_point> asked;
  /// The signed tokens that can outlive the old key, by digest.
  std::map<std::string, session::Principal> tokens;

  /// Only one entry is in flight, so each is decided on the state before it.
  bool is_proposing = false;
  time_point reviewed_at;
  /// When the step began, or last had less to wait for than ever.
  time_point progress_at;
  size_t least_waiting = SIZE_MAX;
  size_t waiting = 0;
  /// The first few of those.
  std::vector<std::string> waiting_for;
};

} // namespace agora
