// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/image_cache.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/isolation/cache_partitions.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/security/crypto.hpp"

#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <fstream>
#include <map>
#include <set>
#include <vector>

namespace agora {

namespace fs = std::filesystem;

namespace {

constexpr uint64_t image_references_limit = 10'000;

constexpr const char* successor_lease = "next-image";

std::string digest_in(const fs::path& reference) {
  auto text = read_small_file(reference);
  return text.substr(0, text.find('\n'));
}

/// Each counts as one byte.
std::vector<cache_entry> list_references(const fs::path& root) {
  std::vector<cache_entry> references;
  std::error_code ignored;
  for (const auto& file : fs::directory_iterator{root / "references", ignored})
    references.push_back({file.path().has_extension() ? file.path().stem() : "",
                          file.path(), 1, file.last_write_time(ignored)});
  return references;
}

/// An image that several roles have counts for the one with the fewest bytes,
/// so that a flood by another does not evict it.
void assign_partitions(std::vector<cache_entry>& images,
                       const std::vector<cache_entry>& references) {
  std::map<fs::path, std::set<std::string>> holders;
  for (const auto& reference : references)
    if (!reference.partition.empty())
      holders[digest_in(reference.path)].insert(reference.partition);
  std::map<std::string, uint64_t> bytes;
  for (const auto& image : images)
    for (const auto& holder : holders[image.path.filename()]) {
      bytes[partition_family(holder)] += image.bytes;
      bytes[holder] += image.bytes;
    }
  for (auto& image : images)
    if (const auto& all = holders[image.path.filename()]; !all.empty())
      image.partition
        = *std::ranges::min_element(all, {}, [&](const auto& one) {
            return std::pair{bytes[partition_family(one)], bytes[one]};
          });
}

uint64_t stored_bytes(const fs::path& directory) {
  return std::strtoull(read_small_file(directory / "bytes").c_str(), nullptr,
                       10);
}

/// What an image takes, and what it shares with others.
struct image_room {
  uint64_t own_bytes = 0;
  std::map<std::string, uint64_t> layer_bytes;
};

/// Like plan_evictions, but an image frees only the layers that no other has.
std::vector<fs::path>
plan_image_evictions(std::vector<cache_entry> images,
                     const std::map<fs::path, image_room>& rooms,
                     uint64_t bytes_limit) {
  uint64_t total = 0;
  std::map<std::string, uint64_t> users;
  std::map<std::pair<std::string, std::string>, uint64_t> partition_users;
  for (const auto& image : images) {
    total += rooms.at(image.path).own_bytes;
    for (const auto& [layer, bytes] : rooms.at(image.path).layer_bytes) {
      total += ++users[layer] == 1 ? bytes : 0;
      ++partition_users[{image.partition, layer}];
    }
  }
  // Otherwise a tenant with many releases on one base would seem the largest.
  for (auto& image : images) {
    image.bytes = rooms.at(image.path).own_bytes;
    for (const auto& [layer, bytes] : rooms.at(image.path).layer_bytes)
      image.bytes += bytes / partition_users[{image.partition, layer}];
  }
  // Small releases take little room, but each pull reads the links of them all.
  constexpr size_t images_limit = 1000;
  auto count = images.size();
  std::vector<fs::path> evicted;
  for (const auto& image : plan_evictions(std::move(images), 0)) {
    if (total <= bytes_limit && count - evicted.size() <= images_limit)
      break;
    evicted.push_back(image);
    total -= rooms.at(image).own_bytes;
    for (const auto& [layer, bytes] : rooms.at(image).layer_bytes)
      total -= --users[layer] == 0 ? bytes : 0;
  }
  return evicted;
}

} // namespace

bool is_local_image(const std::string& reference) {
  return reference.starts_with("oci:/")
         || reference.starts_with("oci-archive:/")
         || reference.starts_with("docker-archive:/");
}

std::string local_image_path(const std::string& reference) {
  auto path = reference.substr(reference.find(':') + 1);
  return path.substr(0, path.find(':'));
}

image_cache::image_cache(const fs::path& work_dir, const std::string& role,
                         bool has_agent_login)
  : root_(work_dir / "images"),
    containers_(work_dir / "containers"),
    partition_(partition_of(role)),
    has_agent_login_(has_agent_login) {
  // nop
}

std::string image_cache::name_of(const std::string& reference) {
  if (!is_local_image(reference))
    return reference;
  auto path = local_image_path(reference)
              + (reference.starts_with("oci:") ? "/index.json" : "");
  struct stat info {};
  ::stat(path.c_str(), &info);
  return reference + " " + std::to_string(info.st_ino) + " "
         + std::to_string(info.st_ctim.tv_sec) + "."
         + std::to_string(info.st_ctim.tv_nsec);
}

fs::path image_cache::reference_file(const std::string& name) const {
  auto hash = std::to_string(std::hash<std::string>{}(name));
  return root_ / "references"
         / (partition_.empty()
              ? hash
              : partition_ + (has_agent_login_ ? ".agent-" : ".") + hash);
}

std::string image_cache::digest_of(const std::string& name) const {
  auto text = read_small_file(reference_file(name));
  auto digest = text.substr(0, text.find('\n'));
  // Two names may have the same hash.
  return text == digest + "\n" + name + "\n" ? digest : "";
}

std::string image_cache::registry_digest_of(const std::string& name) const {
  auto start = digest_of(name) + "\n" + name_of_digest("");
  std::pair<fs::file_time_type, std::string> newest{fs::file_time_type::min(),
                                                    ""};
  std::error_code ignored;
  for (const auto& file :
       fs::directory_iterator{root_ / "references", ignored}) {
    auto text = read_small_file(file.path());
    if (!text.starts_with(start))
      continue;
    auto digest = text.substr(start.size(), text.size() - start.size() - 1);
    if (reference_file(name_of_digest(digest)) == file.path())
      newest = std::max(newest, {file.last_write_time(ignored), digest});
  }
  return newest.second;
}

unique_fd image_cache::open_lock(const char* file) const {
  make_directories(root_ / "locks", 0700);
  return unique_fd{::open((root_ / "locks" / file).c_str(),
                          O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
}

unique_fd image_cache::lock_all(int how) const {
  auto file = open_lock("cache");
  ::flock(file.get(), how);
  return file;
}

unique_fd image_cache::try_lock(const std::string& name) const {
  // A byte of one file. With SHA-256, nobody can aim at another tenant's.
  auto file = open_lock("pulls");
  struct flock range {};
  range.l_type = F_WRLCK;
  range.l_start
    = std::stoll(encode_hex(sha256_of(name)).substr(0, 15), nullptr, 16);
  range.l_len = 1;
  return ::fcntl(file.get(), F_OFD_SETLK, &range) == 0 ? std::move(file)
                                                       : unique_fd{};
}

bool image_cache::lease(const std::string& name, const std::string& key) const {
  auto digest = digest_of(name);
  return !digest.empty() && !insert({}, digest, name, key);
}

void image_cache::share_lease(const std::string& key,
                              const std::string& holder) const {
  auto link = containers_ / holder / successor_lease;
  // A failure risks only a second pull.
  std::error_code ignored;
  fs::remove(link, ignored);
  fs::copy_symlink(lease_of(key), link, ignored);
}

void image_cache::remember(const std::string& name,
                           const std::string& digest) const {
  auto guard = lock_all(LOCK_SH);
  if (digest_of(name) != digest)
    std::ofstream{reference_file(name)} << digest << "\n" << name << "\n";
}

void image_cache::confirm(const std::string& name,
                          fs::file_time_type asked) const {
  std::error_code ignored;
  fs::last_write_time(reference_file(name), asked, ignored);
}

bool image_cache::is_confirmed_since(const std::string& name,
                                     fs::file_time_type since) const {
  std::error_code missing;
  auto asked = fs::last_write_time(reference_file(name), missing);
  // The clock may have been set back.
  return !missing && since < asked && asked <= fs::file_time_type::clock::now();
}

bool image_cache::lease_resolved(const std::string& reference,
                                 const std::string& key,
                                 fs::file_time_type since) const {
  auto name = name_of_pinned(reference);
  auto digest = is_confirmed_since(name, since) ? registry_digest_of(name) : "";
  // By the digest, since a pull may move the tag meanwhile.
  return !digest.empty()
         && (std::ofstream{digest_note_of(key)} << digest << std::flush)
         && lease(name_of_digest(digest), key);
}

void image_cache::remember_location(const std::string& name,
                                    const std::string& location) const {
  auto guard = lock_all(LOCK_SH);
  // Like a reference, it begins with the digest, by which `evict` removes it.
  std::ofstream{reference_file("location " + name)} << digest_of(name) << "\n"
                                                    << name << "\n"
                                                    << location;
}

std::string image_cache::location_of(const std::string& name,
                                     std::chrono::seconds age) const {
  auto file = reference_file("location " + name);
  auto text = read_small_file(file);
  auto head = digest_of(name) + "\n" + name + "\n";
  std::error_code missing;
  auto written = fs::last_write_time(file, missing);
  return !missing && text.starts_with(head)
             && std::chrono::abs(fs::file_time_type::clock::now() - written)
                  < age
           ? text.substr(head.size())
           : "";
}

status image_cache::insert(const fs::path& image, const std::string& digest,
                           const std::string& name,
                           const std::string& key) const {
  auto guard = lock_all(LOCK_SH);
  make_directories(root_ / "references", 0700);
  if (!image.empty()) {
    // An older agent must not find a stacked image, which it cannot run.
    auto kind = root_ / (is_stacked_image(image) ? "stacked" : "unpacked");
    make_directories(kind, 0700);
    // This fails if another fetcher was first, whose image is as good.
    std::error_code ignored;
    fs::rename(image, kind / digest, ignored);
  }
  // The time of this file is that of the last use.
  if (auto place = place_of(digest);
      place.empty()
      || ::utimensat(AT_FDCWD, (root_ / place / "bytes").c_str(), nullptr, 0)
           != 0
      || ::symlink(("../../images" / place).c_str(), lease_of(key).c_str())
           != 0)
    return fail(errc::not_found, "the image is not in " + root_.string());
  remember(name, digest);
  return {};
}

fs::path image_cache::place_of(const std::string& digest) const {
  for (const fs::path kind : {"unpacked", "stacked"})
    if (std::error_code ignored; fs::exists(root_ / kind / digest, ignored))
      return kind / digest;
  return {};
}

layer_store image_cache::layers() const {
  return {root_, partition_ + (has_agent_login_ ? "-agent" : "-own")};
}

status image_cache::hold_layers(const fs::path& image,
                                const std::vector<std::string>& names) const {
  auto guard = lock_all(LOCK_SH);
  return layers().link(image, names);
}

void image_cache::evict(uint64_t bytes, const fs::path& trash) const {
  auto guard = lock_all(LOCK_EX);
  std::error_code ignored;
  std::set<fs::path> leased;
  for (const auto& container : fs::directory_iterator{containers_, ignored})
    for (const auto* link : {"image", successor_lease})
      leased.insert(
        fs::read_symlink(container.path() / link, ignored).filename());
  std::vector<cache_entry> images;
  std::map<fs::path, image_room> rooms;
  std::map<std::string, uint64_t> sizes;
  auto bytes_of = [&](const std::string& layer) {
    auto [known, is_new] = sizes.try_emplace(layer);
    return is_new ? known->second = stored_bytes(layers().path_of(layer))
                  : known->second;
  };
  for (const auto* kind : {"unpacked", "stacked"})
    for (const auto& entry : fs::directory_iterator{root_ / kind, ignored}) {
      const auto& image = entry.path();
      auto& room = rooms[image];
      auto whole = room.own_bytes = stored_bytes(image);
      for (const auto& layer : layers_of(image))
        whole += room.layer_bytes[layer] = bytes_of(layer);
      images.push_back({{},
                        image,
                        whole,
                        fs::last_write_time(image / "bytes", ignored),
                        leased.contains(image.filename())});
    }
  auto references = list_references(root_);
  assign_partitions(images, references);
  std::set<fs::path> changed;
  for (const auto& image :
       plan_image_evictions(std::move(images), rooms, bytes)) {
    fs::rename(image, trash / image.filename(), ignored);
    changed.insert(image.parent_path());
  }
  // A power loss must not bring an image back half deleted.
  for (const auto& directory : changed)
    sync_renames(directory);
  layers().collect(trash);
  for (const auto& reference : references)
    if (place_of(digest_in(reference.path)).empty())
      fs::remove(reference.path, ignored);
  for (const auto& reference :
       plan_evictions(list_references(root_), image_references_limit))
    fs::remove(reference, ignored);
}

} // namespace agora
