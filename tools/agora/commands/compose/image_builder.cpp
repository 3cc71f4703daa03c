// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/image_builder.hpp"

#include "actors/projects/compose/model/dockerfile.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/node/node_program.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <spawn.h>
#include <unistd.h>

namespace agora::compose {

namespace {

/// @returns what buildah has written to `result_file`.
result<std::string> run_buildah(std::vector<std::string> words,
                                const std::string& result_file) {
  std::string program = "buildah";
  std::vector<char*> arguments{program.data()};
  for (auto& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
  if (words[0] == "inspect")
    ::posix_spawn_file_actions_addopen(
      &actions, STDOUT_FILENO, result_file.c_str(), O_WRONLY | O_CREAT, 0600);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  pid_t child = 0;
  auto error = ::posix_spawnp(&child, program.c_str(), &actions, nullptr,
                              arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0)
    return fail(errc::io_failed, "cannot run buildah; install that package");
  if (int outcome = 0; ::waitpid(child, &outcome, 0) < 0 || outcome != 0)
    return fail(errc::io_failed, "`buildah " + words[0] + "` has failed");
  auto text = read_text_file(result_file, size_t{1} << 20);
  if (!text)
    return text;
  return text->substr(0, text->find('\n'));
}

const std::string& secret_id(const json_value& use) {
  return use[use["target"].text().empty() ? "source" : "target"].text();
}

/// A mount is a bind unless it names another type.
bool is_bind_mount(const std::string& word) {
  for (const auto* type :
       {"type=cache", "type=secret", "type=ssh", "type=tmpfs"})
    if (word.find(type) != std::string::npos)
      return false;
  return word.starts_with("--mount=");
}

/// buildah 1.28 does not notice that the files of a bind mount have changed.
bool may_bind_files(const json_value& build) {
  auto text = dockerfile_of(build);
  for (const auto& line : split_words(text ? *text : "", "\n"))
    if (!trim_blanks(line).starts_with('#')
        && std::ranges::any_of(split_words(line, " \t"), is_bind_mount))
      return true;
  return false;
}

/// buildah's command for a service's `build`, without its files and secrets.
std::vector<std::string> build_arguments(const json_value& build,
                                         const std::string& platform) {
  // The OCI format has no HEALTHCHECK.
  std::vector<std::string> words{"build", "--format=docker", "--layers",
                                 build["pull"].is_true() ? "--pull=always"
                                                         : "--pull=missing"};
  if (build["no_cache"].is_true() || may_bind_files(build))
    words.emplace_back("--no-cache");
  if (!build["target"].text().empty())
    words.push_back("--target=" + build["target"].text());
  for (auto [key, flag] : {std::pair{"args", "--build-arg"},
                           {"labels", "--label"},
                           {"additional_contexts", "--build-context"}})
    for (const auto& [name, value] : build[key].members())
      if (!value.is_null())
        words.push_back(join_words({flag, name, value.text()}, "="));
  if (!platform.empty())
    words.push_back("--platform=" + platform);
  return words;
}

/// @returns the image's id in buildah's store.
result<std::string> build_locally(const model& source,
                                  const image_request& request,
                                  const std::string& scratch) {
  const auto& context = request.build["context"].text();
  auto file = request.build["dockerfile"].text();
  if (const auto& text = request.build["dockerfile_inline"]; !text.is_null()) {
    file = scratch + "/Dockerfile";
    if (!(std::ofstream{file} << text.text()).flush())
      return fail(errc::io_failed, "cannot write " + file);
  } else if (context.starts_with('/')) {
    // buildah would prefer a file of this name in the working directory.
    file = std::filesystem::path{context} / file;
  }
  auto words = build_arguments(
    request.build,
    source.project["services"][request.service]["platform"].text());
  if (const auto& network = request.build["network"].text();
      network == "host" || network == "none")
    words.push_back("--network=" + network);
  auto secrets = build_secrets(source, request.build);
  // A Dockerfile may well do without its secrets.
  if (!secrets)
    print_site_messages("warning: ", {text_of(secrets.error())});
  else
    for (const auto& [id, value] : *secrets) {
      auto path = scratch + "/secret" + std::to_string(words.size());
      if (!(std::ofstream{path} << value).flush())
        return fail(errc::io_failed, "cannot write " + path);
      words.push_back(join_words({"--secret=id=", id, ",src=", path}, ""));
    }
  words.insert(words.end(),
               {"--file=" + file, "--tag=localhost/" + request.name,
                "--iidfile=" + scratch + "/id", "--", context});
  return run_buildah(std::move(words), scratch + "/id");
}

result<std::vector<uint32_t>> inspect_ports(const std::string& id,
                                            const std::string& scratch) {
  auto text
    = run_buildah({"inspect", "--type=image", "--format={{.Config}}", id},
                  scratch + "/config");
  auto configuration = text ? parse_json(*text) : text.error();
  if (!configuration)
    return configuration.error();
  return images::tcp_ports_of(*configuration);
}

result<std::string> push_image(const std::string& id,
                               const std::string& repository,
                               const std::string& scratch) {
  std::vector<std::string> words{"push", "--quiet",
                                 "--digestfile=" + scratch + "/digest"};
  // Agents, too, need no HTTPS on loopback.
  if (is_loopback(repository.substr(0, repository.find_first_of(":/"))))
    words.emplace_back("--tls-verify=false");
  words.insert(words.end(), {id, "docker://" + repository});
  auto digest = run_buildah(std::move(words), scratch + "/digest");
  if (!digest)
    return digest;
  return repository + "@" + *digest;
}

} // namespace

result<std::map<std::string, std::string>>
build_secrets(const model& source, const json_value& build) {
  constexpr std::streamsize bytes_limit = 512 << 10;
  std::map<std::string, std::string> values;
  for (const auto& use : build["secrets"].items()) {
    const auto& declared = source.project["secrets"][use["source"].text()];
    auto& value = values[secret_id(use)];
    auto variable = source.environment.find(declared["environment"].text());
    std::ifstream file{declared["file"].text(), std::ios::binary};
    value.resize(bytes_limit + 1);
    value.resize(
      static_cast<size_t>(file.read(value.data(), std::ssize(value)).gcount()));
    if (variable != source.environment.end())
      value = variable->second;
    if (!is_token(secret_id(use), "._-", 200)
        || (variable == source.environment.end() && !file.eof()))
      return fail(errc::invalid_argument,
                  "the build's secret " + quoted_excerpt(secret_id(use))
                    + " needs a plain name, and a variable that is set or a "
                      "readable file of up to 512 KiB");
  }
  return values;
}

result<built_image> build_image(const model& source,
                                const image_request& request,
                                const std::string& registry) {
  std::error_code ignored;
  std::string scratch
    = std::filesystem::temp_directory_path(ignored) / "agora-build-XXXXXX";
  if (::mkdtemp(scratch.data()) == nullptr)
    return fail(errc::io_failed, "cannot create " + scratch);
  auto id = build_locally(source, request, scratch);
  auto ports = id ? inspect_ports(*id, scratch) : id.error();
  auto image = ports ? push_image(*id, registry + "/" + request.name, scratch)
                     : ports.error();
  std::filesystem::remove_all(scratch, ignored);
  if (!image)
    return image.error();
  return built_image{std::move(*image), std::move(*ports)};
}

} // namespace agora::compose
