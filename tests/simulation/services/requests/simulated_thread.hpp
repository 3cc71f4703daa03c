// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/world.hpp"

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>

namespace agora::simulation {

/// As world::after, but `what` waits while the process is stopped, and is
/// dropped once it is dead.
void after_in(world& sim, process_number process, world::duration delay,
              std::function<void()> what);

/// Runs blocking code on virtual time, as a part of a process. Either the world
/// runs or one such thread, so a seed still decides the order, and the code may
/// use the world freely. The thread of a dead process is never resumed.
class simulated_thread : public std::enable_shared_from_this<simulated_thread> {
public:
  simulated_thread(world& sim, process_number process)
    : sim_(sim), process_(process) {
    // nop
  }

  static void start(world& sim, process_number process,
                    std::function<void()> body);

  /// @pre The caller is such a thread; likewise below.
  static void sleep(world::duration time);

  /// Calls `send` with a function that takes the answer, and waits for that.
  /// @returns nothing after `timeout`, or once `is_broken`.
  template <class Answer, class Send>
  static std::optional<Answer> call(world::duration timeout,
                                    const std::function<bool()>& is_broken,
                                    const Send& send) {
    constexpr world::duration look_pause = std::chrono::milliseconds{200};
    auto self = current();
    auto answer = std::make_shared<std::optional<Answer>>();
    send(std::function<void(Answer)>{[self, answer](Answer given) {
      if (answer->has_value())
        return;
      answer->emplace(std::move(given));
      self->wake_after({});
    }});
    for (auto end = self->sim_.now() + timeout;
         !answer->has_value() && self->sim_.now() < end && !is_broken();)
      self->pause(look_pause);
    return *answer;
  }

private:
  static std::shared_ptr<simulated_thread> current();

  void wake_after(world::duration delay);

  /// It may return early.
  void pause(world::duration time);

  /// Lets the other side run, and waits for its own next turn.
  void switch_to(bool thread);

  world& sim_;
  process_number process_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_running_ = false;
  bool has_ended_ = false;
  /// A wakeup for an earlier pause is ignored.
  uint64_t pauses_ = 0;
};

} // namespace agora::simulation
