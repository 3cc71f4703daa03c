// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/builder_files.hpp"

#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/images/blob_transfer.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/security/crypto.hpp"

#include <sys/stat.h>

#include <fstream>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// Links into /usr on most hosts.
constexpr std::array program_directories{"/bin", "/lib", "/lib64", "/sbin"};

/// In a container's directory: a link to the name of its project's cache.
constexpr const char* cache_link = "build-cache-as";

/// A build stops this far before the agent would evict other data.
constexpr double headroom_margin = 0.01;

std::string builder_configuration(
  const isolation_settings& settings,
  const std::vector<std::pair<std::string, std::string>>& variables) {
  json_array environment{
    "PATH=" + std::string{host_path},
    std::string{build_headroom_variable} + "="
      + std::to_string(settings.disk_headroom + headroom_margin),
    "AGORA_BUILD_CACHE_BYTES=" + std::to_string(settings.build_cache_bytes),
    "AGORA_INSECURE_REGISTRIES="
      + join_words({settings.insecure_registries.begin(),
                    settings.insecure_registries.end()})};
  for (const auto& [name, value] : variables)
    if (ascii_lower(name).ends_with("_proxy")
        && value.find('@') == std::string::npos)
      environment.emplace_back(std::string{name}.append("=").append(value));
  return to_json(json_object{{"config", json_object{{"Env", environment}}}});
}

fs::path base_images_of(const container_start& what, const fs::path& work_dir) {
  return container_directory(work_dir, what.container.text())
         / images::base_images_name;
}

/// It is measured once, and noted beside the cache, where no build can write.
uint64_t bytes_of_cache(const fs::path& cache) {
  auto note = fs::path{cache}.replace_extension("bytes");
  uint64_t bytes = 0;
  if (!(std::ifstream{note} >> bytes))
    std::ofstream{note} << (bytes = disk_usage(cache));
  return bytes;
}

} // namespace

bool is_builder(const container_config& config) {
  return config.options.image == builder_image;
}

std::vector<std::string> missing_base_images(const container_start& what,
                                             const fs::path& work_dir) {
  if (std::error_code code; !is_builder(*what.config)
                            || fs::exists(base_images_of(what, work_dir), code))
    return {};
  for (const auto& variable : what.command.environment().variables())
    if (variable.name() == images::base_images_variable)
      return split_words(variable.value());
  return {};
}

std::vector<fs::path> find_builder_paths(const host_view& view,
                                         const fs::path& program) {
  std::vector<fs::path> wanted{"/usr",
                               "/etc/alternatives",
                               "/etc/containers/certs.d",
                               "/etc/containers/policy.json",
                               "/etc/containers/registries.conf",
                               "/etc/containers/registries.conf.d",
                               "/etc/ld.so.cache",
                               "/etc/pki",
                               "/etc/ssl/certs"};
  std::error_code code;
  for (const auto* path : program_directories)
    if (!fs::is_symlink(path, code))
      wanted.emplace_back(path);
  wanted.insert(wanted.end(), view.programs.begin(), view.programs.end());
  auto fetcher = fs::canonical(program, code);
  wanted.push_back(fetcher);
  wanted.push_back(fetcher.replace_filename(images::buildkit_program));
  std::vector<fs::path> paths;
  for (const auto& path : wanted)
    if (path.is_absolute()
        && std::ranges::none_of(paths, [&](const fs::path& above) {
             return path_within(path, above).has_value();
           }))
      paths.push_back(path);
  return paths;
}

status make_builder_image(
  const fs::path& image, const isolation_settings& settings,
  const fs::path& program,
  const std::vector<std::pair<std::string, std::string>>& variables) try {
  auto root = image / "rootfs";
  fs::remove_all(image);
  make_directories(root / "var", 0755);
  for (const auto* path : {"tmp", "var/tmp"})
    make_directories(root / path, 01777);
  for (const auto* path : program_directories)
    if (fs::is_symlink(path))
      fs::copy_symlink(path, root.string() + path);
  fs::create_symlink(fs::canonical(program), root.string() + builder_program);
  for (const auto& [path, text] : std::map<fs::path, std::string>{
         {image / "config.json", builder_configuration(settings, variables)},
         {root / "etc/group", "root:x:0:\n"},
         {root / "etc/passwd", "root:x:0:0::/root:/bin/sh\n"}})
    if (make_directories(path.parent_path(), 0755)
        || !(std::ofstream{path} << text << std::flush)
        || ::chmod(path.c_str(), 0644) != 0)
      return fail(errc::io_failed, "cannot write " + path.string());
  return {};
} catch (const fs::filesystem_error& error) {
  return fail(errc::io_failed, error.what());
}

void add_builder_mounts(const host_facts& facts, const container_start& what,
                        isolation_spec& spec) {
  // A registry's certificate may be installed after the agent has started.
  for (const auto& path : facts.builder_paths)
    if (std::error_code code; fs::exists(path, code))
      spec.mounts.push_back({.target = path,
                             .base = path,
                             .options = "nosuid,nodev,private",
                             .read_only = true});
  // The builder needs Agora's programs, even in a hidden directory.
  for (const auto& path : facts.view.hidden)
    if (std::ranges::any_of(facts.builder_paths,
                            [&](const fs::path& above) {
                              return path_within(path, above).has_value();
                            })
        && std::ranges::none_of(facts.view.programs, [&](const fs::path& own) {
             return path_within(own, path).has_value();
           }))
      spec.mounts.push_back({.what = mount_spec::kind::cover, .target = path});
  auto bases = base_images_of(what, facts.work_dir);
  if (std::error_code code; fs::exists(bases, code))
    spec.mounts.push_back({.target = fs::path{"/"} / images::base_images_name,
                           .base = bases,
                           .read_only = true});
  spec.mounts.push_back(
    {.target = builder_cache,
     .base = container_directory(facts.work_dir, what.container.text())
             / build_cache_name});
}

build_caches::build_caches(fs::path work_dir,
                           const isolation_settings& settings)
  : work_dir_(std::move(work_dir)),
    root_(settings.build_cache_dir.empty()
            ? work_dir_ / "builds"
            : fs::path{settings.build_cache_dir}),
    bytes_limit_(settings.build_cache_bytes),
    headroom_(settings.disk_headroom) {
  // nop
}

bool build_caches::is_disk_full() const {
  return images::free_share_of(work_dir_) < headroom_ + 2 * headroom_margin;
}

status build_caches::take(const container_start& what) const {
  const auto& config = *what.config;
  if (!is_builder(config))
    return {};
  // A project's token can run tasks only in its group.
  auto group = fs::path{origin_of_task(config.task).path}.parent_path();
  auto root_id = root_id_of(config);
  auto name = encode_hex(sha256_of(
    join_words({images::space_of(config.scope), std::to_string(root_id),
                config.confinement.role(), group})));
  auto own = container_directory(work_dir_, what.container.text());
  auto cache = own / build_cache_name;
  auto code = make_directories(root_, 0700);
  ::unlink((own / cache_link).c_str());
  if (!code)
    fs::create_symlink(name, own / cache_link, code);
  if (!code && ::rename((root_ / name).c_str(), cache.c_str()) != 0)
    code = errno == EXDEV ? std::make_error_code(std::errc::cross_device_link)
                          : make_directories(cache, 0700);
  if (!code && ::lchown(cache.c_str(), root_id, root_id) != 0)
    code = {errno, std::generic_category()};
  return code ? fail(errc::io_failed,
                     "cannot provide the build's cache: " + code.message())
              : status{};
}

bool build_caches::put_back(const container_id& container) const {
  auto own = container_directory(work_dir_, container.text());
  std::error_code code;
  auto name = fs::read_symlink(own / cache_link, code);
  if (code)
    return false;
  if (!is_disk_full())
    fs::rename(own / build_cache_name, root_ / name, code);
  fs::remove((root_ / name).replace_extension("bytes"), code);
  // What is left may be half deleted at the next start.
  fs::remove(own / cache_link, code);
  return true;
}

std::vector<fs::path> build_caches::expire() const {
  constexpr std::chrono::days lifetime{30};
  auto trash = work_dir_ / "expired-builds";
  // The newest comes first. A rename sets the time of the last change.
  std::multimap<time_t, fs::path, std::greater<>> caches;
  std::error_code code;
  for (fs::directory_iterator at{root_, code}, end; !code && at != end;
       at.increment(code))
    if (struct stat info{}; images::is_blob_name(at->path().filename().native())
                            && ::lstat(at->path().c_str(), &info) == 0)
      caches.emplace(info.st_ctime, at->path());
  auto oldest = std::chrono::system_clock::now() - lifetime;
  auto room = caches.empty() || is_disk_full() ? 0 : bytes_limit_;
  for (auto [used, path] : caches) {
    if (auto bytes = bytes_of_cache(path);
        bytes <= room
        && std::chrono::system_clock::from_time_t(used) > oldest) {
      room -= bytes;
      continue;
    }
    make_directories(trash, 0700);
    fs::rename(path, trash / path.filename(), code);
    fs::remove(path.replace_extension("bytes"), code);
  }
  return fs::exists(trash, code) ? std::vector{trash} : std::vector<fs::path>{};
}

} // namespace agora
