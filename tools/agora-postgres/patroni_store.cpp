// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "patroni_store.hpp"

#include "runtime/json/base64.hpp"

#include <cmath>
#include <regex>

namespace postgres {

namespace {

/// A database's credential must not let it fill the operator's state.
constexpr size_t entries_limit = 64;

std::string parameter(const request& asked, const char* name) {
  auto found = asked.query.find(name);
  return found != asked.query.end() ? found->second : "";
}

double number_in(const std::string& text) {
  return std::strtod(text.c_str(), nullptr);
}

bool names_other_leader(const std::string& body, const std::string& holder) {
  auto state = parse_json(body);
  return state && !(*state)["leader"].is_null()
         && (*state)["leader"].text() != holder;
}

} // namespace

status patroni_store::load(const std::string& key, const std::string& value) {
  auto record = parse_json(value);
  if (!record)
    return record.error();
  auto name = key.substr(key.find('/') + 1);
  if (key.starts_with("sessions/")) {
    auto lifetime = (*record)["lifetime"].number();
    // Another machine's clock may have been ahead.
    sessions_[name] = {lifetime, std::min((*record)["endsAt"].number(),
                                          now_of(*cluster_) + lifetime)};
    last_index_ = std::max(last_index_, number_in(name));
    return {};
  }
  entries_[name] = {(*record)["value"].text(), (*record)["index"].number(),
                    (*record)["session"].text()};
  last_index_ = std::max(last_index_, entries_[name].index);
  return {};
}

/// By the clock, so that a successor does not repeat that of a deleted key.
double patroni_store::next_index() {
  return last_index_
         = std::max(last_index_ + 1, std::floor(now_of(*cluster_) * 1000));
}

std::string patroni_store::value_of(const std::string& key) const {
  auto found = entries_.find(key);
  return found != entries_.end() ? found->second.value : "";
}

json_value patroni_store::json_of(const std::string& key) const {
  auto parsed = parse_json(value_of(key));
  return parsed ? *parsed : json_value{};
}

void patroni_store::set(const std::string& key, const std::string& value,
                        const std::string& session) {
  const auto& one = entries_[key] = {value, next_index(), session};
  require(cluster_->store(stored_key("keys/" + key),
                          to_json(json_object{{"value", value},
                                              {"index", one.index},
                                              {"session", session}})));
}

// The caller's key may be the one that is erased.
// NOLINTNEXTLINE(performance-unnecessary-value-param)
void patroni_store::remove(std::string key) {
  if (entries_.erase(key) > 0)
    require(cluster_->erase(stored_key("keys/" + key)));
}

void patroni_store::cancel_initialization() {
  // The member reports its state a moment after its claim.
  constexpr double grace_seconds = 10;
  if (auto claim = entries_.find("initialize");
      claim != entries_.end() && claim->second.value.empty()
      && now_of(*cluster_) > claim->second.index / 1000 + grace_seconds)
    remove("initialize");
}

void patroni_store::clear(const std::set<std::string>& spared) {
  for (const auto& one : std::map{entries_})
    if (!spared.contains(one.first))
      remove(one.first);
  for (const auto& one : std::exchange(sessions_, {}))
    require(cluster_->erase(stored_key("sessions/" + one.first)));
}

response patroni_store::get(const std::string& key,
                            const request& asked) const {
  json_array found;
  double index = 1;
  for (const auto& [name, one] : entries_) {
    if (asked.query.contains("recurse") ? !name.starts_with(key) : name != key)
      continue;
    json_value view = json_object{{"Key", "service/" + scope_ + "/" + name},
                                  {"Value", to_base64(one.value)},
                                  {"ModifyIndex", one.index}};
    found.push_back(one.session.empty() ? view
                                        : view.set("Session", one.session));
    index = std::max(index, one.index);
  }
  auto answer = json_response(found.empty() ? 404 : 200, found);
  answer.headers["X-Consul-Index"] = to_json(index);
  // Replicas watch the leader's key, and take over as soon as it is gone.
  if (number_in(parameter(asked, "index")) == index) {
    answer.awaits_key = stored_key("keys/" + key);
    answer.waits_for = std::chrono::milliseconds{std::lround(
      1000 * std::fmin(std::fmax(number_in(parameter(asked, "wait")), 0), 60))};
  }
  return answer;
}

bool patroni_store::passes_cas(const std::string& key,
                               const request& asked) const {
  auto found = entries_.find(key);
  return !asked.query.contains("cas")
         || number_in(parameter(asked, "cas"))
              == (found != entries_.end() ? found->second.index : 0);
}

response patroni_store::put(const std::string& key, const request& asked) {
  static const std::regex form{"[a-z]{1,20}(/[a-z0-9]{1,20})?"};
  auto found = entries_.find(key);
  if (!std::regex_match(key.substr(0, 50), form)
      || (found == entries_.end() && entries_.size() >= entries_limit))
    return error_response(400, "The key is malformed, or one too many");
  auto holder = found != entries_.end() ? found->second.session : "";
  auto session = parameter(asked, "acquire");
  // Patroni makes a new session after exactly this answer.
  if (!session.empty() && !sessions_.contains(session))
    return {500, "invalid session"};
  // A primary that wakes without its lock must not replace the replica that is
  // taking over, or it could acknowledge commits with the other one.
  if (key == "sync" && names_other_leader(asked.body, value_of("leader")))
    return json_response(200, false);
  if (!passes_cas(key, asked)
      || (!session.empty() && !holder.empty() && holder != session))
    return json_response(200, false);
  set(key, asked.body, session.empty() ? holder : session);
  return json_response(200, true);
}

response patroni_store::erase(const std::string& key, const request& asked) {
  // `patronictl remove` would let a member start an empty database.
  if (asked.query.contains("recurse"))
    return error_response(403, "Use `agora-postgres delete`");
  auto passes = passes_cas(key, asked);
  if (passes)
    remove(key);
  return json_response(200, passes);
}

response patroni_store::create_session(const request& asked) {
  auto body = parse_json(asked.body);
  // Consul doubles the time, so Patroni has halved it.
  auto lifetime = body ? 2 * number_in((*body)["ttl"].text()) : 0;
  if (!(lifetime >= 1 && lifetime <= 3600) || sessions_.size() >= entries_limit)
    return error_response(400,
                          "The ttl is wrong, or there are too many sessions");
  auto id = to_json(next_index());
  // Patroni 4 asks for at least 20 s, but gives up as early as before.
  sessions_[id].lifetime = std::min<double>(lifetime, lock_seconds);
  renew_session(id);
  return json_response(200, json_object{{"ID", id}});
}

response patroni_store::renew_session(const std::string& id) {
  auto found = sessions_.find(id);
  if (found == sessions_.end())
    return error_response(404, "The session has ended");
  auto& one = found->second;
  one.ends_at = now_of(*cluster_) + one.lifetime;
  require(cluster_->store(
    stored_key("sessions/" + id),
    to_json(json_object{{"lifetime", one.lifetime}, {"endsAt", one.ends_at}})));
  return json_response(200, json_array(1, json_object{{"ID", id}}));
}

void patroni_store::grant_grace() {
  // Two of Patroni's loops, and the time for the name to lead here.
  constexpr double grace_seconds = 6;
  grace_until_ = now_of(*cluster_) + grace_seconds;
}

double patroni_store::leaders_silence() const {
  auto lock = entries_.find("leader");
  auto held = lock != entries_.end() ? sessions_.find(lock->second.session)
                                     : sessions_.end();
  auto now = now_of(*cluster_);
  return held == sessions_.end() || now < grace_until_
           ? 0
           : now - (held->second.ends_at - held->second.lifetime);
}

void patroni_store::end_lock() {
  if (auto lock = entries_.find("leader");
      lock != entries_.end() && sessions_.contains(lock->second.session)) {
    sessions_.at(lock->second.session).ends_at = 0;
    expire();
  }
}

void patroni_store::expire() {
  std::erase_if(sessions_, [&](const auto& one) {
    if (now_of(*cluster_) < std::max(one.second.ends_at, grace_until_))
      return false;
    for (const auto& [key, held] : std::map{entries_})
      if (held.session == one.first)
        remove(key);
    require(cluster_->erase(stored_key("sessions/" + one.first)));
    return true;
  });
}

} // namespace postgres
