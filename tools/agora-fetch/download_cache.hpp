// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

namespace agora {

/// One user's downloads by URL, shared by that user's fetchers. The least
/// recently used entries are evicted beyond `bytes_limit`.
struct download_cache {
  std::filesystem::path directory;
  uint64_t bytes_limit = 0;
};

/// Like `download`, but copies from the cache if it has `url`, and otherwise
/// adds it. Concurrent fetchers of one URL download it once. A cache that
/// cannot be used only costs the download.
/// @param file Open for reading and writing, and empty.
status download_cached(const download_cache& cache, const std::string& url,
                       int file);

/// Drops the entry for `url`, whose content has proved unusable.
void forget_cached(const download_cache& cache, const std::string& url);

} // namespace agora
