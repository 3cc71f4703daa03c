// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/push_route.hpp"

#include "actors/web/projects/git_codec.hpp"
#include "actors/web/projects/push_cache.hpp"
#include "actors/web/projects/upload_request.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"

#include <algorithm>
#include <fstream>

namespace agora::web {

namespace {

http_fields git_headers(const std::string& kind) {
  return {{"Content-Type", "application/x-git-" + kind},
          {"Cache-Control", "no-cache"}};
}

/// The parameters of an upload that `git push -o` may give. Any other would let
/// a push succeed without releasing its commit.
result<http_fields> push_parameters(const http_fields& options) {
  const auto known = split_words("domain port file profile override build pull "
                                 "remove_orphans wait_timeout message tenant");
  http_fields parameters;
  for (const auto& [name, value] : options)
    if (std::ranges::count(known, name) > 0)
      parameters.emplace_back(name, value);
    else if (name != "force" || value != "true")
      return fail(errc::invalid_argument,
                  "the option " + quoted_excerpt(name)
                    + " is unknown; a push takes force, "
                    + join_words(known, ", "));
  return parameters;
}

/// git shows an answer only once it has sent all.
void discard_rest_of_push(http_reply& reply) {
  constexpr uint64_t bytes_limit = uint64_t{2} << 30;
  uint64_t bytes = 0;
  while (auto part = reply.read_body())
    if ((bytes += part->size()) > bytes_limit)
      return;
}

/// One request of git.
struct git_call {
  exchange asked;
  std::string project;
  push_cache cache;

  [[nodiscard]] http_response advertise(planning::ProjectUpload wish,
                                        const sender_process& sender) const {
    wish.mutable_push();
    if (!sender.run(wish))
      return text_response(503, sender.tail_of_output());
    return {200, git_headers("receive-pack-advertisement"),
            git::push_advertisement(split_words(sender.tail_of_output(), "\n"),
                                    cache.commits())};
  }

  [[nodiscard]] http_response receive(const sender_process& sender) const {
    auto path = sender.directory / uploads::files / uploads::push;
    auto failed = store_upload_body(asked, path);
    if (failed)
      discard_rest_of_push(*asked.reply);
    if (code_of(failed) == errc::too_large)
      failed = fail(errc::too_large,
                    "a push has at most 128 MiB; to leave the history out, "
                    "push from a `git clone --depth 1`");
    std::ifstream body{path, std::ios::binary};
    auto commands = git::read_commands(body);
    if (!commands)
      return response_for(failed ? failed : commands.error());
    auto headers = git_headers("receive-pack-result");
    if (commands->updates.empty())
      return {200, headers};
    auto wish = failed ? failed : wish_for(*commands);
    if (!wish)
      return {200, headers,
              git::progress("agora: " + text_of(wish.error()) + "\n")
                + git::report(*commands, false)};
    wish->mutable_push()->set_pack_offset(body.tellg());
    body.close();
    asked.reply->begin_stream(headers);
    cache.open();
    auto is_accepted = run_with_progress(sender, *wish);
    logfmt::info("project pushed project={} branch={} succeeded={}", project,
                 wish->push().branch(), is_accepted);
    write(git::report(*commands, is_accepted));
    cache.trim_all();
    return answered();
  }

private:
  [[nodiscard]] result<planning::ProjectUpload>
  wish_for(const git::push_commands& commands) const {
    constexpr std::string_view branches = "refs/heads/";
    for (const auto& update : commands.updates)
      if (!update.ref.starts_with(branches) || update.ref == branches
          || !is_utf8(update.ref))
        return fail(errc::invalid_argument,
                    quoted_excerpt(update.ref)
                      + " is no branch; to release a tag, push "
                        "TAG:refs/heads/BRANCH");
    if (commands.updates.size() > 1)
      return fail(errc::invalid_argument, "push one branch at a time");
    auto parameters = push_parameters(commands.options);
    auto wish = parameters
                  ? read_upload_request(asked.who(), project, *parameters)
                  : parameters.error();
    if (!wish)
      return wish;
    auto& push = *wish->mutable_push();
    push.set_branch(commands.updates[0].ref.substr(branches.size()));
    push.set_commit(commands.updates[0].commit);
    push.set_is_shallow(commands.is_shallow);
    push.set_is_forced(!field_value(commands.options, "force").empty());
    push.set_cache(cache.directory());
    return wish;
  }

  void write(std::string packets) const {
    asked.reply->write(std::make_shared<const std::string>(std::move(packets)));
  }

  [[nodiscard]] bool
  run_with_progress(const sender_process& sender,
                    const planning::ProjectUpload& wish) const {
    // NATs and proxies drop a connection that is silent during a long build.
    constexpr std::chrono::seconds longest_silence{5};
    constexpr size_t part_bytes = size_t{256} << 10;
    std::streamoff relayed = 0;
    auto written_at = std::chrono::steady_clock::now();
    auto relay = [&] {
      std::ifstream output{sender.directory / uploads::output};
      std::string part(part_bytes, 0);
      part.resize(
        output.seekg(relayed).read(part.data(), std::ssize(part)).gcount());
      relayed += std::ssize(part);
      if (auto now = std::chrono::steady_clock::now();
          !part.empty() || now > written_at + longest_silence) {
        write(git::progress(part));
        written_at = now;
      }
      return !part.empty();
    };
    auto has_succeeded = sender.run(wish, relay);
    while (relay() && !sender.stop.stop_requested())
      asked.reply->await_room();
    return has_succeeded;
  }
};

} // namespace

answer serve_push(sender_pool& senders, const std::filesystem::path& caches,
                  const exchange& asked) {
  const auto& path = asked.target.path;
  auto project = path.empty() ? "" : path[0];
  if (constexpr std::string_view suffix = ".git"; project.ends_with(suffix))
    project.resize(project.size() - suffix.size());
  auto wish = read_upload_request(asked.who(), project, {});
  if (!wish)
    return wish.error();
  auto route = join_words({path.begin() + 1, path.end()}, "/");
  auto is_post = asked.request.method == "POST";
  auto service = !is_post && route == "info/refs" ? asked.query("service") : "";
  const git_call call{asked, project, {caches, asked.who(), project}};
  if (service == "git-upload-pack")
    return http_response{200, git_headers("upload-pack-advertisement"),
                         git::fetch_advertisement()};
  if (service == "git-receive-pack")
    return senders.start(asked,
                         std::bind_front(&git_call::advertise, call, *wish));
  // A form on another site cannot send that type.
  if (is_post && route == "git-receive-pack"
      && field_value(asked.request.headers, "Content-Type")
           == "application/x-git-receive-pack-request")
    return senders.start(asked, std::bind_front(&git_call::receive, call));
  // Git LFS prints the message of such an answer.
  return http_response{
    404,
    {{"Content-Type", "application/json"}},
    R"({"message":"Agora takes only git push, and no files of Git LFS"})"};
}

} // namespace agora::web
