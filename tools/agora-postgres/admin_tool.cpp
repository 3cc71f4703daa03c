// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "admin_tool.hpp"

#include <sys/wait.h>

#include "memory_file.hpp"
#include <filesystem>
#include <fstream>
#include <iostream>
#include <spawn.h>
#include <thread>
#include <unistd.h>

namespace postgres {

/// The folder image/, by name. CMake generates it.
std::map<std::string, const char*> image_files();

namespace {

namespace fs = std::filesystem;

fs::path own_directory() {
  std::error_code ignored;
  return fs::read_symlink("/proc/self/exe", ignored).parent_path();
}

} // namespace

std::vector<char*>
admin_tool::command_line(std::vector<std::string>& words) const {
  if (!tenant_.empty())
    words.insert(words.begin(), "--tenant=" + tenant_);
  auto beside = own_directory() / "agora";
  words.insert(words.begin(), fs::exists(beside) ? beside.string() : "agora");
  std::vector<char*> pointers(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i)
    pointers[i] = words[i].data();
  return pointers;
}

status admin_tool::become(std::vector<std::string> words) const {
  auto pointers = command_line(words);
  ::execvp(pointers[0], pointers.data());
  return fail(errc::io_failed, "cannot run `agora`");
}

status admin_tool::run_with(std::vector<std::string> words, int input,
                            int output, int errors) const {
  auto pointers = command_line(words);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, errors, STDERR_FILENO);
  pid_t child = 0;
  auto error = ::posix_spawnp(&child, pointers[0], &actions, nullptr,
                              pointers.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  int how = 0;
  if (error != 0 || ::waitpid(child, &how, 0) < 0)
    return fail(errc::io_failed, "cannot run `agora`");
  return how == 0 ? status{}
                  : fail(WEXITSTATUS(how) == 4   ? errc::not_found
                         : WEXITSTATUS(how) == 3 ? errc::unreachable
                                                 : errc::conflict,
                         "");
}

result<std::string> admin_tool::run(std::vector<std::string> words,
                                    bool is_quiet,
                                    const std::string& input) const {
  const memory_file in;
  const memory_file out;
  const memory_file dropped;
  std::ofstream{in.path} << input;
  if (auto failed = run_with(std::move(words), in.fd, out.fd,
                             is_quiet ? dropped.fd : STDERR_FILENO))
    return failed;
  return out.text();
}

status admin_tool::run_on_file(std::vector<std::string> words,
                               int input) const {
  return run_with(std::move(words), input, STDOUT_FILENO, STDERR_FILENO);
}

result<json_value> admin_tool::read(std::vector<std::string> words,
                                    bool is_quiet) const {
  words.insert(words.begin(), "--output=json");
  auto text = run(std::move(words), is_quiet);
  return text ? parse_json(*text) : text.error();
}

result<json_value> admin_tool::call(const std::string& method,
                                    const std::string& path,
                                    const json_value& body,
                                    bool is_quiet) const {
  std::vector<std::string> words{"framework", "call", "agora-postgres", method,
                                 path};
  if (!body.is_null())
    words.push_back("--json=" + to_json(body));
  return read(std::move(words), is_quiet);
}

status admin_tool::start_operator() const {
  auto known = call("GET", "/databases", {}, true);
  if (known || code_of(known.error()) != errc::not_found)
    return {};
  std::cerr << "agora-postgres: starting the operator\n";
  if (auto started = run({"framework", "start", "agora-postgres"}); !started)
    return started.error();
  using clock = std::chrono::steady_clock;
  for (auto deadline = clock::now() + std::chrono::minutes{2};
       clock::now() < deadline;
       std::this_thread::sleep_for(std::chrono::milliseconds{250}))
    if (call("GET", "/databases", {}, true))
      return {};
  return fail(errc::unreachable, "the operator does not start; `agora explain "
                                 "framework agora-postgres` says why");
}

result<std::string> admin_tool::build_image(const std::string& base,
                                            const std::string& extensions,
                                            bool pulls) const {
  std::string folder = fs::temp_directory_path() / "agora-postgres-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr)
    return fail(errc::io_failed, "cannot create " + folder);
  json_value build = json_object{{"context", "."}, {"no_cache", pulls}};
  build.set("args", json_object{{"BASE", base}, {"EXTENSIONS", extensions}});
  const json_object service{{"build", build},
                            {"deploy", json_object{{"replicas", 0}}},
                            {"restart", "always"}};
  for (const auto& [name, text] : image_files())
    std::ofstream{fs::path{folder} / name} << text;
  std::ofstream{folder + "/.dockerignore"} << "compose.yaml\n";
  std::ofstream{folder + "/compose.yaml"}
    << to_json(json_object{{"services", json_object{{"member", service}}}});
  // Two builds at once must not take each other's image.
  auto project
    = "agora-postgres-"
      + std::to_string(std::hash<std::string>{}(base + " " + extensions));
  std::vector<std::string> words{"up",    "--wait", "-p",
                                 project, "-f",     folder + "/compose.yaml"};
  if (pulls)
    words.emplace_back("--pull");
  auto built = run(std::move(words));
  fs::remove_all(folder);
  auto app
    = built ? read({"app", "show", "/" + project + "/member"}) : built.error();
  // The cluster keeps the image for an hour, and the database names it by then.
  static_cast<void>(run({"project", "remove", project}, true));
  if (!app)
    return app.error();
  return (*app)["app"]["container"]["docker"]["image"].text();
}

} // namespace postgres
