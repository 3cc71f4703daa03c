// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_value.hpp"
#include "tools/agora/scaffold/recipe.hpp"

#include <algorithm>
#include <map>

namespace agora::scaffold {

namespace {

struct node_installer {
  std::string program;
  /// What npm installs to provide it; empty for npm itself.
  std::string package;
  /// Empty if there is none.
  std::string lock;
  std::string command;
};

/// A newer pnpm refuses the lock files of 7 and 8.
std::string pnpm_version_for(app_folder& folder) {
  auto lines = folder.lines("pnpm-lock.yaml");
  auto words = split_words(lines.empty() ? "" : lines[0], " '\"");
  auto format = words.size() == 2 ? leading_number<int>(words[1]) : 0;
  return format == 5 ? "7" : format == 6 ? "8" : "latest";
}

/// Node no longer comes with Corepack or Yarn, so npm installs the others.
/// @param named As in package.json: "pnpm@10.4.1+sha512.…", or empty.
result<node_installer> choose_node_installer(app_folder& folder,
                                             const std::string& named) {
  static const std::map<std::string, std::string> locks{
    {"npm", "package-lock.json npm-shrinkwrap.json"},
    {"pnpm", "pnpm-lock.yaml"},
    {"yarn", "yarn.lock"}};
  auto parts = split_words(named, "@+");
  if (!parts.empty()
      && (parts.size() < 2 || !locks.contains(parts[0])
          || !is_token(parts[1], ".-", parts[1].size())))
    return fail(errc::invalid_argument,
                "package.json: there is no template for the packageManager "
                  + quoted_excerpt(named)
                  + "; name npm, pnpm or yarn with its version");
  auto lock = recipe::only_lock_file(
    parts.empty() ? locks.at("npm") + " pnpm-lock.yaml yarn.lock bun.lock*"
                  : locks.at(parts[0]));
  if (!lock)
    return lock.error();
  auto program = parts.empty() ? lock->substr(0, 4) : parts[0];
  auto version = parts.empty() ? "" : parts[1];
  auto installer = [&](const std::string& package, const char* frozen) {
    return node_installer{program, package, *lock,
                          program + (lock->empty() ? " install" : frozen)};
  };
  if (program == "bun.")
    return fail(errc::invalid_argument, "there is no template for " + *lock
                                          + "; write a Dockerfile for Bun");
  if (program == "pnpm")
    return installer("pnpm@"
                       + (version.empty() ? pnpm_version_for(folder) : version),
                     " install --frozen-lockfile");
  if (program != "yarn") {
    program = "npm";
    return installer("", " ci");
  }
  if (version.empty() ? folder.mentions("yarn.lock", {"\n__metadata:"})
                      : !version.starts_with("1."))
    return installer("@yarnpkg/cli-dist@"
                       + (version.empty() ? "latest" : version),
                     " install --immutable");
  return installer("yarn@" + (version.empty() ? "1" : version),
                   " install --frozen-lockfile");
}

/// Whether installing runs the app's own scripts, or reads its other files.
bool install_needs_sources(const json_value& package) {
  for (const auto* hook : {"preinstall", "install", "postinstall", "prepare"})
    if (!package["scripts"][hook].is_null())
      return true;
  for (const auto* kind :
       {"dependencies", "devDependencies", "optionalDependencies"})
    for (const auto& [name, source] : package[kind].members())
      for (const auto* local : {"file:", "link:", "portal:", "."})
        if (source.text().starts_with(local))
          return true;
  return !package["workspaces"].is_null()
         || has_file("pnpm-workspace.yaml .pnpmfile.* .yarnrc* patches prisma "
                     "binding.gyp");
}

void install_node_modules(recipe& image, const json_value& package,
                          const node_installer& installer) {
  image.mounts_npmrc = image.folder.mentions(".npmrc", {"_auth", "_password"});
  auto manifests = "package.json " + installer.lock;
  std::string mount;
  if (image.mounts_npmrc) {
    mount = "--mount=type=secret,id=npmrc,target=/home/app/.npmrc,mode=0444 ";
    image.assumptions.emplace_back(
      ".npmrc has a login, so it is a secret of the build, and stays out of "
      "the image.");
  } else if (has_file(".npmrc")) {
    manifests += " .npmrc";
    image.ignored.emplace_back("!.npmrc");
  }
  image.install(install_needs_sources(package) ? "" : manifests,
                mount + installer.command);
  image.assumptions.push_back(
    installer.program + " installs what "
    + (installer.lock.empty() ? "package.json" : installer.lock) + " lists.");
}

/// These reload on edits and serve the sources, so they must not face the web.
bool starts_development_server(const std::string& script) {
  auto line = " " + script + " ";
  for (const auto* command :
       {" react-scripts start ", " ng serve ", " vue-cli-service serve ",
        " astro dev ", " vite dev ", " vite serve ", " vite preview ",
        " vite -", " next dev ", " webpack serve ", " webpack-dev-server "})
    if (line.find(command) != std::string::npos)
      return true;
  auto words = split_words(script);
  return !words.empty() && words.back() == "vite";
}

/// Where the script `build` puts a site that needs no server of its own; empty
/// if it is not known to make one.
std::string site_directory(const json_value& package) {
  auto words = split_words(package["scripts"]["build"].text());
  auto runs = [&](const char* tool) {
    return std::ranges::count(words, tool) > 0;
  };
  if (runs("react-scripts"))
    return "build";
  return (runs("vite") && has_file("index.html")) || runs("vue-cli-service")
           ? "dist"
           : "";
}

std::string node_web_command(const json_value& package,
                             const std::string& program) {
  if (const auto& start = package["scripts"]["start"].text(); !start.empty())
    return starts_development_server(start) ? "" : program + " start";
  const auto& main = package["main"].text();
  const auto* node = program == "yarn" ? "yarn node " : "node ";
  if (has_file("server.js"))
    return node + std::string{"server.js"};
  return is_token(main, "_-./", main.size()) && has_file(main)
             && site_directory(package).empty()
           ? node + main
           : "";
}

} // namespace

status add_node(recipe& image) {
  auto package = parse_json(image.folder.text("package.json"));
  if (!package || !package->is<json_object>())
    return fail(errc::invalid_argument,
                "package.json: "
                  + (package || !has_file("package.json")
                       ? "expected a file with a JSON object"
                       : text_of(package.error())));
  auto installer
    = choose_node_installer(image.folder, (*package)["packageManager"].text());
  if (!installer)
    return installer.error();
  auto base = image.base_image(
    "node", "26 24 22 20 18",
    {image.version_file(".node-version"),
     image.version_file(".nvmrc"),
     image.tool_version("nodejs"),
     {"package.json", (*package)["volta"]["node"].text()},
     {"package.json", (*package)["engines"]["node"].text()}});
  if (!base)
    return base.error();
  image.web_command = node_web_command(*package, installer->program);
  auto site = image.has_procfile || !image.web_command.empty()
                ? ""
                : site_directory(*package);
  image.ignored = {"**/node_modules", ".next", ".nuxt", ".yarn/unplugged"};
  image.steps.push_back("FROM " + *base + (site.empty() ? "" : " AS build"));
  // Older images have a Yarn in its place, and pnpm's script links its program.
  if (!installer->package.empty())
    image.steps.push_back(join_words(
      {"RUN npm install --global",
       installer->program == "yarn" ? "--force" : "--allow-scripts=pnpm",
       installer->package}));
  image.drop_root(*base);
  install_node_modules(image, *package, *installer);
  // Before the install, it would leave out the tools that the build needs.
  image.steps.emplace_back(
    "ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH");
  for (const std::string script : {"heroku-postbuild", "build"})
    if (!(*package)["scripts"][script].is_null()) {
      image.steps.push_back(
        join_words({"RUN", installer->program, "run", script}));
      break;
    }
  if (site.empty())
    return {};
  // Its public values are compiled into the site, and the file is not served.
  image.ignored.insert(image.ignored.end(), {site, "!.env.production"});
  image.begin_final_stage(nginx_image);
  serve_files(image, "--from=build /app/" + site, "/index.html");
  image.assumptions.push_back("The script `build` writes a single-page app to "
                              + site + "/, which nginx serves.");
  return {};
}

} // namespace agora::scaffold
