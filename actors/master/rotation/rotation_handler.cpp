// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/rotation/rotation_handler.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/launch_access.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

namespace agora {

namespace {

using session::Principal;
using session::Rotation;

constexpr size_t key_report_bytes = 1024;
constexpr size_t servers_per_token = 1024;
/// A master or a server that is silent for longer counts as stopped.
constexpr std::chrono::seconds key_report_ttl{8};

/// A review walks all agents.
constexpr std::chrono::milliseconds rotation_review_pause{250};
/// Each agent that is asked costs the masters a handshake and a certificate.
constexpr size_t agents_asked_per_review = 100;
constexpr std::chrono::seconds agent_report_timeout{5};

constexpr size_t resealed_bytes_per_entry = size_t{256} << 10;
/// Of the lists for people.
constexpr size_t rotation_names_limit = 20;

/// Every entry of a rotation begins with its record.
cluster::AccessChanged change_with(const Rotation& rotation) {
  cluster::AccessChanged change;
  *change.add_put()->mutable_rotation() = rotation;
  return change;
}

} // namespace

key_ring& rotation_handler::keys() const {
  return context_.settings.authority->keys();
}

const access_table& rotation_handler::access() const {
  return context_.state.access();
}

bool rotation_handler::may_propose() const {
  return !context_.rotation.is_proposing
         && context_.state.current_epoch() == context_.own_epoch;
}

status rotation_handler::rotate(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  auto rotation = access().rotation();
  auto is_caught_up
    = access().find(access_keys::key)->key() == keys().current().fingerprint();
  if (!may_propose() || (rotation.step() == Rotation::DONE && !is_caught_up))
    return fail(errc::limit_reached, "a step is being logged; try again");
  const auto& options = call.request.rotate_keys();
  if (options.prepare() && rotation.step() > Rotation::DISTRIBUTE)
    return fail(errc::conflict,
                "a rotation is in progress, and its key is in use already");
  *rotation.mutable_options() = options;
  auto is_running = rotation.step() != Rotation::DONE
                    && rotation.new_key() == keys().newest().fingerprint();
  auto change
    = is_running     ? change_with(rotation)
      : is_caught_up ? begin(
          keys().stage(keys().current().successor(context_.wall)), options)
                     : begin(keys().current(), options);
  std::shared_ptr<session::TokenInfo> answer;
  if (context_.principal_of(call.session)->id()
      == key_id_of(change.put(0).rotation().old_key())) {
    answer = std::make_shared<session::TokenInfo>();
    answer->set_token(keys().newest().first_admin_token());
  }
  propose(std::move(change),
          proposed_for_tool{call.session, call.request.id(), answer});
  return {};
}

cluster::AccessChanged
rotation_handler::begin(const cluster_key& next,
                        const session::RotateKeys& options) const {
  Rotation rotation;
  rotation.set_step(Rotation::DISTRIBUTE);
  rotation.set_new_key(next.fingerprint());
  rotation.set_old_key(access().find(access_keys::key)->key());
  if (keys().current().fingerprint() == rotation.old_key())
    rotation.set_old_ca(keys().current().ca());
  rotation.set_started_ns(to_nanoseconds(context_.wall));
  *rotation.mutable_options() = options;
  *rotation.mutable_kept_tokens() = access().rotation().kept_tokens();
  auto change = change_with(rotation);
  // The first administrator's token can be computed from its key.
  if (const auto* admin
      = access().find(access_keys::tokens, key_id_of(rotation.old_key()))) {
    auto& token = *change.add_put()->mutable_token() = admin->token();
    token.mutable_principal()->set_id(key_id_of(rotation.new_key()));
    token.set_hash(sha256_of(next.first_admin_token()));
  }
  return change;
}

void rotation_handler::propose(cluster::AccessChanged change,
                               proposal_context why) {
  auto& book = context_.rotation;
  book.is_proposing = true;
  if (const auto& next = change.put(0).rotation();
      next.step() != access().rotation().step()
      || next.new_key() != access().rotation().new_key()) {
    note_waiting({});
    book.least_waiting = SIZE_MAX;
    book.progress_at = context_.now;
    book.agents.clear();
    book.asked.clear();
    book.tokens.clear();
  }
  cluster::Entry entry;
  *entry.mutable_access_changed() = std::move(change);
  context_.out.propose(std::move(entry), std::move(why));
}

void rotation_handler::propose_step(cluster::AccessChanged change) {
  Principal leader;
  leader.set_level(Principal::MASTER);
  const auto& rotation = change.put(0).rotation();
  auto record = make_audit_record(
    leader, "rotation_" + ascii_lower(Rotation::Step_Name(rotation.step())),
    key_id_of(rotation.new_key()), "");
  propose(std::move(change));
  *context_.out.proposals.back().entry.mutable_audit() = std::move(record);
}

void rotation_handler::applied(const cluster::Entry& entry) {
  const auto& change = entry.access_changed();
  if (!change.put().empty() && change.put(0).has_rotation())
    context_.rotation.is_proposing = false;
}

result<session::KeyUpdate>
rotation_handler::take_report(const Principal& who,
                              const session::KeyReport& report) {
  if (auto denied = authorize(&who, permission::serve))
    return denied;
  if (report.ByteSizeLong() > key_report_bytes)
    return fail(errc::too_large, "a report of keys has at most 1 KiB");
  auto& book = context_.rotation;
  const auto& rotation = access().rotation();
  session::KeyUpdate update;
  update.set_ca(keys().authorities());
  update.set_is_rotating(rotation.step() != Rotation::DONE);
  if (who.level() == Principal::AGENT) {
    if (update.is_rotating())
      book.agents[who.id()] = report;
  } else if (who.level() != Principal::MASTER) {
    auto& processes = book.servers[who.id()];
    if (processes.size() < servers_per_token)
      processes[report.process()] = {report, who, context_.now};
  } else if (book.members.contains(report.master())) {
    book.masters[report.master()] = {report, who, context_.now};
    if (rotation.step() == Rotation::DISTRIBUTE
        && report.stored_key() != rotation.new_key()
        && keys().newest().fingerprint() == rotation.new_key())
      update.set_next_key(keys().newest().text());
    review();
  }
  return update;
}

void rotation_handler::update_book() {
  auto& book = context_.rotation;
  book.reviewed_at = context_.now;
  auto is_stale = [this](const auto& entry) {
    return context_.now - entry.second.at > key_report_ttl;
  };
  std::erase_if(book.masters, is_stale);
  for (auto& [token, processes] : book.servers)
    std::erase_if(processes, is_stale);
  std::erase_if(book.servers, [](const auto& entry) {
    return entry.second.empty();
  });
  if (access().rotation().step() != Rotation::RENEW)
    return;
  // The old key's holder cannot guess a nonce, so these tokens stay secret.
  for (const auto& [session, who] : context_.principals)
    if (who->has_nonce() && who->level() == Principal::OPERATOR
        && book.tokens.size() < access_table::records_limit)
      book.tokens.emplace(digest_of_claims(*who), *who);
}

void rotation_handler::review() {
  if (context_.now < context_.rotation.reviewed_at + rotation_review_pause)
    return;
  update_book();
  if (!may_propose())
    return;
  const auto& rotation = access().rotation();
  const auto& own = keys().current();
  // An older backup was restored with a newer key.
  if (own.fingerprint() != access().find(access_keys::key)->key()
      && own.fingerprint() != rotation.new_key())
    return propose_step(begin(own, {}));
  if (rotation.step() == Rotation::DONE)
    return;
  // The backup was made at --prepare, and its key has come into use since.
  if (rotation.options().prepare() && own.fingerprint() == rotation.new_key()) {
    auto resumed = rotation;
    resumed.clear_options();
    return propose(change_with(resumed));
  }
  // The last leader has not handed its key on. Nothing has used that one yet.
  if (rotation.step() == Rotation::DISTRIBUTE
      && keys().newest().fingerprint() != rotation.new_key())
    return propose_step(
      begin(keys().stage(own.successor(context_.wall)), rotation.options()));
  auto survey = survey_rotation(context_);
  auto plan = plan_rotation(rotation, survey.facts);
  note_waiting(plan.waiting_for);
  ask_agents(survey, plan);
  if (survey.facts.secrets_to_reseal > 0)
    reseal_secrets();
  else if (!erase_join_token() && plan.advances)
    advance(plan);
}

void rotation_handler::note_waiting(std::vector<std::string> waiting_for) {
  auto& book = context_.rotation;
  book.waiting = waiting_for.size();
  if (book.waiting < book.least_waiting) {
    book.least_waiting = book.waiting;
    book.progress_at = context_.now;
  }
  waiting_for.resize(std::min(book.waiting, rotation_names_limit));
  book.waiting_for = std::move(waiting_for);
}

void rotation_handler::ask_agents(const rotation_survey& survey,
                                  const rotation_plan& plan) {
  auto& book = context_.rotation;
  // Longest waiting first, so that agents that never answer starve no others.
  std::vector<std::pair<rotation_book::time_point, size_t>> due;
  for (auto index : plan.agents_to_ask) {
    auto found = book.asked.find(survey.agents[index]->node);
    if (found == book.asked.end()) {
      due.emplace_back(rotation_book::time_point::min(), index);
      book.progress_at = context_.now;
    } else if (context_.now - found->second >= agent_report_timeout) {
      due.emplace_back(found->second, index);
    }
  }
  std::ranges::sort(due);
  due.resize(std::min(due.size(), agents_asked_per_review));
  for (const auto& [since, index] : due) {
    const auto& agent = *survey.agents[index];
    book.asked[agent.node] = context_.now;
    if (auto session = context_.agents.session_of(agent.id))
      context_.out.to_agent(*session).set_report_keys(true);
  }
}

void rotation_handler::reseal_secrets() {
  const auto& key = keys().current();
  auto change = change_with(access().rotation());
  size_t bytes = 0;
  for (const auto& [name, record] : access().range(access_keys::secrets)) {
    const auto& secret = record.secret();
    auto owner = secret_context(secret.role(), secret.name());
    auto value = key.has_sealed(secret.sealed())
                   ? std::nullopt
                   : key.unseal(owner, secret.sealed());
    if (!value)
      continue;
    auto& resealed = *change.add_reseal();
    *resealed.mutable_secret() = secret;
    resealed.mutable_secret()->set_sealed(key.seal(owner, *value));
    resealed.set_sealed_before(secret.sealed());
    bytes += resealed.ByteSizeLong();
    if (bytes >= resealed_bytes_per_entry)
      break;
  }
  if (bytes > 0)
    propose(std::move(change));
}

bool rotation_handler::erase_join_token() {
  const auto& rotation = access().rotation();
  if (rotation.step() != Rotation::RETIRE)
    return false;
  for (const auto& [name, record] : access().range(access_keys::tokens)) {
    auto level = record.token().principal().level();
    if ((level == Principal::JOIN_AGENT || level == Principal::JOIN_MASTER)
        && record.at_ns() <= rotation.switched_ns()) {
      auto change = change_with(rotation);
      *change.mutable_erase() = record;
      propose(std::move(change));
      return true;
    }
  }
  return false;
}

void rotation_handler::advance(const rotation_plan& plan) {
  auto change = change_with(access().rotation());
  auto& next = *change.mutable_put(0)->mutable_rotation();
  auto named = std::min(plan.left_out.size(), rotation_names_limit);
  for (size_t i = 0; i < named; ++i)
    next.add_left_out(plan.left_out[i]);
  if (auto rest = plan.left_out.size() - named; rest > 0)
    next.add_left_out(std::to_string(rest) + " more; see agora agents");
  if (next.step() == Rotation::DISTRIBUTE) {
    next.set_step(Rotation::RENEW);
    next.set_switched_ns(to_nanoseconds(context_.wall));
    change.add_put()->set_key(next.new_key());
  } else if (next.step() == Rotation::RENEW) {
    next.set_step(Rotation::RETIRE);
    next.clear_kept_tokens();
    for (const auto& [digest, who] : context_.rotation.tokens)
      next.add_kept_tokens(digest);
    if (const auto* admin
        = access().find(access_keys::tokens, key_id_of(next.old_key())))
      *change.mutable_erase() = *admin;
  } else {
    next.set_step(Rotation::DONE);
  }
  propose_step(std::move(change));
}

} // namespace agora
