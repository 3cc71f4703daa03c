// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/site/site_reader.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "actors/frameworks/service/codec/definition_kind.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/yaml/yaml_reader.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <future>
#include <map>

namespace agora {

namespace {

std::string extension_of(const std::filesystem::path& file) {
  return ascii_lower(file.extension().string());
}

std::string implied_kind(const json_value& document) {
  auto kind = service::kind_of_definition(document);
  return kind == service::definition_kind::group ? "group"
         : kind == service::definition_kind::pod ? "pod"
                                                 : "app";
}

struct document_reader {
  const std::string& file;
  site_contents& into;

  bool require(bool holds, const std::string& text) const {
    // Aliases can repeat one mistake millions of times.
    constexpr size_t errors_limit = 10'000;
    if (!holds && into.errors.size() < errors_limit)
      into.errors.push_back(file + ": " + text);
    return holds;
  }

  void read(json_value document) const {
    if (auto* list = document.mutable_items()) {
      for (auto& item : *list)
        read(std::move(item));
      return;
    }
    // The output of GET /v2/apps/ID and of `agora app show`.
    if (document.members().size() == 1 && document["app"].is<json_object>())
      document = document.take("app");
    // Files that were joined without --- would lose all objects but the last.
    if (!require(std::ranges::count(document.members(), "id",
                                    &json_object::value_type::first)
                   <= 1,
                 "id is given twice; put a line with --- between documents"))
      return;
    if (!require(document["services"].is_null() || !document["id"].is_null(),
                 "has no id; for a Compose file, use `agora up`"))
      return;
    auto named = document.take("kind");
    auto kind
      = named.is_null() ? implied_kind(document) : ascii_lower(named.text());
    auto owner = document.take("tenant");
    auto path = service::resolve_id(owner.text()).value_or("/").substr(1);
    if (!require(owner.is_null() || !path.empty(),
                 "tenant must be a path, such as search/ranking"))
      return;
    if (kind == "site")
      read_marker(std::move(document), path);
    else if (kind == "job")
      add_job(std::move(document), path);
    else
      add({kind, "", std::move(document), path, file}, "/");
  }

  void read_marker(json_value document, const std::string& owner) const {
    require(document.take("format").text() == std::to_string(site_format),
            "this version of agora reads only `format: "
              + std::to_string(site_format) + "`");
    auto incomplete = document.take("incomplete");
    require(incomplete.is_null() || incomplete.is<json_array>(),
            "incomplete must be a list of tenants");
    for (const auto& tenant : incomplete.items())
      into.incomplete.push_back(tenant.text());
    auto has_jobs = document.take("jobs");
    into.covers_jobs = has_jobs.is_true() || has_jobs.text() == "true";
    require(into.covers_jobs || has_jobs.is_null(),
            "jobs must be true, or be left out");
    for (const auto& member : document.members())
      require(false, "a site has no key " + quoted_excerpt(member.first));
    require(!into.owner, "this is a second site; apply one at a time");
    into.owner = owner;
  }

  void add_job(json_value document, const std::string& tenant) const {
    auto written = document.take("id").text();
    auto id = jobs::resolve_job_id(written);
    if (require(id.has_value(),
                "a job's id must be a path such as /etl/load, not "
                  + quoted_excerpt(written)))
      into.objects.push_back({"job", *id, std::move(document), tenant, file});
  }

  /// @param group What a relative id is resolved against.
  void add(site_object object, const std::string& group) const {
    auto id = object.fields.take("id").text();
    if (!require(object.is_of_masters() || object.is_of_scheduler()
                   || object.kind == "volume",
                 "kind must be app, pod, group, rule, framework, tenant, job, "
                 "volume, role or policy, not "
                   + quoted_excerpt(object.kind))
        || !require(!id.empty(), "expected an object with an id")
        || !require(object.tenant.empty()
                      || (!object.is_of_masters() && object.kind != "tenant"),
                    "a " + object.kind
                      + " has no key `tenant`; its id is its whole path"))
      return;
    object.id = object.is_of_masters()
                  ? id
                  : service::resolve_id(id, group).value_or("");
    if (!object.is_of_masters()
        && !require(object.id.starts_with(service::prefix_of(group))
                      && (object.id != "/" || object.kind == "group"),
                    "the id " + quoted_excerpt(id)
                      + " must be a path of lower-case host names below "
                      + group))
      return;
    if (object.kind == "tenant") {
      object.tenant = service::parent_of(object.id).substr(1);
      object.id.erase(0, object.id.rfind('/'));
    }
    if (object.kind == "group")
      add_members(object);
    into.objects.push_back(std::move(object));
  }

  /// Takes a Marathon group apart, so that it deletes nothing that it omits.
  void add_members(site_object& group) const {
    for (const std::string kind : {"app", "pod", "group"}) {
      auto list = group.fields.take(kind + "s");
      require(list.is_null() || list.is<json_array>(),
              kind + "s must be a list");
      if (auto* items = list.mutable_items())
        for (auto& item : *items)
          add({kind, "", std::move(item), group.tenant, file}, group.id);
    }
  }
};

result<json_value> parse_site_text(const std::string& text,
                                   const std::string& file) {
  // A failed redirection leaves such a file, and --prune would act on it.
  if (trim_blanks(text).empty())
    return fail(errc::malformed_message, file + ": the file is empty");
  return parse_definitions(text, file);
}

void add_documents(result<json_value> parsed, const std::string& file,
                   site_contents& into) {
  if (!parsed)
    into.errors.push_back(text_of(parsed.error()));
  else if (parsed->is_null())
    into.warnings.push_back(file + ": defines nothing");
  else
    document_reader{file, into}.read(std::move(*parsed));
}

/// Roughly the memory that `value` takes.
size_t footprint_of(const json_value& value) {
  auto bytes = sizeof(value) + value.text().size();
  for (const auto& item : value.items())
    bytes += footprint_of(item);
  for (const auto& [key, member] : value.members())
    bytes += sizeof(std::string) + key.size() + footprint_of(member);
  return bytes;
}

/// Parsing YAML is most of the tool's work on a large site, so threads share
/// it.
void read_site_files(const std::filesystem::path& directory,
                     const std::vector<std::string>& names,
                     site_contents& into) {
  constexpr size_t file_bytes = size_t{32} << 20;
  // Of all files together, since aliases let each small one take megabytes.
  constexpr size_t site_bytes = size_t{512} << 20;
  constexpr size_t threads = 4;
  std::atomic<size_t> held = 0;
  std::vector<size_t> sizes(names.size());
  std::vector<result<json_value>> parsed(names.size(), json_value{});
  auto parse_share = [&](size_t first) {
    for (auto i = first; i < names.size() && held <= site_bytes; i += threads) {
      const std::string file = directory / names[i];
      auto text = read_text_file(file, file_bytes);
      parsed[i] = text ? parse_site_text(*text, file) : text.error();
      sizes[i] = parsed[i] ? footprint_of(*parsed[i]) : 0;
      held += sizes[i];
    }
  };
  std::array<std::future<void>, threads> shares;
  for (size_t i = 0; i < threads; ++i)
    shares.at(i) = std::async(parse_share, i);
  for (auto& share : shares)
    share.get();
  if (held > site_bytes) {
    auto largest = std::ranges::max_element(sizes) - sizes.begin();
    into.errors.push_back(
      directory.string()
      + " takes over 512 MiB once its aliases are expanded; the largest file "
        "so far is "
      + names[static_cast<size_t>(largest)]);
    return;
  }
  for (size_t i = 0; i < names.size(); ++i)
    add_documents(std::move(parsed[i]), directory / names[i], into);
}

} // namespace

result<std::vector<std::string>>
list_definition_files(const std::filesystem::path& directory) {
  constexpr size_t entries_limit = 1'000'000;
  std::vector<std::string> files;
  auto prefix = (directory / "").string().size();
  auto last = directory;
  size_t entries = 0;
  std::error_code failed;
  for (std::filesystem::recursive_directory_iterator at{directory, failed}, end;
       !failed && at != end; at.increment(failed)) {
    last = at->path();
    if (++entries > entries_limit)
      return fail(errc::io_failed,
                  directory.string() + " has too many files for a site");
    std::error_code ignored;
    if (last.filename().string().starts_with('.')) {
      at.disable_recursion_pending();
    } else if (!at->is_directory(ignored)) {
      if (auto type = extension_of(last);
          type != ".yaml" && type != ".yml" && type != ".json")
        continue;
      // Opening a named pipe would wait for a writer.
      if (at->is_other(ignored))
        return fail(errc::io_failed, last.string() + " is not a regular file");
      files.push_back(last.string().substr(prefix));
    } else if (at->is_symlink(ignored)) {
      // Skipping it would prune its objects, and an export would write there.
      return fail(errc::io_failed,
                  last.string()
                    + " is a link to a directory, which a site cannot have");
    }
  }
  if (failed)
    return fail(errc::io_failed,
                "cannot read " + last.string() + ": " + failed.message());
  std::ranges::sort(files);
  return files;
}

result<json_value> parse_definitions(const std::string& text,
                                     const std::string& file) {
  auto type = extension_of(file);
  auto is_yaml = type == ".yaml" || type == ".yml"
                 || (type != ".json" && looks_like_yaml(text));
  auto parsed = is_yaml ? parse_yaml(text) : parse_authored_json(text);
  if (!parsed)
    return fail(errc::malformed_message, file + ": " + text_of(parsed.error()));
  return parsed;
}

void read_site_text(const std::string& text, const std::string& file,
                    site_contents& into) {
  add_documents(parse_site_text(text, file), file, into);
}

site_contents read_site(const std::string& path) {
  site_contents site;
  std::error_code ignored;
  if (!std::filesystem::is_directory(path, ignored))
    read_site_files({}, {path}, site);
  else if (auto files = list_definition_files(path); !files)
    site.errors.push_back(text_of(files.error()));
  else
    read_site_files(path, *files, site);
  if (site.errors.empty() && site.objects.empty() && !site.owner)
    site.errors.push_back(path + " has no definitions in YAML or JSON");
  return site;
}

void settle_site(site_contents& site, const std::string& tenant) {
  std::map<std::string, const site_object*> seen;
  for (auto& object : site.objects) {
    auto stands_apart = !object.is_of_scheduler() || object.kind == "rule";
    if (object.tenant.empty() && !object.is_of_masters()
        && object.kind != "tenant")
      object.tenant = tenant;
    if (object.kind != "role" && !is_within_role(object.tenant, tenant))
      site.errors.push_back(
        object.message("is not for tenant " + tenant + " to define"));
    auto [first, is_new] = seen.emplace(
      stands_apart ? object.name() : object.tenant + ":" + object.id, &object);
    if (!is_new)
      site.errors.push_back(
        object.message("is also defined in " + first->second->file));
  }
  // The two may be in different requests, each of which is valid alone.
  for (const auto& [key, object] : seen)
    if (auto below = seen.lower_bound(key + "/");
        object->is_of_scheduler() && object->kind != "rule"
        && object->kind != "group" && below != seen.end()
        && below->first.starts_with(key + "/"))
      site.errors.push_back(
        below->second->message("cannot lie below " + object->name()));
}

} // namespace agora
