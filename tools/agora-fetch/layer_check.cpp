// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/layer_check.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>
#include <archive.h>
#include <archive_entry.h>
#include <memory>

namespace agora {

namespace {

namespace fs = std::filesystem;

fs::path entry_path(const char* text) {
  return text == nullptr ? "" : text;
}

status check_layer_entry(archive_entry* entry) {
  auto name = entry_path(archive_entry_pathname(entry));
  auto hard_link = entry_path(archive_entry_hardlink(entry));
  auto link = entry_path(archive_entry_symlink(entry));
  auto about = "a layer's entry " + quoted_excerpt(name.native());
  if (std::ranges::count(name, "..") > 0)
    return fail(errc::invalid_argument, about + " has \"..\" in its name");
  auto target = (name.relative_path().parent_path() / link).lexically_normal();
  if (std::ranges::count(hard_link, "..") > 0
      || std::ranges::count(target, "..") > 0)
    return fail(errc::invalid_argument,
                about + " is a link out of the image's root");
  return {};
}

} // namespace

status check_layer(const fs::path& layer,
                   const std::function<status(uint64_t)>& count) {
  const std::unique_ptr<archive, int (*)(archive*)> reader{archive_read_new(),
                                                           archive_read_free};
  archive_read_support_filter_all(reader.get());
  archive_read_support_format_tar(reader.get());
  archive_read_support_format_empty(reader.get());
  auto state
    = archive_read_open_filename(reader.get(), layer.c_str(), size_t{64} << 10);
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

} // namespace agora
