// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/layer_pull.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/isolation/cache_partitions.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/validation/container_options.hpp"
#include "tools/agora-fetch/layer_stack.hpp"
#include "tools/agora-fetch/layer_unpack.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <fstream>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// The shim names them all in the 4096 bytes of a mount's options.
constexpr size_t stacked_layers_limit = 200;

/// Empty if it is no SHA-256 digest.
std::string layer_name(const json_value& descriptor) {
  const auto& digest = descriptor["digest"].text();
  return is_image_digest(digest) ? digest.substr(digest.find(':') + 1) : "";
}

/// Overlayfs refuses a layer twice, so only the upper one stays.
std::vector<std::string> distinct_layers(const std::vector<std::string>& all) {
  std::vector<std::string> layers;
  for (const auto& layer : all) {
    std::erase(layers, layer);
    layers.push_back(layer);
  }
  return layers;
}

} // namespace

layer_pull::layer_pull(const pull_tools& tools, const image_cache& cache)
  : tools_(tools),
    cache_(cache),
    store_(cache.layers()),
    blobs_(tools.staging / "layout/blobs/sha256"),
    staged_(tools.staging / "layers") {
  // nop
}

void layer_pull::skip_proven_layers() {
  make_directories(blobs_, 0700);
  for (const auto& layer : store_.proven())
    if (::mknod((blobs_ / layer).c_str(), S_IFREG | 0600, 0) == 0)
      skipped_.insert(layer);
}

status layer_pull::hold(const json_value& manifest,
                        const fs::path& image) const {
  std::vector<std::string> all;
  for (const auto& descriptor : manifest["layers"].items())
    if (all.size() < stacked_layers_limit)
      all.push_back(layer_name(descriptor));
  std::error_code ignored;
  fs::remove_all(image, ignored);
  return cache_.hold_layers(image, distinct_layers(all));
}

bool layer_pull::remove_evicted_blobs(const json_value& manifest) {
  auto is_incomplete = false;
  for (const auto& descriptor : manifest["layers"].items())
    if (auto layer = layer_name(descriptor);
        !store_.has(layer) && skipped_.erase(layer) > 0) {
      ::unlink((blobs_ / layer).c_str());
      is_incomplete = true;
    }
  return is_incomplete;
}

status layer_pull::check_blobs(const json_value& manifest) {
  const auto& all = manifest["layers"].items();
  if (all.empty() || all.size() > stacked_layers_limit)
    return fail(needs_flattening, "it has no layer, or too many");
  auto proven = skipped_;
  for (const auto& descriptor : all) {
    auto layer = layer_name(descriptor);
    if (proven.insert(layer).second) {
      // skopeo neither downloads nor checks a foreign layer.
      if (layer.empty() || digest_of_file(blobs_ / layer) != layer)
        return fail(needs_flattening, "a layer is missing");
      store_.note_proof(layer);
    }
    layers_.push_back(layer);
  }
  return {};
}

fs::path layer_pull::place_of(const std::string& layer) const {
  return store_.has(layer) ? store_.path_of(layer) : staged_ / layer;
}

/// @returns locks that keep the role's other pulls from unpacking them too.
result<std::vector<unique_fd>> layer_pull::unpack_new_layers() const {
  constexpr uint64_t block_bytes = 4096;
  constexpr uint64_t unchecked_bytes_limit = uint64_t{1} << 20;
  uint64_t total = 0;
  uint64_t unpacked = 0;
  uint64_t unchecked = 0;
  auto check = [&](uint64_t bytes) {
    if ((unchecked += bytes) < unchecked_bytes_limit)
      return status{};
    unchecked = 0;
    tools_.note_progress(std::to_string(unpacked >> 20) + " MiB unpacked");
    auto full = tools_.check_room();
    return full ? full : tools_.check_deadline();
  };
  auto on_read = [&](uint64_t bytes) {
    unpacked += bytes;
    return check(bytes);
  };
  auto on_entry = [&](uint64_t bytes) {
    total += std::clamp<uint64_t>(bytes, block_bytes, INT64_MAX);
    auto err = tools_.check_size(total);
    return err ? err : check(block_bytes);
  };
  std::vector<unique_fd> locks;
  // In one order, so that no two pulls wait for each other.
  for (const auto& layer : std::set(layers_.begin(), layers_.end())) {
    auto lock = tools_.await_lock(
      cache_, partition_of(tools_.plan.role) + " layer " + layer, 1);
    if (!lock)
      return lock.error();
    auto is_new = !store_.has(layer);
    if (is_new && skipped_.contains(layer))
      return fail(needs_flattening, "a layer was evicted meanwhile");
    auto before = total;
    if (is_new) {
      locks.push_back(std::move(*lock));
      if (auto err
          = unpack_layer(blobs_ / layer, staged_ / layer, on_read, on_entry))
        return err;
    }
    uint64_t bytes = 0;
    std::ifstream{place_of(layer) / "bytes"} >> bytes;
    total = std::max(total, before + bytes);
    // These are whole blocks, so the image's files may still be small enough.
    if (tools_.check_size(total))
      return fail(needs_flattening, "its layers are larger than the cache");
  }
  return locks;
}

status layer_pull::stack(const fs::path& config, const fs::path& image) const {
  auto text = read_small_file(config);
  auto parsed = parse_json(text);
  if (!parsed || (*parsed)["rootfs"]["type"].text() != "layers"
      || (*parsed)["rootfs"]["diff_ids"].items().size() != layers_.size())
    return fail(needs_flattening, "its configuration lists other layers");
  auto locks = unpack_new_layers();
  if (!locks)
    return locks.error();
  std::map<std::string, fs::path> places;
  std::vector<fs::path> stacked;
  for (const auto& diff_id : (*parsed)["rootfs"]["diff_ids"].items()) {
    const auto& layer = layers_[stacked.size()];
    // Another tenant may store it meanwhile, and one layer needs one path.
    stacked.push_back(places.emplace(layer, place_of(layer)).first->second);
    if (read_small_file(stacked.back() / "diff-id") != diff_id.text())
      return fail(needs_flattening, "a layer has another diff id");
  }
  if (auto err = stack_layers(stacked, image / "top", [this] {
        return tools_.check_deadline();
      }))
    return err;
  const unique_fd disk{::open(image.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!(std::ofstream{image / "config.json"} << text << std::flush)
      || !(std::ofstream{image / "bytes"} << disk_usage(image) << std::flush)
      || ::syncfs(disk.get()) != 0)
    return fail(errc::store_full, "it cannot be stored; is the disk full?");
  return store_.insert(staged_);
}

bool layer_pull::remove_unusable_blobs(const json_value& manifest) const {
  auto is_incomplete = false;
  for (const auto& descriptor : manifest["layers"].items())
    if (auto layer = layer_name(descriptor);
        skipped_.contains(layer)
        || (!layer.empty()
            && mentions(descriptor["mediaType"].text(), {"zstd"}))) {
      ::unlink((blobs_ / layer).c_str());
      is_incomplete = true;
    }
  // skopeo could take one of the others for a layer that it has recompressed.
  for (const auto& layer : skipped_)
    ::unlink((blobs_ / layer).c_str());
  return is_incomplete;
}

} // namespace agora
