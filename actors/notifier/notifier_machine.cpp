// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notifier/notifier_machine.hpp"

#include "actors/web/destinations.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/contract/event_kinds.hpp"
#include "runtime/contract/markers.hpp"

namespace agora::notify {

namespace {

constexpr int64_t scheduler_interval_ns = 3 * second_ns / 2;
constexpr int64_t doctor_interval_ns = 30 * second_ns;
constexpr int64_t longest_backoff_ns = 60 * second_ns;
constexpr int64_t event_age_ns = 86'400 * second_ns;

/// Empty unless `event` tells of a rollback.
std::string rollback_kind(const history::Event& event) {
  if (event.action() == events::rollout_started.action
      && std::ranges::count(event.details(), "rollback", &history::Detail::key)
           > 0)
    return "rolled-back";
  if (event.action() != events::rollout_failed.action)
    return {};
  std::string outcome;
  for (const auto& detail : event.details())
    if (detail.key() == "outcome")
      outcome = detail.value();
  if (outcome == codes::rollback_failed)
    return "rollback-failed";
  return outcome == codes::rolled_back ? "rolled-back" : "";
}

bool is_worth_telling(const history::Event& event) {
  return (event.action() == events::run_failed.action
          && std::ranges::count(event.details(), "temporary",
                                &history::Detail::key)
               == 0)
         || !rollback_kind(event).empty();
}

bool wants_doctor(const Channel& channel) {
  return channel.on().empty() || std::ranges::count(channel.on(), "doctor") > 0;
}

} // namespace

source_id source_of(const session::FrameworkSummary& framework) {
  const auto& name = framework.info().name();
  if (auto base = name.substr(0, name.rfind("-jobs"));
      framework.key() == job_framework_key(base) && name.ends_with("-jobs"))
    return {"", base};
  if (web::serves_apps(framework) && !framework.has_lineage())
    return {"", name};
  return {web::role_of(framework), name.substr(0, name.rfind("._jobs"))};
}

std::string scheduler_url_of(const session::FrameworkSummary& framework,
                             bool is_secure) {
  const auto& url = framework.info().webui_url();
  auto is_usable = framework.state() == "connected"
                   && (!is_secure || url.starts_with("https://"));
  return is_usable ? url : "";
}

std::optional<Channel> channel_before(const delivery& due) {
  auto key_of = [](const Item& item) {
    return std::tuple{item.tenant(), item.services(), item.subject()};
  };
  std::set<std::tuple<std::string, std::string, std::string>> known;
  for (const auto& item : due.channel.progress().open())
    known.insert(key_of(item));
  std::optional<Channel> channel;
  for (const auto& item : due.plan.progress.open()) {
    if (known.contains(key_of(item)))
      continue;
    if (!channel)
      channel = due.channel;
    (*channel->mutable_progress()->add_open() = item).set_is_unconfirmed(true);
  }
  return channel;
}

std::optional<Channel> channel_after(const delivery& sent,
                                     const status& failure, int64_t now_ns) {
  auto channel = sent.channel;
  auto& progress = *channel.mutable_progress();
  if (!failure) {
    progress = sent.plan.progress;
    progress.clear_error();
    progress.set_delivered_ns(now_ns);
    progress.set_deliveries(progress.deliveries() + 1);
  } else if (progress.error() == text_of(failure)
             && progress.tests() == channel.tests()) {
    return std::nullopt;
  } else {
    progress.set_error(text_of(failure));
  }
  progress.set_tests(channel.tests());
  return channel;
}

void notifier_machine::begin_round(int64_t now_ns) {
  for (auto& [name, last] : attempts_) {
    if (last.state == attempt::rests || last.state == attempt::runs)
      continue;
    auto backoff_ns
      = last.state == attempt::has_told
          ? 0
          : std::clamp(2 * last.backoff_ns, second_ns, longest_backoff_ns);
    last = {attempt::rests, backoff_ns, now_ns};
  }
  std::erase_if(attempts_, [&](const auto& entry) {
    return entry.second.state == attempt::rests
           && now_ns - entry.second.ended_ns > 2 * longest_backoff_ns;
  });
}

void notifier_machine::forget() {
  sources_.clear();
  history_ns_ = 0;
  std::erase_if(attempts_, [](const auto& entry) {
    return entry.second.state != attempt::runs;
  });
}

history::Query notifier_machine::history_query(const Channels& channels,
                                               int64_t now_ns) {
  auto told_ns = now_ns;
  for (const auto& channel : channels.channels())
    told_ns = std::min(told_ns, channel.progress().event_ns());
  history_ns_ = std::max({history_ns_, told_ns, now_ns - event_age_ns});
  history::Query query;
  query.add_kinds(history::Event::RECORDED);
  query.set_since_ns(history_ns_);
  query.set_limit(subjects_limit);
  return query;
}

void notifier_machine::shorten_history(int64_t now_ns) {
  // A period that is too long to search would hide all later events. A history
  // that is only busy gives the same error, so recent ones stay.
  constexpr auto recent_ns = 600 * second_ns;
  history_ns_ += std::max<int64_t>(now_ns - recent_ns - history_ns_, 0) / 4;
}

round_work notifier_machine::end_round(const round_facts& facts,
                                       int64_t now_ns) {
  round_work work;
  auto before = std::exchange(sources_, {});
  sources_.try_emplace({}, std::move(before[{}]));
  std::map<std::string, source_id> owners;
  for (const auto& framework : facts.frameworks) {
    const auto& id = owners[framework.info().id().value()]
      = source_of(framework);
    if (!web::serves_apps(framework)
        || !sources_.try_emplace(id, std::move(before[id])).second)
      continue;
    sources_.at(id).url = scheduler_url_of(framework, is_secure_);
    if (begin_reading(id, scheduler_interval_ns, now_ns))
      work.schedulers.push_back(framework);
  }
  for (auto event = facts.events.rbegin(); event != facts.events.rend();
       ++event) {
    history_ns_ = std::max(history_ns_, event->time_ns());
    if (auto owner = owners.find(event->framework_id());
        owner != owners.end() && sources_.contains(owner->second)
        && is_worth_telling(*event))
      take_event(owner->second, *event);
  }
  work.reads_doctor
    = std::ranges::any_of(facts.channels.channels(), wants_doctor)
      && begin_reading({}, doctor_interval_ns, now_ns);
  for (const auto& channel : facts.channels.channels())
    if (auto due = begin_delivery(channel, now_ns))
      work.deliveries.push_back(std::move(*due));
  return work;
}

bool notifier_machine::begin_reading(const source_id& id, int64_t interval_ns,
                                     int64_t now_ns) {
  return std::abs(now_ns - sources_.at(id).read_ns) >= interval_ns
         && being_read_.insert(id).second;
}

void notifier_machine::take_reading(const source_id& id,
                                    const result<reading>& found) {
  being_read_.erase(id);
  if (auto source = sources_.find(id); found && source != sources_.end())
    source->second.take(*found);
}

void notifier_machine::take_event(const source_id& id,
                                  const history::Event& event) {
  auto item = event.has_job()
                ? make_item(id, "job " + event.job(), "job-failed",
                            "run " + event.message())
                : make_item(id, "app " + event.app(), rollback_kind(event),
                            event.message());
  item.set_since_ns(event.time_ns());
  item.set_index(event.index());
  for (const auto& detail : event.details())
    if (detail.key() == "run")
      item.set_run(detail.value());
  auto& known = sources_.at(id).events;
  if (known.size() >= subjects_limit)
    known.erase(std::ranges::min_element(known, {}, [](const auto& entry) {
      return entry.second.since_ns();
    }));
  known[item.subject()] = item;
}

std::optional<delivery> notifier_machine::begin_delivery(const Channel& channel,
                                                         int64_t now_ns) {
  auto& last = attempts_[{channel.tenant(), channel.name()}];
  if (last.state != attempt::rests || channel.has_refusal())
    return std::nullopt;
  message_plan plan{{}, channel.progress()};
  if (channel.tests() != channel.progress().tests())
    plan.items.push_back(make_item(
      {channel.tenant(), ""}, "channel " + channel.name(), "test", "it works"));
  else if (std::abs(now_ns - last.ended_ns) >= last.backoff_ns)
    plan = plan_message(channel, sources_, now_ns);
  if (plan.items.empty())
    return std::nullopt;
  last.state = attempt::runs;
  std::map<size_t, failed_run> runs;
  for (size_t i = 0; i < std::min(plan.items.size(), items_limit); ++i)
    if (const auto& item = plan.items[i]; item.has_run())
      if (const auto& url = sources_.at({item.tenant(), item.services()}).url;
          !url.empty())
        runs[i] = {item.run(), url};
  return delivery{channel, std::move(plan), std::move(runs)};
}

void notifier_machine::end_delivery(const Channel& channel, bool is_told) {
  attempts_[{channel.tenant(), channel.name()}].state
    = is_told ? attempt::has_told : attempt::has_failed;
}

} // namespace agora::notify
