// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/checks.hpp"

#include <spdlog/fmt/fmt.h>

#include <map>

namespace agora::doctor {

namespace {

/// @returns whether the master stores what the leader sends it.
bool examine_member(const Snapshot& seen, const session::MasterEntry& one,
                    Diagnosis& out) {
  if (one.has_divergence()) {
    add_finding(out, Finding::CRITICAL, "divergence", subject_of(one),
                fmt::format("its log contradicts the leader's at entry {}",
                            one.divergence().index()),
                "Keep its data directory: it may have the only copy of "
                "committed writes. `agora masters` says how to go on.");
    return false;
  }
  if (!one.connected()) {
    add_finding(
      out, Finding::WARNING, "quorum", subject_of(one),
      fmt::format("has no connection to master {}",
                  seen.masters().answered_by()),
      fmt::format("Start it, or repair its network. If its disk is lost, run "
                  "`agora masters remove {}` and add a new master.",
                  one.number()));
    return false;
  }
  if (one.has_match_index() && one.match_index() < seen.awaited_index()) {
    add_finding(out, Finding::WARNING, "lag", subject_of(one),
                fmt::format("has stored the log up to entry {} of {}",
                            one.match_index(), seen.masters().commit_index()),
                "Watch `agora log status`. If it does not catch up, check its "
                "disk and its network.");
    return false;
  }
  return true;
}

void examine_quorum(const Snapshot& seen, Diagnosis& out) {
  int voters = 0;
  int working = 0;
  std::map<std::string, int> by_host;
  for (const auto& one : seen.masters().masters()) {
    auto works = examine_member(seen, one, out);
    if (one.learner())
      continue;
    ++voters;
    working += works ? 1 : 0;
    by_host[one.address().substr(0, one.address().rfind(':'))] += works ? 1 : 0;
  }
  auto quorum = voters / 2 + 1;
  if (working < voters && working <= quorum)
    return add_finding(
      out, Finding::CRITICAL, "quorum", "masters",
      fmt::format(
        "{} of {} are working, and a quorum is {}{}", working, voters, quorum,
        working == quorum ? ": one more failure stops all scheduling" : ""),
      "Bring the others back before you restart any master.");
  if (working == quorum)
    return add_finding(
      out, Finding::WARNING, "quorum", "masters",
      fmt::format(
        "the cluster has only {}, so one failure stops all scheduling", voters),
      "Run three masters on three machines; see `agorad join --server` or "
      "`agora masters add`.");
  for (const auto& [host, count] : by_host)
    if (working - count < quorum)
      add_finding(
        out, Finding::WARNING, "spread", "masters",
        fmt::format("{} of {} run on {}, so its failure stops all scheduling",
                    count, voters, host),
        "Move them apart with `agora masters add` and `agora masters remove`.");
}

} // namespace

std::string subject_of(const session::MasterEntry& master) {
  return fmt::format("master {} ({})", master.number(), master.address());
}

void examine_masters(const Snapshot& seen, Diagnosis& out) {
  if (seen.is_old()) {
    add_finding(
      out, Finding::CRITICAL, "leader", "masters",
      "no leader answers: tasks keep running, but none is started or replaced",
      "Check --master, and start a majority of the masters. If their disks are "
      "lost, see `agorad restore`.");
    add_finding(out, Finding::UNCHECKED, "survey",
                "agents, frameworks and apps",
                "only a leader knows their state",
                "Run `agora doctor` again once there is one.");
  }
  examine_quorum(seen, out);
  const auto& cluster = seen.status();
  if (cluster.restore_unconfirmed() || cluster.orphans() > 0)
    add_finding(out, Finding::WARNING, "restore", "cluster",
                cluster.restore_unconfirmed()
                  ? "the restore from a backup is not confirmed, so some apps "
                    "cannot launch"
                  : "some tasks are newer than the restored backup",
                "See `agora orphans`, and run `agora orphans confirm` once all "
                "agents are back.");
  if (!cluster.zookeeper_problem().empty())
    add_finding(out, Finding::WARNING, "zookeeper", "masters",
                "the leader is not published: " + cluster.zookeeper_problem(),
                "Check ZooKeeper, and the masters' --zookeeper.");
}

} // namespace agora::doctor
