// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/files/upload_mark.hpp"

#include "runtime/process/proc_stat.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <fcntl.h>

namespace agora::files {

namespace {

constexpr const char* mark_attribute = "user.agora.upload";

} // namespace

bool is_mount_point(const tree_entry& entry) {
  return S_ISREG(entry.mode) && entry.size == 0 && entry.modified_ns == 0;
}

void upload_mark::add(const tree_entry& entry) {
  if (S_ISDIR(entry.mode) || is_mount_point(entry))
    return;
  // FNV-1a. The digest is stored, so this must not change.
  uint64_t hash = 0xcbf29ce484222325;
  for (auto byte : std::to_string(entry.modified_ns) + " "
                     + std::to_string(entry.size) + " " + entry.path + '\0'
                     + entry.link)
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  digest += hash ^ (hash >> 32);
  ++files;
}

std::string upload_mark::text() const {
  return std::to_string(digest) + " " + std::to_string(files) + " "
         + std::to_string(sent_ns) + " " + std::to_string(unwritten_ns) + " "
         + std::to_string(changed_ns);
}

upload_mark upload_mark::parse(std::string_view text) {
  upload_mark mark;
  return take_number(text, mark.digest) && take_number(text, mark.files)
             && take_number(text, mark.sent_ns)
             && take_number(text, mark.unwritten_ns)
             && take_number(text, mark.changed_ns)
           ? mark
           : upload_mark{};
}

upload_mark upload_mark::of(const std::string& volume) {
  std::array<char, 128> value{};
  ::getxattr(volume.c_str(), mark_attribute, value.data(), value.size() - 1);
  return parse(value.data());
}

void upload_mark::store(const std::string& volume) const {
  auto value = text();
  ::setxattr(volume.c_str(), mark_attribute, value.data(), value.size(), 0);
}

bool is_unwritten(const std::string& volume, uint64_t entries_limit) {
  auto sent = upload_mark::of(volume);
  upload_mark found;
  auto failed = walk_tree(AT_FDCWD, volume + "/.", [&](const auto& entry) {
    found.add(entry);
    return --entries_limit == 0 || found.files > sent.files ? walk::stop
                                                            : walk::proceed;
  });
  return failed.empty() && entries_limit > 0 && found.files == sent.files
         && found.digest == sent.digest;
}

} // namespace agora::files
