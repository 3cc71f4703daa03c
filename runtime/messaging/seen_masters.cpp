// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/seen_masters.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/private_file.hpp"

#include <algorithm>
#include <mutex>
#include <unistd.h>

namespace agora {

namespace {

constexpr size_t seen_masters_limit = 16;

struct master_record {
  std::mutex mutex;
  std::vector<node_address> given;
  std::vector<node_address> seen;
  std::filesystem::path file;
  std::vector<node_address> stored;

  std::filesystem::path given_file() const {
    return file.string() + ".for";
  }
};

master_record& process_master_record() {
  // Never destroyed, because actors may still run while the process exits.
  static auto* record = new master_record;
  return *record;
}

std::vector<node_address>
valid_masters_in(const std::vector<std::string>& lines) {
  std::vector<node_address> found;
  for (const auto& line : lines)
    if (auto address = parse_address(line);
        address && found.size() < seen_masters_limit)
      found.push_back(std::move(*address));
  return found;
}

std::vector<node_address> read_master_lines(const std::filesystem::path& file) {
  auto text = read_private_file(file);
  return valid_masters_in(split_words(text ? *text : "", "\r\n"));
}

status write_master_lines(const std::filesystem::path& file,
                          const std::vector<node_address>& masters) {
  std::string text;
  for (const auto& master : masters)
    text += to_string(master) + "\n";
  return write_private_file(file, text, 0644);
}

} // namespace

void track_masters(std::vector<node_address> given,
                   std::filesystem::path file) {
  auto& record = process_master_record();
  const std::lock_guard guard{record.mutex};
  record.given = std::move(given);
  record.file = std::move(file);
  record.seen = record.stored = {};
  if (record.file.empty())
    return;
  if (std::ranges::is_permutation(read_master_lines(record.given_file()),
                                  record.given))
    record.seen = record.stored = read_master_lines(record.file);
  else if (::unlink(record.given_file().c_str()) == 0
           && ::unlink(record.file.c_str()) == 0)
    logfmt::info("seen masters forgotten, because --master has changed");
}

std::vector<node_address> tracked_masters() {
  auto& record = process_master_record();
  const std::lock_guard guard{record.mutex};
  return record.given;
}

void note_masters(const std::vector<node_address>& given,
                  const std::vector<std::string>& named) {
  auto seen = valid_masters_in(named);
  auto& record = process_master_record();
  const std::lock_guard guard{record.mutex};
  if (given.empty() || given != record.given || seen.empty())
    return;
  record.seen = std::move(seen);
  if (record.file.empty() || record.seen == record.stored)
    return;
  // In this order, a crash cannot make an older list count for `given`.
  auto bad = write_master_lines(record.file, record.seen);
  if (!bad && record.stored.empty())
    bad = write_master_lines(record.given_file(), given);
  if (bad)
    logfmt::warn("masters not remembered for the next start reason={}",
                 text_of(bad));
  else
    record.stored = record.seen;
}

std::vector<node_address> with_seen_masters(std::vector<node_address> given) {
  auto& record = process_master_record();
  const std::lock_guard guard{record.mutex};
  if (!given.empty() && given == record.given)
    for (const auto& master : record.seen)
      if (std::ranges::count(given, master) == 0)
        given.push_back(master);
  return given;
}

} // namespace agora
