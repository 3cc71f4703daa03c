// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "actors/projects/compose/translation/local_files.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/base64.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>

namespace agora::compose::translator {

namespace {

namespace fs = std::filesystem;

constexpr size_t secret_bytes_limit = 64 << 10;

/// Translates one item of a service's volumes, secrets or configs.
struct mount_draft {
  service_draft& service;
  const json_value& item;
  std::string path;
  std::string target = item["target"].text();
  bool read_only = item["read_only"].is_true();
  project_draft& project = service.project;
  std::string source
    = project.options.docker_rules ? source_of(item) : item["source"].text();

  void mount(const char* key, const json_value& from,
             const json_value& more = json_object{}) {
    json_value made = json_object{{"containerPath", target},
                                  {key, from},
                                  {"mode", read_only ? "RO" : "RW"}};
    if (project.options.docker_rules)
      merge_into(made, json_object{{"subPath", item["volume"]["subpath"]},
                                   {"noCopy", item["volume"]["nocopy"]}});
    merge_into(made, more);
    service.append("container.volumes", made);
  }

  void mount_volume(const std::string& id, const std::string& owner,
                    const json_value& own,
                    const json_value& more = json_object{}) {
    mount("shared", id, more);
    if (!project.claim("volume " + id, owner, service.path_of(path)))
      return;
    project.out.objects.push_back(
      {"volume", id, own.is_null() ? json_object{} : own,
       project.options.tenant, project.source.place_of(service.path_of(path))});
    if (!project.options.tenant.empty() && own["size"].is_null())
      service.differs(path, "under a disk quota, a volume holds 512 MiB",
                      "give it x-agora.size");
  }

  void add_named_volume() {
    const auto& volume = project["volumes"][source];
    auto name = volume["name"].text();
    if (const auto& driver = volume["driver"].text();
        !driver.empty() && driver != "local") {
      mount("external", json_object{{"name", name}, {"driver", driver}});
      if (!volume["x-agora"].is_null())
        service.differs(path, "x-agora has no effect on a CSI volume",
                        "remove it");
      return service.differs(path, "the CSI volume " + name + " must exist",
                             "run `agora volume create " + name + " --driver "
                               + driver
                               + " --size SIZE` once, with --access "
                                 "multi-writer if containers share it");
    }
    if (!volume["external"].is_true()) {
      name = name == project["name"].text() + "_" + source ? source : name;
      return mount_volume(project.out.group + "/" + id_segment(name), name,
                          volume["x-agora"]);
    }
    // Docker calls the volume data of the project shop shop_data.
    auto cut = std::min(name.find('_'), name.size());
    auto id = volume["x-agora"]["id"].text();
    if (id.empty())
      id = group_of(name.substr(0, cut))
           + (cut < name.size() ? group_of(name.substr(cut)) : "");
    mount("shared", id);
    service.differs(path, "the external volume " + id + " must exist",
                    "create it, or name another in its x-agora.id");
  }

  /// @param owner The service that declares it.
  void add_anonymous_volume(const std::string& owner) {
    if (owner == service.name && service.replicas() > 1)
      return service.differs(path, "a replica's own data ends with it",
                             "name the volume to keep and share it",
                             severity::data);
    mount_volume(project.id_of_service(owner) + "." + id_segment(target),
                 target, item["x-agora"]);
  }

  std::string sandbox_path() const {
    return "files/" + join_words(split_words(target, "/"), "+");
  }

  bool ship(const std::string& below, const std::string& bytes, bool runs) {
    auto is_text = is_plain_text(bytes);
    auto files = service.fields["files"].items();
    files.emplace_back(json_object{
      {"path", sandbox_path() + below},
      {is_text ? "content" : "base64", is_text ? bytes : to_base64(bytes)},
      {"executable", runs}});
    size_t size = 0;
    for (const auto& file : files)
      for (const auto& member : file.members())
        size += member.second.text().size();
    if (files.size() <= shipped_files_limit && size <= shipped_bytes_limit) {
      service.fields.set("files", std::move(files));
      return true;
    }
    service.refuse(path, "a service ships at most 99 files and 90 KiB",
                   "put them into its image, or use a named volume");
    return false;
  }

  void ship_files(const std::string& root, const std::set<std::string>& files) {
    for (const auto& file : files) {
      auto bytes = bytes_within(root, file);
      auto mode = status_of(file).permissions() & fs::perms::owner_exec;
      if (is_secret_file(project.source, source, file))
        project.report(service.path_of(path), file + " is not shipped",
                       "mount it as a secret", file == root);
      else if (!bytes)
        return service.refuse(path, "cannot ship " + file,
                              "make it a plain, readable file");
      else if (!read_only && is_data_file(*bytes, file == root))
        return service.refuse(path, "writes to " + file + " would be lost",
                              "keep it in a named volume, or add :ro");
      else if (!ship(file.substr(root.size()), *bytes, mode != fs::perms::none))
        return;
    }
  }

  void ship_all(const std::string& root, const std::set<std::string>& files) {
    ship_files(root, files);
    mount("hostPath", sandbox_path());
  }

  /// For a bind without files, whose directory Docker would create.
  void add_data(const std::string& id) {
    auto is_written = project.options.volumes.contains(id)
                      || project.index.binds[source_of(item)].is_writable;
    for (const auto& [inner, use] : paths_below(project.index.binds, source))
      for (const auto& other : use.services)
        if (other != service.name && !project.options.docker_rules)
          return service.refuse(path, other + " mounts a part of it",
                                "give that part a named volume in both");
    if (is_missing_file(item)
        || (!is_written && !fs::exists(status_of(source))
            && !(project.options.docker_rules
                 && is_near(project.source, source))))
      return service.refuse(path, source + " does not exist",
                            "create it, or give the mount x-agora.hostPath");
    if (!is_written)
      return mount("hostPath", sandbox_path());
    mount_volume(id, source, item["x-agora"]);
    project.out.binds.insert(id);
    service.differs(path, "its data is kept in a volume, not in this directory",
                    "for an agent's directory, use x-agora.hostPath");
  }

  void add_uploaded_bind(const bind_plan& plan) {
    json_value more = json_object{};
    if (item["volume"]["nocopy"].is_null())
      more.set("noCopy", true);
    if (!plan.sub_path.empty())
      more.set("subPath", plan.sub_path);
    if (plan.is_configuration) {
      ship_files(source, files_at(source));
      more.set("copy", sandbox_path());
    }
    mount_volume(plan.volume, plan.root, item["x-agora"], more);
    project.out.binds.insert(plan.volume);
    if (project.out.uploads.contains(plan.volume))
      project.out.uploads.at(plan.volume).users.insert(service.id);
    service.differs(path,
                    "its files are sent to a volume, and its writes stay there",
                    "`agora cp` fetches them", severity::harmless);
  }

  void add_bind() {
    if (source.ends_with("/docker.sock") || target.ends_with("/docker.sock"))
      return service.refuse(path, "there is no Docker socket",
                            "remove it; x-agora.domains replaces a proxy");
    if (source == "/etc/localtime" || source == "/etc/timezone")
      return service.differs(path, "the machine's time zone is not mounted",
                             "set the variable TZ", severity::harmless);
    const auto& on_agent = item["x-agora"]["hostPath"].text();
    if (!on_agent.empty()
        || (!is_near(project.source, source) && is_system_path(source))) {
      if (!read_only)
        service.stop_first();
      service.differs(path, "this is a path of whichever agent runs it",
                      "see --allowed-host-paths and x-agora.constraints");
      return mount("hostPath", on_agent.empty() ? source : on_agent);
    }
    if (project.binds.contains(source))
      return add_uploaded_bind(project.binds.at(source));
    auto id = volume_of_bind(project, source);
    auto files = files_at(source);
    if (files.empty() || project.options.volumes.contains(id))
      return add_data(id);
    if (!is_near(project.source, source))
      return service.refuse(path, source + " is outside of the project",
                            "move it, or give the mount x-agora.hostPath");
    if (project.options.docker_rules && is_private(project.source, source))
      return service.refuse(path, source + " is a home directory",
                            "mount only the part that it needs");
    if (project.options.docker_rules && !std::exchange(read_only, true))
      service.differs(
        path,
        "it is read-only, since a volume would hold the service to one agent",
        "add :ro, or for a volume give the mount x-agora.size");
    ship_all(source, files);
    if (!read_only)
      service.differs(
        path, "each instance gets a copy, and its writes are lost",
        "add :ro, or use a named volume for data", severity::data);
  }

  void add_volume(const std::string& owner) {
    const auto& type = item["type"].text();
    if (type == "bind")
      return add_bind();
    if (type == "volume")
      return source.empty() ? add_anonymous_volume(owner) : add_named_volume();
    auto options = target + (read_only ? ":ro" : ":rw");
    if (const auto& size = item["tmpfs"]["size"]; !size.is_null())
      options += ",size=" + scalar_text(size);
    if (auto mode = static_cast<uint64_t>(item["tmpfs"]["mode"].number()))
      options += (std::ostringstream{} << ",mode=" << std::oct << mode).str();
    if (type == "tmpfs")
      service.pass(path, "tmpfs", options);
  }

  /// Of a secret or a config.
  std::string content_of(const json_value& declared) {
    const auto& variable = declared["environment"].text();
    const auto& file = declared["file"].text();
    if (!declared["content"].is_null())
      return declared["content"].text();
    if (project.source.environment.contains(variable))
      return project.source.environment.at(variable);
    auto bytes = bytes_of(file);
    if (!bytes)
      service.refuse(path, "cannot read " + file + variable,
                     file.empty() ? "set that variable" : "create that file");
    return bytes.value_or("");
  }

  void add_secret() {
    const auto& declared = project["secrets"][source];
    target = fs::path{"/run/secrets"} / (target.empty() ? source : target);
    if (declared["external"].is_true())
      return mount("secret", declared["name"].text());
    auto name = project.out.group.substr(1) + "/" + source;
    mount("secret", name);
    if (!project.claim("secret " + name, source, {}))
      return;
    auto value = content_of(declared);
    if (value.size() > secret_bytes_limit)
      service.refuse(path, "a secret has at most 64 KiB", "split it");
    project.out.secrets.push_back(
      {name, value, declared["file"].text(), declared["environment"].text()});
  }

  void add_config() {
    const auto& declared = project["configs"][source];
    target = fs::path{"/"} / (target.empty() ? source : target);
    if (const auto& file = declared["file"].text(); fs::exists(status_of(file)))
      return ship_all(file, files_at(file));
    if (!declared["external"].is_true())
      ship("", content_of(declared),
           item["mode"].text().find_first_of("1357") != std::string::npos);
    mount("hostPath", sandbox_path());
  }
};

/// @param seen Targets and services, since the first mount of a target wins.
void add_volumes_of(service_draft& service, const std::string& owner,
                    bool read_only, std::set<std::string>& seen) {
  const auto& from = service.project.service(owner);
  if (from.is_null())
    return service.refuse("volumes_from", "it names no service of the project",
                          "use an external volume");
  for (size_t i = 0; const auto& item : from["volumes"].items()) {
    mount_draft one{service, item,
                    owner == service.name ? "volumes." + std::to_string(i++)
                                          : "volumes_from"};
    one.read_only |= read_only;
    // Docker takes a relative target from the root, and Agora from the sandbox.
    one.target = (fs::path{"/"} / one.target).lexically_normal();
    if (seen.insert(one.target).second)
      one.add_volume(owner);
  }
  // A bind within another has a volume of its own, which the outer one shows
  // too.
  for (const auto& item : from["volumes"].items()) {
    auto outer = source_of(item);
    if (!service.project.binds.contains(outer))
      continue;
    for (const auto& [inner, plan] : paths_below(service.project.binds, outer))
      if (auto target = (fs::path{"/"} / item["target"].text()
                         / inner.substr(outer.size() + 1))
                          .lexically_normal();
          plan.root == inner && seen.insert(target).second)
        mount_draft{service, json_object{{"source", inner}}, "volumes", target,
                    read_only || item["read_only"].is_true()}
          .add_uploaded_bind(plan);
  }
  for (const auto& other : from["volumes_from"].items())
    if (auto name = other.text().substr(0, other.text().find(':'));
        seen.insert(name).second)
      add_volumes_of(service, name, read_only || other.text().ends_with(":ro"),
                     seen);
}

/// Whether the VOLUMEs of its image become volumes, which make it stop first.
bool keeps_image_volumes(const service_draft& service) {
  return !service.is_job && service.replicas() <= 1
         && service.may_have_volumes()
         && service["deploy.update_config.order"].text() != "start-first"
         && (service["x-agora.upgradeStrategy"].is_null()
             || to_json(service["x-agora.upgradeStrategy.maximumOverCapacity"])
                  == "0")
         && service["x-agora.autoscale.max"].number() <= 1
         && !service["x-agora.dockerRules.discardVolumes"].is_true();
}

/// Whether a VOLUME at `path` needs no volume: something is mounted there, or
/// above it and keeps its data. A new bind above it would hide the image's
/// files, while an existing one may have earlier data.
/// @param has_volume It has had a volume of its own so far.
bool is_covered(const service_draft& service, const std::string& path,
                bool has_volume) {
  const auto& project = service.project;
  const auto& container = service.fields["container"];
  auto is_found = false;
  auto look_at = [&](const fs::path& target, bool keeps_data) {
    auto place = (target / "").parent_path();
    is_found |= target.is_absolute() && lies_in(path, place)
                && ((keeps_data && !has_volume) || lies_in(place, path));
  };
  for (const auto& one : container["volumes"].items()) {
    const auto& id = one["shared"].text();
    look_at(one["containerPath"].text(),
            one["mode"].text() != "RO"
              && (!project.out.binds.contains(id)
                  || project.options.volumes.contains(id)
                  || !keeps_image_volumes(service)));
  }
  for (const auto& one : service.fields["volumes"].members())
    look_at(one.first, true);
  for (const auto& one : container["docker"]["parameters"].items())
    if (const auto& value = one["value"].text(); one["key"].text() == "tmpfs")
      look_at(value.substr(0, value.find(':')), !keeps_image_volumes(service));
  return is_found;
}

} // namespace

void add_image_volumes(service_draft& service) {
  auto& project = service.project;
  if (!service.is_job && !keeps_image_volumes(service))
    service.put("dockerRules.discardVolumes", true);
  // The scheduler takes only this key as the user's consent.
  if (!service.is_job
      && service["x-agora.dockerRules.discardVolumes"].is_true())
    service.put("discardVolumes", true);
  // A backup of files is invalid until the volume is known.
  if (project.options.awaits_image_volumes && keeps_image_volumes(service)
      && !project.options.image_volumes.contains(service.id)
      && service["x-agora.backup.command"].is_null()
      && std::ranges::none_of(service.fields["container"]["volumes"].items(),
                              [](const json_value& mount) {
                                return !mount["shared"].is_null()
                                       && mount["mode"].text() != "RO";
                              }))
    service.fields.take("backup");
  auto owners = service["volumes_from"].items();
  owners.emplace_back(service.name);
  for (const auto& entry : owners) {
    auto name = entry.text().substr(0, entry.text().find(':'));
    const service_draft owner{project, name, project.service(name)};
    auto known = project.options.image_volumes.find(owner.id);
    if (known == project.options.image_volumes.end())
      continue;
    for (const auto& path : known->second) {
      auto former = owner.id + "." + id_segment(path);
      if (is_covered(service, path, project.options.volumes.contains(former)))
        continue;
      if (keeps_image_volumes(owner))
        mount_draft{service, {}, "image", path, entry.text().ends_with(":ro")}
          .add_anonymous_volume(name);
      else if (!service.fields["discardVolumes"].is_true()
               && !service["x-agora.discardVolumes"].is_true())
        service.differs(
          "image",
          "a new container loses the data in its VOLUME " + path
            + (project.options.volumes.contains(former)
                 ? ", and it does not see the earlier data in " + former
                 : ""),
          "mount a named volume there to keep it", severity::data);
    }
  }
}

void add_mounts(service_draft& service) {
  std::set<std::string> seen;
  add_volumes_of(service, service.name, false, seen);
  for (const auto& item : service["secrets"].items())
    mount_draft{service, item, "secrets", item["target"].text(), true}
      .add_secret();
  for (const auto& item : service["configs"].items())
    mount_draft{service, item, "configs", item["target"].text(), true}
      .add_config();
}

} // namespace agora::compose::translator
