// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/requests/request_book.hpp"
#include "tests/simulation/services/requests/request_links.hpp"

#include <map>
#include <set>

namespace agora::simulation {

/// The real request_book of each master's process, with the real steps. It
/// stands for projects_actor and its routes: their jobs would block the world.
class simulated_books {
public:
  explicit simulated_books(request_links& links) : links_(links) {
    // nop
  }

  /// The process of the master that leads; no_process if there is none.
  [[nodiscard]] process_number leader() const;

  /// A sender's POST to that master. It blocks.
  /// @returns errc::unreachable if another attempt may succeed.
  result<compose::RequestView>
  post(process_number master, const std::string& id, const compose::Turn& turn);

  /// As `agora project cancel` does.
  void cancel(const std::string& id);

  /// In all living processes.
  [[nodiscard]] size_t open_count() const;

private:
  struct node {
    compose::request_book book;
    std::set<compose::instant> ticks;
  };

  void serve(process_number master, compose::turn_call call);
  void advance(process_number master);

  request_links& links_;
  std::map<process_number, node> nodes_;
};

} // namespace agora::simulation
