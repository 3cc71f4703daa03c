// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/withdrawn_uploads.hpp"

#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/sent_files.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/files/upload_undo.hpp"

#include <algorithm>
#include <array>
#include <mutex>

namespace agora {

namespace {

/// @param order An item of sent_files::variable.
files::earlier_upload earlier_upload_of(const json_value& order,
                                        const v1::CommandInfo& command) {
  const auto& copy = order["copy"].text();
  const auto& sub_path = order["subPath"].text();
  auto root = sub_path.empty() ? "." : "./" + sub_path;
  files::earlier_upload earlier;
  for (const auto& file : command.files())
    if ((file.path() + "/").starts_with(copy + "/"))
      earlier.files[root + file.path().substr(copy.size())]
        = {file.content(), file.executable()};
  earlier.is_file = !sub_path.empty();
  earlier.stamp = leading_number<uint64_t>(order["sent"].text());
  for (const auto& stamp : split_words(order["withdrawn"].text()))
    earlier.withdrawn.insert(leading_number<uint64_t>(stamp));
  // A volume that has never had an upload has the stamp 0.
  earlier.withdrawn.erase(0);
  return earlier;
}

/// A task may set that variable itself, so its paths are not trusted.
bool has_plain_paths(const files::earlier_upload& earlier) {
  return !earlier.files.empty()
         && std::ranges::none_of(earlier.files, [](const auto& file) {
              const auto path = file.first + "/";
              return path == "./" || !path.starts_with("./")
                     || std::ranges::any_of(
                       std::array{"//", "/./", "/../"}, [&](const char* part) {
                         return path.find(part) != std::string::npos;
                       });
            });
}

status undo_in_turn(const std::filesystem::path& volume,
                    const files::earlier_upload& earlier) {
  // A second instance must not start on half of the files.
  static std::array<std::mutex, 64> locks;
  const std::lock_guard turn{locks.at(hash_value(volume) % locks.size())};
  auto failed = files::undo_upload(volume, earlier);
  return failed.empty()
           ? status{}
           : fail(errc::io_failed,
                  "cannot give a bind the files of its release: " + failed);
}

} // namespace

status undo_withdrawn_uploads(const container_start& what,
                              const std::filesystem::path& work_dir) {
  const auto& variables = what.command.environment().variables();
  auto variable = std::ranges::find(variables, sent_files::variable,
                                    &v1::Environment::Variable::name);
  if (variable == variables.end())
    return {};
  auto orders = parse_json(variable->value());
  if (!orders)
    return fail(errc::invalid_argument,
                std::string{sent_files::variable} + " is no JSON");
  for (const auto& tag : what.volumes) {
    auto order = std::ranges::find_if(orders->items(), [&](const auto& item) {
      return item["volume"].text() == tag.volume()->container_path;
    });
    if (order == orders->items().end())
      continue;
    if (auto earlier = earlier_upload_of(*order, what.command);
        has_plain_paths(earlier))
      if (auto failed = undo_in_turn(volume_directory(work_dir, tag), earlier))
        return failed;
  }
  return {};
}

} // namespace agora
