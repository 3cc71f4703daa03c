// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/scaffold/scaffold.hpp"

#include "runtime/base/words.hpp"
#include "runtime/json/json_value.hpp"
#include "tools/agora/scaffold/procfile.hpp"
#include "tools/agora/scaffold/recipe.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace agora::scaffold {

namespace {

struct app_language {
  std::string_view name;
  /// Any of these files shows it.
  std::string_view marks;
  status (*add)(recipe&);
};

/// Apps have an index.html too, so static files come last.
constexpr std::array app_languages{
  app_language{"python", "requirements.txt pyproject.toml Pipfile", add_python},
  app_language{"node", "package.json", add_node},
  app_language{"ruby", "Gemfile", add_ruby},
  app_language{"go", "go.mod", add_go},
  app_language{"static", site_pages, add_static_files}};

result<app_language> choose_language(const std::string& chosen) {
  std::vector<app_language> found;
  std::vector<std::string> evidence;
  for (const auto& language : app_languages) {
    auto marks = find_files(language.marks);
    if (language.name == chosen)
      return language;
    if (marks.empty() || (language.name == "static" && !found.empty()))
      continue;
    found.push_back(language);
    evidence.push_back(fmt::format("{} ({})", language.name, marks[0]));
  }
  if (found.size() == 1)
    return found[0];
  return fail(errc::invalid_argument,
              found.empty()
                ? "this folder has no requirements.txt, pyproject.toml, "
                  "Pipfile, package.json, Gemfile, go.mod or index.html; give "
                  "--language, or write a Dockerfile"
                : "this folder has " + join_words(evidence, " and ")
                    + "; choose the one that runs with --language");
}

status check_choices(const choices& chosen) {
  constexpr size_t image_bytes_limit = 512;
  for (const auto& image : {chosen.base, chosen.final_base})
    if (!image.empty()
        && (!is_token(image, "._-/:@", image_bytes_limit)
            || !is_token(image.substr(0, 1), "", 1)))
      return fail(errc::invalid_config,
                  quoted_excerpt(image) + " is no image such as python:3.15");
  if (chosen.port > UINT16_MAX)
    return fail(errc::invalid_config, "--port: give 1 to 65535");
  if (!chosen.language.empty()
      && std::ranges::count(app_languages, chosen.language, &app_language::name)
           == 0)
    return fail(errc::invalid_config,
                "--language: give python, node, ruby, go or static");
  return {};
}

/// A server that its image starts has an empty command.
result<process_commands> choose_processes(recipe& image) {
  if (!image.has_procfile) {
    if (auto near = find_files("procfile [Pp]rocfile.txt"); !near.empty())
      return fail(errc::invalid_argument, "rename " + near[0] + " to Procfile");
    if (image.web_command.empty() && image.server_port == 0)
      return fail(errc::invalid_argument,
                  "no file says how the app starts in production; write a "
                  "Procfile with a line `web: COMMAND`, whose program listens "
                  "on 0.0.0.0:$PORT");
    return process_commands{{"web", image.web_command}};
  }
  auto processes = parse_procfile(image.folder.text("Procfile"));
  if (!processes)
    return processes;
  // As a service, each would end at once and be restarted for ever.
  for (const std::string name : {"console", "rake"})
    if (processes->erase(name) > 0)
      image.assumptions.push_back(
        name + " is no service; use `agora run --like` for it.");
  if (processes->size() == processes->count("release"))
    return fail(errc::invalid_argument,
                "the Procfile has no process that keeps running; add a line "
                "`web: COMMAND`");
  return processes;
}

/// As a list that both JSON and YAML read.
std::string command_list(const std::string& command) {
  auto words = arguments_of(command);
  for (auto& word : words)
    word = to_json(json_value{word});
  return "[" + join_words(words, ", ") + "]";
}

std::string dockerfile_text(const recipe& image,
                            const process_commands& processes, uint32_t port) {
  auto text = join_words(image.steps, "\n") + "\n";
  if (image.server_port != 0)
    return text + fmt::format("EXPOSE {}\n", port);
  if (!processes.contains("web"))
    return text;
  return text
         + fmt::format("ENV PORT={0}\nEXPOSE {0}\nCMD {1}\n", port,
                       command_list(processes.at("web")));
}

std::string dockerignore_text(const recipe& image) {
  return "# History, secrets and local data stay out of the image.\n"
         "**/.git\n**/.env\n**/.env.*\n**/*.env\n**/.envrc\n"
         "**/.netrc\n**/.npmrc\n**/.pypirc\n**/*.sqlite3*\n"
         "Dockerfile\n.dockerignore\ncompose*.yaml\n"
         + join_words(image.ignored, "\n") + "\n";
}

std::string service_text(const recipe& image, const std::string& name,
                         const process_commands& processes, uint32_t port) {
  auto is_plain = std::isalpha(name[0]) != 0 && name != "null";
  auto text = fmt::format(
    "  {}:\n    build: {}\n", is_plain ? name : to_json(json_value{name}),
    image.mounts_npmrc ? "{context: ., secrets: [npmrc]}" : ".");
  if (name != "web") {
    text += "    command: ";
    // Compose would take a single $ for a variable of the user's shell.
    for (auto letter : command_list(processes.at(name)))
      text.append(letter == '$' ? 2 : 1, letter);
    text += '\n';
  } else {
    text += fmt::format("    expose: [{}]\n", port);
  }
  if (image.server_port != 0)
    return text + "    restart: unless-stopped\n";
  // A stored PORT, as a .env for development has it, must not move the server.
  if (name == "web")
    text += fmt::format("    environment: {{PORT: {}}}\n", port);
  // As process 1, a program without a handler would ignore SIGTERM.
  text += "    init: true\n";
  if (name == "release")
    return text + "    restart: \"no\"\n    x-agora: {storedVariables: true}\n";
  text += "    restart: unless-stopped\n";
  if (processes.contains("release"))
    text += "    depends_on: {release: {condition: "
            "service_completed_successfully}}\n";
  // Otherwise a crash at the start would cost the old version.
  return text + "    x-agora: {storedVariables: true, minReadySeconds: 3}\n";
}

std::string compose_text(const recipe& image, const process_commands& processes,
                         uint32_t port) {
  std::string text = "services:\n";
  for (const auto& [name, command] : processes)
    text += service_text(image, name, processes, port);
  return text
         + (image.mounts_npmrc ? "secrets:\n  npmrc: {file: .npmrc}\n" : "");
}

/// @returns the port of `web`.
result<uint32_t> choose_port(const recipe& image,
                             const process_commands& processes) {
  auto chosen = image.chosen.port;
  auto named
    = processes.contains("web") ? port_named_by(processes.at("web")) : 0;
  if (image.server_port != 0)
    return image.server_port;
  if (chosen != 0 && !processes.contains("web"))
    return fail(errc::invalid_config, "--port: the Procfile has no `web`");
  return chosen != 0 ? chosen : named != 0 ? named : default_port;
}

void note_processes(recipe& image, const process_commands& processes,
                    uint32_t port) {
  auto& notes = image.assumptions;
  if (image.server_port != 0)
    return;
  for (const auto& [name, command] : processes)
    notes.push_back(fmt::format(
      "{} runs `{}`{}.", name, command,
      name == "web" ? fmt::format(", and listens on 0.0.0.0:{} ($PORT)", port)
      : name == "release" ? " before the others change"
                          : ""));
  notes.emplace_back("Variables come from `agora project set PROJECT`, which "
                     "takes --file and --secret. No .env is read.");
  if (auto data = find_files("*.sqlite3 */*.sqlite3"); !data.empty())
    notes.push_back(
      data[0]
      + " stays out of the image. Files that the app writes end "
        "with its instance, unless compose.yaml gives it a volume.");
}

result<proposal> complete_recipe(recipe& image) {
  auto language = choose_language(image.chosen.language);
  if (auto bad = language ? language->add(image) : language.error())
    return bad;
  if (!image.chosen.final_base.empty() && !image.has_final_stage)
    return fail(errc::invalid_config,
                "--final-base: this app has only one stage; use --base");
  auto processes = choose_processes(image);
  if (!processes)
    return processes.error();
  auto port = choose_port(image, *processes);
  if (!port)
    return port.error();
  note_processes(image, *processes, *port);
  return proposal{{{"Dockerfile", dockerfile_text(image, *processes, *port)},
                   {".dockerignore", dockerignore_text(image)},
                   {"compose.yaml", compose_text(image, *processes, *port)}},
                  std::move(image.assumptions)};
}

} // namespace

result<proposal> propose_files(const choices& chosen) {
  if (auto bad = check_choices(chosen))
    return bad;
  recipe image{.chosen = chosen, .has_procfile = has_file("Procfile")};
  auto made = complete_recipe(image);
  // An unreadable file counts as empty, so it explains any other failure too.
  if (image.folder.failure)
    return image.folder.failure;
  return made;
}

} // namespace agora::scaffold
