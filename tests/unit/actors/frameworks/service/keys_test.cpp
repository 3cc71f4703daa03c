// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/key_guards.hpp"
#include "actors/frameworks/definition/published_keys.hpp"
#include "actors/projects/site/key_check.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include "agora/job/definitions.pb.h"

#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>

namespace agora::service::keys_test {
namespace {

namespace pb = google::protobuf;
using testing::Contains;
using testing::ElementsAre;
using testing::StartsWith;

json_value json_of(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return *parse_json(text);
}

std::vector<std::string> texts_of(const json_value& list) {
  std::vector<std::string> texts;
  for (const auto& item : list.items())
    texts.push_back(item.text());
  return texts;
}

std::string names_of(const key_fields& fields) {
  std::string names;
  for (const auto* field : fields)
    names += field->json_name() + " ";
  return names;
}

/// The messages of a next release, whose only change is two more fields.
class NewKeyTest : public testing::Test {
protected:
  void SetUp() override {
    copy_file(*jobs::Job::descriptor()->file());
    app = pool.FindMessageTypeByName("agora.service.App");
    job = pool.FindMessageTypeByName("agora.jobs.Job");
    ASSERT_TRUE(app != nullptr && job != nullptr);
  }

  void copy_file(const pb::FileDescriptor& from) {
    static const std::map<std::string, std::string> added{
      {"App", R"(name: "new_key" number: 999 label: LABEL_REPEATED
         type: TYPE_STRING options {
           [agora.key.extension]: 999 [agora.key.job]: 999
           [agora.key.since]: 25
           [agora.key.workers]: true [agora.key.omit_empty]: true })"},
      {"Artifact", R"(name: "new_flag" number: 999 label: LABEL_OPTIONAL
         type: TYPE_BOOL options { [agora.key.since]: 25 })"}};
    if (pool.FindFileByName(from.name()) != nullptr)
      return;
    for (int i = 0; i < from.dependency_count(); ++i)
      copy_file(*from.dependency(i));
    pb::FileDescriptorProto file;
    from.CopyTo(&file);
    for (auto& type : *file.mutable_message_type())
      if (added.contains(type.name())) {
        EXPECT_TRUE(pb::TextFormat::ParseFromString(added.at(type.name()),
                                                    type.add_field()));
      }
    pool.BuildFile(file);
  }

  std::unique_ptr<pb::Message> read(const pb::Descriptor* type,
                                    const std::string& text) {
    std::unique_ptr<pb::Message> message{factory.GetPrototype(type)->New()};
    findings found;
    found.refuses_unknown_keys = true;
    read_definition(json_of(text), *message, "", found);
    EXPECT_TRUE(found.errors.empty()) << text;
    return message;
  }

  bool uses_new_key(const pb::Descriptor* type, const std::string& text) {
    return key_guards{*type}.uses_new_key(*read(type, text));
  }

  pb::DescriptorPool pool;
  pb::DynamicMessageFactory factory;
  const pb::Descriptor* app = nullptr;
  const pb::Descriptor* job = nullptr;
};

TEST_F(NewKeyTest, IsReadAndWritten) {
  EXPECT_THAT(
    texts_of(write_definition(*read(app, "{'newKey':['a']}"))["newKey"]),
    ElementsAre("a"));
  EXPECT_TRUE(write_definition(*read(app, "{}"))["newKey"].is_null());
}

TEST_F(NewKeyTest, JoinsTheListsOfItsOptions) {
  EXPECT_EQ(names_of(fields_with(*app, key::extension)),
            names_of(keys_with<key::extension>()) + "newKey ");
  EXPECT_EQ(names_of(fields_with(*app, key::job)),
            names_of(keys_with<key::job>()) + "newKey ");
  EXPECT_EQ(names_of(fields_with(*app, key::pod_refuses)),
            names_of(keys_with<key::pod_refuses>()));
}

TEST_F(NewKeyTest, NeedsItsReleaseOnlyWhileInUse) {
  EXPECT_FALSE(uses_new_key(app, "{'newKey':[],'fetch':[{'newFlag':false}]}"));
  EXPECT_TRUE(uses_new_key(app, "{'newKey':['a']}"));
  EXPECT_TRUE(uses_new_key(app, "{'fetch':[{},{'newFlag':true}]}"));
  EXPECT_FALSE(uses_new_key(job, "{'task':{'cmd':'x'}}"));
  EXPECT_TRUE(uses_new_key(job, "{'task':{'newKey':['a']}}"));
}

TEST_F(NewKeyTest, IsPublished) {
  auto of_jobs = published_job_keys(*job);
  for (const auto* path : {"newKey", "fetch.newFlag"}) {
    EXPECT_THAT(texts_of(published_service_keys(*app)["app"]), Contains(path));
    EXPECT_THAT(texts_of(of_jobs["job"]), Contains(path));
  }
  EXPECT_THAT(texts_of(of_jobs["workers"]), Contains("newKey"));
}

// Another order would change every exported file.
TEST(DeclaredKeys, KeepTheOrderOfEarlierReleases) {
  EXPECT_THAT(
    names_of(keys_with<key::extension>()),
    StartsWith("numbered daemon addresses files minReadySeconds preemptible "
               "priority canary autoscale network allow bandwidth aliases "
               "before init afterJobs dockerDefaults backup csi "));
  EXPECT_THAT(
    names_of(keys_with<key::job>()),
    StartsWith("cmd args user env cpus mem disk gpus preemptible priority "
               "resourceLimits container tty secrets fetch files "
               "dockerDefaults network networks bandwidth portDefinitions "
               "requirePorts constraints role acceptedResourceRoles labels "
               "executor executorResources taskKillGracePeriodSeconds "));
}

class PublishedKeysTest : public ServiceTest {
protected:
  /// The tool's error for a scheduler that lacks the paths with this beginning.
  std::string refusal(const std::string& lacked, const std::string& text) {
    auto published = get("/agora/keys");
    for (const auto* kind : {"app", "pod"}) {
      auto paths = published[kind].items();
      std::erase_if(paths, [&](const json_value& path) {
        return path.text().starts_with(lacked);
      });
      published.set(kind, std::move(paths));
    }
    auto old = check_scheduler_keys(json_of(text), published);
    return old ? text_of(old) : "";
  }
};

TEST_F(PublishedKeysTest, AreThoseThatUsersWrite) {
  auto of_apps = texts_of(get("/agora/keys")["app"]);
  auto of_jobs = texts_of(published_job_keys(*jobs::Job::descriptor())["job"]);
  for (const auto& paths : {of_apps, of_jobs}) {
    for (const auto* path :
         {"image", "volumes", "secrets.*.source", "container.volumes.shared",
          "container.portMappings.servicePort"})
      EXPECT_THAT(paths, Contains(path));
    for (const auto* path :
         {"task", "secretEnv", "container.hostVolumes", "allow.entries"})
      EXPECT_EQ(std::ranges::count(paths, path), 0) << path;
  }
  EXPECT_THAT(of_jobs, Contains("schedule.startingDeadline"));
  EXPECT_EQ(std::ranges::count(of_jobs, "instances"), 0);
}

TEST_F(PublishedKeysTest, TheToolNamesTheOutermostKeyThatASchedulerLacks) {
  const std::map<std::string, std::string> cases{
    {"domains", "[{'cmd':'x'},{'domains':['a']}]"},
    {"backup.verify", "{'backup':{'verify':{'mem':1}}}"},
    {"addresses.*.port", "{'addresses':{'A':{'port':'p'}}}"},
    {"containers.tty",
     "{'groups':[{'pods':[{'containers':[{},{'tty':1}]}]}]}"}};
  for (const auto& [path, text] : cases) {
    EXPECT_THAT(refusal(path, text), testing::HasSubstr("key " + path + ";"));
    EXPECT_EQ(refusal("mem", text), "");
  }
  EXPECT_EQ(refusal("csi", "{'csi':null,'stray':1,'env':{'csi':'1'}}"), "");
}

} // namespace
} // namespace agora::service::keys_test
