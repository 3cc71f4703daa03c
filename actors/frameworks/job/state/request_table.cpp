// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/state/request_table.hpp"

#include "actors/frameworks/job/state/record_keys.hpp"
#include "actors/frameworks/job/state/run_id.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

/// Stored keys allow fewer characters than idempotency keys do.
std::string request_key(const std::string& key) {
  return request_prefix + std::to_string(stable_hash(key));
}

} // namespace

result<std::string> request_table::find(const std::string& key,
                                        const std::string& request) const {
  constexpr size_t key_bytes = 128;
  if (key.size() > key_bytes || std::ranges::any_of(key, [](char one) {
        return one < ' ' || one > '~';
      }))
    return fail(errc::invalid_argument,
                "an idempotency key has up to 128 printable ASCII characters");
  auto found = records_.find(request_key(key));
  if (found == records_.end())
    return std::string{};
  if (found->second.digest() != stable_hash(request))
    return fail(errc::conflict, "the idempotency key '" + key
                                  + "' was used for another request");
  return found->second.run();
}

void request_table::add(const std::string& key, const std::string& request,
                        const std::string& run) {
  if (key.empty())
    return;
  auto stored = request_key(key);
  auto& record = records_[stored];
  record.set_number(keys_.empty() ? 1 : keys_.rbegin()->first + 1);
  record.set_digest(stable_hash(request));
  record.set_run(run);
  keys_[record.number()] = stored;
  commits_.write(stored, record.SerializeAsString());
  if (keys_.size() > commits_.budget().history_limit(limit_)) {
    auto oldest = keys_.extract(keys_.begin());
    records_.erase(oldest.mapped());
    commits_.write(oldest.mapped(), std::nullopt);
  }
}

bool request_table::load(const std::string& key, const std::string& value) {
  return key.starts_with(request_prefix) && records_[key].ParseFromString(value)
         && keys_.emplace(records_[key].number(), key).second;
}

} // namespace agora::jobs
