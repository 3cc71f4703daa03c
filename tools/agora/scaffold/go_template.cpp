// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/scaffold/recipe.hpp"

#include <set>

namespace agora::scaffold {

namespace {

/// The word after `name` on the first line that begins with that, or nothing.
std::string go_directive(app_folder& folder, const std::string& file,
                         const std::string& name) {
  for (const auto& line : folder.lines(file))
    if (auto words = split_words(line, " \t\"");
        words.size() > 1 && words[0] == name)
      return words[1];
  return {};
}

/// `go install` names a program after its import path, without a final /v2.
std::string root_program(app_folder& folder) {
  auto parts = split_words(go_directive(folder, "go.mod", "module"), "/");
  if (unsigned major = 0; parts.size() > 1 && parts.back().starts_with('v')
                          && read_decimal(parts.back().substr(1), major)
                          && major > 1)
    parts.pop_back();
  return parts.empty() ? "" : parts.back();
}

/// The program in the module's root, or else those in the usual directories.
std::set<std::string> go_programs(app_folder& folder) {
  std::set<std::string> programs;
  for (const auto& file : find_files("*.go cmd/*.go cmd/*/*.go")) {
    if (go_directive(folder, file, "package") != "main"
        || go_directive(folder, file, "//go:build") == "ignore")
      continue;
    auto parts = split_words(file, "/");
    if (parts.size() == 1)
      return {root_program(folder)};
    programs.insert(parts[parts.size() - 2]);
  }
  return programs;
}

} // namespace

status add_go(recipe& image) {
  if (!has_file("go.mod"))
    return fail(errc::invalid_argument, "a Go app needs a go.mod");
  // Both directives name the oldest version that will do.
  auto oldest = go_directive(image.folder, "go.mod", "toolchain");
  oldest = oldest.starts_with("go")
             ? oldest.substr(2)
             : go_directive(image.folder, "go.mod", "go");
  auto base
    = image.base_image("golang", "1.27",
                       {image.version_file(".go-version"),
                        image.tool_version("golang"),
                        {"go.mod", oldest.empty() ? "" : ">=" + oldest}});
  if (!base)
    return base.error();
  image.steps = {"FROM " + *base + " AS build", "WORKDIR /app", "COPY . .",
                 ("RUN --mount=type=cache,target=/go/pkg/mod "
                  "--mount=type=cache,target=/root/.cache \\"),
                 "    GOBIN=/app/bin go install ./..."};
  image.begin_final_stage("debian:stable-slim");
  image.steps.emplace_back(
    "COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/");
  image.drop_root(image.chosen.final_base);
  image.steps.insert(
    image.steps.end(),
    {"COPY --from=build --chown=app:app /app .", "ENV PATH=/app/bin:$PATH"});
  image.assumptions.emplace_back(
    "The module's programs are built into bin/, and run beside its files.");
  if (auto programs = go_programs(image.folder);
      programs.size() == 1 && !programs.begin()->empty())
    image.web_command = "bin/" + *programs.begin();
  image.ignored = {"**/node_modules"};
  return {};
}

} // namespace agora::scaffold
