// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/restore_route.hpp"

#include "actors/planning/volumes/move_requests.hpp"
#include "actors/planning/volumes/restore_planner.hpp"
#include "actors/web/api/cluster_api.hpp"
#include "actors/web/leader_routes.hpp"
#include "actors/web/planning_access.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/security/crypto.hpp"

#include "agora/volume/restores.pb.h"

namespace agora::web {

namespace {

result<volume::RestoreRequest> read_restore(const exchange& asked) {
  volume::RestoreRequest wish;
  if (!asked.target.path.empty())
    return fail(errc::not_found, "no route has this path");
  if (auto bad = from_json(asked.request.body, wish, {.refuse_unknown = true}))
    return bad;
  const auto& backup = wish.backup();
  if (!asked.target.query.empty())
    return fail(errc::invalid_argument, "this route takes no parameters");
  if (!wish.app().starts_with('/') || !is_token(wish.app(), "/._-", 1024)
      || !is_token(backup.instance(), "", 16) || backup.id().empty()
      || backup.form().empty())
    return fail(errc::invalid_argument,
                "give an app such as /shop/db, and a whole backup of its list");
  return wish;
}

std::string job_of(const volume::RestoreRequest& wish, const char* name) {
  return backup_jobs::id_of(wish.app(), name, wish.backup().instance());
}

result<restore_plan> load_restore_plan(const planning::cluster_access& site,
                                       const volume::RestoreRequest& wish) {
  auto job = site.apps.get("/agora/jobs" + job_of(wish, backup_jobs::backup));
  auto filler
    = job ? site.apps.get("/agora/jobs" + job_of(wish, backup_jobs::restore))
          : job;
  if (!filler && code_of(filler.error()) == errc::not_found)
    return fail(errc::not_found,
                text_of(filler.error())
                  + "; a restore needs the instance, the key `backup`, and "
                    "for a dump backup.restore");
  auto all = filler ? planning::list_volumes(site.ask) : filler.error();
  if (!all)
    return all.error();
  const auto& data = (*job)["backup"];
  auto own = volumes_of_instance(data, *all);
  if (data.is_null()
      || own.volumes_size() < std::ssize(data["volumes"].members()))
    return fail(errc::conflict, "the instance lacks volumes; `agora volume "
                                "restore` creates lost ones again");
  if (auto bad = check_loadable(wish.app(), data))
    return bad;
  return plan_restore({wish.app(), wish.app(), wish.backup()}, data, own);
}

result<cluster::Transfer> begin_restore(const planning::cluster_access& site,
                                        const volume::RestoreRequest& wish,
                                        const restore_plan& plan,
                                        const std::string& key) {
  // A repeat may plan other targets, so the master compares what follows the
  // key's line: a digest of what the client has asked for.
  auto ask = [&](session::ToolRequest request) {
    if (!key.empty() && !wish.dry_run())
      request.set_idempotency_key(
        key + "\n" + encode_hex(sha256_of("restore " + to_json(wish))));
    return site.ask(std::move(request));
  };
  auto change = planning::plan_transfer(site, plan.wanted, "");
  auto list = change ? planning::set_transfer(ask, *change, wish.dry_run())
                     : change.error();
  if (!list)
    return list.error();
  if (list->transfers().empty())
    return fail(errc::malformed_message, "the master has started no transfer");
  return list->transfers(0).transfer();
}

/// @returns the id of the run that reads the backup.
result<std::string> fill_restore(const planning::cluster_access& site,
                                 const volume::RestoreRequest& wish,
                                 json_object parameters,
                                 const std::string& key) {
  http_request start{"POST", "/agora/runs", {}, {}, {}};
  start.headers.emplace_back("Content-Type", "application/json");
  if (!key.empty())
    start.headers.emplace_back("Idempotency-Key", key);
  start.body = to_json(json_object{{"job", job_of(wish, backup_jobs::restore)},
                                   {"parameters", std::move(parameters)}});
  auto text = site.apps.send(start);
  auto run = text ? parse_json(*text) : text.error();
  if (!run)
    return run.error();
  return (*run)["id"].text();
}

} // namespace

answer serve_restore(master_reader& reader, const exchange& asked) {
  auto key = idempotency_key_of(asked);
  auto wish = key ? read_restore(asked) : key.error();
  if (!wish)
    return wish.error();
  auto site = access_for(reader, {is_authenticated(asked.who()),
                                  std::string{scope_of(asked.who())},
                                  wish->tenant(), wish->services()});
  auto plan = load_restore_plan(site, *wish);
  if (!plan)
    return plan.error();
  volume::RestoreStarted started;
  started.mutable_warnings()->Assign(plan->warnings.begin(),
                                     plan->warnings.end());
  if (!plan->wanted.volumes().empty()) {
    auto begun = begin_restore(site, *wish, *plan, *key);
    if (!begun)
      return begun.error();
    *started.mutable_transfer() = std::move(*begun);
  }
  if (wish->dry_run())
    return uncached_json(to_json_answer(started));
  auto run
    = fill_restore(site, *wish, plan->parameters_for(started.transfer()), *key);
  if (run) {
    started.set_run(*run);
    return uncached_json(to_json_answer(started));
  }
  // Without a task, the master would wait for one for ten minutes.
  if (started.has_transfer()) {
    volume::SetTransfer undo;
    undo.set_cancel(started.transfer().id());
    static_cast<void>(planning::set_transfer(site.ask, undo, false));
  }
  return run.error();
}

} // namespace agora::web
