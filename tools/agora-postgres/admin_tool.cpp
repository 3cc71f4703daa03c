// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "admin_tool.hpp"

#include <sys/mman.h>
#include <sys/wait.h>

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <spawn.h>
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

/// Files in place of pipes, so that neither side can block the other.
struct memory_file {
  memory_file() = default;
  memory_file(const memory_file&) = delete;
  memory_file& operator=(const memory_file&) = delete;

  ~memory_file() {
    ::close(fd);
  }

  int fd = ::memfd_create("agora", MFD_CLOEXEC);
  std::string path = "/proc/self/fd/" + std::to_string(fd);
};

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

result<std::string> admin_tool::run(std::vector<std::string> words,
                                    bool is_quiet,
                                    const std::string& input) const {
  auto pointers = command_line(words);
  const memory_file in;
  const memory_file out;
  std::ofstream{in.path} << input;
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, in.fd, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, out.fd, STDOUT_FILENO);
  if (is_quiet)
    ::posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null",
                                       O_WRONLY, 0);
  pid_t child = 0;
  auto error = ::posix_spawnp(&child, pointers[0], &actions, nullptr,
                              pointers.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  int how = 0;
  if (error != 0 || ::waitpid(child, &how, 0) < 0)
    return fail(errc::io_failed, "cannot run `agora`");
  if (how != 0)
    return fail(WEXITSTATUS(how) == 4   ? errc::not_found
                : WEXITSTATUS(how) == 3 ? errc::unreachable
                                        : errc::conflict,
                "");
  std::ifstream output{out.path};
  return std::string{std::istreambuf_iterator<char>{output}, {}};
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
  if (auto known = call("GET", "/databases", {}, true);
      known || code_of(known.error()) != errc::not_found)
    return {};
  auto who = read({"whoami"});
  if (!who)
    return who.error();
  if ((*who)["name"].text().empty())
    return fail(errc::conflict, "databases need a cluster of `agorad init`");
  std::cerr << "agora-postgres: starting the operator\n";
  // Members find its store by name, wherever it runs.
  json_value framework = json_object{
    {"id", "agora-postgres"},
    // An agent that has its programs elsewhere takes the one beside them.
    {"args", json_array{"/usr/bin/agora-postgres", "serve"}},
    {"network", "cluster"},
    {"container",
     json_object{
       {"portMappings",
        json_array(1, json_object{{"containerPort", 8500}, {"hostPort", 0}})}}},
    {"failover", json_object{{"reconnectTimeoutSeconds", 2}}}};
  json_value env = json_object{};
  auto role = tenant_.empty() ? (*who)["role"].text() : tenant_;
  if (role.empty()) {
    // A framework of the root has a role of its own, which may deploy no apps.
    auto token
      = run({"token", "create", "--level=operator", "--name=agora-postgres"});
    if (token)
      token = run({"secret", "set", "apps-token", "--role=agora-postgres"},
                  false, token->substr(0, token->find('\n')));
    if (!token)
      return token.error();
    env.set("AGORA_APPS_TOKEN", json_object{{"secret", "apps-token"}});
  } else {
    framework.set("role", role);
  }
  auto done = run({"framework", "deploy", "-", "--wait"}, false,
                  to_json(framework.set("env", env)));
  return done ? status{} : done.error();
}

result<std::string> admin_tool::build_image(const std::string& base,
                                            const std::string& extensions,
                                            bool pulls) const {
  std::string folder = fs::temp_directory_path() / "agora-postgres-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr)
    return fail(errc::io_failed, "cannot create " + folder);
  json_value build = json_object{{"context", "."}, {"no_cache", pulls}};
  build.set("args", json_object{{"BASE", base}, {"EXTENSIONS", extensions}});
  // An app without instances names the image, so that the cluster keeps it.
  const json_object service{{"build", build},
                            {"deploy", json_object{{"replicas", 0}}},
                            {"restart", "always"}};
  for (const auto& [name, text] : image_files())
    std::ofstream{fs::path{folder} / name} << text;
  std::ofstream{folder + "/.dockerignore"} << "compose.yaml\n";
  std::ofstream{folder + "/compose.yaml"}
    << to_json(json_object{{"services", json_object{{"member", service}}}});
  std::vector<std::string> words{"up", "--wait",
                                 "-p", "agora-postgres-image",
                                 "-f", folder + "/compose.yaml"};
  if (pulls)
    words.emplace_back("--pull");
  auto built = run(std::move(words));
  fs::remove_all(folder);
  auto app = built ? read({"app", "show", "/agora-postgres-image/member"})
                   : built.error();
  if (!app)
    return app.error();
  return (*app)["app"]["container"]["docker"]["image"].text();
}

} // namespace postgres
