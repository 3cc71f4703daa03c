// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tools/agora/scaffold/recipe.hpp"

#include <algorithm>

namespace agora::scaffold {

namespace {

/// Of `ruby "~> 3.3"` in a Gemfile, or of `ruby 3.3.4p94` in its lock file.
version_source ruby_line_of(app_folder& folder, const std::string& file) {
  for (const auto& line : folder.lines(file)) {
    auto words = split_words(line, " \t\"'(),");
    if (words.size() < 2 || words[0] != "ruby"
        || words[1].find_first_of("0123456789<>=~") != 0)
      continue;
    auto range = join_words({words.begin() + 1, words.end()});
    return {file, range.substr(0, range.find('p'))};
  }
  return {};
}

std::string ruby_web_command(app_folder& folder) {
  if (has_file("bin/rails"))
    return "bundle exec rails server --binding 0.0.0.0";
  if (!has_file("config.ru"))
    return {};
  return folder.mentions("Gemfile", {"\"puma\"", "'puma'"})
           ? "bundle exec puma --bind tcp://0.0.0.0:$PORT"
           : "bundle exec rackup --host 0.0.0.0 --port $PORT";
}

} // namespace

status add_ruby(recipe& image) {
  auto& folder = image.folder;
  if (!has_file("Gemfile"))
    return fail(errc::invalid_argument, "a Ruby app needs a Gemfile");
  // Bundler refuses any other Ruby than the Gemfile's, so that comes first.
  auto base = image.base_image(
    "ruby", "4.0 3.4 3.3 3.2 3.1",
    {ruby_line_of(folder, "Gemfile"), image.version_file(".ruby-version"),
     image.tool_version("ruby"), ruby_line_of(folder, "Gemfile.lock")});
  if (!base)
    return base.error();
  auto is_locked = has_file("Gemfile.lock");
  auto is_rails = has_file("bin/rails");
  image.steps.push_back("FROM " + *base);
  image.drop_root(*base);
  image.steps.push_back(std::string{"ENV BUNDLE_WITHOUT=development:test"}
                        + (is_locked ? " BUNDLE_FROZEN=true" : "")
                        + " RACK_ENV=production APP_ENV=production");
  if (is_rails)
    image.steps.emplace_back("ENV RAILS_ENV=production RAILS_LOG_TO_STDOUT=1 "
                             "RAILS_SERVE_STATIC_FILES=1");
  auto needs_all = has_file("vendor/cache")
                   || folder.mentions("Gemfile", {"gemspec", "path", "File.",
                                                  "eval", "require_relative"});
  image.install(needs_all ? ""
                          : "Gemfile Gemfile.lock .ruby-version .tool-versions",
                "bundle install");
  image.assumptions.push_back(std::string{"Bundler installs what Gemfile"}
                              + (is_locked ? ".lock" : "") + " lists.");
  if (is_rails && has_file("app/assets")
      && folder.mentions("Gemfile.lock",
                         {" propshaft (", " sprockets-rails ("}))
    image.steps.emplace_back(
      "RUN SECRET_KEY_BASE=unused bundle exec rails assets:precompile");
  image.web_command = ruby_web_command(folder);
  image.ignored = {".bundle",   "vendor/bundle", "**/node_modules",
                   "log/*.log", "tmp/cache",     "tmp/pids/*.pid"};
  if (is_rails)
    image.ignored.insert(image.ignored.end(),
                         {"config/master.key", "config/credentials/*.key"});
  if (has_file("config/master.key"))
    image.assumptions.emplace_back(
      "config/master.key stays out of the image; store it with `agora project "
      "set PROJECT --secret RAILS_MASTER_KEY`.");
  return {};
}

} // namespace agora::scaffold
