// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/framework_state/framework_state_desk.hpp"

#include "actors/master/framework_state/state_listing.hpp"
#include "runtime/base/check.hpp"
#include "runtime/contract/state_limits.hpp"
#include "runtime/json/json_value.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

status no_framework() {
  return fail(errc::stale_incarnation,
              "this session holds no framework: its scheduler has not "
              "subscribed yet, or another one has since");
}

status check_prefix(const std::string& prefix) {
  if (prefix.size() <= state_key_bytes)
    return {};
  return fail(errc::invalid_argument,
              "prefix has " + std::to_string(prefix.size())
                + " bytes; the limit is " + std::to_string(state_key_bytes));
}

std::string describe_state_limits(const framework_record& framework,
                                  const framework_state_settings& limits) {
  auto is_keyed = framework.is_long_lived();
  return to_json(json_object{
    {"valueBytes", limits.value_bytes},
    {"keys", is_keyed ? limits.keyed_keys : limits.keys},
    {"bytes", is_keyed ? limits.keyed_total_bytes : limits.total_bytes}});
}

} // namespace

framework_state_desk::framework_state_desk(master_context& context)
  : context_(context) {
  // nop
}

// -- requests -----------------------------------------------------------------

void framework_state_desk::handle(session_number session,
                                  session::StateRequest& request) {
  using wire = session::StateRequest;
  auto held = context_.frameworks.framework_of(session);
  auto* framework = held ? context_.state.find_framework(*held) : nullptr;
  if (framework == nullptr)
    return refuse(session, request.id(), no_framework());
  status bad;
  switch (request.request_case()) {
    case wire::kStore:
    case wire::kErase:
    case wire::kTransact:
      return change(session, *framework, request);
    case wire::kWatch:
    case wire::kUnwatch:
      return watch(session, request);
    case wire::kFetch:
      if (request.fetch().key() == state_limits_key)
        return answer(session, request.id()).mutable_value()->set_value(
          describe_state_limits(*framework, context_.settings.framework_state));
      bad = check_state_key(request.fetch().key());
      break;
    case wire::kList:
      bad = check_prefix(request.list().prefix());
      break;
    default:
      bad = fail(errc::invalid_argument,
                 "the request is of no kind that this master knows");
  }
  auto bytes = request.ByteSizeLong();
  if (!bad)
    bad = check_window(session, bytes);
  if (bad)
    return refuse(session, request.id(), bad);
  begin(session, bytes);
  master_outbox::state_read read{session, std::move(request)};
  auto pending = pending_.find(framework->id);
  if (pending == pending_.end())
    context_.out.state_reads.push_back(std::move(read));
  else
    pending->second.reads.emplace_back(
      pending->second.applied + pending->second.all.size(), std::move(read));
}

void framework_state_desk::barrier_passed(
  session_number session, const session::StateRequest& request) {
  if (!sessions_.contains(session))
    return;
  end(session, request.ByteSizeLong());
  auto held = context_.frameworks.framework_of(session);
  auto* framework = held ? context_.state.find_framework(*held) : nullptr;
  if (framework == nullptr)
    return refuse(session, request.id(), no_framework());
  auto& space = framework->space;
  if (request.has_list()) {
    *answer(session, request.id()).mutable_list()
      = list_state(space, request.list(), context_.settings);
    return;
  }
  auto& key = request.fetch().key();
  auto* found = space.find(key);
  if (found == nullptr)
    return refuse(session, request.id(),
                  fail(errc::not_found, "key \"" + key
                                          + "\" of the framework's state is "
                                            "not there"));
  *answer(session, request.id()).mutable_value()
    = describe_value(key, *found, true);
}

void framework_state_desk::barrier_failed(session_number session,
                                          const session::StateRequest& request,
                                          const status& reason) {
  if (!sessions_.contains(session))
    return;
  end(session, request.ByteSizeLong());
  refuse(session, request.id(), reason);
}

void framework_state_desk::watch(session_number session,
                                 const session::StateRequest& request) {
  auto watches = request.has_watch();
  auto& prefix
    = watches ? request.watch().prefix() : request.unwatch().prefix();
  if (auto bad = check_prefix(prefix))
    return refuse(session, request.id(), bad);
  auto& all = sessions_[session].watches;
  auto limit = context_.settings.framework_state.watches;
  if (!watches)
    all.erase(prefix);
  else if (all.size() >= limit && !all.contains(prefix))
    return refuse(session, request.id(),
                  fail(errc::limit_reached,
                       "the session watches " + std::to_string(all.size())
                         + " prefixes already, which is the limit"));
  else
    all.insert(prefix);
  answer(session, request.id()).set_watching_from(context_.applied_index);
}

// -- changes ------------------------------------------------------------------

void framework_state_desk::change(session_number session,
                                  const framework_record& framework,
                                  session::StateRequest& request) {
  auto& store = request.store();
  auto& key = request.has_store() ? store.key() : request.erase().key();
  auto bad
    = request.has_transact()
        ? check_transaction(context_.state, request.transact().operations())
        : check_state_key(key);
  constexpr size_t events_bytes_limit = size_t{1} << 20;
  if (!bad && request.transact().events().size() > events_bytes_limit)
    bad = fail(errc::too_large, "the transaction's events exceed 1 MiB");
  if (!bad && (request.client() == 0 || request.id() == 0))
    bad = fail(errc::invalid_argument, "the request has no client, or no id");
  if (bad)
    return refuse(session, request.id(), bad);
  if (is_old_request(framework.space, request.client(), request.id()))
    return repeat(session, framework.space, request.client(), request.id());
  auto open = sessions_.find(session);
  if (open != sessions_.end()
      && open->second.proposed.contains({request.client(), request.id()}))
    return; // It is answered once, when it is applied.
  static const pending_writes none;
  auto pending = pending_.find(framework.id);
  auto writes = writes_of(request);
  bad = (pending != pending_.end() ? pending->second.all : none)
          .check_room(framework, writes, context_.settings.framework_state);
  if (!bad)
    bad = check_window(session, request.ByteSizeLong());
  if (bad)
    return refuse(session, request.id(), bad);
  propose(session, framework, request, std::move(writes));
}

status framework_state_desk::check_window(session_number session,
                                          size_t bytes) const {
  auto& limits = context_.settings.framework_state;
  auto found = sessions_.find(session);
  if (found == sessions_.end())
    return {};
  auto& open = found->second;
  if (open.requests < limits.requests
      && open.bytes + bytes <= limits.request_bytes)
    return {};
  return fail(errc::limit_reached,
              std::to_string(open.requests) + " requests with "
                + std::to_string(open.bytes)
                + " bytes wait for an answer already; at most "
                + std::to_string(limits.requests) + " with "
                + std::to_string(limits.request_bytes) + " bytes may");
}

void framework_state_desk::propose(session_number session,
                                   const framework_record& framework,
                                   session::StateRequest& request,
                                   std::vector<key_write> writes) {
  proposed_state_change why{session, framework.id, request.client(),
                            request.id(), request.ByteSizeLong()};
  cluster::Entry entry;
  auto& what = *entry.mutable_framework_state_changed();
  what.mutable_framework_id()->set_value(framework.id.text());
  what.set_incarnation(context_.frameworks.incarnation_of(framework.id));
  what.set_client(request.client());
  what.set_request(request.id());
  what.set_answered_below(request.answered_below());
  auto take = [&](auto& wanted) {
    what.mutable_key()->swap(*wanted.mutable_key());
    if (wanted.has_expected_version())
      what.set_expected_version(wanted.expected_version());
  };
  if (request.has_store()) {
    take(*request.mutable_store());
    what.mutable_value()->swap(*request.mutable_store()->mutable_value());
  } else if (request.has_erase()) {
    take(*request.mutable_erase());
  } else {
    what.mutable_operations()->Swap(
      request.mutable_transact()->mutable_operations());
    if (request.transact().has_events())
      what.set_events(request.transact().events());
  }
  pending_[framework.id].all.push(std::move(writes));
  begin(session, why.bytes);
  sessions_[session].proposed.insert({why.client, why.id});
  context_.out.propose(std::move(entry), std::move(why));
}

// -- what was applied ---------------------------------------------------------

void framework_state_desk::applied(const applied_entry& what,
                                   const cluster::Entry& entry,
                                   const proposal_context& why) {
  if (const auto* asked = std::get_if<proposed_state_change>(&why))
    request_applied(what, *asked);
  if (what.state_changed)
    change_applied(*what.state_changed,
                   entry.framework_state_changed().operations());
}

void framework_state_desk::request_applied(const applied_entry& applied,
                                           const proposed_state_change& why) {
  auto pending = pending_.find(why.framework);
  AGORA_CHECK(pending != pending_.end());
  auto& all = pending->second.all;
  all.pop();
  ++pending->second.applied;
  for (auto& reads = pending->second.reads;
       !reads.empty() && reads.front().first <= pending->second.applied;
       reads.pop_front())
    context_.out.state_reads.push_back(std::move(reads.front().second));
  if (all.size() == 0)
    pending_.erase(pending);
  auto open = sessions_.find(why.session);
  if (open == sessions_.end())
    return;
  open->second.proposed.erase({why.client, why.id});
  end(why.session, why.bytes);
  if (applied.state_changed)
    return tell(why.session, applied.state_changed->outcome);
  auto* framework = context_.state.find_framework(why.framework);
  if (code_of(applied.rejected) == errc::already_exists && framework != nullptr)
    return repeat(why.session, framework->space, why.client, why.id);
  refuse(why.session, why.id, applied.rejected);
}

void framework_state_desk::change_applied(const framework_state_change& change,
                                          const state_operations& operations) {
  auto session = context_.frameworks.session_of(change.framework);
  if (change.outcome.has_code() || !session)
    return;
  auto found = sessions_.find(*session);
  if (found == sessions_.end())
    return;
  auto& watches = found->second.watches;
  auto tell_watcher = [&](const std::string& key, const std::string* value) {
    if (std::none_of(watches.begin(), watches.end(), [&](auto& prefix) {
          return key.starts_with(prefix);
        }))
      return;
    auto& news = context_.out.state_changes[*session].emplace_back();
    news.set_key(key);
    news.set_version(change.outcome.version());
    if (value != nullptr)
      news.set_value(*value);
  };
  if (change.changed)
    tell_watcher(change.key, change.value);
  for (auto& operation : operations)
    if (operation.has_value() || operation.has_erase())
      tell_watcher(operation.key(),
                   operation.has_value() ? &operation.value() : nullptr);
}

void framework_state_desk::session_lost(session_number session) {
  sessions_.erase(session);
}

// -- answers ------------------------------------------------------------------

void framework_state_desk::begin(session_number session, size_t bytes) {
  auto& open = sessions_[session];
  ++open.requests;
  open.bytes += bytes;
}

void framework_state_desk::end(session_number session, size_t bytes) {
  auto& open = sessions_.at(session);
  AGORA_CHECK(open.requests > 0 && open.bytes >= bytes);
  --open.requests;
  open.bytes -= bytes;
}

session::StateAnswer& framework_state_desk::answer(session_number session,
                                                   uint64_t id) {
  auto& made = context_.out.state_answers[session].emplace_back();
  made.set_id(id);
  return made;
}

void framework_state_desk::refuse(session_number session, uint64_t id,
                                  const status& reason) {
  auto& made = answer(session, id);
  made.set_code(to_string(code_of(reason)));
  made.set_text(text_of(reason));
}

void framework_state_desk::repeat(session_number session,
                                  const framework_space& space, uint64_t client,
                                  uint64_t id) {
  if (auto* outcome = find_state_outcome(space, client, id))
    return tell(session, *outcome);
  // To a framework, not_found would mean that there is no such key.
  refuse(session, id,
         fail(errc::timeout, "whether request " + std::to_string(id)
                               + " was done is not known any more: later ones "
                                 "of this driver were answered"));
}

void framework_state_desk::tell(session_number session,
                                const cluster::FrameworkStateOutcome& outcome) {
  auto& made = answer(session, outcome.request());
  if (!outcome.has_code()) {
    made.set_version(outcome.version());
    return;
  }
  made.set_code(outcome.code());
  made.set_text(outcome.text());
  if (outcome.has_found_version())
    made.set_found_version(outcome.found_version());
}

} // namespace agora
