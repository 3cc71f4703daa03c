// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/rules.hpp"
#include "actors/durable/shard/commit_queue.hpp"
#include "actors/testing/test_actors_core.hpp"
#include "tests/durable_actors/probes.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>

namespace agora::simulation {
namespace {

using namespace std::chrono_literals;
using probes::counters;
using probes::relays;
using probes::version;
using testing::HasSubstr;

class ShardTest : public testing::Test {
public:
  /// What a call returns, as "code: text" or as the reply's text format.
  std::string answer(const std::string& actor,
                     const google::protobuf::Message& message,
                     const std::string& key = {}) {
    shards::Request request;
    request.mutable_call()->set_actor(actor);
    request.mutable_call()->set_message(message.GetTypeName());
    request.mutable_call()->set_body(message.SerializeAsString());
    if (!key.empty())
      request.mutable_call()->set_id(key);
    auto bodies = service.internals().ask_and_run({request});
    if (!bodies)
      return describe(bodies.error());
    probes::Count count;
    count.ParseFromString(bodies->front());
    return count.ShortDebugString();
  }

  shards::ActorView view(shards::Request request) {
    shards::ActorView shown;
    shown.ParseFromString(
      service.internals().ask_and_run({std::move(request)})->front());
    return shown;
  }

  shards::MemberStatus status_of_leader() {
    shards::MemberStatus status;
    service.internals().leader_of(0)->keeper().leader->describe(status);
    return status;
  }

  size_t stored_receipts() {
    service.run_for(2s);
    size_t count = 0;
    auto& leader = *service.internals().leader_of(0)->keeper().leader;
    leader.state().scan("r/", {}, [&](auto, auto) {
      ++count;
      return visit::more;
    });
    return count;
  }

  static probes::Pass pass(uint32_t count, uint32_t padding = 0,
                           const std::string& to = "b") {
    probes::Pass made;
    made.set_to(to);
    made.set_count(count);
    made.set_padding(padding);
    return made;
  }

  static probes::Remind remind(std::chrono::milliseconds delay) {
    probes::Remind made;
    made.set_to("a");
    made.set_delay_ms(static_cast<uint64_t>(delay.count()));
    return made;
  }

  test_actors service{probes::types_of(version::first), {.shards = 1}};
};

TEST_F(ShardTest, KeyActsOnceForTenMinutesAndThenExpires) {
  service.run_for(10min + 50s);
  EXPECT_EQ(answer("counter/a", probes::Increment{}, "first"), "value: 1");
  service.run_for(10min);
  EXPECT_EQ(answer("counter/a", probes::Increment{}, "first"), "value: 1");
  EXPECT_THAT(answer("counter/a", probes::Clear{}, "first"),
              HasSubstr("used for another message"));
  EXPECT_EQ(answer("counter/b", probes::Increment{}, "first"), "value: 1");
  service.run_for(80s);
  EXPECT_EQ(stored_receipts(), 1U);
  EXPECT_EQ(answer("counter/a", probes::Increment{}, "first"), "value: 2");
}

TEST_F(ShardTest, RepeatOfARefusedCallIsRefusedAgain) {
  Transfer transfer;
  transfer.set_to("b");
  transfer.set_amount(5);
  EXPECT_EQ(answer("account/a", transfer, "key"), "conflict: not enough money");
  answer("account/a", deposit_of(9));
  EXPECT_EQ(answer("account/a", transfer, "key"), "conflict: not enough money");
}

TEST_F(ShardTest, CallersReleaseReceiptsAndReadsHaveNone) {
  for (int i = 0; i < 50; ++i) {
    answer("counter/a", probes::Increment{});
    answer("counter/a", probes::Read{}, "read-" + std::to_string(i));
  }
  // Each of the two callers has yet to release its last.
  EXPECT_LE(stored_receipts(), 2U);
}

TEST_F(ShardTest, FailedTurnLeavesNoStateAndNoMessage) {
  answer("counter/a", probes::Increment{});
  probes::Fail failure;
  EXPECT_EQ(answer("counter/a", failure), "conflict: it is refused");
  failure.set_way(probes::Fail::THROW);
  EXPECT_EQ(answer("counter/a", failure),
            "handler_failed: the handler has thrown: the ledger is torn");
  EXPECT_EQ(service.settle(), 0U);
  EXPECT_EQ(answer("counter/a", probes::Read{}), "value: 1");
}

TEST_F(ShardTest, StateThatCouldNotBeReadAgainIsNotStored) {
  probes::Fail failure;
  failure.set_way(probes::Fail::CUT_TEXT);
  EXPECT_THAT(answer("counter/a", failure), HasSubstr("no UTF-8"));
  EXPECT_EQ(answer("counter/a", probes::Increment{}), "value: 1");
}

TEST_F(ShardTest, ReceiptsAndLettersKeepToTheirShareOfTheVolume) {
  service.internals().settings.share_bytes = 20;
  service.upgrade(probes::types_of(version::first));
  EXPECT_EQ(answer("counter/a", probes::Increment{}, "first"), "value: 1");
  EXPECT_THAT(answer("counter/a", probes::Increment{}, "second"),
              HasSubstr("limit_reached: receipts"));
  EXPECT_EQ(answer("counter/a", probes::Increment{}, "first"), "value: 1");
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(answer("relay/a", remind(5s)), "");
  EXPECT_THAT(answer("relay/a", remind(5s)), HasSubstr("limit_reached"));
  service.run_for(11min);
  EXPECT_EQ(answer("counter/a", probes::Increment{}, "second"), "value: 2");
  EXPECT_EQ(answer("relay/a", remind(5s)), "");
}

TEST_F(ShardTest, ProgramMustHaveTheTypesOfStoredActors) {
  answer("account/a", deposit_of(9));
  auto check = [&](const shards::actor_types& types) {
    return describe(shards::check_upgrade(
      std::bind_front(&test_actors::core::ask_and_run, &service.internals()),
      **shards::program_schema::read(shards::schema_of(types)), {0}));
  };
  EXPECT_EQ(check({accounts()}), "none");
  EXPECT_THAT(check({counters()}), HasSubstr("lacks the type account"));
}

TEST_F(ShardTest, EmptyStateIsNotStored) {
  answer("counter/a", probes::Increment{});
  answer("counter/b", probes::Increment{});
  answer("counter/a", probes::Clear{});
  EXPECT_EQ(status_of_leader().counters().actors().at("counter"), 1U);
}

TEST_F(ShardTest, EachLimitTellsItsSender) {
  probes::Increment large;
  large.set_padding(256 << 10);
  EXPECT_THAT(answer("counter/a", large),
              HasSubstr("too_large: the new state"));
  probes::Numbered numbered;
  numbered.set_padding(std::string(256 << 10, 'x'));
  EXPECT_THAT(answer("relay/a", numbered), HasSubstr("too_large: the message"));
  EXPECT_THAT(answer("relay/a", pass(1, 256 << 10)), HasSubstr("256 KiB"));
  EXPECT_THAT(answer("relay/a", pass(1'001)), HasSubstr("1,000 messages"));
  EXPECT_THAT(answer("relay/a", pass(6, 200 << 10)), HasSubstr("1 MiB"));
  EXPECT_THAT(answer("relay/a", pass(1, 0, "")), HasSubstr("is no actor"));
  EXPECT_THAT(answer("relay/" + std::string(257, 'k'), pass(1)),
              HasSubstr("256 bytes"));
  EXPECT_THAT(answer("relay/a", pass(1), std::string(256, 'k')),
              HasSubstr("255 bytes"));
  EXPECT_THAT(answer("nobody/a", pass(1)), HasSubstr("only account, counter"));
  EXPECT_THAT(answer("account/a", pass(1)),
              HasSubstr("only Deposit, Transfer"));
  EXPECT_THAT(service.state_of(relays(), "a").sent(), testing::IsEmpty());
}

TEST_F(ShardTest, FullMailboxRefusesAndFullInboxFailsTheTurn) {
  service.internals().settings.mailbox_limit = 10;
  service.internals().settings.letters_limit = 3;
  service.upgrade(probes::types_of(version::first));
  service.run_for(2s);
  int64_t taken = 0;
  for (int i = 0; i < 200; ++i)
    service.call(counters(), "a", probes::Increment{}, [&](const auto& reply) {
      taken += reply ? 1 : 0;
      EXPECT_TRUE(reply || code_of(reply.error()) == errc::limit_reached);
    });
  service.settle();
  EXPECT_LT(taken, 200);
  EXPECT_EQ(service.state_of(counters(), "a").value(), taken);
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(answer("relay/a", remind(5s)), "");
  EXPECT_THAT(answer("relay/a", remind(5s)), HasSubstr("limit_reached"));
  service.settle();
  EXPECT_EQ(service.state_of(relays(), "a").rings(), 3);
}

TEST_F(ShardTest, MoreLettersThanFitInMemoryKeepTheirOrder) {
  for (int i = 0; i < 6; ++i)
    service.call(relays(), "a", pass(1'000), [](const auto&) {});
  service.settle();
  auto receiver = service.state_of(relays(), "b");
  EXPECT_EQ(receiver.received().at("a"), 6'000);
  EXPECT_EQ(receiver.out_of_order(), 0);
}

TEST_F(ShardTest, DeadLetterIsShownRetriedAndDropped) {
  probes::Forward forward;
  forward.set_to("b");
  forward.mutable_crash();
  service.internals().fatal_message = "probes.Crash";
  answer("counter/a", forward);
  answer("counter/a", forward);
  ASSERT_EQ(service.settle(), 2U);
  shards::Request request;
  request.set_inspect("counter/b");
  auto dead = view(request);
  ASSERT_EQ(dead.letters_size(), 2);
  EXPECT_EQ(dead.letters(0).sender(), "counter/a");
  EXPECT_THAT(dead.letters(0).failure(), HasSubstr("three times"));
  service.internals().fatal_message.clear();
  auto turns = status_of_leader().turns();
  for (int i = 0; i < 2; ++i) {
    request.mutable_settle()->add_numbers(dead.letters(i).number());
    request.mutable_settle()->set_retries(i == 0);
    view(request);
  }
  EXPECT_EQ(service.settle(), 0U);
  EXPECT_EQ(status_of_leader().turns(), turns + 1);
}

TEST_F(ShardTest, LetterThatAnOlderProgramLacksWaitsInOrder) {
  answer("counter/b", probes::Increment{});
  shards::Request request;
  auto& delivery = *request.mutable_delivery();
  delivery.set_log(service.internals().settings.logs[0]);
  for (const auto* message : {"probes.Double", "probes.Increment"}) {
    auto& letter = *delivery.add_letters();
    letter.set_actor("counter/b");
    letter.set_message(message);
    letter.set_number(static_cast<uint64_t>(delivery.letters_size()));
  }
  view(request);
  service.run_for(1s);
  EXPECT_EQ(status_of_leader().parked(), 2U);
  EXPECT_EQ(answer("counter/b", probes::Read{}), "value: 1");
  service.upgrade(probes::types_of(version::second));
  EXPECT_EQ(service.settle(), 0U);
  EXPECT_EQ(answer("counter/b", probes::Read{}), "value: 3");
  delivery.set_log("of a destroyed service");
  EXPECT_FALSE(service.internals().ask_and_run({request}));
}

TEST_F(ShardTest, IncompatibleProgramNeverServes) {
  answer("account/a", deposit_of(9));
  EXPECT_THAT(
    [&] {
      service.upgrade(probes::types_of(version::incompatible));
      service.settle();
    },
    testing::ThrowsMessage<std::runtime_error>(
      HasSubstr("the state of account was Account and is now probes.Count")));
}

TEST_F(ShardTest, DamagedBackupIsRefused) {
  answer("account/a", deposit_of(9));
  auto whole = *service.backup();
  auto flipped = whole;
  flipped[whole.size() / 2] ^= 1;
  auto problem = [](std::string bytes, uint32_t shards = 1,
                    version program = version::first) -> std::string {
    try {
      test_actors{probes::types_of(program), {1, shards, std::move(bytes)}};
      return {};
    } catch (const std::runtime_error& error) {
      return error.what();
    }
  };
  EXPECT_EQ(problem(whole), "");
  EXPECT_THAT(problem(flipped), HasSubstr("damaged"));
  EXPECT_THAT(problem("a text\n"), HasSubstr("no backup"));
  EXPECT_THAT(problem(whole.substr(0, whole.size() - 1)),
              HasSubstr("cut short"));
  EXPECT_THAT(problem(whole, 2), HasSubstr("with 1 shards"));
  EXPECT_THAT(problem(whole, 1, version::incompatible), HasSubstr("misread"));
}

// The simulation has one caller, which never asks a leader that it knows to be
// deposed.
TEST(ShardReadTest, ReplyWaitsForABarrierThatWasAskedAfterItsCall) {
  shards::commit_queue commits{0};
  auto read = [&](uint64_t session) {
    commits.add({session, {}});
    commits.close_round("", 0);
  };
  auto answered = [&](bool has_passed) {
    EXPECT_THAT(commits.take_replies(), testing::IsEmpty());
    commits.barrier_ended(has_passed);
    std::vector<uint64_t> sessions;
    for (const auto& reply : commits.take_replies())
      sessions.push_back(reply.session);
    return sessions;
  };
  read(1);
  ASSERT_TRUE(commits.take_barrier());
  read(2);
  EXPECT_THAT(answered(true), testing::ElementsAre(1));
  ASSERT_TRUE(commits.take_barrier());
  EXPECT_THAT(answered(false), testing::IsEmpty());
  ASSERT_TRUE(commits.take_barrier());
  EXPECT_THAT(answered(true), testing::ElementsAre(2));
}

TEST(ShardSchemaTest, RefusesOnlyChangesThatMisreadBytes) {
  using field = google::protobuf::FieldDescriptorProto;
  auto check = [](const std::function<void(field&)>& change) {
    auto described = shards::schema_of({accounts()});
    auto facts = (*shards::program_schema::read(described))->facts();
    google::protobuf::FileDescriptorProto file;
    file.ParseFromString(described.files(0));
    change(*file.mutable_message_type(0)->mutable_field(0));
    described.set_files(0, file.SerializeAsString());
    auto verdict
      = (*shards::program_schema::read(described))->check_against(facts);
    return verdict ? text_of(verdict) : "";
  };
  EXPECT_EQ(check([](field& balance) {
              balance.set_name("cents");
            }),
            "");
  EXPECT_THAT(check([](field& balance) {
                balance.set_number(2);
              }),
              HasSubstr("the number of Account.balance was 1 and is now 2"));
  EXPECT_THAT(check([](field& balance) {
                balance.set_type(field::TYPE_SINT64);
              }),
              HasSubstr("was int64 and is now sint64"));
  EXPECT_THAT(check([](field& balance) {
                balance.set_label(field::LABEL_REPEATED);
              }),
              HasSubstr("is now repeated int64"));
}

} // namespace
} // namespace agora::simulation
