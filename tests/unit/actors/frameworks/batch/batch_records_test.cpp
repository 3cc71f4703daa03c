// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_records.hpp"
#include "runtime/base/utf8.hpp"

#include <gmock/gmock.h>

#include <string>

namespace agora {
namespace {

using namespace std::chrono_literals;
using namespace batch_records;
using testing::HasSubstr;
using phase = job_table::phase;

const job_table::time_point recorded_at{1h};

std::vector<job> jobs_of(size_t count, size_t command_bytes = 4) {
  std::vector<job> jobs;
  for (size_t i = 0; i < count; ++i) {
    auto& next = jobs.emplace_back();
    next.name = "j" + std::to_string(i);
    next.command = std::string(command_bytes, 'x');
    next.size = {static_cast<int64_t>(i) + 1, 1'000'000'000};
    next.retries = static_cast<unsigned>(i % 3);
  }
  return jobs;
}

void end(job_table& table, size_t index, v1::TaskState state,
         const std::string& message = "") {
  v1::AgentID agent;
  agent.set_value("a1");
  auto task = table.launched(index, agent, recorded_at);
  v1::TaskStatus status;
  status.mutable_task_id()->set_value(task.text());
  status.set_state(state);
  status.set_message(message);
  table.updated(status, recorded_at + 1500ms);
  table.release(index);
}

TEST(BatchRecords, AListIsTheSameInPieces) {
  auto jobs = jobs_of(2'000, 40);
  jobs[7].command = "{\"name\": \"not JSON\"} # \\ \" \t \n two lines \xc3\xa4";
  jobs[8].command = " leading";
  jobs[9].env = {{"A", "1"}, {"B", "two words\n"}};
  jobs[10].command = std::string(2 * piece_bytes, 'y');
  auto pieces = write_pieces(jobs);
  ASSERT_TRUE(pieces);
  EXPECT_GT(pieces->size(), 4u);
  std::vector<job> read;
  for (auto& piece : *pieces)
    ASSERT_FALSE(read_piece(piece, read));
  EXPECT_TRUE(read == jobs);
  // Keys are listed in the order of pieces.
  EXPECT_LT(piece_key(9), piece_key(10));
}

TEST(BatchRecords, WhatIsNoTextCannotBeStored) {
  auto jobs = jobs_of(1);
  jobs[0].env = {{"A", "\xff"}};
  auto pieces = write_pieces(jobs);
  ASSERT_FALSE(pieces);
  EXPECT_EQ(code_of(pieces.error()), errc::invalid_argument);
  EXPECT_THAT(text_of(pieces.error()), HasSubstr("\"j0\": the variable \"A\""));
}

TEST(BatchRecords, TheHeadSaysHowMuchThereIs) {
  auto few = read_head(write_head(head_of(10, 1)));
  ASSERT_TRUE(few);
  EXPECT_EQ(few->jobs, 10u);
  EXPECT_EQ(few->pieces, 1u);
  EXPECT_EQ(few->block, smallest_block);
  auto many = head_of(100'000, 200);
  EXPECT_LE((many.jobs + many.block - 1) / many.block, block_count);
}

TEST(BatchRecords, DamagedHeadsAreRefused) {
  for (auto* text : {"", "agora", "agora batch 1\njobs 0\npieces 1\nblock 1\n",
                     "agora batch 1\njobs 5\npieces 1\nblock 0\n",
                     "agora batch 1\njobs -5\npieces 1\nblock 2\n",
                     "agora batch 1\nblock 5\npieces 1\njobs 2\n"}) {
    auto read = read_head(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(code_of(read.error()), errc::store_corrupt) << text;
  }
  auto newer = read_head("agora batch 2\nanything");
  ASSERT_FALSE(newer);
  EXPECT_EQ(code_of(newer.error()), errc::version_mismatch);
}

TEST(BatchRecords, EndsAreTheSameForTheNextScheduler) {
  job_table table{jobs_of(5), true};
  end(table, 0, v1::TASK_FINISHED, "exited with\nstatus 0");
  end(table, 1, v1::TASK_FAILED, "");         // It has a retry.
  end(table, 2, v1::TASK_DROPPED, "no room"); // It never ran.
  end(table, 3, v1::TASK_FAILED, std::string(999, 'x'));
  std::map<size_t, job_table::record> known;
  ASSERT_FALSE(read_block(write_block(table, 0, 3), 5, known));
  EXPECT_EQ(known.size(), 3u);
  ASSERT_FALSE(read_block(write_block(table, 3, 3), 5, known));
  ASSERT_EQ(known.size(), 4u);
  job_table next{jobs_of(5), true};
  for (auto& [index, record] : known)
    next.restore(index, record, recorded_at);
  EXPECT_EQ(next.totals().done, 1u);
  EXPECT_EQ(next.totals().failed, 1u);
  EXPECT_THAT(next.waiting(), testing::ElementsAre(1, 2, 4));
  EXPECT_EQ(next.at(0).last.message(), "exited with status 0");
  EXPECT_EQ(next.at(0).task.text(), "j0.1");
  EXPECT_EQ(next.at(0).agent.value(), "a1");
  EXPECT_EQ(next.at(0).ended_at - next.at(0).launched_at, 1500ms);
  EXPECT_EQ(next.at(3).last.message().size(), message_bytes);
  EXPECT_EQ(next.launched(1, {}, recorded_at).text(), "j1.2");
  EXPECT_EQ(next.launched(2, {}, recorded_at).text(), "j2.2");
  EXPECT_EQ(next.launched(4, {}, recorded_at).text(), "j4.1");
  EXPECT_EQ(next.at(2).attempts, 1u);
}

TEST(BatchRecords, AnEmptyBlockHasRoomForAllThatEndsInIt) {
  std::map<size_t, job_table::record> known;
  auto room = empty_block(smallest_block);
  ASSERT_FALSE(read_block(room, smallest_block, known));
  EXPECT_TRUE(known.empty());
  job_table table{jobs_of(11'000), true};
  auto first = table.size() - smallest_block;
  // Each byte that is no text becomes three.
  for (auto index = first; index < table.size(); ++index)
    end(table, index, v1::TASK_GONE_BY_OPERATOR, std::string(999, '\xff'));
  auto full = write_block(table, first, smallest_block);
  EXPECT_LE(full.size(), room.size());
  EXPECT_TRUE(is_utf8(full));
  ASSERT_FALSE(read_block(full, table.size(), known));
  ASSERT_EQ(known.size(), smallest_block);
  EXPECT_EQ(known[first].last.message().size(), short_message_bytes);
}

// Its newest task is found by asking, not by its record.
TEST(BatchRecords, WhatRunsIsNoEnd) {
  job_table table{jobs_of(2), true};
  table.launched(0, {}, recorded_at);
  end(table, 1, v1::TASK_FAILED);
  table.launched(1, {}, recorded_at);
  std::map<size_t, job_table::record> known;
  ASSERT_FALSE(read_block(write_block(table, 0, 32), 2, known));
  ASSERT_EQ(known.size(), 1u);
  EXPECT_EQ(known[1].attempts, 1u);
  EXPECT_EQ(known[1].state, phase::waiting);
}

TEST(BatchRecords, DamagedEndsAreRefused) {
  std::map<size_t, job_table::record> known;
  for (auto* text :
       {"5 done 1 0 7 TASK_FINISHED a1 \n", "0 over 1 0 7 TASK_FINISHED a1 \n",
        "0 done 0 0 7 TASK_FINISHED a1 \n", "0 done 1 0 7 TASK_WELL a1 \n",
        "0 done 1 0\n", " \n"}) {
    auto bad = read_block(text, 5, known);
    EXPECT_EQ(code_of(bad), errc::store_corrupt) << text;
  }
}

} // namespace
} // namespace agora
