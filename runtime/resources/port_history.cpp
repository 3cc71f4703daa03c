// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/port_history.hpp"

#include <algorithm>
#include <bitset>

namespace agora {

namespace {

using port_bits = std::bitset<UINT16_MAX + 1>;

} // namespace

void port_history::add(const ranges& freed) {
  for (const auto& part : freed.intervals()) {
    std::erase_if(ports_, [&](uint16_t port) {
      return port >= part.first && port <= part.last;
    });
    auto last = std::min<uint64_t>(part.last, UINT16_MAX);
    for (auto port = part.first; port <= last; ++port)
      ports_.push_back(static_cast<uint16_t>(port));
    trim();
  }
}

void port_history::add_older(std::span<const uint32_t> freed) {
  port_bits known;
  for (auto port : ports_)
    known.set(port);
  std::vector<uint16_t> older;
  for (auto port : freed) {
    if (port > UINT16_MAX || known[port])
      continue;
    known.set(port);
    older.push_back(static_cast<uint16_t>(port));
  }
  ports_.insert(ports_.begin(), older.begin(), older.end());
  trim();
}

void port_history::trim() {
  // A new vector, so that a large range does not leave its capacity behind.
  if (ports_.size() > ports_limit)
    ports_ = std::vector(ports_.end() - ports_limit, ports_.end());
}

uint32_t least_recent_port(const ranges& free, std::span<const uint32_t> freed,
                           uint64_t random) {
  port_bits was_used;
  for (auto port : freed)
    if (port <= UINT16_MAX)
      was_used.set(port);
  const auto& parts = free.intervals();
  for (size_t i = 0; i < parts.size(); ++i) {
    const auto& part = parts[(random % parts.size() + i) % parts.size()];
    auto size = part.last - part.first + 1;
    auto start = random / parts.size() % size;
    for (uint64_t step = 0; step < size; ++step)
      if (auto port = part.first + (start + step) % size; !was_used[port])
        return static_cast<uint32_t>(port);
  }
  return *std::ranges::find_if(freed, [&](uint32_t port) {
    return free.contains(port);
  });
}

} // namespace agora
