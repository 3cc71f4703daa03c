// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class ConfigurationTest : public ServiceTest {
protected:
  /// An app that has the hosts of /db in DB, and in a file.
  std::string start_reader() {
    put("/db", "'cmd':'x','constraints':[['hostname','IS','a']]");
    converge();
    put("/web", "'cmd':'x','addresses':{'DB':{'app':'db','format':'{host}'}},"
                "'files':[{'path':'conf','template':'db={{DB}}'}]");
    auto task = offer().at(0);
    update(task, v1::TASK_RUNNING);
    confirm_files();
    return task;
  }

  void confirm_files(const std::string& error = {}) {
    for (const auto& call : std::exchange(file_calls, {})) {
      v1::scheduler::Event event;
      auto& result = *event.mutable_files_written();
      *result.mutable_task_id() = call.task_id();
      result.set_request(call.request());
      if (!error.empty())
        result.set_error(error);
      handle(event);
    }
  }

  const v1::SandboxFile& first_file(const std::string& task) const {
    return tasks.at(task).command().files(0);
  }

  std::string refusal_of(const std::string& fields) {
    auto got
      = request("POST", "/v2/apps", "{'id':'/x','cmd':'x'," + fields + "}");
    EXPECT_EQ(got.status, 422) << fields;
    return got.raw.body;
  }
};

TEST_F(ConfigurationTest, ALaunchWaitsForRequiredAddressesAndSaysWhy) {
  put("/web", "'cmd':'x','addresses':{'DB':{'app':'/db','port':'sql'}}");
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(explanation_of("/web"), HasSubstr("there is no app /db"));
  put("/db", "'cmd':'x'");
  converge();
  EXPECT_THAT(explanation_of("/web"), HasSubstr("/db has no port named sql"));
  put("/db", "'portDefinitions':[{'name':'http'},{'name':'sql'}]");
  auto db = offer().at(0);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(explanation_of("/web"), HasSubstr("/db has no ready instance"));
  update(db, v1::TASK_RUNNING);
  pass_short_waits();
  auto own = environment_of(tasks.at(db));
  auto web = offer().at(0);
  EXPECT_EQ(environment_of(tasks.at(web))["DB"],
            own["HOST"] + ":" + own["PORT_SQL"]);
}

TEST_F(ConfigurationTest, AppsMayListEachOtherIfOneDoesNotRequireIt) {
  put("/a", "'cmd':'x','addresses':{'B':{'app':'/b','required':false}}");
  put("/b", "'cmd':'x','addresses':{'A':{'app':'/a'}}");
  converge();
  EXPECT_THAT(tasks, SizeIs(2));
}

TEST_F(ConfigurationTest, APeerFileIsPendingUntilAllNumbersArePlaced) {
  agents = {{"a", 2}};
  put("/db",
      "'cmd':'x','numbered':true,'instances':3,'addresses':{'PEERS':"
      "{'app':'db','format':'{number}@{host}','separator':' '}},"
      "'files':[{'path':'conf','template':'{{AGORA_INSTANCE}}: {{PEERS}}'}]");
  auto first = offer();
  EXPECT_FALSE(first_file(first.at(0)).has_content());
  EXPECT_THAT(file_calls, IsEmpty());
  EXPECT_THAT(explanation_of("/db"), HasSubstr("only 2 of the 3 instances"));
  agents.push_back({"b"});
  EXPECT_EQ(first_file(offer().at(0)).content(), "2: 0@a 1@a 2@b");
  std::set<std::string> sent;
  for (const auto& call : file_calls)
    sent.insert(call.files(0).content());
  EXPECT_TRUE(sent.contains("0: 0@a 1@a 2@b"));
  EXPECT_TRUE(sent.contains("1: 0@a 1@a 2@b"));
}

TEST_F(ConfigurationTest, AChangedFileIsSentUntilItIsConfirmed) {
  auto web = start_reader();
  EXPECT_EQ(first_file(web).content(), "db=a");
  pass(60'000);
  EXPECT_THAT(file_calls, IsEmpty());
  put("/db", "'instances':2");
  converge();
  ASSERT_THAT(file_calls, SizeIs(1));
  EXPECT_EQ(file_calls[0].files(0).content(), "db=a,a");
  confirm_files("the disk is full");
  EXPECT_THAT(explanation_of("/web"), HasSubstr("the disk is full"));
  pass(60'000);
  EXPECT_THAT(file_calls, SizeIs(1));
  confirm_files();
  pass(60'000);
  EXPECT_THAT(file_calls, IsEmpty());
  fail_over();
  EXPECT_THAT(file_calls, SizeIs(1));
  EXPECT_THAT(killed, IsEmpty());
}

TEST_F(ConfigurationTest, ALateAnswerDoesNotConfirmNewerContents) {
  start_reader();
  put("/db", "'instances':2");
  converge();
  auto earlier = std::exchange(file_calls, {});
  put("/db", "'instances':1");
  EXPECT_EQ(file_calls.at(0).files(0).content(), "db=a");
  file_calls = earlier;
  confirm_files();
  pass(60'000);
  EXPECT_THAT(file_calls, SizeIs(1));
}

TEST_F(ConfigurationTest, AFileKeepsItsLastCompleteList) {
  start_reader();
  put("/db", "'instances':0");
  converge();
  pass(60'000);
  EXPECT_THAT(file_calls, IsEmpty());
}

TEST_F(ConfigurationTest, OnlyPlaceholdersAreReplacedAndOnlyOnce) {
  put("/web", "'cmd':'x','env':{'A':'{{B}}','B':'b'},'files':["
              "{'path':'t','template':'{{{A}}} {{ B }} ${B} {{.x}} {{'},"
              "{'path':'c','content':'{{A}}'}]");
  const auto& files = tasks.at(offer().at(0)).command().files();
  EXPECT_EQ(files[0].content(), "{{{B}}} b ${B} {{.x}} {{");
  EXPECT_EQ(files[1].content(), "{{A}}");
  EXPECT_EQ(parse_json(files[2].content()).value()["app"].text(), "/web");
}

TEST_F(ConfigurationTest, BadDefinitionsAreRefusedWithTheCause) {
  std::string many;
  for (int i = 0; i < 100; ++i)
    many += "{{A}}";
  const std::vector<std::pair<std::string, std::string>> cases{
    {"'files':[{'path':'../a','content':''}]", "relative path"},
    {"'files':[{'path':'/a','content':''}]", "relative path"},
    {"'files':[{'content':''}]", "relative path"},
    {"'files':[{'path':'stdout','content':''}]", "overlaps"},
    {"'files':[{'path':'a','content':''},{'path':'a/b','content':''}]",
     "overlaps"},
    {"'files':[{'path':'a'}]", "either content or template"},
    {"'files':[{'path':'a','template':'{{PROT0}}'}]", "no variable"},
    {"'files':[{'path':'a','template':'{{AGORA_INSTANCE}}'}]", "no variable"},
    {"'env':{'S':{'secret':'s'}},'secrets':{'s':{'source':'s'}},"
     "'files':[{'path':'a','template':'{{S}}'}]",
     "no variable"},
    {"'env':{'A':'" + std::string(10'000, 'a')
       + "'},'files':[{'path':'a','template':'" + many + "'}]",
     "too large"},
    {"'container':{'volumes':[{'containerPath':'d','persistent':{'size':1}}]},"
     "'files':[{'path':'d/a','content':''}]",
     "persistent volume"},
    {"'container':{'volumes':[{'containerPath':'a','hostPath':'../..'}]}",
     "need the mode RO"},
    {"'addresses':{'A':{}}", "is required"},
    {"'addresses':{'A=':{'app':'y'}}", "letters"},
    {"'env':{'A':'1'},'addresses':{'A':{'app':'y'}}", "also in env"},
    {"'addresses':{'A':{'app':'x','port':'none'}}", "one of the ports"},
    {"'addresses':{'A':{'app':'y','format':'{ip}'}}", "has {ip}"},
    {"'numbered':true,'instances':1001", "1000 instances"},
    {"'daemon':true,'instances':2", "1 runs it"},
    {"'daemon':true,'numbered':true", "no numbers"},
    {"'daemon':true,'constraints':[['hostname','UNIQUE']]", "takes IS"}};
  for (const auto& [fields, cause] : cases)
    EXPECT_THAT(refusal_of(fields), HasSubstr(cause));
}

} // namespace
} // namespace agora::service
