// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/image_config.hpp"

#include "runtime/base/words.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/proc_stat.hpp"
#include "runtime/process/unique_fd.hpp"

#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <fcntl.h>
#include <sstream>

namespace agora {

namespace {

using account_table = std::vector<std::vector<std::string>>;

/// Each row has at least seven columns. No link leads out of the image.
account_table read_accounts(const std::filesystem::path& image,
                            const char* path) {
  const unique_fd root{::open((image / "rootfs").c_str(), O_PATH | O_CLOEXEC)};
  const open_how how{O_PATH | O_CLOEXEC, 0, RESOLVE_IN_ROOT};
  const unique_fd file{static_cast<int>(
    ::syscall(SYS_openat2, root.get(), path, &how, sizeof(how)))};
  account_table rows;
  if (struct stat info{};
      ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode))
    return rows;
  for (const auto& line : split_words(
         read_small_file("/proc/self/fd/" + std::to_string(file.get())),
         "\n")) {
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
  if (auto number = account_number(name))
    return user_ids{*number, *number, {}, name};
  auto host = look_up_user(name);
  if (!host)
    return fail(errc::not_found, "neither the image nor the host has a user "
                                   + quoted_excerpt(name));
  return user_ids{host->uid, host->gid, {}, host->name};
}

} // namespace

result<image_defaults> read_image_defaults(const std::filesystem::path& image) {
  auto parsed = parse_json(read_small_file(image / "config.json"));
  if (!parsed)
    return fail(errc::malformed_message,
                "the image's configuration: " + text_of(parsed.error()));
  const auto& config = (*parsed)["config"];
  auto texts = [&](const char* key) {
    std::vector<std::string> all;
    for (const auto& item : config[key].items())
      all.push_back(item.text());
    return all;
  };
  return image_defaults{texts("Entrypoint"), texts("Cmd"), texts("Env"),
                        config["User"].text(), config["WorkingDir"].text()};
}

result<user_ids> look_up_image_user(const std::filesystem::path& image,
                                    const std::string& user) {
  auto colon = user.find(':');
  auto found = find_image_user(image, user.substr(0, colon));
  if (!found)
    return found;
  auto groups = read_accounts(image, "etc/group");
  if (colon == std::string::npos) {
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
  return found;
}

} // namespace agora
