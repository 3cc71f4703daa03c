// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/build_context.hpp"

#include "actors/projects/compose/model/dockerfile.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/human_amounts.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/sha256_stream.hpp"
#include "tools/agora/commands/compose/ignore_rules.hpp"
#include "tools/agora/commands/compose/image_builder.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>

namespace agora::compose {

namespace {

namespace fs = std::filesystem;

/// @param own The file of the Dockerfile's own rules, which come first.
result<ignore_rules> read_ignore_rules(const fs::path& root,
                                       const fs::path& own) {
  constexpr size_t bytes_limit = size_t{256} << 10;
  for (const auto& file :
       {own, root / ".dockerignore", root / ".containerignore"}) {
    if (std::error_code missing; !fs::exists(file, missing))
      continue;
    auto text = read_text_file(file, bytes_limit);
    if (!text)
      return text.error();
    return ignore_rules{*text};
  }
  return ignore_rules{""};
}

/// @returns the name of its directory on the builder.
result<std::string> add_directory(build_context& context, const fs::path& path,
                                  const fs::path& own_rules = {}) {
  std::error_code code;
  auto root = fs::canonical(path, code);
  if (!fs::is_directory(root, code))
    return fail(errc::not_found,
                "the context " + path.string() + " is no directory");
  auto rules = read_ignore_rules(root, own_rules);
  if (!rules)
    return rules.error();
  auto name = "./" + std::to_string(context.roots.size());
  context.roots.push_back(root);
  // Excluded directories, which are needed if an exception lies below them.
  std::vector<files::tree_entry> held;
  auto failed = files::walk_tree(AT_FDCWD, root, [&](files::tree_entry entry) {
    auto relative = entry.path == "." ? "" : entry.path.substr(2);
    entry.path.replace(0, 1, name);
    while (!held.empty() && !entry.path.starts_with(held.back().path + "/"))
      held.pop_back();
    auto is_kept = !rules->excludes(relative);
    if (!is_kept && !(S_ISDIR(entry.mode) && rules->may_keep_below(relative)))
      return files::walk::skip_children;
    held.push_back(std::move(entry));
    if (is_kept)
      std::ranges::move(std::exchange(held, {}),
                        std::back_inserter(context.entries));
    // Some more than the limit show where the files are.
    return context.entries.size() > 4 * context_entries_limit
             ? files::walk::stop
             : files::walk::proceed;
  });
  if (!failed.empty())
    return fail(errc::io_failed, root.string() + ": " + printable(failed));
  return name;
}

status check_context_size(const build_context& context) {
  constexpr size_t shown_folders = 5;
  auto has_many = context.entries.size() > context_entries_limit;
  uint64_t total = 0;
  std::map<std::string, uint64_t> by_folder;
  for (const auto& one : context.entries)
    if (auto parts = split_words(one.path, "/"); parts.size() > 2) {
      total += one.size;
      by_folder[parts[2]] += has_many ? 1 : one.size;
    }
  if (!has_many && total <= context_bytes_limit)
    return {};
  auto amount = [&](uint64_t value) {
    return has_many ? std::to_string(value) + " files"
                    : human_mib(static_cast<double>(value >> 20));
  };
  std::multimap<uint64_t, std::string, std::greater<>> largest;
  for (const auto& [name, value] : by_folder)
    largest.emplace(value, name);
  std::vector<std::string> shown;
  for (const auto& [value, name] : largest)
    if (shown.size() < shown_folders)
      shown.push_back(printable(name) + " (" + amount(value) + ")");
  return fail(errc::too_large,
              "its context has more than "
                + amount(has_many ? context_entries_limit : context_bytes_limit)
                + "; list in .dockerignore what the build does not need. The "
                  "largest are "
                + join_words(shown, ", "));
}

status hash_sources(build_context& context) {
  std::ranges::sort(context.entries, {}, &files::tree_entry::path);
  sha256_stream all;
  all.add(to_json(context.request));
  for (auto& one : context.entries) {
    if (S_ISREG(one.mode)) {
      const unique_fd file{context.open_file(one)};
      if (!file || (one.link = images::hash_of_stream(file.get())).empty())
        return fail(errc::io_failed,
                    printable(files::cannot(
                      "read", one.path.substr(one.path.find('/', 2) + 1))));
    }
    for (const auto& part : {one.path, std::to_string(one.mode), one.link})
      all.add({part.c_str(), part.size() + 1});
  }
  context.fingerprint = all.finish();
  return {};
}

/// Replaces the local ones by their places on the builder.
result<json_value> add_other_contexts(build_context& context,
                                      json_value others) {
  for (const auto& [name, value] : json_object{others.members()}) {
    const auto& place = value.text();
    if (place.starts_with("service:") || place.starts_with("oci-layout:"))
      return fail(errc::invalid_argument,
                  "buildah has no additional context such as "
                    + quoted_excerpt(place) + "; use a stage");
    if (!place.starts_with('/')) {
      context.is_volatile |= !place.starts_with("docker-image://");
      continue;
    }
    auto directory = add_directory(context, place);
    if (!directory)
      return directory.error();
    others.set(name, *directory);
  }
  return others;
}

/// @returns the arguments that lead buildah to the agent's copies.
std::vector<std::string> add_pulled_images(build_context& context,
                                           const std::string& dockerfile,
                                           const json_value& build) {
  std::vector<std::string> words;
  for (const auto& [word, image] : base_images_of(dockerfile, build))
    if (auto host = image.substr(0, image.find_first_of(":/"));
        context.network == "none"
        || (context.network == "bridge"
            && (is_loopback(host) || image.starts_with("[::1]")))) {
      context.pulled_images.insert(image);
      words.push_back(join_words(
        {"--build-context=", word, "=docker-image://dir:/",
         images::base_images_name, "/", images::base_image_name(image)},
        ""));
    }
  return words;
}

} // namespace

int build_context::open_file(const files::tree_entry& entry) const {
  const unique_fd root{
    ::open(roots.at(leading_number<size_t>(entry.path.substr(2))).c_str(),
           O_PATH | O_CLOEXEC)};
  return files::open_plainly(
    root.get(), entry.path.substr(entry.path.find('/', 2) + 1), O_RDONLY);
}

result<build_context> read_build_context(const model& source,
                                         const image_request& request,
                                         bool pulls) {
  auto build = request.build;
  build_context made{json_object{{"name", request.name}},
                     {{".", S_IFDIR | 0755}}};
  const fs::path root = build["context"].text();
  auto dockerfile = dockerfile_of(build);
  if (root.is_absolute() && !dockerfile)
    return dockerfile.error();
  auto place
    = root.is_absolute() ? add_directory(
        made, root, root / (build["dockerfile"].text() + ".dockerignore"))
                         : root.string();
  auto others = place ? add_other_contexts(made, build["additional_contexts"])
                      : place.error();
  if (auto bad = others ? check_context_size(made) : others.error())
    return bad;
  auto words = build_arguments(
    build.set("additional_contexts", *others),
    source.project["services"][request.service]["platform"].text());
  if (root.is_absolute() || !build["dockerfile_inline"].is_null())
    made.request.set("dockerfile", *dockerfile);
  else
    words.push_back("--file=" + build["dockerfile"].text());
  made.request.set("context", *place).set("arguments", to_json_array(words));
  if (auto failed = hash_sources(made))
    return failed;
  // After the fingerprint, so that a later `up` without --pull keeps this
  // image.
  if (pulls)
    words.emplace_back("--pull=always");
  if (const auto& network = build["network"].text();
      network == "host" || network == "none")
    made.network = network;
  if (dockerfile)
    std::ranges::move(add_pulled_images(made, *dockerfile, build),
                      std::back_inserter(words));
  auto inputs = uncached_inputs_of(dockerfile ? *dockerfile : "");
  made.is_volatile |= pulls || !root.is_absolute() || build["pull"].is_true()
                      || build["no_cache"].is_true() || inputs.downloads;
  made.request.set("writes_context", inputs.writes_context);
  auto secrets = build_secrets(source, build);
  if (!secrets)
    return secrets.error();
  json_value encoded = json_object{};
  for (const auto& [id, value] : *secrets)
    encoded.set(id, to_base64(value));
  made.request.set("arguments", to_json_array(words)).set("secrets", encoded);
  return made;
}

} // namespace agora::compose
