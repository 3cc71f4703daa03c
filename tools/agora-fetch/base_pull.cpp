// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/base_pull.hpp"

#include "runtime/images/build_protocol.hpp"
#include "tools/agora-fetch/pull_tools.hpp"

#include <sys/stat.h>

namespace agora {

status pull_base_images(pull_plan plan, const std::optional<std::string>& login,
                        std::span<char*> words) try {
  namespace fs = std::filesystem;
  auto parsed = login ? parse_registry_login(*login) : registry_login{};
  if (!parsed)
    return parsed.error();
  const pull_tools tools{plan, *parsed, fs::absolute("base-pull"),
                         pull_clock::now()
                           + std::chrono::milliseconds{plan.timeout_ms}};
  // The builder is an ordinary user of the host.
  ::umask(022);
  auto staged = tools.staging / "layout";
  fs::create_directories(staged);
  for (; words.size() >= 2; words = words.subspan(2)) {
    const std::string reference = words[0];
    plan.is_insecure = std::string_view{words[1]} == "insecure";
    auto copied = tools.run_skopeo(
      {"copy", "--quiet", "docker://" + reference,
       "dir:" + (staged / images::base_image_name(reference)).string()},
      tools.deadline - pull_clock::now());
    if (!copied)
      return fail(code_of(copied.error()), "the base image " + reference + ": "
                                             + text_of(copied.error()));
  }
  fs::rename(staged, images::base_images_name);
  return {};
} catch (const std::filesystem::filesystem_error& error) {
  return fail(errc::io_failed, error.what());
}

} // namespace agora
