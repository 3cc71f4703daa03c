// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/session/known_masters.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace agora {

namespace {

std::vector<node_address>
addresses_of(const google::protobuf::RepeatedPtrField<std::string>& named) {
  std::vector<node_address> result;
  for (auto& text : named)
    if (auto address = parse_address(text))
      result.push_back(std::move(*address));
  return result;
}

} // namespace

void known_masters::told(std::vector<dialed_node> nodes) {
  told_ = std::move(nodes);
}

std::vector<node_address> known_masters::told_addresses() const {
  std::vector<node_address> result;
  for (const auto& node : told_)
    result.push_back(node.address);
  return result;
}

const dialed_node* known_masters::find(const std::vector<dialed_node>& nodes,
                                       const node_address& address) {
  auto found = std::find_if(nodes.begin(), nodes.end(), [&](auto& node) {
    return node.address == address;
  });
  return found == nodes.end() ? nullptr : &*found;
}

known_masters::changes known_masters::said(const session::Leadership& what,
                                           bool leader_known, bool by_leader) {
  auto named = addresses_of(what.masters());
  if (what.leads())
    return by_leader ? learn(named) : changes{};
  if (!leader_known)
    return {unknown_of(named), {}};
  named.resize(std::min(named.size(), limit));
  heard_ = std::move(named);
  return {};
}

std::vector<node_address> known_masters::leader_lost() {
  return unknown_of(std::exchange(heard_, {}));
}

known_masters::changes
known_masters::learn(const std::vector<node_address>& named) {
  changes result;
  if (named.empty())
    return result;
  std::erase_if(named_, [&](dialed_node& node) {
    if (std::find(named.begin(), named.end(), node.address) != named.end())
      return false;
    result.end.push_back(std::move(node.by));
    return true;
  });
  result.dial = unknown_of(named);
  return result;
}

std::vector<node_address>
known_masters::unknown_of(const std::vector<node_address>& named) const {
  std::vector<node_address> result;
  for (auto& address : named) {
    if (told_.size() + named_.size() + result.size() >= limit)
      break;
    if (find(told_, address) == nullptr && find(named_, address) == nullptr
        && std::find(result.begin(), result.end(), address) == result.end())
      result.push_back(address);
  }
  return result;
}

void known_masters::dialed(std::vector<dialed_node> nodes) {
  std::move(nodes.begin(), nodes.end(), std::back_inserter(named_));
}

} // namespace agora
