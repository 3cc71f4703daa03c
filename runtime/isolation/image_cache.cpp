// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/image_cache.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/file.h>
#include <sys/stat.h>

#include <cstdlib>
#include <fcntl.h>
#include <fstream>
#include <map>
#include <set>

namespace agora {

namespace fs = std::filesystem;

bool is_local_image(const std::string& reference) {
  return reference.starts_with("oci:/")
         || reference.starts_with("oci-archive:/")
         || reference.starts_with("docker-archive:/");
}

std::string image_cache::name_of(const std::string& reference) {
  if (!is_local_image(reference))
    return reference;
  auto path = reference.substr(reference.find(':') + 1);
  path = path.substr(0, path.find(':'))
         + (reference.starts_with("oci:") ? "/index.json" : "");
  struct stat info {};
  ::stat(path.c_str(), &info);
  return reference + " " + std::to_string(info.st_ino) + " "
         + std::to_string(info.st_ctim.tv_sec) + "."
         + std::to_string(info.st_ctim.tv_nsec);
}

fs::path image_cache::reference_file(const std::string& name) const {
  return root_ / "references" / std::to_string(std::hash<std::string>{}(name));
}

std::string image_cache::digest_of(const std::string& name) const {
  auto text = read_small_file(reference_file(name));
  auto digest = text.substr(0, text.find('\n'));
  // Two names may have the same hash.
  return text == digest + "\n" + name + "\n" ? digest : "";
}

unique_fd image_cache::lock(const std::string& name, int how) const {
  make_directories(root_ / "locks", 0700);
  unique_fd file{::open((root_ / "locks" / name).c_str(),
                        O_RDONLY | O_CREAT | O_CLOEXEC, 0600)};
  return ::flock(file.get(), how) == 0 ? std::move(file) : unique_fd{};
}

bool image_cache::lease(const std::string& digest,
                        const std::string& key) const {
  auto guard = lock("cache", LOCK_SH);
  // The time of this file is that of the last use.
  return !digest.empty()
         && ::utimensat(AT_FDCWD,
                        (root_ / "unpacked" / digest / "bytes").c_str(),
                        nullptr, 0)
              == 0
         && ::symlink(("../../images/unpacked/" + digest).c_str(),
                      lease_of(key).c_str())
              == 0;
}

status image_cache::insert(const fs::path& image, const std::string& digest,
                           const std::string& name,
                           const std::string& key) const {
  auto guard = lock("cache", LOCK_SH);
  make_directories(root_ / "unpacked", 0700);
  make_directories(root_ / "references", 0700);
  // This fails if another fetcher was first, whose image is as good.
  std::error_code ignored;
  if (!image.empty())
    fs::rename(image, root_ / "unpacked" / digest, ignored);
  if (!lease(digest, key))
    return fail(errc::not_found, "the image is not in " + root_.string());
  std::ofstream{reference_file(name)} << digest << "\n" << name << "\n";
  return {};
}

void image_cache::evict(uint64_t bytes, const fs::path& trash) const {
  auto guard = lock("cache", LOCK_EX);
  std::error_code ignored;
  std::set<fs::path> leased;
  for (const auto& container : fs::directory_iterator{containers_, ignored})
    leased.insert(
      fs::read_symlink(container.path() / "image", ignored).filename());
  uint64_t total = 0;
  std::multimap<fs::file_time_type, std::pair<fs::path, uint64_t>> idle;
  for (const auto& image :
       fs::directory_iterator{root_ / "unpacked", ignored}) {
    auto size = std::strtoull(read_small_file(image.path() / "bytes").c_str(),
                              nullptr, 10);
    total += size;
    if (!leased.contains(image.path().filename()))
      idle.insert({fs::last_write_time(image.path() / "bytes", ignored),
                   {image.path(), size}});
  }
  for (auto at = idle.begin(); at != idle.end() && total > bytes; ++at) {
    const auto& [path, size] = at->second;
    fs::rename(path, trash / path.filename(), ignored);
    total -= size;
  }
  for (const auto& reference :
       fs::directory_iterator{root_ / "references", ignored}) {
    auto text = read_small_file(reference.path());
    if (!fs::exists(root_ / "unpacked" / text.substr(0, text.find('\n')),
                    ignored))
      fs::remove(reference.path(), ignored);
  }
}

} // namespace agora
