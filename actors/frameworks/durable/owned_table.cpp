// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/owned_table.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

namespace agora::durable {

namespace {

constexpr kit::timestamp question_pause = 1'000;
/// An app is down while it moves.
constexpr kit::timestamp move_question_pause = 100;
constexpr kit::timestamp job_question_pause = 5'000;
constexpr kit::timestamp refusal_pause = 10'000;
constexpr size_t objects_limit = 1'000;

std::string key_of(const std::string& id) {
  return std::string{owned_prefix} + id.substr(1);
}

verdict verdict_of(const json_value& outcome) {
  const auto& state = outcome["state"].text();
  return state == "SUCCEEDED" ? verdict::succeeded
         : state == "FAILED"  ? verdict::failed
                              : verdict::pending;
}

instance_report instance_of(const json_value& view) {
  instance_report one{.key = view["key"].text(),
                      .task = view["task"].text(),
                      .host = view["host"].text(),
                      .address = view["address"].text(),
                      .is_available = view["available"].is_true(),
                      .is_draining = view["draining"].is_true(),
                      .is_primary = view["primary"].is_true()};
  if (view["number"].is<double>())
    one.number = static_cast<uint32_t>(view["number"].number());
  for (const auto& port : view["ports"].items())
    one.ports.push_back(static_cast<uint32_t>(port.number()));
  return one;
}

} // namespace

std::string owned_table::encode(const object& one) {
  return to_json(json_object{{"job", one.is_job},
                             {"definition", one.definition},
                             {"existed", one.has_existed},
                             {"version", one.version},
                             {"disowned", one.is_disowned},
                             {"former", one.former}});
}

bool owned_table::load(const std::string& id, const std::string& value) {
  auto record = parse_json(value);
  if (!record || (*record)["definition"]["id"].text() != id)
    return false;
  all_[id] = {.is_job = (*record)["job"].is_true(),
              .definition = (*record)["definition"],
              .has_existed = (*record)["existed"].is_true(),
              .version = (*record)["version"].text(),
              .is_disowned = (*record)["disowned"].is_true(),
              .former = (*record)["former"].text(),
              .report = {id}};
  return true;
}

void owned_table::save(const std::string& id) {
  auto& one = all_.at(id);
  one.revision = ++last_revision_;
  state_.write(key_of(id), encode(one));
}

status owned_table::own(json_value definition, bool is_job) {
  constexpr size_t growth_bytes = 128;
  auto id = definition["id"].text();
  if (!id.starts_with('/') || !is_token(id, "/.-", 200)
      || (id + "/").find("./") != std::string::npos)
    return fail(errc::invalid_argument,
                "an owned app or job needs an id such as /shop/db");
  auto found = all_.find(id);
  auto is_new = found == all_.end();
  if (!is_new && (found->second.is_disowned || found->second.is_job != is_job))
    return fail(errc::conflict,
                id + " is still being deleted, or is of the other kind");
  if (!is_new && to_json(found->second.definition) == to_json(definition))
    return {};
  if (is_new && all_.size() >= objects_limit)
    return fail(errc::limit_reached, "a scheduler owns up to 1,000 objects");
  if (auto bad
      = state_.check(key_of(id), to_json(definition).size() + growth_bytes))
    return bad;
  if (is_new)
    secrets_.recheck(definition);
  auto& one = all_[id];
  one.is_job = is_job;
  one.definition = std::move(definition);
  one.version.clear();
  one.is_sent = false;
  one.retry_at = ask_at_ = ask_jobs_at_ = 0;
  one.report.id = id;
  one.report.is = verdict::pending;
  one.report.health = is_new ? "" : "deploying";
  one.report.message = "it is not deployed yet";
  save(id);
  return {};
}

status owned_table::move(const std::string& from, json_value definition) {
  auto id = definition["id"].text();
  auto source = all_.find(from);
  if (source != all_.end() && source->second.former == id && all_.contains(id))
    return call_off_move(from, std::move(definition));
  // Otherwise it could get the data of an earlier app with that id.
  if (source == all_.end() || source->second.is_job
      || source->second.is_disowned || !source->second.has_existed
      || has_heir(from))
    return fail(errc::not_found, from + " is no owned app that has run");
  if (all_.contains(id))
    return fail(errc::conflict, id + " is owned, or is still being deleted");
  if (auto bad = own(std::move(definition), false))
    return bad;
  all_.at(id).former = from;
  save(id);
  return {};
}

/// If the former app is deleted already, deploy() restores it.
status owned_table::call_off_move(const std::string& heir,
                                  json_value definition) {
  // Otherwise a request that gives it the volumes may be on its way.
  if (all_.at(heir).is_busy || all_.at(heir).report.is != verdict::failed)
    return fail(errc::conflict, heir + " is still getting its volumes");
  auto id = definition["id"].text();
  auto& former = all_.at(id);
  auto was_disowned = std::exchange(former.is_disowned, false);
  if (auto bad = own(std::move(definition), false)) {
    former.is_disowned = was_disowned;
    return bad;
  }
  former.is_gone = false;
  save(id);
  all_.erase(heir);
  state_.write(key_of(heir), std::nullopt);
  return {};
}

bool owned_table::has_heir(const std::string& id) const {
  return std::ranges::any_of(all_, [&](const auto& entry) {
    return entry.second.former == id;
  });
}

status owned_table::disown(const std::string& id) {
  auto found = all_.find(id);
  if (found == all_.end() || found->second.is_disowned)
    return {};
  if (auto bad = state_.check(key_of(id), std::nullopt))
    return bad;
  found->second.is_disowned = true;
  found->second.retry_at = ask_at_ = ask_jobs_at_ = 0;
  save(id);
  return {};
}

std::optional<owned_report> owned_table::find(const std::string& id) const {
  auto found = all_.find(id);
  return found != all_.end() ? std::optional{found->second.report}
                             : std::nullopt;
}

void owned_table::annotate(const std::string& id, app_note note) {
  constexpr size_t lines_limit = 32;
  constexpr size_t line_bytes = 500;
  note.lines.resize(std::min(note.lines.size(), lines_limit));
  for (auto& line : note.lines)
    line.resize(std::min(line.size(), line_bytes));
  note.problem.resize(std::min(note.problem.size(), line_bytes));
  if (auto found = all_.find(id); found != all_.end())
    found->second.note = std::move(note);
}

status owned_table::replace(const std::string& id,
                            const instance_report& which) {
  auto found = all_.find(id);
  if (found == all_.end()
      || std::ranges::count(found->second.report.instances, which.key,
                            &instance_report::key)
           == 0)
    return fail(errc::not_found, id + " is not owned, or lacks this instance");
  if (auto bad = state_.check(key_of(id), std::nullopt))
    return bad;
  // The write keeps a scheduler that has lost its place from sending it.
  save(id);
  if (!found->second.is_busy)
    change(id,
           json_request("POST", "/services/agora/replace" + id
                                  + "?instance=" + percent_encode(which.key)),
           [](object&, const status&) {
             return status{};
           });
  return {};
}

std::optional<kit::timestamp> owned_table::next_review() const {
  return all_.empty() || open_questions_ > 0 ? std::nullopt
                                             : std::optional{ask_at_};
}

void owned_table::review() {
  if (auto due = next_review(); !due || *due > now_)
    return;
  auto is_moving = std::ranges::any_of(all_, [](const auto& entry) {
    return !entry.second.former.empty();
  });
  ask_at_ = now_ + (is_moving ? move_question_pause : question_pause);
  ask_for_apps();
  if (ask_jobs_at_ > now_)
    return;
  ask_jobs_at_ = now_ + job_question_pause;
  for (const auto& [id, one] : all_)
    if (one.is_job)
      ask_for_job(id);
}

void owned_table::end_question(const status& failure) {
  --open_questions_;
  failure_ = failure ? text_of(failure) : "";
}

void owned_table::ask_for_apps() {
  json_object notes;
  std::map<std::string, uint64_t> asked;
  for (const auto& [id, one] : all_)
    if (!one.is_job) {
      asked[id] = one.revision;
      notes.emplace_back(id,
                         json_object{{"lines", to_json_array(one.note.lines)},
                                     {"problem", one.note.problem}});
    }
  ++open_questions_;
  calls_.ask_cluster(
    json_request("PUT", "/services/agora/owners/" + framework_id_,
                 json_object{{"apps", std::move(notes)}}),
    [this, asked](const result<json_value>& answer) {
      end_question(answer ? status{} : answer.error());
      if (!answer || !(*answer)["apps"].is<json_object>())
        return;
      for (const auto& [id, revision] : asked) {
        const auto& app = (*answer)["apps"][id];
        owned_report report{id, verdict_of(app["verdict"]),
                            app["verdict"]["message"].text(),
                            app["health"]["state"].text()};
        for (const auto& instance : app["instances"].items())
          report.instances.push_back(instance_of(instance));
        take(id, revision,
             {!app.is_null(), app["deleting"].is_true(), app["ownerId"].text(),
              app["version"].text(), std::move(report)});
      }
    });
}

void owned_table::ask_for_job(const std::string& id) {
  ++open_questions_;
  calls_.ask_cluster(
    json_request("GET", "/services/agora/jobs" + id),
    [this, id, revision = all_.at(id).revision](const result<json_value>& job) {
      auto is_missing = !job && code_of(job.error()) == errc::not_found;
      end_question(job || is_missing ? status{} : job.error());
      if (is_missing)
        take(id, revision, {.report = {id}});
      else if (job)
        take(id, revision,
             {.exists = true,
              .owner_id = (*job)["definition"]["labels"][owner_id_label].text(),
              .version = encode_hex(sha256_of(to_json((*job)["definition"]))),
              .report = {id, verdict_of((*job)["outcome"]),
                         (*job)["outcome"]["message"].text(),
                         (*job)["health"]["state"].text()}});
    });
}

void owned_table::take(const std::string& id, uint64_t revision,
                       sighting seen) {
  auto found = all_.find(id);
  if (found == all_.end() || found->second.revision != revision
      || found->second.is_busy)
    return;
  auto& one = found->second;
  auto is_foreign = seen.exists && seen.owner_id != framework_id_;
  if (one.is_disowned && (!seen.exists || is_foreign)) {
    one.is_gone = true;
    if (has_heir(id))
      return;
    all_.erase(found);
    return state_.write(key_of(id), std::nullopt);
  }
  if (is_foreign)
    return tell(id, {id, verdict::failed,
                     id + " exists, and does not belong to this framework"});
  if (!one.former.empty() && !seen.exists)
    return inherit(id);
  if (!one.former.empty()) {
    one.former.clear();
    one.has_existed = true;
    ask_at_ = 0;
    save(id);
  }
  if (std::exchange(one.is_sent, false) && seen.exists) {
    one.version = seen.version;
    one.has_existed = true;
    save(id);
  }
  if (seen.exists && !seen.is_being_deleted && !one.is_disowned
      && seen.version == one.version)
    return tell(id, seen.report);
  // The cluster's verdict is about another definition.
  auto is_refused = one.retry_at > 0 && one.report.is == verdict::failed;
  seen.report.is = is_refused ? verdict::failed : verdict::pending;
  seen.report.message = is_refused ? one.report.message
                        : one.is_disowned
                          ? "it is being deleted"
                          : secrets_.obstacle_of(one.definition);
  seen.report.health = seen.exists ? "deploying" : "";
  auto may_act = one.retry_at <= now_ && !seen.is_being_deleted;
  if (may_act && one.is_disowned)
    change(id,
           json_request("DELETE", (one.is_job ? "/services/agora/jobs"
                                              : "/services/v2/apps")
                                    + id + "?force=true"),
           [](object&, const status& failure) {
             return failure;
           });
  else if (may_act && secrets_.obstacle_of(one.definition).empty())
    deploy(id, seen.exists);
  if (seen.report.message.empty())
    seen.report.message = "it is not deployed yet";
  tell(id, seen.report);
}

/// The new id is known to be free before the former app is stopped. The heir
/// arrives without instances, since it has that app's definition at first.
void owned_table::inherit(const std::string& id) {
  const auto former = all_.at(id).former;
  auto source = all_.find(former);
  if (source != all_.end() && !source->second.is_gone) {
    if (!std::exchange(source->second.is_disowned, true))
      save(former);
  } else if (all_.at(id).retry_at <= now_) {
    change(
      id,
      json_request("POST", "/services/agora/restore" + former
                             + "?stopped=true&force=true&as=" + id
                             + "&ownerId=" + percent_encode(framework_id_)),
      [](object&, const status& failure) {
        return failure;
      });
    tell(id, {id, verdict::pending, "it is getting its volumes"});
  }
}

void owned_table::deploy(const std::string& id, bool exists) {
  const auto& wanted = all_.at(id);
  // Somebody has deleted it, and a new app would start without its data.
  if (!exists && wanted.has_existed && !wanted.is_job)
    return change(
      id,
      json_request("POST", "/services/agora/restore" + id
                             + "?ownerId=" + percent_encode(framework_id_)),
      [](object& one, const status& failure) {
        one.has_existed = !failure || code_of(failure) != errc::not_found;
        return one.has_existed ? failure : status{};
      });
  auto definition = wanted.definition;
  json_value labels = definition["labels"].members();
  definition.set(
    "labels",
    labels.set(owner_label, name_).set(owner_id_label, framework_id_));
  // POST fails if somebody else has taken the id meanwhile.
  change(
    id,
    wanted.is_job
      ? json_request("PUT", "/services/agora/jobs", definition)
      : json_request(exists ? "PUT" : "POST",
                     "/services/agora/definitions?force=true&strict=true",
                     definition),
    [sent = to_json(wanted.definition)](object& one, const status& failure) {
      auto is_current = sent == to_json(one.definition);
      one.is_sent = !failure && is_current;
      return is_current ? failure : status{};
    });
}

void owned_table::change(const std::string& id, http_request request,
                         std::function<status(object&, status)> done) {
  all_.at(id).is_busy = true;
  calls_.ask_cluster(std::move(request), [this, id, done = std::move(done)](
                                           const result<json_value>& answer) {
    auto& one = all_.at(id);
    one.is_busy = false;
    one.revision = ++last_revision_;
    one.retry_at = 0;
    auto failure = done(one, answer ? status{} : answer.error());
    if (!failure && one.is_job)
      ask_jobs_at_ = 0;
    if (!failure || code_of(failure) != errc::invalid_argument)
      return;
    one.retry_at = now_ + refusal_pause;
    auto report = one.report;
    report.is = verdict::failed;
    report.message = id + " is refused: " + text_of(failure);
    tell(id, report);
  });
}

void owned_table::tell(const std::string& id, const owned_report& report) {
  if (std::exchange(all_.at(id).report, report) != report)
    user_->owned_changed(report);
}

void owned_table::explain(std::vector<std::string>& lines) const {
  constexpr size_t listed_limit = 20;
  if (!failure_.empty() && !all_.empty())
    lines.push_back("it cannot manage its apps and jobs: " + failure_);
  size_t listed = 0;
  for (const auto& [id, one] : all_)
    if (one.report.is != verdict::succeeded && ++listed <= listed_limit)
      lines.push_back(
        (one.is_job ? "job " : "app ") + id
        + (one.report.is == verdict::failed ? " has failed" : " is pending")
        + (one.report.message.empty() ? "" : ": ") + one.report.message);
}

size_t owned_table::count(verdict is) const {
  return std::ranges::count_if(all_, [&](const auto& entry) {
    return entry.second.report.is == is;
  });
}

} // namespace agora::durable
