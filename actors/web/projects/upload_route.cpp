// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/upload_route.hpp"

#include "actors/web/api/answer_codec.hpp"
#include "actors/web/projects/upload_request.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/project_uploads.hpp"

namespace agora::web {

namespace {

/// A removal must not go ahead on a parameter that it would ignore.
status check_removal_parameters(const exchange& asked) {
  for (const auto& [name, value] : asked.target.query)
    if (name != "tenant" && name != "dry_run" && name != "wait_timeout"
        && name != "request")
      return fail(errc::invalid_argument,
                  "the parameter " + quoted_excerpt(name) + " is unknown");
  return asked.request.body.empty()
           ? status{}
           : fail(errc::invalid_argument, "this route takes no body");
}

/// Its status must say whether the command has succeeded, so the answer comes
/// only at the end.
http_response send_upload(const exchange& asked, planning::ProjectUpload wish,
                          const sender_process& sender) {
  if (auto bad
      = wish.removes()
          ? status{}
          : receive_upload(asked, sender.directory / uploads::files, wish))
    return coded_error(bad);
  auto has_succeeded = sender.run(wish);
  if (!wish.removes())
    logfmt::info("project uploaded project={} succeeded={}", wish.project(),
                 has_succeeded);
  else if (!wish.dry_run())
    logfmt::info("project removed project={} succeeded={}", wish.project(),
                 has_succeeded);
  return {has_succeeded ? 200 : failed_release_status,
          {{"Content-Type", "text/plain; charset=utf-8"},
           {"Agora-Request", wish.request()}},
          sender.tail_of_output()};
}

} // namespace

answer serve_upload(sender_pool& senders, const exchange& asked) {
  auto removes = asked.request.method == "DELETE";
  if (auto bad = removes ? check_removal_parameters(asked) : status{})
    return coded_error(bad);
  if (asked.target.path.size() != 1)
    return coded_error(
      fail(errc::not_found, "send it to /agora/v1/projects/NAME"));
  auto wish = read_upload_request(asked.who(), asked.target.path[0],
                                  asked.target.query);
  if (!wish)
    return coded_error(wish.error());
  wish->set_removes(removes);
  auto started
    = senders.start(asked, std::bind_front(send_upload, asked, *wish));
  return started ? *started : coded_error(started.error());
}

} // namespace agora::web
