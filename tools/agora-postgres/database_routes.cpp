// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database_routes.hpp"

#include "database_handler.hpp"

namespace postgres {

namespace {

using handler_ptr = std::shared_ptr<database_handler>;

/// The API, and the clock of all databases.
class postgres_operator : public scheduler {
public:
  explicit postgres_operator(context& cluster) : cluster_(cluster) {
    // nop
  }

  std::vector<route> routes() override {
    auto on_database = [this](auto handler) {
      return [this, handler](const request& asked) {
        auto found = all_.find("/" + asked.captures[0]);
        return found != all_.end()
                 ? std::invoke(handler, this, *found->second, asked)
                 : error_response(404,
                                  "There is no database /" + asked.captures[0]);
      };
    };
    using self = postgres_operator;
    std::vector<route> all{
      {"GET", "/databases", "list_databases",
       std::bind_front(&self::list, this)},
      {"GET", "/databases/+", "get_database", on_database(&self::show)},
      {"PUT", "/databases/+", "create_database",
       std::bind_front(&self::create, this)},
      {"PATCH", "/databases/+", "change_database", on_database(&self::change)},
      {"DELETE", "/databases/+", "delete_database", on_database(&self::remove)},
      {"POST", "/undelete/+", "undelete_database",
       on_database(&self::undelete)},
      {"POST", "/backup/+", "back_up_database", on_database(&self::back_up)},
      {"POST", "/switchover/+", "switch_database_over",
       on_database(&self::switch_over)},
      {"POST", "/restore/+", "restore_database", on_database(&self::restore)}};
    // After a 503, Patroni gives its lock up at once. After a 500 it asks
    // again.
    for (const std::string method : {"GET", "PUT", "DELETE"})
      all.push_back({method, "/v1/+", "use_store",
                     std::bind_front(&self::serve_store, this, method), true,
                     500});
    return all;
  }

  status load(const std::string& key, const std::string& value) override {
    if (key.starts_with("databases/")) {
      auto record = database::decode(value);
      if (record)
        all_[record->id]
          = std::make_shared<database_handler>(cluster_, *record);
      return record ? status{} : record.error();
    }
    auto scope_end = key.find('/', sizeof("store"));
    auto owner
      = with_scope(key.substr(sizeof("store"), scope_end - sizeof("store")));
    return owner ? owner->store.load(key.substr(scope_end + 1), value)
                 : fail(errc::store_corrupt, "it belongs to no database");
  }

  void start() override {
    wake();
  }

  void wake() override {
    // It is not called while the masters are away.
    auto was_away
      = now_of(cluster_) - std::exchange(woke_at_, now_of(cluster_)) > 2.5;
    for (const auto& [id, one] : all_) {
      if (was_away)
        one->store.grant_grace();
      prepare_restore(one);
      one->review();
    }
    cluster_.wake_at(cluster_.now() + std::chrono::seconds{1});
  }

  void task_ended(const task_report&, task_outcome) override {
    // The members are instances of an app.
  }

  std::vector<metric> metrics() const override {
    std::vector<metric> all{
      {"agora_postgres_databases", "Databases that exist."},
      {"agora_postgres_problems", "Those that need attention."}};
    for (const auto& [id, handler] : all_)
      if (!handler->db.is_deleted) {
        all[0].value += 1;
        all[1].value += handler->problem().empty() ? 0 : 1;
        handler->add_metrics(all);
      }
    return all;
  }

private:
  [[nodiscard]] handler_ptr with_scope(const std::string& scope) const {
    for (const auto& [id, one] : all_)
      if (one->db.scope == scope)
        return one;
    return nullptr;
  }

  response serve_store(const std::string& method, const request& asked) {
    auto header = asked.headers.find("x-consul-token");
    auto token = header != asked.headers.end() ? header->second : "";
    auto scope = token.substr(0, token.find(':'));
    auto owner = with_scope(scope);
    if (!owner
        || !cluster_.is_secret(owner->db.secret("store"),
                               token.substr(token.find(':') + 1)))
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
    if (method == "PUT" && key == "leader" && !owner->may_take_lock(asked.body))
      return json_response(200, false);
    return method == "GET"   ? owner->store.get(key, asked)
           : method == "PUT" ? owner->store.put(key, asked)
                             : owner->store.erase(key, asked);
  }

  response list(const request&) const {
    json_array views;
    for (const auto& [id, one] : all_)
      views.push_back(one->view());
    return json_response(
      200, json_object{{"databases", views}, {"edition", current_edition}});
  }

  response show(database_handler& one, const request&) const {
    return json_response(200, one.view());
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
    if (auto bad = check_id(record.id))
      return error_response(400, text_of(bad));
    if (auto found = all_.find(record.id); found != all_.end()) {
      const auto& old = found->second->db;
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
      found->second->store.clear();
    } else if (all_.size() >= databases_limit) {
      return error_response(409,
                            "There are 1,000 databases, with the deleted ones");
    }
    record.scope = record.id.substr(1) + "-"
                   + std::to_string(cluster_.now().time_since_epoch().count());
    std::ranges::replace(record.scope, '/', '_');
    auto& made = all_[record.id];
    made = std::make_shared<database_handler>(cluster_, std::move(record));
    return accepted(*made, "database_created");
  }

  response accepted(database_handler& one, const char* event) {
    require(cluster_.record(event, one.db.id));
    one.review();
    return json_response(202, one.view());
  }

  response change(database_handler& one, const request& asked) {
    auto body = parse_json(asked.body);
    auto wanted = body ? patched(one.db.wanted, *body) : body;
    if (!wanted)
      return error_response(400, text_of(wanted.error()));
    if (one.db.is_deleted)
      return error_response(409, one.db.id + " is deleted");
    one.db.wanted = *wanted;
    return accepted(one, "database_changed");
  }

  response remove(database_handler& one, const request&) {
    one.remove();
    return accepted(one, "database_deleted");
  }

  response back_up(database_handler& handler, const request&) {
    if (!handler.db.has_backup())
      return error_response(409, handler.db.id
                                   + " has no repository; give it one with "
                                     "`agora-postgres update --backup`");
    if (handler.db.is_deleted || !handler.primary())
      return error_response(409, handler.db.id + " has no primary");
    handler.ask_for_backup();
    return accepted(handler, "backup_requested");
  }

  response switch_over(database_handler& handler, const request&) {
    auto refusal = handler.switch_over();
    return refusal ? error_response(409, text_of(refusal))
                   : accepted(handler, "switchover_requested");
  }

  /// Empty members would wait for ever, so the client has restored the app.
  response undelete(database_handler& one, const request&) {
    if (one.db.is_deleted && cluster_.find_owned(one.db.id))
      return error_response(409, one.db.id + " is still being deleted");
    one.db.is_deleted = false;
    return accepted(one, "database_undeleted");
  }

  response restore(database_handler& source, const request& asked) {
    auto body = parse_json(asked.body);
    if (!body || !body->is<json_object>())
      return error_response(400, "The body must be a JSON object");
    auto id = body->take("as").text();
    auto at = body->take("at");
    auto is_lost = body->take("lost").is_true() || source.db.is_deleted;
    auto wanted = patched(source.db.wanted, *body);
    if (!wanted || id == source.db.id)
      return error_response(400, wanted ? "A restore needs a new id"
                                        : text_of(wanted.error()));
    auto first = source.db.archive["firstBackup"].number();
    if (first == 0)
      return error_response(409, source.db.id + " has no backup");
    auto is_alive = !source.db.is_deleted && source.primary();
    if (at.is_null() && !is_alive && !is_lost)
      return error_response(
        409,
        source.db.id
          + " has no primary now, so its archive may lack the last commits; "
            "try again, or give --lost or --at");
    // Without a target, a broken archive would silently give older rows.
    if (at.is_null() && is_alive)
      at = std::max(now_of(cluster_), first);
    auto last = is_alive ? std::max(now_of(cluster_), first)
                         : source.db.archive["archivedAt"].number();
    if (!at.is_null() && !(at.number() >= first && at.number() <= last))
      return error_response(409, "The archive of " + source.db.id
                                   + " reaches from " + time_text(first)
                                   + " to " + time_text(last));
    return add({.id = id,
                .wanted = *wanted,
                .origin = json_object{{"scope", source.db.scope},
                                      {"at", at},
                                      {"mayEnd", !is_alive}},
                .awaits_source = is_alive},
               asked);
  }

  void prepare_restore(const handler_ptr& one) const {
    if (!one->db.awaits_source || std::exchange(one->has_asked_source, true))
      return;
    auto go_on = [one] {
      one->db.awaits_source = false;
    };
    if (auto source = with_scope(one->db.origin["scope"].text()))
      source->flush_archive(std::chrono::minutes{2}, go_on);
    else
      go_on();
  }

  context& cluster_;
  std::map<std::string, handler_ptr> all_;
  moment woke_at_ = 0;
};

} // namespace

framework operator_framework() {
  return {"agora-postgres",
          "Keeps PostgreSQL databases with replicas and backups.",
          [](context& cluster) {
            return std::make_unique<postgres_operator>(cluster);
          }};
}

} // namespace postgres
