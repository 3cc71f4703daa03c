// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/configuration/file_handler.hpp"

#include "actors/frameworks/service/configuration/instance_files.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp first_resend_pause = 250;
constexpr timestamp longest_resend_pause = 5'000;

/// While more than this waits for the log, no files are sent.
constexpr size_t file_backlog_bytes = size_t{1} << 20;

} // namespace

file_handler::wanted_files file_handler::files_of(const Spec* spec) const {
  wanted_files wanted{spec};
  if (spec == nullptr || spec->app().files().empty())
    return wanted;
  wanted.lists = list_addresses(context_.table, spec->app());
  std::string texts;
  for (int i = 0; i < spec->app().files_size(); ++i) {
    auto used = lists_in(spec->app().files(i), wanted.lists);
    // While a member is between two instances, its peers keep the last list.
    if (used.empty() || !are_complete(used))
      continue;
    wanted.changing.insert(i);
    for (const auto* list : used)
      texts += std::to_string(i) + ':' + list->text + '\0';
  }
  wanted.digest = std::hash<std::string>{}(texts);
  return wanted;
}

void file_handler::note_reader(const std::string& id, const Spec* spec) {
  if (spec == nullptr)
    return;
  for (const auto& entry : spec->app().addresses()) {
    if (entry.second.app() == id)
      continue;
    readers_.emplace(entry.second.app(), id);
    listed_by_[id].insert(entry.second.app());
  }
}

void file_handler::forget(const std::string& id) {
  if (auto listed = listed_by_.extract(id))
    for (const auto& other : listed.mapped())
      readers_.erase({other, id});
}

std::set<std::string> file_handler::readers_of(const std::string& id) const {
  std::set<std::string> found;
  for (auto at = readers_.lower_bound({id, {}});
       at != readers_.end() && at->first == id; ++at)
    found.insert(at->second);
  return found;
}

std::optional<timestamp> file_handler::review(service_entry& service) {
  forget(service.id);
  note_reader(service.id, context_.table.effective_spec(service));
  std::map<timestamp, wanted_files> by_config;
  std::optional<timestamp> next;
  for (auto& [id, which] : service.instances) {
    const auto& record = which.record;
    auto [place, is_new] = by_config.try_emplace(record.config());
    auto& wanted = place->second;
    if (is_new) {
      wanted = files_of(service.find_config(record.config()));
      note_reader(service.id, wanted.spec);
    }
    if (wanted.changing.empty() || record.stopping() || which.is_unreachable())
      continue;
    // An agent that restarts forgets what a task got before it was started.
    auto digest = 2 * wanted.digest + (record.has_started_at() ? 1 : 0);
    auto& delivery = which.files;
    if (delivery.digest != digest)
      delivery = {digest, context_.random()};
    if (delivery.is_written && record.has_started_at())
      continue;
    if (delivery.retry_at <= context_.now)
      send(id, which, wanted);
    next = std::min(delivery.retry_at, next.value_or(delivery.retry_at));
  }
  return next;
}

void file_handler::send(const std::string& id, instance& which,
                        const wanted_files& wanted) {
  auto& delivery = which.files;
  if (context_.commits.bytes() > file_backlog_bytes) {
    delivery.retry_at = context_.now + first_resend_pause;
    return;
  }
  delivery.pause
    = std::clamp(2 * delivery.pause, first_resend_pause, longest_resend_pause);
  delivery.retry_at = context_.now + delivery.pause;
  auto files = render_files(context_.table.scope, *wanted.spec, which.record,
                            wanted.lists);
  if (!files) {
    delivery.error = text_of(files.error());
    return;
  }
  v1::WriteFiles call;
  call.mutable_agent_id()->set_value(which.record.agent_id());
  call.mutable_task_id()->set_value(task_id_of(id, which.record.tasks(0)));
  call.set_request(delivery.request);
  for (auto index : wanted.changing)
    *call.add_files() = std::move((*files)[index]);
  context_.commits.call(calls::write_files(std::move(call)));
}

void file_handler::take_result(const v1::FilesWritten& result) {
  auto name = parse_task_id(result.task_id().value());
  auto* service = context_.table.find(name.service);
  if (service == nullptr || !service->instances.contains(name.instance))
    return;
  auto& delivery = service->instances.at(name.instance).files;
  if (delivery.request != result.request())
    return;
  delivery.is_written = !result.has_error();
  delivery.error = result.error();
}

} // namespace agora::service
