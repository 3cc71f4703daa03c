// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/short/volumes_key.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

namespace agora::service {

namespace {

/// As that of a shared volume.
constexpr double default_volume_mib = 512;

struct short_mount {
  /// A volume's name, or a path of the host. Empty for an unnamed volume.
  std::string source = {};
  bool is_read_only = false;
  /// In MiB; 0 if none is given.
  double size = 0;
};

/// By path, so that another order in the file restarts nothing.
using short_mounts = std::map<std::string, short_mount>;

status unreadable_volume(const std::string& what, const std::string& why) {
  return fail(errc::invalid_argument, quoted_excerpt(what) + " " + why);
}

status add_short_mount(const std::string& path, short_mount mount,
                       const json_value* size, short_mounts& mounts) {
  if (size != nullptr) {
    mount.size = number_in(*size, measure::mebibytes).value_or(0);
    if (mount.size < 1 || mount.size > INT32_MAX
        || mount.size != std::trunc(mount.size))
      return unreadable_volume(path, "needs a size such as 10GiB");
  }
  if (!mounts
         .emplace(path.substr(0, path.find_last_not_of('/') + 1),
                  std::move(mount))
         .second)
    return unreadable_volume(path, "is there twice");
  return {};
}

/// Compose's long syntax for [SOURCE:]TARGET[:OPTIONS].
result<json_value> long_compose_volume(const std::string& text) {
  // All but the first are the default here, or only matter on other systems.
  static const std::set<std::string> options{
    "ro", "rw", "z", "Z", "cached", "delegated", "consistent"};
  auto parts = split_words(text, ":");
  if (parts.empty() || parts.size() > 3 || join_words(parts, ":") != text)
    return unreadable_volume(text, "must be NAME:/PATH, as in data:/data");
  if (parts.size() == 1)
    parts.insert(parts.begin(), "");
  parts.resize(3);
  json_value item = json_object{{"source", parts[0]}, {"target", parts[1]}};
  for (const auto& option : split_words(parts[2], ","))
    if (!options.contains(option))
      return unreadable_volume(text, "has an unknown option; use ro or rw");
    else if (option == "ro")
      item.set("read_only", true);
  return item;
}

status read_compose_volume(json_value item, short_mounts& mounts) {
  constexpr size_t name_bytes_limit = 128;
  auto shown = item.is<std::string>() ? item.text() : to_json(item);
  if (item.is<std::string>()) {
    auto expanded = long_compose_volume(shown);
    if (!expanded)
      return expanded.error();
    item = std::move(*expanded);
  }
  auto type = item.take("type");
  auto source = item.take("source");
  auto target = item.take("target");
  auto read_only = item.take("read_only");
  auto size = item.take("size");
  if (!item.members().empty() || !target.text().starts_with('/')
      || !(source.is_null() || source.is<std::string>())
      || !(read_only.is_null() || read_only.is<bool>()))
    return unreadable_volume(shown,
                             "must be NAME:/PATH without a space, or have "
                             "only type, source, target, read_only and size");
  const auto& name = source.text();
  auto is_bind = name.starts_with('/');
  if (!is_bind && !name.empty()
      && (name.starts_with('.') || !is_token(name, "-_.", name_bytes_limit)))
    return unreadable_volume(shown, "needs a name, or an absolute path of the "
                                    "agent; `files` brings your own files");
  if (!type.is_null() && type.text() != (is_bind ? "bind" : "volume"))
    return unreadable_volume(shown,
                             "must be a volume with a name, or a bind of "
                             "an absolute path");
  if (is_bind && !size.is_null())
    return unreadable_volume(shown, "is a path of the agent, and has no size");
  return add_short_mount(target.text(), {name, read_only.is_true()},
                         size.is_null() ? nullptr : &size, mounts);
}

result<short_mounts> read_short_mounts(const json_value& volumes) {
  if (!volumes.is<json_array>() && !volumes.is<json_object>())
    return fail(errc::invalid_argument,
                "must be like {/data: 10GiB}, or like [data:/data]");
  short_mounts mounts;
  for (const auto& [path, size] : volumes.members())
    if (auto bad = add_short_mount(path, {}, &size, mounts))
      return bad;
  for (const auto& item : volumes.items())
    if (auto bad = read_compose_volume(item, mounts))
      return bad;
  return mounts;
}

json_value long_mount(const std::string& path, const char* key,
                      const std::string& source, bool is_read_only) {
  json_value mount = json_object{{"containerPath", path}, {key, source}};
  if (is_read_only)
    mount.set("mode", "RO");
  return mount;
}

json_array long_app_volumes(const short_mounts& wanted) {
  json_array volumes;
  json_array mounts;
  std::map<std::string, double> named;
  for (const auto& [path, one] : wanted)
    if (!one.source.empty())
      named[one.source] = std::max(named[one.source], one.size);
  for (const auto& [path, one] : wanted) {
    // A persistent volume lies in the sandbox, and is mounted from there.
    auto name = one.source;
    if (name.empty())
      name = path.starts_with('/') ? join_words(split_words(path, "/"), "-")
                                   : path;
    if (name != path || !one.source.empty())
      mounts.push_back(long_mount(path, "hostPath", name, one.is_read_only));
    // A named volume may be mounted twice.
    auto first = named.extract(one.source);
    if (name.starts_with('/') || (!one.source.empty() && first.empty()))
      continue;
    auto size = first.empty() ? one.size : first.mapped();
    volumes.emplace_back(json_object{
      {"containerPath", name},
      {"persistent",
       json_object{{"size", size > 0 ? size : default_volume_mib}}}});
  }
  volumes.insert(volumes.end(), mounts.begin(), mounts.end());
  return volumes;
}

result<json_array> long_job_volumes(const short_mounts& wanted,
                                    const std::string& job) {
  auto group = prefix_of(parent_of(job.starts_with('/') ? job : "/" + job));
  json_array mounts;
  for (const auto& [path, one] : wanted) {
    if (one.source.empty() || one.size > 0)
      return unreadable_volume(path, "must be NAME:/PATH for a shared volume; "
                                     "a job has no volume of its own");
    auto is_bind = one.source.starts_with('/');
    mounts.push_back(long_mount(path, is_bind ? "hostPath" : "shared",
                                is_bind ? one.source : group + one.source,
                                one.is_read_only));
  }
  return mounts;
}

bool has_persistent_named(const json_array& volumes, const std::string& name) {
  return std::ranges::any_of(volumes, [&](const json_value& one) {
    return !one["persistent"].is_null() && one["containerPath"].text() == name;
  });
}

} // namespace

status expand_volumes(const json_value& given, volume_user user,
                      json_value& definition) {
  if (given["volumes"].is_null())
    return {};
  auto wanted = read_short_mounts(given["volumes"]);
  if (!wanted || wanted->empty())
    return wanted ? status{} : wanted.error();
  auto is_replaced = [&](const json_value& volume) {
    return !volume["persistent"].is_null()
           || wanted->contains(volume["containerPath"].text());
  };
  if (std::ranges::any_of(given["container"]["volumes"].items(), is_replaced))
    return fail(errc::invalid_argument, "contradicts container.volumes");
  auto volumes = user == volume_user::app
                   ? result<json_array>{long_app_volumes(*wanted)}
                   : long_job_volumes(*wanted, given["id"].text());
  if (!volumes)
    return volumes.error();
  auto container = definition["container"];
  const auto& stored = container["volumes"].items();
  for (const auto& other : stored) {
    // A partial update must not keep the mount at a volume's former path.
    const auto& source = other["hostPath"].text();
    auto is_outdated = has_persistent_named(stored, source)
                       && (given["volumes"].is<json_array>()
                           || !has_persistent_named(*volumes, source));
    if (!is_replaced(other) && !is_outdated)
      volumes->push_back(other);
  }
  if (is_blank(container))
    container = json_object{};
  definition.set("container", container.set("volumes", std::move(*volumes)));
  return {};
}

} // namespace agora::service
