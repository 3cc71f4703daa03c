// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/sharing/external_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "tools/agora/commands/secret_commands.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"
#include "tools/agora/output/human.hpp"

#include "agora/volume/external_requests.pb.h"

#include <thread>

namespace agora {

namespace {

using volume::SetExternalVolume;

struct driver_flags {
  std::string driver;
  std::string id;
  std::string access = "single-writer";
  std::string fs_type;
  std::vector<std::string> mount_flags;
  std::vector<std::string> parameters;
  std::vector<std::string> secrets;
  bool keeps_data = false;
  std::chrono::milliseconds wait_timeout = std::chrono::minutes{5};

  bool operator==(const driver_flags&) const = default;
};

status read_driver_pairs(const std::vector<std::string>& words,
                         google::protobuf::Map<std::string, std::string>& to) {
  for (const auto& word : words) {
    auto equals = word.find('=');
    if (equals == 0 || equals == std::string::npos)
      return fail(errc::invalid_config,
                  quoted_excerpt(word) + " is not of the form KEY=VALUE");
    to[word.substr(0, equals)] = word.substr(equals + 1);
  }
  return {};
}

/// One `volume create` or `volume destroy` with --driver.
struct driver_command {
  using listed_volume = volume::ExternalVolumeList::Volume;
  using clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds poll_interval{100};

  access_call& call;
  const sharing_settings& what;
  const driver_flags& flags;
  SetExternalVolume asked = {};

  status read_settings() {
    using access = v1::Volume::Source::CSIVolume::VolumeCapability::AccessMode;
    asked.set_id(flags.id);
    asked.set_bytes(what.size ? what.size->bytes : 0);
    if (flags.id.empty() && asked.bytes() < size_t{1} << 20)
      return fail(errc::invalid_config, "--size: give at least 1 MiB");
    asked.mutable_capability()->mutable_access_mode()->set_mode(
      flags.access == "single-writer"  ? access::SINGLE_NODE_WRITER
      : flags.access == "multi-writer" ? access::MULTI_NODE_MULTI_WRITER
                                       : access::MULTI_NODE_READER_ONLY);
    auto& mount = *asked.mutable_capability()->mutable_mount();
    mount.set_fs_type(flags.fs_type);
    mount.mutable_mount_flags()->Add(flags.mount_flags.begin(),
                                     flags.mount_flags.end());
    auto bad = read_driver_pairs(flags.parameters, *asked.mutable_parameters());
    return bad ? bad
               : read_driver_pairs(flags.secrets, *asked.mutable_secrets());
  }

  /// Repeats the request while the volume changes, or a new leader has yet to
  /// hear of the driver.
  status send(SetExternalVolume::Action action) {
    constexpr int attempts_limit = 30;
    asked.set_action(action);
    session::ToolRequest request;
    request.set_set_external_volume(asked.SerializeAsString());
    for (int attempts = 1;;
         ++attempts, std::this_thread::sleep_for(poll_interval)) {
      auto answer = call.cluster.ask(request);
      if (answer)
        return {};
      if (attempts == attempts_limit
          || code_of(answer.error()) != errc::conflict)
        return answer.error();
    }
  }

  /// An empty one if there is none.
  result<listed_volume> look_up() {
    volume::GetExternalVolumes query;
    query.set_role(asked.role());
    query.set_name(asked.name());
    session::ToolRequest request;
    request.set_get_external_volumes(query.SerializeAsString());
    auto answer = call.cluster.ask(request);
    if (!answer)
      return answer.error();
    volume::ExternalVolumeList list;
    list.ParseFromString(answer->external_volumes());
    return list.volumes().empty() ? listed_volume{} : list.volumes(0);
  }

  result<listed_volume> await_end_of(const std::string& state) {
    for (auto end = clock::now() + flags.wait_timeout;;
         std::this_thread::sleep_for(poll_interval)) {
      auto one = look_up();
      if (!one || one->state() != state)
        return one;
      if (clock::now() >= end)
        return fail(errc::timeout,
                    "the cluster goes on " + state + " the volume: "
                      + (one->problem().empty() ? "its driver has not answered"
                                                : printable(one->problem())));
    }
  }

  tool_exit finish(const listed_volume& one, const std::string& outcome) const {
    return call.tool.json() ? print_json(one)
                            : print_text(title() + " is " + outcome + "\n");
  }

  std::string title() const {
    return "volume " + asked.name() + " of role " + asked.role();
  }

  tool_exit create() {
    auto bad = read_settings();
    bad = bad ? bad : send(SetExternalVolume::CREATE);
    auto made = bad ? bad : await_end_of("creating");
    if (!made)
      return report(made.error());
    if (!made->has_state() || made->state() == "deleting")
      return report(fail(errc::conflict, title() + " was destroyed meanwhile"));
    if (made->state() != "failed")
      return finish(*made, "ready");
    if (!send(SetExternalVolume::DESTROY))
      static_cast<void>(await_end_of("deleting"));
    return report(fail(errc::invalid_argument, "the driver refuses the volume: "
                                                 + printable(made->problem())));
  }

  tool_exit destroy() {
    auto old = look_up();
    if (!old)
      return report(old.error());
    auto forgets = flags.keeps_data || old->registered();
    if (!forgets && !old->id().empty())
      print_notice(
        call.tool,
        printable("This deletes " + title() + " ("
                  + human_mib(static_cast<double>(old->bytes() >> 20U))
                  + ", id " + old->id() + ") from the storage of "
                  + old->driver())
          + ". Only a backup brings the data back.\n");
    auto bad = forgets ? status{}
                       : check_confirmed(call.tool,
                                         "Destroy " + title() + ", for good?");
    bad = bad ? bad
              : send(forgets ? SetExternalVolume::FORGET
                             : SetExternalVolume::DESTROY);
    auto left = bad ? bad : await_end_of("deleting");
    if (!left)
      return report(left.error());
    old->set_state("removed");
    // Nothing else leads to the data now.
    return finish(*old,
                  forgets && !old->id().empty()
                    ? "forgotten; the storage keeps its data under the id "
                        + printable(old->id())
                    : "removed");
  }
};

tool_exit change_any_volume(const tool_settings& tool,
                            const sharing_settings& what,
                            const driver_flags& flags, bool creates) {
  if (!creates && flags.driver.empty() && what.agent.starts_with('/'))
    return report(fail(errc::invalid_config,
                       "for a shared volume, run `agora volume destroy AGENT "
                         + persistence_id_of(what.agent)
                         + "`; `agora volumes` shows its agent"));
  if (flags == driver_flags{} && !what.volume.empty()) {
    if (creates)
      return create_volume(tool, what);
    print_notice(tool,
                 volume_data_notice(tool, what.agent, what.role, what.volume));
    return destroy_volume(tool, what);
  }
  if (flags.driver.empty())
    return report(fail(errc::invalid_config,
                       what.volume.empty()
                         ? "ID is required; for an external volume, add the "
                           "--driver that `agora volumes` shows"
                         : "these flags need --driver"));
  if (!what.volume.empty() || what.shared || !what.disk.empty()
      || !what.from.empty() || !what.labels.empty()
      || what.path != sharing_settings{}.path)
    return report(fail(errc::invalid_config,
                       "--driver takes one name, and no --disk, "
                       "--from, --label, --path or --shared"));
  access_settings scope;
  scope.role = what.role;
  access_call call{tool, scope};
  auto role = role_of_secret(call);
  if (!role)
    return report(role.error());
  driver_command change{call, what, flags};
  change.asked.set_role(*role);
  change.asked.set_name(what.agent);
  change.asked.set_driver(flags.driver);
  return creates ? change.create() : change.destroy();
}

} // namespace

void add_driver_forms(command& create, command& destroy,
                      const tool_settings& tool, const sharing_settings& what) {
  auto flags = std::make_shared<driver_flags>();
  for (auto* cmd : {&create, &destroy}) {
    cmd->option("--driver", flags->driver,
                "the CSI driver of an external volume; give its name in place "
                "of AGENT and ID");
    cmd->option("--wait-timeout", flags->wait_timeout,
                "how long to wait for the driver");
    cmd->on_run([&tool, &what, flags, creates = cmd == &create] {
      return static_cast<int>(change_any_volume(tool, what, *flags, creates));
    });
  }
  create.option("--id", flags->id,
                "register the volume that the driver has under this id");
  create.choice("--access", flags->access,
                {"single-writer", "multi-writer", "read-only"},
                "how tasks share an external volume");
  create.option("--fs-type", flags->fs_type, "its file system, for the driver");
  create.repeated("--mount-flag", flags->mount_flags, "FLAG", "for the driver");
  create.repeated("--parameter", flags->parameters, "KEY=VALUE",
                  "for the driver; with --id, the volume's context");
  create.repeated("--secret", flags->secrets, "KEY=SECRET",
                  "give the driver a secret of the role");
  destroy.flag("--keep-data", flags->keeps_data,
               "forget an external volume, and leave it in the storage");
}

} // namespace agora
