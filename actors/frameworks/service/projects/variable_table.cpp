// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/projects/variable_table.hpp"

namespace agora::service {

namespace {

/// A scheduler of 0.24 would let `up` deploy a secret variable as empty.
bool has_secret_settings(const VariablesRecord& record) {
  return !record.secrets().empty() || !record.shares().empty();
}

bool has_no_settings(const VariablesRecord& record) {
  return record.values().empty() && !record.has_branch()
         && !has_secret_settings(record);
}

std::string settings_key(const VariablesRecord& record) {
  return std::string{variable_table::prefix} + record.group().substr(1);
}

} // namespace

status variable_table::load(const std::string& value) {
  VariablesRecord record;
  if (!record.ParseFromString(value) || !record.group().starts_with('/'))
    return fail(errc::store_corrupt, "a project's variables cannot be parsed");
  requirements_.note_loaded(settings_key(record), has_secret_settings(record));
  put(std::move(record));
  return {};
}

VariablesRecord variable_table::of(const std::string& group) const {
  if (auto found = records_.find(group); found != records_.end())
    return found->second;
  VariablesRecord none;
  none.set_has_ended(true);
  none.set_group(group);
  return none;
}

status variable_table::check_room(const VariablesRecord& record) const {
  constexpr size_t project_bytes = size_t{64} << 10;
  constexpr size_t all_bytes = size_t{16} << 20;
  auto size = record.ByteSizeLong();
  auto before = of(record.group()).ByteSizeLong();
  if (size > project_bytes || (size > before && bytes_ + size > all_bytes))
    return fail(errc::too_large, "a project has up to 64 KiB of variables, and "
                                 "a scheduler 16 MiB");
  return {};
}

void variable_table::put(VariablesRecord record) {
  if (auto old = records_.extract(record.group()))
    bytes_ -= old.mapped().ByteSizeLong();
  if (has_no_settings(record))
    return;
  bytes_ += record.ByteSizeLong();
  auto group = record.group();
  records_[group] = std::move(record);
}

void variable_table::save(VariablesRecord record) {
  requirements_.note(settings_key(record), has_secret_settings(record));
  commits_.write(settings_key(record),
                 has_no_settings(record)
                   ? std::nullopt
                   : std::optional{record.SerializeAsString()});
  put(std::move(record));
}

} // namespace agora::service
