// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tools/agora/scaffold/recipe.hpp"

#include <algorithm>

namespace agora::scaffold {

namespace {

std::vector<version_source> python_versions(recipe& image) {
  auto in_toml = [&](const char* file, const char* table, const char* key) {
    return version_source{file, image.folder.toml_string(file, table, key)};
  };
  return {image.version_file(".python-version"),
          image.version_file("runtime.txt"),
          image.tool_version("python"),
          in_toml("Pipfile", "requires", "python_full_version"),
          in_toml("Pipfile", "requires", "python_version"),
          in_toml("pyproject.toml", "project", "requires-python"),
          in_toml("pyproject.toml", "tool.poetry.dependencies", "python")};
}

/// The file that has the dependencies; empty for none. A pyproject.toml may
/// have only the settings of linters, so it comes last.
result<std::string> python_manifest() {
  auto lock = recipe::only_lock_file("uv.lock poetry.lock Pipfile.lock");
  if (!lock || !lock->empty())
    return lock;
  if (has_file("requirements.txt"))
    return std::string{"requirements.txt"};
  if (auto others = find_files("pdm.lock pylock.toml"); !others.empty())
    return fail(errc::invalid_argument, "there is no template for " + others[0]
                                          + "; export it to requirements.txt");
  auto plain = find_files("Pipfile pyproject.toml");
  return plain.empty() ? std::string{} : plain[0];
}

std::string python_installer(app_folder& folder, const std::string& manifest) {
  if (manifest.starts_with("Pipfile"))
    return "pipenv";
  if (manifest == "pyproject.toml")
    return folder.mentions(manifest, {"[tool.poetry"}) ? "poetry" : "uv";
  return manifest.ends_with(".lock") ? manifest.substr(0, manifest.find('.'))
                                     : "pip";
}

/// Such as `-r base.txt`, `-e .` or `wheels/a.whl`.
bool names_local_file(const std::string& requirement) {
  if (requirement.starts_with("--hash"))
    return false;
  return requirement.starts_with('-') || requirement.starts_with('.')
         || requirement.ends_with(".whl") || requirement.ends_with(".gz")
         || requirement.find('/') != std::string::npos;
}

void install_with_pip(recipe& image) {
  auto needs_all = std::ranges::any_of(image.folder.lines("requirements.txt"),
                                       names_local_file);
  image.install(needs_all ? "" : "requirements.txt",
                "pip install --no-cache-dir -r requirements.txt");
}

void install_with_uv(recipe& image) {
  // A Python that uv has downloaded would silently replace the base image's,
  // and `uv run` would install the tools for development at each start.
  image.steps.emplace_back("ENV UV_PYTHON_DOWNLOADS=never UV_NO_SYNC=1");
  const std::string sync = "uv sync --no-cache --no-dev";
  if (!has_file("uv.lock"))
    return image.install("", sync);
  if (image.folder.mentions("uv.lock", {"{ path = "}))
    return image.install("", sync + " --locked");
  image.install("pyproject.toml uv.lock",
                sync + " --frozen --no-install-local");
  image.steps.push_back("RUN " + sync + " --locked");
}

void install_with_poetry(recipe& image) {
  auto& folder = image.folder;
  const std::string command = "poetry install --no-cache --only main";
  auto needs_all
    = folder.mentions("pyproject.toml", {"path =", "path=", "file:"});
  image.install(needs_all ? "" : "pyproject.toml poetry.lock",
                command + " --no-root");
  // Poetry fails to install an app that is not laid out as a package.
  if (has_file("src/*/__init__.py")
      || folder.mentions("pyproject.toml", {".scripts]"}))
    image.steps.push_back("RUN " + command);
}

void install_with_pipenv(recipe& image) {
  auto needs_all
    = image.folder.mentions("Pipfile", {"path =", "path=", "file =", "file="});
  image.install(needs_all ? "" : "Pipfile Pipfile.lock",
                has_file("Pipfile.lock") ? "pipenv install --deploy"
                                         : "pipenv install");
}

void collect_static_files(recipe& image) {
  auto names_root = [&](const std::string& settings) {
    return std::ranges::any_of(image.folder.lines(settings),
                               [](const std::string& line) {
                                 return line.starts_with("STATIC_ROOT");
                               });
  };
  if (!has_file("manage.py")
      || std::ranges::none_of(find_files("*/settings.py */settings/*.py"),
                              names_root))
    return;
  image.steps.emplace_back("RUN SECRET_KEY=unused DJANGO_SECRET_KEY=unused "
                           "python manage.py collectstatic --noinput");
  image.assumptions.emplace_back(
    "The build collects Django's static files. If the settings need more "
    "variables for that, add them to its line in the Dockerfile.");
}

} // namespace

status add_python(recipe& image) {
  auto manifest = python_manifest();
  if (!manifest)
    return manifest.error();
  auto base = image.base_image("python", "3.15 3.14 3.13 3.12 3.11 3.10 3.9",
                               python_versions(image));
  if (!base)
    return base.error();
  auto installer = python_installer(image.folder, *manifest);
  image.steps.push_back("FROM " + *base);
  if (installer != "pip")
    image.steps.push_back("RUN pip install --no-cache-dir " + installer);
  image.drop_root(*base);
  image.steps.insert(image.steps.end(),
                     {"RUN python -m venv .venv",
                      "ENV VIRTUAL_ENV=/app/.venv PATH=/app/.venv/bin:$PATH "
                      "PYTHONUNBUFFERED=1"});
  if (manifest->empty())
    image.steps.emplace_back("COPY --chown=app:app . .");
  else if (installer == "uv")
    install_with_uv(image);
  else if (installer == "poetry")
    install_with_poetry(image);
  else if (installer == "pipenv")
    install_with_pipenv(image);
  else
    install_with_pip(image);
  image.assumptions.push_back(manifest->empty() ? "The app needs no libraries."
                                                : installer + " installs what "
                                                    + *manifest + " lists.");
  collect_static_files(image);
  image.ignored = {".venv", "venv", "**/__pycache__", "**/node_modules"};
  return {};
}

} // namespace agora::scaffold
