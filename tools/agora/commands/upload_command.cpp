// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/upload_command.hpp"

#include "runtime/base/utf8.hpp"
#include "tools/agora/commands/secret_commands.hpp"

#include "agora/doctor/reports.pb.h"

#include <thread>

namespace agora {

namespace {

using upload_report = doctor::NodeReport::Uploads;

/// Only the leader's report counts. That of a former one may be outdated.
result<upload_report> read_uploads(cluster_client& cluster) {
  // No agent's id follows this, so none is asked for its report.
  doctor::Query query;
  query.set_after("~");
  session::ToolRequest request;
  request.set_get_node_reports(query.SerializeAsString());
  auto reports = cluster.ask(request);
  auto leader = cluster.answered_by();
  request.mutable_get_masters();
  auto members = reports ? cluster.ask(request) : reports;
  if (!members)
    return members.error();
  if (leader != cluster.answered_by())
    return fail(errc::not_leader, "the leader has changed; repeat the command");
  doctor::Reports all;
  all.ParseFromString(reports->node_reports());
  return (*all.mutable_masters())[members->masters().answered_by()]
    .backups()
    .uploads();
}

result<upload_report> await_upload(cluster_client& cluster,
                                   const std::string& name) {
  using namespace std::chrono_literals;
  // The leader gives up earlier.
  auto deadline = std::chrono::steady_clock::now() + 25min;
  auto sent = read_uploads(cluster);
  for (; sent && sent->is_pending(); sent = read_uploads(cluster)) {
    if (std::chrono::steady_clock::now() > deadline)
      return fail(errc::timeout,
                  "the backup has not ended; see `agora doctor`");
    std::this_thread::sleep_for(200ms);
  }
  if (sent && sent->repository() != name)
    return fail(errc::conflict, "another command has changed the repository");
  if (sent && !sent->problem().empty())
    return fail(errc::io_failed,
                "the backup to " + name
                  + " has failed, and the leader will try again: "
                  + sent->problem());
  return sent;
}

} // namespace

tool_exit run_backup_command(const tool_settings& settings,
                             const backup_query& what) {
  auto for_file = !what.file.empty() || what.force || what.from != 0;
  auto for_repository = !what.to.empty() || !what.role.empty();
  if (int{for_file} + int{for_repository} + int{what.is_local_only} != 1
      || (what.file.empty() && what.to.empty() && !what.is_local_only))
    return report(fail(errc::invalid_config,
                       "give one of FILE [--force] [--from N], --to REPOSITORY "
                       "[--role ROLE], and --local-only"));
  if (for_file)
    return back_up(settings, what);
  access_settings with;
  with.role = what.role;
  access_call call{settings, with};
  session::ToolRequest request;
  auto& target = *request.mutable_set_backup_target();
  if (what.is_local_only)
    return call.change(
      request, "the cluster's backups go to no repository; those in one stay");
  auto role = role_of_secret(call);
  if (!role)
    return report(role.error());
  target.set_role(*role);
  target.set_name(what.to);
  auto stored = call.cluster.ask(request);
  auto sent = stored ? await_upload(call.cluster, what.to) : stored.error();
  if (!sent)
    return report(sent.error());
  if (settings.json())
    return print_json(*sent);
  return print_text(
    printable("backup " + sent->newest_id() + " is in " + what.to)
    + ", and scheduled ones go there too\nA restore needs the "
      "repository's password and cluster.key: keep both outside of this "
      "site.\n");
}

} // namespace agora
