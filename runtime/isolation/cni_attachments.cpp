// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/cni_attachments.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/process_identity.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>
#include <csignal>
#include <fcntl.h>
#include <fstream>
#include <thread>

namespace agora {

namespace {

bool sync_cni_path(const std::filesystem::path& path) {
  const unique_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  return file && ::fsync(file.get()) == 0;
}

/// A named network's addresses outlive a power cut, so its record must too. The
/// bridge keeps its own in memory.
status store_cni_record(const std::filesystem::path& path,
                        const json_value& record) {
  auto is_durable
    = !record["network"].is_null() && !record["volatile"].is_true();
  auto draft = path.string() + ".draft";
  if ((std::ofstream{draft} << to_json(record) << std::flush)
      && (!is_durable || sync_cni_path(draft))
      && std::rename(draft.c_str(), path.c_str()) == 0
      && (!is_durable || sync_cni_path(path.parent_path())))
    return {};
  return fail(errc::io_failed, "cannot write " + path.string());
}

std::string cni_interface(int number) {
  return "eth" + std::to_string(number);
}

std::vector<std::string> cni_variables(const std::string& command, int number,
                                       const std::string& id,
                                       const std::string& space) {
  return {"CNI_COMMAND=" + command, "CNI_CONTAINERID=" + id,
          "CNI_NETNS=" + space, "CNI_IFNAME=" + cni_interface(number)};
}

/// A plugin prints its error as JSON, and only its log on standard error. The
/// log in `err` is all that a plugin leaves if it has crashed.
status cni_failure(const std::string& type, const status& err,
                   const std::string& output) {
  constexpr double try_again_later = 11;
  constexpr size_t message_bytes = 1000;
  auto text = text_of(err);
  auto parsed = parse_json(output);
  auto said = parsed ? std::move(*parsed) : json_value{};
  if (const auto& message = said["msg"].text(); !message.empty()) {
    const auto& details = said["details"].text();
    text = valid_utf8((message + (details.empty() ? "" : ": " + details))
                        .substr(0, message_bytes));
  }
  return fail(said["code"].number() == try_again_later ? errc::unreachable
                                                       : code_of(err),
              "the CNI plugin " + type + ": " + text);
}

} // namespace

std::filesystem::path cni_attachments::record_path(int number) const {
  return group_
         / ("cni" + (number == 0 ? "" : std::to_string(number)) + ".json");
}

result<std::string>
cni_attachments::call(const std::string& type, const json_value& config,
                      std::vector<std::string> variables) const {
  auto path = find_host_program(type, settings_.plugins);
  if (path.empty())
    return fail(errc::launch_failed,
                "the CNI plugin " + type + " is not in " + settings_.plugins);
  variables.push_back("CNI_PATH=" + settings_.plugins);
  host_program plugin{{path},
                      std::move(variables),
                      to_json(config),
                      std::chrono::steady_clock::now() + settings_.timeout};
  plugin.on_started = [this, boot = read_boot_id()](pid_t pid) {
    if (auto who = identify_process(pid, boot ? *boot : ""))
      std::ofstream{group_ / "plugin"} << who->pid << ' ' << who->start_ticks
                                       << ' ' << who->boot_id;
  };
  std::string printed;
  plugin.on_ended = [&](const std::string& output, const std::string&) {
    printed = output;
  };
  auto answer = run_host_program(plugin);
  ::unlink((group_ / "plugin").c_str());
  if (!answer)
    return cni_failure(type, answer.error(), printed);
  return answer;
}

status cni_attachments::add(int number, const std::string& key,
                            const cni_network& network,
                            const v1::NetworkInfo& wanted) const {
  constexpr std::chrono::milliseconds longest_pause{4000};
  // Calico allows no dots in an id, and names the host's interface after the
  // first 11 characters, which the keys of an agent's containers share.
  auto id = encode_hex(sha256_of(key));
  auto deadline = std::chrono::steady_clock::now() + settings_.timeout;
  auto err = add_once(number, id, network, wanted);
  for (std::chrono::milliseconds pause{250}; code_of(err) == errc::unreachable;
       pause = std::min(2 * pause, longest_pause)) {
    if (std::chrono::steady_clock::now() + pause > deadline)
      return fail(errc::launch_failed, text_of(err));
    std::this_thread::sleep_for(pause);
    // The specification allows no second ADD without a DEL.
    if (!release_interface(number, {}))
      err = add_once(number, id, network, wanted);
  }
  return err;
}

result<json_value> cni_attachments::add_one(int number, const std::string& id,
                                            const json_value& config) const {
  if (builtin_ != nullptr && builtin_->replaces(config))
    return builtin_->add({config, id, cni_interface(number), group_ / "net"});
  const auto& type = config["type"].text();
  auto answer
    = call(type, config, cni_variables("ADD", number, id, group_ / "net"));
  if (!answer)
    return answer.error();
  auto parsed = parse_json(*answer);
  if (!parsed || !parsed->is<json_object>())
    return fail(errc::launch_failed,
                "the CNI plugin " + type + " has printed no valid result");
  return parsed;
}

status cni_attachments::add_once(int number, const std::string& id,
                                 const cni_network& network,
                                 const v1::NetworkInfo& wanted) const {
  auto plugins = plan_cni_calls(network, wanted);
  json_value record = json_object{{"id", id}, {"plugins", plugins}};
  if (wanted.has_name())
    record.set("network", wanted.name());
  if (network.is_volatile)
    record.set("volatile", true);
  if (auto err = store_cni_record(record_path(number), record))
    return err;
  for (auto& config : plugins) {
    if (!record["result"].is_null())
      config.set("prevResult", record["result"]);
    auto answer = add_one(number, id, config);
    if (!answer)
      return answer.error();
    record.set("result", std::move(*answer));
  }
  if (auto err = store_cni_record(record_path(number), record))
    return err;
  // The first network has the container's address. Others may be of layer 2.
  auto given = cni_addresses(record["result"]);
  if (given.ip_addresses().empty()
      && (number == 0 || !wanted.ip_addresses().empty()))
    return fail(errc::launch_failed,
                "the CNI plugins have not given an address");
  return check_cni_addresses(wanted, given);
}

/// A plugin outlives an agent that is killed, and could take an address after
/// DEL. It gets time to finish, since a kill may leave its own files half-made.
void cni_attachments::await_orphaned_call() const {
  process_identity who;
  if (!(std::ifstream{group_ / "plugin"} >> who.pid >> who.start_ticks
        >> who.boot_id))
    return;
  auto boot = read_boot_id();
  auto deadline = std::chrono::steady_clock::now() + settings_.timeout;
  while (boot && who.pid > 1 && is_alive(who, *boot)) {
    if (std::chrono::steady_clock::now() > deadline) {
      ::kill(-who.pid, SIGKILL);
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
}

status cni_attachments::delete_one(int number, const std::string& id,
                                   const json_value& config) const {
  if (builtin_ != nullptr && builtin_->replaces(config))
    return builtin_->remove(
      {config, id, cni_interface(number), group_ / "net"});
  auto run = [&](const json_value& plugin, const std::string& space) {
    auto done = call(plugin["type"].text(), config,
                     cni_variables("DEL", number, id, space));
    return done ? status{} : done.error();
  };
  if (is_namespace_file(group_ / "net"))
    if (auto err = run(config, group_ / "net");
        !err || code_of(err) == errc::timeout)
      return err;
  // After a reboot the namespace is gone, and the rest must still go. Some
  // plugins, such as host-device, then do not call the one for addresses.
  auto err = run(config, "");
  return err || config["ipam"]["type"].text().empty() ? err
                                                      : run(config["ipam"], "");
}

/// Leaves only the plugins that have failed in `record`: at the next attempt,
/// the address may be another container's.
status cni_attachments::delete_all(int number, json_value& record) const {
  status failed;
  json_array left;
  for (auto plugins = record["plugins"].items(); !plugins.empty();
       plugins.pop_back()) {
    auto config = plugins.back();
    if (!record["result"].is_null() && config["cniVersion"].text() >= "0.4.0")
      config.set("prevResult", record["result"]);
    if (auto err = delete_one(number, record["id"].text(), config)) {
      failed = err;
      left.insert(left.begin(), plugins.back());
    }
  }
  record.set("plugins", std::move(left));
  return failed;
}

status cni_attachments::release_interface(int number,
                                          const cni_networks& present) const {
  auto path = record_path(number);
  auto stored = parse_json(read_small_file(path));
  if (!stored)
    return {};
  auto& record = *stored;
  auto err = delete_all(number, record);
  // A mistake in the configuration fails both ADD and DEL, until it is fixed.
  if (auto fixed = present.find(record["network"].text());
      err && code_of(err) != errc::timeout && record["result"].is_null()
      && fixed != present.end() && fixed->second.obstacle.empty())
    err = delete_all(number,
                     json_value{record}.set("plugins", fixed->second.plugins));
  if (err)
    static_cast<void>(store_cni_record(path, record));
  else
    ::unlink(path.c_str());
  return err;
}

status cni_attachments::release(const cni_networks& present) const {
  await_orphaned_call();
  status failed;
  for (auto number = networks_limit - 1; number >= 0; --number)
    if (auto err = release_interface(number, present))
      failed = err;
  return failed;
}

std::vector<network_attachment> cni_attachments::list() const {
  std::vector<network_attachment> all;
  for (auto number = 0; number < networks_limit; ++number) {
    auto record = parse_json(read_small_file(record_path(number)));
    if (!record)
      break;
    const auto& answer = (*record)["result"];
    network_attachment one{cni_addresses(answer), answer["dns"]};
    if (const auto& links = answer["interfaces"].items(); !links.empty())
      one.host_link = links.front()["name"].text();
    if (const auto& name = (*record)["network"]; !name.is_null())
      one.info.set_name(name.text());
    if (!one.info.ip_addresses().empty())
      all.push_back(std::move(one));
  }
  return all;
}

} // namespace agora
