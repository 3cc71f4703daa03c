// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/access/notify_commands.hpp"

#include "actors/notify/requests.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/doctor/scheduler_access.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <cstdio>
#include <thread>

namespace agora::notify {

namespace {

struct channel_flags {
  Channel channel;
  /// By format.
  std::map<std::string, std::string> urls;
  std::vector<std::string> to;
  std::vector<std::string> on;
  std::string app;
  std::string password_file;
};

status complete_channel(channel_flags& with) {
  constexpr size_t password_bytes = 4096;
  auto& channel = with.channel;
  for (const auto& [format, given] : with.urls)
    if (auto url = expand_file_value(given, '\n'); !url) {
      return url.error();
    } else if (!url->empty()) {
      // Two formats make one that the leader refuses.
      channel.mutable_format()->append(format);
      channel.set_url(*url);
    }
  for (const auto& address : split_words(join_words(with.to), ", "))
    channel.add_to(address);
  for (const auto& kind : split_words(join_words(with.on), ", "))
    channel.add_on(kind);
  for (const auto& part : split_words(with.app, "/"))
    channel.mutable_app()->append("/" + part);
  if (with.password_file.empty())
    return {};
  auto text = read_text_file(with.password_file, password_bytes);
  if (text)
    channel.set_password(text->substr(0, text->find_first_of("\r\n")));
  return text ? status{} : text.error();
}

std::string channel_table(const Channels& list, bool colour) {
  table rows{
    {{"NAME"}, {"TENANT"}, {"TO"}, {"ON"}, {"APP"}, {"DELIVERED"}, {"ERROR"}}};
  for (const auto& one : list.channels())
    rows.add({one.name(),
              one.tenant(),
              one.format() + " " + one.url(),
              one.on().empty()
                ? "all"
                : join_words({one.on().begin(), one.on().end()}, ","),
              one.app(),
              human_time(one.progress().delivered_ns()),
              {one.progress().error(), tone::bad}});
  return rows.empty() ? "No channels.\n" : rows.render(colour);
}

status await_test(cluster_client& leader, const Channel& tested) {
  constexpr int polls_limit = 300;
  for (int i = 0; i < polls_limit; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
    auto list = ask(leader, Request::LIST, tested);
    if (!list)
      return list.error();
    // A role's own channel is listed before those of the roles below it.
    auto one
      = std::ranges::find(list->channels(), tested.name(), &Channel::name);
    if (one != list->channels().end()
        && one->tests() == one->progress().tests())
      return one->progress().has_error() ? fail(
               errc::io_failed, "not delivered: " + one->progress().error())
                                         : status{};
  }
  return fail(errc::timeout, "the leader has not sent the message yet");
}

/// A scheduler that does not answer may have one.
bool may_have_work_at(services_client api, const std::string& path) {
  auto apps = api.get("/agora/health" + percent_encode(path));
  if (apps || code_of(apps.error()) != errc::not_found)
    return true;
  auto job = api.get("/agora/jobs" + percent_encode(path));
  if (job || code_of(job.error()) != errc::not_found)
    return true;
  auto below
    = api.get("/agora/jobs?limit=1&prefix=" + percent_encode(path + "/"));
  return !below || !(*below)["jobs"].items().empty();
}

/// A channel with a mistyped --app would hear of nothing.
void warn_of_unknown_path(tool_settings tool, cluster_client& leader,
                          const Channel& channel) {
  tool.timeout = std::min(tool.timeout, answer_from_memory);
  auto all = living_frameworks(leader);
  if (all && std::ranges::none_of(all->frameworks(), [&](const auto& one) {
        return doctor::has_apps(one)
               && is_within_role(scope_of(one.info()), channel.tenant())
               && may_have_work_at({tool, one}, channel.app());
      }))
    std::fprintf(stderr,
                 "agora: warning: no app or job is at or below %s yet\n",
                 printable(channel.app()).c_str());
}

tool_exit run_notify(const tool_settings& tool, Request::Action action,
                     channel_flags& with, const char* done) {
  if (auto bad = complete_channel(with))
    return report(bad);
  cluster_client leader{tool.masters, tool.timeout};
  if (!tool.tenant.empty()) {
    auto tenant = find_tenant(leader, tool.tenant);
    if (!tenant && code_of(tenant.error()) != errc::not_found)
      return report(tenant.error());
    // A tenant need not have a scheduler: then its name is its role.
    with.channel.set_tenant(tenant ? tenant->lineage().declaration().role()
                                   : tool.tenant);
  }
  auto list = ask(leader, action, with.channel);
  if (!list)
    return report(list.error());
  if (action == Request::ADD && !with.channel.app().empty())
    warn_of_unknown_path(tool, leader, with.channel);
  if (action == Request::TEST)
    if (auto bad = await_test(leader, with.channel))
      return report(bad);
  if (tool.json())
    return print_json(*list);
  return print_text(action == Request::LIST
                      ? channel_table(*list, style_of(tool).colour)
                      : "channel " + with.channel.name() + done);
}

} // namespace

void add_notify_commands(command& line, const tool_settings& tool) {
  auto& group = line.subcommand(
    "notify", "Sends a message when work breaks, and when it recovers.");
  auto with = std::make_shared<channel_flags>();
  auto declare = [&](Request::Action action, const char* help,
                     const char* done) -> command& {
    auto& cmd
      = group.subcommand(ascii_lower(Request::Action_Name(action)), help);
    cmd.flags_only();
    if (action != Request::LIST)
      cmd.argument("NAME", *with->channel.mutable_name(), "the channel");
    cmd.on_run([&tool, action, with, done] {
      return static_cast<int>(run_notify(tool, action, *with, done));
    });
    return cmd;
  };
  auto& add = declare(Request::ADD, "Adds or replaces a channel.", " is set\n");
  add.option("--webhook", with->urls["webhook"],
             "post JSON to this URL, or to the one in file://PATH");
  add.option("--slack", with->urls["slack"], "the same, in Slack's form");
  add.repeated("--mail", with->to, "ADDRESS[,...]", "send mail to these");
  add.option("--smtp", with->urls["mail"], "the server: smtp[s]://HOST:PORT");
  add.option("--from", *with->channel.mutable_from(), "the sender's address");
  add.option("--user", *with->channel.mutable_user(), "at the mail server");
  add.option("--password-file", with->password_file, "has the user's password");
  add.repeated("--on", with->on, "KIND[,...]",
               "crashing, rolled-back, rollback-failed, job-failed, "
               "failing, never-fits, halted, "
               "overdue, waiting or doctor; by default all");
  add.option("--app", with->app, "only the apps and jobs at or below this id");
  declare(Request::LIST, "Lists channels, with their last delivery.", "");
  declare(Request::TEST, "Has the leader send a test message.", " works\n");
  declare(Request::REMOVE, "Removes a channel.", " is removed\n");
}

} // namespace agora::notify
