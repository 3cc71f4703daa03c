// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"

#include <filesystem>

namespace agora::discovery {

/// The kind of the output that keeps the catalog on disk. Drains wait for it
/// like for any other, so a restart never brings a killed instance back.
inline constexpr std::string_view store_output_kind = "store";

struct catalog_store {
  std::unique_ptr<output> writer;
  std::vector<catalog::StoredPool> pools;
  /// Random, and made with the directory.
  std::string uid;
};

/// Opens and locks the data directory `path`, or makes it.
/// Fails: as open_rocksdb_store.
result<catalog_store> open_catalog_store(const std::filesystem::path& path);

} // namespace agora::discovery
