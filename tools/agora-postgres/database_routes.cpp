// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database_routes.hpp"

#include "restore_planner.hpp"

namespace postgres {

namespace {

/// The API, and the clock of all databases.
class postgres_operator : public scheduler {
public:
  postgres_operator(context& cluster, command_starter start)
    : cluster_(cluster),
      projects_(cluster, table_, replacements_, std::move(start)) {
    // nop
  }

  std::vector<route> routes() override {
    auto on_database = [this](auto handler) {
      return [this, handler](const request& asked) {
        auto id = "/" + asked.captures[0];
        auto members = table_.find(id);
        return members ? std::invoke(handler, this, *members, asked)
                       : error_response(404, "There is no database " + id);
      };
    };
    auto when_idle = [&](auto handler) {
      return [this, serve = on_database(handler)](const request& asked) {
        auto busy = replacements_.check_idle("/" + asked.captures[0]);
        return busy ? error_response(409, text_of(busy)) : serve(asked);
      };
    };
    using self = postgres_operator;
    std::vector<route> all{
      {"GET", "/databases", "list_databases",
       std::bind_front(&self::list, this)},
      {"GET", "/databases/+", "get_database", on_database(&self::show)},
      {"POST", "/backup/+", "back_up_database", when_idle(&self::back_up)},
      {"POST", "/switchover/+", "switch_database_over",
       when_idle(&self::switch_over)},
      {"POST", "/restart/+", "restart_database", when_idle(&self::restart)},
      {"POST", "/restore/+", "restore_database", when_idle(&self::restore)},
      {"POST", "/undo/+", "undo_replacement", on_database(&self::undo)},
      {"POST", "/import/+", "import_database",
       on_database(&self::begin_import)},
      {"POST", "/loaded/+", "finish_import", on_database(&self::end_import)},
      {"POST", "/cancel/+", "cancel_replacement", on_database(&self::cancel)},
      {"DELETE", "/databases/+", "delete_database",
       std::bind_front(&self::remove, this)},
      {"PUT", "/provide/+", "provide_database",
       std::bind_front(&project_handler::provide, &projects_)},
      {"DELETE", "/provide/+", "withdraw_database",
       std::bind_front(&project_handler::withdraw, &projects_)}};
    for (auto& shared : all)
      shared.is_for_projects = true;
    // With an image or a setting, a project could read the repository's keys.
    all.insert(
      all.end(),
      {{"PUT", "/databases/+", "create_database",
        std::bind_front(&self::create, this)},
       {"PATCH", "/databases/+", "change_database", when_idle(&self::change)},
       {"POST", "/undelete/+", "undelete_database", when_idle(&self::undelete)},
       {"POST", "/upgrade/+", "upgrade_database",
        on_database(&self::upgrade)}});
    // After a 503, Patroni gives its lock up at once. After a 500 it asks
    // again.
    for (const std::string method : {"GET", "PUT", "DELETE"})
      all.push_back({method, "/v1/+", "use_store",
                     std::bind_front(&self::serve_store, this, method), true,
                     500});
    return all;
  }

  status load(const std::string& key, const std::string& value) override {
    return key.starts_with("replacements/") ? replacements_.load(value)
                                            : table_.load(key, value);
  }

  void start() override {
    wake();
  }

  void wake() override {
    using namespace std::chrono_literals;
    // It is not called while the masters are away.
    auto was_away
      = now_of(cluster_) - std::exchange(woke_at_, now_of(cluster_)) > 2.5;
    for (const auto& [scope, members] : table_.all()) {
      if (was_away)
        members->store.grant_grace();
      prepare_restore(members);
      members->review();
    }
    replacements_.review();
    projects_.review();
    cluster_.wake_at(cluster_.now()
                     + (replacements_.pauses_writes() ? 200ms : 1000ms));
  }

  void task_ended(const task_report&, task_outcome) override {
    // The members are instances of an app.
  }

  [[nodiscard]] std::vector<metric> metrics() const override {
    std::vector<metric> all{
      {"agora_postgres_databases", "Databases that exist."},
      {"agora_postgres_problems", "Those that need attention."}};
    for (const auto& [id, members] : by_id())
      if (!members->db.is_deleted) {
        all[0].value += 1;
        all[1].value += members->problem().empty() ? 0 : 1;
        members->add_metrics(all);
      }
    return all;
  }

private:
  [[nodiscard]] std::map<std::string, handler_ptr> by_id() const {
    std::map<std::string, handler_ptr> databases;
    for (const auto& [scope, members] : table_.all())
      databases[members->db.id] = table_.find(members->db.id);
    return databases;
  }

  response serve_store(const std::string& method, const request& asked) {
    auto header = asked.headers.find("x-consul-token");
    auto token = header != asked.headers.end() ? header->second : "";
    auto scope = token.substr(0, token.find(':'));
    auto owner = table_.with_scope(scope);
    auto is_shown = [&](const std::string& secret) {
      return cluster_.is_secret(secret, token.substr(token.find(':') + 1));
    };
    if (!owner || std::ranges::none_of(owner->db.store_secrets(), is_shown))
      return error_response(403, "This is no database's credential");
    const auto& path = asked.captures[0];
    if (method == "PUT" && path == "session/create")
      return owner->store.create_session(asked);
    if (method == "PUT" && path.starts_with("session/renew/"))
      return owner->store.renew_session(path.substr(sizeof("session/renew")));
    auto prefix = "kv/service/" + scope + "/";
    if (!(path + "/").starts_with(prefix))
      return error_response(403, "This is not the database's own key");
    auto key = path.substr(std::min(prefix.size(), path.size()));
    if (method == "PUT" && key == "leader")
      return owner->take_lock(asked);
    return method == "GET"   ? owner->store.get(key, asked)
           : method == "PUT" ? owner->store.put(key, asked)
                             : owner->store.erase(key, asked);
  }

  [[nodiscard]] response list(const request& asked) const {
    json_array views;
    for (const auto& [id, members] : by_id())
      if (id.starts_with(asked.project + "/"))
        views.push_back(replacements_.view_of(*members));
    return json_response(
      200, json_object{{"databases", views}, {"edition", current_edition}});
  }

  response show(database_handler& members, const request&) const {
    return json_response(200, replacements_.view_of(members));
  }

  response create(const request& asked) {
    auto body = parse_json(asked.body);
    auto wanted = body ? patched({}, *body) : body;
    if (!wanted)
      return error_response(400, text_of(wanted.error()));
    return add({.id = "/" + asked.captures[0], .wanted = *wanted}, asked);
  }

  response add(database record, const request& asked) {
    constexpr size_t databases_limit = 1000;
    if (auto bad = check_new_id(record.id))
      return error_response(400, text_of(bad));
    if (auto deleted = table_.find(record.id)) {
      const auto& old = deleted->db;
      if (!old.is_deleted)
        return error_response(409, old.id + " exists already");
      // The new members would be an upgrade of the old ones.
      if (cluster_.find_owned(old.id) || cluster_.find_owned(old.trial_id()))
        return error_response(409, old.id + " is still being deleted");
      if (!asked.query.contains("replace") && old.has_begun)
        return error_response(
          409, old.id
                 + " was deleted, but `undelete` and `restore` still know it; "
                   "--replace gives that up");
      table_.discard(deleted);
    } else if (table_.all().size() >= databases_limit) {
      return error_response(409,
                            "There are 1,000 databases, with the deleted ones");
    }
    record.hides_secrets = true;
    if (record.wanted["allow"].is_null())
      record.wanted.set("allow", parent_group_of(record.id));
    return accepted(*table_.add(std::move(record)), "database_created");
  }

  response accepted(database_handler& members, const char* event) {
    require(cluster_.record(event, members.db.id));
    members.review();
    return json_response(202, replacements_.view_of(members));
  }

  response answer(const status& refusal, database_handler& members,
                  const char* event) {
    return refusal ? error_response(409, text_of(refusal))
                   : accepted(members, event);
  }

  response change(database_handler& members, const request& asked) {
    auto body = parse_json(asked.body);
    auto wanted = body ? patched(members.db.wanted, *body) : body;
    if (!wanted)
      return error_response(400, text_of(wanted.error()));
    if (members.db.is_deleted)
      return error_response(409, members.db.id + " is deleted");
    if (auto refusal = check_stays_rebuilt(members.db, *wanted))
      return error_response(409, text_of(refusal));
    members.db.wanted = *wanted;
    return accepted(members, "database_changed");
  }

  /// Deletes a database, or with ID-undo only its former members.
  response remove(const request& asked) {
    auto id = "/" + asked.captures[0];
    auto is_undo = !table_.find(id) && id.ends_with(undo_place);
    if (is_undo)
      id.erase(id.rfind(undo_place));
    else if (!asked.project.empty())
      return error_response(403, "A project's token deletes only an undo");
    auto members = table_.find(id);
    if (!members || (is_undo && !table_.at(id, undo_place)))
      return error_response(404, "There is no database /" + asked.captures[0]);
    if (auto busy = replacements_.check_idle(id))
      return error_response(409, text_of(busy));
    replacements_.forget(id);
    if (!is_undo)
      members->remove();
    return accepted(*members, is_undo ? "undo_deleted" : "database_deleted");
  }

  response back_up(database_handler& members, const request&) {
    if (!members.db.has_backup())
      return error_response(409, members.db.id
                                   + " has no repository; give it one with "
                                     "`agora-postgres update --backup`");
    if (members.db.is_deleted || !members.primary())
      return error_response(409, members.db.id + " has no primary");
    members.ask_for_backup();
    return accepted(members, "backup_requested");
  }

  response switch_over(database_handler& members, const request&) {
    return answer(members.switch_over(), members, "switchover_requested");
  }

  response restart(database_handler& members, const request&) {
    members.db.restarts += 1;
    return accepted(members, "database_restarted");
  }

  /// Empty members would wait for ever, so the client has restored the app.
  response undelete(database_handler& members, const request&) {
    if (members.db.is_deleted && cluster_.find_owned(members.db.id))
      return error_response(409, members.db.id + " is still being deleted");
    members.db.is_deleted = members.db.is_replaceable = false;
    members.set_stopped(false);
    return accepted(members, "database_undeleted");
  }

  response restore(database_handler& source, const request& asked) {
    auto body = parse_json(asked.body);
    if (!body || !body->is<json_object>())
      return error_response(400, "The body must be a JSON object");
    auto id = body->take("as").text();
    auto at = body->take("at");
    auto is_lost = body->take("lost").is_true();
    if (id.empty() && (!body->members().empty() || (at.is_null() && !is_lost)))
      return error_response(
        400, "A restore in place takes --at or --lost, and changes no key");
    if (id.empty() && at.is_null() && source.primary())
      return error_response(409, source.db.id
                                   + " has a primary, so it is not "
                                     "lost; give --at");
    if (!id.empty() && !asked.project.empty())
      return error_response(403, "A project's token restores only in place");
    if (id == source.db.id)
      return error_response(400, "A restore in place takes no --as");
    auto members = plan_restore(source, at, is_lost, now_of(cluster_));
    if (!members)
      return error_response(409, text_of(members.error()));
    if (id.empty())
      return answer(replacements_.begin("restore", source.db, *members), source,
                    "restore_requested");
    // The copy of production's data for staging is staging's.
    if (parent_group_of(id) != parent_group_of(source.db.id))
      members->wanted.take("allow");
    auto wanted = patched(members->wanted, *body);
    if (!wanted)
      return error_response(400, text_of(wanted.error()));
    members->id = id;
    members->wanted = std::move(*wanted);
    return add(std::move(*members), asked);
  }

  response undo(database_handler& members, const request&) {
    return answer(replacements_.begin_undo(members.db), members,
                  "undo_requested");
  }

  static response needs_rebuild(const database& db, const std::string& deed) {
    return error_response(409, "Its image cannot " + deed
                                 + "; first run `agora-postgres update " + db.id
                                 + " --rebuild`");
  }

  response begin_import(database_handler& members, const request&) {
    const auto& db = members.db;
    if (db.wanted["edition"].number() < current_edition)
      return needs_rebuild(db, "load a dump");
    return answer(
      replacements_.begin("import", db, {.id = db.id, .wanted = db.wanted}),
      members, "import_requested");
  }

  response end_import(database_handler& members, const request& asked) {
    auto body = parse_json(asked.body);
    auto* last = replacements_.of(members.db.id);
    return answer(body && last != nullptr
                    ? last->take_loaded((*body)["scope"].text())
                    : fail(errc::conflict, "No import waits for its dump"),
                  members, "import_loaded");
  }

  response upgrade(database_handler& members, const request& asked) {
    const auto& db = members.db;
    // The new members would not have the old superuser's password.
    if (!db.has_watchers())
      return needs_rebuild(db, "be upgraded");
    auto body = parse_json(asked.body);
    auto wanted = body ? patched(db.wanted, *body, true) : body;
    if (!wanted)
      return error_response(400, text_of(wanted.error()));
    return answer(
      replacements_.begin("upgrade", db, {.id = db.id, .wanted = *wanted}),
      members, "upgrade_requested");
  }

  response cancel(database_handler& members, const request&) {
    auto* last = replacements_.of(members.db.id);
    return answer(last != nullptr
                    ? last->cancel("it was cancelled")
                    : fail(errc::conflict, "No replacement is running"),
                  members, "replacement_cancelled");
  }

  void prepare_restore(const handler_ptr& members) const {
    if (!members->db.awaits_source
        || std::exchange(members->has_asked_source, true))
      return;
    auto go_on = [members] {
      members->db.awaits_source = false;
    };
    if (auto source = table_.with_scope(members->db.origin["scope"].text()))
      source->flush_archive(std::chrono::minutes{2}, go_on);
    else
      go_on();
  }

  context& cluster_;
  database_table table_{cluster_};
  replacement_table replacements_{cluster_, table_};
  project_handler projects_;
  moment woke_at_ = 0;
};

} // namespace

framework operator_framework(command_starter start) {
  return {"agora-postgres",
          "Keeps PostgreSQL databases with replicas and backups.",
          [start = std::move(start)](context& cluster) {
            return std::make_unique<postgres_operator>(cluster, start);
          }};
}

} // namespace postgres
