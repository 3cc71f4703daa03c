// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/dependency_graph.hpp"

#include "actors/frameworks/definition/service_id.hpp"

#include <algorithm>

namespace agora {

namespace {

std::string start_node(const std::string& id) {
  return "^" + id;
}

/// The scheduler reports those that are invalid.
std::vector<std::string> dependencies_of(const site_object& one) {
  std::vector<std::string> ids;
  for (const auto& other : one.fields["dependencies"].items())
    if (auto id = service::resolve_id(
          other.text(),
          one.kind == "group" ? one.id : service::parent_of(one.id)))
      ids.push_back(std::move(*id));
  return ids;
}

} // namespace

dependency_graph::dependency_graph(const site_objects& present,
                                   const site_objects& edits) {
  std::map<std::string, const site_object*> after;
  for (const auto* list : {&present, &edits}) {
    for (const auto& one : *list) {
      after[one.kind + one.id] = &one;
      for (const auto& other : dependencies_of(one))
        linked_.insert({one.id, other});
    }
  }
  for (const auto& [key, one] : after) {
    if (one->kind == "rule" || one->fields.is_null() || !is_linked(one->id))
      continue;
    add_id(one->id);
    for (auto& other : dependencies_of(*one))
      nodes_[start_node(one->id)].needs.push_back(std::move(other));
    if (one->kind != "group") {
      nodes_[one->id].is_service = true;
      nodes_[one->id].needs.push_back(start_node(one->id));
    }
  }
  for (const auto& entry : nodes_)
    visit(entry.first, 0);
}

/// A member starts after its group may, and a group is ready after its members.
void dependency_graph::add_id(const std::string& id) {
  if (!nodes_.try_emplace(start_node(id)).second || id == "/")
    return;
  auto group = service::parent_of(id);
  add_id(group);
  nodes_[start_node(id)].needs.push_back(start_node(group));
  nodes_[group].needs.push_back(id);
}

void dependency_graph::visit(const std::string& name, size_t depth) {
  constexpr size_t chain_limit = 500;
  constexpr size_t depth_limit = 10 * chain_limit;
  auto& one = nodes_[name];
  if (failure_ || one.position > 0)
    return;
  auto refuse = [&](const char* text) {
    if (!failure_)
      failure_
        = fail(errc::invalid_argument, text + name.substr(name.find('/')));
  };
  if (one.is_visited)
    return refuse("there are cyclic dependencies through ");
  one.is_visited = true;
  for (size_t i = 0; i < one.needs.size() && depth < depth_limit; ++i) {
    visit(one.needs[i], depth + 1);
    one.chain = std::max(one.chain, nodes_[one.needs[i]].chain);
  }
  one.chain += one.is_service ? 1 : 0;
  one.position = ++positions_;
  if (one.chain >= chain_limit || depth >= depth_limit)
    refuse("a chain of dependencies is too long at ");
}

bool dependency_graph::is_linked(const std::string& id) const {
  return linked_.contains(id)
         || (id != "/" && is_linked(service::parent_of(id)));
}

size_t dependency_graph::position_of(const site_object& object) const {
  auto found = nodes_.find(start_node(object.id));
  return found != nodes_.end() ? found->second.position : 0;
}

std::set<std::string>
dependency_graph::needs_of(const site_objects& objects) const {
  std::vector<std::string> open;
  for (const auto& one : objects)
    if (one.kind != "rule" && one.kind != "group")
      open.push_back(start_node(one.id));
  std::set<std::string> seen;
  std::set<std::string> ids;
  while (!open.empty()) {
    auto found = nodes_.find(open.back());
    open.pop_back();
    if (found == nodes_.end() || !seen.insert(found->first).second)
      continue;
    const auto& [name, one] = *found;
    open.insert(open.end(), one.needs.begin(), one.needs.end());
    if (one.is_service)
      ids.insert(name);
  }
  for (const auto& one : objects)
    if (one.kind != "rule")
      ids.erase(one.id);
  return ids;
}

std::vector<std::string>
dependency_graph::missing_for(const site_object& object) const {
  auto ids = dependencies_of(object);
  std::erase_if(ids, [&](const std::string& id) {
    return nodes_.contains(start_node(id));
  });
  return ids;
}

} // namespace agora
