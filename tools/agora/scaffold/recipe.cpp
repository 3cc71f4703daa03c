// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/scaffold/recipe.hpp"

#include "runtime/base/words.hpp"
#include "tools/agora/scaffold/versions.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::scaffold {

result<std::string>
recipe::base_image(const std::string& name, const std::string& series,
                   const std::vector<version_source>& sources) {
  if (!chosen.base.empty())
    return chosen.base;
  auto source = std::ranges::find_if(sources, [](const version_source& place) {
    return !place.range.empty();
  });
  if (source == sources.end()) {
    auto image = name + ":" + split_words(series)[0];
    assumptions.push_back("The base image is " + image
                          + ", since no file names a version.");
    return image;
  }
  std::string_view range = source->range;
  if (range.starts_with(name + "-"))
    range.remove_prefix(name.size() + 1);
  auto tag = choose_version(range, series);
  // The tags of Node's image have nvm's aliases.
  if (name == "node" && range == "lts/*")
    tag = "lts";
  else if (name == "node" && range.starts_with("lts/")
           && is_token(range.substr(4), "", range.size()))
    tag = range.substr(4);
  if (tag.empty())
    return fail(errc::invalid_argument,
                fmt::format("{}: no version of the image {} is known to meet "
                            "{}; choose an image with --base",
                            source->file, name, quoted_excerpt(source->range)));
  assumptions.push_back(fmt::format("The base image is {}:{}, since {} has {}.",
                                    name, tag, source->file,
                                    quoted_excerpt(source->range)));
  return name + ":" + tag;
}

void recipe::begin_final_stage(const std::string& default_image) {
  has_final_stage = true;
  steps.emplace_back();
  steps.push_back(
    "FROM " + (chosen.final_base.empty() ? default_image : chosen.final_base));
}

version_source recipe::version_file(const std::string& file) {
  auto lines = folder.lines(file);
  return {file, lines.empty() ? "" : lines[0]};
}

version_source recipe::tool_version(const std::string& tool) {
  for (const auto& line : folder.lines(".tool-versions"))
    if (auto words = split_words(line); words.size() > 1 && words[0] == tool)
      return {".tool-versions", words[1]};
  return {};
}

result<std::string> recipe::only_lock_file(std::string_view patterns) {
  auto locks = find_files(patterns);
  if (locks.size() > 1)
    return fail(errc::invalid_argument,
                "there are several lock files: " + join_words(locks, ", ")
                  + "; remove those that are not in use");
  return locks.empty() ? std::string{} : locks[0];
}

void recipe::drop_root(const std::string& image) {
  const std::string account = image.find("alpine") == std::string::npos
                                ? "useradd -m -U app"
                                : "adduser -D app";
  steps.push_back("RUN " + account + " && install -d -o app -g app /app");
  steps.emplace_back("USER app");
  steps.emplace_back("WORKDIR /app");
}

void recipe::install(std::string_view manifests, const std::string& command) {
  const std::string copy = "COPY --chown=app:app ";
  auto first = find_files(manifests);
  if (first.empty()) {
    steps.insert(steps.end(), {copy + ". .", "RUN " + command});
    return;
  }
  steps.insert(steps.end(), {copy + join_words(first) + " ./", "RUN " + command,
                             copy + ". ."});
}

} // namespace agora::scaffold
