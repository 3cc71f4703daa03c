// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/requests/shop_sources.hpp"
#include "tests/simulation/services/requests/simulated_books.hpp"

namespace agora::simulation {

/// One `agora up` or `agora down`, in a process of its own. It follows the
/// protocol of tools/agora/commands/compose/request_client.cpp, and starts jobs
/// for builds and binds as the tool does. It must outlive its world's run.
class model_sender {
public:
  /// Starts it.
  model_sender(request_links& links, simulated_books& books, shop_sources files,
               compose::ProjectRequest request);

  /// SIGKILL, or a laptop that is closed.
  void lose();

  /// SIGINT.
  void interrupt();

  [[nodiscard]] bool has_exited() const;

  [[nodiscard]] bool removes() const {
    return request_.action() == compose::ProjectRequest::DOWN;
  }

  const shop_sources sources;
  const std::string id = "request" + sources.version;
  /// What it has told its user; unset if a signal came first.
  std::optional<result<compose::Outcome>> end;

private:
  void run();
  result<compose::RequestView> take_turn(compose::Turn& turn);
  compose::Answer answer_to(const compose::Event& event);
  void show_presence();
  void keep_lease(uint64_t question);
  void work_in_job(const compose::JobScope& scope,
                   const compose::SiteObject& service, const json_value& more);

  request_links& links_;
  simulated_books& books_;
  compose::ProjectRequest request_;
  process_number process_;
  world::time_point began_;
  /// The master that it talks to.
  process_number master_ = no_process;
  uint64_t answers_ = 0;
  /// It has seen a cancellation, so no new leader must get the request.
  bool is_given_up_ = false;
};

} // namespace agora::simulation
