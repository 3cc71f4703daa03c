// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "runtime/contract/event_kinds.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::kit {

/// "2026-12-25T22:18:33.123Z".
std::string format_time(timestamp time);

/// Adds `eventType` and `timestamp` to `fields`.
api_event make_event(const event_kind& kind, json_object fields, timestamp now);

/// The same for a frequent event, which usually no client reads.
/// @param field_bytes The size of the fields as JSON, or a little more.
/// @param fields Returns a json_object, and must own all that it reads.
template <class Fields>
api_event make_lazy_event(const event_kind& kind, size_t field_bytes,
                          Fields fields, timestamp now) {
  constexpr size_t added_bytes = 56;
  return {std::string{kind.type}, field_bytes + kind.type.size() + added_bytes,
          [kind, fields = std::move(fields), now] {
            return make_event(kind, fields(), now).json();
          }};
}

using event_details = std::map<std::string, std::string>;

/// Queues an event for the streams, the history or both, as `kind` says. An
/// event for the history joins the transaction of the next write, so emit it
/// just before the change that it describes.
/// @param fields What a stream shows. The history takes only its subject from
///        them: `appId` or `job`.
/// @param message, details What the history shows; see history_note.
void emit(commit_queue& commits, timestamp now, const event_kind& kind,
          json_object fields, std::string message = {},
          event_details details = {});

} // namespace agora::kit
