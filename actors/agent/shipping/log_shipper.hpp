// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/shipping/otlp_messages.hpp"
#include "actors/agent/shipping/shipping_report.hpp"
#include "actors/container_messages.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora {

/// Owns the actor that sends the output in sandboxes to an OTLP receiver, at
/// least once. The files are its only queue. No call waits for the disk or the
/// network.
class log_shipper {
public:
  /// As otlp::post; a test replaces it.
  using sender = std::function<result<http_response>(const otlp::Request&,
                                                     const std::stop_token&)>;

  log_shipper(caf::actor_system& system, const std::filesystem::path& work_dir,
              sender send, wall_clock clock);

  /// Does nothing for a sandbox that it follows already.
  void follow(const std::filesystem::path& sandbox, otlp::Source source);
  /// Both tell which containers have ended.
  void take(const containers_forget& ended);
  void take(const containers_known& running);

  const std::shared_ptr<shipping_report> report
    = std::make_shared<shipping_report>();

private:
  owned_actor actor_;
};

} // namespace agora
