// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/state_writer.hpp"

#include "runtime/base/words.hpp"
#include "storage/cluster/cluster_limits.hpp"

namespace agora::durable {

namespace {

constexpr size_t value_bytes_limit = size_t{256} << 10;
/// A write counts 64 bytes more, so this also limits their number.
constexpr size_t change_bytes_limit = size_t{2} << 20;

size_t charge_of(const std::string& key, size_t value_bytes) {
  // A task's record grows when it is placed, and that write is never refused.
  constexpr size_t launch_bytes = 512;
  return key.size() + value_bytes
         + (key.starts_with(task_prefix) ? launch_bytes : 0);
}

} // namespace

void state_writer::count(const std::string& key,
                         std::optional<size_t> value_bytes) {
  auto entry = sizes_.try_emplace(key).first;
  bytes_ -= entry->second;
  entry->second = value_bytes ? charge_of(key, *value_bytes) : 0;
  bytes_ += entry->second;
  if (!value_bytes)
    sizes_.erase(entry);
}

void state_writer::transact(const std::function<void()>& change) {
  commits_.atomically([&] {
    began_at_ = commits_.bytes();
    change();
    began_at_.reset();
  });
}

status state_writer::check(const std::string& key,
                           std::optional<size_t> value_bytes) const {
  if (!began_at_)
    return fail(errc::conflict, "a scheduler cannot make changes before "
                                "start(), in a GET or in metrics()");
  if (!is_token(key, "._-:@+=/", state_key_bytes) || key.ends_with('/')
      || key.find("//") != std::string::npos)
    return fail(
      errc::invalid_argument,
      "key " + quoted_excerpt(key)
        + ": use up to 250 letters, digits and ._-:@+=, with / between parts");
  if (value_bytes > value_bytes_limit)
    return fail(errc::invalid_argument, key + " would exceed 256 KiB");
  if (commits_.bytes() - *began_at_ > change_bytes_limit)
    return fail(errc::limit_reached,
                "one callback has changed over 2 MiB; continue in wake()");
  if (!value_bytes)
    return {};
  auto old = sizes_.find(key);
  auto before = old != sizes_.end() ? old->second : 0;
  auto after = charge_of(key, *value_bytes);
  if ((before == 0 && sizes_.size() >= limits_.keys)
      || (after > before && bytes_ + after - before > limits_.bytes))
    return fail(errc::limit_reached, "the framework's state is full");
  return {};
}

void state_writer::write(std::string key, std::optional<std::string> value) {
  count(key, value ? std::optional{value->size()} : std::nullopt);
  commits_.write(std::move(key), std::move(value));
}

double state_writer::fullness() const {
  auto share = [](size_t used, size_t limit) {
    return static_cast<double>(used) / static_cast<double>(limit);
  };
  return std::max(share(sizes_.size(), limits_.keys),
                  share(bytes_, limits_.bytes));
}

} // namespace agora::durable
