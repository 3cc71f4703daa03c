// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/layer_stream.hpp"

#include <archive.h>
#include <fstream>
#include <vector>

namespace agora {

namespace {

constexpr size_t blob_block_bytes = size_t{128} << 10;
constexpr size_t tar_block_bytes = size_t{1} << 20;

} // namespace

std::string digest_of_file(const std::filesystem::path& file) {
  std::ifstream in{file, std::ios::binary};
  sha256_stream hash;
  for (std::vector<char> block(blob_block_bytes); in;) {
    in.read(block.data(), std::ssize(block));
    hash.add({block.data(), static_cast<size_t>(in.gcount())});
  }
  return in.eof() ? hash.finish() : "";
}

layer_stream::layer_stream(const std::filesystem::path& blob,
                           byte_meter on_read)
  : on_read_(std::move(on_read)),
    // In a UTF-8 locale, libarchive would compose the accents in names.
    plain_locale_(::newlocale(LC_ALL_MASK, "C", nullptr)),
    earlier_locale_(::uselocale(plain_locale_)),
    blob_(archive_read_new(), archive_read_free),
    tar_(archive_read_new(), archive_read_free),
    current_(tar_block_bytes),
    ahead_(tar_block_bytes) {
  archive_read_support_filter_gzip(blob_.get());
  archive_read_support_filter_zstd(blob_.get());
  archive_read_support_format_raw(blob_.get());
  archive_read_support_format_empty(blob_.get());
  state_
    = archive_read_open_filename(blob_.get(), blob.c_str(), blob_block_bytes);
  if (archive_entry* whole = nullptr; state_ == ARCHIVE_OK)
    state_ = archive_read_next_header(blob_.get(), &whole);
  read_ahead();
  archive_read_support_format_tar(tar_.get());
  archive_read_support_format_empty(tar_.get());
  archive_read_open(
    tar_.get(), this, nullptr,
    [](archive*, void* self, const void** block) {
      return static_cast<layer_stream*>(self)->read_block(block);
    },
    nullptr);
}

layer_stream::~layer_stream() {
  ::uselocale(earlier_locale_);
  ::freelocale(plain_locale_);
}

ssize_t layer_stream::decompress_block() {
  auto size = archive_read_data(blob_.get(), ahead_.data(), ahead_.size());
  if (size > 0)
    hash_.add({ahead_.data(), static_cast<size_t>(size)});
  return size;
}

void layer_stream::read_ahead() {
  // With this policy, the caller does the work if no thread can be started.
  if (state_ == ARCHIVE_OK)
    ahead_bytes_ = std::async(std::launch::async | std::launch::deferred,
                              &layer_stream::decompress_block, this);
}

ssize_t layer_stream::read_block(const void** block) {
  auto size = state_ == ARCHIVE_OK ? ahead_bytes_.get() : 0;
  if (state_ == ARCHIVE_OK && size <= 0)
    state_ = size == 0 ? ARCHIVE_EOF : ARCHIVE_FATAL;
  if (state_ != ARCHIVE_OK)
    return state_ == ARCHIVE_EOF ? 0 : -1;
  if (auto err = on_read_(static_cast<uint64_t>(size))) {
    refusal_ = std::move(err);
    state_ = ARCHIVE_FATAL;
    return -1;
  }
  current_.swap(ahead_);
  *block = current_.data();
  read_ahead();
  return size;
}

std::string layer_stream::finish() {
  for (const void* block = nullptr; state_ == ARCHIVE_OK;)
    read_block(&block);
  return state_ == ARCHIVE_EOF ? "sha256:" + hash_.finish() : "";
}

} // namespace agora
