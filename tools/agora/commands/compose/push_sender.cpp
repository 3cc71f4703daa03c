// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/push_sender.hpp"

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "actors/projects/planner/release_client.hpp"
#include "runtime/base/utf8.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/compose/pushed_commit.hpp"
#include "tools/agora/commands/compose/upload_confinement.hpp"

#include <sys/stat.h>

#include <cstdio>

namespace agora::compose {

namespace {

/// A project as the target of a push.
struct push_target {
  scheduler_api scheduler;
  std::string name;
  const planning::GitPush& push;
  release_client releases{scheduler, group_of(name)};

  /// Admits the production branch, and any branch for a new project.
  status check_branch(const std::string& production,
                      const json_array& released) const {
    if (push.commit().empty())
      return fail(errc::conflict,
                  "branches cannot be deleted here; `agora project "
                  "remove` removes a project");
    if (push.branch() == production)
      return {};
    auto remedy = "`agora project branch " + name + " BRANCH` names ";
    if (!production.empty())
      return fail(errc::conflict, name + " releases only the branch "
                                    + quoted_excerpt(production) + "; " + remedy
                                    + "another");
    auto apps = scheduler.get("/agora/health" + group_of(name));
    if (!apps && code_of(apps.error()) != errc::not_found)
      return apps.error();
    // Otherwise any branch that is pushed first would replace production.
    if (!released.empty() || (apps && !(*apps)["services"].items().empty()))
      return fail(errc::conflict,
                  name + " exists, and has no production branch yet; " + remedy
                    + "one");
    return {};
  }

  /// Makes the pushed branch the production branch, unless no release results:
  /// a mistaken push must not choose it.
  status release_first(const std::function<status()>& release) {
    if (auto failed = releases.set_branch(push.branch()))
      return failed;
    std::fprintf(stderr, "%s is the production branch of %s\n",
                 printable(push.branch()).c_str(), name.c_str());
    auto failed = release();
    if (!failed)
      return {};
    auto all = releases.list();
    auto stuck = !all                                 ? all.error()
                 : (*all)["releases"].items().empty() ? releases.set_branch("")
                                                      : status{};
    return stuck ? fail(code_of(failed),
                        text_of(failed) + "; it stays the production branch: "
                          + text_of(stuck))
                 : failed;
  }
};

} // namespace

status send_push(const tool_settings& tool, const app_settings& app,
                 project_flags flags, const planning::GitPush& push) {
  std::vector<std::filesystem::path> writable{flags.upload, "/dev/null"};
  if (push.has_cache())
    writable.emplace_back(push.cache());
  if (auto bad = confine_with_programs(writable))
    return bad;
  // The modes of the files go into images.
  ::umask(S_IWGRP | S_IWOTH);
  push_target project{api_of(services_client{tool, app.services}),
                      flags.project.project_name, push};
  auto stored = project.releases.variables();
  if (!stored)
    return stored.error();
  const auto& production = (*stored)["branch"].text();
  if (!push.has_branch())
    return write_output(production + "\n");
  auto all = project.releases.list();
  if (!all)
    return all.error();
  const auto& released = (*all)["releases"].items();
  auto refused = project.check_branch(production, released);
  auto commit = refused ? refused : check_out(push, flags.upload);
  if (!commit)
    return commit.error();
  flags.release.commit = commit->id;
  if (flags.release.message.empty())
    flags.release.message = commit->subject;
  if (!push.is_forced())
    flags.release.history = commit->history;
  auto release = [&] {
    return bring_up(tool, app, flags);
  };
  return production.empty() ? project.release_first(release) : release();
}

} // namespace agora::compose
