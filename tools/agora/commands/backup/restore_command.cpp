// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/backup/restore_command.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/json/json_codec.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/backup/backup_search.hpp"
#include "tools/agora/commands/backup/lost_volumes.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/commands/volume/volume_transfers.hpp"

#include <iostream>
#include <set>
#include <thread>

namespace agora {

namespace {

/// The restore of one instance: first all checks, then the change.
class instance_restore {
public:
  /// @param job The instance's backup job.
  instance_restore(job_invocation& call, const backup_flags& flags,
                   const json_value& job)
    : call_(call),
      flags_(flags),
      backup_job_(job["id"].text()),
      data_(job["backup"]) {
    // nop
  }

  /// @returns the backup. With --all, it has no id if the instance has its
  /// data.
  result<volume::Backup> run() {
    auto bad = find_target();
    if (!bad && flags_.all
        && std::ranges::all_of(wish_.volumes, &restore_target::has_data))
      return volume::Backup{};
    if (!bad)
      bad = check_app();
    std::string warning;
    auto chosen
      = bad ? bad : search_backup(call_, masters_, flags_, data_, warning);
    if (!warning.empty())
      warn(warning);
    if (!chosen)
      return chosen;
    auto what
      = printable("backup " + name_of_backup(*chosen) + " into " + app_);
    const auto* old = wish_.volumes.empty() ? ", on top of its present data"
                                            : ", in place of its present data";
    bad = fit(*chosen);
    if (!bad && !call_.app.dry_run && !flags_.all)
      bad = check_confirmed(call_.tool, "Restore " + what + old + "?");
    if (!bad)
      bad = restore();
    if (bad)
      return bad;
    if (!call_.tool.json())
      print_text((call_.app.dry_run ? "would restore " : "restored ") + what
                 + "\n");
    return chosen;
  }

  /// The persistence ids of the volumes that run() has restored.
  const auto& volume_ids() const {
    return wanted_.volumes();
  }

  tool_exit undo() {
    read_volumes();
    if (wanted_.volumes().empty())
      return report(
        fail(errc::conflict,
             app_ + " has no local volume, so its restores cannot be undone"));
    wanted_.set_undoes(flags_.restore);
    auto made = start_transfer(call_.tool, masters_, wanted_, "", true);
    if (made && !call_.app.dry_run) {
      auto bad = check_confirmed(
        call_.tool,
        "Give " + app_ + " the data that the restore has set aside?");
      made = bad ? bad : start_transfer(call_.tool, masters_, wanted_, "");
      made = made ? await_restore(call_, masters_, made->id()) : made;
    }
    if (!made)
      return report(made.error());
    if (auto bad = call_.app.dry_run ? status{} : tell_outcome(*made, {}))
      return report(bad);
    return call_.tool.json()
             ? print_json(*made)
             : print_text((call_.app.dry_run ? "would undo" : "undid")
                          + (" the restore of " + app_) + "\n");
  }

private:
  void warn(const std::string& text) const {
    std::cerr << "warning: " << printable(app_ + ": " + text) << '\n';
  }

  void read_volumes() {
    wanted_.Clear();
    wanted_.set_role(data_["role"].text());
    wanted_.set_restores(true);
    for (const auto& [name, id] : data_["volumes"].members())
      wanted_.add_volumes(id.text());
  }

  /// Just after `agora gone`, the scheduler has yet to make the volumes that
  /// replace the lost ones.
  status find_target() {
    constexpr int tries_limit = 100;
    read_volumes();
    auto agent = flags_.to.empty() ? session::AgentSummary{}
                                   : find_agent(masters_, flags_.to);
    auto recreated = agent ? recreate_lost_volumes(call_, masters_, wanted_,
                                                   agent->info().id().value())
                           : agent.error();
    if (!recreated)
      return recreated.error();
    is_unplaced_ = *recreated && call_.app.dry_run;
    for (int tries = 0; tries < tries_limit; ++tries) {
      auto view = call_.api.get("/agora/jobs" + backup_job_);
      auto list = view ? list_volumes(masters_) : view.error();
      if (!list)
        return list.error();
      data_ = (*view)["backup"];
      read_volumes();
      if (!data_.is_null() && (describe_volumes(*list) || is_unplaced_))
        return {};
      std::this_thread::sleep_for(std::chrono::milliseconds{300});
    }
    return fail(errc::conflict,
                "the instance has no volumes yet; see `agora explain app "
                  + app_ + "`");
  }

  /// @returns whether the list has all of them.
  bool describe_volumes(const session::VolumeList& list) {
    volumes_ = volumes_of_instance(data_, list);
    wish_ = wish_of_instance(app_, data_, volumes_);
    return volumes_.volumes_size() >= std::ssize(wish_.volumes);
  }

  status check_app() {
    if (wish_.volumes.empty() && !flags_.to.empty())
      return fail(errc::invalid_config,
                  "--to: " + app_ + " has no local volume");
    if (auto found = call_.api.get("/agora/jobs" + job_);
        !found && code_of(found.error()) == errc::not_found)
      return fail(errc::conflict,
                  "give " + app_
                    + " a command that reads its dumps, in backup.restore");
    if (auto bad = check_loadable(app_, data_))
      return bad;
    if (flags_.all
        && std::ranges::any_of(wish_.volumes, &restore_target::has_data))
      return fail(
        errc::conflict,
        "only some of its volumes await their data; `agora volume restore "
          + app_ + "` replaces all of them");
    return {};
  }

  status fit(const volume::Backup& chosen) {
    auto plan
      = plan_restore({app_, flags_.from, chosen, flags_.all}, data_, volumes_);
    if (!plan)
      return plan.error();
    plan_ = std::move(*plan);
    wanted_ = plan_.wanted;
    for (const auto& text : plan_.warnings)
      warn(text);
    return {};
  }

  /// The leader counts data as missing only some seconds after its volume was
  /// first used, and once the agent has reported what it has.
  void await_missing_data() {
    constexpr int tries_limit = 50;
    for (int tries = 0; tries < tries_limit; ++tries) {
      auto planned
        = start_transfer(call_.tool, masters_, wanted_, flags_.to, true);
      if (!planned || planned->without_data_size() >= wanted_.volumes_size())
        return;
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
  }

  /// Once the run exists, the cluster finishes this without the tool.
  status restore() {
    using cluster::Transfer;
    if (flags_.all && !call_.app.dry_run && !wanted_.volumes().empty())
      await_missing_data();
    auto begun = wanted_.volumes().empty() || is_unplaced_
                   ? Transfer{}
                   : start_transfer(call_.tool, masters_, wanted_, flags_.to,
                                    call_.app.dry_run);
    if (!begun || call_.app.dry_run)
      return begun ? status{} : begun.error();
    // Only the leader is sure which volumes have no data.
    if (flags_.all && begun->without_data_size() < wanted_.volumes_size()) {
      static_cast<void>(cancel_transfer(masters_, begun->id()));
      return fail(errc::conflict, "it may have data; `agora volume restore "
                                    + app_ + "` replaces that");
    }
    std::cerr << "The restore goes on without this command. While the backup "
                 "is read, `agora job stop "
              << printable(job_) << "` cancels it.\n";
    return follow(*begun, start_run(call_, job_, plan_.parameters_for(*begun)));
  }

  status follow(const cluster::Transfer& begun, const result<json_value>& run) {
    const auto& transfer = begun.id();
    auto failure = run ? status{} : run.error();
    // If no task was launched, the master would wait for one for ten minutes.
    auto watch = [&] {
      if (auto flow
          = failure ? failure : call_.api.get(route_of_run(*run) + "/workflow");
          flow && (*flow)["state"].text() != "RUNNING"
          && (*flow)["state"].text() != "SUCCEEDED")
        failure = fail(errc::conflict, (*flow)["reason"].text());
      if (failure)
        static_cast<void>(cancel_transfer(masters_, transfer));
    };
    auto ended = transfer.empty()
                   ? cluster::Transfer{}
                   : await_restore(call_, masters_, transfer, watch);
    if (!ended)
      return ended.error();
    if (!ended->has_failure())
      if (auto done = await_run_end(call_, run); !done)
        return done.error();
    if (begun.has_proof() && !ended->has_proof())
      return fail(
        errc::conflict,
        app_ + " does not work on the restored data, and the old is gone");
    return tell_outcome(*ended, failure);
  }

  /// Names the data that is set aside, and the command that brings it back.
  /// @param cause Why the job has failed, if that is known.
  status tell_outcome(const cluster::Transfer& ended,
                      const status& cause) const {
    const auto& tenant = call_.tool.tenant;
    auto command = printable(
      "`agora " + (tenant.empty() ? "" : "--tenant " + tenant + " ")
      + "volume restore " + app_
      + (call_.app.instance.empty() ? "" : " --instance " + instance_)
      + " --undo --restore " + ended.id() + "`");
    if (!ended.has_failure()) {
      if (ended.without_data_size() < wanted_.volumes_size())
        std::cerr << "The replaced data is retained until it is purged: "
                  << command << " brings it back.\n";
      return {};
    }
    if (ended.launched())
      std::cerr << "What was written during the attempt is retained: "
                << command << " would bring that back.\n";
    if (ended.launched() && !is_dump_)
      std::cerr
        << "To restore files on which the app fails, scale it to 0 first.\n";
    return fail(errc::conflict, app_ + " stays as it was: "
                                  + (cause ? text_of(cause) : ended.failure()));
  }

  job_invocation& call_;
  const backup_flags& flags_;
  const std::string backup_job_;
  /// The key "backup" of that job.
  json_value data_;
  const std::string app_ = call_.app.id;
  const std::string instance_ = data_["instance"].text();
  const std::string job_
    = backup_jobs::id_of(app_, backup_jobs::restore, instance_);
  const bool is_dump_ = data_["isDump"].is_true();
  cluster_client masters_{call_.tool.masters, call_.tool.timeout};
  restore_wish wish_;
  volume::SetTransfer::Wanted wanted_;
  session::VolumeList volumes_;
  restore_plan plan_;
  /// A dry run has not created its lost volumes again.
  bool is_unplaced_ = false;
};

/// `restore --all`: a failure of one app does not keep the others down.
struct site_restore {
  const tool_settings& tool;
  backup_flags flags;
  json_array restored = {};
  tool_exit worst = tool_exit::ok;
  /// By role and name: why it may still wait. Empty once that is reported.
  std::map<std::pair<std::string, std::string>, std::string> doubts = {};
  /// By role and persistence id: the volumes that have got their data.
  std::set<std::pair<std::string, std::string>> filled = {};

  /// Just after a restore, a volume may still be listed as waiting: until its
  /// agent has reported the data, or its task runs.
  bool has_filled(const waiting_user& user) const {
    return !user.volumes.empty()
           && std::ranges::all_of(user.volumes, [&](const auto& id) {
                return filled.contains({user.role, id});
              });
  }

  void give_up(const waiting_user& user, const std::string& why) {
    worst
      = report(fail(errc::conflict, user.name() + " of role " + user.role
                                      + " still awaits its data: " + why
                                      + ". `agora volume forget " + user.name()
                                      + "` starts the lost volumes empty"));
    doubts[{user.role, user.name()}].clear();
  }

  /// The app with the newer backup may yet bring the volume back, which a dry
  /// run cannot see.
  void leave_to_other_app(const waiting_user& user, const std::string& why) {
    if (flags.app.dry_run)
      std::cerr << "warning: "
                << printable(user.name() + " is left out: " + why) << '\n';
    else
      doubts[{user.role, user.name()}] = why;
  }

  void restore(const waiting_user& user) {
    auto [doubt, is_new]
      = doubts.try_emplace({user.role, user.name()}, "no app backs it up");
    if (!is_new || user.app.empty())
      return;
    flags.app.id = flags.from = user.app;
    job_invocation call{tool, flags.app, flags.job, {tool, user.scheduler}};
    auto jobs = find_backup_jobs(call);
    // An app without backups may get a shared volume back with another app.
    if (!jobs) {
      doubt->second = text_of(jobs.error());
      return;
    }
    doubt->second = flags.app.dry_run ? "" : "its backups lack that volume";
    for (const auto& job : *jobs) {
      instance_restore instance{call, flags, job};
      auto chosen = instance.run();
      if (!chosen && code_of(chosen.error()) == errc::already_exists)
        leave_to_other_app(user, text_of(chosen.error()));
      else if (!chosen)
        give_up(user, text_of(chosen.error()));
      else if (chosen->has_id()) {
        restored.emplace_back(
          json_object{{"app", user.app},
                      {"role", user.role},
                      {"backup", *parse_json(to_json(*chosen))}});
        for (const auto& id : instance.volume_ids())
          filled.emplace(user.role, id);
      }
    }
  }
};

} // namespace

tool_exit restore_volumes(job_invocation& call, const backup_flags& flags,
                          const json_array& jobs) {
  if (jobs.size() > 1)
    return report(
      fail(errc::invalid_config,
           call.app.id + " has several instances; choose one with --instance"));
  instance_restore one{call, flags, jobs[0]};
  if (flags.undo)
    return one.undo();
  auto chosen = one.run();
  if (!chosen)
    return report(chosen.error());
  return call.tool.json() ? print_json(*chosen) : tool_exit::ok;
}

tool_exit restore_all(const tool_settings& tool, const backup_flags& flags) {
  status unanswered;
  site_restore site{tool, flags};
  auto unchecked = await_volume_checks(tool);
  for (const auto& user : find_waiting_users(tool, unanswered))
    site.restore(user);
  if (!unchecked.empty())
    unanswered = fail(errc::unreachable,
                      "the agents of these volumes have not said whether they "
                      "have the data: "
                        + join_words(unchecked, ", "));
  if (site.doubts.empty() && !unanswered && !tool.json())
    print_text("no app awaits its data\n");
  for (const auto& user : find_waiting_users(tool, unanswered))
    if (auto why = site.doubts[{user.role, user.name()}];
        !why.empty() && !site.has_filled(user))
      site.give_up(user, why);
  auto worst = unanswered ? report(unanswered) : site.worst;
  return tool.json() ? std::max(
           worst, print_json(json_object{{"restored", site.restored}}))
                     : worst;
}

} // namespace agora
