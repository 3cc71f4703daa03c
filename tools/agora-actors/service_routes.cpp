// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-actors/service_routes.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/actor_members.hpp"
#include "tools/agora-actors/service_view.hpp"

namespace agora::actors_operator {

namespace {

using namespace durable;

status check_service_id(const std::string& id) {
  auto is_valid = id.size() <= 100 && id == ascii_lower(id);
  for (const auto& part : split_words(id, "/"))
    is_valid = is_valid && is_token(part, "-", 63) && part.front() != '-'
               && part.back() != '-';
  return is_valid ? status{}
                  : fail(errc::invalid_argument,
                         "an id is a path such as /bank, of up to 100 "
                         "lower-case letters and digits with '-' between them");
}

/// Whether no further member has ever joined, as when none has found a machine.
bool is_alone(const watched_service& watched) {
  return std::ranges::all_of(watched.shards, [](const shard_sight& sight) {
    return sight.leader == 0 && sight.status["members"].items().size() == 1;
  });
}

class actors_scheduler : public scheduler {
public:
  explicit actors_scheduler(context& cluster) : cluster_(cluster) {
    // nop
  }

  std::vector<route> routes() override {
    return {{"GET", "/services", "list_actors",
             std::bind_front(&actors_scheduler::list, this)},
            {"PUT", "/services/+", "deploy_actors",
             std::bind_front(&actors_scheduler::deploy, this)},
            {"GET", "/services/+", "get_actors", with_service(show)},
            {"POST", "/restored/+", "restore_actors", with_service(restored)},
            {"DELETE", "/services/+", "destroy_actors",
             with_service(std::bind_front(&actors_scheduler::destroy, this))}};
  }

  status load(const std::string&, const std::string& value) override {
    auto stored = service::from_record(value);
    if (!stored)
      return stored.error();
    all_.emplace(stored->id, *stored);
    return {};
  }

  void start() override {
    wake();
  }

  void wake() override {
    for (auto& [id, watched] : all_) {
      const service_handler handler{cluster_, watched};
      handler.review();
      auto apps = handler.apps();
      for (uint32_t shard = 0; shard < apps.size(); ++shard) {
        cluster_.annotate(apps[shard].id, note_of(watched, shard));
        ask_members(watched, shard, apps[shard]);
      }
    }
    if (!all_.empty())
      cluster_.wake_at(cluster_.now() + std::chrono::seconds{1});
  }

  void owned_changed(const owned_report&) override {
    cluster_.wake_at(cluster_.now());
  }

  void task_ended(const task_report&, task_outcome) override {
    // It launches no tasks of its own.
  }

  std::vector<metric> metrics() const override {
    std::vector<metric> all;
    for (const auto& [id, watched] : all_)
      add_metrics(watched, all);
    return all;
  }

private:
  std::function<response(const request&)>
  with_service(std::function<response(const service_handler&)> handle) {
    return [this, handle = std::move(handle)](const request& asked) {
      auto found = all_.find('/' + asked.captures[0]);
      return found == all_.end() ? error_response(
               404, "There are no durable actors /" + asked.captures[0])
                                 : handle({cluster_, found->second});
    };
  }

  static response show(const service_handler& handler) {
    return json_response(200, view_of(handler));
  }

  static response restored(const service_handler& handler) {
    if (const auto& refusal = handler.watched.stored.refusal; !refusal.empty())
      return error_response(409, refusal);
    if (std::exchange(handler.watched.stored.awaits_restore, false))
      handler.save();
    return show(handler);
  }

  response list(const request&) {
    json_array services;
    for (auto& [id, watched] : all_)
      services.push_back(view_of({cluster_, watched}));
    return json_response(200, json_object{{"services", services}});
  }

  status check_room(const service& added) const {
    // Each shard is asked every second, and 256 requests may be open.
    constexpr size_t shards_limit = 80;
    size_t shards = added.shards();
    for (const auto& [id, watched] : all_)
      shards += watched.shards.size();
    if (shards > shards_limit)
      return fail(errc::conflict, "an operator has up to 80 shards");
    return check_service_id(added.id);
  }

  [[nodiscard]] bool is_being_destroyed(const service& added) const {
    auto is_taken = cluster_.find_owned(added.check_id()).has_value();
    for (uint32_t shard = 0; shard < added.shards(); ++shard)
      is_taken = is_taken || cluster_.find_owned(added.app_id(shard));
    return is_taken;
  }

  response deploy(const request& asked) {
    auto id = '/' + asked.captures[0];
    auto found = all_.find(id);
    auto is_new = found == all_.end();
    auto actors = is_new ? service{.id = id, .is_secure = !asked.user.empty()}
                         : found->second.stored;
    auto body = parse_json(asked.body);
    auto program = body ? program_of(*body) : body;
    auto wanted = program ? changed_settings(actors.wanted, *body) : program;
    if (!wanted)
      return error_response(400, text_of(wanted.error()));
    if ((*wanted)["members"].integer() < actors.members()
        && !is_alone(found->second))
      return error_response(
        400, "members: the others have votes, so their number cannot shrink");
    actors.wanted = std::move(*wanted);
    if (auto bad = is_new ? check_room(actors) : status{})
      return error_response(409, text_of(bad));
    if (is_new && is_being_destroyed(actors)) {
      auto refusal = error_response(503, id + " is still being destroyed");
      refusal.headers["Retry-After"] = "1";
      return refusal;
    }
    auto restores = (*body)["restore"].is_true();
    if (restores && !actors.logs.empty())
      return error_response(409, id
                                   + " has data; restore to another id, or "
                                     "destroy it first");
    // It may have a part of a backup, and must not serve that.
    if (!restores && actors.awaits_restore)
      return error_response(409, id
                                   + " awaits its restore; repeat that, or "
                                     "destroy it");
    actors.awaits_restore = restores;
    auto& watched = all_.try_emplace(id, actors).first->second;
    watched.stored = std::move(actors);
    const service_handler handler{cluster_, watched};
    handler.release(std::move(*program));
    handler.save();
    cluster_.wake_at(cluster_.now());
    return show(handler);
  }

  response destroy(const service_handler& handler) {
    auto actors = handler.watched.stored;
    for (uint32_t shard = 0; shard < actors.shards(); ++shard)
      require(cluster_.disown(actors.app_id(shard)));
    require(cluster_.disown(actors.check_id()));
    require(cluster_.erase("services" + actors.id));
    all_.erase(actors.id);
    return json_response(200, json_object{{"id", actors.id}});
  }

  /// Asks the leader, or all members while none is known.
  void ask_members(watched_service& watched, uint32_t shard,
                   const owned_report& app) {
    auto& sight = watched.shards[shard];
    if (sight.open_questions > 0)
      return;
    auto is_secure = watched.stored.is_secure;
    for (const auto& member : app.instances) {
      if (!member.number || member.address.empty()
          || (!is_secure && member.ports.size() < 3)
          || (!sight.status.is_null() && member.number != sight.leader))
        continue;
      auto port = is_secure ? actor_members::status_port : member.ports[2];
      auto url
        = "http://" + member.address + ':' + std::to_string(port) + "/status";
      if (!cluster_.send({.url = url, .timeout = std::chrono::seconds{2}},
                         std::bind_front(&actors_scheduler::take_status, this,
                                         watched.stored.id, shard,
                                         *member.number)))
        ++sight.open_questions;
    }
  }

  void take_status(const std::string& id, uint32_t shard, uint32_t number,
                   const result<response>& answer) {
    auto found = all_.find(id);
    if (found == all_.end() || shard >= found->second.shards.size()
        || found->second.shards[shard].open_questions == 0)
      return;
    auto& sight = found->second.shards[shard];
    --sight.open_questions;
    auto status = answer ? parse_json(answer->body) : answer.error();
    if (status
        && (*status)["leads_in"].integer()
             >= std::max<int64_t>(sight.status["leads_in"].integer(), 1)) {
      sight.status = std::move(*status);
      sight.leader = number;
      sight.seen_at = cluster_.now();
      service_handler{cluster_, found->second}.review();
    } else if (number == sight.leader && !sight.status.is_null()) {
      sight.status = {};
      cluster_.wake_at(cluster_.now());
    }
  }

  context& cluster_;
  std::map<std::string, watched_service> all_;
};

} // namespace

framework operator_framework() {
  return {actor_members::operator_name,
          "Runs services of durable actors; `agora actors` starts and uses it.",
          [](context& cluster) {
            return std::make_unique<actors_scheduler>(cluster);
          }};
}

} // namespace agora::actors_operator
