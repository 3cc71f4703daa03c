// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What a keeper answers with the help of its log replica.
#include "actors/durable/rules.hpp"
#include "actors/durable/shard/keeper_actor.hpp"
#include "actors/durable/shard/membership.hpp"
#include "runtime/base/logfmt.hpp"
#include "storage/log/log_snapshot.hpp"

namespace agora::shards {

namespace {

/// A frozen state keeps old data on the disk.
constexpr std::chrono::minutes backup_timeout{30};

using answer_sender = std::function<void(const status&)>;

void change_for_join(keeper_ptr self, const session::ChangeMasters& change,
                     const answer_sender& answer) {
  self->request(self->state.beside.log, log_timeout, change)
    .then(
      [answer, change](const session::Done&) {
        logfmt::info(
          "shard member {} instance={}", change.has_add() ? "added" : "removed",
          (change.has_add() ? change.add().number() : change.remove().number())
            - 1);
        answer(fail(errc::conflict, "the members have changed"));
      },
      [answer](const caf::error& why) {
        answer(why);
      });
}

void answer_join(keeper_ptr self, const Join& join,
                 const answer_sender& answer) {
  self->request(self->state.beside.log, log_timeout, get_log_members{})
    .then(
      [self, join, answer](const session::MasterList& members) {
        auto change = plan_join(join, members);
        if (change && *change)
          change_for_join(self, **change, answer);
        else
          answer(change ? status{} : change.error());
      },
      [answer](const caf::error& why) {
        answer(why);
      });
}

/// A deposed leader may not know it yet, and its successor holds nothing.
void confirm_backup(keeper_ptr self, uint64_t id, const frozen_state& frozen,
                    const answer_sender& answer) {
  self->request(self->state.beside.log, log_timeout, read_barrier{})
    .then(
      [self, id, frozen, answer](uint64_t) {
        auto& state = self->state;
        if (!state.leader || !state.leader->end_hold(id))
          return answer(
            fail(errc::conflict, "a shard has gone on before all had paused"));
        state.backup = {id, frozen, self->clock().now() + backup_timeout};
        schedule_flush(self);
        answer({});
      },
      [answer](const caf::error& why) {
        answer(why);
      });
}

void freeze_backup(keeper_ptr self, uint64_t id, const answer_sender& answer) {
  self->request(self->state.beside.log, log_timeout, freeze_state{})
    .then(
      [self, id, answer](const frozen_state& frozen) {
        confirm_backup(self, id, frozen, answer);
      },
      [answer](const caf::error& why) {
        answer(why);
      });
}

Answer read_part(keeper_ptr self, const ReadPart& wanted) {
  auto& backup = self->state.backup;
  if (!backup || backup->id != wanted.backup())
    return answer_with(fail(errc::conflict, "a shard has a new leader, or a "
                                            "newer backup has begun"));
  backup->expires_at = self->clock().now() + backup_timeout;
  Entry part;
  size_t bytes = 0;
  auto bad = backup->state.records->scan(
    wanted.from(), [&](std::string_view key, std::string_view value) {
      auto& record = *part.add_changes();
      record.set_key(std::string{key});
      record.set_value(std::string{value});
      bytes
        += key.size() + value.size() + write_batch::operation_overhead_bytes;
      return bytes < part_bytes ? visit::more : visit::stop;
    });
  if (!bad && part.changes().empty())
    backup.reset();
  return bad ? answer_with(bad) : answer_with(part);
}

} // namespace

void answer_with_log(keeper_ptr self, session_number from,
                     const Request& request) {
  auto answer = [self, from, number = request.number()](const status& failure) {
    send_replies(self, {reply_to(from, number, answer_with(failure))});
  };
  if (request.has_join())
    answer_join(self, request.join(), answer);
  else if (request.has_freeze())
    freeze_backup(self, request.freeze(), answer);
  else
    send_replies(self, {reply_to(from, request.number(),
                                 read_part(self, request.read_part()))});
}

caf::result<MemberStatus> report_status(keeper_ptr self) {
  auto answer = self->make_response_promise<MemberStatus>();
  self->request(self->state.beside.log, log_timeout, get_log_members{})
    .then(
      [self, answer](const session::MasterList& members) mutable {
        const auto& state = self->state;
        MemberStatus status;
        status.set_log(members.cluster_id());
        status.set_is_ready(state.is_ready && members.leader() != 0
                            && members.answered_by() != 0);
        for (const auto& type : state.options.schema->described().types())
          status.add_types(type.name());
        if (state.leader) {
          status.set_leads_in(state.term);
          state.leader->describe(status);
          describe_members(members, status);
        }
        answer.deliver(std::move(status));
      },
      [answer](const caf::error& why) mutable {
        answer.deliver(why);
      });
  return answer;
}

caf::result<caf::ok_atom> give_up_leading(keeper_ptr self) {
  auto answer = self->make_response_promise<caf::ok_atom>();
  auto end = [answer](const caf::error&) mutable {
    answer.deliver(caf::ok_atom::value);
  };
  self->request(self->state.beside.log, log_timeout, get_log_members{})
    .then(
      [self, end](const session::MasterList& members) mutable {
        auto change = plan_handover(members);
        if (!change)
          return end({});
        self->request(self->state.beside.log, log_timeout, *change)
          .then(
            [end](const session::Done&) mutable {
              end({});
            },
            end);
      },
      end);
  return answer;
}

} // namespace agora::shards
