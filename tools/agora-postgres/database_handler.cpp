// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database_handler.hpp"

#include <algorithm>

namespace postgres {

namespace {

using namespace std::chrono_literals;

constexpr double day = 86'400;
/// An older answer of the primary proves nothing.
constexpr double sight_lifetime = 6;

std::string last_error_of(const result<command_result>& outcome) {
  if (!outcome)
    return text_of(outcome.error());
  auto at = outcome->errors.rfind("ERROR");
  auto text = outcome->errors.substr(at == std::string::npos ? 0 : at, 300);
  return "exit code " + std::to_string(outcome->exit_code) + ", "
         + text.substr(0, text.find('\n'));
}

} // namespace

void database_handler::save() {
  if (auto text = db.encode(); text != stored_)
    require(cluster_.store(stored_key(), stored_ = text));
}

owned_report database_handler::app() const {
  return cluster_.find_owned(db.app_id()).value_or(owned_report{db.app_id()});
}

std::optional<instance_report>
database_handler::instance_of(const std::string& member) const {
  for (const auto& instance : app().instances)
    if (member_of(instance) == member)
      return instance;
  return std::nullopt;
}

std::optional<instance_report> database_handler::primary() const {
  auto holder = instance_of(store.value_of("leader"));
  return holder && holder->is_available ? holder : std::nullopt;
}

bool database_handler::sees_primary() const {
  return now_of(cluster_) < seen_at_ + sight_lifetime;
}

bool database_handler::is_synchronous(const std::string& member) const {
  return store.json_of("sync")["sync_standby"].text() == member;
}

bool database_handler::is_streaming(const std::string& member) const {
  return sees_primary()
         && std::ranges::any_of(seen_["replication"].items(), [&](auto& one) {
              return one["application_name"].text() == member
                     && one["state"].text() == "streaming";
            });
}

size_t database_handler::streaming_count() const {
  return std::ranges::count_if(app().instances, [this](const auto& one) {
    return one.is_available && is_streaming(member_of(one));
  });
}

/// A backup's lock may name a member that is now a replica. It would promote
/// itself beside the primary, and the commits that it lacks would be lost.
void database_handler::review_generation() {
  auto before = std::exchange(db.generation, cluster_.generation());
  if (before < db.generation && db.has_begun) {
    store.clear({"initialize", "config", "history"});
    db.awaits_election = true;
    db.stale.clear();
  }
  db.awaits_election = db.awaits_election && store.value_of("leader").empty();
}

void database_handler::review() {
  review_generation();
  store.expire();
  if (db.is_deleted && !flushes_last_commits_) {
    require(cluster_.disown(db.id));
    require(cluster_.disown(db.trial_id()));
  }
  if (db.is_deleted || db.awaits_source)
    return save();
  if (db.is_stopped)
    return review_stopped();
  if (db.has_watchers()) {
    review_lock();
    review_disk();
  }
  auto leader = primary();
  if (leader)
    ask_primary(*leader);
  if (leader && sees_primary()) {
    db.has_begun = true;
    review_stale();
    review_members();
    if (db.has_backup())
      review_archive(*leader);
  } else {
    idle_since_.clear();
    streamed_at_.clear();
  }
  auto stopped
    = std::ranges::count_if(app().instances, [this](const auto& one) {
        return store.json_of("members/" + member_of(one))["state"].text()
               == "stopped";
      });
  if (!db.has_begun && std::cmp_equal(stopped, db.instances))
    store.cancel_initialization();
  review_count();
  if (db.place.empty())
    review_trial();
  // Patroni 3 leaves this key empty until a replica has caught up.
  auto limits_candidates = !store.json_of("sync")["leader"].text().empty();
  if (auto config = to_json(db.patroni_config(limits_candidates));
      config != to_json(store.json_of("config")))
    store.set("config", config);
  for (const auto* kind : {"password", "superuser", "replication", "store"})
    require(cluster_.generate_secret(db.secret(kind)));
  // While an earlier app of this id is being deleted, the next review repeats
  // it.
  static_cast<void>(cluster_.own_app(db.app()));
  db.has_new_secrets
    = db.has_watchers()
      && (db.has_new_secrets || app().is == verdict::succeeded);
  db.awaits_ready = db.awaits_ready && !is_ready();
  cluster_.annotate(db.app_id(),
                    {lines_of(view()["members"].items()), problem()});
  save();
}

void database_handler::review_stopped() {
  // The other keys have the members' former names, which others have by now.
  if (!db.moves_from.empty() && !cluster_.find_owned(db.moves_from)) {
    store.clear({"initialize", "config", "history", "sync", "status"});
    db.moves_from.clear();
  }
  static_cast<void>(cluster_.own_app(db.app()));
  cluster_.annotate(db.app_id(), {lines_of({}), ""});
  save();
}

void database_handler::set_stopped(bool stops) {
  if (std::exchange(db.is_stopped, stops) == stops)
    return;
  db.is_frozen = false;
  db.awaits_lock = !stops;
  // No key says which of these replicas had all commits when they stopped.
  db.awaits_election |= !stops && !db.is_synchronous();
  seen_at_ = watched_at_ = ask_at_ = watch_at_ = 0;
  idle_since_.clear();
  streamed_at_.clear();
  backup_task_.clear();
  report_failure_.clear();
}

status database_handler::move_to(const std::string& place) {
  auto moved = db;
  moved.place = place;
  moved.is_stopped = true;
  if (auto refusal = cluster_.move_app(db.app_id(), moved.app()))
    return refusal;
  require(cluster_.erase(stored_key()));
  set_stopped(true);
  db.moves_from = db.app_id();
  db.place = place;
  save();
  return {};
}

void database_handler::move_back() {
  // The kit refuses this while the move makes progress.
  if (!db.moves_from.empty())
    static_cast<void>(move_to(db.moves_from.substr(db.id.size())));
}

void database_handler::discard() {
  require(cluster_.disown(db.app_id()));
  require(cluster_.erase(stored_key()));
  store.clear();
}

void database_handler::ask_primary(const instance_report& leader) {
  if (now_of(cluster_) < ask_at_)
    return;
  ask_at_ = now_of(cluster_) + 2;
  static_cast<void>(cluster_.send(
    {.url = "http://" + leader.address + ":8008/primary", .timeout = 2s},
    [self = shared_from_this()](const result<response>& answer) {
      auto body
        = parse_json(answer && answer->status == 200 ? answer->body : "");
      // A member has the lock already while it still recovers.
      if (!body || (*body)["state"].text() != "running"
          || (*body)["role"].text() == "replica")
        return;
      self->seen_ = *body;
      self->seen_at_ = now_of(self->cluster_);
    }));
}

void database_handler::review_count() {
  auto wanted = static_cast<uint32_t>(db.wanted["instances"].number());
  auto replicates = db.is_synchronous();
  // Two members that stop at once may be the only ones with the last commits.
  auto top = "member" + std::to_string(db.instances - 1);
  auto has_successor
    = app().is == verdict::succeeded && streaming_count() + 1 == db.instances
      && (!replicates || !store.json_of("sync")["sync_standby"].text().empty());
  auto may_shrink
    = sees_primary() && app().instances.size() <= db.instances
      && (has_successor
          || (top != store.value_of("leader") && !is_synchronous(top)));
  if (wanted > db.instances || !db.has_begun)
    db.instances = wanted;
  else if (wanted < db.instances && may_shrink)
    --db.instances;
  // Otherwise a database that grows would take no writes until its first clone.
  db.is_strict = replicates && db.instances >= 3
                 && (db.is_strict || !db.has_begun || streaming_count() >= 2);
}

/// Only beside a healthy primary, which has all that a lost member had.
void database_handler::review_members() {
  auto now = now_of(cluster_);
  auto instances = app().instances;
  std::map<std::string, moment> idle;
  auto is_cloning = instances.size() < db.instances;
  for (const auto& one : instances) {
    auto member = member_of(one);
    if (member == store.value_of("leader") || is_synchronous(member)
        || is_streaming(member))
      continue;
    auto state = store.json_of("members/" + member)["state"].text();
    is_cloning = is_cloning || state == "creating replica";
    // One that runs on a silent agent would share its name with its successor.
    // One that fails in an upgrade has a bad setting, as its successor would.
    if (state.empty()
        || (state == "running" ? one.is_available : app().health == "waiting"))
      idle[one.key] = idle_since_.try_emplace(one.key, now).first->second;
  }
  idle_since_ = idle;
  for (const auto& one : instances)
    if (!is_cloning && idle.contains(one.key)
        && now - idle[one.key] >= db.wanted["replaceAfterSeconds"].number()) {
      require(cluster_.record("member_replaced", db.app_id() + ": "
                                                   + member_of(one) + " on "
                                                   + one.host));
      require(cluster_.replace_instance(db.app_id(), one));
      // The others wait for as long again, so they go one at a time.
      return idle_since_.clear();
    }
}

/// @param done Gets the failure, or an empty text.
void database_handler::run_on(
  const instance_report& leader, instance_command what,
  const std::function<void(const std::string&)>& done) {
  what.words.insert(what.words.begin(), "agora-member");
  auto refusal = cluster_.run(
    leader, std::move(what),
    [self = shared_from_this(), done](const result<command_result>& outcome) {
      auto report
        = parse_json(outcome && outcome->exit_code == 0 ? outcome->output : "");
      if (report) {
        self->backups_ = report->take("backups");
        // A new primary has not archived yet.
        auto last = std::max((*report)["archivedAt"].number(),
                             self->db.archive["archivedAt"].number());
        self->db.archive = report->set("archivedAt", last);
      }
      done(report ? "" : last_error_of(outcome));
    });
  if (refusal)
    done(text_of(refusal));
}

void database_handler::run_on_primary(
  instance_command what, const std::function<void(result<std::string>)>& done) {
  // NOLINTNEXTLINE(*.NewDeleteLeaks): it misreads a captured std::function.
  auto take = [done](const result<command_result>& outcome) {
    if (outcome && outcome->exit_code == 0)
      done(outcome->output);
    else
      done(fail(errc::io_failed, last_error_of(outcome)));
  };
  auto leader = primary();
  if (auto refusal = leader ? cluster_.run(*leader, std::move(what), take)
                            : fail(errc::conflict, "they have no primary"))
    done(refusal);
}

void database_handler::flush_archive(std::chrono::seconds timeout,
                                     const std::function<void()>& done) {
  auto leader = primary();
  if (!leader)
    return done();
  run_on(*leader, {{"flush"}, timeout}, [done](const std::string&) {
    done();
  });
}

void database_handler::remove() {
  // Otherwise a restore to just before now would be refused as too late.
  if (std::exchange(db.is_deleted, true) || !db.has_backup())
    return;
  flushes_last_commits_ = true;
  flush_archive(20s, [this] {
    flushes_last_commits_ = false;
  });
}

void database_handler::ask_for_backup() {
  db.backup_asked_at = now_of(cluster_);
  backup_at_ = 0;
  backup_failure_.clear();
}

void database_handler::review_archive(const instance_report& leader) {
  auto now = now_of(cluster_);
  auto timeline = seen_["timeline"].number();
  // A lost primary may have taken WAL with it that it had not archived.
  auto is_due = timeline != db.saved_timeline || db.backup_asked_at > 0
                || now > db.archive["lastBackup"].number() + day;
  // The command of a lost primary may not end for hours.
  if (is_due && backup_task_ != leader.task && now >= backup_at_
      && app().health != "deploying") {
    backup_task_ = leader.task;
    run_on(
      leader, {{"backup", to_json(db.wanted["keepDays"])}, 24h},
      [this, now, timeline, task = leader.task](const std::string& failure) {
        if (task != backup_task_)
          return;
        backup_task_.clear();
        // A planned change of the primary also ends a backup, once.
        auto is_repeated
          = std::exchange(failed_task_, failure.empty() ? "" : task) == task;
        backup_failure_ = is_repeated ? failure : "";
        backup_at_ = now_of(cluster_)
                     + (failure.empty() ? 0
                        : is_repeated   ? 60
                                        : 10);
        if (!failure.empty())
          return;
        db.saved_timeline = timeline;
        if (db.backup_asked_at <= now)
          db.backup_asked_at = 0;
      });
  }
  if (now >= report_at_ && db.saved_timeline > 0) {
    report_at_ = now + 60;
    run_on(leader, {{"report"}, 50s}, [this](const std::string& failure) {
      report_failure_ = failure;
    });
  }
}

void database_handler::review_trial() {
  auto backup = db.archive["lastBackup"].number();
  auto job = cluster_.find_owned(db.trial_id());
  if (job && job->is == verdict::succeeded && db.tried_at < db.trial_of)
    db.tried_at = std::max(now_of(cluster_), db.trial_of);
  // Weekly, and after a failure with each new backup.
  if (backup > db.trial_of + 7 * day || (job && job->is == verdict::failed))
    db.trial_of = backup;
  if (db.trial_of > 0)
    static_cast<void>(cluster_.own_job(db.trial_job()));
}

} // namespace postgres
