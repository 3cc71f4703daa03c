// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "replacement.hpp"

#include <algorithm>

namespace postgres {

namespace {

using namespace std::chrono_literals;

constexpr double filling_seconds = 86'400;
/// Members have two minutes to stop.
constexpr double moving_seconds = 300;
constexpr double sighting_seconds = 20;
constexpr double starting_seconds = 180;
constexpr double returning_seconds = 900;
constexpr size_t earlier_limit = 20;

std::vector<std::string> steps_of(const std::string& kind) {
  return words_in(std::string{"preparing "}
                  + (kind == "upgrade"  ? "flushing copying checking"
                     : kind == "import" ? "loading checking flushing"
                                        : "checking flushing")
                  + " clearing parking moving starting opening done");
}

/// Gives `app` its present password, waits until all replicas have everything,
/// and prints the timeline. It takes only psql, which every image has.
constexpr const char* settle_script = R"(: "${APP_PASSWORD:?}"
exec "$0" -XqAt -h /tmp -U postgres \
  -v ON_ERROR_STOP=1 -v replicas="$1" <<'END'
set search_path = pg_catalog;
set log_statement = none;
set log_min_duration_statement = -1;
set log_min_error_statement = panic;
set password_encryption = 'scram-sha-256';
set statement_timeout = 0;
set agora.replicas = :replicas;
\set password `printf %s "$APP_PASSWORD"`
alter role app password :'password';
do $$ declare target pg_lsn := pg_current_wal_lsn(); begin
  while (select count(*) from pg_stat_replication where flush_lsn >= target)
      < current_setting('agora.replicas')::int loop
    perform pg_sleep(0.1), pg_stat_clear_snapshot();
  end loop;
end $$;
select left(pg_walfile_name(pg_current_wal_lsn()), 8);
END
)";

} // namespace

json_value replacement_record::encode() const {
  return json_object{{"id", id},
                     {"kind", kind},
                     {"step", step},
                     {"oldScope", old_scope},
                     {"newScope", new_scope},
                     {"beganAt", began_at},
                     {"pausedAt", paused_at},
                     {"pauseSeconds", pause_seconds},
                     {"failure", failure}};
}

replacement_record replacement_record::decode(const json_value& stored) {
  return {stored["id"].text(),         stored["kind"].text(),
          stored["step"].text(),       stored["oldScope"].text(),
          stored["newScope"].text(),   stored["beganAt"].number(),
          stored["pausedAt"].number(), stored["pauseSeconds"].number(),
          stored["failure"].text()};
}

/// With both sets, since a crash must not leave a step without its effects.
void replacement::save() {
  if (auto text = to_json(record.encode()); text != stored_)
    require(cluster_.store("replacements" + record.id, stored_ = text));
  for (const auto& scope : {record.old_scope, record.new_scope})
    if (auto members = table_.with_scope(scope)) {
      members->replacement_line
        = is_open() ? "A replacement is running: " + message() + "." : "";
      members->save();
    }
}

void replacement::go_to(const std::string& step) {
  record.step = step;
  step_at_ = now_of(cluster_);
  is_running_ = false;
  save();
}

void replacement::go_on() {
  auto steps = steps_of(record.kind);
  go_to(*(std::ranges::find(steps, record.step) + 1));
}

void replacement::give_up(const std::string& why) {
  record.failure = why;
  // In this transaction, so that none of them gets the lock afterwards.
  table_.with_scope(record.new_scope)->set_stopped(true);
  go_to("returning");
}

status replacement::cancel(const std::string& why) {
  auto next = table_.with_scope(record.new_scope);
  if (!is_open() || record.step == "opening"
      || (record.step == "starting" && !next->db.awaits_lock))
    return fail(errc::conflict,
                "No replacement of " + record.id
                  + " can be cancelled; `restore --undo` takes the last back");
  if (record.step != "returning")
    give_up(why);
  return {};
}

status replacement::take_loaded(const std::string& scope) {
  if (scope != record.new_scope || !record.failure.empty()
      || record.step == "preparing")
    return fail(errc::conflict,
                "That import does not wait for its dump"
                  + (record.failure.empty() ? "" : ": " + record.failure));
  if (record.step == "loading")
    go_on();
  return {};
}

std::function<void(result<std::string>)>
replacement::ending_step(const std::string& what) {
  is_running_ = true;
  return [this, self = shared_from_this(), what,
          step = record.step](const result<std::string>& output) {
    if (record.step != step)
      return;
    if (output)
      go_on();
    else
      give_up(what + ": " + text_of(output.error()));
    review();
  };
}

void replacement::review() {
  if (!is_open())
    return;
  if (step_at_ == 0) {
    step_at_ = now_of(cluster_);
    // It has ended with the last operator, and nobody knows how far it came.
    if (record.step == "copying")
      give_up("the operator was replaced during the copy");
  }
  // A step that has nothing to wait for must not prolong the pause.
  for (std::string last; is_open() && last != record.step;) {
    last = record.step;
    auto old = table_.with_scope(record.old_scope);
    auto next = table_.with_scope(record.new_scope);
    if (record.step == "returning")
      give_name_back(old, next);
    else
      take_step(*old, *next);
  }
  save();
}

void replacement::take_step(database_handler& old, database_handler& next) {
  const auto step = record.step;
  auto waited = now_of(cluster_) - step_at_;
  if (waited > filling_seconds && old.db.place.empty())
    return give_up("after a day, " + message());
  if (waited > moving_seconds && (step == "parking" || step == "moving"))
    return give_up("after five minutes, " + message());
  for (const auto* members : {&old, &next})
    if (!members->db.moves_from.empty() && members->app().is == verdict::failed)
      return give_up(members->app().message);
  // A new operator has yet to learn which members are available.
  if (waited < sighting_seconds
      && ((step == "checking" && !next.primary())
          || (step == "flushing" && !old.primary())))
    return;
  if (step == "preparing") {
    prepare(next);
  } else if (step == "flushing" && !is_running_) {
    // A later restore to just before now needs that WAL, but this one does not.
    auto end = std::bind_front(ending_step(""), std::string{});
    old.db.has_backup() ? old.flush_archive(20s, end) : end();
  } else if (step == "copying" && !is_running_) {
    copy(old, next);
  } else if (step == "checking" && !is_running_) {
    check(next);
  } else if (step == "clearing") {
    park(old, next);
  } else if (step == "parking" && old.db.moves_from.empty()) {
    if (auto refusal = next.move_to(""))
      return give_up(text_of(refusal));
    go_on();
  } else if (step == "moving" && next.db.moves_from.empty()) {
    next.set_stopped(false);
    go_on();
  } else if (step == "starting") {
    start(old, next);
  } else if (step == "opening"
             && (next.write_problem().empty() || waited > starting_seconds)) {
    end_pause();
    require(
      cluster_.record("database_replaced", record.id + ": " + record.kind));
    go_on();
  }
}

void replacement::prepare(database_handler& next) {
  if (!next.db.moves_from.empty())
    return;
  next.set_stopped(false);
  auto shown = next.view();
  if (shown["state"].text() == "failed")
    give_up("the new members fail: " + shown["message"].text());
  else if (next.is_ready())
    go_on();
}

/// Without the lock, the primary restarts as a replica. It has every commit
/// that was acknowledged, and no setting of a client lets it take another.
void replacement::copy(database_handler& old, database_handler& next) {
  auto source = old.primary();
  if (!source || !old.write_problem().empty())
    return give_up("the database has no primary that works");
  old.db.is_frozen = true;
  old.store.end_lock();
  record.paused_at = now_of(cluster_);
  next.run_on_primary({{"agora-member", "copy",
                        std::to_string(source->number.value_or(0)) + "."
                          + network_name(record.id)},
                       24h},
                      ending_step("the copy has failed"));
}

void replacement::check(database_handler& next) {
  auto is_filled = record.kind == "import" || record.kind == "upgrade";
  next.run_on_primary(
    {{"sh", "-c", settle_script, programs_of(next.db.wanted) + "psql",
      std::to_string(next.db.instances - 1)},
     10min},
    [is_filled, end = ending_step("the new members fail their check")](
      const result<std::string>& timeline) {
      // A replica may have taken over without the last of the data.
      end(timeline && is_filled && !timeline->starts_with("00000001")
            ? fail(errc::conflict, "they have had a failover")
            : timeline);
    });
}

void replacement::park(database_handler& old, database_handler& next) {
  if (auto former = table_.at(record.id, undo_place))
    table_.discard(former);
  if (cluster_.find_owned(record.id + undo_place))
    return;
  if (auto refusal = old.move_to(undo_place))
    return give_up(text_of(refusal));
  if (record.paused_at == 0)
    record.paused_at = now_of(cluster_);
  next.set_stopped(true);
  go_on();
}

void replacement::start(const database_handler& old, database_handler& next) {
  if (next.db.awaits_lock) {
    if (now_of(cluster_) > step_at_ + starting_seconds)
      give_up("no new member has become the primary under the database's name");
    return;
  }
  auto& earlier = next.db.earlier = old.db.earlier;
  earlier.emplace_back(json_object{{"scope", old.db.scope},
                                   {"since", old.db.serves_since},
                                   {"wanted", old.db.wanted},
                                   {"archive", old.db.archive}});
  if (earlier.size() > earlier_limit)
    earlier.erase(earlier.begin());
  next.db.serves_since = step_at_;
  go_on();
}

void replacement::end_pause() {
  if (record.paused_at > 0)
    record.pause_seconds = now_of(cluster_) - record.paused_at;
}

bool replacement::is_stuck() const {
  return record.step == "returning" && step_at_ > 0
         && now_of(cluster_) > step_at_ + returning_seconds;
}

/// A move that makes progress cannot be interrupted, so it is awaited first.
void replacement::give_name_back(const handler_ptr& old,
                                 const handler_ptr& next) {
  if (old->db.place == undo_place && !old->db.moves_from.empty())
    old->move_back();
  if (next
      && (next->db.place.empty()
          || next->db.moves_from == record.id + undo_place))
    next->move_back();
  if (!old->db.moves_from.empty())
    return;
  if (old->db.place.empty()) {
    old->set_stopped(false);
    old->db.is_frozen = false;
  }
  if (next && !next->db.moves_from.empty())
    return;
  // The members of an undo must stay, so that it can be tried again.
  if (next && record.kind != "undo")
    return table_.discard(next);
  // A move is refused while its new id is taken, and the next review repeats
  // it.
  if (next && next->db.place.empty())
    return static_cast<void>(next->move_to(next_place));
  if (!old->db.place.empty())
    return static_cast<void>(old->move_to(""));
  if (next && next->db.place != undo_place)
    return static_cast<void>(next->move_to(undo_place));
  if (cluster_.find_owned(record.id + next_place)
      || (record.paused_at > 0 && !old->write_problem().empty()
          && now_of(cluster_) < step_at_ + starting_seconds))
    return;
  end_pause();
  require(
    cluster_.record("replacement_failed", record.id + ": " + record.kind));
  go_to("failed");
}

std::string replacement::message() const {
  static const std::map<std::string, const char*> texts{
    {"preparing", "its new members are starting"},
    {"loading", "its new members wait for the dump"},
    {"flushing", "its last commits are being archived"},
    {"copying", "it takes no connections while its data is copied"},
    {"checking", "its new members are being checked"},
    {"clearing", "the members of an earlier undo are being deleted"},
    {"parking", "its old members are stopping"},
    {"moving", "its new members are taking its name"},
    {"starting", "its new members are electing a primary"},
    {"opening", "its new primary is about to take writes"},
    {"returning", "its old members stay"}};
  if (!is_open())
    return record.failure;
  std::string detail = record.failure;
  for (const auto& scope : {record.old_scope, record.new_scope})
    if (auto members = table_.with_scope(scope); !members)
      continue;
    else if (!members->db.moves_from.empty()
             && members->app().is == verdict::failed)
      detail = members->app().message;
    else if (record.step == "preparing" && scope == record.new_scope)
      detail = members->view()["message"].text();
  return (is_stuck() ? "it has failed, and cannot return to its former state"
                     : texts.at(record.step))
         + (detail.empty() ? "" : ": " + detail);
}

} // namespace postgres
