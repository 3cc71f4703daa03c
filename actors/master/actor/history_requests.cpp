// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/history_requests.hpp"

#include "runtime/resources/role_name.hpp"
#include "runtime/security/project_access.hpp"
#include "storage/history/archive.hpp"
#include "storage/history/queries.hpp"

namespace agora::history {

namespace {

constexpr std::chrono::seconds history_read_timeout{30};
constexpr size_t history_reads_limit = 256;
constexpr size_t history_request_bytes = size_t{64} << 10;
/// Searches share a thread, and this is about a second of it.
constexpr uint64_t search_read_limit = uint64_t{256} << 20;

query_context context_for(const master_actor_state& state,
                          const principal_ptr& who) {
  const auto& cluster = state.cluster();
  query_context context{.role = scope_of(who)};
  context.project = project_of(who);
  context.may_audit = !authorize(who, permission::operate, context.role);
  context.applied = {cluster.last_proposed_ns(), state.applied_index};
  context.now_ns = state.leading ? to_nanoseconds(state.clock()) : 0;
  if (context.role.empty())
    return context;
  // The history knows of ended tenants too, unless the end fell into a gap.
  cluster.for_each_framework([&](const framework_record& one) {
    if (one.lineage && one.lineage->declaration().has_tenancy()
        && is_within_role(context.role, one.lineage->declaration().role()))
      context.tenant_since_ns = std::max(
        context.tenant_since_ns,
        one.has_ended() ? one.state_since_ns + 1 : one.subscribed_ns);
    return true;
  });
  return context;
}

template <class Message>
result<session::ToolResponse> in_envelope(const result<Message>& answer) {
  if (!answer)
    return answer.error();
  session::ToolResponse response;
  answer->SerializeToString(std::is_same_v<Message, Answer>
                              ? response.mutable_history()
                              : response.mutable_history_part());
  return response;
}

result<history_read> plan_read(const master_actor_state& state,
                               const principal_ptr& who,
                               const session::ToolRequest& request) {
  if (request.ByteSizeLong() > history_request_bytes)
    return fail(errc::too_large, "a query of the history has at most 64 KiB");
  Query query;
  CopyRequest copy;
  if (!query.ParseFromString(request.query_history())
      || !copy.ParseFromString(request.copy_history()))
    return fail(errc::malformed_message,
                "the query of the history cannot be parsed");
  if (!query.role().empty())
    if (auto denied
        = authorize_in_project(who.get(), permission::view, query.role()))
      return denied;
  history_read read;
  read.is_slow = request.has_copy_history() || query.kind() != Query::EVENTS;
  auto context = context_for(state, who);
  if (!read.is_slow)
    context.read_limit = search_read_limit;
  read.run = [query, copy, context, is_copy = request.has_copy_history(),
              token = state.history_token](const store_reader& data,
                                           replay_cache& cache) {
    auto with_cache = context;
    with_cache.cache = &cache;
    return is_copy ? in_envelope(read_copy(data, copy))
                   : in_envelope(answer_query(data, query, with_cache));
  };
  return read;
}

} // namespace

void ask_history(
  master_ptr self, session_number number, const session::ToolRequest& request,
  const std::function<void(result<session::ToolResponse>)>& done) {
  auto& state = self->state;
  if (!state.history_keeper)
    return done(fail(errc::not_found,
                     "this master keeps no history: its --history-size is 0"));
  const auto& who = state.sessions.at(number).remote.principal();
  auto caller = share_owner(who.get());
  if (caller.empty())
    caller = "session " + std::to_string(number);
  if (!state.history_reads.admits(caller, history_reads_limit)
      || std::cmp_greater(state.history_token.use_count(),
                          2 * history_reads_limit))
    return done(fail(errc::limit_reached,
                     "too many queries wait for the history; try again"));
  auto read = plan_read(state, who, request);
  if (!read)
    return done(read.error());
  read->caller = caller;
  read->deadline = self->clock().now() + history_read_timeout;
  follow_state(state);
  state.history_reads.add(caller);
  self->request(state.history_keeper, history_read_timeout, std::move(*read))
    .then(
      [self, caller, done](session::ToolResponse& response) {
        self->state.history_reads.remove(caller);
        done(std::move(response));
      },
      [self, caller, done](const caf::error& reason) {
        self->state.history_reads.remove(caller);
        done(code_of(reason) != errc::none
               ? reason
               : fail(errc::timeout,
                      "this master's history did not answer in time"));
      });
}

void follow_state(const master_actor_state& state) {
  if (state.settings.recorder)
    state.settings.recorder->follow(state.cluster(), state.applied_index);
}

} // namespace agora::history
