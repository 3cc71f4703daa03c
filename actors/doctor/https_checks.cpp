// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/https_checks.hpp"

#include "actors/doctor/findings.hpp"

#include "agora/https/certificates.pb.h"

namespace agora::doctor {

void examine_https(const survey& from, Diagnosis& out) {
  https::Request question;
  question.set_list(true);
  session::ToolRequest request;
  request.set_https(question.SerializeAsString());
  auto answer = from.ask(std::move(request));
  // A leader of an older release refuses, and has no such certificates.
  if (!answer && code_of(answer.error()) != errc::invalid_argument
      && code_of(answer.error()) != errc::permission_denied)
    add_unchecked(out, "certificates of apps", text_of(answer.error()));
  https::Response list;
  if (!answer || !list.ParseFromString(answer->https()))
    return;
  if (list.has_problem())
    add_finding(out, Finding::WARNING, "https", "balancers", list.problem(),
                "Run `agorad discovery` with --master, --haproxy and "
                "--https-listen, or `agora certificate disable`.");
  for (const auto& one : list.certificates()) {
    if (!one.has_problem())
      continue;
    auto has_expired = one.state() == "missing" && one.has_expires_ns();
    add_finding(
      out, has_expired ? Finding::CRITICAL : Finding::WARNING, "https",
      "host " + one.host(),
      "its certificate is " + (has_expired ? "expired" : one.state()) + ": "
        + one.problem(),
      one.has_next_order_ns()
        ? "Check that the CA reaches the balancers' port 80 by this name, or "
          "the DNS hook. Then run `agora certificate retry`."
        : "Remove the cause, or give the balancers a file in --certificates.");
  }
}

} // namespace agora::doctor
