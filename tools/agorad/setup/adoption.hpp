// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/cluster_access.hpp"
#include "tools/agorad/setup/node_runner.hpp"
#include "tools/agorad/setup/setup_request.hpp"

// The steps by which a repeated `init` or `join` adopts a new address. The
// cluster knows an agent by its work directory and a master by its log, so both
// keep their identity, and each renews its own certificate when it starts.
//
// The record lists the former addresses until the last step is done. Each step
// can be repeated, so the next run finishes an interrupted adoption.

namespace agora::setup {

/// Plans the nodes of a machine that is set up: with the address of --address,
/// or with a new one if the machine has lost its own.
status plan_address(setup_request& request);

/// Points the nodes at the token's masters, if those answer and the known ones
/// do not. An old token must not lead a machine away from a cluster that works.
status follow_token(caf::actor_system& system, setup_request& request);

/// Stops the tasks of an agent that is not running.
status stop_tasks(const machine& own);

/// Tasks listen at the former address, and their frameworks publish it.
/// @pre The new settings are not written yet.
status stop_tasks_of_former_address(const machine& own, node_runner& runner);

/// Until the agent has renewed its certificate, clients such as `agora exec`
/// refuse it at the new address.
status check_certificate_has_moved(const machine& own);

/// By which the members' list names this machine's master at any address.
result<std::string> own_master_uid(caf::actor_system& system,
                                   const cluster_access& admin,
                                   const machine& own);

/// One attempt to get the master's new address into the log.
/// @param former_leader Kept by the caller between attempts; 0 at first.
status move_master(const cluster_access& admin, const machine& own,
                   uint32_t& former_leader);

/// Corrects the cluster network's list of name servers, if it has one.
status move_name_servers(const cluster_access& admin, const machine& own);

/// `leave` finds a server's tokens by its address, and would miss these.
status revoke_former_tokens(const cluster_access& admin, const machine& own,
                            const std::string& holder);

/// What to do if a master that has moved finds no quorum.
std::string advice_without_quorum(const machine& own);

/// Ends the adoption in the record, and says what is left to the operator.
void finish_adoption(machine& own);

} // namespace agora::setup
