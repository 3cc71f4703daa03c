// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/disks/disk_planner.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <random>

namespace agora {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;
using testing::Pair;

constexpr uint64_t mib = uint64_t{1} << 20;

/// An agent's containers and files, with a meter that reads them from maps.
struct disk_bench {
  struct container {
    std::shared_ptr<container_config> config
      = std::make_shared<container_config>();
    container_start what;
    container_phase phase = container_phase::running;
    bool is_isolated = true;
    std::set<std::filesystem::path> overfull;
  };

  /// Its sandbox is /ID.
  /// @param role Whose quota applies; empty if none does.
  container& add(const std::string& id, uint64_t disk,
                 const std::string& role = {}, const std::string& pod = {}) {
    auto& one = containers[id];
    one.what.container = container_id{id};
    one.what.sandbox = "/" + id;
    one.what.config = one.config;
    one.config->resources.disk = disk;
    one.config->group = pod;
    one.config->in_task_group = !pod.empty();
    if (!role.empty())
      one.config->confinement.set_disk_role(role);
    return one;
  }

  /// Of 10 MiB. @returns its directory.
  static std::filesystem::path
  add_volume(container& user, std::optional<disk_source> source = {}) {
    const persistent_volume volume{"v", scalar_amount::of_milli(10'000),
                                   "data"};
    user.what.volumes.emplace_back(std::vector<reservation>{{"r"}}, volume,
                                   std::move(source));
    auto volumes = limited_volumes("/w", user.what);
    return volumes.empty() ? "" : volumes.back().directory;
  }

  void add_ended(const std::string& id, const std::string& role,
                 uint64_t size) {
    auto& use = leftovers["/" + id];
    use.set_role(role);
    use.set_ended(id);
    use.set_bytes(size);
  }

  disk_users users() const {
    disk_users all{{}, as_of};
    for (const auto& [id, one] : containers)
      all.containers.emplace(
        container_id{id},
        disk_users::user{one.what, one.phase, one.is_isolated, one.overfull});
    return all;
  }

  disk_scan plan(const std::filesystem::path& disk = {}) const {
    return planner.plan_scan(users(), disk);
  }

  disk_scan measure(const std::filesystem::path& disk = {}) {
    auto scan = plan(disk);
    set_pressure(scan, pressure, pressure == disk_pressure::none ? 0 : mib);
    for (auto& one : scan.directories)
      one.used = bytes[one.directory];
    for (auto& [pod, size] : scan.shared_bytes)
      size = shared[pod];
    scan.leftovers = std::make_shared<leftover_map>(leftovers);
    scan.idle = idle;
    return scan;
  }

  /// The reasons, by container.
  std::map<std::string, std::string> judge(disk_scan& scan) {
    std::map<std::string, std::string> all;
    for (const auto& [id, reason] : planner.judge(users(), scan).kills)
      all.emplace(id.text(), reason);
    return all;
  }

  std::map<std::string, std::string> kills(const std::filesystem::path& disk
                                           = {}) {
    auto scan = measure(disk);
    return judge(scan);
  }

  /// The MiB of each use, by "ROLE NAME".
  std::map<std::string, uint64_t> reported() const {
    std::map<std::string, uint64_t> all;
    const auto report = planner.report();
    for (const auto& use : report.uses())
      all[use.role() + " " + use.container() + use.retained() + use.ended()]
        += use.bytes() / mib;
    return all;
  }

  disk_planner planner{"/w"};
  std::map<std::string, container> containers;
  std::optional<std::chrono::steady_clock::time_point> as_of{
    std::chrono::steady_clock::time_point{std::chrono::hours{1}}};
  std::map<std::filesystem::path, uint64_t> bytes;
  std::map<std::string, uint64_t> shared;
  leftover_map leftovers;
  std::vector<idle_place> idle;
  disk_pressure pressure = disk_pressure::none;
};

class DiskPlannerTest : public testing::Test, public disk_bench {};

TEST_F(DiskPlannerTest, KillsOnlyAboveTheLimit) {
  add("full", 2 * mib);
  add("over", 2 * mib);
  bytes = {{"/full", 2 * mib}, {"/over", 3 * mib}};
  EXPECT_THAT(kills(),
              ElementsAre(Pair(
                "over", "it exceeded its disk limit of 2 MiB, with 3 MiB")));
  EXPECT_THAT(reported(), IsEmpty());
}

TEST_F(DiskPlannerTest, LimitsOnlyIsolatedContainersAndTenantsDownloads) {
  add("plain", mib).is_isolated = false;
  add("ending", mib).phase = container_phase::cleaning;
  add("fetching", mib).phase = container_phase::fetching;
  add("quota", mib, "a").phase = container_phase::fetching;
  auto& tenants = add("tenants", mib);
  tenants.phase = container_phase::fetching;
  tenants.config->confinement.set_tenant("a");
  for (const auto& [id, one] : containers)
    bytes[one.what.sandbox] = 2 * mib;
  EXPECT_THAT(kills(), ElementsAre(Key("quota"), Key("tenants")));
}

TEST_F(DiskPlannerTest, ReportsASandboxWithoutDiskOnlyUnderAQuota) {
  add("free", 0);
  add("large", 0, "a");
  add("small", 0, "a");
  bytes = {{"/free", 9 * mib}, {"/large", mib}, {"/small", mib - 1}};
  EXPECT_THAT(kills(), IsEmpty());
  EXPECT_THAT(reported(), ElementsAre(Pair("a large", 1)));
}

TEST_F(DiskPlannerTest, CountsDeletedFilesOnlyUnderAQuota) {
  add("free", mib);
  add("fetching", mib, "a").phase = container_phase::fetching;
  add("running", mib, "a");
  auto scan = plan();
  EXPECT_THAT(scan.holders, ElementsAre(Key(container_id{"fetching"}),
                                        Key(container_id{"running"})));
  EXPECT_THAT(scan.watched, ElementsAre(Key(container_id{"running"})));
}

TEST_F(DiskPlannerTest, ScansAVolumeWithItsDiskAndAMountDiskNever) {
  auto volume = add_volume(add("path", mib), {{disk_source::kind::path, "/p"}});
  add_volume(add("mount", 0), {{disk_source::kind::mount, "/m"}});
  bytes[volume] = 11 * mib;
  pressure = disk_pressure::full;
  EXPECT_THAT(kills(), IsEmpty());
  EXPECT_EQ(plan(disk_link("/w", "/p")).directories.size(), 1U);
  EXPECT_THAT(
    kills(disk_link("/w", "/p")),
    ElementsAre(Pair(
      "path", testing::StartsWith(
                "its volume data exceeded its size of 10 MiB, with 11 MiB"))));
  EXPECT_THAT(plan(disk_link("/w", "/m")).directories, IsEmpty());
}

TEST_F(DiskPlannerTest, AVolumeIsLimitedOnlyByAQuotaOrAFullDisk) {
  bytes[add_volume(add("quota", 0, "a"))] = 11 * mib;
  add_volume(add("resident", 0));
  auto& named = add("named", 0).what;
  named.volumes = volumes_in(
    plan_named_volume("r", "/v", {}, scalar_amount::of_milli(10'000))
      .back()
      .create()
      .volumes());
  EXPECT_THAT(kills(), ElementsAre(Key("quota")));
  pressure = disk_pressure::full;
  EXPECT_THAT(kills(), ElementsAre(Key("quota"), Key("resident")));
  EXPECT_THAT(planner.plan_start(named), IsEmpty());
  pressure = disk_pressure::needs_purge;
  bytes[limited_volumes("/w", named).at(0).directory] = 12 * mib;
  containers.erase("resident");
  containers.erase("quota");
  EXPECT_THAT(kills(), ElementsAre(Key("named")));
  EXPECT_EQ(planner.plan_start(named).size(), 1U);
}

TEST_F(DiskPlannerTest, AFullDiskStopsOnlyWhatIsFurthestBeyondItsRequest) {
  bytes[add_volume(add("db", 0))] = 15 * mib;
  add("writer", 0);
  add("within", 90 * mib);
  add("tiny", 0);
  bytes.insert({{"/writer", 9 * mib}, {"/within", 80 * mib}, {"/tiny", mib}});
  EXPECT_THAT(kills(), IsEmpty());
  pressure = disk_pressure::full;
  EXPECT_THAT(kills(),
              ElementsAre(Pair("writer", testing::HasSubstr("uses 9 MiB"))));
  EXPECT_THAT(reported(), IsEmpty());
  // Nobody else pays for the files that it has left.
  containers.erase("writer");
  auto scan = measure();
  auto orders = planner.judge(users(), scan);
  EXPECT_THAT(orders.kills, IsEmpty());
  EXPECT_TRUE(orders.collects_sandboxes);
  bytes.erase("/writer");
  EXPECT_THAT(kills(), ElementsAre(Key("db")));
  containers.erase("db");
  EXPECT_THAT(kills(), IsEmpty());
}

TEST_F(DiskPlannerTest, ADiskThatNeedsAPurgeTakesNoNewWork) {
  const auto& web = add("web", 0).what;
  auto& check = add("check", 0).what;
  check.parent = web.container;
  auto& db = add("db", 0);
  auto volume = add_volume(db);
  pressure = disk_pressure::full;
  kills();
  EXPECT_FALSE(planner.lacks_room(web));
  EXPECT_THAT(planner.volumes_without_room(db.what), IsEmpty());
  pressure = disk_pressure::needs_purge;
  kills();
  EXPECT_TRUE(planner.lacks_room(web));
  EXPECT_FALSE(planner.lacks_room(check));
  EXPECT_FALSE(planner.lacks_room(db.what));
  EXPECT_THAT(planner.volumes_without_room(db.what), ElementsAre(volume));
}

TEST_F(DiskPlannerTest, SparesTheReaderOfAnOverfullVolumeButNotItsFetcher) {
  auto& reader = add("reader", mib, "a");
  auto volume = add_volume(reader);
  auto limited = limited_volumes("/w", reader.what).at(0);
  EXPECT_FALSE(is_overfull(limited, 20 * mib));
  EXPECT_TRUE(is_overfull(limited, bytes[volume] = 21 * mib));
  reader.overfull = {volume};
  EXPECT_THAT(kills(), IsEmpty());
  reader.phase = container_phase::fetching;
  EXPECT_THAT(kills(), ElementsAre(Key("reader")));
}

TEST_F(DiskPlannerTest, SharedFilesCountForEachContainerWithoutAQuota) {
  add("large", 5 * mib, "", "pod");
  add("small", 2 * mib, "", "pod");
  shared["pod"] = 3 * mib;
  EXPECT_THAT(kills(), ElementsAre(Key("small")));
}

TEST_F(DiskPlannerTest, SharedFilesCountOnceUnderAQuota) {
  add("large", 5 * mib, "a", "pod");
  add("small", 2 * mib, "a", "pod");
  shared["pod"] = 7 * mib;
  EXPECT_THAT(kills(), IsEmpty());
  shared["pod"] = 9 * mib;
  EXPECT_THAT(kills(), ElementsAre(Key("small")));
  add("unlimited", 0, "a", "pod");
  EXPECT_THAT(kills(), IsEmpty());
  EXPECT_THAT(reported(), ElementsAre(Pair("a unlimited", 2)));
}

TEST_F(DiskPlannerTest, KillsThePodThatOverfillsTheVolumeOfAnEndedContainer) {
  add("ended", mib, "a", "pod").phase = container_phase::ended;
  add("sibling", mib, "a", "pod");
  add("stranger", mib, "a", "other");
  EXPECT_THAT(plan().places.pods, ElementsAre("other", "pod"));
  idle = {{"place", "a", 0, "pod"}};
  EXPECT_THAT(kills(), ElementsAre(Key("sibling")));
}

TEST_F(DiskPlannerTest, IgnoresAContainerThatWasForgottenDuringTheScan) {
  add("limited", mib, "a");
  add("unlimited", 0, "a");
  bytes = {{"/limited", 2 * mib}, {"/unlimited", 2 * mib}};
  auto scan = measure();
  containers.clear();
  EXPECT_THAT(judge(scan), IsEmpty());
  EXPECT_THAT(reported(), IsEmpty());
}

TEST_F(DiskPlannerTest, NoPlaceIsIdleBeforeTheContainersAreRecovered) {
  EXPECT_EQ(plan().places.as_of, as_of);
  as_of.reset();
  EXPECT_EQ(plan().places.as_of, std::chrono::steady_clock::time_point::min());
}

TEST_F(DiskPlannerTest, SmallSandboxesAreReportedAndRemovedAsOne) {
  add_ended("large", "a", 3 * mib);
  add_ended("foreign", "b", mib / 2);
  for (int i = 0; i < 31; ++i)
    add_ended(std::to_string(i), "a", mib / 2);
  kills();
  EXPECT_THAT(reported(), ElementsAre(Pair("a large", 3)));
  idle = {{"place", "a", mib / 2}};
  kills();
  EXPECT_THAT(reported(), ElementsAre(Pair("a *", 16), Pair("a large", 3)));
  auto chosen = planner.report();
  chosen.mutable_uses()->DeleteSubrange(0, 1);
  auto orders = planner.reclaim(users(), chosen);
  EXPECT_EQ(orders.removals.size(), 31U);
  EXPECT_EQ(orders.truncations.size(), 1U);
}

TEST_F(DiskPlannerTest, ReportsTheLastScanOfEachDisk) {
  add_ended("old", "a", mib);
  kills();
  EXPECT_THAT(*plan().leftovers, ElementsAre(Key("/old")));
  leftovers.clear();
  idle = {{"place", "a", 2 * mib}};
  kills("/disk");
  EXPECT_THAT(reported(), ElementsAre(Pair("a /place", 2), Pair("a old", 1)));
  idle.clear();
  kills();
  EXPECT_THAT(reported(), ElementsAre(Pair("a /place", 2)));
}

TEST_F(DiskPlannerTest, AFullReportStillHasTheSmallestTenant) {
  for (int i = 0; i < disk_planner::report_limit; ++i)
    add_ended(std::to_string(i), "a", 2 * mib);
  add_ended("z", "b", mib);
  kills();
  EXPECT_EQ(planner.report().uses_size(), disk_planner::report_limit);
  EXPECT_TRUE(reported().contains("b z"));
}

TEST(DiskSharesTest, ATenantWithManyRolesCrowdsOutNoOther) {
  session::UnrequestedDisk report;
  for (const auto* role : {"o/b", "o/b", "o/b", "o/a/1", "o/a/2", "o/a/3"}) {
    auto& use = *report.add_uses();
    use.set_role(role);
    use.set_bytes(static_cast<uint64_t>(report.uses_size()));
  }
  trim_fairly(report, 4);
  std::string sizes;
  for (const auto& use : report.uses())
    sizes += std::to_string(use.bytes());
  EXPECT_EQ(sizes, "6352");
}

TEST_F(DiskPlannerTest, ReclaimsEachKindOfUseInItsOwnWay) {
  add("task", 0, "a");
  bytes["/task"] = 2 * mib;
  add_ended("ended", "a", mib);
  add_ended("retained", "a", mib);
  leftovers["/retained"].set_retained("1.v");
  idle = {{"place", "a", mib}};
  kills();
  auto chosen = planner.report();
  chosen.mutable_uses(0)->set_reason("no room");
  add("late", mib, "a");
  auto orders = planner.reclaim(users(), chosen);
  ASSERT_EQ(orders.kills.size(), 1U);
  EXPECT_EQ(orders.kills[0].container.text(), "task");
  EXPECT_EQ(orders.kills[0].reason,
            "it requests no disk and uses 2 MiB: no room");
  EXPECT_THAT(orders.removals, ElementsAre(Key("/ended"), Key("/retained")));
  ASSERT_EQ(orders.truncations.size(), 1U);
  EXPECT_THAT(orders.truncations[0].to_truncate, ElementsAre("place"));
  // It spares the places of a container that has started since the scan.
  EXPECT_EQ(orders.truncations[0].users.size(), 2U);
}

TEST_F(DiskPlannerTest, RemovesNothingForAnotherRoleOrAnOutdatedChoice) {
  add_ended("ended", "a", mib);
  idle = {{"place", "a", mib}};
  kills();
  auto spares_all = [&](const session::UnrequestedDisk& chosen) {
    auto orders = planner.reclaim(users(), chosen);
    return orders.removals.empty() && orders.truncations.empty();
  };
  const auto outdated = planner.report();
  EXPECT_FALSE(spares_all(outdated));
  auto foreign = outdated;
  for (auto& use : *foreign.mutable_uses())
    use.set_role("b");
  EXPECT_TRUE(spares_all(foreign));
  leftovers.clear();
  idle.clear();
  kills();
  EXPECT_TRUE(spares_all(outdated));
}

/// Each role has one pod, ended sandboxes and idle places.
void fill_randomly(disk_bench& agent, const std::string& role,
                   std::mt19937_64& random) {
  for (auto i = random() % 4; i < 4; ++i) {
    auto id = role + std::to_string(i);
    agent.add(id, random() % 4 * 4 * mib, role, role);
    agent.bytes["/" + id] = random() % (6 * mib);
  }
  agent.shared[role] = random() % (16 * mib);
  for (auto i = random() % 80; i > 0; --i)
    agent.add_ended(role + "-" + std::to_string(i), role,
                    random() % (mib + mib / 8));
  for (auto i = random() % 3; i > 0; --i)
    agent.idle.push_back(
      {role + std::to_string(i), role, random() % (2 * mib)});
}

/// Every byte of a pod counts once, and a pod that fits its requests lives.
void check_pod(disk_bench& agent, const std::string& role) {
  auto scan = agent.measure();
  auto killed = agent.judge(scan);
  uint64_t counted = 0;
  uint64_t requested = 0;
  auto stored = agent.shared[role];
  auto has_unlimited = false;
  auto has_own_excess = false;
  auto has_kill = false;
  for (const auto& one : scan.directories) {
    if (one.config->group != role)
      continue;
    auto own = agent.bytes[one.directory];
    counted += one.used;
    stored += own;
    requested += one.limit;
    has_unlimited |= one.limit == 0;
    has_own_excess |= one.limit > 0 && own > one.limit;
    has_kill |= killed.contains(one.container.text());
  }
  EXPECT_EQ(counted, stored);
  EXPECT_EQ(has_kill, has_own_excess || (!has_unlimited && stored > requested));
}

/// Reclaiming all that a role has reported frees just those bytes, and leaves
/// the role less than the documented allowance.
void check_reclaim(disk_bench& agent, const std::string& role) {
  session::UnrequestedDisk chosen;
  uint64_t reported = 0;
  const auto report = agent.planner.report();
  for (const auto& use : report.uses())
    if (use.role() == role && !use.has_container()) {
      *chosen.add_uses() = use;
      reported += use.bytes();
    }
  auto orders = agent.planner.reclaim(agent.users(), chosen);
  uint64_t freed = 0;
  uint64_t left = 0;
  auto count = [&](const std::string& owner, uint64_t size, bool is_freed) {
    EXPECT_TRUE(!is_freed || owner == role);
    if (owner == role)
      (is_freed ? freed : left) += size;
  };
  for (const auto& [path, use] : agent.leftovers)
    count(use.role(), use.bytes(), orders.removals.contains(path));
  for (const auto& place : agent.idle)
    count(place.role, place.bytes,
          !orders.truncations.empty()
            && orders.truncations[0].to_truncate.contains(place.name));
  EXPECT_EQ(freed, reported);
  EXPECT_LT(left, 16 * mib);
}

TEST(DiskPlannerProperty, EachByteCountsOnceAndOnlyReportedBytesAreFreed) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no test sets a variable.
  const auto* given = std::getenv("AGORA_TEST_SEED");
  const uint64_t first
    = given != nullptr ? std::strtoull(given, nullptr, 10) : 1;
  const uint64_t count = given != nullptr ? 1 : 100;
  for (auto seed = first; seed < first + count && !HasFailure(); ++seed) {
    SCOPED_TRACE("AGORA_TEST_SEED=" + std::to_string(seed));
    std::mt19937_64 random{seed};
    disk_bench agent;
    for (const auto* role : {"a", "b"})
      fill_randomly(agent, role, random);
    for (const auto* role : {"a", "b"}) {
      check_pod(agent, role);
      check_reclaim(agent, role);
    }
  }
}

} // namespace
} // namespace agora
