// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/job_graph.hpp"
#include "tests/support/job_definitions.hpp"

namespace agora::jobs {
namespace {

/// Of a change to the chain /a, /b, /c.
std::string graph_errors(const graph_change& change) {
  job_graph graph;
  graph.set_parents("/c", {"/b"});
  graph.set_parents("/b", {"/a"});
  auto is_stored = [](const std::string& id) {
    return id == "/a" || id == "/b" || id == "/c";
  };
  findings found;
  graph.validate(change, is_stored, found);
  return error_lines(found);
}

TEST(JobGraphTest, BlamesACycleOnAnEdgeOfTheRequest) {
  EXPECT_EQ(graph_errors({{{"/x", {"/c"}, "/(0)"},
                           {"/y", {}, "/(1)"},
                           {"/a", {"/y", "/c"}, "/(2)"}}}),
            "/(2)/after(1): closes a cycle: /a after /c after /b after /a\n");
  EXPECT_EQ(graph_errors({{{"/x", {"/x"}}}}),
            "/after(0): closes a cycle: /x after /x\n");
}

TEST(JobGraphTest, RefusesUnknownParentsAndRepeatedIds) {
  EXPECT_EQ(graph_errors({{{"/x", {"/a", "/z"}, "/(0)"}, {"/x", {}, "/(1)"}}}),
            "/(1)/id: /x is given twice\n/(0)/after(1): there is no job /z\n");
}

TEST(JobGraphTest, RemovesAParentOnlyWithItsEdges) {
  EXPECT_EQ(graph_errors({{}, {"/b"}}),
            "/id: /b cannot be removed while it is in `after` of /c\n");
  EXPECT_EQ(graph_errors({{{"/c", {"/a"}}}, {"/b"}}), "");
}

TEST(JobGraphTest, ShortensTheReportOfALongCycle) {
  constexpr int length = 50'000;
  graph_change change;
  for (int i = 0; i < length; ++i)
    change.deployed.push_back(
      {std::to_string(i), {std::to_string((i + 1) % length)}});
  EXPECT_THAT(graph_errors(change),
              ::testing::EndsWith("9 after 49990 more after 0\n"));
}

} // namespace
} // namespace agora::jobs
