// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/digest_chain.hpp"
#include "tests/unit/storage/cluster/cluster_fixture.hpp"

namespace agora {
namespace {

// The verification of SMHasher, which has published this value: the hash of
// the hashes of {}, {0}, {0, 1}, ... under the seeds 256, 255, 254, ...
TEST(MurmurHash, IsTheOneThatIsPublished) {
  std::string key;
  std::string hashes;
  auto append = [&](uint64_t hash) {
    for (int i = 0; i < 8; ++i, hash >>= 8)
      hashes += static_cast<char>(hash & 0xff);
  };
  for (uint64_t i = 0; i < 256; ++i) {
    append(murmur_hash_64a(key, 256 - i));
    key += static_cast<char>(i);
  }
  EXPECT_EQ(murmur_hash_64a(hashes, 0) & 0xffffffff, 0x1f0d3804u);
}

class DigestChain : public cluster_test {
public:
  DigestChain() {
    for (uint64_t i = 1; i <= 20; ++i)
      accepted(changes_state(plain, i, "key" + std::to_string(i % 7),
                             std::string(i * 5, 'v')));
    start(plain, agent, "t1");
    // Changes nothing.
    rejected(changes_state(plain, 1, "late", "value"));
    start(aware, agent, "t2");
    accepted(ended(plain));
  }

  /// Applies all entries behind `from`, `at_once` to a batch.
  void replay(cluster_state& to, size_t from, size_t at_once) {
    write_batch changes;
    for (auto i = from; i < payloads.size(); ++i) {
      if (i % at_once == 0)
        changes = {};
      ASSERT_TRUE(to.apply({i + 1, 1, payloads[i]}, changes));
    }
  }
};

TEST_F(DigestChain, DoesNotDependOnHowEntriesAreBatched) {
  EXPECT_NE(state.chain_digest(), 0u);
  for (size_t at_once : {1u, 3u, 1'000u}) {
    cluster_state other;
    replay(other, 0, at_once);
    EXPECT_EQ(other.chain_digest(), state.chain_digest()) << at_once;
  }
}

TEST_F(DigestChain, GoesOnFromWhatIsStored) {
  for (size_t middle = 1; middle < payloads.size(); ++middle) {
    cluster_state first;
    for (size_t i = 0; i < middle; ++i) {
      write_batch changes;
      ASSERT_TRUE(first.apply({i + 1, 1, payloads[i]}, changes));
    }
    auto second = load(records(first));
    ASSERT_TRUE(second);
    EXPECT_EQ(second->chain_digest(), first.chain_digest());
    replay(*second, middle, 5);
    EXPECT_EQ(second->chain_digest(), state.chain_digest()) << middle;
  }
}

TEST_F(DigestChain, TellsStatesApart) {
  auto differs = [&](size_t which, auto change) {
    cluster_state other;
    for (size_t i = 0; i < payloads.size(); ++i) {
      cluster::Entry entry;
      ASSERT_TRUE(entry.ParseFromString(payloads[i]));
      if (i == which)
        change(entry);
      write_batch changes;
      ASSERT_TRUE(other.apply({i + 1, 1, entry.SerializeAsString()}, changes));
    }
    EXPECT_NE(other.chain_digest(), state.chain_digest()) << which;
  };
  // The fifth of the fixture's entries is the first that stores something,
  // which is overwritten and erased later on.
  differs(4, [](auto& entry) {
    entry.mutable_framework_state_changed()->set_value("other");
  });
  differs(4, [](auto& entry) {
    entry.set_proposed_ns(entry.proposed_ns() + 1);
  });
}

// Also of entries that change nothing but where the log is.
TEST_F(DigestChain, GoesOnWithEachEntryThatIsApplied) {
  auto before = state.chain_digest();
  cluster::Entry entry;
  entry.mutable_term_started()->mutable_epoch()->set_generation(1);
  entry.mutable_term_started()->mutable_epoch()->set_term(9);
  accepted(entry);
  EXPECT_NE(state.chain_digest(), before);
  before = state.chain_digest();
  rejected(entry);
  EXPECT_EQ(state.chain_digest(), before);
}

} // namespace
} // namespace agora
