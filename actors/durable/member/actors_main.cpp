// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/caller/caller_actor.hpp"
#include "actors/durable/member/member_commands.hpp"
#include "actors/durable/member/member_server.hpp"
#include "actors/durable/rules.hpp"
#include "actors/durable/worker/worker_process.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/log_setup.hpp"
#include "runtime/node/node_config.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/workers/owned_actor.hpp"

#include <caf/actor_system.hpp>

#include <future>

namespace agora::shards {

namespace {

result<std::vector<std::string>> ask_and_wait(const caller_actor& caller,
                                              std::vector<Request> requests) {
  std::vector<std::future<Answer>> answers;
  for (auto& request : requests) {
    auto promise = std::make_shared<std::promise<Answer>>();
    answers.push_back(promise->get_future());
    caf::anon_send(caller, asked{std::move(request), [promise](Answer answer) {
                                   promise->set_value(std::move(answer));
                                 }});
  }
  std::vector<std::string> bodies;
  status failure;
  for (auto& pending : answers) {
    auto answer = pending.get();
    failure = failure ? failure : failure_of(answer);
    bodies.push_back(std::move(*answer.mutable_body()));
  }
  if (failure)
    return failure;
  return bodies;
}

status run_command(const member_settings& settings,
                   const program_schema& schema,
                   const std::vector<std::string>& words) {
  if (auto bad = set_up_log({"error", {}}))
    return bad;
  node_config config{2};
  caf::actor_system system{config};
  auto link = system.spawn(tcp_link, tcp_link_options{});
  auto peers = split_words(join_words(settings.layout, ","), ",");
  auto caller = spawn_caller(
    system, {{peers.begin(), peers.end()}, link, secure_random(12)});
  const std::array actors{own_actor(link), own_actor(caller)};
  return member_commands{settings, schema,
                         std::bind_front(ask_and_wait, caller)}
    .run(words);
}

int report_failure(const status& why) {
  constexpr int exit_not_found = 4;
  std::fprintf(stderr, "%s\n", printable(describe(why)).c_str());
  return code_of(why) == errc::invalid_config ? exit_usage
         : code_of(why) == errc::not_found    ? exit_not_found
                                              : 1;
}

} // namespace

} // namespace agora::shards

namespace agora::durable {

int actors_main(int argc, char** argv, const std::vector<actor_type>& types) {
  using namespace shards;
  const std::vector<std::string> words{argv + 1, argv + argc};
  if (words == std::vector<std::string>{"worker"})
    return run_worker(types, read_worker_memory());
  auto schema = program_schema::read(schema_of(types));
  if (!schema)
    return report_failure(schema.error());
  if (words.empty() || words[0].starts_with('-')) {
    std::printf("This program has durable actors. Run it with:\n"
                "  agora actors deploy /NAME %s --wait\n",
                argv[0]);
    return words.empty() ? exit_usage : 0;
  }
  auto settings = read_member_settings();
  if (!settings)
    return report_failure(settings.error());
  set_process_credentials(settings->credentials);
  if (words[0] == "serve")
    return serve_member(*settings);
  auto failure = run_command(*settings, **schema, words);
  return failure ? report_failure(failure) : 0;
}

} // namespace agora::durable
