// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/image_builder.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/images/build_protocol.hpp"
#include "tools/agora/commands/compose/build_context.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <sys/wait.h>

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <spawn.h>
#include <unistd.h>

namespace agora::compose {

namespace {

/// @param output The file for its standard output. Without one, that goes to
///               standard error.
status run_docker(std::vector<std::string> words,
                  const std::string& output = "") {
  constexpr int not_found_status = 127;
  const auto verb = words[0];
  // Docker's legacy builder makes other images. An attestation has the time of
  // its build, so unchanged sources would get a new digest.
  words.insert(words.begin(), {"env", "DOCKER_BUILDKIT=1",
                               "BUILDX_NO_DEFAULT_ATTESTATIONS=1", "docker"});
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
  if (!output.empty())
    ::posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output.c_str(),
                                       O_WRONLY | O_CREAT, 0600);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  pid_t child = 0;
  auto error = ::posix_spawnp(&child, arguments[0], &actions, nullptr,
                              arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  int outcome = 0;
  if (error != 0 || ::waitpid(child, &outcome, 0) < 0
      || (WIFEXITED(outcome) && WEXITSTATUS(outcome) == not_found_status))
    return fail(errc::io_failed, "--registry needs `docker`; install it, or "
                                 "leave the flag out to build in the cluster");
  return outcome == 0
           ? status{}
           : fail(errc::io_failed, "`docker " + verb + "` has failed");
}

result<std::string> read_docker_output(const std::string& file) {
  constexpr size_t bytes_limit = size_t{1} << 20;
  auto text = read_text_file(file, bytes_limit);
  if (!text)
    return text;
  return text->substr(0, text->find('\n'));
}

const std::string& secret_id(const json_value& use) {
  return use[use["target"].text().empty() ? "source" : "target"].text();
}

/// Docker's command for a service's `build`, without its files and secrets.
std::vector<std::string> build_arguments(const json_value& build,
                                         const std::string& platform) {
  std::vector<std::string> words{"build"};
  if (build["pull"].is_true())
    words.emplace_back("--pull");
  if (build["no_cache"].is_true())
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

/// @returns the image's id in Docker's store.
result<std::string> build_locally(const model& source,
                                  const image_request& request,
                                  const std::string& repository,
                                  const std::string& scratch) {
  const auto& context = request.build["context"].text();
  auto file = request.build["dockerfile"].text();
  if (const auto& text = request.build["dockerfile_inline"]; !text.is_null()) {
    file = scratch + "/Dockerfile";
    if (!(std::ofstream{file} << text.text()).flush())
      return fail(errc::io_failed, "cannot write " + file);
  } else if (context.starts_with('/')) {
    // Docker would look for the file in the working directory.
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
  words.insert(words.end(), {"--file=" + file, "--tag=" + repository,
                             "--iidfile=" + scratch + "/id", "--", context});
  if (auto failed = run_docker(std::move(words)))
    return failed;
  return read_docker_output(scratch + "/id");
}

/// The digest is read by the id, since another build may have taken the tag.
result<built_image> push_image(const std::string& id,
                               const std::string& repository,
                               const std::string& scratch) {
  if (auto failed = run_docker({"push", "--quiet", repository}))
    return failed;
  if (auto failed
      = run_docker({"inspect", "--type=image", "--format={{json .}}", id},
                   scratch + "/image"))
    return failed;
  auto text = read_docker_output(scratch + "/image");
  auto image = text ? parse_json(*text) : text.error();
  if (!image)
    return image.error();
  for (const auto& pushed : (*image)["RepoDigests"].items()) {
    auto parts = split_words(pushed.text(), "@");
    // Docker leaves out the name of Docker Hub.
    if (parts.size() == 2
        && (repository == parts[0]
            || repository.ends_with("docker.io/" + parts[0])))
      return built_image{
        join_words({repository, parts[1]}, "@"),
        images::tcp_ports_of(json_object{{"config", (*image)["Config"]}})};
  }
  return fail(errc::conflict, "another build has taken the name " + repository
                                + " meanwhile; try again");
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
    auto needs = [&](const std::string& what) {
      return fail(errc::invalid_argument, "the build's secret "
                                            + quoted_excerpt(secret_id(use))
                                            + " needs " + printable(what));
    };
    if (!is_token(secret_id(use), "._-", 200))
      return needs("a name of letters, digits, '.', '_' and '-'");
    if (variable == source.environment.end() && !file.eof())
      return needs(!declared["file"].text().empty()
                     ? declared["file"].text()
                         + " to be a readable file of up to 512 KiB"
                   : !declared["environment"].text().empty()
                     ? "the variable " + declared["environment"].text()
                     : "a `file` or an `environment`");
  }
  return values;
}

result<built_image> build_image(const model& source,
                                const image_request& request,
                                const std::string& registry) {
  if (auto refusal = check_secrets_ignored(source, request.build))
    return refusal;
  std::error_code ignored;
  std::string scratch
    = std::filesystem::temp_directory_path(ignored) / "agora-build-XXXXXX";
  if (::mkdtemp(scratch.data()) == nullptr)
    return fail(errc::io_failed, "cannot create " + scratch);
  const auto repository = registry + "/" + request.name;
  auto id = build_locally(source, request, repository, scratch);
  auto image = id ? push_image(*id, repository, scratch) : id.error();
  std::filesystem::remove_all(scratch, ignored);
  return image;
}

} // namespace agora::compose
