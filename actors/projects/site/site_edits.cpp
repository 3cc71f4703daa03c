// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/site_edits.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace agora {

namespace {

/// YAML is read without types, so this compares the text of scalars.
bool is_written_as(const json_value& read, const json_value& listed) {
  if (listed.is<json_array>())
    return read.is<json_array>()
           && std::ranges::equal(read.items(), listed.items(), is_written_as);
  if (listed.is<json_object>())
    return read.is<json_object>()
           && read.members().size() == listed.members().size()
           && std::ranges::all_of(listed.members(), [&](const auto& member) {
                return is_written_as(read[member.first], member.second);
              });
  auto text = [](const json_value& scalar) {
    return scalar.is<std::string>() ? scalar.text() : to_json(scalar);
  };
  return (read.is<std::string>() || !listed.is<std::string>())
         && text(read) == text(listed);
}

/// Deletions free ids and ports. Tenants get their ports before apps do. Edits
/// that dependencies link come last, because they may have to wait.
enum class edit_rank : uint8_t { deletion, tenant, other, linked };

/// How much of the limits of one request a batch uses.
struct batch_load {
  size_t objects = 0;
  size_t bytes = 0;
  /// At least as many as its constraints have regular expressions.
  size_t patterns = 0;

  void add(const json_value& fields, const json_value* before) {
    ++objects;
    // A change stores the old definition too.
    bytes += to_json(fields).size()
             + (before != nullptr ? to_json(*before).size() : 0);
    patterns
      += fields["constraints"].items().size()
         + fields["scheduling"]["placement"]["constraints"].items().size();
  }

  bool is_full(edit_rank rank) const {
    const size_t objects_limit = rank == edit_rank::linked ? 2000 : 500;
    constexpr size_t bytes_limit = size_t{1} << 20;
    constexpr size_t patterns_limit = 200;
    return objects >= objects_limit || bytes >= bytes_limit
           || patterns >= patterns_limit;
  }
};

/// The sets of jobs that `after` connects, as a union-find forest.
class connected_jobs {
public:
  void add(const site_object& job) {
    const auto& after = job.fields["after"];
    for (const auto& name :
         after.is<std::string>() ? json_array(1, after) : after.items())
      if (auto id
          = jobs::resolve_job_id(name.text(), service::parent_of(job.id)))
        if (auto root = root_of(*id), own = root_of(job.id); root != own)
          links_[own] = root;
  }

  std::string root_of(std::string id) {
    auto root = id;
    while (links_.contains(root))
      root = links_[root];
    while (id != root)
      id = std::exchange(links_[id], root);
    return root;
  }

private:
  std::map<std::string, std::string> links_;
};

} // namespace

site_edits select_edits(const site_objects& wanted, const site_objects& present,
                        bool prune) {
  std::map<std::string, const site_object*> others;
  for (const auto& one : present)
    others[one.id + " " + one.kind] = &one;
  site_edits edits;
  std::set<std::string> parents{"/"};
  for (const auto& one : wanted) {
    auto before = others.extract(one.id + " " + one.kind);
    if (!before || !is_written_as(one.fields, before.mapped()->fields))
      edits.push_back(one);
    for (auto id = service::parent_of(one.id);
         one.kind != "rule" && parents.insert(id).second;)
      id = service::parent_of(id);
  }
  // A framework's apps are in no file, and a group would take them with it.
  std::erase_if(others, [&](const auto& entry) {
    const auto& one = *entry.second;
    if (one.fields["labels"][owner_label].is_null())
      return false;
    for (auto id = service::parent_of(one.id); parents.insert(id).second;)
      id = service::parent_of(id);
    return true;
  });
  // Backwards, a group comes after all that it holds.
  for (auto at = others.rbegin(); prune && at != others.rend(); ++at) {
    const auto& one = *at->second;
    if (one.kind != "group" || !parents.contains(one.id))
      edits.push_back({one.kind, one.id, {}, one.tenant});
    else if (!one.fields.members().empty())
      edits.push_back({one.kind, one.id, json_object{}, one.tenant});
  }
  return edits;
}

std::vector<site_edits> split_edits(site_edits edits,
                                    const site_objects& present,
                                    const dependency_graph& graph) {
  if (edits.empty())
    return {};
  std::map<std::string, const json_value*> before;
  for (const auto& one : present)
    before[one.name()] = &one.fields;
  std::map<edit_rank, std::multimap<size_t, site_object>> ranked;
  batch_load whole;
  for (auto& one : edits) {
    auto position = one.fields.is_null() ? 0 : graph.position_of(one);
    auto rank = one.fields.is_null()   ? edit_rank::deletion
                : one.kind == "tenant" ? edit_rank::tenant
                : position > 0         ? edit_rank::linked
                                       : edit_rank::other;
    if (!whole.is_full(edit_rank::other))
      whole.add(one.fields, before[one.name()]);
    ranked[rank].emplace(position, std::move(one));
  }
  std::vector<site_edits> batches;
  batch_load load;
  for (auto& [rank, list] : ranked) {
    // In a request of their own, linked edits most likely need no second one.
    if (rank == edit_rank::linked && whole.is_full(edit_rank::other))
      load = {};
    for (auto& [position, one] : list) {
      if (load.objects == 0 || load.is_full(rank)) {
        batches.emplace_back();
        load = {};
      }
      load.add(one.fields, before[one.name()]);
      batches.back().push_back(std::move(one));
    }
  }
  return batches;
}

std::vector<site_edits> split_job_edits(site_edits edits,
                                        const site_objects& present) {
  connected_jobs connected;
  for (const auto& one : present)
    connected.add(one);
  for (const auto& one : edits)
    connected.add(one);
  std::map<std::string, site_edits> workflows;
  for (auto& one : edits) {
    auto& workflow = workflows[connected.root_of(one.id)];
    workflow.push_back(std::move(one));
  }
  std::vector<site_edits> batches;
  batch_load load;
  for (auto& [root, workflow] : workflows) {
    if (batches.empty() || load.is_full(edit_rank::other)) {
      batches.emplace_back();
      load = {};
    }
    for (auto& one : workflow) {
      load.add(one.fields, nullptr);
      batches.back().push_back(std::move(one));
    }
  }
  return batches;
}

json_array named_service_ports(const site_edits& edits) {
  json_array ports;
  auto add = [&](const json_value& list, const char* key) {
    for (const auto& item : list.items())
      if (auto port
          = service::number_in(item.is<json_object>() ? item[key] : item)
              .value_or(0);
          port > 0)
        ports.emplace_back(port);
  };
  for (const auto& one : edits) {
    const auto& container = one.fields["container"];
    add(one.fields["ports"], "port");
    add(one.fields["portDefinitions"], "port");
    add(container["portMappings"], "servicePort");
    add(container["docker"]["portMappings"], "servicePort");
  }
  return ports;
}

json_value site_request(const std::string& tenant, const site_edits& edits) {
  auto objects = to_json_array(edits, [](const site_object& one) {
    json_value object = json_object{{"kind", one.kind}, {"id", one.id}};
    if (one.keeps_unnamed)
      object.set("keep", true);
    return one.fields.is_null() ? object.set("delete", true)
                                : object.set("fields", one.fields);
  });
  return json_object{{"tenant", tenant}, {"objects", std::move(objects)}};
}

result<site_objects> listed_objects(json_value listing,
                                    const std::string& tenant, bool of_jobs) {
  auto list = listing.take("objects");
  if (!list.is<json_array>() || listing["tenant"].text() != tenant)
    return fail(errc::malformed_message, "the answer is not its site");
  site_objects objects;
  for (auto& item : *list.mutable_items()) {
    objects.push_back(
      {item["kind"].text(), item["id"].text(), item.take("fields"), tenant});
    const auto& one = objects.back();
    if (of_jobs
          ? one.kind != "job" || jobs::resolve_job_id(one.id) != one.id
          : !one.is_of_scheduler() || service::resolve_id(one.id) != one.id
              || (one.id == "/" && one.kind != "group"))
      return fail(errc::malformed_message,
                  "it lists " + quoted_excerpt(one.name())
                    + ", which this version of agora does not know");
  }
  return objects;
}

} // namespace agora
