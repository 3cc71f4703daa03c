// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/worker/turn_runner.hpp"

#include "actors/durable/rules.hpp"
#include "runtime/base/exception_text.hpp"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <set>
#include <stdexcept>

namespace agora::shards {

namespace {

using handler = durable::actor_type::handler;

struct running_turn {
  const actor_types& types;
  std::string key;
  uint64_t now_ms = 0;
  uint64_t letter_room = 0;
  Outcome outcome = {};
  size_t letter_bytes = 0;
  /// Why a letter was refused. That fails the turn, so none is lost unseen.
  status refusal = {};
};

thread_local running_turn* current_turn = nullptr;

running_turn& require_turn() {
  if (current_turn == nullptr)
    throw std::logic_error{"only a handler that Agora runs can do that"};
  return *current_turn;
}

const handler* handler_for(const durable::actor_type& type,
                           const std::string& message) {
  auto found = std::ranges::find_if(type.handlers, [&](const handler& listed) {
    return listed.message->full_name() == message;
  });
  return found == type.handlers.end() ? nullptr : &*found;
}

status add_letter(running_turn& turn, const void* tag, const std::string& key,
                  const google::protobuf::Message& message,
                  std::chrono::milliseconds delay) {
  const auto& name = message.GetDescriptor()->full_name();
  auto type = std::ranges::find(turn.types, tag, &durable::actor_type::tag);
  if (type == turn.types.end() || handler_for(*type, name) == nullptr)
    return fail(errc::handler_failed,
                "the receiver's durable::type does not list " + name);
  Letter letter;
  letter.set_actor(type->name + '/' + key);
  letter.set_message(name);
  letter.set_body(durable::detail::bytes_of(message));
  if (delay.count() > 0)
    letter.set_due_ms(static_cast<uint64_t>(delay.count()));
  if (auto bad = check_actor_name(letter.actor()))
    return bad;
  if (auto bad = check_size("a message", letter.body().size()))
    return bad;
  auto count = static_cast<size_t>(turn.outcome.letters_size()) + 1;
  turn.letter_bytes += letter.body().size();
  if (count > turn_letters_limit || turn.letter_bytes > turn_letter_bytes)
    return fail(errc::too_large,
                "a turn sends up to 1,000 messages, with 1 MiB in all");
  if (count > turn.letter_room)
    return fail(errc::limit_reached,
                "the shard has too many messages, timers and dead letters");
  *turn.outcome.add_letters() = std::move(letter);
  return {};
}

status run_handler(running_turn& turn, const Batch::Turn& input,
                   const std::string& before) {
  auto type = std::ranges::find(turn.types, type_of(input.actor()),
                                &durable::actor_type::name);
  const auto* found
    = type == turn.types.end() ? nullptr : handler_for(*type, input.message());
  if (found == nullptr)
    return fail(errc::handler_failed, "the worker lacks this handler");
  auto state = before;
  auto& reply = *turn.outcome.mutable_answer()->mutable_body();
  if (auto failure = found->run(input.body(), state, reply))
    return failure;
  if (auto bad = check_size("the reply", reply.size()))
    return bad;
  if (auto bad = check_size("the new state", state.size()))
    return bad;
  if (state != before) {
    turn.outcome.set_was_empty(before.empty());
    turn.outcome.set_state(std::move(state));
  }
  return turn.refusal;
}

Outcome run_turn(running_turn turn, const Batch::Turn& input,
                 const std::string& state) {
  status failure;
  current_turn = &turn;
  try {
    failure = run_handler(turn, input, state);
  } catch (...) {
    failure = fail(errc::handler_failed,
                   "the handler has thrown: "
                     + text_of_exception(std::current_exception()));
  }
  current_turn = nullptr;
  if (failure) {
    turn.outcome.Clear();
    *turn.outcome.mutable_answer() = answer_with(failure);
  }
  return std::move(turn.outcome);
}

void add_file(const google::protobuf::FileDescriptor& file,
              std::set<std::string>& added, Schema& to) {
  if (!added.insert(file.name()).second)
    return;
  for (int i = 0; i < file.dependency_count(); ++i)
    add_file(*file.dependency(i), added, to);
  google::protobuf::FileDescriptorProto copy;
  file.CopyTo(&copy);
  to.add_files(copy.SerializeAsString());
}

} // namespace

Schema schema_of(const actor_types& types) {
  Schema schema;
  std::set<std::string> files;
  auto name_of = [&](const google::protobuf::Descriptor* message) {
    add_file(*message->file(), files, schema);
    return message->full_name();
  };
  for (const auto& type : types) {
    auto& described = *schema.add_types();
    described.set_name(type.name);
    described.set_state(name_of(type.state));
    for (const auto& listed : type.handlers) {
      auto& added = *described.add_handlers();
      added.set_message(name_of(listed.message));
      added.set_is_read(listed.is_read);
      if (listed.reply != nullptr)
        added.set_reply(name_of(listed.reply));
    }
  }
  return schema;
}

void run_batch(const actor_types& types, const Batch& batch,
               const std::function<bool()>& is_late,
               const std::function<void(Outcome)>& done) {
  std::string state;
  auto room = batch.letter_room();
  size_t bytes = 0;
  for (const auto& input : batch.turns()) {
    if (input.has_state())
      state = input.state();
    auto key = input.actor().substr(type_of(input.actor()).size() + 1);
    auto outcome = run_turn({types, std::move(key), batch.now_ms(),
                             room + (input.is_letter() ? 1 : 0)},
                            input, state);
    if (outcome.has_state())
      state = outcome.state();
    room -= std::min<uint64_t>(room, outcome.letters().size());
    bytes += outcome.ByteSizeLong();
    auto is_last = &input == &*batch.turns().rbegin() || bytes >= 4 * part_bytes
                   || is_late();
    outcome.set_is_last(is_last);
    done(std::move(outcome));
    if (is_last)
      return;
  }
}

} // namespace agora::shards

namespace agora::durable::detail {

// Protobuf writes a string that is no UTF-8, and then refuses to read it. Such
// a state would fail every later turn.
std::string bytes_of(const google::protobuf::Message& message) {
  auto bytes = message.SerializePartialAsString();
  const std::unique_ptr<google::protobuf::Message> copy{message.New()};
  // An empty state deletes its actor, whatever fields are required.
  if (!bytes.empty() && !copy->ParseFromString(bytes))
    throw std::runtime_error{"its " + message.GetTypeName()
                             + " has a string that is no UTF-8, lacks a "
                               "required field, or nests too deeply"};
  return bytes;
}

const std::string& current_key() {
  return shards::require_turn().key;
}

std::chrono::sys_time<std::chrono::milliseconds> current_time() {
  return std::chrono::sys_time<std::chrono::milliseconds>{
    std::chrono::milliseconds{shards::require_turn().now_ms}};
}

void post(const void* tag, const std::string& key,
          const google::protobuf::Message& message,
          std::chrono::milliseconds delay) {
  auto& turn = shards::require_turn();
  if (!turn.refusal)
    turn.refusal = shards::add_letter(turn, tag, key, message, delay);
}

} // namespace agora::durable::detail
