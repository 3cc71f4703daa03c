// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/checks.hpp"
#include "actors/doctor/redaction.hpp"
#include "actors/doctor/survey.hpp"
#include "runtime/contract/release.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace agora::doctor {

namespace {

constexpr int64_t day_ns = 86'400'000'000'000;
constexpr int64_t today_ns = 1000 * day_ns;

void merge_text(google::protobuf::Message& into, const std::string& text) {
  google::protobuf::TextFormat::Parser parser;
  parser.AllowPartialMessage(true);
  ASSERT_TRUE(parser.MergeFromString(text, &into)) << text;
}

/// Three masters and three agents, with nothing to find.
class DoctorTest : public testing::Test {
protected:
  DoctorTest() {
    seen.mutable_reports()->set_clock_ns(today_ns);
    for (uint32_t i = 1; i <= 3; ++i) {
      auto name = std::to_string(i);
      auto& one = *seen.mutable_masters()->add_masters();
      merge_text(one, "connected: true match_index: 9 software: 'master 1.0'");
      one.set_number(i);
      one.set_address(name + ":7050");
      auto& worker = *seen.mutable_agents()->add_agents();
      merge_text(worker, "state: 'attached' software: 'agent 1.0' "
                         "total { name: 'cpus' scalar { value: 3 } } "
                         "used { name: 'cpus' scalar { value: 2 } }");
      worker.mutable_info()->mutable_id()->set_value(name);
      of_agent(name).set_clock_ns(today_ns);
      of_master(i).set_clock_ns(today_ns);
      of_master(i).mutable_backups()->set_interval_ns(day_ns);
      of_master(i).mutable_backups()->set_newest_ns(today_ns - 2 * day_ns);
    }
  }

  session::MasterEntry& member() {
    return *seen.mutable_masters()->mutable_masters(0);
  }

  session::AgentSummary& agent() {
    return *seen.mutable_agents()->mutable_agents(0);
  }

  NodeReport& of_master(uint32_t number = 1) {
    return (*seen.mutable_reports()->mutable_masters())[number];
  }

  NodeReport& of_agent(const std::string& id = "1") {
    return (*seen.mutable_reports()->mutable_agents())[id];
  }

  /// "CRITICAL quorum, WARNING lag".
  std::string found() const {
    auto all = diagnose(seen);
    rank_findings(all);
    std::string text;
    for (const auto& one : all.findings()) {
      EXPECT_THAT(check_names, testing::Contains(one.check()));
      EXPECT_NE(one.remedy(), "");
      text += (text.empty() ? "" : ", ")
              + Finding::Severity_Name(one.severity()) + " " + one.check();
    }
    return text;
  }

  /// The same with a change, which is then taken back.
  std::string with(google::protobuf::Message& part, const std::string& change) {
    auto before = seen;
    merge_text(part, change);
    auto text = found();
    seen = before;
    return text;
  }

  Snapshot seen;
};

TEST_F(DoctorTest, OnlyWorkingVotersCountForTheQuorum) {
  seen.set_awaited_index(9);
  EXPECT_EQ(found(), "");
  EXPECT_EQ(with(member(), "connected: false"),
            "CRITICAL quorum, WARNING quorum");
  EXPECT_EQ(with(member(), "match_index: 8"), "CRITICAL quorum, WARNING lag");
  EXPECT_EQ(with(member(), "divergence {}"),
            "CRITICAL quorum, CRITICAL divergence");
  EXPECT_EQ(with(member(), "learner: true"), "WARNING quorum");
  EXPECT_EQ(with(member(), "address: '2:7051'"), "WARNING spread");
}

TEST_F(DoctorTest, NamesWhatAnUpgradeHasLeft) {
  // The commit's time decides, not its name.
  const std::string newest = "1.0 (commit a, cluster version 18)";
  for (auto& one : *seen.mutable_masters()->mutable_masters())
    one.set_software(newest);
  for (auto& one : *seen.mutable_agents()->mutable_agents())
    one.set_software(newest);
  of_master().set_software(newest + " committed 5");
  agent().set_software("1.0 (commit b, cluster version 18)");
  member().set_software("1.0 (commit c, cluster version 17)");
  merge_text(seen, R"(reports { cluster_version: 17 } frameworks {
    frameworks { key: 'services:s' info { name: 's' } state: 'connected'
      schedulers { software: '1.0 (commit a, cluster version 18)' }
      schedulers { software: 'agora framework' host: 'x' } }
    frameworks { state: 'connected' schedulers { host: 'y' }
      lineage { path: 't' declaration { tenancy {} } } }
    frameworks { state: 'connected' schedulers { software: 'spark 0.1' } } })");
  auto all = diagnose(seen);
  std::vector<std::string> subjects;
  for (const auto& one : all.findings())
    subjects.push_back(one.subject());
  ASSERT_THAT(subjects,
              testing::ElementsAre("cluster", "master 1 (1:7050)", "agent 1 ()",
                                   "standby of framework s (x)",
                                   "scheduler of tenant t (y)"));
  EXPECT_THAT(all.findings(0).problem(),
              testing::HasSubstr("waits for master 1"));
}

TEST_F(DoctorTest, FindsWhatTheLeaderKnows) {
  EXPECT_EQ(with(agent(), "software: 'agent 0.9'"), "WARNING versions");
  EXPECT_EQ(with(agent(), "problem: 'full'"),
            "CRITICAL agent, WARNING capacity");
  EXPECT_EQ(with(agent(), "state: 'unreachable' maintenance: 'drained'"),
            "WARNING capacity");
  EXPECT_EQ(with(seen, "status { partition_wait_ns: 0 }"), "CRITICAL agent");
  EXPECT_EQ(with(seen, "status { restore_unconfirmed: true }"),
            "WARNING restore");
  EXPECT_EQ(with(seen, "status { zookeeper_problem: 'x' }"),
            "WARNING zookeeper");
  EXPECT_EQ(with(seen, "status { security { waiting: 1 } }"),
            "WARNING rotation");
  EXPECT_EQ(with(seen, "status { security { ca_expires_ns: 1 } }"),
            "CRITICAL certificate");
  EXPECT_EQ(with(of_master(), "history_problem: 'x'"), "WARNING history");
  seen.mutable_agents()->clear_agents();
  EXPECT_EQ(found(), "CRITICAL agent");
}

TEST_F(DoctorTest, AMissingAgentOfARefusedReleaseNeedsAnUpgrade) {
  EXPECT_EQ(with(agent(), "state: 'detached' software: 'agorad 0.1.0 (commit "
                          "97f74f700000, cluster version 16)'"),
            "WARNING capacity, WARNING versions");
  EXPECT_EQ(with(agent(), "state: 'detached' software: 'agorad "
                            + release_name(this_release) + ".0'"),
            "WARNING agent, WARNING capacity");
}

TEST_F(DoctorTest, PreemptibleTasksAreRoomAndReservationsAreNot) {
  merge_text(agent(), "used { name: 'cpus' scalar { value: 0.001 } }");
  EXPECT_EQ(found(), "WARNING capacity");
  for (auto& one : *seen.mutable_agents()->mutable_agents())
    merge_text(one,
               "total { name: 'cpus' scalar { value: 9 } reservations {} }");
  EXPECT_EQ(found(), "WARNING capacity");
  EXPECT_EQ(
    with(seen,
         "metrics { metrics { name: 'master/cpus_revocable_used' value: 1 } }"),
    "");
}

TEST_F(DoctorTest, FindsVolumesThatAreNearlyFullOrLackTheirData) {
  auto& volume = *seen.mutable_volumes()->add_volumes();
  merge_text(volume, R"(resource {
    name: 'disk' type: SCALAR scalar { value: 10 }
    reservations { type: DYNAMIC role: 'r' }
    disk { persistence { id: 'v' } volume { container_path: 'v' mode: RW } }
  })");
  EXPECT_EQ(with(volume, "used_bytes: 8388607"), "");
  EXPECT_EQ(with(volume, "used_bytes: 8388608"), "WARNING volume-size");
  EXPECT_EQ(with(volume, "awaits_data: true"), "CRITICAL volume-data");
}

TEST_F(DoctorTest, WarnsOfADiskOfAnySizeAt80Percent) {
  const auto* fifth = "disks { total_bytes: 100 free_bytes: 20 }";
  EXPECT_EQ(with(of_master(), fifth), "WARNING disk");
  EXPECT_EQ(with(of_agent(), fifth), "WARNING disk");
  EXPECT_EQ(with(of_agent(), "disks { total_bytes: 100 free_bytes: 21 }"), "");
  EXPECT_EQ(
    with(of_agent(),
         "disks { total_bytes: 9000000000000 free_bytes: 90000000000 }"),
    "WARNING disk");
  EXPECT_EQ(with(of_agent(), "disks { total_inodes: 100 free_inodes: 1 }"),
            "CRITICAL disk");
  EXPECT_EQ(with(of_master(), "disks { full_in_seconds: 7200 }"),
            "WARNING disk");
  EXPECT_EQ(with(of_master(), "disks { problem: 'hangs' }"), "UNCHECKED disk");
  EXPECT_EQ(with(of_agent(), "unusable_disks: '/mnt'"), "CRITICAL disk");
}

TEST_F(DoctorTest, AShortLivedCertificateIsFineUntilItsRenewalIsLate) {
  of_agent().set_certificate_until_ns(today_ns + day_ns);
  of_agent().set_certificate_since_ns(today_ns - day_ns);
  EXPECT_EQ(found(), "");
  of_agent().set_certificate_since_ns(today_ns - 3 * day_ns);
  EXPECT_EQ(found(), "WARNING certificate");
}

TEST_F(DoctorTest, FindsBackupsThatAreOldOrOff) {
  EXPECT_EQ(with(of_master(), "backups { newest_ns: 1 }"), "WARNING backup");
  of_master(2).clear_backups();
  of_master(3).clear_backups();
  EXPECT_EQ(found(), "");
  EXPECT_EQ(with(of_master(), "backups { shares_disk: true }"), "NOTE backup");
  EXPECT_EQ(with(of_master(), "backups { interval_ns: 0 }"), "WARNING backup");
}

TEST_F(DoctorTest, ASilentNodeIsUnchecked) {
  of_agent().Clear();
  of_master().Clear();
  EXPECT_EQ(found(), "UNCHECKED survey, UNCHECKED survey");
}

TEST_F(DoctorTest, AMasterLagsOnlyIfItDoesNotCatchUp) {
  for (uint64_t pace : {0, 1000}) {
    uint64_t reads = 0;
    auto ask =
      [&](
        const session::ToolRequest& request) -> result<session::ToolResponse> {
      if (!request.has_get_status() && !request.has_get_masters())
        return fail(errc::unreachable, "the leader is gone");
      session::ToolResponse answer;
      auto& list = *answer.mutable_masters();
      merge_text(list, "masters { connected: true learner: true }");
      list.set_commit_index(5000 + 1000 * ++reads);
      list.mutable_masters(0)->set_match_index(pace * reads);
      return answer;
    };
    seen = *survey{ask, {}}.take(false);
    EXPECT_EQ(found().starts_with("WARNING lag"), pace == 0);
    EXPECT_EQ(seen.diagnosis().findings_size(), 8);
  }
}

TEST(DoctorRanking, AFloodOfOneKindHidesNoOther) {
  Diagnosis all;
  for (int i = 0; i < 50; ++i)
    add_finding(all, Finding::WARNING, "disk", "a\033[2J", "", "");
  add_finding(all, Finding::CRITICAL, "disk", "b", "", "");
  rank_findings(all, 1);
  ASSERT_EQ(all.findings_size(), 3);
  EXPECT_EQ(all.findings(0).subject(), "b");
  EXPECT_EQ(all.findings(1).subject(), "a\\x1b[2J");
  EXPECT_EQ(all.findings(2).problem(), "49 more of this kind");
}

TEST_F(DoctorTest, RedactionKeepsNamesAndNoValues) {
  merge_text(seen, R"(
    agents { agents { ticket: 'hush' } }
    frameworks { frameworks { end_reason: 'hush' info { webui_url: 'hush' } } }
    tasks { tasks {
      task_id { value: 'web.1' }
      status { message: 'hush' data: 'hush' }
      info { labels { labels { key: 'hush' value: 'hush' } }
             command { value: 'hush' uris { value: 'hush' }
               environment { variables { name: 'A' value: 'hush' } } } } } })");
  redact(seen);
  EXPECT_THAT(seen.DebugString(), testing::Not(testing::HasSubstr("hush")));
  EXPECT_EQ(seen.tasks().tasks(0).task_id().value(), "web.1");
  EXPECT_TRUE(of_agent().has_clock_ns());
}

} // namespace

} // namespace agora::doctor
