// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/job_codec.hpp"

#include <map>
#include <span>

namespace agora::jobs {

/// Where another scheduler's definition and Agora's have the same value.
/// Paths are like "/run/docker/image".
struct key_pair {
  const char* foreign;
  const char* native;
};

struct translated_job {
  /// In Agora's keys, also if it is invalid.
  json_value definition;
  Job job;
};

/// Moves the values of a foreign definition into a native one, which read_job
/// then judges. Findings have the foreign paths.
class job_translation {
public:
  /// @param native The keys to begin with.
  job_translation(const json_value& foreign, json_value native, findings& into);

  /// Each removes a foreign value, and reports one of the wrong type.
  json_value take(const std::string& path);
  std::string take_text(const std::string& path);
  bool take_flag(const std::string& path, bool by_default = false);
  json_array take_list(const std::string& path);

  /// Sets a native value, unless it is null.
  /// @param source The foreign path to blame for it.
  void put(const std::string& path, json_value value,
           const std::string& source = {});

  void move(std::span<const key_pair> keys);

  /// Reports the keys that were not taken, as errors or as warnings.
  translated_job finish(bool refuses_unknown_keys);

  findings& found;

private:
  std::string foreign_path(const std::string& native) const;

  json_value foreign_;
  json_value native_;
  std::map<std::string, std::string> sources_;
};

/// What an update through an adapter keeps of `stored`, which may be null: the
/// keys that neither API has, and `more`.
json_value kept_keys(const Job* stored, std::vector<const char*> more = {});

/// The reverse of job_translation::move.
void copy_to_foreign(const json_value& native, std::span<const key_pair> keys,
                     json_value& foreign);

/// Sets a value unless it is null, and creates the objects above it.
void set_path(json_value& holder, std::string_view path, json_value value);

/// A value of `origin.fields`.
std::string origin_field(const Job& job, const std::string& key,
                         const std::string& by_default = {});

} // namespace agora::jobs
