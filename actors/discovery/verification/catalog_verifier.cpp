// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/verification/catalog_verifier.hpp"

namespace agora::discovery {

void catalog_verifier::note_change(const std::string& topic) {
  for (auto at = readers_.lower_bound({topic, {}});
       at != readers_.end() && at->first == topic; ++at)
    outdated_.insert(at->second);
}

void catalog_verifier::take_facts(const catalog::Facts& facts) {
  outdated_.merge(claims_.take(facts));
  if (facts.is_complete()) {
    identity_ = {facts.masters(), facts.root_id()};
    source_ = fact_source::root;
    // The record may have claims of tenants that were removed meanwhile.
    for (const auto& name : claims_.review({}))
      services_.try_emplace(name);
  }
  take_placements(facts);
}

void catalog_verifier::take_placements(const catalog::Facts& facts) {
  for (const auto& topic : placed_.take(facts))
    note_change(topic);
  if (!facts.is_complete())
    return;
  for (const auto& entry : services_)
    outdated_.insert(entry.first);
}

void catalog_verifier::take_master_facts(const catalog::Facts& facts,
                                         bool is_watched, steady_time now) {
  take_placements(facts);
  if (is_watched)
    set_source(fact_source::masters, now);
  else if (source_ == fact_source::masters)
    set_source(fact_source::interrupted, now);
}

void catalog_verifier::set_source(fact_source source, steady_time now) {
  if (std::exchange(source_, source) == source)
    return;
  source_since_ = now;
  note_change(instance_filter::root_topic);
}

void catalog_verifier::set_tenants(std::map<std::string, std::string> roles) {
  roles_ = std::move(roles);
  std::erase_if(live_, [this](const std::string& framework) {
    return !roles_.contains(framework);
  });
}

void catalog_verifier::set_live(const std::string& framework, bool is_live,
                                steady_time now) {
  if (framework == root_) {
    now_ = now;
    if (is_live)
      set_source(fact_source::root, now);
    else if (source_ == fact_source::root)
      set_source(fact_source::interrupted, now);
    else if (source_ == fact_source::interrupted
             && now - source_since_ >= longest_interruption)
      set_source(fact_source::lost, now);
  } else if (!is_live) {
    live_.erase(framework);
  } else if (live_.insert(framework).second) {
    outdated_.merge(claims_.review(framework + "/"));
  }
}

bool catalog_verifier::covers(const std::string& name) const {
  auto framework = name.substr(0, name.find('/'));
  // A service outlives its tenant if a restored backup lacks that.
  return framework == root_ || roles_.contains(framework)
         || services_.contains(name);
}

void catalog_verifier::remember(const std::string& name,
                                checked_service checked) {
  auto& known = services_[name];
  for (const auto& topic : checked.topics)
    if (known.topics.erase(topic) == 0)
      readers_.emplace(topic, name);
  for (const auto& topic : known.topics)
    readers_.erase({topic, name});
  for (const auto& entry : known.deadlines)
    deadlines_.erase({entry.second, name});
  for (const auto& entry : checked.deadlines)
    deadlines_.emplace(entry.second, name);
  known = std::move(checked);
}

/// Also while the root seems live, since its death is noticed seconds later.
void catalog_verifier::release_ended(const catalog::Service& before,
                                     const service_ptr& listed) {
  std::set<std::string_view> remaining;
  if (listed)
    for (const auto& one : listed->instances())
      remaining.insert(one.id());
  auto prefix
    = instance_key_prefix(before.definition().tenant(), before.definition());
  for (const auto& one : before.instances())
    if (!remaining.contains(one.id()))
      for (const auto& topic : placed_.release(prefix + one.id()))
        note_change(topic);
}

service_ptr catalog_verifier::verify(const std::string& name,
                                     const service_ptr& listed,
                                     const service_ptr& before) {
  auto framework = name.substr(0, name.find('/'));
  if (before)
    release_ended(*before, listed);
  if (!listed) {
    claims_.remove(name,
                   live_.contains(framework) || !roles_.contains(framework));
    remember(name, {});
    services_.erase(name);
    return nullptr;
  }
  const auto& app = listed->definition();
  // Services that an older release has stored do not name their tenant.
  const auto& tenant
    = roles_.contains(framework) ? roles_.at(framework) : app.tenant();
  auto made = std::make_shared<catalog::Service>(*listed);
  if (framework != root_)
    made->mutable_definition()->set_claimed_at(
      claims_.put(name, app, live_.contains(framework)));
  instance_filter filter{placed_, source_, services_[name].deadlines, now_};
  if (app.has_owner() && app.id().starts_with("/frameworks/")) {
    // A scheduler may run anywhere. Its address is never routed or probed.
    for (auto& one : *made->mutable_instances())
      one.set_is_confirmed(false);
  } else {
    filter.apply(*made, tenant,
                 before ? *before : catalog::Service::default_instance());
  }
  remember(name, {std::move(filter.topics), std::move(filter.deadlines)});
  return made;
}

std::set<std::string> catalog_verifier::take_outdated() {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_)
    outdated_.insert(deadlines_.extract(deadlines_.begin()).value().second);
  return std::exchange(outdated_, {});
}

} // namespace agora::discovery
