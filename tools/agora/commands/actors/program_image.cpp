// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/read_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/actor_members.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/crypto.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/actors/actors_commands.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"

#include <caf/detail/scope_guard.hpp>

#include <filesystem>
#include <fstream>
#include <pwd.h>

namespace agora::actors_tool {

namespace {

namespace fs = std::filesystem;

/// Its start, which is enough to tell builds apart.
result<std::string> digest_of_program(const std::string& path) {
  auto program = read_file(path, size_t{1} << 30);
  if (program.error != 0)
    return fail(errc::invalid_config,
                "cannot read " + path + ": "
                  + std::generic_category().message(program.error));
  // Any other program would be started again and again.
  if (!program.bytes.starts_with("\177ELF")
      || program.bytes.find(actor_members::logs_variable) == std::string::npos)
    return fail(errc::invalid_config,
                path + " is no program that calls durable::actors_main");
  return encode_hex(sha256_of(program.bytes).substr(0, 10));
}

/// The agents of a cluster without security are on this machine.
json_value keep_copy(const std::string& path, const std::string& digest) {
  // NOLINTBEGIN(concurrency-mt-unsafe): no other thread uses these.
  const auto* user = ::getpwuid(::geteuid());
  const auto* state = std::getenv("XDG_STATE_HOME");
  const auto* home = std::getenv("HOME");
  // NOLINTEND(concurrency-mt-unsafe)
  auto folder = (state != nullptr
                   ? fs::path{state}
                   : fs::path{home != nullptr ? home : "/"} / ".local/state")
                / "agora/programs" / digest;
  auto copy = fs::absolute(folder / fs::path{path}.filename());
  if (!fs::exists(copy)) {
    fs::create_directories(folder);
    auto draft = folder / (".draft-" + std::to_string(::getpid()));
    fs::copy_file(path, draft, fs::copy_options::overwrite_existing);
    fs::permissions(draft, fs::perms::owner_all);
    fs::rename(draft, copy);
  }
  return json_object{{"path", copy.string()},
                     {"user", user != nullptr ? user->pw_name : ""}};
}

/// An image of the program and the libraries that it loads here, so that the
/// agents need none of them. The libraries are a layer that releases share.
status write_context(const std::string& path, const fs::path& context) {
  auto listed = run_host_program(
    {.arguments = {find_host_program("ldd"), fs::absolute(path)},
     .deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1}});
  // It fails for a static program, which needs none.
  for (const auto& line : split_words(listed ? *listed : "", "\n")) {
    auto words = split_words(line);
    auto is_loader = words.size() == 2 && words[0].starts_with('/');
    if (!is_loader && words.size() < 4)
      continue;
    const auto& source = words[is_loader ? 0 : 2];
    if (!source.starts_with('/'))
      return fail(errc::invalid_config, path + " lacks " + words[0]);
    auto target = words[0].starts_with('/')
                    ? context / "root" / words[0].substr(1)
                    : context / "root/libraries" / words[0];
    fs::create_directories(target.parent_path());
    fs::copy_file(source, target, fs::copy_options::skip_existing);
  }
  fs::create_directories(context / "root");
  fs::copy_file(path, context / "actors");
  std::ofstream{context / "Dockerfile"} << "FROM scratch\n"
                                           "ENV LD_LIBRARY_PATH=/libraries\n"
                                           "COPY --chmod=755 root /\n"
                                           "COPY --chmod=755 actors /actors\n"
                                           "CMD [\"/actors\"]\n";
  std::ofstream{context / "compose.yaml"}
    << "services:\n"
       "  program: {build: ., restart: always, deploy: {replicas: 0}}\n";
  return {};
}

/// Only projects are built, so it makes one that runs nothing, and removes it.
/// The cluster keeps the image for an hour, and the service names it by then.
result<json_value> build_image(const actors_request& asked,
                               const std::string& digest) {
  std::string context = fs::temp_directory_path() / "agora-actors-XXXXXX";
  if (::mkdtemp(context.data()) == nullptr)
    return fail(errc::io_failed, "cannot create " + context);
  // What those commands print is not this one's result.
  std::fflush(stdout);
  const unique_fd output{::dup(STDOUT_FILENO)};
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  auto clean_up = caf::detail::make_scope_guard([&] {
    std::fflush(stdout);
    ::dup2(output.get(), STDOUT_FILENO);
    std::error_code ignored;
    fs::remove_all(context, ignored);
  });
  if (auto bad = write_context(asked.what.program, context))
    return bad;
  auto tool = asked.tool;
  tool.yes = true;
  app_settings app;
  app.services = asked.app.services;
  app.wait = true;
  compose::project_flags flags;
  flags.project.files = {context + "/compose.yaml"};
  auto project = flags.project.project_name = "agora-actors-" + digest;
  auto failed = compose::bring_up(tool, app, flags);
  auto built = failed ? failed
                      : services_client{tool, app.services}.get(
                        "/v2/apps/" + project + "/program");
  auto removed = compose::remove_project(tool, app, project, {});
  if (!built || removed)
    return built ? removed : built.error();
  return json_value{
    json_object{{"path", "/actors"},
                {"image", (*built)["app"]["container"]["docker"]["image"]}}};
}

} // namespace

result<json_value> ship_program(const actors_request& asked) try {
  const auto& what = asked.what;
  if (!what.image.empty())
    return json_value{
      json_object{{"path", what.program}, {"image", what.image}}};
  auto digest = digest_of_program(what.program);
  if (!digest)
    return digest.error();
  return uses_tls() ? build_image(asked, *digest)
                    : keep_copy(what.program, *digest);
} catch (const fs::filesystem_error& error) {
  return fail(errc::io_failed, error.what());
}

} // namespace agora::actors_tool
