// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "actors/projects/compose/translation/local_files.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose::translator {

namespace {

namespace fs = std::filesystem;

/// Ends the id of a volume that holds a single file. That file may be missing
/// on the next machine that runs `up`.
constexpr const char* file_suffix = ".file";

/// What a bind would add to a definition.
struct shipment {
  size_t files = 0;
  size_t bytes = 0;
  /// It is text, and nothing that a viewer must not see.
  bool is_configuration = false;

  [[nodiscard]] bool fits_beside(const shipment& other) const {
    return files + other.files <= shipped_files_limit
           && bytes + other.bytes <= shipped_bytes_limit;
  }
};

shipment shipment_of(const model& project, const std::string& source) {
  constexpr size_t target_bytes = 80;
  auto files = files_at(source);
  shipment all{files.size(), 0, !files.empty()};
  for (const auto& file : files) {
    auto bytes = all.fits_beside({}) && is_near(project, source)
                   ? bytes_within(source, file)
                   : std::nullopt;
    if (!bytes)
      return {files.size(), shipped_bytes_limit + 1};
    auto is_text = is_plain_text(*bytes);
    all.bytes += bytes->size() * (is_text ? 3 : 4) / 3 + target_bytes
                 + file.size() - source.size();
    all.is_configuration &= is_text && !is_data_file(*bytes, file == source)
                            && !is_secret_file(project, source, file);
  }
  return all;
}

struct bind_planner {
  project_draft& project;
  /// By service: what its definition ships so far.
  std::map<std::string, shipment> shipped = {};

  [[nodiscard]] bool exists(const std::string& volume) const {
    return project.options.volumes.contains(volume);
  }

  /// Whether a volume would hinder each of its services.
  [[nodiscard]] bool is_volume_unwelcome(const bind_use& use) const {
    return use.item["x-agora"].is_null()
           && std::ranges::all_of(use.services, [&](const auto& name) {
                const service_draft one{project, name, project.service(name)};
                return !one.may_have_volumes()
                       || !one["deploy.placement"].members().empty()
                       || !one["x-agora.constraints"].is_null();
              });
  }

  /// The nearest bind above it that has a volume; empty for none.
  /// @param is_empty Then the volume of a former bind may have its data.
  [[nodiscard]] std::string outer_root(fs::path path, bool is_empty) const {
    while ((path = path.parent_path()).has_relative_path()) {
      if (project.binds.contains(path))
        return project.binds.at(path).root;
      if (is_empty && path != fs::path{project.source.directory}.parent_path()
          && exists(volume_of_bind(project, path)))
        return path;
    }
    return {};
  }

  void plan(const std::string& source, const bind_use& use) {
    auto id = volume_of_bind(project, source);
    auto local = status_of(source);
    auto is_file
      = fs::exists(local) ? !fs::is_directory(local) : exists(id + file_suffix);
    id += is_file ? file_suffix : "";
    auto load = shipment_of(project.source, source);
    auto is_withheld = load.files > 0 && is_private(project.source, source);
    auto fits = std::ranges::all_of(use.services, [&](const auto& name) {
      return load.fits_beside(shipped[name]);
    });
    auto has_inner = std::ranges::any_of(
      paths_below(project.index.binds, source), [](const auto& inner) {
        return inner.second.is_writable;
      });
    auto is_configuration = fits && load.is_configuration && !has_inner;
    auto outer = outer_root(source, load.files == 0);
    auto stays_shipped
      = use.is_writable
          ? is_configuration && is_volume_unwelcome(use)
          : fits && !has_inner
              && (outer.empty()
                  || (is_file && lies_in(project.source.directory, outer)));
    for (const auto& name : use.services)
      if (stays_shipped || is_configuration) {
        shipped[name].files += load.files;
        shipped[name].bytes += load.bytes;
      }
    if (!exists(id)
        && (stays_shipped || is_withheld || is_missing_file(use.item)))
      return;
    auto& uploads = project.out.uploads;
    auto outer_id = outer.empty() ? "" : volume_of_bind(project, outer);
    // A database within a bind of sources gets a volume of its own, so that
    // edits of the sources never touch it. But that must hide no earlier data.
    if (!exists(id) && !outer.empty()
        && (is_file || !use.is_writable || exists(outer_id))) {
      project.binds[source]
        = {outer_id, outer, source.substr(outer.size() + 1)};
      if (uploads.contains(outer_id))
        uploads.at(outer_id).parts.insert("." + source.substr(outer.size()));
      return;
    }
    project.binds[source]
      = {id, source, is_file ? uploaded_file_name : "", is_configuration};
    if (uploads.contains(outer_id) && (fs::exists(local) || !is_file))
      uploads.at(outer_id).excluded.insert("." + source.substr(outer.size()));
    if (fs::exists(local) && !is_withheld)
      uploads[id] = {source, is_file, is_configuration};
  }
};

/// In Docker, two paths that a link joins show the same files. As two volumes,
/// or a volume and a copy, one would never see the writes to the other.
void report_linked_binds(project_draft& project) {
  std::multimap<std::string, std::string> by_place;
  for (const auto& [source, use] : project.index.binds)
    if (std::error_code unread;
        is_near(project.source, source) || !is_system_path(source))
      if (auto place = fs::weakly_canonical(source, unread); !unread)
        by_place.emplace(place, source);
  auto is_writable = [&](const std::string& source) {
    return project.index.binds.at(source).is_writable;
  };
  auto volume_of = [&](const std::string& source) {
    return project.binds.contains(source) ? project.binds.at(source).volume
                                          : "";
  };
  auto is_new = [&](const std::string& source) {
    return project.binds.contains(source)
           && !project.options.volumes.contains(volume_of(source));
  };
  for (const auto& [place, source] : by_place)
    for (fs::path above = place; above.has_relative_path();
         above = above.parent_path())
      for (auto [at, end] = by_place.equal_range(above); at != end; ++at) {
        const auto& other = at->second;
        auto plain = other + place.substr(at->first.size());
        if (plain == source || (at->first == place && source < other)
            || volume_of(source) == volume_of(other)
            || !(is_writable(source) || is_writable(other)))
          continue;
        // Volumes that exist may both have data by now.
        project.report(
          {"services", *project.index.binds.at(source).services.begin(),
           "volumes"},
          join_words({source, "is", plain,
                      "through a link, but would not share its writes"}),
          "use one of these paths in both mounts",
          is_new(source) || is_new(other), severity::data);
      }
}

} // namespace

std::string volume_of_bind(const project_draft& project,
                           const std::string& source) {
  // The id must not depend on where the project is checked out.
  auto name = fs::path{source}.lexically_relative(
    is_near(project.source, source) ? project.source.directory : "/");
  auto id = project.out.group + group_of("bind/" + name.string());
  // An id has only ASCII, so names in other scripts would all share one.
  uint32_t rest = 0;
  for (const unsigned char byte : name.string())
    rest = byte < 128 ? rest : rest * 131 + byte;
  auto own = id + "-" + std::to_string(rest);
  const auto& present = project.options.volumes;
  return rest != 0 && project.options.docker_rules
             && (present.contains(own) || !present.contains(id))
           ? own
           : id;
}

void turn_volumes_into_binds(model& source) {
  auto volumes = source.project["volumes"].members();
  std::map<std::string, json_value> binds;
  std::erase_if(volumes, [&](const auto& entry) {
    const auto& options = entry.second["driver_opts"];
    if (options["o"].text() != "bind" || options["device"].text().empty())
      return false;
    auto path = fs::path{source.directory} / options["device"].text();
    binds[entry.first]
      = json_object{{"type", "bind"},
                    {"source", path.lexically_normal().string()},
                    {"x-agora", entry.second["x-agora"]}};
    return true;
  });
  if (binds.empty())
    return;
  auto services = source.project["services"].members();
  for (auto& entry : services) {
    auto mounts = entry.second["volumes"].items();
    for (auto& mount : mounts)
      if (auto bind = binds.find(mount["source"].text()); bind != binds.end()) {
        auto own = mount["volume"];
        merge_into(mount, bind->second);
        mount.set("source",
                  mount["source"].text() + "/" + own["subpath"].text());
        mount.set("volume", json_object{{"nocopy", own["nocopy"].is_true()}});
      }
    entry.second.set("volumes", std::move(mounts));
  }
  source.project.set("services", std::move(services))
    .set("volumes", std::move(volumes));
}

void plan_binds(project_draft& project) {
  bind_planner planner{project};
  // Each bind comes before those within it.
  for (const auto& [source, use] : project.index.binds)
    if (is_near(project.source, source) || !is_system_path(source))
      planner.plan(source, use);
  report_linked_binds(project);
}

} // namespace agora::compose::translator
