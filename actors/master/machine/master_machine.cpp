// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/machine/master_machine.hpp"

#include "actors/master/transfers/transfer_handler.hpp"
#include "actors/master/demands/demand_listings.hpp"
#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/external/external_handler.hpp"
#include "actors/master/network/network_handler.hpp"
#include "actors/master/notify/channel_requests.hpp"
#include "runtime/metrics/latencies.hpp"
#include "actors/master/operator/request_access.hpp"
#include "actors/master/agents/machine_handler.hpp"
#include "actors/master/machine/entry_application.hpp"
#include "actors/master/operator/cluster_changes.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/check.hpp"
#include "actors/master/tasks/image_pulls.hpp"
#include "actors/master/tasks/task_relays.hpp"
#include "storage/history/entry_clock.hpp"
#include "storage/history/recorder.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

/// With more in flight, entries are parsed again: a message takes ten times the
/// memory of its bytes.
constexpr size_t kept_messages_bytes = size_t{1} << 20;

/// Both times are the log's, so a launch may span a failover.
void record_launches(const cluster_state& state, const applied_entry& applied) {
  for (const auto& change : applied.transitions)
    if (change.to == v1::TASK_RUNNING && (change.from == v1::TASK_STAGING || change.from == v1::TASK_STARTING))
      if (const auto* task = state.find_task(change.key))
        record_latency(master_latency::launch, std::chrono::nanoseconds{applied.time_ns - task->launched_ns});
}

} // namespace

master_machine::master_machine(master_settings settings, cluster_state state,
                               epoch own, time_point now, wall_time wall,
                               uint64_t applied_index)
  : context_{std::move(settings),
             std::move(state),
             {},
             {},
             {},
             offer_book{own},
             {},
             {},
             {},
             own,
             now,
             wall,
             applied_index,
             now,
             wall} {
  last_proposed_ns_ = context_.state.last_proposed_ns();
  context_.external
    = std::make_shared<external::external_handler>(context_, offers_);
  context_.transfers
    = std::make_shared<transfer_handler>(context_, offers_, roles_, drains_);
  context_.network
    = std::make_shared<network::network_handler>(context_, offers_);
}

void master_machine::at(time_point now, wall_time wall) {
  context_.now = now;
  context_.wall = wall;
}

void master_machine::begin(const std::string& cluster_id) {
  if (context_.state.cluster_id().empty()) {
    cluster::Entry founded;
    founded.mutable_cluster_founded()->set_cluster_id(cluster_id);
    context_.out.propose(std::move(founded));
  }
  cluster::Entry term;
  auto& own = *term.mutable_term_started()->mutable_epoch();
  own.set_generation(context_.own_epoch.generation);
  own.set_term(context_.own_epoch.term);
  context_.out.propose(std::move(term));
  agents_.begin();
  frameworks_.begin();
}

std::optional<uint32_t> master_machine::raise_version(uint32_t understood) {
  auto raised
    = raise_.review(context_.state.version(), understood, context_.settings);
  backup_poll_.reset();
  if (raise_.awaited() != 0)
    backup_poll_ = context_.now + version_raise::backup_poll_interval;
  if (!raised)
    return std::nullopt;
  auto version = raised->version();
  context_.out.propose(std::move(*raised));
  return version;
}

// -- sessions -----------------------------------------------------------------

void master_machine::session_opened(session_number session, principal_ptr who,
                                    const std::string& scheduler_software) {
  if (!scheduler_software.empty())
    context_.scheduler_software[session] = scheduler_software;
  if (who)
    context_.principals[session] = std::move(who);
  context_.open_sessions.insert(session);
}

void master_machine::session_lost(const session_down& down) {
  context_.open_sessions.erase(down.number);
  context_.scheduler_software.erase(down.number);
  context_.scheduler_runtimes.erase(down.number);
  calls_of_.erase(down.number);
  receipts_.session_lost(down.number);
  context_.watchers.erase(down.number);
  context_.sending.erase(down.number);
  tasks_.session_lost(down.number);
  agents_.session_lost(down.number, down.reason, down.silent_for);
  frameworks_.session_lost(down.number, down.reason);
  states_.session_lost(down.number);
  tools_.node_reports().session_lost(down.number);
  context_.principals.erase(down.number);
}

void master_machine::from_agent(session_number session,
                                session::AgentToMaster& body) {
  for (auto& message : *body.mutable_messages()) {
    context_.counters.count(message);
    if (message.has_attach()) {
      agents_.attach(session, *message.mutable_attach());
      continue;
    }
    // Before the attachment is applied, an agent has nothing to say; what it
    // says all the same, it will say again.
    if (auto agent = context_.agents.agent_of(session))
      handle(*agent, message);
  }
}

void master_machine::handle(const agent_id& agent,
                            session::AgentMessage& message) {
  switch (message.message_case()) {
    case session::AgentMessage::kTasksConfirmed:
      return tasks_.confirm(agent, message.tasks_confirmed());
    case session::AgentMessage::kStatuses:
      return tasks_.take_statuses(agent, *message.mutable_statuses());
    case session::AgentMessage::kExecutorEnded:
      return tasks_.executor_ended(agent, message.executor_ended());
    case session::AgentMessage::kFrameworkMessage:
      return tasks_.message_to_framework(agent, message.framework_message());
    case session::AgentMessage::kFilesWritten:
      return relay_files_written(context_, agent,
                                 *message.mutable_files_written());
    case session::AgentMessage::kImagePull:
      return relay_pull_report(context_, agent, message.image_pull());
    case session::AgentMessage::kExternalVolumes:
      return context_.external->take_report(agent, message.external_volumes());
    case session::AgentMessage::kNodeReport:
      return tools_.node_reports().take(agent, message.node_report());
    case session::AgentMessage::kNetwork:
      return context_.network->take_report(agent, message.network());
    case session::AgentMessage::kUseReport:
      if (const auto& recorder = context_.settings.recorder)
        recorder->add_use(std::move(*message.mutable_use_report()));
      return;
    case session::AgentMessage::kUsage:
      return relay_usage(context_, agent, message.usage());
    case session::AgentMessage::kTransfers:
      return context_.transfers->take_report(agent, message.transfers());
    case session::AgentMessage::kHostCondition:
      drains_.take_condition(agent, message.host_condition());
      return agents_.condition_changed(agent, message.host_condition());
    case session::AgentMessage::kLending:
      return agents_.lending_changed(agent, message.lending());
    case session::AgentMessage::kIdentityProbe:
      return agents_.probe_answered(agent, message.identity_probe());
    case session::AgentMessage::kVolumeRemoved:
      return operations_.volume_removed(agent, message.volume_removed());
    case session::AgentMessage::kUnrequestedDisk:
      return roles_.take_disk_report(
        agent, std::move(*message.mutable_unrequested_disk()));
    case session::AgentMessage::kDetach:
      if (auto session = context_.agents.session_of(agent))
        context_.out.close(*session,
                           fail(errc::session_lost, message.detach().reason()));
      return;
    default:
      return; // Of a newer version, which knows that older ones ignore it.
  }
}

void master_machine::from_tool(session_number session,
                               session::ToolRequests& body) {
  auto who = context_.principal_of(session);
  for (auto& request : *body.mutable_requests()) {
    auto first = context_.out.proposals.size();
    tools_.handle(session, request);
    if (who && first < context_.out.proposals.size()
        && !request.has_append_audit() && !request.has_create_login()
        && !request.has_check_token() && !notify::is_for_notifier(request)
        && (!request.has_https() || https::is_configuration(request.https())))
      audit_proposal(first, audit_of(*who, request, context_.state));
  }
}

void master_machine::audit_proposal(size_t first, session::AuditRecord record) {
  if (first < context_.out.proposals.size())
    *context_.out.proposals.back().entry.mutable_audit() = std::move(record);
}

void master_machine::barrier_passed(session_number session,
                                    const session::StateRequest& request) {
  states_.barrier_passed(session, request);
}

void master_machine::barrier_failed(session_number session,
                                    const session::StateRequest& request,
                                    const status& reason) {
  states_.barrier_failed(session, request, reason);
}

// -- allocator ----------------------------------------------------------------

void master_machine::planned(planned_offers offers) {
  auto decisions = offers.decisions;
  offers_.send_offers(std::move(offers));
  if (!decisions)
    return;
  for (const auto& offer : decisions->rescinds)
    offers_.rescind(offer.agent, offer.framework, offer.role);
  for (const auto& victim : decisions->preemptions)
    preemptions_.preempt(victim);
  demands_.take_statuses(decisions->statuses);
}

void master_machine::previewed(session_number session,
                               const session::ToolRequest& request,
                               result<demand_preview> preview) {
  if (!preview)
    return tools_.failed(session, request.id(), preview.error());
  answer_preview({context_, session, request}, *preview->decisions);
}

void master_machine::explained(
  session_number session, uint64_t request_id,
  result<session::FrameworkExplanation> explanation) {
  if (!explanation)
    return tools_.failed(session, request_id, explanation.error());
  tools_.explained(session, request_id, std::move(*explanation));
}

void master_machine::shares_known(session_number session,
                                  const session::ToolRequest& request,
                                  result<share_report> shares) {
  if (!shares)
    return tools_.failed(session, request.id(), shares.error());
  tools_.shares_known(session, request, *shares);
}

// -- log ----------------------------------------------------------------------

uint32_t master_machine::version_of(const cluster::Entry& entry) const {
  if (entry.has_cluster_version_raised())
    return entry.cluster_version_raised().version();
  // A cluster begins with the newest version.
  auto version = context_.state.version();
  if (version == 0)
    version = cluster_version;
  AGORA_CHECK(feature_of(entry.entry_case()).since <= version);
  return version;
}

std::vector<std::string>
master_machine::stamp(std::vector<master_outbox::proposal> proposals) {
  last_proposed_ns_
    = std::max(last_proposed_ns_, to_nanoseconds(context_.wall));
  std::vector<std::string> payloads;
  payloads.reserve(proposals.size());
  for (auto& proposal : proposals) {
    proposal.entry.set_version(version_of(proposal.entry));
    proposal.entry.set_proposed_ns(last_proposed_ns_);
    history::stamp_clock(proposal.entry, to_nanoseconds(context_.wall));
    payloads.push_back(proposal.entry.SerializeAsString());
    in_flight_bytes_ += payloads.back().size();
    contexts_.push_back({std::move(proposal.why), payloads.back().size(), context_.now});
    if (in_flight_bytes_ <= kept_messages_bytes
        && (proposal.entry.has_tasks_updated()
            || proposal.entry.has_tasks_accepted()))
      contexts_.back().message
        = std::make_unique<cluster::Entry>(std::move(proposal.entry));
  }
  return payloads;
}

status master_machine::apply(const log_entry& entry, write_batch& changes) {
  auto is_own
    = entry.term == context_.own_epoch.term && entry.index >= first_own_;
  std::unique_ptr<cluster::Entry> known;
  if (is_own && !contexts_.empty())
    known = std::move(contexts_.front().message);
  AGORA_CHECK(!known || contexts_.front().bytes == entry.payload.size());
  return apply_entry(
    context_.state, entry, changes,
    [&](const applied_entry& applied, const cluster::Entry& parsed) {
      context_.applied_index = entry.index;
      if (const auto& recorder = context_.settings.recorder)
        recorder->record(context_.state, applied, parsed);
      // What an earlier leader proposed has nobody left to answer.
      if (!is_own) {
        overtaken_ = true;
        return;
      }
      await_overtaken();
      AGORA_CHECK(!contexts_.empty());
      auto [why, bytes, proposed, taken] = std::move(contexts_.front());
      contexts_.pop_front();
      in_flight_bytes_ -= bytes;
      receipts_.own_entry_applied(applied.rejected, context_.out);
      record_latency(master_latency::commit, context_.now - proposed);
      record_launches(context_.state, applied);
      spread(applied, parsed, why);
    },
    known.get());
}

void master_machine::skip(const log_entry& entry) {
  AGORA_CHECK(entry.kind != entry_kind::command);
  context_.applied_index = entry.index;
}

cluster_state master_machine::release_state() {
  return std::move(context_.state);
}

void master_machine::spread(const applied_entry& what,
                            const cluster::Entry& entry,
                            proposal_context& why) {
  // First, so that the allocator's books are right for all that follows.
  offers_.applied(what, entry, why);
  // An agent is answered before it is told anything else.
  agents_.applied(what, entry, why);
  // A framework hears of its tasks' ends before its session is closed.
  tasks_.applied(what, entry, why);
  // A scheduler gets SUBSCRIBED before any event of the handlers below.
  frameworks_.applied(what, why);
  states_.applied(what, entry, why);
  tools_.applied(what, why);
  // A changed agent is announced before its limits are released, and before
  // its drain goes on.
  maintenance_.applied(what, entry);
  roles_.applied(what, entry);
  growth_.applied(what, entry);
  drains_.applied(what, entry, why);
  begin_security(context_, what);
  context_.counters.count(what);
  watches_.applied(what);
  tenant_upgrades_.applied(what, entry);
  listing_.applied(what, entry);
  frameworks_.gate().applied(what, entry);
  demands_.applied(what, entry);
  preemptions_.applied(what);
  restored_gangs_.applied(what, why);
  orphans_.applied(what, entry);
  context_.external->applied(what, entry);
  context_.transfers->applied(what, entry);
  rotation_.applied(entry);
  context_.network->applied(what, entry);
  publish_changes(context_, what);
  machine_handler{context_}.applied(what, offers_);
  // Last, because it may take the parent's next call.
  children_.applied(what, why);
}

} // namespace agora
