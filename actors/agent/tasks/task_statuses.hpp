// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/core/agent_books.hpp"

#include <set>
#include <vector>

namespace agora {

/// An executor reports a task's state. What it must not say (another
/// executor's task, a state that is not an executor's to report) is
/// acknowledged, so that it is not repeated, and otherwise ignored.
/// @returns whether it was taken.
bool take_update(agent_books& books, const executor_key& from,
                 v1::TaskStatus&& news, moment now, agent_effects& out);

/// Keeps what tells a repeated update; the oldest one goes if there are too
/// many.
void remember_update(held_task& task, reported_update what);

/// Says of which launch an update speaks that is about to leave.
void name_launch(const agent_books& books, due_status& update);

/// These updates are on disk: their executors need not keep them any more, and
/// of ended tasks the containers' records can go. The end of one whose id
/// another launch has got counts as acknowledged.
/// @returns the group executors of which a task has ended.
std::set<executor_key>
statuses_durable(agent_books& books, const framework_id& framework,
                 const std::vector<durable_status>& statuses,
                 agent_effects& out);

/// The log has the end of the task, whichever it is: it counts as acknowledged.
/// @pre It has ended.
void end_acknowledged(held_task& task, agent_effects& out);

/// Records a transition as a status update, and kills the task if it says so.
void take_check_report(agent_books& books, const check_report& report,
                       moment now, agent_effects& out);

} // namespace agora
