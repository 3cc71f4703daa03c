// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/tracked_flows.hpp"

#include "actors/agent/network/kernel/netlink_socket.hpp"
#include "runtime/base/logfmt.hpp"

#include <arpa/inet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include <cerrno>
#include <cstring>
#include <string_view>
#include <system_error>

namespace agora::network {

namespace {

constexpr nfgenmsg ipv4_flows{AF_INET, NFNETLINK_V0, 0};

/// The payload of the attribute at this path of types; empty if it is missing.
std::string_view attribute_at(std::string_view attributes,
                              std::initializer_list<int> path) {
  for (auto type : path) {
    const auto* end = attributes.data() + attributes.size();
    const auto* one = reinterpret_cast<const nlattr*>(attributes.data());
    auto is_whole = [&] {
      return mnl_attr_ok(
        one, static_cast<int>(end - reinterpret_cast<const char*>(one)));
    };
    while (is_whole() && mnl_attr_get_type(one) != type)
      one = mnl_attr_next(one);
    if (!is_whole())
      return {};
    attributes = {static_cast<const char*>(mnl_attr_get_payload(one)),
                  mnl_attr_get_payload_len(one)};
  }
  return attributes;
}

template <class Number>
std::optional<Number> number_at(std::string_view attributes,
                                std::initializer_list<int> path) {
  Number number{};
  auto bytes = attribute_at(attributes, path);
  if (bytes.size() != sizeof number)
    return std::nullopt;
  std::memcpy(&number, bytes.data(), sizeof number);
  return number;
}

tracked_flow read_flow(const nlmsghdr& answer) {
  const std::string_view all{
    static_cast<const char*>(
      mnl_nlmsg_get_payload_offset(&answer, sizeof ipv4_flows)),
    mnl_nlmsg_get_payload_len(&answer) - sizeof ipv4_flows};
  auto source_of = [&](int tuple) {
    return ntohl(
      number_at<ipv4>(all, {tuple, CTA_TUPLE_IP, CTA_IP_V4_SRC}).value_or(0));
  };
  auto port_at = [&](int type) {
    return ntohs(
      number_at<uint16_t>(all, {CTA_TUPLE_ORIG, CTA_TUPLE_PROTO, type})
        .value_or(0));
  };
  auto target
    = number_at<ipv4>(all, {CTA_TUPLE_ORIG, CTA_TUPLE_IP, CTA_IP_V4_DST});
  auto protocol
    = number_at<uint8_t>(all, {CTA_TUPLE_ORIG, CTA_TUPLE_PROTO, CTA_PROTO_NUM});
  auto state = number_at<uint8_t>(
    all, {CTA_PROTOINFO, CTA_PROTOINFO_TCP, CTA_PROTOINFO_TCP_STATE});
  auto bits = ntohl(number_at<uint32_t>(all, {CTA_STATUS}).value_or(0));
  return {source_of(CTA_TUPLE_ORIG),
          source_of(CTA_TUPLE_REPLY),
          protocol == uint8_t{IPPROTO_UDP},
          state == uint8_t{TCP_CONNTRACK_SYN_SENT},
          (bits & IPS_DST_NAT) != 0,
          std::string{attribute_at(all, {CTA_TUPLE_ORIG})},
          number_at<uint16_t>(all, {CTA_ZONE}),
          number_at<uint32_t>(all, {CTA_ID}),
          port_at(CTA_PROTO_SRC_PORT),
          ntohl(target.value_or(0)),
          port_at(CTA_PROTO_DST_PORT)};
}

void warn_of_flows(int error) {
  if (error != 0)
    logfmt::warn("stale flows not cleared reason={}",
                 std::generic_category().message(error));
}

/// @returns 0 or an errno, as does delete_flows.
int collect_flows(const std::function<bool(const tracked_flow&)>& is_wanted,
                  std::vector<tracked_flow>& found) {
  netlink_socket kernel{NETLINK_NETFILTER};
  kernel.begin(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP,
               ipv4_flows);
  return kernel.send([&](const nlmsghdr& answer) {
    if (auto flow = read_flow(answer); is_wanted(flow))
      found.push_back(std::move(flow));
  });
}

int delete_flows(const std::vector<tracked_flow>& flows) {
  if (flows.empty())
    return 0;
  netlink_socket kernel{NETLINK_NETFILTER};
  auto failure = 0;
  for (const auto& flow : flows) {
    auto* request = kernel.begin(
      NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, 0, ipv4_flows);
    // Without this attribute, the request would empty the whole table.
    mnl_attr_put(request, CTA_TUPLE_ORIG | NLA_F_NESTED, flow.tuple.size(),
                 flow.tuple.data());
    if (flow.zone)
      mnl_attr_put_u16(request, CTA_ZONE, *flow.zone);
    // The id spares a newer flow with the same ports.
    if (flow.id)
      mnl_attr_put_u32(request, CTA_ID, *flow.id);
    if (auto error = kernel.send(); error != 0 && error != ENOENT)
      failure = error;
  }
  return failure;
}

} // namespace

std::vector<tracked_flow>
list_flows(const std::function<bool(const tracked_flow&)>& is_wanted) {
  std::vector<tracked_flow> found;
  warn_of_flows(collect_flows(is_wanted, found));
  return found;
}

void forget_flows(const std::vector<tracked_flow>& flows) {
  warn_of_flows(delete_flows(flows));
}

status forget_flows_of(const std::function<bool(ipv4)>& is_stale) {
  std::vector<tracked_flow> flows;
  auto error = collect_flows(
    [&](const tracked_flow& flow) {
      return is_stale(flow.client) || is_stale(flow.server);
    },
    flows);
  error = error != 0 ? error : delete_flows(flows);
  if (error == 0)
    return {};
  return fail(errc::io_failed, "cannot clear the flows of ended tasks: "
                                 + std::generic_category().message(error));
}

} // namespace agora::network
