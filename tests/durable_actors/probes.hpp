// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/template/actors/actors.hpp"

#include "probes.pb.h"
#include <csignal>
#include <thread>

namespace probes {

/// Each increment returns another number, so its history shows any lost,
/// doubled or stale call.
struct counter : durable::actor<Count> {
  Count on(const Increment& increment) {
    state.set_value(state.value() + 1);
    state.set_padding(std::string(increment.padding(), 'x'));
    return on(Read{});
  }

  Count on(const Read&) const {
    Count count;
    count.set_value(state.value());
    return count;
  }

  void on(const Double&) {
    state.set_value(2 * state.value());
  }

  void on(const Clear&) {
    state.Clear();
  }

  agora::status on(const Fail& failure) {
    state.set_value(-1);
    send<counter>(key(), Clear{});
    if (failure.way() == Fail::CUT_TEXT) {
      state.set_name("\xc3");
      return {};
    }
    if (failure.way() == Fail::THROW)
      throw std::runtime_error{"the ledger is torn"};
    if (failure.way() == Fail::HANG)
      std::this_thread::sleep_for(std::chrono::hours{1});
    for (std::vector<std::string> leaked; failure.way() == Fail::LEAK;)
      leaked.emplace_back(size_t{1} << 20, 'x');
    return fail(errc::conflict, "it is refused");
  }

  void on(const Crash&) {
    if (!is_simulated)
      std::raise(SIGSEGV);
  }

  void on(const Forward& forward) {
    if (forward.has_fail())
      send<counter>(forward.to(), forward.fail());
    else if (forward.has_crash())
      send<counter>(forward.to(), forward.crash());
    else if (forward.has_twice())
      send<counter>(forward.to(), forward.twice());
    else
      send<counter>(forward.to(), forward.increment());
  }

  /// The simulation has the worker die instead.
  static inline bool is_simulated = true;
};

/// Counts messages that come out of order, and timers that come early.
struct relay : durable::actor<Relay> {
  void on(const Pass& pass) {
    Numbered next;
    next.set_from(key());
    next.set_padding(std::string(pass.padding(), 'x'));
    for (uint32_t i = 0; i < pass.count(); ++i) {
      next.set_number(++(*state.mutable_sent())[pass.to()]);
      send<relay>(pass.to(), next);
    }
  }

  void on(const Numbered& numbered) {
    if (++(*state.mutable_received())[numbered.from()] != numbered.number())
      state.set_out_of_order(state.out_of_order() + 1);
  }

  void on(const Remind& remind) {
    const std::chrono::milliseconds delay{remind.delay_ms()};
    Ring ring;
    ring.set_due_ms((now() + delay).time_since_epoch().count());
    send_after<relay>(delay, remind.to(), ring);
  }

  void on(const Ring& ring) {
    state.set_rings(state.rings() + 1);
    if (now().time_since_epoch().count() < ring.due_ms())
      state.set_early_rings(state.early_rings() + 1);
  }

  Relay on(const Read&) const {
    return state;
  }
};

template <class... More>
using counter_type = durable::type<counter, Increment, Read, Clear, Fail, Crash,
                                   Forward, More...>;

inline counter_type<> counters() {
  return counter_type<>{"counter"};
}

inline auto relays() {
  return durable::type<relay, Pass, Numbered, Remind, Ring, Read>{"relay"};
}

enum class version { first, second, incompatible };

/// It is compiled once.
std::vector<durable::actor_type> types_of(version which);

} // namespace probes
