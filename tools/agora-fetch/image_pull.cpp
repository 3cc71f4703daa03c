// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/image_pull.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/isolation/cache_partitions.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/registry_login.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/validation/container_options.hpp"
#include "tools/agora-fetch/layer_check.hpp"
#include "tools/agora-fetch/layer_pull.hpp"
#include "tools/agora-fetch/layer_unpack.hpp"
#include "tools/agora-fetch/manifest_head.hpp"
#include "tools/agora-fetch/pull_tools.hpp"
#include "tools/agora-fetch/store_pull.hpp"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <fstream>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// A registry that does not name a digest within this time hangs.
constexpr std::chrono::seconds inspect_timeout{60};
/// Then skopeo is asked again, since registries.conf may have changed.
constexpr std::chrono::hours location_lifetime{1};
/// Of one role, and of all roles below a top-level one. Tenants share no slots,
/// so a slow registry holds up only those who use it.
constexpr size_t parallel_pulls = 4;
constexpr size_t parallel_family_pulls = 16;
/// Relative, since the tools take a colon for the end of the path.
constexpr auto staged_layout = "layout:image";
constexpr auto rewritten_layout = "rewritten:image";

std::string hex_of(const std::string& digest) {
  return digest.substr(digest.find(':') + 1);
}

class image_pull {
public:
  image_pull(const pull_plan& plan, registry_login login, bool stacks_layers)
    : plan_(plan),
      stacks_layers_(stacks_layers),
      login_(std::move(login)),
      partition_(partition_of(plan.role)),
      cache_(plan.work_dir, plan.role, plan.has_agent_login),
      staging_(cache_.staging(plan.key)),
      name_(plan.resolves_tag ? image_cache::name_of_pinned(plan.reference)
                              : image_cache::name_of(plan.reference)),
      deadline_(pull_clock::now() + std::chrono::milliseconds{plan.timeout_ms}),
      tools_{plan_, login_, staging_, deadline_} {
    // nop
  }

  image_pull(const image_pull&) = delete;
  image_pull& operator=(const image_pull&) = delete;

  ~image_pull() {
    std::error_code ignored;
    fs::remove_all(staging_, ignored);
  }

  status run() {
    auto launched = fs::file_time_type::clock::now();
    if (auto code = make_directories(staging_ / "trash", 0700))
      return fail(errc::io_failed,
                  "cannot write in the image cache: " + code.message());
    // Of many instances of one image, the first one pulls.
    auto turn = tools_.await_lock(cache_, partition_ + " image " + name_, 1);
    if (!turn)
      return turn.error();
    // Registries limit look-ups, so launches that wait together share one. An
    // earlier one could have missed the push that this launch is for.
    if (((!plan_.always_pulls && !plan_.resolves_tag)
         || cache_.is_confirmed_since(name_, launched))
        && cache_.lease(name_, plan_.key))
      return note_digest({});
    auto asked = fs::file_time_type::clock::now();
    if (auto same = lease_if_unchanged(); !same.empty()) {
      cache_.confirm(name_, asked);
      return note_digest(same);
    }
    std::string log;
    auto digest
      = is_local_image(plan_.reference) ? std::string{} : resolve_digest(log);
    if (auto cached = stand_in();
        !digest && !cached.empty() && cache_.lease(cached, plan_.key)) {
      cache_.remember(name_, cache_.digest_of(cached));
      cache_.confirm(name_, asked);
      return note_digest({});
    }
    if (!digest)
      return digest.error();
    // The role may have it by another tag.
    auto alias = digest->empty() ? name_ : image_cache::name_of_digest(*digest);
    auto err = !digest->empty() && cache_.lease(alias, plan_.key)
                 ? status{}
                 : download(*digest, alias);
    if (!err) {
      cache_.remember(name_, cache_.digest_of(alias));
      cache_.confirm(name_, asked);
      if (auto location = manifest_location(log); !location.empty())
        cache_.remember_location(name_, location);
      err = note_digest(*digest);
    }
    // On a full disk, the next attempt gets the room of all unused images.
    cache_.evict(code_of(err) == errc::store_full ? 0 : plan_.cache_bytes,
                 staging_ / "trash");
    return err;
  }

private:
  /// Tells the agent what a resolved tag means. Such a tag has a name of its
  /// own in the cache, or a new app would change the image of the tasks that
  /// are not pinned, or to which a release rolls back.
  /// @param digest Empty if the registry has not just named it.
  status note_digest(const std::string& digest) const {
    if (!plan_.resolves_tag)
      return {};
    if (cache_.digest_of(plan_.reference).empty())
      cache_.remember(plan_.reference, cache_.digest_of(name_));
    return std::ofstream{cache_.digest_note_of(plan_.key)}
               << (digest.empty() ? cache_.registry_digest_of(name_) : digest)
               << std::flush
             ? status{}
             : fail(errc::store_full, "it cannot be stored; is the disk full?");
  }

  /// The cached image that will do if the registry fails; empty for none.
  std::string stand_in() const {
    if (!plan_.resolves_tag || plan_.always_pulls)
      return {};
    for (const auto& name : {name_, plan_.reference})
      if (!cache_.digest_of(name).empty())
        return name;
    return {};
  }

  /// Leases the cached image if a HEAD shows that its tag still means it.
  /// @returns its digest; otherwise nothing.
  std::string lease_if_unchanged() const {
    auto location = cache_.location_of(name_, location_lifetime);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs now.
    const auto* file = std::getenv("REGISTRY_AUTH_FILE");
    auto digest = head_manifest(location,
                                login_.auth_file.empty() && file != nullptr
                                  ? read_small_file(file)
                                  : login_.auth_file,
                                plan_.is_insecure);
    return !digest.empty()
               && cache_.digest_of(image_cache::name_of_digest(digest))
                    == cache_.digest_of(name_)
               && cache_.lease(name_, plan_.key)
             ? digest
             : "";
  }

  std::string source() const {
    const auto& reference = plan_.reference;
    return is_local_image(reference) || reference.starts_with("docker://")
             ? reference
             : "docker://" + reference;
  }

  /// The source with `digest` in place of its tag.
  std::string pinned(const std::string& digest) const {
    if (is_local_image(plan_.reference))
      return plan_.reference;
    auto name = source().substr(0, source().find('@'));
    return name.substr(0, name.find(':', name.rfind('/'))) + "@" + digest;
  }

  /// Takes one GET of a manifest.
  /// @param log Gets skopeo's, which tells the manifest's location.
  result<std::string> look_up_tag(std::string& log) const {
    // A start from the cache must not wait long for a registry that is down.
    constexpr std::chrono::seconds brief_timeout{10};
    auto is_brief = !stand_in().empty();
    auto manifest
      = tools_.run_skopeo({"inspect", "--debug", "--raw", source()},
                          is_brief ? brief_timeout : inspect_timeout, &log,
                          is_brief ? 1 : registry_attempts);
    if (!manifest)
      return manifest;
    // The digest of Docker's first schema leaves out its signatures.
    if (auto parsed = parse_json(*manifest);
        parsed && !(*parsed)["signatures"].is_null())
      return tools_.run_skopeo(
        {"inspect", "--no-tags", "--format", "{{.Digest}}", source()},
        inspect_timeout);
    return "sha256:" + encode_hex(sha256_of(*manifest));
  }

  result<std::string> resolve_digest(std::string& log) const {
    std::string digest;
    if (auto at = plan_.reference.find('@'); at != std::string::npos) {
      digest = plan_.reference.substr(at + 1);
    } else if (is_built_image(plan_.reference)) {
      return fail(errc::invalid_argument, "a built image needs its digest");
    } else {
      auto said = look_up_tag(log);
      if (!said)
        return said;
      digest = trim_blanks(*said);
    }
    if (!is_image_digest(digest))
      return fail(errc::invalid_argument,
                  quoted_excerpt(digest) + " is no SHA-256 digest");
    return digest;
  }

  /// skopeo has checked the digests, except those of foreign layers.
  fs::path blob(const json_value& descriptor) const {
    auto digest = descriptor["digest"].text();
    std::erase(digest, '.');
    std::ranges::replace(digest, ':', '/');
    return staging_ / ("layout/blobs/" + digest);
  }

  /// Its descriptor.
  json_value copied_manifest() const {
    auto index = parse_json(read_small_file(staging_ / "layout/index.json"));
    return index && !(*index)["manifests"].items().empty()
             ? (*index)["manifests"].items()[0]
             : json_value{};
  }

  status check_layers(const json_value& manifest) const {
    constexpr uint64_t block_bytes = 4096;
    uint64_t total = 0;
    auto count = [&](uint64_t bytes) {
      total += std::clamp<uint64_t>(bytes, block_bytes, INT64_MAX);
      auto err = tools_.check_size(total);
      return err ? err : tools_.check_deadline();
    };
    for (const auto& layer : manifest["layers"].items())
      if (auto err = check_layer(blob(layer), count))
        return err;
    return {};
  }

  /// Converting a Docker image to OCI drops its Healthcheck, so this puts the
  /// original configuration in place of the copy's. Registries count requests,
  /// so it is skipped if the image's history shows that there is none.
  /// @returns the name under which the image is stored.
  result<std::string> restore_config(const std::string& digest,
                                     const fs::path& file) const {
    auto copied = copied_manifest()["digest"].text();
    auto config = read_small_file(file);
    if (copied == digest || plan_.reference.starts_with("oci:")
        || (mentions(config, {"created_by"})
            && !mentions(config, {"healthcheck"})))
      return hex_of(copied);
    auto original = tools_.run_skopeo(
      {"inspect", "--raw", "--config", pinned(digest)}, inspect_timeout);
    if (!original)
      return original;
    if (!mentions(*original, {"\"healthcheck\""}))
      return hex_of(copied);
    if (!(std::ofstream{staging_ / "config.json"} << *original << std::flush))
      return fail(errc::store_full, "it cannot be stored; is the disk full?");
    // Otherwise one role could choose the check that runs in another's image.
    return encode_hex(sha256_of(copied + *original));
  }

  /// Has skopeo download the blobs that the staged layout lacks.
  /// @param for_umoci Recompresses zstd, which umoci cannot read.
  /// @returns the manifest.
  result<json_value> copy_blobs(const std::string& digest,
                                bool for_umoci) const {
    discard({"layout/index.json"});
    if (is_built_image(plan_.reference)) {
      auto failed = copy_built_image(tools_, digest, staging_ / "layout");
      return failed ? failed
                    : parse_json(read_small_file(blob(copied_manifest())));
    }
    std::vector<std::string> arguments{"copy", "--quiet", "--remove-signatures",
                                       "--dest-compress-level=1"};
    if (for_umoci)
      arguments.emplace_back("--dest-compress-format=gzip");
    arguments.push_back(pinned(digest));
    arguments.push_back(std::string{"oci:"} + staged_layout);
    auto copied
      = tools_.run_skopeo(std::move(arguments), deadline_ - pull_clock::now());
    return copied ? parse_json(read_small_file(blob(copied_manifest())))
                  : copied.error();
  }

  void discard(std::initializer_list<const char*> staged) const {
    std::error_code ignored;
    for (const auto* name : staged)
      fs::remove_all(staging_ / name, ignored);
  }

  /// Leases the image as `name`.
  status download(const std::string& digest, const std::string& name) const {
    auto slot = tools_.await_lock(cache_, partition_ + " slot", parallel_pulls);
    auto family_slot
      = slot
          ? tools_.await_lock(cache_, partition_family(partition_) + " family",
                              parallel_family_pulls)
          : slot.error();
    if (!family_slot)
      return family_slot.error();
    std::error_code ignored;
    fs::current_path(staging_, ignored);
    // A fetcher that was killed may have left these.
    discard({"layout", "layers", "image", "rewritten", "config.json"});
    layer_pull layers{tools_, cache_};
    if (stacks_layers_)
      layers.skip_proven_layers();
    auto manifest = copy_blobs(digest, !stacks_layers_);
    // Each round has fewer empty blobs.
    while (manifest && stacks_layers_) {
      if (auto err = layers.hold(*manifest, staging_ / "image"))
        return err;
      if (!layers.remove_evicted_blobs(*manifest))
        break;
      manifest = copy_blobs(digest, false);
    }
    if (manifest && stacks_layers_) {
      auto err = store_stacked(layers, *manifest, digest, name);
      discard({"layers", "image"});
      if (code_of(err) != needs_flattening)
        return err;
      if (layers.remove_unusable_blobs(*manifest))
        manifest = copy_blobs(digest, true);
      tools_.note_progress("flattening it: " + text_of(err));
    }
    return manifest ? store_flat(*manifest, digest, name) : manifest.error();
  }

  /// The file of the configuration, after restore_config.
  fs::path config_of(const json_value& manifest) const {
    std::error_code ignored;
    auto original = staging_ / "config.json";
    return fs::exists(original, ignored) ? original : blob(manifest["config"]);
  }

  status store_stacked(layer_pull& layers, const json_value& manifest,
                       const std::string& digest,
                       const std::string& name) const {
    if (auto err = layers.check_blobs(manifest))
      return err;
    return store(manifest, digest, name, [&](const fs::path& image) {
      return layers.stack(config_of(manifest), image);
    });
  }

  status store_flat(const json_value& manifest, const std::string& digest,
                    const std::string& name) const {
    if (auto err = check_layers(manifest))
      return err;
    return store(manifest, digest, name, [&](const fs::path& image) {
      return unpack(manifest, image);
    });
  }

  /// The copy names the image, whatever its source has claimed. The role has
  /// proven that it has every layer, so it may share what another has unpacked.
  /// @param make Fills the image's directory, if the cache lacks it.
  status store(const json_value& manifest, const std::string& digest,
               const std::string& name,
               const std::function<status(const fs::path&)>& make) const {
    auto stored = restore_config(digest, blob(manifest["config"]));
    if (!stored)
      return stored.error();
    if (!cache_.insert({}, *stored, name, plan_.key))
      return {};
    auto err = make(staging_ / "image");
    return err ? err
               : cache_.insert(staging_ / "image", *stored, name, plan_.key);
  }

  status unpack_layout(const char* layout, const fs::path& root) const {
    return tools_.run_umoci({"raw", "unpack", "--image", layout, root});
  }

  status unpack_rewritten(const json_value& manifest,
                          const fs::path& root) const {
    auto check = [this] {
      auto full = tools_.check_room();
      return full ? full : tools_.check_deadline();
    };
    std::error_code ignored;
    fs::remove_all(root, ignored);
    if (auto err = tools_.run_umoci({"init", "--layout", "rewritten"}))
      return err;
    if (auto err = tools_.run_umoci({"new", "--image", rewritten_layout}))
      return err;
    auto copy = staging_ / "layer.tar";
    for (const auto& layer : manifest["layers"].items()) {
      if (auto err = rewrite_layer(blob(layer), copy, check))
        return err;
      if (auto err = tools_.run_umoci(
            {"raw", "add-layer", "--image", rewritten_layout, copy}))
        return err;
    }
    return unpack_layout(rewritten_layout, root);
  }

  status unpack(const json_value& manifest, const fs::path& image) const {
    std::error_code code;
    fs::create_directory(image, code);
    auto err = unpack_layout(staged_layout, image / "rootfs");
    if (err && mentions(text_of(err), {"unknown typeflag"}))
      err = unpack_rewritten(manifest, image / "rootfs");
    if (err)
      return err;
    auto bytes = disk_usage(image);
    fs::rename(config_of(manifest), image / "config.json", code);
    const unique_fd disk{::open(image.c_str(), O_RDONLY | O_CLOEXEC)};
    if (code || !(std::ofstream{image / "bytes"} << bytes << std::flush)
        || ::syncfs(disk.get()) != 0)
      return fail(errc::store_full, "it cannot be stored; is the disk full?");
    return {};
  }

  const pull_plan& plan_;
  bool stacks_layers_;
  registry_login login_;
  std::string partition_;
  image_cache cache_;
  fs::path staging_;
  std::string name_;
  pull_clock::time_point deadline_;
  pull_tools tools_;
};

} // namespace

status pull_image(const pull_plan& plan,
                  const std::optional<std::string>& login, bool stacks_layers) {
  if (plan.reference.empty() || plan.timeout_ms == 0)
    return fail(errc::invalid_argument, "agora-fetch is run by agents only");
  auto parsed = login ? parse_registry_login(*login) : registry_login{};
  return parsed ? image_pull{plan, std::move(*parsed), stacks_layers}.run()
                : parsed.error();
}

} // namespace agora
