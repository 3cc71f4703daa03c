// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/adapter/job_translation.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "runtime/base/words.hpp"

namespace agora::jobs {

namespace {

/// "/a/b/c" gives "a" and "/b/c".
std::pair<std::string_view, std::string_view>
split_first_key(std::string_view path) {
  const auto end = std::min(path.find('/', 1), path.size());
  return {path.substr(1, end - 1), path.substr(end)};
}

/// Also removes the objects that it leaves empty.
json_value take_path(json_value& holder, std::string_view path) {
  const auto [key, rest] = split_first_key(path);
  if (rest.empty())
    return holder.take(key);
  if (!holder[key].is<json_object>())
    return {};
  auto inner = holder.take(key);
  auto value = take_path(inner, rest);
  if (!inner.members().empty())
    holder.set(key, std::move(inner));
  return value;
}

/// Generated clients write null for each key that is not set.
json_value without_null_members(const json_value& value) {
  if (value.is<json_array>())
    return to_json_array(value.items(), without_null_members);
  if (!value.is<json_object>())
    return value;
  json_object kept;
  for (const auto& [key, member] : value.members())
    if (!member.is_null())
      kept.emplace_back(key, without_null_members(member));
  return kept;
}

void report_leftovers(const json_value& left, const std::string& path,
                      bool refuses, findings& found) {
  constexpr size_t shown_bytes = 100;
  for (const auto& [key, member] : left.members()) {
    const auto place = path + "/" + key.substr(0, shown_bytes);
    if (!member.members().empty())
      report_leftovers(member, place, refuses, found);
    else if (found.require(!refuses, place, "is unknown, or of the wrong type"))
      found.warn(place, "is unknown, and is left out");
  }
}

} // namespace

job_translation::job_translation(const json_value& foreign, json_value native,
                                 findings& into)
  : found(into),
    foreign_(without_null_members(foreign)),
    native_(std::move(native)) {
  found.require(foreign_.is<json_object>(), "/", "must be an object");
}

json_value job_translation::take(const std::string& path) {
  return take_path(foreign_, path);
}

std::string job_translation::take_text(const std::string& path) {
  const auto value = take(path);
  found.require(value.is_null() || value.is<std::string>(), path,
                "must be a string");
  return value.text();
}

bool job_translation::take_flag(const std::string& path, bool by_default) {
  const auto value = take(path);
  const auto flag = service::flag_in(value);
  found.require(value.is_null() || flag.has_value(), path,
                "must be true or false");
  return flag.value_or(by_default);
}

json_array job_translation::take_list(const std::string& path) {
  const auto value = take(path);
  found.require(value.is_null() || value.is<json_array>(), path,
                "must be an array");
  return value.items();
}

void job_translation::put(const std::string& path, json_value value,
                          const std::string& source) {
  if (!source.empty() && !value.is_null())
    sources_[path] = source;
  set_path(native_, path, std::move(value));
}

void job_translation::move(std::span<const key_pair> keys) {
  for (const auto& key : keys)
    put(key.native, take(key.foreign), key.foreign);
}

std::string job_translation::foreign_path(const std::string& native) const {
  auto path = native;
  // The longest prefix comes last.
  for (const auto& [prefix, source] : sources_)
    if (native.starts_with(prefix))
      path = source + native.substr(prefix.size());
  return path;
}

translated_job job_translation::finish(bool refuses_unknown_keys) {
  report_leftovers(foreign_, "", refuses_unknown_keys, found);
  findings native;
  auto job = read_job(native_, "", native);
  for (const auto& error : native.errors)
    found.require(false, foreign_path(error.path), error.text);
  for (const auto& warning : native.warnings)
    found.warnings.push_back(foreign_path(warning));
  return {std::move(native_), std::move(job)};
}

json_value kept_keys(const Job* stored, std::vector<const char*> more) {
  json_object kept;
  const auto all = stored != nullptr ? short_form(*stored) : json_value{};
  for (const auto* field : service::keys_with<key::adapters_keep>())
    more.push_back(field->json_name().c_str());
  for (const auto* field : service::keys_with<key::adapters_keep, Job>())
    more.push_back(field->json_name().c_str());
  for (const auto* key : more)
    if (!all[key].is_null())
      kept.emplace_back(key, all[key]);
  return kept;
}

void copy_to_foreign(const json_value& native, std::span<const key_pair> keys,
                     json_value& foreign) {
  for (const auto& key : keys) {
    const auto* value = &native;
    for (const auto& step : split_words(key.native, "/"))
      value = &(*value)[step];
    set_path(foreign, key.foreign, *value);
  }
}

void set_path(json_value& holder, std::string_view path, json_value value) {
  if (value.is_null())
    return;
  if (holder.is_null())
    holder = json_object{};
  const auto [key, rest] = split_first_key(path);
  if (!rest.empty()) {
    auto inner = holder.take(key);
    set_path(inner, rest, std::move(value));
    value = std::move(inner);
  }
  holder.set(key, std::move(value));
}

std::string origin_field(const Job& job, const std::string& key,
                         const std::string& by_default) {
  const auto& fields = job.origin().fields();
  return fields.contains(key) ? fields.at(key) : by_default;
}

} // namespace agora::jobs
