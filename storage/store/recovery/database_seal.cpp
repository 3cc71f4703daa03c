// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/recovery/database_seal.hpp"

#include "storage/journal/crc32c.hpp"
#include "storage/journal/durable_directory.hpp"
#include "storage/journal/errno_failure.hpp"
#include "storage/store/recovery/damage_advice.hpp"
#include "storage/store/recovery/wal_verifier.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <span>
#include <sstream>
#include <utility>

namespace agora {

namespace {

/// More than a store has write buffers, so any older log is obsolete.
constexpr size_t sealed_logs_limit = 16;

struct sealed_file {
  std::string name;
  size_t bytes = 0;
  uint32_t checksum = 0;

  friend std::istream& operator>>(std::istream& in, sealed_file& file) {
    return in >> file.name >> file.bytes >> file.checksum;
  }
};

result<std::string> seal_file(const std::filesystem::path& path) {
  auto bytes = read_stored_file(path);
  if (!bytes)
    return bytes.error();
  return path.filename().string() + ':' + std::to_string(bytes->size()) + ':'
         + std::to_string(crc32c({*bytes}));
}

status broken_seal(const std::string& what) {
  return fail(errc::store_corrupt,
              what
                + "; nothing was changed. If the directory was copied, copy it "
                  "again"
                + damage_advice);
}

/// @returns the file's size, if it still begins with the sealed bytes.
result<size_t> check_sealed_file(const std::string& db_path,
                                 const sealed_file& file) {
  auto path = db_path + '/' + file.name;
  auto bytes = read_stored_file(path);
  if (!bytes)
    return code_of(bytes.error()) == errc::not_found
             ? broken_seal(path + " is missing")
             : bytes.error();
  if (bytes->size() < file.bytes)
    return broken_seal(path + " has " + std::to_string(bytes->size())
                       + " of the " + std::to_string(file.bytes)
                       + " bytes that were written");
  if (crc32c({std::string_view{*bytes}.substr(0, file.bytes)}) != file.checksum)
    return broken_seal(path + " differs from what was written");
  return bytes->size();
}

} // namespace

result<std::string> make_seal(const std::string& db_path) {
  if (auto bad = sync_directory(db_path))
    return bad;
  auto manifest = current_manifest(db_path);
  auto logs = manifest ? list_logs(db_path) : manifest.error();
  auto seal = logs ? seal_file(db_path + '/' + *manifest) : logs.error();
  if (!seal)
    return seal;
  for (const auto& log :
       std::span{*logs}.last(std::min(logs->size(), sealed_logs_limit))) {
    auto part = seal_file(log);
    if (!part)
      return part;
    *seal += ',' + *part;
  }
  return seal;
}

status check_seal(const std::string& db_path, std::string seal) {
  std::ranges::replace(seal, ',', ' ');
  std::ranges::replace(seal, ':', ' ');
  std::istringstream in{seal};
  sealed_file manifest;
  if (!(in >> manifest))
    return {};
  auto current = current_manifest(db_path);
  if (!current)
    return current.error();
  // Numbers grow beyond their six digits.
  if (std::pair{current->size(), *current}
      > std::pair{manifest.name.size(), manifest.name})
    return {};
  if (*current != manifest.name)
    return broken_seal(db_path + "/CURRENT is older than " + manifest.name);
  auto size = check_sealed_file(db_path, manifest);
  if (!size)
    return size.error();
  if (*size > manifest.bytes)
    return {};
  for (sealed_file log; in >> log;)
    if (auto checked = check_sealed_file(db_path, log); !checked)
      return checked.error();
  return {};
}

} // namespace agora
