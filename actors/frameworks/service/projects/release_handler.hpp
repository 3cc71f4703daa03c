// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/companion_client.hpp"
#include "actors/frameworks/service/deployment/deployment_handler.hpp"
#include "actors/frameworks/service/projects/release_planner.hpp"
#include "runtime/contract/project_scope.hpp"

namespace agora::service {

/// What `--wait` would say of one app.
struct app_verdict {
  /// Empty if it has succeeded.
  std::string message;
  bool has_failed = false;
};

/// Takes each project's latest release to its end. Its apps are deployed when
/// it begins. Then it sends the early jobs, awaits the apps and the one-time
/// jobs, and sends the other jobs. Each step follows from the record and the
/// present state, and may be repeated, so a new scheduler just goes on.
///
///     RUNNING --all steps done--> SUCCEEDED <--its apps come up after all--+
///        +--a failure, its deadline, or a later release--> FAILED ---------+
///        +--cancelled--> FAILED, and open until the jobs that it added are
///        gone
class release_handler {
public:
  release_handler(service_context& context, deployment_handler& deployments)
    : context_(context), deployments_(deployments) {
    // nop
  }

  /// After loading: takes up the open releases.
  void resume();

  /// Stores what runs as a release that has succeeded.
  void adopt(ReleaseRecord release);

  /// Starts a release of the apps as they are defined now. It ends the
  /// project's open one, or takes its place if that runs and has the same.
  /// @returns its number.
  uint32_t begin(ReleaseRecord release);

  /// Deploys the plan's apps, and begins its release.
  /// @returns 0 if `found` has errors afterwards.
  uint32_t roll_back(rollback_plan plan, findings& found);

  /// Fails the running `release`, and carries out a plan of plan_rollback or
  /// plan_withdrawal. Does neither if `found` has errors afterwards.
  /// @returns the release as it is then.
  ReleaseRecord cancel(ReleaseRecord release, const std::string& why,
                       rollback_plan plan, findings& found);

  /// Stores a release whose `source` or `later_uploads` have changed.
  void amend(ReleaseRecord release) {
    table_.save(std::move(release));
  }

  void forget(const std::string& group);

  /// Sees each service that has changed.
  void review(const std::string& id);

  void run_if_due();
  std::optional<timestamp> next_deadline() const;

  std::vector<kit::companion_call> take_calls() {
    return std::exchange(calls_, {});
  }

  /// While true, no app may ask for its `afterJobs`: it would take the success
  /// of a job's old definition.
  bool has_unsent_jobs() const;

  /// What a project's open release waits for; empty for nothing.
  std::string explain(const std::string& group) const;

  const release_table& table() const {
    return table_;
  }

  status load(const std::string& value) {
    return table_.load(value);
  }

  /// Verdicts and the rights of tokens are the API's, so that sets these two.
  std::function<status(const rollback_plan&, const project_scope&)>
    check_rights;
  std::function<app_verdict(const service_entry&, timestamp since)> judge;

private:
  /// Of an open release. It is not stored.
  struct watch {
    timestamp next_at = 0;
    /// A call to the job scheduler is in flight. It may be an earlier
    /// release's, which a later one must not overtake.
    bool is_asking = false;
    /// The waiting runs of a cancelled release's jobs have been ended.
    bool has_withdrawn_runs = false;
    std::set<std::string> succeeded_jobs = {};
    std::string waits_for = {};
  };

  enum class failure_kind : uint8_t {
    /// Its apps are still those that are wanted.
    may_pass,
    lasting,
    /// Another change has come after it, which a rollback must not undo.
    overtaken,
    /// What it has done is undone already.
    cancelled,
  };

  using answer_handler
    = std::function<void(const ReleaseRecord&, int status, const json_value&)>;

  void deploy_plan(rollback_plan& plan, findings& found);
  void step(const ReleaseRecord& release);
  void send_early_jobs(const ReleaseRecord& release);
  bool await_apps(const ReleaseRecord& release);
  bool await_once_jobs(const ReleaseRecord& release);
  void send_late_jobs(const ReleaseRecord& release);
  void remove_added_jobs(const ReleaseRecord& release);
  void ask(const ReleaseRecord& release, http_request request,
           answer_handler take);
  void succeed(ReleaseRecord release);
  void give_up(ReleaseRecord release, const std::string& why,
               failure_kind kind);
  void announce(const event_kind& kind, const ReleaseRecord& release);
  uint32_t next_number(const std::string& group) const;

  service_context& context_;
  deployment_handler& deployments_;
  release_table table_{context_.commits};
  /// By group.
  std::map<std::string, watch> watches_;
  std::vector<kit::companion_call> calls_;
};

} // namespace agora::service
