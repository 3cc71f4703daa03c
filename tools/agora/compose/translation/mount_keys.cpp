// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/base64.hpp"
#include "tools/agora/compose/translation/drafts.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace agora::compose::translator {

namespace {

namespace fs = std::filesystem;

/// Files are part of a definition, which may have 100 KiB.
constexpr size_t shipped_bytes_limit = 90 << 10;
constexpr size_t shipped_files_limit = 99;
constexpr size_t secret_bytes_limit = 64 << 10;

bool lies_in(const std::string& path, const std::string& directory) {
  return (path + "/").starts_with(directory + "/");
}

fs::file_status status_of(const fs::path& path) {
  std::error_code in_the_type;
  return fs::status(path, in_the_type);
}

/// Reads one byte more than fits. A pipe would block, and is not opened.
std::optional<std::string> bytes_of(const fs::path& path) {
  if (!fs::is_regular_file(status_of(path)))
    return std::nullopt;
  std::string bytes(shipped_bytes_limit + 1, '\0');
  std::ifstream file{path, std::ios::binary};
  bytes.resize(file.read(bytes.data(), std::ssize(bytes)).gcount());
  return file.is_open() && !file.bad() ? std::optional{bytes} : std::nullopt;
}

/// The files at or below `root`, up to one more than fit, without Git's. If it
/// cannot list them all, `root` is among them, so that it never seems empty.
std::set<std::string> files_at(const std::string& root) {
  std::set<std::string> files;
  std::error_code bad;
  for (fs::recursive_directory_iterator at{root, bad}, end;
       !bad && at != end && files.size() <= shipped_files_limit;
       at.increment(bad))
    if (auto name = at->path().filename().string();
        name.starts_with(".git") || name == ".keep")
      at.disable_recursion_pending();
    else if (!fs::is_directory(at->symlink_status(bad)))
      files.insert(at->path());
  if (bad && bad != std::errc::no_such_file_or_directory)
    files.insert(root);
  return files;
}

/// Whether a path means the machine that runs the container, and not data.
bool is_system_path(const std::string& path) {
  for (const auto& top : split_words("/boot /dev /etc /lib /proc /run /sys "
                                     "/usr /var/lib/docker /var/log /var/run"))
    if (lies_in(path, top))
      return true;
  return path == "/";
}

/// Whether a file is there to be written: a database, or an empty file that is
/// mounted by itself.
bool is_data_file(const std::string& bytes, bool is_alone) {
  return bytes.starts_with("SQLite format 3") || (is_alone && bytes.empty());
}

/// Translates one item of a service's volumes, secrets or configs.
struct mount_draft {
  service_draft& service;
  const json_value& item;
  std::string path;
  std::string target = item["target"].text();
  bool read_only = item["read_only"].is_true();
  const std::string& source = item["source"].text();
  project_draft& project = service.project;

  void mount(const char* key, const json_value& from) {
    service.append("container.volumes",
                   json_object{{"containerPath", target},
                               {key, from},
                               {"mode", read_only ? "RO" : "RW"}});
  }

  void mount_volume(const std::string& id, const std::string& owner,
                    const json_value& own) {
    mount("shared", id);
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
                             "name the volume to keep and share it");
    mount_volume(project.id_of_service(owner) + "." + id_segment(target),
                 target, item["x-agora"]);
  }

  std::string sandbox_path() const {
    return "files/" + join_words(split_words(target, "/"), "+");
  }

  bool ship(const std::string& below, const std::string& bytes, bool runs) {
    auto is_text = is_utf8(bytes) && bytes.find('\0') == std::string::npos;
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

  /// Everyone who may read a definition sees its files.
  bool is_secret_file(const std::string& file) const {
    std::error_code missing;
    for (const auto& secret : project["secrets"].members())
      if (fs::equivalent(file, secret.second["file"].text(), missing))
        return true;
    return file != source && file == project.source.directory + "/.env";
  }

  void ship_all(const std::string& root, const std::set<std::string>& files) {
    for (const auto& file : files) {
      std::error_code bad;
      auto leaves
        = !lies_in(fs::canonical(file, bad), fs::canonical(root, bad));
      auto bytes = leaves ? std::nullopt : bytes_of(file);
      auto mode = status_of(file).permissions() & fs::perms::owner_exec;
      if (is_secret_file(file))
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
    mount("hostPath", sandbox_path());
  }

  /// For a bind without files, whose directory Docker would create.
  void add_data(const std::string& id) {
    auto is_written = project.options.volumes.contains(id);
    for (const auto& other : project["services"].members())
      for (const auto& bind : other.second["volumes"].items()) {
        const auto& from = bind["source"].text();
        is_written |= from == source && !bind["read_only"].is_true();
        if (from != source && lies_in(from, source)
            && other.first != service.name)
          return service.refuse(path, other.first + " mounts a part of it",
                                "give that part a named volume in both");
      }
    static const std::set<std::string> file_types{
      ".cfg", ".conf", ".crt", ".db",  ".env",  ".ini",
      ".js",  ".json", ".key", ".pem", ".sh",   ".sock",
      ".sql", ".toml", ".txt", ".xml", ".yaml", ".yml"};
    if (!fs::exists(status_of(source))
        && (!is_written || file_types.contains(fs::path{source}.extension())
            || item["bind"]["create_host_path"].is<bool>()))
      return service.refuse(path, source + " does not exist",
                            "create it, or give the mount x-agora.hostPath");
    if (!is_written)
      return mount("hostPath", sandbox_path());
    mount_volume(id, source, item["x-agora"]);
    project.out.binds.insert(id);
    service.differs(path, "its data is kept in a volume, not in this directory",
                    "for an agent's directory, use x-agora.hostPath");
  }

  /// Whether the source is in the project or beside it. The rest of the user's
  /// machine, such as ~/.ssh, must not end up in a definition.
  bool is_near() const {
    const auto& model = project.source;
    auto above = fs::path{model.directory}.parent_path().string();
    return lies_in(source, model.directory)
           || (lies_in(source, above) && !source.starts_with(above + "/."));
  }

  void add_bind() {
    if (source.ends_with("/docker.sock") || target.ends_with("/docker.sock"))
      return service.refuse(path, "there is no Docker socket",
                            "remove it; x-agora.domains replaces a proxy");
    if (source == "/etc/localtime" || source == "/etc/timezone")
      return service.differs(path, "the machine's time zone is not mounted",
                             "set the variable TZ");
    const auto& on_agent = item["x-agora"]["hostPath"].text();
    if (!on_agent.empty() || (!is_near() && is_system_path(source))) {
      if (!read_only)
        service.stop_first();
      service.differs(path, "this is a path of whichever agent runs it",
                      "see --allowed-host-paths and x-agora.constraints");
      return mount("hostPath", on_agent.empty() ? source : on_agent);
    }
    // The id must not depend on where the project is checked out.
    auto name = fs::path{source}.lexically_relative(
      is_near() ? project.source.directory : "/");
    auto id = project.out.group + group_of("bind/" + name.string());
    auto files = files_at(source);
    if (files.empty() || project.options.volumes.contains(id))
      return add_data(id);
    if (!is_near())
      return service.refuse(path, source + " is outside of the project",
                            "move it, or give the mount x-agora.hostPath");
    ship_all(source, files);
    if (!read_only)
      service.differs(path,
                      "each instance gets a copy, and its writes are lost",
                      "add :ro, or use a named volume for data");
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
  const auto& from = service.project["services"][owner];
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
  for (const auto& other : from["volumes_from"].items())
    if (auto name = other.text().substr(0, other.text().find(':'));
        seen.insert(name).second)
      add_volumes_of(service, name, read_only || other.text().ends_with(":ro"),
                     seen);
}

} // namespace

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
