// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/images/image_store.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/base/human_amounts.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/security/sha256_stream.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace agora::images {

namespace {

namespace fs = std::filesystem;

std::vector<std::string> names_in(const fs::path& directory) {
  std::vector<std::string> names;
  std::error_code code;
  for (fs::directory_iterator at{directory, code}, end; !code && at != end;
       at.increment(code))
    names.push_back(at->path().filename());
  return names;
}

uint64_t bytes_in(const fs::path& directory) {
  uint64_t sum = 0;
  for (const auto& name : names_in(directory))
    if (struct stat info{}; ::stat((directory / name).c_str(), &info) == 0)
      sum += static_cast<uint64_t>(info.st_size);
  return sum;
}

std::chrono::seconds age_of(const fs::path& file) {
  std::error_code missing;
  auto time = fs::last_write_time(file, missing);
  return missing ? std::chrono::seconds{}
                 : duration_cast<std::chrono::seconds>(
                   fs::file_time_type::clock::now() - time);
}

bool touch(const fs::path& file) {
  return ::utimensat(AT_FDCWD, file.c_str(), nullptr, 0) == 0;
}

bool sync_path(const fs::path& path, int flags) {
  const unique_fd file{::open(path.c_str(), flags | O_CLOEXEC, 0600)};
  return file && ::fsync(file.get()) == 0;
}

} // namespace

status image_store::provide(const std::string& space,
                            const blob_descriptor& blob,
                            const std::vector<blob_source>& sources) {
  auto file = file_of({space, blob.name});
  // Its new time keeps it until the image is whole.
  if (const std::lock_guard guard{mutex_}; touch(file))
    return {};
  if (bytes_in(file.parent_path()) + blob.bytes > settings_.space_bytes)
    return fail(
      errc::store_full,
      "the images would exceed the masters' --image-store-size of "
        + human_mib(static_cast<double>(settings_.space_bytes) / 0x1p20));
  return save_blob(sources, blob, file, [&] {
    return free_share_of(root_) >= settings_.headroom
             ? status{}
             : fail(errc::store_full,
                    "a server's disk is too full for the image: "
                      + human_number(settings_.headroom * 100)
                      + " % must stay free");
  });
}

result<std::vector<blob_descriptor>>
image_store::parts_of(const image_id& image) const {
  return blobs_of(read_small_file(file_of(image)));
}

bool image_store::lacks_blob(const image_id& image) const {
  auto is_missing = [&](const blob_descriptor& blob) {
    return ::access(file_of({image.space, blob.name}).c_str(), F_OK) != 0
           && errno == ENOENT;
  };
  auto blobs = parts_of(image);
  return blobs ? std::ranges::any_of(*blobs, is_missing)
               : is_missing({image.name});
}

status image_store::commit(const stored_image& image,
                           const std::vector<blob_descriptor>& blobs) {
  const auto& [space, name] = image.id;
  const std::lock_guard guard{mutex_};
  for (const auto& blob : blobs)
    if (!touch(file_of({space, blob.name})) || !touch(file_of(image.id)))
      return fail(errc::timeout, "the image has taken too long to arrive");
  auto mark = mark_of(image.id);
  auto is_durable = sync_path(root_ / space / "blobs", O_DIRECTORY)
                    && sync_path(mark, O_WRONLY | O_CREAT);
  for (const auto& directory :
       {mark.parent_path(), root_ / space, root_, root_.parent_path()})
    is_durable = is_durable && sync_path(directory, O_DIRECTORY);
  std::error_code code;
  if (is_durable)
    fs::last_write_time(mark, fs::file_time_type::clock::now() - image.age,
                        code);
  else
    fs::remove(mark, code);
  return is_durable ? status{}
                    : fail(errc::io_failed, "cannot write " + mark.string());
}

status image_store::add(const stored_image& image,
                        const std::vector<blob_source>& sources) {
  const auto& [space, name] = image.id;
  if (!is_blob_name(space) || !is_blob_name(name))
    return fail(errc::invalid_argument, "that is no image's digest");
  if (renew(image.id))
    return {};
  for (const auto* part : {"blobs", "images", "sources"})
    if (auto code = make_directories(root_ / space / part, 0700))
      return fail(errc::io_failed,
                  "cannot create " + root_.string() + ": " + code.message());
  if (auto failed = provide(space, {name, manifest_bytes_limit}, sources))
    return failed;
  auto blobs = parts_of(image.id);
  if (!blobs)
    return blobs.error();
  for (const auto& blob : *blobs)
    if (auto failed = provide(space, blob, sources))
      return failed;
  return commit(image, *blobs);
}

bool image_store::renew(const image_id& image) {
  const std::lock_guard guard{mutex_};
  return is_blob_name(image.name) && !lacks_blob(image)
         && touch(mark_of(image));
}

void image_store::note_source(const image_id& image,
                              const std::string& key) const {
  if (is_blob_name(key))
    static_cast<void>(
      replace_file(root_ / image.space / "sources" / key, image.name));
}

std::string image_store::built_from(const std::string& space,
                                    const std::string& key) const {
  auto name = read_small_file(root_ / space / "sources" / key);
  return is_blob_name(name) ? name : "";
}

std::vector<stored_image> image_store::list() const {
  std::vector<stored_image> all;
  for (const auto& space : names_in(root_))
    for (const auto& name : names_in(root_ / space / "images"))
      all.push_back({{space, name}, age_of(mark_of({space, name}))});
  return all;
}

uint64_t image_store::bytes() const {
  uint64_t sum = 0;
  for (const auto& space : names_in(root_))
    sum += bytes_in(root_ / space / "blobs");
  return sum;
}

bool image_store::drop_if_damaged(const image_id& blob) {
  const unique_fd file{::open(file_of(blob).c_str(), O_RDONLY | O_CLOEXEC)};
  sha256_stream hash;
  std::string part(size_t{1} << 20, '\0');
  ssize_t size = 0;
  while (file && (size = ::read(file.get(), part.data(), part.size())) > 0)
    hash.add({part.data(), static_cast<size_t>(size)});
  if (!file || (size < 0 ? errno != EIO : hash.finish() == blob.name))
    return false;
  const std::lock_guard guard{mutex_};
  ::unlink(file_of(blob).c_str());
  for (const auto& image : list())
    if (image.id.space == blob.space && lacks_blob(image.id))
      ::unlink(mark_of(image.id).c_str());
  return true;
}

void image_store::note_completeness(bool is_complete) const {
  std::error_code ignored;
  if (is_complete)
    fs::remove(root_ / incomplete_store_mark, ignored);
  else if (fs::create_directories(root_, ignored); !ignored)
    std::ofstream{root_ / incomplete_store_mark}.flush();
}

void image_store::sweep(const std::string& space) const {
  std::set<std::string> used;
  std::error_code code;
  for (fs::directory_iterator at{root_ / space / "images", code}, end;
       !code && at != end; at.increment(code)) {
    auto name = at->path().filename().string();
    auto blobs = parts_of({space, name});
    // Its layers are not known, so any blob may be one of them.
    if (!blobs)
      return;
    used.insert(name);
    for (const auto& blob : *blobs)
      used.insert(blob.name);
  }
  // A mark that came back after a power loss would lack its blobs.
  if (code || !sync_path(root_ / space / "images", O_DIRECTORY))
    return;
  for (const auto& name : names_in(root_ / space / "blobs"))
    if (auto file = file_of({space, name});
        !used.contains(name) && age_of(file) >= settings_.lifetime)
      fs::remove(file, code);
  for (const auto& key : names_in(root_ / space / "sources"))
    if (!used.contains(built_from(space, key)))
      fs::remove(root_ / space / "sources" / key, code);
}

size_t image_store::collect(const std::set<std::string>& named) {
  const std::lock_guard guard{mutex_};
  size_t removed = 0;
  for (const auto& [id, age] : list())
    if (lacks_blob(id))
      ::unlink(mark_of(id).c_str());
    else if (named.contains(id.name))
      touch(mark_of(id));
    else if (age >= settings_.lifetime && ::unlink(mark_of(id).c_str()) == 0)
      ++removed;
  for (const auto& space : names_in(root_))
    sweep(space);
  return removed;
}

void find_digests(std::string_view bytes, std::set<std::string>& names) {
  constexpr std::string_view algorithm = "sha256:";
  constexpr size_t digits = 64;
  for (auto at = bytes.find(algorithm); at != std::string_view::npos;
       at = bytes.find(algorithm, at + 1))
    if (auto name = bytes.substr(at + algorithm.size(), digits);
        is_blob_name(name))
      names.emplace(name);
}

} // namespace agora::images
