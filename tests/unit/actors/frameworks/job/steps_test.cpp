// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/step_values.hpp"
#include "tests/unit/actors/frameworks/job/workflow_fixture.hpp"

namespace agora::jobs {
namespace {

class JobStepTest : public JobWorkflowTest {
protected:
  void fail_with(const std::string& task, const std::string& outputs) {
    auto event = update_of(task, v1::TASK_FAILED);
    event.mutable_update()->mutable_status()->set_data(outputs);
    handle(event);
  }

  /// The run's id, or the error's text.
  std::string start_with(const std::string& name, const std::string& value) {
    run_request request{"/a"};
    request.parameters[name] = value;
    auto run = machine->commands().start(request);
    settle();
    return run ? run->id() : text_of(run.error());
  }
};

INSTANTIATE_TEST_SUITE_P(Failovers, JobStepTest, ::testing::Bool());

TEST_P(JobStepTest, AFailureStepGetsValuesAcrossSkippedSteps) {
  deploy("/a", "outputs: [DIR]");
  deploy("/b", "after: a");
  deploy("/c", "after: b");
  deploy("/alert", "after: c, trigger: failure, parameters: {TO: ops}");
  deploy("/page", "after: alert");
  auto run = start_with("TO", "me");
  finish(launch("/a"), "DIR=old\nDIR=$(a)=b\r\n");
  report(launch("/b"), v1::TASK_FAILED);
  auto task = launch("/alert");
  EXPECT_THAT(values({task}, "DIR"), ElementsAre("$(a)=b"));
  EXPECT_THAT(values({task}, "TO"), ElementsAre("me"));
  EXPECT_THAT(values({task}, "AGORA_JOB_FAILED_STEP"), ElementsAre("/b"));
  EXPECT_THAT(values({task}, "AGORA_JOB_PARENTS"),
              ElementsAre(HasSubstr(R"({"job":"/c","state":"SKIPPED")")));
  EXPECT_EQ(retry(run), "conflict");
  finish(task);
  finish(launch("/page"));
  EXPECT_EQ(workflow_state(view(), run), jobs::Run::FAILED);
  retry(run);
  finish(launch("/b"));
  finish(launch("/c"));
  EXPECT_EQ(history("/page"), "UNNEEDED");
  EXPECT_EQ(workflow_state(view(), run), jobs::Run::SUCCEEDED);
}

TEST_P(JobStepTest, AFailedCleanupIsNotTheCulpritAndFollowsTheRetry) {
  deploy("/a");
  deploy("/tidy", "after: a, trigger: always");
  auto run = start("/a");
  answer(machine->commands().stop(run));
  report(launch("/tidy"), v1::TASK_FAILED);
  EXPECT_EQ(describe_workflow(view(), run)->culprit().job(), "/a");
  retry(run);
  finish(launch("/a"));
  finish(launch("/tidy"));
  EXPECT_EQ(workflow_state(view(), run), jobs::Run::SUCCEEDED);
}

TEST_P(JobStepTest, ACleanupGetsWhatAFailedAttemptWrote) {
  deploy("/a", "outputs: [DIR, ROWS], retries: 1");
  deploy("/tidy", "after: a, trigger: always, required: [DIR]");
  start("/a");
  auto task = launch("/a");
  report(task, v1::TASK_FAILED, TaskStatus::REASON_RECONCILIATION);
  fail_with(task, "DIR=mine\nOTHER=1\njunk\n");
  wait(one_minute);
  fail_with(launch("/a"), "");
  EXPECT_THAT(values(offer(), "DIR"), ElementsAre("mine"));
}

TEST_P(JobStepTest, AFailedRunsOutputReplacesNoDefaultAndNoLaterSuccess) {
  deploy("/a", "outputs: [FILE, DIR], allowFailure: true");
  deploy("/b", "after: a, parameters: {FILE: whole}");
  auto parent = start("/a");
  fail_with(launch("/a"), "FILE=half\nDIR=first\n");
  auto task = launch("/b");
  EXPECT_THAT(values({task}, "FILE"), ElementsAre("whole"));
  EXPECT_THAT(values({task}, "DIR"), ElementsAre("first"));
  fail_with(task, "");
  auto child = list_runs(view(), {"/b"})->runs.at(0).id();
  retry(parent);
  auto both = offer();
  ASSERT_THAT(values(both, "AGORA_JOB_ID"), ElementsAre("/a", "/b"));
  finish(both[0], "FILE=new\nDIR=second");
  fail_with(both[1], "");
  retry(child);
  EXPECT_THAT(values({launch("/b")}, "DIR"), ElementsAre("second"));
}

TEST_P(JobStepTest, AStepThatNamesAMissingOutputIsNotRun) {
  deploy("/a", "outputs: [DIR]");
  deploy("/b", "after: a");
  deploy("/c", "after: b, trigger: always, parameters: {DIR: none}");
  deploy("/tidy", "after: c, env: {SCRIPT: 'rm -r scratch/$DIR'}");
  std::string run;
  for (const auto* written : {"", "DIR=\n", "DIR=cut", "DIR=\xff\n"}) {
    run = start("/a");
    fail_with(launch("/a"), written);
    finish(launch("/c"));
  }
  EXPECT_EQ(history("/tidy"), "INPUT INPUT INPUT INPUT");
  retry(run);
  finish(launch("/a"), "DIR=mine");
  finish(launch("/b"));
  finish(launch("/c"));
  EXPECT_THAT(values({launch("/tidy")}, "DIR"), ElementsAre("mine"));
}

TEST_P(JobStepTest, AnAlertRunsAndRecordsWhatItLacks) {
  deploy("/a", "outputs: [DIR, ROWS, MODE]");
  deploy("/alert", "after: a, trigger: failure, env: {MODE: own}");
  start("/a");
  fail_with(launch("/a"), "DIR=mine\n");
  finish(launch("/alert"));
  EXPECT_EQ(list_runs(view(), {"/alert"})->runs.at(0).reason(),
            "it ran without ROWS of /a");
}

TEST(JobStepKeysTest, FindsVariablesWithoutADefault) {
  auto needs = [](const char* command) {
    Job job;
    job.mutable_task()->set_cmd(command);
    return needs_variable(job, "DIR");
  };
  for (const auto* command : {"$DIR", "a/${DIR}b", "$DIR-1", "$DIR:-",
                              "${DIR%/}", "${DIR:?}", "${DIR:-a} $DIR"})
    EXPECT_TRUE(needs(command)) << command;
  for (const auto* command :
       {"no DIR $", "$DIRS $DIR_2", "${DIR:-a}", "${DIR-}", "${DIR:+a}",
        "${DIR:=a} $DIR", "[ -n \"$DIR\" ] && rm $DIR",
        "DIR=${DIR:-a}; ls $DIR", "${DIR:+in $DIR}"})
    EXPECT_FALSE(needs(command)) << command;
}

TEST_P(JobStepTest, AnArrayTakesItsItemsFromAnOutput) {
  deploy("/a", "outputs: [FILES]");
  deploy("/b", "after: a, array: {itemsFrom: FILES}");
  auto run = start("/a");
  finish(launch("/a"), R"(FILES=["x y", 9007199254740993, {"k": 1}])");
  auto ids = offer();
  EXPECT_THAT(values(ids, "AGORA_JOB_ITEM"),
              ElementsAre("x y", "9007199254740993", R"({"k":1})"));
  report(ids.at(0), v1::TASK_FAILED);
  finish(ids.at(1));
  finish(ids.at(2));
  retry(run);
  finish(launch("/b"));
  for (const auto* outputs : {"FILES=[]", "FILES=x"}) {
    start("/a");
    finish(launch("/a"), outputs);
  }
  EXPECT_EQ(history("/b"), "SUCCEEDED SUCCEEDED INPUT");
}

TEST_P(JobStepTest, BadOutputsFailTheAttempt) {
  deploy("/a", "outputs: [A]");
  for (const auto& [text, cause] : std::map<std::string, std::string>{
         {"", "lacks the output A"},
         {"B=1", "not among"},
         {"A", "NAME=VALUE"},
         {"A=\xff", "UTF-8"},
         {"A=" + std::string(16'383, 'x'), "16 KiB"}}) {
    auto run = start("/a");
    finish(launch("/a"), text);
    EXPECT_THAT(record(run).reason(), HasSubstr(cause));
  }
}

TEST_P(JobStepTest, ChecksTheParametersOfAllSteps) {
  deploy("/a", "schedule: '* * * * *', parameters: {MODE: fast}");
  deploy("/b", "after: a, required: [MODE], array: {countFrom: SIZE}");
  EXPECT_THAT(start_with("MODE", ""), HasSubstr("SIZE: is required by /b"));
  EXPECT_THAT(start_with("SIZE", "-1"), HasSubstr("must be a number"));
  EXPECT_THAT(start_with("PATH", "."), HasSubstr("is not among"));
  wait(one_minute);
  finish(launch("/a"));
  EXPECT_EQ(history("/b"), "INPUT");
  start_with("SIZE", "2");
  finish(launch("/a"));
  EXPECT_THAT(values(offer(), "AGORA_JOB_COUNT"), ElementsAre("2", "2"));
}

TEST_P(JobStepTest, AStartInTheMiddleNeedsTheEarlierOutputs) {
  deploy("/first", "outputs: [ROWS, MODE]");
  deploy("/second", "after: first");
  deploy("/a", "after: second, parameters: {MODE: fast}");
  EXPECT_THAT(start_with("MODE", "slow"), HasSubstr("steps: ROWS of /first."));
  start_with("ROWS", "7");
  EXPECT_THAT(values(offer(), "ROWS"), ElementsAre("7"));
}

TEST_F(JobMachineTest, WaitsForOutputsThatReconciliationHasStripped) {
  deploy("/a", "outputs: [A], atMostOnce: false");
  auto run = start("/a");
  auto task = launch("/a");
  for (int i = 0; i < 24; ++i) {
    EXPECT_THAT(offer(), IsEmpty());
    report(task, v1::TASK_FINISHED, TaskStatus::REASON_RECONCILIATION);
  }
  task = launch("/a");
  report(task, v1::TASK_FINISHED, TaskStatus::REASON_RECONCILIATION);
  finish(task, "A=1");
  EXPECT_EQ(record(run).outputs().at("A"), "1");
}

TEST(JobStepKeysTest, RefusesContradictions) {
  for (const auto* keys :
       {"trigger: always", "outputs: [A], array: 2", "outputs: [a-b]",
        "required: [A], parameters: {A: b}",
        "required: [A], schedule: '@daily'", "array: {count: 1, countFrom: A}",
        "array: {itemsFrom: ''}", "removeAfter: 0"}) {
    findings found;
    read_job(job_keys(keys), "", found);
    EXPECT_EQ(found.errors.size(), 1U) << keys << error_lines(found);
  }
}

} // namespace
} // namespace agora::jobs
