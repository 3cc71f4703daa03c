// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/requests/request_book.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

status unknown_request() {
  return fail(errc::not_found, "the leader knows no such request");
}

} // namespace

void request_book::take(request_call call, instant now) {
  std::visit(
    [&](auto& asked) {
      serve(std::move(asked), now);
    },
    call);
}

template <class Predicate>
request_book::entry* request_book::find_if(Predicate matches) {
  auto found = std::ranges::find_if(entries_, matches);
  return found != entries_.end() ? &*found : nullptr;
}

request_book::entry* request_book::find(const std::string& handle) {
  return find_if([&](const entry& request) {
    return request.handle == handle;
  });
}

size_t request_book::open_count() const {
  return std::ranges::count_if(entries_, [](const entry& request) {
    return !request.machine.has_ended();
  });
}

/// Each open request holds its scheduler's definitions in memory.
status request_book::check_room(const submission& submitted) const {
  constexpr size_t project_limit = 16;
  const size_t owner_limit = submitted.owner.empty() ? 64 : 16;
  size_t of_project = 0;
  size_t of_owner = 0;
  for (const auto& request : entries_)
    if (!request.machine.has_ended()) {
      of_project += request.project == submitted.project ? 1 : 0;
      of_owner += request.owner == submitted.owner ? 1 : 0;
    }
  if (of_project >= project_limit || of_owner >= owner_limit
      || open_count() >= open_limit)
    return fail(errc::limit_reached,
                "too many releases are being prepared; try again later");
  return {};
}

result<request_book::entry*> request_book::open(turn_call& call, instant now) {
  if (!call.submitted)
    return unknown_request();
  auto& submitted = *call.submitted;
  if (std::ranges::any_of(entries_, [&](const entry& other) {
        return other.id == call.id && other.project == submitted.project;
      }))
    return fail(errc::already_exists, "another request has this id");
  if (auto full = check_room(submitted))
    return full;
  RequestView identity;
  identity.set_id(call.id);
  identity.set_action(call.turn.request().action());
  identity.set_author(submitted.author);
  auto& request = entries_.emplace_back(entry{
    std::to_string(++opened_), call.id, call.turn.key(), submitted.project,
    submitted.owner,
    request_machine{std::move(identity), std::move(submitted.steps), now}});
  if (const auto& asked = call.turn.request(); !asked.dry_run()) {
    request.removes = asked.action() == ProjectRequest::DOWN
                      || asked.action() == ProjectRequest::REMOVE;
    meet_others(request, now);
  }
  return &request;
}

/// A plan has only what differs from the project that it has seen. After a
/// removal it would bring back a part of the project, so the removal ends it.
void request_book::meet_others(entry& request, instant now) {
  for (auto& other : entries_) {
    if (&other == &request || other.project != request.project || other.removes
        || other.machine.has_ended() || other.machine.is_undoing())
      continue;
    if (request.removes) {
      other.machine.cancel("a removal of the project", now);
    } else {
      other.machine.note_company();
      request.machine.note_company();
    }
  }
}

void request_book::serve(turn_call call, instant now) {
  auto* known = find_if([&](const entry& request) {
    return request.id == call.id && request.key == call.turn.key();
  });
  auto request = known != nullptr ? known : open(call, now);
  if (!request)
    return call.reply(request.error());
  (*request)->machine.hear(call.turn, now);
  await_news({(*request)->handle, call.turn.after(), true,
              call.turn.is_busy() ? now : now + longest_call,
              std::move(call.reply)});
}

void request_book::serve(watch_call call, instant now) {
  const auto* request = find_if([&](const entry& known) {
    return known.id == call.id && known.project == call.project;
  });
  if (request == nullptr)
    return call.reply(unknown_request());
  await_news({request->handle, call.after, false, now + longest_call,
              std::move(call.reply)});
}

void request_book::serve(const list_call& call, instant now) {
  RequestList list;
  auto is_known = call.id.empty();
  for (auto& request : entries_) {
    if (request.project != call.project
        || (!call.id.empty() && request.id != call.id))
      continue;
    is_known = true;
    if (call.canceller && request.machine.has_ended() && !call.id.empty())
      return call.reply(fail(errc::conflict,
                             "this request has ended; `agora "
                             "project cancel` ends its release"));
    if (call.canceller && request.machine.has_ended())
      continue;
    if (call.canceller)
      request.machine.cancel(*call.canceller, now);
    *list.add_requests() = request.machine.view(UINT32_MAX, false);
  }
  call.reply(is_known ? result<RequestList>{std::move(list)}
                      : unknown_request());
}

void request_book::await_news(waiting_call call) {
  constexpr ptrdiff_t watchers_limit = 32;
  if (std::ranges::count(waiting_, call.handle, &waiting_call::handle)
      >= (call.is_sender ? 2 : 1) * watchers_limit)
    return call.reply(
      fail(errc::limit_reached, "too many clients follow this request"));
  waiting_.push_back(std::move(call));
}

void request_book::end_step(const std::string& id, step_report report,
                            instant now) {
  // An entry stays as long as its step runs.
  find(id)->machine.end_step(std::move(report), now);
}

/// It would count on a volume or a secret that another request removes. A
/// removal takes several commits, so it runs alone, in the order of arrival.
bool request_book::is_held_up(const entry& request) const {
  if (request.machine.is_undoing())
    return false;
  auto is_earlier = true;
  for (const auto& other : entries_) {
    is_earlier = is_earlier && &other != &request;
    if (other.project == request.project && !other.machine.has_ended()
        && (other.machine.is_undoing()
            || (is_earlier && (other.removes || request.removes))))
      return true;
  }
  return false;
}

std::vector<due_step> request_book::advance(instant now) {
  std::vector<due_step> due;
  for (auto& request : entries_) {
    if (!request.machine.next_deadline())
      continue;
    if (is_held_up(request))
      request.machine.note_delay();
    else if (auto steps = request.machine.start_step(now))
      due.push_back({request.handle, request.owner, std::move(steps)});
  }
  answer_calls(now);
  forget_old(now);
  return due;
}

void request_book::answer_calls(instant now) {
  std::erase_if(waiting_, [&](const waiting_call& call) {
    const auto* request = find(call.handle);
    if (request == nullptr || request->machine.is_deposed())
      call.reply(fail(errc::not_leader, "this master no longer leads"));
    else if (now >= call.until || request->machine.has_news(call.after))
      call.reply(request->machine.view(call.after, call.is_sender));
    else
      return false;
    return true;
  });
}

void request_book::forget_old(instant now) {
  constexpr std::chrono::minutes retention{10};
  constexpr size_t ended_limit = 512;
  constexpr size_t ended_bytes_limit = size_t{64} << 20;
  size_t count = 0;
  size_t bytes = 0;
  for (auto at = entries_.end(); at != entries_.begin();) {
    auto& request = *--at;
    if (request.machine.has_ended()) {
      request.expires = request.expires.value_or(now + retention);
      ++count;
      bytes += request.machine.event_bytes();
    }
    if (request.machine.is_deposed()
        || (request.expires
            && (now >= *request.expires || count > ended_limit
                || bytes > ended_bytes_limit)))
      at = entries_.erase(at);
  }
}

std::optional<instant> request_book::next_deadline() const {
  std::optional<instant> first;
  auto add = [&](std::optional<instant> deadline) {
    if (deadline && (!first || *deadline < *first))
      first = deadline;
  };
  for (const auto& request : entries_)
    add(request.expires || is_held_up(request)
          ? request.expires
          : request.machine.next_deadline());
  for (const auto& call : waiting_)
    add(call.until);
  return first;
}

} // namespace agora::compose
