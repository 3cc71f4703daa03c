// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/member/member_commands.hpp"

#include "actors/durable/caller/service_url.hpp"
#include "actors/durable/member/http_front.hpp"
#include "actors/durable/rules.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/json/json_value.hpp"

#include <cstdio>
#include <random>

namespace agora::shards {

namespace {

status write_bytes(std::string_view bytes) {
  return std::fwrite(bytes.data(), 1, bytes.size(), stdout) == bytes.size()
             && std::fflush(stdout) == 0
           ? status{}
           : fail(errc::io_failed, "cannot write the output");
}

std::string read_bytes() {
  std::string bytes(size_t{256} << 10, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), stdin));
  return bytes;
}

status print_line(const std::string& json) {
  return write_bytes(printable_json(json) + '\n');
}

json_value json_of(const program_schema& schema, const std::string& type,
                   const std::string& bytes) {
  auto value = parse_json(schema.to_json(type, bytes));
  return value ? *value : json_value{};
}

json_value json_of(const program_schema& schema, const Letter& letter) {
  json_value shown
    = json_object{{"actor", letter.actor()},
                  {"message", letter.message()},
                  {"body", json_of(schema, letter.message(), letter.body())},
                  {"sender", letter.sender()}};
  if (letter.has_due_ms())
    shown.set("dueMs", letter.due_ms());
  if (letter.has_failure())
    shown.set("failure", letter.failure());
  return shown;
}

result<ActorView> ask_for_view(const member_commands& with, Request request) {
  auto bodies = with.ask({std::move(request)});
  if (!bodies)
    return bodies.error();
  ActorView view;
  view.ParseFromString(bodies->front());
  return view;
}

status call_actor(const member_commands& with,
                  std::span<const std::string> words) {
  auto call = make_call(with.schema, words[1], words[2], words[3], words[4]);
  auto bodies = call ? with.ask({call->request}) : call.error();
  return bodies ? print_line(with.schema.to_json(call->reply, bodies->front()))
                : bodies.error();
}

status show_actor(const member_commands& with, const std::string& actor) {
  if (auto bad = check_actor_name(actor))
    return bad;
  Request request;
  request.set_inspect(actor);
  auto type = with.schema.find_type(actor);
  auto view = type ? ask_for_view(with, request) : type.error();
  if (!view)
    return view.error();
  json_array waiting;
  json_array timers;
  json_array dead;
  for (const auto& letter : view->letters())
    (letter.has_failure()  ? dead
     : letter.has_due_ms() ? timers
                           : waiting)
      .push_back(json_of(with.schema, letter));
  return print_line(to_json(json_object{
    {"actor", actor},
    {"state", json_of(with.schema, (*type)->state(), view->state())},
    {"shard", shard_of(actor, with.settings.layout.size())},
    {"leader", view->leader()},
    {"waiting", waiting},
    {"timers", timers},
    {"deadLetters", dead},
    {"mayHaveMore", view->is_cut()}}));
}

/// It settles only the letters that it prints, so none goes unseen.
status handle_dead_letters(const member_commands& with,
                           const std::string& action,
                           const std::string& actor) {
  json_array letters;
  std::vector<Request> settlements;
  auto is_cut = false;
  for (uint32_t shard = 0; shard < with.settings.layout.size(); ++shard) {
    Request request;
    request.set_shard(shard);
    request.set_list_dead(actor);
    auto view = ask_for_view(with, request);
    if (!view)
      return view.error();
    is_cut = is_cut || view->is_cut();
    request.mutable_settle()->set_retries(action == "retry");
    for (const auto& letter : view->letters()) {
      letters.push_back(json_of(with.schema, letter));
      request.mutable_settle()->add_numbers(letter.number());
    }
    settlements.push_back(std::move(request));
  }
  auto bad = print_line(
    to_json(json_object{{"deadLetters", letters}, {"mayHaveMore", is_cut}}));
  if (bad || (action != "retry" && action != "drop"))
    return bad;
  auto settled = with.ask(std::move(settlements));
  return settled ? status{} : settled.error();
}

} // namespace

status member_commands::run(std::span<const std::string> words) const {
  auto is = [&](std::string_view verb, size_t arguments) {
    return words[0] == verb && words.size() == arguments + 1;
  };
  auto shards = static_cast<uint32_t>(settings.layout.size());
  if (is("call", 4))
    return call_actor(*this, words);
  if (is("show", 1))
    return show_actor(*this, words[1]);
  if (is("letters", 2))
    return handle_dead_letters(*this, words[1], words[2]);
  if (words[0] == "check") {
    std::vector<uint32_t> asked_shards;
    for (const auto& word : words.subspan(1))
      asked_shards.push_back(leading_number<uint32_t>(word));
    return check_upgrade(ask, schema, asked_shards);
  }
  if (is("backup", 0))
    return write_backup(ask, shards, std::random_device{}(), write_bytes);
  if (is("restore", 0))
    return load_backup(ask, schema, shards, settings.shard.shard, read_bytes);
  if (is("url", 0))
    return write_bytes(
      to_string(service_url{settings.layout[0], settings.http_addresses,
                            settings.token, settings.ca}));
  if (is("ca", 0))
    return write_bytes(settings.ca);
  return fail(errc::invalid_config,
              "this program does not know that command; build it with a "
              "newer Agora");
}

} // namespace agora::shards
