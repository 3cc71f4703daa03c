// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/layer_store.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/isolation/cache_partitions.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <fcntl.h>

namespace agora {

namespace fs = std::filesystem;

namespace {

/// Of one layer. A tenant can make up any number of roles.
constexpr int family_proofs_limit = 256;

std::vector<std::string> names_in_cache(const fs::path& directory) {
  std::vector<std::string> names;
  std::error_code code;
  for (fs::directory_iterator at{directory, code}; !code && at != end(at);
       at.increment(code))
    names.push_back(at->path().filename());
  return names;
}

status layer_store_failure(std::error_code code) {
  return fail(code == std::errc::no_space_on_device ? errc::store_full
                                                    : errc::io_failed,
              "cannot write in the image cache: " + code.message());
}

} // namespace

bool sync_renames(const fs::path& directory) {
  const unique_fd file{::open(directory.c_str(), O_DIRECTORY | O_CLOEXEC)};
  return file && ::fsync(file.get()) == 0;
}

layer_store::layer_store(fs::path root, std::string holder)
  : root_(std::move(root)), holder_(std::move(holder)) {
  // nop
}

bool layer_store::has(const std::string& layer) const {
  return ::access(path_of(layer).c_str(), F_OK) == 0;
}

std::set<std::string> layer_store::proven() const {
  std::set<std::string> layers;
  for (const auto& layer : names_in_cache(root_ / "layers"))
    if (::access((path_of(layer) / ("proof." + holder_)).c_str(), F_OK) == 0)
      layers.insert(layer);
  return layers;
}

void layer_store::note_proof(const std::string& layer) const {
  int count = 0;
  for (const auto& name : names_in_cache(path_of(layer)))
    count += name.starts_with("proof." + partition_family(holder_)) ? 1 : 0;
  // Without the note, the holder merely downloads the blob again.
  if (count < family_proofs_limit)
    ::mknod((path_of(layer) / ("proof." + holder_)).c_str(), S_IFREG | 0600, 0);
}

status layer_store::link(const fs::path& image,
                         const std::vector<std::string>& layers) const {
  auto code = make_directories(image, 0700);
  for (size_t i = 0; !code && i < layers.size(); ++i)
    fs::create_symlink("../../layers/" + layers[i],
                       image / std::to_string(i + 1), code);
  return code ? layer_store_failure(code) : status{};
}

status layer_store::insert(const fs::path& staged) const {
  if (auto code = make_directories(root_ / "layers", 0700))
    return layer_store_failure(code);
  for (const auto& layer : names_in_cache(staged)) {
    std::error_code code;
    fs::rename(staged / layer, path_of(layer), code);
    // Another fetcher may have been first, whose layer is the same.
    if (code && !has(layer))
      return layer_store_failure(code);
    note_proof(layer);
  }
  // After a power loss, no image may be there without its layers.
  return sync_renames(root_ / "layers")
           ? status{}
           : layer_store_failure({errno, std::generic_category()});
}

void layer_store::collect(const fs::path& trash) const {
  std::set<std::string> used;
  for (const auto& image : names_in_cache(root_ / "stacked"))
    for (auto& layer : layers_of(root_ / "stacked" / image))
      used.insert(std::move(layer));
  for (const auto& key : names_in_cache(root_ / "staging"))
    for (auto& layer : layers_of(root_ / "staging" / key / "image"))
      used.insert(std::move(layer));
  auto unused = names_in_cache(root_ / "layers");
  std::erase_if(unused, [&](const auto& one) {
    return used.contains(one);
  });
  if (unused.empty())
    return;
  // A power loss must bring back neither an image whose layers are gone, nor a
  // layer whose files are.
  sync_renames(root_ / "stacked");
  std::error_code ignored;
  for (const auto& layer : unused)
    fs::rename(path_of(layer), trash / ("layer-" + layer), ignored);
  sync_renames(root_ / "layers");
}

} // namespace agora
