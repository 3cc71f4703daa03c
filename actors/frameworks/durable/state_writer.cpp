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
static_assert(change_bytes_limit + value_bytes_limit
              <= kit::atomic_change_limit.bytes);

size_t charge_of(const std::string& key, size_t value_bytes) {
  // A task's record grows when it is placed, and that write is never refused.
  constexpr size_t launch_bytes = 512;
  return value_bytes + (key.starts_with(task_prefix) ? launch_bytes : 0);
}

} // namespace

void state_writer::reserve(const std::string& key, size_t value_bytes) {
  // The parts of a larger value have been counted under their own keys.
  auto& budget = commits_.budget();
  budget.count(
    key, charge_of(key, std::min(value_bytes, budget.value_bytes_limit())));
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
  if (value_bytes
      && !commits_.budget().can_store(key, charge_of(key, *value_bytes)))
    return fail(errc::limit_reached, "the framework's state is full");
  return {};
}

void state_writer::write(std::string key, std::optional<std::string> value) {
  if (!value)
    return commits_.write(std::move(key), std::nullopt);
  auto value_bytes = value->size();
  commits_.write(key, std::move(value));
  reserve(key, value_bytes);
}

} // namespace agora::durable
