// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/release.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include "agora/job/definitions.pb.h"
#include "agora/service/key_options.pb.h"

namespace agora::service::requirements_test {
namespace {

namespace pb = google::protobuf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

std::string key_of(uint32_t release) {
  return "requires/" + std::to_string(release);
}

class RequirementsTest : public ServiceTest {
protected:
  /// What `requirements` has written or erased since the last call.
  auto writes() {
    requirements.erase_unused();
    return commits.take().value_or(kit::commit{}).writes;
  }

  kit::commit_queue commits;
  kit::requirements requirements{commits};
  const std::string own_key = key_of(this_release);
};

TEST_F(RequirementsTest, TheKeyLastsUntilItsLastUserHasChanged) {
  requirements.note("/a", false);
  EXPECT_THAT(writes(), IsEmpty());
  requirements.note("/a", true);
  EXPECT_THAT(writes(), ElementsAre(Pair(own_key, testing::Ne(std::nullopt))));
  requirements.note("/b", true);
  requirements.note("/a", false);
  EXPECT_THAT(writes(), IsEmpty());
  requirements.note("/b", false);
  EXPECT_THAT(writes(), ElementsAre(Pair(own_key, testing::Eq(std::nullopt))));
}

TEST_F(RequirementsTest, ALoadedKeyStaysWhileALoadedRecordNeedsIt) {
  requirements.note_loaded("/a", true);
  ASSERT_FALSE(requirements.load(own_key));
  EXPECT_THAT(writes(), IsEmpty());
  requirements.note("/a", false);
  EXPECT_THAT(writes(), ElementsAre(Pair(own_key, testing::Eq(std::nullopt))));
}

TEST_F(RequirementsTest, ASchedulerErasesTheKeyIfNothingNeedsIt) {
  put("/a", "'cmd':'x'");
  EXPECT_FALSE(stored.contains(own_key));
  stored[own_key] = "1";
  fail_over();
  EXPECT_FALSE(stored.contains(own_key));
}

TEST_F(RequirementsTest, AcceptsTheKeysOfEarlierReleases) {
  for (const std::string& key :
       {key_of(agora::previous_release), std::string{"requires/canary"},
        std::string{"deployment/claim/upgrade this scheduler for executors"}})
    EXPECT_FALSE(machine->load(key, "\x32\x01\xff")) << key;
}

TEST_F(RequirementsTest, StopsAtALaterReleaseAndNamesBoth) {
  auto refused = machine->load(key_of(this_release + 1), "1");
  EXPECT_EQ(code_of(refused), errc::version_mismatch);
  EXPECT_THAT(text_of(refused), HasSubstr(release_name(this_release + 1)));
  EXPECT_THAT(text_of(refused), HasSubstr(release_name(this_release)));
}

/// The fields within `type`, at any depth, once for each path to them.
std::vector<const pb::FieldDescriptor*> fields_in(const pb::Descriptor& type) {
  std::vector<const pb::FieldDescriptor*> fields;
  for (int i = 0; i < type.field_count(); ++i) {
    fields.push_back(type.field(i));
    if (const auto* inner = type.field(i)->message_type())
      std::ranges::copy(fields_in(*inner), std::back_inserter(fields));
  }
  return fields;
}

TEST(KeyGuards, ExpireWithTheirRelease) {
  for (const auto* type : {Spec::descriptor(), jobs::Job::descriptor()})
    for (const auto* field : fields_in(*type))
      EXPECT_TRUE(!field->options().HasExtension(key::since)
                  || field->options().GetExtension(key::since) == this_release)
        << field->full_name()
        << ": (key.since) must be this release; delete that of an earlier one";
}

/// The fields without key::since, and their enumerators.
int count_unguarded_keys(const pb::Descriptor& type) {
  int count = 0;
  for (const auto* field : fields_in(type))
    if (const auto* choices = field->enum_type();
        !field->options().HasExtension(key::since))
      count += 1 + (choices != nullptr ? choices->value_count() : 0);
  return count;
}

TEST(KeyGuards, HaveBeenConsideredForEveryKey) {
  const auto* advice
    = "The previous release ignores a new key. Give its field a (key.since). "
      "If an outer key or code guards it, or an option has expired, correct "
      "this number.";
  EXPECT_EQ(count_unguarded_keys(*Spec::descriptor()), 572) << advice;
  EXPECT_EQ(count_unguarded_keys(*jobs::Job::descriptor()), 396) << advice;
}

} // namespace
} // namespace agora::service::requirements_test
