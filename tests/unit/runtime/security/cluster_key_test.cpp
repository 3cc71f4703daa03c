// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/certificates.hpp"
#include "runtime/security/cluster_key.hpp"

#include <gmock/gmock.h>

#include <random>

namespace agora {

namespace {

TEST(ClusterKey, UnsealsOnlyWithItsKeyAndContext) {
  auto key = cluster_key::generate({});
  auto reread = *cluster_key::parse(key.text());
  for (const auto& value :
       {std::string{}, std::string{"a\0b", 3}, std::string(70'000, 'x')}) {
    auto sealed = key.seal("search db", value);
    EXPECT_EQ(reread.unseal("search db", sealed), value);
    EXPECT_EQ(key.unseal("ads db", sealed), std::nullopt);
    EXPECT_EQ(cluster_key::generate({}).unseal("search db", sealed),
              std::nullopt);
    sealed.back() ^= 1;
    EXPECT_EQ(key.unseal("search db", sealed), std::nullopt);
  }
}

TEST(ClusterKey, RefusesAFileThatLacksAPart) {
  auto text = cluster_key::generate({}).text();
  for (const auto& damaged :
       {std::string{}, text.substr(1), text.substr(0, 100),
        text.substr(0, text.size() - 60), certificates_in(text)})
    EXPECT_EQ(code_of(cluster_key::parse(damaged).error()),
              errc::invalid_config);
}

TEST(SignedToken, NoChangedTokenIsAccepted) {
  session::Principal claims;
  claims.set_level(session::Principal::VIEWER);
  claims.set_role("search");
  auto token = sign_token("key", claims);
  EXPECT_EQ(verify_token("key", token).value_or(session::Principal{}).role(),
            "search");
  EXPECT_FALSE(verify_token("other key", token));
  for (size_t i = 0; i < token.size(); ++i) {
    auto changed = token;
    changed[i] = token[i] == '1' ? '2' : '1';
    EXPECT_FALSE(verify_token("key", changed)) << i;
    EXPECT_FALSE(verify_token("key", token.substr(0, i))) << i;
  }
}

TEST(Certificate, AHostCannotAddOtherNames) {
  auto key = public_key_of(make_private_key());
  EXPECT_FALSE(issue_certificate(make_authority({}), key,
                                 {"agora-agent", "a", {"a,DNS:master"}}));
  EXPECT_FALSE(issue_certificate(make_authority({}), "no key",
                                 {"agora-agent", "a", {"a"}}));
}

} // namespace

} // namespace agora
