// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"

#include <optional>
#include <variant>
#include <vector>

namespace agora {

/// The phases of a container, in order. Those that it does not need are
/// skipped.
///
///   locking -> provisioning -> mounting -> preparing -> configuring -> probing
///                 |    ^                      |            ^              v
///                pulling                   fetching -------+        isolating
///                                                                         v
///                                                        running <- launching
///                                                           v
///   a failure or a kill, in any phase -----------------> cleaning -> ended
enum class container_phase : uint8_t {
  created,
  /// It waits for its persistent volumes.
  locking,
  /// Its image and user are looked up.
  provisioning,
  pulling,
  /// It waits for its CSI volumes.
  mounting,
  /// Its sandbox is made.
  preparing,
  fetching,
  /// The files that its command brings are awaited and written.
  configuring,
  /// Its exclusive ports must be free.
  probing,
  /// Its network and its files in /etc are made.
  isolating,
  launching,
  running,
  /// Its network is taken down, so that the next task can have its ports.
  cleaning,
  ended,
};

struct container_needs {
  bool volumes = false;
  bool provisioning = false;
  bool sandbox = true;
  /// Isolating, and cleaning.
  bool host_files = false;
  bool config_files = false;
  bool free_ports = false;
  bool csi_volumes = false;
};

/// Ends the current phase early; its result still comes.
struct abort_phase {};

/// A phase to carry out, a signal for the running process, or news for the
/// container's owner.
using container_output
  = std::variant<container_phase, abort_phase, kill_mode, container_event>;

/// The life of one container. It does nothing itself: each input returns what
/// is to be done. Every phase gets exactly one result, and the owner exactly
/// one container_failed or container_exited.
class container_machine {
public:
  using outputs = std::vector<container_output>;

  container_machine(container_id id, container_needs needs)
    : id_(std::move(id)), needs_(needs) {
    // nop
  }

  container_phase phase() const {
    return phase_;
  }

  outputs start();

  /// An earlier agent process has launched it.
  void reattach() {
    phase_ = container_phase::launching;
  }

  /// @param needs_helper After provisioning or preparing: a pull or a fetch.
  outputs phase_done(bool needs_helper = false);

  /// @param never_started See container_failed.
  outputs phase_failed(std::string text, bool never_started = false,
                       v1::TaskCause cause = {});

  outputs process_started(container_started event);
  outputs process_exited(const exit_status& how, std::string failure_text = {});
  outputs signal(kill_mode mode);

  /// Kills it, if it has not ended, and reports this as the cause.
  outputs limit_exceeded(v1::TaskStatus::Reason reason, std::string text,
                         v1::TaskCause::Kind kind = v1::TaskCause::OTHER);

  bool has_exceeded_disk() const {
    return limit_ == v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK;
  }

private:
  bool is_needed(container_phase phase) const;
  outputs enter(container_phase phase);
  outputs finish(container_event end);

  container_id id_;
  container_needs needs_;
  container_phase phase_ = container_phase::created;
  bool is_cancelled_ = false;
  bool has_pulled_ = false;
  std::optional<v1::TaskStatus::Reason> limit_;
  std::string limit_text_;
  v1::TaskCause::Kind limit_kind_ = v1::TaskCause::OTHER;
  std::optional<container_event> end_;
};

/// A cause of which only the kind is known.
v1::TaskCause make_cause(v1::TaskCause::Kind kind);

} // namespace agora
