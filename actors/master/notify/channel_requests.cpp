// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/notify/channel_requests.hpp"

#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/security/security_requests.hpp"
#include "actors/notify/message_planner.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/access/channel_role.hpp"
#include "storage/cluster/access/task_policies.hpp"

namespace agora::notify {

namespace {

/// Begins a channel that was stored while the cluster had no key.
constexpr std::string_view unsealed_mark = "not sealed:";
constexpr int tenant_channels_limit = 20;
constexpr size_t channel_bytes_limit = size_t{8} << 10;

const cluster_key* key_of(const master_settings& settings) {
  return settings.authority ? &settings.authority->key()
                            : settings.secrets_key.get();
}

std::string authority_of(const std::string& url) {
  return ascii_lower(origin_of_url(url).authority);
}

/// Empty for a valid channel. It never quotes the URL.
std::string flaw_of(const Channel& one) {
  auto is_mail = one.format() == "mail";
  const std::string scheme = is_mail ? "smtp" : "http";
  auto is_address = [](const std::string& text) {
    return is_token(text, "@._+-='", 254) && std::ranges::count(text, '@') == 1;
  };
  if (!is_token(one.name(), "._-", 64))
    return "a channel's name has up to 64 letters, digits and ._-";
  if (one.ByteSizeLong() > channel_bytes_limit)
    return "a channel has at most 8 KiB";
  if (!is_mail && one.format() != "webhook" && one.format() != "slack")
    return "give one of --webhook, --slack, and --mail with --smtp";
  if ((!one.url().starts_with(scheme + "://")
       && !one.url().starts_with(scheme + "s://"))
      || origin_of_url(one.url()).has_user
      || !is_token(authority_of(one.url()), "._-:[]", 260)
      || printable(one.url()) != one.url())
    return "the URL must begin with " + scheme
           + "[s]://HOST[:PORT], without a user";
  if (is_mail ? one.to().empty() || !is_address(one.from())
                  || !std::ranges::all_of(one.to(), is_address)
              : !one.to().empty() || !one.from().empty())
    return "--smtp goes with --mail and --from, which take NAME@DOMAIN";
  if (one.user().empty() != one.password().empty()
      || (!is_mail && !one.user().empty()))
    return "--user and --password-file go together, and with --mail";
  for (const auto& kind : one.on())
    if (!kinds.contains(kind))
      return "--on: " + quoted_excerpt(kind) + " is unknown; see --help";
  return {};
}

status check_host(const cluster_state& state, const Channel& channel) {
  auto host = authority_of(channel.url());
  host = host.substr(0, host.rfind(':'));
  if (channel.tenant().empty()
      || https::matches_any(
        effective_policy(state, channel.tenant()).notify_hosts(), host))
    return {};
  return fail(errc::permission_denied,
              "the policy of " + channel.tenant() + " does not allow " + host
                + "; see `agora policy set --notify-hosts`");
}

Channel unseal_channel(const session::StoredSecret& stored,
                       const cluster_key* key) {
  std::optional<std::string> bytes;
  if (stored.sealed().starts_with(unsealed_mark))
    bytes = stored.sealed().substr(unsealed_mark.size());
  else if (key != nullptr)
    bytes = key->unseal(secret_context(stored.role(), stored.name()),
                        stored.sealed());
  Channel channel;
  if (!bytes || !channel.ParseFromString(*bytes))
    channel.set_refusal("it cannot be decrypted; add it again");
  channel.set_name(stored.name());
  channel.set_tenant(stored.role().substr(channel_role("").size()));
  return channel;
}

/// @param before If set, the change is skipped unless this is still stored.
///        Progress in flight would otherwise bring a removed channel back.
status store_channel(const operator_call& call, Channel channel,
                     const session::StoredSecret* before = nullptr) {
  cluster::AccessChanged change;
  if (before != nullptr)
    change.add_reseal()->set_sealed_before(before->sealed());
  auto& secret = before != nullptr ? *change.mutable_reseal(0)->mutable_secret()
                                   : *change.add_put()->mutable_secret();
  secret.set_role(channel_role(channel.tenant()));
  secret.set_name(channel.name());
  channel.clear_refusal();
  auto bytes = channel.SerializeAsString();
  const auto* key = key_of(call.context.settings);
  secret.set_sealed(key != nullptr ? key->seal(
                      secret_context(secret.role(), secret.name()), bytes)
                                   : std::string{unsealed_mark} + bytes);
  return propose_access(call, std::move(change));
}

status add_channel(const operator_call& call, Channel channel, bool is_new) {
  const auto& context = call.context;
  auto top = channel.tenant().substr(0, channel.tenant().find('/'));
  if (auto bad = check_role_path(channel.tenant());
      bad && !channel.tenant().empty())
    return bad;
  if (auto flaw = flaw_of(channel); !flaw.empty())
    return fail(errc::invalid_argument, flaw);
  if (auto bad = check_host(context.state, channel))
    return bad;
  if (is_new && !top.empty()
      && stored_channels(context.state, context.settings, top).channels_size()
           >= tenant_channels_limit)
    return fail(errc::limit_reached, "a tenant has at most 20 channels");
  channel.clear_progress();
  channel.set_added_ns(to_nanoseconds(context.wall));
  channel.mutable_progress()->set_event_ns(channel.added_ns());
  return store_channel(call, std::move(channel));
}

} // namespace

Request request_in(const session::ToolRequest& request) {
  Request inner;
  return inner.ParseFromString(request.get_notifications()
                               + request.set_notifications())
           ? inner
           : Request{};
}

Channels stored_channels(const cluster_state& state,
                         const master_settings& settings,
                         const std::string& role) {
  Channels all;
  for (const auto& [key, record] : state.access().range(
         std::string{access_keys::secrets} + channel_role(role))) {
    auto one = unseal_channel(record.secret(), key_of(settings));
    if (auto bad = check_host(state, one); bad && !one.has_refusal())
      one.set_refusal(text_of(bad));
    if (is_within_role(one.tenant(), role))
      *all.add_channels() = std::move(one);
  }
  return all;
}

status get_channels(const operator_call& call) {
  const auto& context = call.context;
  auto asked = request_in(call.request);
  auto all = stored_channels(context.state, context.settings,
                             asked.channel().tenant());
  for (auto& one : *all.mutable_channels()) {
    const auto* stored = context.state.access().find_secret(
      channel_role(one.tenant()), one.name());
    if (asked.action() != Request::POLL) {
      // The rest of a URL is its secret.
      one.set_url(origin_of_url(one.url()).text());
      one.clear_password();
      one.mutable_progress()->clear_open();
      if (one.has_refusal())
        one.mutable_progress()->set_error(one.refusal());
    } else if (!call.check_secure()
               && stored->sealed().starts_with(unsealed_mark)) {
      // The cluster has been made secure. A key rotation would wait for this.
      return store_channel(call, one, stored);
    }
  }
  call.answer().set_notifications(all.SerializeAsString());
  return {};
}

status set_channel(const operator_call& call) {
  auto asked = request_in(call.request);
  const auto& given = asked.channel();
  const auto* stored = call.context.state.access().find_secret(
    channel_role(given.tenant()), given.name());
  if (asked.action() == Request::ADD)
    return add_channel(call, given, stored == nullptr);
  if (stored == nullptr)
    return fail(errc::not_found,
                "there is no channel " + quoted_excerpt(given.name()));
  if (asked.action() == Request::REMOVE) {
    cluster::AccessChanged change;
    *change.mutable_erase()->mutable_secret() = *stored;
    return propose_access(call, std::move(change));
  }
  auto channel = unseal_channel(*stored, key_of(call.context.settings));
  if (channel.has_refusal())
    return fail(errc::conflict, channel.refusal());
  if (asked.action() == Request::TEST) {
    channel.set_tests(channel.tests() + 1);
    auto bad = check_host(call.context.state, channel);
    return bad ? bad : store_channel(call, channel);
  }
  if (asked.action() != Request::RECORD
      || given.added_ns() != channel.added_ns())
    return fail(errc::invalid_argument, "the request does not fit the channel");
  *channel.mutable_progress() = given.progress();
  return store_channel(call, channel, stored);
}

} // namespace agora::notify
