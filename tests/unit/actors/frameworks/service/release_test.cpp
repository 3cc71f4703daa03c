// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "runtime/contract/sent_files.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "tests/unit/actors/frameworks/service/resident_fixture.hpp"

namespace agora::service {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Releases the project "shop", and plays its job scheduler.
class ProjectReleaseTest : public ResidentTest {
protected:
  static std::string app(const std::string& name, const std::string& command,
                         const std::string& more = {},
                         const std::string& labels = {}) {
    return "{'kind':'app','id':'/shop/" + name + "','fields':{" + more
           + "'cmd':'" + command + "','labels':{" + labels
           + "'compose.project':'shop'}}}";
  }

  static std::string job(const std::string& name) {
    return "{'id':'/shop/" + name + "','fields':{'cmd':'x','once':true}}";
  }

  answer try_release(const std::vector<std::string>& objects,
                     const std::string& more = {}) {
    auto all = get("/agora/projects/shop/releases")["releases"].items();
    return request("POST", "/agora/site?force=true",
                   "{'tenant':'','objects':[" + join_words(objects, ",")
                     + "],'release':{" + more + "'project':'shop','after':"
                     + (all.empty() ? "0" : to_json(all[0]["number"])) + "}}");
  }

  void release(const std::vector<std::string>& objects,
               const std::string& more = {}) {
    auto got = try_release(objects, more);
    EXPECT_EQ(got.status, 200) << got.raw.body;
  }

  /// Until the scheduler asks nothing more. One-time jobs never finish.
  void play_jobs() {
    for (auto calls = machine->take_companion_calls(); !calls.empty();
         calls = machine->take_companion_calls()) {
      for (const auto& call : calls)
        call.done({call.request.target.starts_with("/agora/job-site")
                     ? change_jobs(*parse_json(call.request.body))
                     : 200,
                   {},
                   "{}"});
      pass(0);
    }
  }

  int change_jobs(const json_value& body) {
    for (const auto& object : body["objects"].items())
      if (!object["delete"].is_true())
        jobs.insert(object["id"].text());
      else if (is_migrating)
        return 409;
      else
        jobs.erase(object["id"].text());
    return 200;
  }

  void finish() {
    for (int i = 0; i < 3; ++i) {
      play_jobs();
      converge();
      pass(1000);
    }
  }

  answer cancel(const std::string& query = {},
                const http_fields& headers = {}) {
    return request("POST", "/agora/projects/shop/cancel" + query, {}, headers);
  }

  /// Only for refusals: a change would be audited, and the node has no guard.
  http_response cancel_as(const std::string& project) {
    auto who = std::make_shared<session::Principal>();
    who->set_name("ci");
    who->set_level(session::Principal::OPERATOR);
    who->set_project(project);
    return send({"POST", "/agora/projects/shop/cancel", {}, {}, "peer", who})
      ->response;
  }

  /// Oldest first.
  std::vector<std::string> states() {
    std::vector<std::string> all;
    const auto list = get("/agora/projects/shop/releases");
    for (const auto& entry : list["releases"].items())
      all.insert(all.begin(), entry["state"].text());
    return all;
  }

  /// What a project's token may deploy.
  const std::string confined = with_image + ",";
  std::set<std::string> jobs;
  bool is_migrating = false;
};

TEST_F(ProjectReleaseTest, CancellingReturnsToTheLastSuccess) {
  release({app("web", "1")});
  finish();
  release({app("web", "2"), app("new", "2")}, "'jobs':[" + job("m") + "],");
  finish();
  EXPECT_EQ(count_by(command_of), (counts{{"2", 2}}));
  auto cancelled = cancel().body;
  EXPECT_EQ(cancelled["failure"].text(), "it was cancelled");
  EXPECT_TRUE(cancelled["cancelled"].is_true());
  EXPECT_EQ(cancelled["rolledBackBy"].number(), 3);
  fail_over();
  // The master's answers to the reconciliation.
  for (const auto& entry : tasks)
    report_health(entry.first, true);
  finish();
  EXPECT_THAT(states(), ElementsAre("SUCCEEDED", "FAILED", "SUCCEEDED"));
  EXPECT_EQ(count_by(command_of), (counts{{"1", 1}}));
  EXPECT_THAT(jobs, IsEmpty());
}

TEST_F(ProjectReleaseTest, OnlyTheNamedRunningReleaseIsCancelledAndOnlyOnce) {
  EXPECT_EQ(cancel().status, 409);
  release({app("web", "1")});
  finish();
  EXPECT_EQ(cancel().status, 409);
  release({app("web", "2")}, "'jobs':[" + job("m") + "],");
  finish();
  for (const auto* query : {"?number=1", "?number=3", "?number=x"})
    EXPECT_EQ(cancel(query).status, 409) << query;
  EXPECT_EQ(cancel_as("/blog").status, 403);
  EXPECT_EQ(cancel("?dryRun=true").body["state"].text(), "RUNNING");
  const http_fields key{{"Idempotency-Key", "k"}};
  auto first = cancel({}, key);
  EXPECT_EQ(first.body["number"].number(), 2);
  EXPECT_THAT(cancel().raw.body, HasSubstr("is a rollback"));
  release({app("web", "4")});
  fail_over();
  EXPECT_EQ(cancel({}, key).raw.body, first.raw.body);
  EXPECT_EQ(states().back(), "RUNNING");
  EXPECT_EQ(cancel("?number=4").status, 200);
}

TEST_F(ProjectReleaseTest, CancellingAFirstReleaseRemovesWhatItHasAdded) {
  put("/shop/other", "'cmd':'other'");
  const std::vector<std::string> objects{
    app("web", "1"),
    "{'kind':'rule','id':'/shop/web','fields':{'acl':'path_beg /shop'}}"};
  // The repeat takes the place of the first.
  for (int i = 0; i < 2; ++i)
    release(objects, "'jobs':[" + job("m") + "],");
  finish();
  EXPECT_EQ(count_by(command_of), (counts{{"1", 1}, {"other", 1}}));
  is_migrating = true;
  EXPECT_TRUE(cancel().body["rolledBackBy"].is_null());
  finish();
  EXPECT_EQ(count_by(command_of), (counts{{"other", 1}}));
  EXPECT_FALSE(stored.contains("rule/shop/web"));
  EXPECT_THAT(jobs, ElementsAre("/shop/m"));
  fail_over();
  is_migrating = false;
  finish();
  EXPECT_THAT(jobs, IsEmpty());
  EXPECT_THAT(states(), ElementsAre("FAILED"));
  EXPECT_TRUE(get("/agora/projects/shop/releases/1")["waitsFor"].is_null());
}

TEST_F(ProjectReleaseTest, CancellingKeepsWhatAnEarlierFailureHasLeftServing) {
  release({app("web", "1"), app("huge", "1", "'cpus':99,")},
          "'jobs':[" + job("m") + "],");
  finish();
  release({app("web", "2"), app("new", "2")},
          "'presentJobs':[" + job("m") + "],'jobs':[" + job("m") + "],");
  EXPECT_EQ(cancel().status, 200);
  finish();
  EXPECT_EQ(count_by(command_of), (counts{{"1", 1}}));
  EXPECT_THAT(jobs, ElementsAre("/shop/m"));
}

TEST_F(ProjectReleaseTest, APlanFromBeforeACancellationIsRefused) {
  release({app("web", "1")});
  pass(10'000);
  EXPECT_EQ(cancel().status, 200);
  finish();
  EXPECT_EQ(try_release({app("new", "2")}, "'ageSeconds':5,").status, 409);
  EXPECT_EQ(try_release({app("new", "2")}).status, 200);
}

TEST_F(ProjectReleaseTest, CancellingDestroysNoData) {
  release({app("db", "1",
               "'container':{'volumes':[{'containerPath':'data','mode':'RW',"
               "'persistent':{'size':10}}]},")});
  EXPECT_EQ(offer_agent(), "RESERVE CREATE LAUNCH");
  EXPECT_EQ(cancel().status, 200);
  for (int i = 0; i < 2; ++i, pass(60'000))
    EXPECT_EQ(offer_agent(), "");
  EXPECT_THAT(tasks, IsEmpty());
  EXPECT_EQ(to_json(get("/v2/apps/shop/db")["app"]["instances"]), "0");
}

TEST_F(ProjectReleaseTest, ATokenCancelsNothingThatItCouldNotRollBack) {
  release({app("web", "1", confined + "'dependencies':['/other'],")});
  finish();
  release({app("web", "2", confined)});
  EXPECT_THAT(cancel_as("/shop").body, HasSubstr("a dependency on /other"));
  EXPECT_EQ(states().back(), "RUNNING");
}

TEST_F(ProjectReleaseTest, ARollbackWithdrawsAnUploadThatNoReleaseHas) {
  auto release_bound
    = [&](const std::string& version, const std::string& more) {
        release(
          {app("web", version,
               "'instances':0,'dockerRules':{},'container':{'docker':{'image':"
               "'web'},'volumes':[{'shared':'/shop/conf','containerPath':'/"
               "conf','copy':'files'}]},",
               "'compose.sent/shop/conf':'10',")},
          more);
        finish();
      };
  auto announce = [&](const std::string& volume, const std::string& stamp) {
    return request("POST", "/agora/projects/shop/sent-files",
                   "{'volume':'" + volume + "','stamp':'" + stamp + "'}")
      .status;
  };
  release_bound("1", "");
  EXPECT_EQ(announce("/blog/conf", "20"), 400);
  EXPECT_EQ(announce("/shop/conf", "20 30"), 400);
  EXPECT_EQ(announce("/shop/conf", "20"), 200);
  EXPECT_EQ(announce("/shop/conf", "30"), 200);
  release_bound("2", "'reusesSource':true,");
  fail_over();
  EXPECT_EQ(request("POST", "/agora/projects/shop/rollback").status, 200);
  EXPECT_EQ(
    get("/v2/apps/shop/web")["app"]["labels"]["compose.withdrawn/shop/conf"]
      .text(),
    "20 30");
}

TEST_F(ProjectReleaseTest, ARollbackFailsIfAnAgentKeepsTheLaterFiles) {
  offered_role = default_volume_role;
  *agents[0].more.Add() = plan_named_volume(offered_role, "/shop/conf", {},
                                            scalar_amount::of_milli(1000))
                            .back()
                            .create()
                            .volumes(0);
  take_away(agents[0], sent_files::feature);
  auto settle = [&] {
    for (int i = 0; i < 10; ++i) {
      finish();
      for (const auto& call : std::exchange(all_calls, {}))
        if (call.has_pull_image()) {
          v1::scheduler::Event event;
          auto& pulled = *event.mutable_image_pull();
          *pulled.mutable_task_id() = call.pull_image().task_id();
          pulled.set_request(call.pull_image().request());
          pulled.set_state(v1::ImagePull::PULLED);
          handle(event);
        }
    }
  };
  auto release_bound = [&](const std::string& version) {
    release({app("web", version,
                 "'dockerRules':{},'container':{'docker':{'image':'web'},'"
                 "volumes':[{'shared':'/shop/conf','containerPath':'/conf','"
                 "copy':'files'}]},",
                 "'compose.sent/shop/conf':'" + version + "',")});
    settle();
  };
  release_bound("1");
  release_bound("2");
  EXPECT_EQ(request("POST", "/agora/projects/shop/rollback").status, 200);
  settle();
  EXPECT_THAT(states(), ElementsAre("SUCCEEDED", "SUCCEEDED", "FAILED"));
  EXPECT_THAT(get("/agora/projects/shop/releases/3")["failure"].text(),
              HasSubstr("agent on " + agents[0].host));
  EXPECT_THAT(count_by(command_of), ElementsAre(testing::Pair("1", 1)));

  agents[0].features.clear_missing();
  EXPECT_EQ(request("POST", "/v2/apps/shop/web/restart").status, 200);
  settle();
  EXPECT_EQ(request("POST", "/agora/projects/shop/rollback?to=1").status, 200);
  settle();
  EXPECT_EQ(states().back(), "SUCCEEDED");
}

TEST(ReleaseTableTest, ALargeProjectExpiresItsOwnReleasesFirst) {
  kit::commit_queue commits;
  commits.budget().set_memory(1);
  release_table table{commits};
  auto save = [&](const std::string& group, uint32_t number, size_t bytes) {
    ReleaseRecord record;
    record.set_group(group);
    record.set_number(number);
    record.set_state(ReleaseRecord::SUCCEEDED);
    record.set_source(std::string(bytes, 'x'));
    table.save(std::move(record));
  };
  for (uint32_t number = 1; number <= 3; ++number)
    save("/blog", number, 10);
  for (uint32_t number = 1; number <= 9; ++number)
    save("/shop", number, size_t{4} << 20);
  EXPECT_EQ(table.of("/blog").size(), 3U);
  EXPECT_EQ(table.of("/shop").begin()->first, 3U);
}

TEST_F(ProjectReleaseTest, ASchedulerWithLittleMemoryNamesItsLowerLimit) {
  machine->commits().budget().set_memory(size_t{96} << 20);
  auto release_of = [&](int count) {
    std::vector<std::string> apps;
    apps.reserve(count);
    for (int i = 0; i < count; ++i)
      apps.push_back(app("a" + std::to_string(i), std::string(50'000, 'x')));
    return try_release(apps);
  };
  auto refused = release_of(11);
  EXPECT_EQ(refused.status, 413);
  EXPECT_THAT(refused.raw.body, HasSubstr("512 KiB here"));
  EXPECT_EQ(release_of(10).status, 200);
}

} // namespace
} // namespace agora::service
