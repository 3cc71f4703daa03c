// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/codes.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

TEST(CodesTest, AnErrorCarriesItsCodeBesideItsText) {
  auto error = codes::error(errc::not_found, codes::unknown_request, "new");
  EXPECT_EQ(codes::of(error), codes::unknown_request);
  EXPECT_EQ(describe(error), "not_found: new");
  EXPECT_EQ(codes::of(fail(errc::not_found, "URI not found")), "");
  EXPECT_EQ(codes::of(status{}), "");
}

} // namespace
} // namespace agora
