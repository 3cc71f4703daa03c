// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-actors/service.hpp"

#include "runtime/contract/actor_members.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace agora::actors_operator {

namespace {

struct setting {
  const char* key;
  double fallback;
  double least;
  double most;
};

constexpr std::array settings{
  setting{"shards", 1, 1, actor_members::shards_limit},
  setting{"members", 3, 1, 3},
  setting{"cpus", 0.25, 0.01, 1'000},
  setting{"mem", actor_members::keeper_mem + 256,
          actor_members::keeper_mem + 64, 1 << 24},
  setting{"size", 2'048, 512, 1 << 30},
  setting{"replaceAfterSeconds", 600, 10, 1 << 30}};

status refuse(const std::string& text) {
  return fail(errc::invalid_argument, text);
}

} // namespace

uint32_t service::shards() const {
  return static_cast<uint32_t>(wanted["shards"].integer());
}

uint32_t service::members() const {
  return static_cast<uint32_t>(wanted["members"].integer());
}

std::string service::app_id(uint32_t shard) const {
  return id + "/shard-" + std::to_string(shard);
}

json_value service::to_record() const {
  return json_object{{"id", id},
                     {"wanted", wanted},
                     {"secure", is_secure},
                     {"program", program},
                     {"candidate", candidate},
                     {"former", former},
                     {"logs", to_json_array(logs)},
                     {"awaitsRestore", awaits_restore},
                     {"loadingLogs", to_json_array(loading_logs)},
                     {"release", release},
                     {"refusal", refusal}};
}

result<service> service::from_record(const std::string& text) {
  auto record = parse_json(text);
  if (!record || (*record)["wanted"]["shards"].integer() < 1)
    return fail(errc::store_corrupt, "a service's record is damaged");
  const auto& stored = *record;
  service loaded{.id = stored["id"].text(),
                 .wanted = stored["wanted"],
                 .is_secure = stored["secure"].is_true(),
                 .program = stored["program"],
                 .candidate = stored["candidate"],
                 .former = stored["former"],
                 .awaits_restore = stored["awaitsRestore"].is_true(),
                 .release = stored["release"].integer(),
                 .refusal = stored["refusal"].text()};
  for (const auto& log : stored["logs"].items())
    loaded.logs.push_back(log.text());
  for (const auto& log : stored["loadingLogs"].items())
    loaded.loading_logs.push_back(log.text());
  return loaded;
}

bool is_down(const durable::owned_report& app) {
  return app.is == durable::verdict::failed
         && std::ranges::none_of(app.instances,
                                 &durable::instance_report::is_available);
}

result<json_value> changed_settings(const json_value& before,
                                    const json_value& request) {
  json_value after;
  for (const auto& [key, fallback, least, most] : settings) {
    auto value = !request[key].is_null()  ? request[key]
                 : !before[key].is_null() ? before[key]
                                          : fallback;
    if (value.number() < least || value.number() > most
        || (least >= 1 && value.number() != std::floor(value.number())))
      return refuse(std::string{key} + ": give a number from " + to_json(least)
                    + " to " + to_json(most));
    after.set(key, std::move(value));
  }
  if (after["members"].integer() == 2)
    return refuse("members: two survive no more than one; give 1 or 3");
  if (before["shards"].is_null())
    return after;
  if (after["shards"].integer() != before["shards"].integer())
    return refuse("shards: the service has " + to_json(before["shards"])
                  + ", and that cannot change");
  return after;
}

result<json_value> program_of(const json_value& request) {
  json_value program;
  for (const auto* key : {"path", "image", "user"})
    if (const auto& text = request["program"][key].text(); !text.empty())
      program.set(key, text);
  if (!program["path"].text().starts_with('/')
      || to_json(program).size() > 4096)
    return refuse("program: give the absolute path of a program");
  return program;
}

} // namespace agora::actors_operator
