// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/layer_check.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>
#include <archive.h>
#include <archive_entry.h>
#include <memory>
#include <vector>

namespace agora {

namespace {

namespace fs = std::filesystem;

using layer_archive = std::unique_ptr<archive, int (*)(archive*)>;

constexpr size_t layer_block_bytes = size_t{64} << 10;

layer_archive make_layer_reader() {
  layer_archive reader{archive_read_new(), archive_read_free};
  archive_read_support_filter_all(reader.get());
  archive_read_support_format_tar(reader.get());
  archive_read_support_format_empty(reader.get());
  return reader;
}

fs::path entry_path(const char* text) {
  return text == nullptr ? "" : text;
}

status rewrite_failure(archive* stream) {
  return fail(errc::io_failed,
              "a layer cannot be rewritten: "
                + entry_path(archive_error_string(stream)).string());
}

status copy_layer_data(archive* from, archive* to,
                       const std::function<status()>& check) {
  for (std::vector<char> block(layer_block_bytes);;) {
    if (auto err = check())
      return err;
    auto size = archive_read_data(from, block.data(), block.size());
    if (size <= 0)
      return size == 0 ? status{} : rewrite_failure(from);
    if (archive_write_data(to, block.data(), static_cast<size_t>(size)) < 0)
      return rewrite_failure(to);
  }
}

} // namespace

status check_layer_entry(archive_entry* entry) {
  auto name = entry_path(archive_entry_pathname(entry));
  auto hard_link = entry_path(archive_entry_hardlink(entry));
  auto about = "a layer's entry " + quoted_excerpt(name.native());
  if (std::ranges::count(name, "..") > 0)
    return fail(errc::invalid_argument, about + " has \"..\" in its name");
  // A symbolic link may lead anywhere: it is followed only within the root.
  if (std::ranges::count(hard_link, "..") > 0)
    return fail(errc::invalid_argument,
                about + " is a link out of the image's root");
  return {};
}

status check_layer(const fs::path& layer,
                   const std::function<status(uint64_t)>& count) {
  auto reader = make_layer_reader();
  auto state = archive_read_open_filename(reader.get(), layer.c_str(),
                                          layer_block_bytes);
  for (archive_entry* entry = nullptr;
       state == ARCHIVE_OK || state == ARCHIVE_WARN;) {
    state = archive_read_next_header(reader.get(), &entry);
    if (state != ARCHIVE_OK && state != ARCHIVE_WARN)
      break;
    if (auto err = check_layer_entry(entry))
      return err;
    if (auto err = count(static_cast<uint64_t>(archive_entry_size(entry))))
      return err;
  }
  return state == ARCHIVE_EOF
           ? status{}
           : fail(errc::invalid_argument,
                  "a layer is no tar archive: "
                    + entry_path(archive_error_string(reader.get())).string());
}

status rewrite_layer(const fs::path& layer, const fs::path& copy,
                     const std::function<status()>& check) {
  auto reader = make_layer_reader();
  const layer_archive writer{archive_write_new(), archive_write_free};
  archive_write_set_format_pax(writer.get());
  if (archive_read_open_filename(reader.get(), layer.c_str(), layer_block_bytes)
      < ARCHIVE_WARN)
    return rewrite_failure(reader.get());
  if (archive_write_open_filename(writer.get(), copy.c_str()) < ARCHIVE_WARN)
    return rewrite_failure(writer.get());
  for (archive_entry* entry = nullptr;;) {
    auto state = archive_read_next_header(reader.get(), &entry);
    if (state == ARCHIVE_EOF)
      break;
    if (state != ARCHIVE_OK && state != ARCHIVE_WARN)
      return rewrite_failure(reader.get());
    archive_entry_sparse_clear(entry);
    if (archive_write_header(writer.get(), entry) < ARCHIVE_WARN)
      return rewrite_failure(writer.get());
    if (auto err = copy_layer_data(reader.get(), writer.get(), check))
      return err;
  }
  return archive_write_close(writer.get()) == ARCHIVE_OK
           ? status{}
           : rewrite_failure(writer.get());
}

} // namespace agora
