// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/build_context.hpp"

#include "actors/projects/compose/model/dockerfile.hpp"
#include "runtime/base/human_amounts.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/crypto.hpp"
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

/// @param own_rules The file of the Dockerfile's own rules, which come first.
status add_local(build_context& context, const std::string& name,
                 const fs::path& path, const fs::path& own_rules = {}) {
  constexpr size_t bytes_limit = size_t{256} << 10;
  std::error_code code;
  auto root = fs::canonical(path, code);
  if (!fs::is_directory(root, code))
    return fail(errc::not_found,
                "the context " + path.string() + " is no directory");
  local_context local{root, ignore_rules{""}, root / ".dockerignore"};
  for (const auto& file :
       {own_rules, root / ".dockerignore", root / ".containerignore"}) {
    if (!fs::exists(file, code))
      continue;
    auto text = read_text_file(file, bytes_limit);
    if (!text)
      return text.error();
    local = {root, ignore_rules{*text}, file};
    break;
  }
  context.locals.emplace(name, std::move(local));
  return {};
}

/// Those of other services count too, since services often share a context.
void find_secret_files(build_context& context, const model& source) {
  for (const auto& entry : source.project["services"].members())
    for (const auto& use : entry.second["build"]["secrets"].items()) {
      const auto& declared = source.project["secrets"][use["source"].text()];
      std::error_code missing;
      auto file = fs::canonical(declared["file"].text(), missing);
      for (auto& [name, local] : context.locals)
        if (auto path = file.lexically_relative(local.root).string();
            !missing && !path.starts_with("../") && !local.rules.excludes(path))
          local.secrets.insert(path);
    }
}

status refuse_secret_file(const local_context& local, const std::string& path) {
  return fail(errc::invalid_argument,
              "the file of a build's secret could be copied into the image; "
              "add the line `"
                + printable(path) + "` to " + printable(local.rules_file));
}

/// Follows no link, but adds to `named` what the links lead to.
/// @param name Of the context.
result<std::vector<files::tree_entry>> walk_named(const std::string& name,
                                                  const local_context& local,
                                                  named_paths& named) {
  std::vector<files::tree_entry> entries;
  // Directories that are needed only if something below them is.
  std::vector<files::tree_entry> held;
  auto visit = [&](files::tree_entry entry) {
    if (entry.path == ".")
      return files::walk::proceed;
    auto relative = entry.path.substr(2);
    entry.path.replace(0, 1, "./" + name);
    while (!held.empty() && !entry.path.starts_with(held.back().path + "/"))
      held.pop_back();
    if (!named.may_have_below(relative))
      return files::walk::skip_children;
    auto is_ignored = local.rules.excludes(relative);
    auto is_kept = !is_ignored && (S_ISLNK(entry.mode) || named.has(relative));
    if (!is_kept
        && (!S_ISDIR(entry.mode)
            || (is_ignored && !local.rules.may_keep_below(relative))))
      return files::walk::skip_children;
    if (S_ISLNK(entry.mode))
      named.follow(relative, entry.link);
    held.push_back(std::move(entry));
    if (is_kept)
      std::ranges::move(std::exchange(held, {}), std::back_inserter(entries));
    // Some more than the limit show where the files are.
    return entries.size() > 4 * context_entries_limit ? files::walk::stop
                                                      : files::walk::proceed;
  };
  if (auto failed = files::walk_tree(AT_FDCWD, local.root, visit);
      !failed.empty())
    return fail(errc::io_failed, local.root + ": " + printable(failed));
  return entries;
}

status check_context_size(const std::vector<files::tree_entry>& entries) {
  constexpr size_t shown_folders = 5;
  auto has_many = entries.size() > context_entries_limit;
  uint64_t total = 0;
  std::map<std::string, uint64_t> by_folder;
  for (const auto& one : entries)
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
              "its steps name more than "
                + amount(has_many ? context_entries_limit : context_bytes_limit)
                + "; list in .dockerignore what the build does not need. The "
                  "largest are "
                + join_words(shown, ", "));
}

/// BuildKit sets a file's mode before it writes the file, and in a user
/// namespace the write clears these bits. The image would silently lack them.
status check_set_id_bits(const files::tree_entry& file,
                         const std::string& shown) {
  constexpr uint32_t runs_as_group = S_ISGID | S_IXGRP;
  if ((file.mode & S_ISUID) == 0
      && (file.mode & runs_as_group) != runs_as_group)
    return {};
  return fail(
    errc::invalid_argument,
    quoted_excerpt(shown)
      + " has a set-id bit, which a build in the cluster cannot keep; "
        "clear it with `chmod ug-s`, and use `COPY --chmod` if the "
        "image needs it");
}

/// The options of BuildKit's frontend, without those of the contexts.
json_value frontend_options(const json_value& build,
                            const std::string& platform) {
  json_value options = json_object{};
  if (build["no_cache"].is_true())
    options.set("no-cache", "");
  if (!build["target"].text().empty())
    options.set("target", build["target"]);
  if (!platform.empty())
    options.set("platform", platform);
  for (auto [key, prefix] :
       {std::pair{"args", "build-arg:"}, {"labels", "label:"}})
    for (const auto& [name, value] : build[key].members())
      if (!value.is_null())
        options.set(prefix + name, value.text());
  return options;
}

status add_contexts(build_context& context, const json_value& build,
                    json_value& options) {
  const fs::path root = build["context"].text();
  const auto& file = build["dockerfile"].text();
  if (!root.is_absolute())
    options.set("context", root.string());
  else if (auto failed = add_local(context, "context", root,
                                   root / (file + ".dockerignore")))
    return failed;
  if (root.is_absolute() || !build["dockerfile_inline"].is_null()) {
    auto text = dockerfile_of(build);
    if (!text)
      return text.error();
    context.request.set("dockerfile", *text);
  } else {
    options.set("filename", file);
  }
  for (const auto& [name, value] : build["additional_contexts"].members()) {
    const auto& place = value.text();
    if (place.starts_with("service:") || place.starts_with("oci-layout:"))
      return fail(errc::invalid_argument, "an additional context such as "
                                            + quoted_excerpt(place)
                                            + " is not supported; use a stage");
    auto local = std::to_string(context.locals.size());
    auto is_local = place.starts_with('/');
    if (auto failed = is_local ? add_local(context, local, place) : status{})
      return failed;
    // BuildKit looks a name up without this tag.
    constexpr std::string_view tag = ":latest";
    options.set(
      "context:"
        + name.substr(0, name.size() - (name.ends_with(tag) ? tag.size() : 0)),
      is_local ? "local:" + local : place);
  }
  return {};
}

} // namespace

int build_context::open_file(const files::tree_entry& entry) const {
  auto slash = entry.path.find('/', 2);
  const unique_fd root{
    ::open(locals.at(entry.path.substr(2, slash - 2)).root.c_str(),
           O_PATH | O_CLOEXEC)};
  return files::open_plainly(root.get(), entry.path.substr(slash + 1),
                             O_RDONLY);
}

result<build_sources>
build_context::read_sources(const json_value& inputs) const {
  build_sources sources;
  for (const auto& [name, local] : locals) {
    named_paths named;
    for (const auto& pattern : inputs["paths"][name].items())
      named.add(pattern.text());
    result<std::vector<files::tree_entry>> entries
      = std::vector<files::tree_entry>{};
    // A link may lead to a path that the walk has passed.
    for (size_t known = 0; entries && known < named.size();) {
      known = named.size();
      entries = walk_named(name, local, named);
    }
    if (!entries)
      return entries.error();
    std::ranges::move(*entries, std::back_inserter(sources.entries));
  }
  if (auto bad = check_context_size(sources.entries))
    return bad;
  std::ranges::sort(sources.entries, {}, &files::tree_entry::path);
  sha256_stream all;
  all.add(recipe + to_json(inputs));
  for (auto& entry : sources.entries) {
    if (S_ISREG(entry.mode)) {
      auto slash = entry.path.find('/', 2);
      auto shown = entry.path.substr(slash + 1);
      if (const auto& local = locals.at(entry.path.substr(2, slash - 2));
          local.secrets.contains(shown))
        return refuse_secret_file(local, shown);
      if (auto bad = check_set_id_bits(entry, shown))
        return bad;
      const unique_fd file{open_file(entry)};
      if (!file || (entry.link = images::hash_of_stream(file.get())).empty())
        return fail(errc::io_failed, printable(files::cannot("read", shown)));
    }
    for (const auto& part :
         {entry.path, std::to_string(entry.mode), entry.link})
      all.add({part.c_str(), part.size() + 1});
  }
  sources.fingerprint = all.finish();
  return sources;
}

status check_secrets_ignored(const model& source, const json_value& build) {
  build_context context{json_object{}};
  json_value options = json_object{};
  // Docker has its own opinion of a context that the cluster would refuse.
  static_cast<void>(add_contexts(context, build, options));
  find_secret_files(context, source);
  for (const auto& [name, local] : context.locals)
    if (!local.secrets.empty())
      return refuse_secret_file(local, *local.secrets.begin());
  return {};
}

result<build_context> read_build_context(const model& source,
                                         const image_request& request,
                                         bool pulls) {
  const auto& build = request.build;
  build_context made{json_object{}};
  auto options = frontend_options(
    build, source.project["services"][request.service]["platform"].text());
  if (auto failed = add_contexts(made, build, options))
    return failed;
  find_secret_files(made, source);
  made.request.set("options", options);
  // What follows is no part of it, so a later `up` without --pull keeps this
  // image.
  made.recipe = encode_hex(sha256_of(to_json(made.request)));
  made.definition = made.recipe + to_json(build);
  pulls = pulls || build["pull"].is_true();
  made.is_volatile
    = pulls || build["no_cache"].is_true() || !made.locals.contains("context");
  auto secrets = build_secrets(source, build);
  if (!secrets)
    return secrets.error();
  json_value encoded = json_object{};
  for (const auto& [id, value] : *secrets)
    encoded.set(id, to_base64(value));
  json_array names;
  for (const auto& [name, local] : made.locals)
    names.emplace_back(name);
  const auto& network = build["network"].text();
  made.request.set("name", request.name)
    .set("contexts", std::move(names))
    .set("network", network == "host" || network == "none" ? network : "bridge")
    .set("pull", pulls)
    .set("secrets", encoded);
  return made;
}

} // namespace agora::compose
