// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// The codes by which one program tells another what a message is about. They
// cross releases, so none may change. docs/reference/codes.md explains each.

#include "runtime/base/result.hpp"

namespace agora {

/// A scheduler's warning about a definition, as a client keeps it.
struct api_warning {
  std::string text;
  /// Empty if it has none.
  std::string code;
  /// The key or the id that it is about.
  std::string subject;
};

} // namespace agora

namespace agora::codes {

// Outcomes of a failed rollout.
inline constexpr const char* rolled_back = "rolled_back";
inline constexpr const char* rollback_failed = "rollback_failed";
inline constexpr const char* withdrawn = "withdrawn";
inline constexpr const char* superseded = "superseded";
inline constexpr const char* cancelled = "cancelled";

// Warnings about a definition.
inline constexpr const char* unknown_key = "unknown_key";
inline constexpr const char* ignored_key = "ignored_key";
inline constexpr const char* unknown_client = "unknown_client";

// Why an app is not fine, or a demand waits.
inline constexpr const char* command_failed = "command_failed";
inline constexpr const char* ended = "ended";
inline constexpr const char* not_restarted = "not_restarted";
inline constexpr const char* uses_copies = "uses_copies";
inline constexpr const char* quota_limit = "quota_limit";
inline constexpr const char* no_agent = "no_agent";
inline constexpr const char* unmet_needs = "unmet_needs";

// Verdicts, besides those above.
inline constexpr const char* crashing = "crashing";
inline constexpr const char* crashed_before = "crashed_before";
inline constexpr const char* not_answering = "not_answering";
inline constexpr const char* requests_fail = "requests_fail";
inline constexpr const char* not_routed = "not_routed";
inline constexpr const char* route_refused = "route_refused";
inline constexpr const char* no_balancer = "no_balancer";
inline constexpr const char* deployment_failed = "deployment_failed";

// Obstacles and notes of a dry run, besides those above.
inline constexpr const char* launch_refused = "launch_refused";
inline constexpr const char* never_fits = "never_fits";
inline constexpr const char* bad_users = "bad_users";
inline constexpr const char* no_repository = "no_repository";
inline constexpr const char* domain_taken = "domain_taken";
inline constexpr const char* digest_kept = "digest_kept";

// Findings of a balancer, besides `route_refused`.
inline constexpr const char* port_refused = "port_refused";
inline constexpr const char* next_refused = "next_refused";
inline constexpr const char* has_certificate = "has_certificate";

// Errors.
inline constexpr const char* unsupported_release = "unsupported_release";
inline constexpr const char* unknown_request = "unknown_request";
inline constexpr const char* drill_running = "drill_running";
inline constexpr const char* unknown_time_zone = "unknown_time_zone";
inline constexpr const char* task_not_running = "task_not_running";
inline constexpr const char* lookup_failed = "lookup_failed";

// This one stays within a process.
inline constexpr const char* data_lost = "data_lost";

// The end of a session or a subscription has no field for a code, so a part of
// its text serves as one. Those who write and those who search it share these.
inline constexpr const char* framework_ended_mark = " has ended";
inline constexpr const char* foreign_cluster_mark = "of another cluster";
inline constexpr const char* no_tls_mark = "has no TLS";

/// Codes go in headers, so that Mesos' and Marathon's bodies keep their form.
inline constexpr const char* error_header = "Agora-Code";
/// Has a word for each Agora-Warning, in order: its code, or "-".
inline constexpr const char* warnings_header = "Agora-Warning-Codes";

/// An error with a code that is finer than its `kind`.
inline status error(errc kind, std::string code, std::string text) {
  return caf::make_error(kind, std::move(text), std::move(code));
}

/// The code that error() was given; empty for any other status.
inline std::string of(const status& what) {
  return code_of(what) != errc::none && what.context().size() == 2
             && what.context().match_element<std::string>(1)
           ? what.context().get_as<std::string>(1)
           : std::string{};
}

} // namespace agora::codes
