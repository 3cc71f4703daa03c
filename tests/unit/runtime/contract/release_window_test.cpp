// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/codes.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/release_window.hpp"

#include <gmock/gmock.h>

namespace agora {

namespace {

using testing::HasSubstr;

TEST(ReleaseWindowTest, AdmitsOnlyNeighbouringReleases) {
  for (const std::string program :
       {"agorad ", "agorad agent ", "agora ", "agora-python/"})
    for (auto release = this_release - 3; release <= this_release + 3;
         ++release)
      EXPECT_EQ(!check_release(program + release_name(release) + ".2"),
                release >= previous_release && release <= this_release + 1)
        << program << release;
}

TEST(ReleaseWindowTest, NamesBothReleasesAndTheRemedy) {
  auto refused = check_release("agorad master 0.99.0 (commit \"quoted\")");
  EXPECT_EQ(code_of(refused), errc::version_mismatch);
  EXPECT_EQ(codes::of(refused), codes::unsupported_release);
  EXPECT_THAT(text_of(refused),
              testing::AllOf(HasSubstr(release_name(this_release)),
                             HasSubstr("0.99"), HasSubstr("stop them all"),
                             testing::Not(HasSubstr("quoted"))));
}

TEST(ReleaseWindowTest, TellsTheFirstReleaseFromTheBuildsBeforeIt) {
  for (const auto* software :
       {"agorad agent 0.1.0 (commit d59bd676aaaa, cluster version 24)",
        "agorad master 0.1.0 (commit unknown, cluster version 24)",
        "agorad 0.1.0 (commit unknown, cluster version 24) committed ",
        "agorad 0.1.0 (commit d59bd676aaaa, cluster version 24) committed "
        "1799181236"})
    EXPECT_FALSE(check_release(software)) << software;
  for (const auto* software :
       {"agorad agent 0.1.0",
        "agorad agent 0.1.0 (commit unknown, cluster version 23)",
        "agorad master 0.1.0 (commit 64c6750eaaaa, cluster version 24)",
        "agorad 0.1.0 (commit 64c6750eaaaa, cluster version 24) committed "
        "1799181235"})
    EXPECT_THAT(text_of(check_release(software)),
                HasSubstr("a build from before 0.24"))
      << software;
}

TEST(ReleaseWindowTest, AdmitsProgramsThatNameNoReleaseOfAgora) {
  for (const auto* software :
       {"", "agora", "agora tool", "agora discovery", "agora framework",
        "agora-load", "curl/7.88.1", "my-framework 0.3.0", "agorax 0.1.0"})
    EXPECT_FALSE(check_release(software)) << software;
}

TEST(ReleaseWindowTest, GateOpensWithItsRelease) {
  constexpr release_gate<this_release> gate{"durable actors"};
  EXPECT_FALSE(gate.check(this_release, "every master"));
  EXPECT_EQ(text_of(gate.check(previous_release, "every master")),
            "durable actors need every master to be upgraded to "
              + release_name(this_release));
}

} // namespace

} // namespace agora
