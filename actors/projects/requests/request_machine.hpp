// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/requests/procedure.hpp"

#include <memory>
#include <optional>

namespace agora::compose {

/// A request that waits for its sender ends after this much silence.
inline constexpr std::chrono::seconds sender_lease{30};

/// Takes one request through its steps, and keeps its events. Its caller runs
/// the steps.
///
///     due --> running --> due, after a pause
///                +------> asking --its answer--> due
///
/// An outcome, a failure, a cancellation or a lost sender winds it up, by
/// further steps. The last event comes after those, so a client that sees it
/// finds nothing left behind.
class request_machine {
public:
  /// @param identity Its id, action and author.
  request_machine(RequestView identity, std::shared_ptr<procedure> steps,
                  instant now);

  /// @returns the procedure whose next step must run now, or null.
  std::shared_ptr<procedure> start_step(instant now);

  void end_step(step_report report, instant now);

  /// An answer that is repeated or too late is ignored.
  void hear(Turn& turn, instant now);

  /// A running step goes on, and may be the one that releases.
  /// @param by Empty for nobody in particular.
  void cancel(const std::string& by, instant now);

  /// Another request of its project has been open at the same time, and may
  /// rely on what this one has made. So nothing of that is undone.
  void note_company() {
    has_company_ = true;
  }

  /// Tells its user once that another request holds it up.
  void note_delay();

  /// @param after The last event that is not shown.
  [[nodiscard]] RequestView view(uint32_t after, bool is_for_sender) const;

  /// Not between two steps that follow at once, to save the client requests.
  [[nodiscard]] bool has_news(uint32_t after) const;

  /// Whether it removes what it has made. No other request may plan meanwhile.
  [[nodiscard]] bool is_undoing() const {
    return is_undoing_ && !has_ended();
  }

  [[nodiscard]] bool has_ended() const {
    return phase_ == phase::ended;
  }

  /// Its master no longer leads. The sender takes it to the new leader.
  [[nodiscard]] bool is_deposed() const {
    return phase_ == phase::deposed;
  }

  /// When start_step() must be called.
  [[nodiscard]] std::optional<instant> next_deadline() const;

  [[nodiscard]] size_t event_bytes() const {
    return event_bytes_;
  }

private:
  enum class phase : uint8_t { due, running, asking, ended, deposed };

  void add(Event event);
  void go_on(next_step next, instant now);
  void close_question();
  void wind_up(Event last, bool undoes, instant now);
  void abandon(errc code, const std::string& why, instant now);
  void finish();

  RequestView view_;
  std::shared_ptr<procedure> steps_;
  phase phase_ = phase::due;
  /// Of a pause, or of the sender's lease.
  instant deadline_;
  instant asked_at_;
  /// Why it was cancelled.
  std::string cancellation_;
  /// Set while it is wound up.
  std::optional<Event> last_event_;
  bool has_company_ = false;
  bool was_delayed_ = false;
  bool is_undoing_ = false;
  size_t event_bytes_ = 0;
};

} // namespace agora::compose
