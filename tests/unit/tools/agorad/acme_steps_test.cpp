// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/words.hpp"
#include "tools/agorad/services/acme_steps.hpp"

#include <gtest/gtest.h>

#include <set>

// security.https runs the lego in PATH, which on Debian is older than 5.

namespace agora {
namespace {

std::vector<lego_step> lego_steps_with(const std::set<lego_step>& failing) {
  std::vector<lego_step> steps;
  for (std::optional step = lego_step::probe; step;
       step = next_lego_step(*step, !failing.contains(*step)))
    steps.push_back(*step);
  return steps;
}

TEST(AcmeSteps, LegoFiveAddsAnAccountOnlyIfItFindsNone) {
  using enum lego_step;
  EXPECT_EQ(lego_steps_with({probe}),
            (std::vector{probe, order_with_old_flags}));
  EXPECT_EQ(lego_steps_with({}), (std::vector{probe, find_account, order}));
  EXPECT_EQ(lego_steps_with({find_account, add_account}).back(), add_account);
  EXPECT_EQ(lego_steps_with({find_account, adopt_key}),
            (std::vector{probe, find_account, add_account, adopt_key, order}));
}

TEST(AcmeSteps, LegoFiveTakesItsFlagsAfterTheCommand) {
  https::Settings settings;
  settings.set_acme_directory("https://ca/dir");
  settings.set_acme_email("a@b");
  EXPECT_EQ(join_words(lego_command(lego_step::order, settings, "lego", "h")),
            "EXEC_PATH= LEGO_LOG_FORMAT=json lego run --accept-tos "
            "--cert.name=new --path=. --server=https://ca/dir --email=a@b "
            "--domains=h --http --http.webroot=.");
}

TEST(AcmeSteps, ReadsTheErrorOfEitherLog) {
  EXPECT_EQ(lego_error(R"({"level":"ERROR","error":"no route"})"), "no route");
  EXPECT_EQ(lego_error("2027/01/04 09:30:12 no route"), "no route");
}

} // namespace
} // namespace agora
