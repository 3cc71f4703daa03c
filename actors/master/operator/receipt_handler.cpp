// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/receipt_handler.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/crypto.hpp"
#include "storage/cluster/format/record_codec.hpp"

namespace agora {

namespace {

/// Without its response.
session::Receipt receipt_for(const operator_call& call) {
  auto who = call.context.principal_of(call.session);
  auto request = call.request;
  request.clear_id();
  session::Receipt receipt;
  // The request of a route that plans differs in a repeat. Such a route appends
  // a line that stands for what its client has asked for.
  const auto& key = request.idempotency_key();
  auto end = std::min(key.find('\n'), key.size());
  receipt.set_id(
    encode_hex(sha256_of((who ? who->id() : "") + " " + key.substr(0, end))));
  receipt.set_owner(share_owner(who.get()));
  receipt.set_request(
    sha256_of(end < key.size() ? key.substr(end) : stable_bytes(request)));
  return receipt;
}

constexpr const char* receipt_context = "receipt";

/// The log does not have the client's key, and a rotation seals no receipt
/// again. So even a stolen cluster key reveals no token in an old backup.
std::string key_of_client(const operator_call& call) {
  const auto& key = call.request.idempotency_key();
  return hmac_sha256(key, "first half") + hmac_sha256(key, "second half");
}

/// A client's key may be easy to guess, so a token needs the cluster's too.
std::string seal_answer(const operator_call& call,
                        const session::ToolResponse& response) {
  auto sealed = siv_encrypt(key_of_client(call), receipt_context,
                            response.SerializeAsString());
  return response.has_token() ? call.context.settings.authority->key().seal(
           receipt_context, sealed)
                              : sealed;
}

std::optional<std::string> unseal_answer(const operator_call& call,
                                         const std::string& sealed) {
  const auto& authority = call.context.settings.authority;
  auto inner = authority ? authority->key().unseal(receipt_context, sealed)
                         : std::nullopt;
  return siv_decrypt(key_of_client(call), receipt_context,
                     inner.value_or(sealed));
}

status replay(const operator_call& call, const session::Receipt& stored,
              const session::Receipt& asked) {
  if (stored.request() != asked.request())
    return fail(errc::conflict,
                "this idempotency key was used for another request");
  auto bytes = unseal_answer(call, stored.response());
  session::ToolResponse response;
  if (!bytes || !response.ParseFromString(*bytes))
    return fail(errc::already_exists,
                "the request was applied, but its answer is not kept");
  call.answer().MergeFrom(response);
  return {};
}

} // namespace

status receipt_handler::handle(const operator_call& call,
                               const std::function<status()>& dispatch) {
  if (!call.request.has_idempotency_key() || call.request.dry_run())
    return dispatch();
  const auto& state = call.context.state;
  auto receipt = receipt_for(call);
  if (const auto* stored
      = state.access().find(access_keys::receipts, receipt.id()))
    return replay(call, stored->receipt(), receipt);
  if (in_flight_.contains(receipt.id()))
    return fail(errc::timeout,
                "a request with this idempotency key is in flight; ask again");
  auto& proposals = call.context.out.proposals;
  auto first = proposals.size();
  auto refusal = dispatch();
  for (auto& [entry, why, bytes] : std::span{proposals}.subspan(first)) {
    auto* asked = std::get_if<proposed_for_tool>(&why);
    if (asked == nullptr)
      continue;
    session::ToolResponse response;
    asked->fill(response);
    receipt.set_response(seal_answer(call, response));
    in_flight_.insert(asked->receipt = receipt.id());
    *entry.mutable_receipt() = receipt;
  }
  return refusal;
}

} // namespace agora
