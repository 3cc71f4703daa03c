// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/security/sha256_stream.hpp"

#include <sys/types.h>

#include <clocale>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <vector>

struct archive;

namespace agora {

/// Is told of the bytes that a step is about to read or store. An error ends
/// the step.
using byte_meter = std::function<status(uint64_t)>;

/// The SHA-256 of a file, in hexadecimal. That of a missing file is empty.
std::string digest_of_file(const std::filesystem::path& file);

/// Reads the tar archive in a layer's blob, and hashes it in the same pass. A
/// second thread decompresses the next block while the caller writes files.
class layer_stream {
public:
  /// @param on_read Gets the size of each block after its decompression.
  layer_stream(const std::filesystem::path& blob, byte_meter on_read);
  ~layer_stream();

  layer_stream(const layer_stream&) = delete;
  layer_stream& operator=(const layer_stream&) = delete;

  /// If the blob cannot be opened, the first read fails.
  archive* tar() const {
    return tar_.get();
  }

  /// The error of `on_read`, if that has ended the stream.
  const status& refusal() const {
    return refusal_;
  }

  /// Reads what follows the last entry.
  /// @returns the layer's diff id; nothing if the blob is damaged.
  std::string finish();

private:
  using archive_owner = std::unique_ptr<archive, int (*)(archive*)>;

  /// Fills `ahead_`, and returns its size: 0 at the end, negative for damage.
  ssize_t decompress_block();
  void read_ahead();
  ssize_t read_block(const void** block);

  byte_meter on_read_;
  status refusal_;
  sha256_stream hash_;
  locale_t plain_locale_;
  locale_t earlier_locale_;
  archive_owner blob_;
  archive_owner tar_;
  int state_ = 0;
  std::vector<char> current_;
  std::vector<char> ahead_;
  /// It is last, since its destructor waits for the thread that uses the
  /// others.
  std::future<ssize_t> ahead_bytes_;
};

} // namespace agora
