// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/machine_files.hpp"

#include "runtime/process/user_lookup.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/agent/isolation_flags.hpp"
#include "tools/agorad/work_directory.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace agora::setup {

namespace {

namespace fs = std::filesystem;

status file_error(const std::string& verb, const fs::path& path,
                  const std::error_code& error) {
  if (!error)
    return {};
  return fail(errc::io_failed,
              "cannot " + verb + " " + path.string() + ": " + error.message());
}

status give_to(const node_plan& node, const fs::path& path, bool is_owner) {
  auto user = look_up_user(node.user);
  if (!user)
    return user.error();
  if (::lchown(path.c_str(), is_owner ? user->uid : 0, user->gid) == 0)
    return {};
  return file_error("hand over", path, {errno, std::generic_category()});
}

status make_directory(const fs::path& path) {
  std::error_code error;
  fs::create_directories(path, error);
  return file_error("create", path, error);
}

status remove_file(const fs::path& path) {
  std::error_code error;
  fs::remove(path, error);
  return file_error("remove", path, error);
}

std::vector<fs::path> data_in(const fs::path& directory) {
  std::vector<fs::path> found;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{directory, ignored})
    if (auto name = entry.path().filename().string();
        name != "lost+found" && !name.starts_with(retired_prefix))
      found.push_back(entry.path());
  return found;
}

/// A directory that others use, such as /var/log, keeps its owner.
status make_node_directory(const node_plan& node, const fs::path& path,
                           mode_t mode) {
  if (auto bad = make_directory(path))
    return bad;
  if (!data_in(path).empty())
    return {};
  ::chmod(path.c_str(), mode);
  return give_to(node, path, true);
}

result<std::string> text_or_nothing(const fs::path& path) {
  return is_present(path) ? read_private_file(path) : std::string{};
}

/// The directory itself stays, because it may be a mount point.
status move_aside(const fs::path& directory, const std::string& aside) {
  for (const auto& path : data_in(directory)) {
    ::mkdir((directory / aside).c_str(), 0700);
    std::error_code error;
    fs::rename(path, directory / aside / path.filename(), error);
    if (error)
      return file_error("move", path, error);
  }
  return {};
}

status write_node(const node_plan& node) {
  // Tasks pass through the agent's directory to their sandboxes.
  for (const auto& directory : node.directories())
    if (auto bad = make_node_directory(node, directory,
                                       node.kind == "agent" ? 0755 : 0700))
      return bad;
  const fs::path log = node.values.at("log-file");
  if (auto bad = make_node_directory(node, log.parent_path(), 0750))
    return bad;
  // Otherwise root creates the log for the node's output, and locks it out.
  if (!is_present(log))
    std::ofstream{log}.close();
  if (auto bad = give_to(node, log, true))
    return bad;
  return node.changes.empty() ? give_to(node, node.file, false)
                              : write_for_group(node, node.file, node.text);
}

unique_fd open_lock(const machine_paths& paths, int flags) {
  return unique_fd{::open((paths.data() / "machine.lock").c_str(),
                          flags | O_RDWR | O_CLOEXEC, 0600)};
}

} // namespace

bool is_present(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

const node_plan& machine::node(std::string_view kind) const {
  return *std::ranges::find(nodes, kind, &node_plan::kind);
}

fs::path machine::master_data() const {
  const auto& master = node("master");
  return master.values.contains("data") ? fs::path{master.values.at("data")}
                                        : master.work_dir() / "data";
}

status machine::plan(std::map<std::string, setting_map> overrides) {
  nodes.clear();
  for (const auto& kind : node_kinds(record.is_server)) {
    auto text = text_or_nothing(paths.settings(kind));
    auto planned = text ? plan_node(record, paths, kind, *text, overrides[kind])
                        : text.error();
    if (!planned)
      return planned.error();
    nodes.push_back(std::move(*planned));
  }
  return {};
}

status machine::advance_to(setup_stage stage) {
  record.stage = stage;
  if (auto bad = make_directory(paths.data()))
    return bad;
  return write_private_file(paths.record(), render_record(record));
}

status machine::write_settings() const {
  if (auto bad = make_directory(paths.etc()))
    return bad;
  for (const auto& one : nodes)
    if (auto bad = write_node(one))
      return bad;
  return {};
}

void machine::clean_up_containers() const {
  const auto& agent = node("agent");
  std::vector<std::string> settings;
  settings.reserve(agent.values.size());
  for (const auto& [name, value] : agent.values)
    settings.push_back(fmt::format("{}={}", name, value));
  remove_containers(agent.work_dir(), settings);
}

status machine::retire(const std::string& aside) const {
  // The masters still accept this certificate, which protects no data.
  auto keys = node("agent").work_dir() / "security";
  std::error_code error;
  fs::remove_all(keys, error);
  if (error)
    return file_error("remove", keys, error);
  // These files may lie anywhere. They go first, so that a run that is repeated
  // after a failure here still finds the settings and the cluster key.
  for (const auto& one : nodes)
    for (const auto* name : {"masters-file", "token-file"})
      if (one.values.contains(name))
        if (auto bad = remove_file(one.values.at(name)))
          return bad;
  for (const auto& one : nodes) {
    if (one.kind != "services")
      for (const auto& directory : one.directories())
        if (auto bad = move_aside(directory, aside))
          return bad;
    std::set<std::string> names;
    for (const auto& setting : cluster_settings(record, paths, one.kind))
      names.insert(setting.first);
    if (auto bad
        = write_for_group(one, one.file, without_settings(one.text, names)))
      return bad;
  }
  auto bad = remove_file(paths.etc() / "ca.pem");
  return bad ? bad : remove_file(paths.record());
}

result<std::optional<machine_record>> read_record(const machine_paths& paths) {
  if (!is_present(paths.record()))
    return std::optional<machine_record>{};
  auto text = read_private_file(paths.record());
  auto record = text ? parse_record(*text, paths.record()) : text.error();
  if (!record)
    return record.error();
  return std::optional{*record};
}

status check_unused(const machine& planned) {
  auto in_use = [](const fs::path& path, const std::string& what) {
    return fail(errc::already_exists,
                path.string() + " has the " + what
                  + " of an existing cluster; move it away if that cluster is "
                    "no longer needed");
  };
  for (const auto& node : planned.nodes) {
    for (const auto& directory : node.directories())
      if (node.kind != "services" && !data_in(directory).empty())
        return in_use(directory, "data");
    auto text = text_or_nothing(node.file);
    auto values = text ? settings_in(*text, node.file) : text.error();
    for (const auto* name :
         {"master", "peers", "bootstrap", "join", "services"})
      if (values && values->contains(name))
        return in_use(node.file, "settings");
  }
  return {};
}

status write_for_node(const node_plan& node, const fs::path& name,
                      std::string_view contents) {
  auto path = node.work_dir() / name;
  if (auto bad = write_private_file(path, contents))
    return bad;
  for (const auto& owned : {path, path.parent_path()})
    if (auto bad = give_to(node, owned, true))
      return bad;
  return {};
}

status give_tree_to(const node_plan& node, const fs::path& top) {
  std::error_code error;
  for (fs::recursive_directory_iterator at{top, error};
       !error && at != fs::recursive_directory_iterator{}; at.increment(error))
    if (auto bad = give_to(node, at->path(), true))
      return bad;
  return error ? file_error("list", top, error) : give_to(node, top, true);
}

status write_for_group(const node_plan& node, const fs::path& path,
                       std::string_view contents) {
  auto bad = write_private_file(path, contents, 0640);
  return bad ? bad : give_to(node, path, false);
}

result<unique_fd> lock_machine(const machine_paths& paths) {
  if (auto made = make_work_directory(paths.data()); !made)
    return made.error();
  auto file = open_lock(paths, O_CREAT);
  if (!file)
    return fail(errc::io_failed, "cannot write in " + paths.data().string());
  if (::lockf(file.get(), F_TLOCK, 0) != 0)
    return fail(errc::store_locked, "another `agorad init` or `join` runs on "
                                    "this machine; wait for it, or stop it");
  return file;
}

std::optional<pid_t> lock_holder(const machine_paths& paths) {
  struct flock wanted {};
  wanted.l_type = F_WRLCK;
  auto file = open_lock(paths, 0);
  if (!file || ::fcntl(file.get(), F_GETLK, &wanted) != 0
      || wanted.l_type == F_UNLCK)
    return std::nullopt;
  return wanted.l_pid;
}

} // namespace agora::setup
