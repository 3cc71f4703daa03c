// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/balancing/balancer_handler.hpp"

// A process that runs need not answer. The balancers say whether they reach a
// port with a domain, and without a health check, whether its GET / fails. For
// any other port, the agent says whether it is open.

namespace agora::service {

constexpr timestamp stuck_answer_after = 5'000;

/// Why clients do not reach an instance.
struct answer_problem {
  /// A slow starter looks like a broken release, so time decides.
  enum class degree : uint8_t {
    /// Nobody has said whether it answers.
    unknown,
    starting,
    /// After 5 s: worth telling, and a correction may replace it.
    stuck,
    /// After 45 s: it counts against the app's health.
    lasting,
    /// Waiting no longer helps.
    final,
  };

  degree how = degree::unknown;
  std::string code;
  /// Continues the app's id: "does not answer on port 80; it listens on 8080".
  std::string text;
};

struct answer_survey {
  /// The worst among the instances of the target.
  std::optional<answer_problem> worst;
  /// Set if no available instance answers, and none is only starting.
  std::optional<answer_problem> outage;
  /// Set if none is known to answer, because its witnesses are silent.
  std::optional<answer_problem> doubt;
  /// An instance of the target that replaces none fails GET /. That fails a
  /// verdict, but not the app's health: the app may never have served that
  /// path.
  std::optional<answer_problem> page;
};

/// Judges one service. It must not outlive a change of the state.
class answer_judge {
public:
  answer_judge(const service_context& context,
               const balancer_handler& balancers, const service_entry& service);

  /// What keeps an instance from displacing another: it must answer wherever
  /// its predecessors did. So an upgrade never waits for a port that nothing
  /// has ever listened on.
  std::optional<answer_problem> obstacle_of(const std::string& id,
                                            const instance& one) const;

  /// That, or else a promised port on which it does not answer.
  std::optional<answer_problem> problem_of(const std::string& id,
                                           const instance& one) const;

  answer_survey survey() const;

  /// By the index of a routed port: the status with which GET / has failed, or
  /// 0 for no answer.
  std::map<int, uint32_t> page_failures_of(const std::string& id) const;

private:
  struct subject {
    const std::string& id;
    const instance& one;
    const Spec& launched;
    /// An index into the ports of `launched`.
    int port = 0;
  };

  std::optional<answer_problem> refusal_of(const instance& one) const;
  std::optional<answer_problem> page_problem_of(const std::string& id,
                                                const instance& asked) const;
  bool has_answered(const Spec& version, int port) const;
  listening needed_of(const subject& what) const;
  std::optional<answer_problem> check(const subject& what, listening needed,
                                      bool is_gate) const;
  bool is_cut_off(const balancer& from, const std::string& awaited,
                  int port) const;
  answer_problem missing(const subject& what, const std::string& seen_by) const;
  const routers& routers_of(int port) const;

  const service_context& context_;
  const balancer_handler& balancers_;
  const service_entry& service_;
  bool has_rule_;
  /// What the balancers go by; null for none.
  const Spec* routed_;
  /// By the index of a port of `routed_`.
  mutable std::map<int, routers> routers_;
};

/// Whether an instance of `spec` that takes another's place must answer first.
bool must_answer_first(const service_table& table, const Spec& spec);

/// Ends the wait of the instances that answer.
/// @returns when to look again.
std::optional<timestamp> review_answers(service_context& context,
                                        const balancer_handler& balancers,
                                        service_entry& service);

} // namespace agora::service
