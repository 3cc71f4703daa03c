// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/volume_changes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "tests/unit/actors/frameworks/service/resident_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(ResidentTest, KeepsItsHostPortBesideAContainerPort) {
  put("/db", "'cmd':'x','networks':[{'name':'dev'}],'container':{'volumes':[{"
             "'containerPath':'data','persistent':{'size':10}}],"
             "'portMappings':[{'containerPort':80},{'hostPort':0}]}");
  ASSERT_EQ(offer_agent(), "RESERVE CREATE LAUNCH");
  auto ports = environment_of(tasks.at(task()))["PORTS"];
  EXPECT_EQ(ports, environment_of(tasks.at(task())).at("PORT1"));
  update(task(), v1::TASK_KILLED);
  ASSERT_EQ(offer_agent(), "LAUNCH");
  EXPECT_EQ(environment_of(tasks.at(task()))["PORTS"], ports);
}

TEST_F(ResidentTest, ReturnsToItsVolumeAndPortsAfterAFailover) {
  start("'numbered':true,");
  auto before = tasks.at(task());
  end_task(v1::TASK_FAILED);
  fail_over();
  EXPECT_EQ(offer_agent(), "LAUNCH");
  EXPECT_EQ(*resources_from_wire(tasks.at(task()).resources()),
            *resources_from_wire(before.resources()));
  EXPECT_EQ(environment_of(tasks.at(task()))["AGORA_INSTANCE"], "0");
}

TEST_F(ResidentTest, TheQueueCountsOffersWithoutItsReservation) {
  start();
  end_task(v1::TASK_FAILED);
  total = whole;
  EXPECT_EQ(offer_agent(), "");
  auto summary
    = get("/v2/queue")["queue"].items().at(0)["processedOffersSummary"];
  for (const auto* key :
       {"rejectSummaryLastOffers", "rejectSummaryLaunchAttempt"})
    EXPECT_THAT(to_json(summary[key]),
                HasSubstr(R"("NoCorrespondingReservationFound","declined":1)"));
}

TEST_F(ResidentTest, AFirstLaunchOnTheWrongArchitectureReleasesItsAgent) {
  create();
  offer_agent();
  refuse_image(task(), "arm64");
  EXPECT_THAT(offer_agent(), HasSubstr("DESTROY UNRESERVE"));
}

TEST_F(ResidentTest, AnImageOfTheWrongArchitectureLeavesUsedVolumesAlone) {
  start();
  end_task(v1::TASK_FAILED);
  EXPECT_EQ(offer_agent(), "LAUNCH");
  refuse_image(task(), "arm64");
  pass(5000);
  EXPECT_EQ(offer_agent(), "LAUNCH");
}

// Marathon's issue 4803 and pull request 5481.
TEST_F(ResidentTest, UniqueCountsReservationsOfOneOfferAndIdleOnes) {
  start("'instances':2,'constraints':[['hostname','UNIQUE']],");
  end_task(v1::TASK_FAILED);
  EXPECT_EQ(offer_agent(), "LAUNCH");
}

TEST_F(ResidentTest, AResizeKeepsPortsWithTheirNamesOrSaysWhatIsLacking) {
  start("'portDefinitions':[{'name':'a'},{'name':'b'}],");
  auto before = environment_of(tasks.at(task()));
  put("/db", "'cpus':5");
  EXPECT_EQ(offer_agent(), "");
  EXPECT_THAT(to_json(get("/agora/explain/db")),
              HasSubstr("cpus: needs 4, offered 3"));
  put("/db", "'cpus':4,'portDefinitions':[{'name':'b'},{'name':'a'},{}]");
  EXPECT_EQ(offer_agent(), "UNRESERVE RESERVE LAUNCH");
  for (const auto* name : {"PORT_A", "PORT_B"})
    EXPECT_EQ(environment_of(tasks.at(task()))[name], before.at(name));
}

TEST_F(ResidentTest, ScalingDownKeepsTheVolume) {
  start();
  put("/db", "'instances':0");
  EXPECT_EQ(offer_agent(), "");
  EXPECT_THAT(explanation_of("/db"), HasSubstr("keeps its volumes"));
  put("/db", "'instances':1");
  EXPECT_EQ(offer_agent(), "LAUNCH");
}

TEST_F(ResidentTest, ALostVolumeIsReplacedOnlyAfterAWipe) {
  start();
  end_task(v1::TASK_FAILED);
  total = total.filtered([](const resource_tag& tag) {
    return tag.volume() == nullptr;
  });
  for (int i = 0; i < 2; ++i, pass(5000))
    EXPECT_EQ(offer_agent(), "");
  EXPECT_THAT(explanation_of("/db"), HasSubstr("has lost a volume"));
  request("DELETE", "/v2/apps/db/tasks?wipe=true");
  offer_agent();
  pass(5000);
  EXPECT_EQ(offer_agent(), "UNRESERVE");
  EXPECT_EQ(tasks.size(), 1U);
}

TEST_F(ResidentTest, AWipeHoldsIfTheAgentTurnsOutToBeUnreachable) {
  start("'numbered':true,'unreachableStrategy':'disabled',");
  request("DELETE", "/v2/apps/db/tasks?wipe=true");
  update(task(), v1::TASK_UNREACHABLE);
  pass(5000);
  EXPECT_THAT(explanation_of("/db"), Not(HasSubstr("keeps its place")));
  EXPECT_THAT(explanation_of("/db"), HasSubstr("Waiting to launch"));
}

TEST_F(ResidentTest, AReservationWhoseFirstLaunchIsRefusedIsReleased) {
  for (const bool lags : {false, true}) {
    create("'instances':1,");
    master_lags = lags;
    offer_agent();
    end_task(v1::TASK_ERROR);
    put("/db", "'instances':0");
    master_lags = false;
    apply_delayed();
    auto types = offer_agent();
    pass(5000);
    EXPECT_EQ(types + offer_agent(), "DESTROY UNRESERVE") << lags;
    EXPECT_EQ(total, whole);
    EXPECT_FALSE(has_record());
  }
}

TEST_F(ResidentTest, ARefusalAndItsReservationMayArriveInOneBatch) {
  create();
  master_lags = true;
  ASSERT_EQ(offer_agent(), "RESERVE CREATE LAUNCH");
  // The master has refused all but the RESERVE.
  delayed.resize(1);
  v1::scheduler::Event event;
  event.set_type(v1::scheduler::Event::UPDATE);
  auto& refusal = *event.mutable_update()->mutable_status();
  refusal.mutable_task_id()->set_value(task());
  refusal.set_state(v1::TASK_ERROR);
  tasks.clear();
  machine->handle(event);
  master_lags = false;
  apply_delayed();
  auto types = offer_agent();
  pass(5000);
  EXPECT_THAT(types + offer_agent(), HasSubstr("RESERVE CREATE LAUNCH"));
}

TEST_F(ResidentTest, StartsAnewOnlyWhenItsAgentIsGone) {
  start();
  end_task(v1::TASK_FAILED);
  total = whole;
  EXPECT_EQ(offer_agent(), "");
  report_agent_gone();
  EXPECT_EQ(offer_agent(), "RESERVE CREATE LAUNCH");
}

TEST_F(ResidentTest, GivesUpReleasingWhatAnOperatorHasRemoved) {
  start();
  request("DELETE", "/v2/apps/db");
  total = whole;
  for (int minute = 0; minute <= 10; ++minute, pass(60'000)) {
    offer_agent();
    EXPECT_EQ(has_record(), minute < 10) << minute;
  }
}

TEST_F(ResidentTest, ADeletedAppIsRestoredWithItsDataAcrossFailovers) {
  start();
  request("DELETE", "/v2/apps/db");
  end_task(v1::TASK_KILLED);
  fail_over();
  EXPECT_EQ(offer_agent(), "RETAIN UNRESERVE");
  EXPECT_EQ(total, whole);
  ASSERT_EQ(request("POST", "/agora/restore/db").status, 200);
  fail_over();
  EXPECT_EQ(offer_agent(), "RESERVE RESTORE");
  EXPECT_EQ(offer_agent(), "RESERVE LAUNCH");
  EXPECT_TRUE(tasks.at(task()).command().needs_volume_data());
  report_health(task(), true);
  end_task(v1::TASK_FAILED);
  EXPECT_EQ(offer_agent(), "LAUNCH");
  EXPECT_FALSE(tasks.at(task()).command().needs_volume_data());
}

TEST_F(ResidentTest, ADeletionWithVolumesIsKeptWholeUntilItIsForgotten) {
  auto deleted = [&] {
    std::string ids;
    const auto listed = get("/agora/deleted");
    for (const auto& record : listed["deleted"].items())
      ids += record["id"].text();
    return ids;
  };
  auto delete_another_a_year_later = [&] {
    pass(timestamp{365} * 86'400'000);
    put("/other", "'cmd':'x','instances':0");
    request("DELETE", "/v2/apps/other?force=true");
    fail_over();
  };
  start();
  put("/web", "'cmd':'x','instances':0");
  request("DELETE", "/v2/groups?force=true");
  end_task(v1::TASK_KILLED);
  ASSERT_EQ(offer_agent(), "RETAIN UNRESERVE");
  delete_another_a_year_later();
  EXPECT_EQ(request("DELETE", "/agora/deleted/db?dryRun=true").status, 200);
  EXPECT_EQ(deleted(), "/db/web/other");
  EXPECT_EQ(request("DELETE", "/agora/deleted/db").status, 200);
  delete_another_a_year_later();
  EXPECT_EQ(deleted(), "/other");
}

TEST_F(ResidentTest, ARestoreNeverStartsOnAnEmptyVolume) {
  start();
  request("DELETE", "/v2/apps/db");
  master_lags = true;
  offer_agent();
  request("POST", "/agora/restore/db");
  apply_delayed();
  report_agent_gone();
  EXPECT_THAT(offer_agent(), IsEmpty());
  EXPECT_THAT(explanation_of("/db"), HasSubstr("cannot be restored"));
}

TEST_F(ResidentTest, APodsContainerMountsTheVolumeAtItsOwnPath) {
  request("POST", "/v2/pods", R"({'id':'/db',
    'volumes':[{'name':'data','persistent':{'size':10}}],
    'containers':[{'name':'one','exec':{'command':{'shell':'x'}},
      'resources':{'cpus':1,'mem':8},
      'volumeMounts':[{'name':'data','mountPath':'mine'}]}]})");
  EXPECT_EQ(offer_agent(), "RESERVE CREATE LAUNCH_GROUP");
  const auto& given = tasks.at(task()).resources();
  EXPECT_TRUE(resources_from_wire(given)->unreserved().empty());
  EXPECT_EQ(given.rbegin()->disk().volume().container_path(), "mine");
}

TEST_F(ResidentTest, ExplainsAVolumeThatFitsNoSingleReservation) {
  total
    = *parse_resources("cpus:1;mem:128;ports:[1-9];disk:6;disk(services):6");
  create();
  EXPECT_EQ(offer_agent(), "");
  EXPECT_THAT(to_json(get("/agora/explain/db")), HasSubstr("cannot span"));
}

TEST_F(ResidentTest, RollingBackItsCreationKeepsTheVolume) {
  create();
  offer_agent();
  request("DELETE", "/v2/deployments/"
                      + get("/v2/deployments").items().at(0)["id"].text());
  EXPECT_EQ(offer_agent(), "");
  EXPECT_THAT(tasks, IsEmpty());
  EXPECT_THAT(explanation_of("/db"), HasSubstr("keeps its volumes"));
}

TEST_F(ResidentTest, ItsAddressIsListedWhileItIsDown) {
  start("'numbered':true,");
  auto port = environment_of(tasks.at(task()))["PORT"];
  end_task(v1::TASK_FAILED);
  put("/web", "'cmd':'x','addresses':{'DB':{'app':'/db'}}");
  suppressed = false;
  EXPECT_EQ(environment_of(tasks.at(offer().at(0)))["DB"], "a:" + port);
}

TEST_F(ResidentTest, StopsForAMoveOnlyWhenAskedAndFollowsWithOtherPorts) {
  start();
  ask_to_leave("moving-a");
  EXPECT_THAT(killed, IsEmpty());
  ask_to_leave("volume-1");
  ASSERT_EQ(killed.size(), 1U);
  update(task(), v1::TASK_KILLED);
  EXPECT_THAT(explanation_of("/db"), HasSubstr("until its volumes are moved"));
  auto parts = resources_to_wire(total);
  parts.erase(std::ranges::find_if(parts, [](const auto& part) {
    return part.name() == "ports" && !part.reservations().empty();
  }));
  total = *resources_from_wire(parts);
  host = "b";
  EXPECT_EQ(offer_agent(), "UNRESERVE RESERVE LAUNCH");
  EXPECT_TRUE(get("/v2/apps/db")["app"]["lastTaskFailure"].is_null());
}

TEST_F(ResidentTest, NumberedInstancesStopForTheirVolumesOneAtATime) {
  create("'numbered':true,'instances':3,");
  for (int i = 0; i < 3; ++i, pass(5000))
    offer_agent();
  ASSERT_EQ(tasks.size(), 3U);
  for (const auto& entry : tasks)
    report_health(entry.first, true);
  ask_to_leave("volume-1");
  ASSERT_EQ(killed.size(), 1U);
  update(std::string{*killed.begin()}, v1::TASK_KILLED);
  EXPECT_THAT(killed, IsEmpty());
}

TEST_F(ResidentTest, KeepsAReservationThatHasLeftAGoneAgent) {
  start();
  update(task(), v1::TASK_GONE_BY_OPERATOR);
  host = "b";
  EXPECT_EQ(offer_agent(), "LAUNCH");
}

TEST_F(ResidentTest, AnAppWithABackupNeverStartsEmptyUntilItIsWiped) {
  start("'backup':{'to':'offsite'},");
  end_task(v1::TASK_GONE_BY_OPERATOR);
  report_agent_gone();
  fail_over();
  // The first new reservation is never made, and the second is lost too.
  master_lags = true;
  offer_agent();
  delayed.clear();
  master_lags = false;
  end_task(v1::TASK_DROPPED);
  offer_agent();
  EXPECT_TRUE(needs_data());
  end_task(v1::TASK_FAILED);
  report_agent_gone();
  EXPECT_EQ(offer_agent(), "RESERVE CREATE LAUNCH");
  EXPECT_TRUE(needs_data());
  update(task(), v1::TASK_FAILED);
  EXPECT_THAT(explanation_of("/db"), HasSubstr("agora volume restore /db"));
  rescind("volume-1");
  EXPECT_EQ(offer_agent(), "LAUNCH");
  end_task(v1::TASK_FAILED);
  request("DELETE", "/v2/apps/db/tasks?wipe=true");
  offer_agent();
  EXPECT_FALSE(needs_data());
}

TEST_F(ResidentTest, AGrowthIsAskedForAgainAfterAFailover) {
  start();
  put("/db", "'volumes':{'data':20}");
  all_calls.clear();
  fail_over();
  EXPECT_TRUE(
    std::ranges::any_of(all_calls, &v1::scheduler::Call::has_grow_volume));
  EXPECT_THAT(killed, IsEmpty());
  EXPECT_THAT(explanation_of("/db"), HasSubstr("has yet to grow to 20 MiB"));
}

TEST_F(ResidentTest, EachDeletedVolumeReturnsWithItsOwnSize) {
  auto sizes = [&] {
    std::multiset<int64_t> mib;
    for (const auto& tag : volumes_of(total))
      mib.insert(tag.volume()->size.milli() / 1000);
    return mib;
  };
  auto offer_repeatedly = [&] {
    for (int i = 0; i < 4; ++i, pass(5000))
      offer_agent();
  };
  create("'instances':2,");
  offer_repeatedly();
  ASSERT_EQ(sizes(), (std::multiset<int64_t>{10, 10}));
  ASSERT_EQ(
    request("PUT", "/v2/apps/db?force=true", "{'volumes':{'data':60}}").status,
    200);
  // The agent has room for only one of them to grow.
  const auto grown = volumes_of(total).front();
  delayed = plan_volume_growth(grown, scalar_amount::of_milli(60'000));
  apply_delayed();
  v1::scheduler::Event event;
  auto& growth = *event.mutable_volume_grown();
  growth.mutable_call()->set_persistence_id(grown.volume()->id);
  growth.mutable_volume()->mutable_scalar()->set_value(60);
  handle(event);
  request("DELETE", "/v2/apps/db?force=true");
  offer_repeatedly();
  ASSERT_EQ(total, whole);
  fail_over();
  ASSERT_EQ(request("POST", "/agora/restore/db").status, 200);
  offer_repeatedly();
  EXPECT_EQ(sizes(), (std::multiset<int64_t>{10, 60}));
}

TEST(InferredVolumesTest, APodsVolumesMustKeepTheirMountPaths) {
  auto errors_for = [](const std::vector<std::string>& names) {
    Spec before;
    Spec after;
    before.set_inferred(true);
    before.mutable_pod();
    auto& container = *after.mutable_pod()->add_containers();
    auto add = [](Spec& spec, const std::string& name) {
      auto& volume = *spec.mutable_app()->mutable_container()->add_volumes();
      volume.set_container_path(name);
      volume.mutable_persistent()->set_size(10);
    };
    add(before, "/srv/rows");
    add(before, "/srv/log");
    for (const auto& name : names) {
      add(after, name);
      auto& mount = *container.add_volume_mounts();
      mount.set_name(name);
      mount.set_mount_path("/srv/" + name);
    }
    const service_context context{1};
    findings found;
    carry_volumes(context.table, before, after, 1, found);
    return found.errors.size();
  };
  EXPECT_EQ(errors_for({"rows", "log"}), 0U);
  EXPECT_EQ(errors_for({"log", "rows"}), 2U);
}

TEST(InferredVolumesTest, VolumesAtOnePathNeedTheirContainersToDiffer) {
  // The tasks a and b have the volumes 0 and 1, each at "data".
  auto errors_for = [](const std::vector<std::string>& containers) {
    auto add = [](Spec& spec, const std::string& container,
                  const std::string& name, const std::string& path) {
      auto& volume = *spec.mutable_app()->mutable_container()->add_volumes();
      volume.set_container_path(path);
      volume.mutable_persistent()->set_size(10);
      auto& user = *spec.mutable_pod()->add_containers();
      user.set_name(container);
      user.add_volume_mounts()->set_name(name);
      user.mutable_volume_mounts(0)->set_mount_path("data");
    };
    Spec before;
    Spec after;
    before.set_inferred(true);
    add(before, "a", "0", "data");
    add(before, "b", "1", "data");
    for (const auto& container : containers)
      add(after, container, "of-" + container, "of-" + container);
    const service_context context{1};
    findings found;
    carry_volumes(context.table, before, after, 1, found);
    return found.errors.size();
  };
  EXPECT_EQ(errors_for({"a", "b"}), 0U);
  EXPECT_EQ(errors_for({"b", "a"}), 2U);
  EXPECT_EQ(errors_for({"x", "y"}), 1U);
}

TEST_F(ResidentTest, AnAddedVolumeIsCreatedOnlyOnce) {
  start();
  put("/db", "'volumes':{'a':5,'data':10}");
  end_task(v1::TASK_KILLED);
  fail_over();
  EXPECT_EQ(offer_agent(), "UNRESERVE RESERVE CREATE LAUNCH");
  report_health(task(), true);
  end_task(v1::TASK_FAILED);
  total = total.filtered([](const resource_tag& tag) {
    return tag.volume() == nullptr || !tag.volume()->id.ends_with(".1");
  });
  for (int i = 0; i < 2; ++i, pass(5000))
    EXPECT_EQ(offer_agent(), "");
}

TEST_F(ResidentTest, ANewVolumeHidesNoHostPathsData) {
  put("/db", "'cmd':'x','instances':0,'container':{'volumes':[{'hostPath':'/"
             "srv','containerPath':'/x'}]}");
  EXPECT_THAT(to_json(request("PUT", "/v2/apps/db?partialUpdate=false",
                              "{'cmd':'x','volumes':['a:/x']}")
                        .body),
              HasSubstr("would stay behind"));
}

TEST_F(ResidentTest, NamesAndPathsOfVolumesMustAgree) {
  put("/db", "'cmd':'x','instances':0");
  put("/db", "'volumes':['a:/x','b:/y']");
  for (const std::string list : {"'a:/y','b:/x'", "'a:/z','b:/y','c:/x'"})
    EXPECT_THAT(
      to_json(request("PUT", "/v2/apps/db", "{'volumes':[" + list + "]}").body),
      HasSubstr("unclear which volume"));
  put("/db", "'volumes':['c:/a','b:/b','d:/x']");
  auto app = get("/v2/apps/db")["app"];
  std::string paths;
  for (const auto& volume : app["container"]["volumes"].items())
    paths += volume["containerPath"].text() + " ";
  EXPECT_EQ(paths, "d b c /a /b /x ");
}

} // namespace
} // namespace agora::service
