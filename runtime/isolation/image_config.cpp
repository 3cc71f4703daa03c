// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/image_config.hpp"

#include "runtime/base/architecture.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/proc_stat.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/validation/signal_names.hpp"

#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <elf.h>
#include <fcntl.h>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

namespace agora {

namespace {

using account_table = std::vector<std::vector<std::string>>;

/// Each row has at least seven columns.
account_table read_accounts(const std::filesystem::path& image,
                            const char* path) {
  auto file = open_in_image(image, path);
  account_table rows;
  if (struct stat info{};
      ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode))
    return rows;
  // A row takes far more memory than a short line, and tenants write these.
  constexpr size_t rows_limit = 50'000;
  std::istringstream lines{
    read_small_file("/proc/self/fd/" + std::to_string(file.get()))};
  for (std::string line;
       rows.size() < rows_limit && std::getline(lines, line);) {
    std::istringstream columns{line};
    for (auto& column : rows.emplace_back(7))
      std::getline(columns, column, ':');
  }
  return rows;
}

std::optional<uint32_t> account_number(std::string_view text) {
  uint64_t number = 0;
  if (!take_number(text, number) || !text.empty() || number > INT32_MAX)
    return std::nullopt;
  return static_cast<uint32_t>(number);
}

/// By name, or by number.
const std::vector<std::string>* find_account(const account_table& rows,
                                             const std::string& word) {
  auto found = std::ranges::find_if(rows, [&](const auto& row) {
    return account_number(row[2]) && (row[0] == word || row[2] == word);
  });
  return found == rows.end() ? nullptr : &*found;
}

result<user_ids> find_image_user(const std::filesystem::path& image,
                                 const std::string& name) {
  auto users = read_accounts(image, "etc/passwd");
  if (const auto* row = find_account(users, name))
    return user_ids{account_number((*row)[2]).value_or(0),
                    account_number((*row)[3]).value_or(0),
                    {},
                    (*row)[0],
                    (*row)[5]};
  // Earlier releases made the number its group, which files in volumes have.
  if (auto number = account_number(name))
    return user_ids{*number, 0, {*number}, name};
  auto host = look_up_user(name);
  if (!host)
    return fail(errc::not_found, "neither the image nor the host has a user "
                                   + quoted_excerpt(name));
  return user_ids{host->uid, host->gid, {}, host->name};
}

bool runs_architecture(const std::string& wanted) {
  const std::string own{host_architecture()};
  const std::map<std::string, std::string> qemu_names{
    {"386", "i386"}, {"amd64", "x86_64"}, {"arm64", "aarch64"}};
  // Some builders write these names, too.
  auto qemu_name = [&](const std::string& name) {
    return qemu_names.contains(name) ? qemu_names.at(name) : name;
  };
  auto name = qemu_name(wanted);
  return name.empty() || name == qemu_name(own)
         || (own == "amd64" && name == "i386")
         || (own == "arm64" && name == "arm")
         || read_small_file("/proc/sys/fs/binfmt_misc/qemu-" + name)
              .starts_with("enabled");
}

bool is_native_program(const std::filesystem::path& image,
                       const std::filesystem::path& path) {
  auto file = open_in_image(image, path.c_str());
  if (struct stat info{};
      ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode))
    return false;
  // The fields up to e_machine are the same for 64 bits.
  Elf32_Ehdr header{};
  std::ifstream{"/proc/self/fd/" + std::to_string(file.get())}.read(
    reinterpret_cast<char*>(&header), sizeof header);
  const std::map<int, std::string> names{{EM_386, "386"},
                                         {EM_X86_64, "amd64"},
                                         {EM_ARM, "arm"},
                                         {EM_AARCH64, "arm64"}};
  return std::equal(header.e_ident, header.e_ident + SELFMAG, ELFMAG)
         && names.contains(header.e_machine)
         && runs_architecture(names.at(header.e_machine));
}

/// Whether its shell or its own command runs here. A cross-compiled image often
/// names the architecture of the machine that built it.
bool has_native_program(const std::filesystem::path& image,
                        const json_value& config) {
  const std::vector<std::filesystem::path> places{
    config["WorkingDir"].text(), "/usr/local/bin", "/usr/bin", "/bin"};
  for (const auto* key : {"Entrypoint", "Cmd"})
    for (const auto& place : places)
      if (const auto& words = config[key].items();
          !words.empty() && is_native_program(image, place / words[0].text()))
        return true;
  return is_native_program(image, "/bin/sh");
}

status check_image_platform(const std::filesystem::path& directory,
                            const json_value& image) {
  if (const auto& os = image["os"].text(); !os.empty() && os != "linux")
    return fail(errc::invalid_argument,
                "the image is for " + quoted_excerpt(os) + ", not for Linux");
  const auto& wanted = image["architecture"].text();
  if (has_native_program(directory, image["config"]))
    return {};
  if (!wanted.empty() && !is_token(wanted, "_", 32))
    return fail(errc::invalid_argument,
                "the image has the unknown architecture "
                  + quoted_excerpt(wanted));
  return runs_architecture(wanted)
           ? status{}
           : fail(errc::invalid_argument, architecture_mismatch(wanted));
}

/// Parents come before their children.
result<std::vector<std::string>> read_image_volumes(const json_value& volumes) {
  constexpr size_t volumes_limit = 256;
  if (volumes.members().size() > volumes_limit)
    return fail(errc::malformed_message, "the image has more than "
                                           + std::to_string(volumes_limit)
                                           + " Volumes");
  std::set<std::string> paths;
  for (const auto& [path, unused] : volumes.members())
    paths.insert((std::filesystem::path{"/"} / path / "")
                   .lexically_normal()
                   .parent_path());
  paths.erase("/");
  return std::vector<std::string>{paths.begin(), paths.end()};
}

} // namespace

result<image_defaults> read_image_defaults(const std::filesystem::path& image) {
  auto parsed = parse_json(read_small_file(image / "config.json"));
  if (!parsed)
    return fail(errc::malformed_message,
                "the image's configuration: " + text_of(parsed.error()));
  if (auto err = check_image_platform(image, *parsed))
    return err;
  const auto& config = (*parsed)["config"];
  auto volumes = read_image_volumes(config["Volumes"]);
  if (!volumes)
    return volumes.error();
  // An unknown name counts as none: earlier releases run such an image.
  auto stop_signal = parse_signal(config["StopSignal"].text());
  auto texts = [&](const char* key) {
    std::vector<std::string> all;
    for (const auto& item : config[key].items())
      all.push_back(item.text());
    // ENTRYPOINT [""] clears that of the base image.
    if (all.size() == 1 && all[0].empty())
      all.clear();
    return all;
  };
  return image_defaults{texts("Entrypoint"),
                        texts("Cmd"),
                        texts("Env"),
                        config["User"].text(),
                        config["WorkingDir"].text(),
                        std::move(*volumes),
                        stop_signal};
}

unique_fd open_in_image(const std::filesystem::path& image, const char* path) {
  if (is_stacked_image(image)) {
    auto found = find_in_layers(image, path);
    return unique_fd{
      found.parts.empty()
        ? -1
        : ::open(found.parts[0].c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)};
  }
  const unique_fd root{::open((image / "rootfs").c_str(), O_PATH | O_CLOEXEC)};
  const open_how how{O_PATH | O_CLOEXEC, 0, RESOLVE_IN_ROOT};
  // Any rename or mount on the machine can make the kernel give up with EAGAIN.
  constexpr int attempts = 100;
  for (int attempt = 1;; ++attempt) {
    auto fd = ::syscall(SYS_openat2, root.get(), path, &how, sizeof(how));
    if (fd >= 0 || errno != EAGAIN || attempt == attempts)
      return unique_fd{static_cast<int>(fd)};
  }
}

std::optional<struct stat> stat_in_image(const std::filesystem::path& image,
                                         const std::string& path) {
  struct stat info {};
  if (::fstat(open_in_image(image, path.c_str()).get(), &info) != 0)
    return std::nullopt;
  return info;
}

result<user_ids> look_up_image_user(const std::filesystem::path& image,
                                    const std::string& user) {
  auto colon = user.find(':');
  auto found = find_image_user(image, colon == 0 ? "0" : user.substr(0, colon));
  if (!found)
    return found;
  auto groups = read_accounts(image, "etc/group");
  if (colon == std::string::npos || colon + 1 == user.size()) {
    for (const auto& row : groups)
      if (auto gid = account_number(row[2]);
          gid && std::ranges::count(split_words(row[3], ","), found->name) > 0)
        found->groups.push_back(*gid);
    return found;
  }
  auto group = user.substr(colon + 1);
  const auto* row = find_account(groups, group);
  auto gid = account_number(row != nullptr ? (*row)[2] : group);
  if (!gid)
    return fail(errc::not_found,
                "the image has no group " + quoted_excerpt(group));
  found->gid = *gid;
  found->groups.clear();
  return found;
}

} // namespace agora
