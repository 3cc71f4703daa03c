// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/framework_state/pending_writes.hpp"

#include <map>
#include <string_view>

namespace agora {

namespace {

struct space_size {
  size_t keys = 0;
  size_t bytes = 0;
};

using newest_writes = std::map<std::string_view, std::optional<size_t>>;

space_size stored_by(const std::vector<key_write>& writes) {
  space_size sum;
  for (const auto& write : writes) {
    if (write.value_bytes) {
      ++sum.keys;
      sum.bytes += write.key.size() + *write.value_bytes;
    }
  }
  return sum;
}

space_size size_after(const framework_space& space,
                      const newest_writes& writes) {
  space_size sum{space.values.size(), space.bytes};
  for (const auto& [key, value_bytes] : writes) {
    if (const auto* before = space.find(key)) {
      --sum.keys;
      sum.bytes -= bytes_of(key, before->value);
    }
    if (value_bytes) {
      ++sum.keys;
      sum.bytes += key.size() + *value_bytes;
    }
  }
  return sum;
}

status over_limit(errc code, const std::string& key, const std::string& what,
                  size_t limit, const std::string& setting) {
  return fail(code, "key \"" + key + "\" cannot be stored: " + what
                      + "; the limit is " + std::to_string(limit)
                      + ", by the masters' setting " + setting);
}

} // namespace

std::vector<key_write> writes_of(const session::StateRequest& request) {
  if (request.has_store())
    return {{request.store().key(), request.store().value().size()}};
  if (request.has_erase())
    return {{request.erase().key(), std::nullopt}};
  std::vector<key_write> writes;
  for (const auto& operation : request.transact().operations()) {
    if (operation.has_value())
      writes.push_back({operation.key(), operation.value().size()});
    else if (operation.has_erase())
      writes.push_back({operation.key(), std::nullopt});
  }
  return writes;
}

void pending_writes::push(std::vector<key_write> request) {
  auto added = stored_by(request);
  keys_ += added.keys;
  bytes_ += added.bytes;
  requests_.push_back(std::move(request));
}

void pending_writes::pop() {
  auto added = stored_by(requests_.front());
  keys_ -= added.keys;
  bytes_ -= added.bytes;
  requests_.pop_front();
}

status
pending_writes::check_room(const framework_record& framework,
                           const std::vector<key_write>& wanted,
                           const framework_state_settings& limits) const {
  const key_write* last = nullptr;
  auto value_of = [](const key_write& write) {
    return "its value has " + std::to_string(*write.value_bytes) + " bytes";
  };
  for (const auto& write : wanted) {
    if (write.value_bytes > limits.value_bytes)
      return over_limit(errc::too_large, write.key, value_of(write),
                        limits.value_bytes, "framework-state-value-limit");
    if (write.value_bytes)
      last = &write;
  }
  auto keyed = framework.is_long_lived();
  auto most = keyed ? space_size{limits.keyed_keys, limits.keyed_total_bytes}
                    : space_size{limits.keys, limits.total_bytes};
  const auto& space = framework.space;
  auto added = stored_by(wanted);
  if (last == nullptr
      || (space.values.size() + keys_ + added.keys <= most.keys
          && space.bytes + bytes_ + added.bytes <= most.bytes))
    return {};
  newest_writes newest;
  for (const auto& request : requests_)
    for (const auto& write : request)
      newest[write.key] = write.value_bytes;
  auto before = size_after(space, newest);
  for (const auto& write : wanted)
    newest[write.key] = write.value_bytes;
  auto after = size_after(space, newest);
  const std::string setting
    = keyed ? "keyed-framework-state" : "framework-state";
  if (after.keys > most.keys && after.keys > before.keys)
    return over_limit(errc::limit_reached, last->key,
                      "the framework would have " + std::to_string(after.keys)
                        + " keys",
                      most.keys, setting + "-keys");
  if (after.bytes > most.bytes && after.bytes > before.bytes)
    return over_limit(errc::limit_reached, last->key,
                      value_of(*last)
                        + ", and the framework's state would have "
                        + std::to_string(after.bytes),
                      most.bytes, setting + "-limit");
  return {};
}

} // namespace agora
