// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/event_hub.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/security/project_access.hpp"

namespace agora::kit {

namespace {

constexpr auto any_event_type = "*";

std::set<std::string> event_types_of(const api_call& call) {
  std::set<std::string> types;
  for (const auto& [name, value] : call.query)
    if (name == "event_type")
      types.insert(value);
  if (types.empty() && call.parameter("embed") == "agora")
    types.insert(any_event_type);
  return types;
}

/// Whether an event names the project's apps, jobs or groups, and no others.
bool is_of_project(const api_event& event, const project_scope& project) {
  auto fields = parse_json(event.json());
  if (!fields)
    return false;
  std::set<std::string> ids;
  for (const auto* key : {"appId", "runSpecId", "job"})
    ids.insert((*fields)[key].text());
  // "/v2/apps/ID" or "/v2/pods/ID".
  if (const auto& uri = (*fields)["uri"].text(); uri.starts_with("/v2/"))
    ids.insert(uri.substr(std::min(uri.find('/', 4), uri.size())));
  auto steps = (*fields)["plan"]["steps"].items();
  steps.push_back((*fields)["currentStep"]);
  for (const auto& step : steps)
    for (const auto& action : step["actions"].items())
      ids.insert(action["app"].text() + action["pod"].text());
  ids.erase("");
  if (ids.empty())
    return project.contains_group((*fields)["groupId"].text());
  return std::ranges::all_of(ids, [&](const std::string& id) {
    return project.contains(id);
  });
}

size_t frame_bytes(const api_event& event) {
  constexpr size_t labels_and_id_bytes = 44;
  return event.type.size() + event.bytes() + labels_and_id_bytes;
}

} // namespace

std::shared_ptr<const std::string>
event_hub::newest(size_t count, const std::set<std::string>& types,
                  const project_scope& project) const {
  std::string text;
  for (auto i = kept_.size() - count; i < kept_.size(); ++i)
    if ((types.empty()
           ? !is_opt_in_event(kept_[i].type)
           : types.contains(kept_[i].type) || types.contains(any_event_type))
        && (!project || is_of_project(kept_[i], project)))
      text.append("event: ")
        .append(kept_[i].type)
        .append("\r\ndata: ")
        .append(kept_[i].json())
        .append("\r\nid: ")
        .append(epoch_)
        .append("-")
        .append(std::to_string(published_ - kept_.size() + i + 1))
        .append("\r\n\r\n");
  return std::make_shared<const std::string>(std::move(text));
}

uint64_t event_hub::missed_after(std::string_view last_id) const {
  auto last = UINT64_MAX;
  if (last_id.starts_with(epoch_ + "-"))
    last = leading_number(last_id.substr(epoch_.size() + 1), last);
  return last <= published_ ? published_ - last : UINT64_MAX;
}

bool event_hub::subscribe(const http_reply_ptr& reply,
                          std::set<std::string> types, std::string_view last_id,
                          std::string peer, project_scope project) {
  forget_detached();
  if (streams_.size() >= streams_limit)
    return false;
  auto resumes = resumes_after(last_id);
  reply->begin_stream({{"Content-Type", "text/event-stream"},
                       {"Cache-Control", "no-cache"},
                       {"Agora-Resumed", resumes ? "true" : "false"}});
  if (resumes)
    reply->write(newest(missed_after(last_id), types, project));
  streams_.push_back(
    {reply, std::move(types), std::move(peer), std::move(project)});
  return true;
}

route_result event_hub::open_stream(const api_call& call) {
  if (!subscribe(call.reply, event_types_of(call),
                 field_value(call.request.headers, "Last-Event-ID"),
                 call.request.peer, project_of(call.request.principal)))
    return {unavailable("Too many event streams are open")};
  // A master relays the header only with the first bytes, so its client would
  // not know that it is subscribed until the next heartbeat.
  if (!field_value(call.request.headers, "Agora-Forwarded").empty())
    call.reply->write(std::make_shared<const std::string>("\r\n"));
  return {};
}

route_result event_hub::list_recent(const api_call& call) const {
  return {http_response{200,
                        {{"Content-Type", "text/event-stream"}},
                        *newest(kept_.size(), event_types_of(call),
                                project_of(call.request.principal))}};
}

void event_hub::publish(std::vector<api_event> events) {
  published_ += events.size();
  for (auto& event : events)
    kept_bytes_ += frame_bytes(kept_.emplace_back(std::move(event)));
  // Streams with the same types and project share one text.
  std::map<std::pair<std::set<std::string>, std::string>,
           std::shared_ptr<const std::string>>
    texts;
  for (const auto& one : streams_) {
    auto& text = texts[{one.types, one.project.group}];
    if (!text)
      text = newest(events.size(), one.types, one.project);
    if (!text->empty())
      one.reply->write(text);
  }
  for (; kept_bytes_ > replay_bytes; kept_.pop_front())
    kept_bytes_ -= frame_bytes(kept_.front());
}

void event_hub::keep_alive() {
  forget_detached();
  auto blank = std::make_shared<const std::string>("\r\n");
  for (const auto& one : streams_)
    one.reply->write(blank);
}

void event_hub::forget_detached() {
  std::erase_if(streams_, [&](const stream& one) {
    auto is_gone = !one.reply->is_open();
    if (is_gone && on_detach_)
      on_detach_(one.peer);
    return is_gone;
  });
}

} // namespace agora::kit
