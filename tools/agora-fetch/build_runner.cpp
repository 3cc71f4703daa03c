// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/build_runner.hpp"

#include "runtime/contract/built_images.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/isolation/registry_login.hpp"
#include "tools/agora-fetch/layer_unpack.hpp"
#include "tools/agora-fetch/restic.hpp"

#include <sys/mount.h>
#include <sys/stat.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sched.h>
#include <unistd.h>

namespace agora {

namespace {

/// tools/agora-buildkit relies on these paths.
bool make_builder_mounts() {
  return ::unshare(CLONE_NEWNS | CLONE_NEWCGROUP) == 0
         // Only this build sees it, and nothing in it reaches a disk.
         && ::mount("tmpfs", "/run/build", "tmpfs", 0, "mode=755") == 0
         && ::mkdir("/run/build/sys", 0755) == 0
         && ::mount("/sys", "/run/build/sys", nullptr, MS_BIND | MS_REC,
                    nullptr)
              == 0
         // runc needs a hierarchy of cgroup v2 to find that it can make no
         // cgroup. The tmpfs is there since a host with v2 would refuse the
         // same file system twice in one place.
         && ::mount("tmpfs", "/sys/fs/cgroup", "tmpfs", 0, nullptr) == 0
         && ::mount("cgroup2", "/sys/fs/cgroup", "cgroup2", MS_RDONLY, nullptr)
              == 0;
}

/// Returns only if it fails.
status start_buildkit() {
  constexpr const char* login_variable = "REGISTRY_LOGIN";
  if (own_variable(build_headroom_variable).empty())
    return fail(errc::invalid_argument, "this runs in a builder's container");
  // NOLINTBEGIN(concurrency-mt-unsafe)
  if (auto text = own_variable(login_variable); !text.empty()) {
    auto login = parse_registry_login(text);
    if (!login)
      return login.error();
    ::setenv(login_variable, login->auth_file.c_str(), 1);
  }
  ::setenv("TMPDIR", (builder_cache + std::string{"/tmp"}).c_str(), 1);
  // NOLINTEND(concurrency-mt-unsafe)
  ::umask(022);
  std::error_code ignored;
  std::filesystem::create_directories("/run/build", ignored);
  if (!make_builder_mounts())
    return fail(errc::permission_denied,
                "this kernel refuses the builder's mounts: "
                  + std::generic_category().message(errno));
  auto program = std::filesystem::canonical(builder_program, ignored)
                   .replace_filename(images::buildkit_program);
  ::execl(program.c_str(), program.c_str(), nullptr);
  return fail(errc::not_found, "the agent cannot run " + program.string());
}

} // namespace

int run_build() {
  images::write_message(STDOUT_FILENO,
                        json_object{{"error", text_of(start_buildkit())}});
  // The tool must be able to finish its request, and then read the reason.
  std::array<char, size_t{64} << 10> rest{};
  while (::read(STDIN_FILENO, rest.data(), rest.size()) > 0)
    continue;
  return 1;
}

status unpack_for_build(std::string_view mount,
                        const std::filesystem::path& blob,
                        const std::filesystem::path& layer) {
  // agora-buildkit watches the disk.
  const byte_meter unlimited = [](uint64_t) {
    return status{};
  };
  auto use = mount == "bind" ? layer_use::build_bind : layer_use::build_overlay;
  if (auto failed = unpack_layer(blob, layer, unlimited, unlimited, use))
    return failed;
  std::ifstream notes{layer / "notes"};
  // The root has this note too, with an empty path.
  for (std::string note; std::getline(notes, note, '\0');)
    if (use == layer_use::build_overlay && note.size() > 1
        && note[0] == static_cast<char>(layer_note::entered))
      return fail(needs_flattening, "a layer has files before their directory");
  return {};
}

} // namespace agora
