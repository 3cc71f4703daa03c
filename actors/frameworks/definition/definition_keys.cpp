// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/definition_keys.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace agora::service {

namespace {

using word_pair = std::pair<std::string_view, std::string_view>;

/// By message: the keys that the codecs take before its fields are read, and
/// those further in that people put here.
constexpr auto further_keys = std::to_array<word_pair>({
  {"App",
   "ipAddress ports uris image port domains health volumes container.docker "
   "container.docker.forcePullImage container.portMappings "
   "upgradeStrategy.minimumHealthCapacity upgradeStrategy.maximumOverCapacity"},
  {"AppContainer", "portMappings docker.network docker.forcePullImage "
                   "docker.privileged docker.parameters"},
  {"Container", "resources.cpus resources.mem resources.disk exec.command"},
  {"Docker", "network portMappings"},
  {"GroupUpdate", "apps pods groups"},
  {"HostVolume", "persistent"},
  {"Job",
   "args cmd constraints container cpus disk env fetch gpus labels mem "
   "networks role secrets user image schedule.cron "
   "schedule.timezone schedule.startingDeadline schedule.catchUp "
   "array.count array.parallelism preemptible priority network bandwidth "
   "internal"},
  {"Pod", "scaling.instances scheduling.placement.constraints "
          "scheduling.minReadySeconds scheduling.unreachableStrategy "
          "scheduling.preemptible scheduling.priority"},
  {"PortDefinition", "servicePort"},
});

/// What other schedulers call a key, or apps call that of a pod.
constexpr auto key_synonyms = std::to_array<word_pair>({
  {"cmd", "command"},
  {"command", "cmd"},
  {"concurrencypolicy", "overlap"},
  {"count", "instances"},
  {"dependencies", "after"},
  {"dependson", "after"},
  {"dependson", "dependencies"},
  {"env", "environment"},
  {"environment", "env"},
  {"hosts", "domains"},
  {"memory", "mem"},
  {"name", "id"},
  {"parents", "after"},
  {"replicas", "instances"},
  {"retries", "maxconsecutivefailures"},
  {"retry", "retries"},
});

/// Makes health_checks and HealthChecks the same.
std::string folded_key(std::string_view key) {
  return ascii_lower(join_words(split_words(key, "_- "), ""));
}

/// The keys of `holder`, by their folded last part.
std::map<std::string, std::string>
known_keys(const google::protobuf::Descriptor& holder) {
  std::map<std::string, std::string> keys;
  for (int i = 0; i < holder.field_count(); ++i)
    for (const auto& name :
         {holder.field(i)->name(), holder.field(i)->json_name()})
      keys.emplace(folded_key(name), holder.field(i)->json_name());
  for (auto [message, list] : further_keys)
    if (message == holder.name())
      for (const auto& key : split_words(list))
        keys.emplace(folded_key(key.substr(key.rfind('.') + 1)), key);
  // These exist only in the stored form.
  keys.erase("secretenv");
  keys.erase("hostvolumes");
  keys.erase("task");
  return keys;
}

std::string intended_key(const std::string& key,
                         const google::protobuf::Descriptor& holder) {
  auto known = known_keys(holder);
  auto word = folded_key(key);
  for (auto [foreign, own] : key_synonyms)
    if (foreign == word && known.contains(std::string{own}))
      return known[std::string{own}];
  std::vector<std::string> candidates;
  for (const auto& [folded, spelled] : known) {
    // Swapped letters are too far for nearest_word in a short key.
    if (folded == word + "seconds" || std::ranges::is_permutation(folded, word))
      return spelled;
    candidates.push_back(folded);
  }
  auto nearest = nearest_word(word, candidates);
  return nearest ? known[*nearest] : "";
}

/// @param path Is extended and restored, as copies would take quadratic time.
void find_repeated_keys(const json_value& value, std::string& path,
                        findings& found) {
  auto size = path.size();
  for (size_t i = 0; i < value.items().size(); ++i) {
    path += item_path(size == 0 ? "/" : "", i);
    find_repeated_keys(value.items()[i], path, found);
    path.resize(size);
  }
  constexpr size_t shown_bytes = 100;
  std::set<std::string_view> seen;
  for (const auto& [key, member] : value.members()) {
    path.append("/").append(key, 0, shown_bytes);
    if (!seen.insert(key).second)
      found.warn(path, "given twice; the last value is used");
    if (key == "http" && !member["paths"].is_null() && &member != &value[key])
      found.reject(path, "is given twice, which would drop its access rules");
    find_repeated_keys(member, path, found);
    path.resize(size);
  }
}

} // namespace

void warn_of_unknown_key(const std::string& key,
                         const google::protobuf::Descriptor& holder,
                         const std::string& path, findings& found,
                         bool takes_allow) {
  constexpr size_t key_bytes_limit = 64;
  // Without these, a service is open to all, or its data is not kept.
  static const std::vector<std::string> vital_keys{"allow", "backup", "http",
                                                   "volumes"};
  // Ignoring a mistyped `schedule` would leave an app without backups, and
  // a mistyped `users` a path without a password.
  auto is_strict = found.refuses_unknown_keys
                   || holder.name().starts_with("Backup")
                   || holder.full_name().starts_with("agora.service.Http");
  auto is_job_key = holder.name() == "App" && !is_strict
                    && (key == "schedule" || key == "after" || key == "array");
  auto may_refuse = is_strict || is_job_key
                    || (key.size() <= key_bytes_limit
                        && nearest_word(folded_key(key), vital_keys));
  if ((may_refuse ? found.errors.size() : found.warnings.size())
      >= findings::limit)
    return;
  auto meant = key.size() <= key_bytes_limit ? intended_key(key, holder) : "";
  auto hint
    = meant.empty() || meant == key ? "" : "; did you mean " + meant + "?";
  if (holder.name() == "App"
      && (key == "services" || key == "healthcheck" || key == "depends_on"))
    hint += " (for a Compose file, use `agora up`)";
  if (is_job_key)
    hint = "; this looks like a job: use `agora job deploy`, or `kind: job` "
           "with `agora apply`";
  auto is_vital = std::ranges::count(vital_keys, meant) > 0
                  && (takes_allow || meant != "allow");
  // As an app, a nightly job would run again whenever it ends.
  if (is_strict || is_vital || is_job_key)
    found.require(false, path + "/" + key, "unknown key" + hint);
  else if (holder.name() == "App" && meant == "domains")
    found.warn_of_ignored(meant, path + "/" + key,
                          "unknown key, ignored" + hint, codes::unknown_key);
  else
    found.warn(path + "/" + key, "unknown key, ignored" + hint,
               codes::unknown_key);
}

void warn_of_repeated_keys(const json_value& document, findings& found) {
  std::string path;
  find_repeated_keys(document, path, found);
}

} // namespace agora::service
