// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master/kept_images.hpp"

#include "actors/backups/backup_actor.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/web/images/image_routes.hpp"
#include "actors/web/images/image_upkeep.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/workers/await_answer.hpp"

namespace agora {

namespace {

constexpr std::chrono::seconds own_log_timeout{20};

/// It reads all of the state, as a backup does. So it finds every definition,
/// version, release and task, also of a scheduler that is down.
result<std::set<std::string>>
digests_in_state(const mesos::master_handles& node,
                 const std::stop_token& stop) {
  auto own = await_answer<session::LogStatus>(node.log, own_log_timeout,
                                              session::GetLogStatus{});
  if (auto bad = own ? backup::check_current(*own) : own.error())
    return bad;
  std::set<std::string> names;
  session::ReadBackup wanted;
  while (!stop.stop_requested()) {
    wanted.set_number(wanted.number() + 1);
    auto part
      = await_answer<session::BackupPart>(node.log, own_log_timeout, wanted);
    if (!part)
      return part.error();
    wanted.set_backup(part->backup());
    for (const auto& record : part->records())
      images::find_digests(record.value(), names);
    if (part->complete())
      return names;
  }
  return fail(errc::shutting_down, "the master is shutting down");
}

std::string image_ticket_of_master(const cluster_authority& authority) {
  session::Principal own;
  own.set_level(session::Principal::MASTER);
  own.set_id("image-copy");
  session::CheckToken request;
  request.set_ticket_role(image_ticket_role);
  auto issued = authority.check(own, request, std::chrono::system_clock::now());
  return issued ? issued->token() : "";
}

} // namespace

void add_kept_images_options(command& cmd, kept_images_flags& flags) {
  cmd.option("--image-store-size", flags.space,
             "room for the images that one tenant, or the root, has built");
  cmd.option("--unused-image-lifetime", flags.lifetime,
             "a built image that nothing has named for this long is removed; "
             "at least 1s");
}

owned_actor keep_images(const kept_images_flags& flags,
                        const std::filesystem::path& work_dir,
                        const std::shared_ptr<cluster_authority>& authority,
                        mesos::router& routes, mesos::master_handles& node) {
  web::keeper_seams seams{[authority] {
                            return authority
                                     ? image_ticket_of_master(*authority)
                                     : "";
                          },
                          std::bind_front(digests_in_state, node)};
  auto keeper = std::make_shared<web::image_keeper>(
    node, work_dir / kept_images_name,
    images::store_settings{flags.space.bytes, flags.lifetime},
    std::move(seams));
  web::add_image_routes(routes, node, keeper);
  return web::spawn_image_upkeep(*node.system, keeper);
}

} // namespace agora
