// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/group_reader.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/codec/definition_kind.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/state/orphans.hpp"

#include <algorithm>
#include <cmath>

namespace agora::service {

namespace {

class group_reader {
public:
  group_reader(const service_table& table, service_change& change,
               findings& found)
    : table_(table), change_(change), found_(found) {
    // nop
  }

  std::string read(json_value definition, const std::string& base,
                   const std::string& path) {
    auto apps = definition.take("apps");
    auto pods = definition.take("pods");
    auto groups = definition.take("groups");
    GroupUpdate update;
    read_definition(definition, update, path, found_);
    auto id = read_id(update.id(), base, path + "/id", found_);
    if (!path.empty()
        && !found_.require(id != base && id.starts_with(prefix_of(base)),
                           path + "/id", "must lie below '" + base + "'"))
      return id;
    found_.require(named_groups_.insert(id).second, path + "/id",
                   "is given twice");
    if (update.enforce_role())
      enforce_role(id, path + "/enforceRole");
    auto has_content = !is_blank(apps) || !is_blank(pods) || !is_blank(groups)
                       || !update.dependencies().empty();
    if (update.has_scale_by()) {
      found_.require(!has_content, path + "/scaleBy",
                     "cannot be combined with a definition");
      scale(id, update.scale_by(), path);
    } else if (update.has_version() && !has_content && path.empty()) {
      restore(id, update.version(), path);
    } else {
      read_dependencies(id, update, !definition["dependencies"].is_null(),
                        path);
      replace_groups(id, groups, path + "/groups");
      replace_services(id, apps, false, path + "/apps");
      replace_services(id, pods, true, path + "/pods");
    }
    return id;
  }

  std::string read_service(json_value item, const std::string& group,
                           bool is_pod, const std::string& place) {
    const auto* current
      = table_.target_of(resolve_id(item["id"].text(), group).value_or(""));
    if (auto top = group.substr(0, group.find('/', 1));
        enforcing_.contains(top)) {
      auto role = top.substr(1);
      found_.require(item["role"].is_null() || item["role"].text() == role,
                     place + "/role", "must be " + role + " with enforceRole");
      item.set("role", role);
    }
    auto spec = is_pod ? read_pod(std::move(item), group, place, found_)
                       : read_app(std::move(item), group, current, false, place,
                                  found_);
    auto service = spec.app().id();
    found_.require(service.starts_with(prefix_of(group)), place + "/id",
                   "must lie below '" + group + "'");
    found_.require(change_.services.emplace(service, std::move(spec)).second,
                   place + "/id", "is given twice");
    return service;
  }

  /// Deletions come last, and spare whatever the definition names anywhere.
  void remove_unnamed() {
    for (const auto& [id, nothing] : removals_.services)
      change_.services.try_emplace(id);
    for (const auto& [id, nothing] : removals_.groups)
      change_.groups.try_emplace(id);
  }

private:
  void enforce_role(const std::string& id, const std::string& path) {
    if (!found_.require(id != "/" && parent_of(id) == "/", path,
                        "is only for top-level groups"))
      return;
    enforcing_.insert(id);
    found_.warn(path, "applies only to the services of this request; a tenant "
                      "enforces a role for good");
  }

  void read_dependencies(const std::string& id, const GroupUpdate& update,
                         bool given, const std::string& path) {
    auto& dependencies = change_.groups[id].emplace();
    auto before = table_.groups.find(id);
    if (!given && before != table_.groups.end())
      dependencies.assign(before->second.dependencies().begin(),
                          before->second.dependencies().end());
    for (const auto& dependency : update.dependencies())
      dependencies.push_back(
        read_id(dependency, id, path + "/dependencies", found_));
  }

  bool is_list(const json_value& list, const std::string& path) {
    return !list.is_null()
           && found_.require(list.is<json_array>(), path, "must be an array");
  }

  void replace_groups(const std::string& id, json_value& list,
                      const std::string& path) {
    if (!is_list(list, path))
      return;
    std::set<std::string> kept;
    size_t index = 0;
    for (auto& child : *list.mutable_items()) {
      if (found_.errors.size() == findings::limit)
        return;
      for (auto named = read(std::move(child), id, item_path(path, index++));
           named != "/"; named = parent_of(named))
        kept.insert(named);
    }
    for (const auto& entry : entries_below(table_.groups, id))
      if (parent_of(entry.first) == id && !kept.contains(entry.first))
        remove_group(entry.first, table_, removals_);
  }

  void replace_services(const std::string& id, json_value& list, bool pods,
                        const std::string& path) {
    if (!is_list(list, path))
      return;
    size_t index = 0;
    for (auto& item : *list.mutable_items()) {
      if (found_.errors.size() == findings::limit)
        return;
      read_service(std::move(item), id, pods, item_path(path, index++));
    }
    for (const auto& [child, service] : entries_below(table_.services, id))
      if (parent_of(child) == id && service.is_pod() == pods)
        removals_.services[child].reset();
  }

  void scale(const std::string& id, double factor, const std::string& path) {
    found_.require(table_.groups.contains(id), path + "/scaleBy",
                   "the group does not exist");
    for (const auto& [child, service] : entries_below(table_.services, id)) {
      if (service.target() == nullptr)
        continue;
      auto spec = running_version(service).value_or(*service.target());
      // 10 * 1.1 is slightly above 11.
      auto count
        = std::max(std::ceil(spec.app().instances() * factor - 1e-9), 0.0);
      if (found_.require(count <= (spec.pod().scaling().has_max_instances()
                                     ? spec.pod().scaling().max_instances()
                                     : instances_limit),
                         path + "/scaleBy", "gives too many instances"))
        set_instances(spec, static_cast<uint32_t>(count));
      change_.services[child] = std::move(spec);
      change_.scaled.insert(child);
    }
  }

  void restore(const std::string& id, const std::string& text,
               const std::string& path) {
    auto group = table_.groups.find(id);
    auto version = parse_time(text).value_or(0);
    if (found_.require(group != table_.groups.end()
                         && has_version(group->second, version),
                       path + "/version",
                       "is not a version of the group; those before a deletion "
                       "or a change of dependencies are not kept"))
      restore_services(id, version, table_, change_);
  }

  const service_table& table_;
  service_change& change_;
  findings& found_;
  std::set<std::string> named_groups_;
  /// The groups whose name is the role of their services.
  std::set<std::string> enforcing_;
  service_change removals_;
};

} // namespace

std::string read_group(json_value definition, const std::string& base,
                       const service_table& table, service_change& change,
                       findings& found) {
  group_reader reader{table, change, found};
  auto id = reader.read(std::move(definition), base, "");
  reader.remove_unnamed();
  return id;
}

std::vector<std::string> read_definitions(json_value definitions,
                                          const service_table& table,
                                          service_change& change,
                                          findings& found) {
  group_reader reader{table, change, found};
  std::vector<std::string> ids;
  auto read = [&](json_value& one, const std::string& path) {
    auto kind = kind_of_definition(one);
    if (kind != definition_kind::group)
      return reader.read_service(std::move(one), "/",
                                 kind == definition_kind::pod, path);
    // It would be taken for the root, and replace everything.
    found.require(!one["id"].text().empty(), path + "/id", "is required");
    return reader.read(std::move(one), "/", path);
  };
  if (auto* list = definitions.mutable_items())
    for (size_t i = 0;
         i < list->size() && found.errors.size() < findings::limit; ++i)
      ids.push_back(read((*list)[i], item_path("/", i)));
  else
    ids.push_back(read(definitions, ""));
  reader.remove_unnamed();
  return ids;
}

void remove_group(const std::string& id, const service_table& table,
                  service_change& change) {
  for (const auto& entry : entries_below(table.services, id))
    change.services[entry.first].reset();
  for (const auto& entry : entries_below(table.groups, id))
    change.groups[entry.first].reset();
  if (id != "/")
    change.groups[id].reset();
}

const Spec* spec_at(const service_entry& service, timestamp version) {
  if (service.target() == nullptr || service.target()->version() <= version)
    return service.target();
  auto later = service.history.upper_bound(version);
  return later == service.history.begin() ? nullptr : &std::prev(later)->second;
}

void restore_services(const std::string& id, timestamp version,
                      const service_table& table, service_change& change) {
  for (const auto& [child, service] : entries_below(table.services, id)) {
    auto& spec = change.services[child];
    if (const auto* then = spec_at(service, version))
      spec = *then;
  }
}

bool has_version(const GroupRecord& group, timestamp version) {
  return std::ranges::count(group.versions(), version) > 0;
}

} // namespace agora::service
