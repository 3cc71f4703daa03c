// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/task_links.hpp"

#include "actors/agent/firewall/rule_settings.hpp"
#include "actors/agent/network/kernel/netlink_socket.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/network_namespace.hpp"
#include "runtime/process/unique_fd.hpp"

#include <arpa/inet.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <spdlog/fmt/fmt.h>

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <random>
#include <system_error>

namespace agora::network {

namespace {

/// IPV4_DEVCONF_ROUTE_LOCALNET. Its header conflicts with <netinet/ip.h>.
constexpr uint16_t route_localnet_setting = 26;

status link_outcome(const char* action, int error) {
  return error == 0 ? status{}
                    : fail(errc::launch_failed,
                           fmt::format("cannot {} its link: {}", action,
                                       std::generic_category().message(error)));
}

/// Configures one end, in the namespace of the calling thread. After a step has
/// failed, the others do nothing.
class link_end {
public:
  explicit link_end(const std::string& name)
    : index_(::if_nametoindex(name.c_str())), error_(index_ == 0 ? errno : 0) {
    // nop
  }

  /// @param routes_loopback Whether addresses of 127.0.0.0/8 may pass it.
  void set_up(bool routes_loopback = false) {
    ifinfomsg link{};
    link.ifi_index = static_cast<int>(index_);
    link.ifi_flags = link.ifi_change = IFF_UP;
    auto* request = kernel_.begin(RTM_NEWLINK, 0, link);
    if (routes_loopback) {
      auto* families = mnl_attr_nest_start(request, IFLA_AF_SPEC);
      auto* family = mnl_attr_nest_start(request, AF_INET);
      auto* settings = mnl_attr_nest_start(request, IFLA_INET_CONF);
      mnl_attr_put_u32(request, route_localnet_setting, 1);
      for (auto* nest : {settings, family, families})
        mnl_attr_nest_end(request, nest);
    }
    send();
  }

  /// It gets no route to its subnet, whose other tasks are behind the gateway.
  void add_address(ipv4 address, const subnet& within) {
    auto* request
      = kernel_.begin(RTM_NEWADDR, NLM_F_CREATE,
                      ifaddrmsg{AF_INET, static_cast<uint8_t>(within.prefix), 0,
                                RT_SCOPE_UNIVERSE, index_});
    mnl_attr_put_u32(request, IFA_LOCAL, htonl(address));
    mnl_attr_put_u32(request, IFA_FLAGS, IFA_F_NOPREFIXROUTE);
    if (within.size() > 1)
      mnl_attr_put_u32(
        request, IFA_BROADCAST,
        htonl(within.first + static_cast<ipv4>(within.size()) - 1));
    send();
  }

  /// @param gateway, source 0: none.
  /// @param flags NLM_F_REPLACE or NLM_F_EXCL.
  void add_route(const subnet& to, ipv4 gateway, ipv4 source, int flags,
                 uint8_t table = RT_TABLE_MAIN) {
    rtmsg route{};
    route.rtm_family = AF_INET;
    route.rtm_dst_len = static_cast<uint8_t>(to.prefix);
    route.rtm_table = table;
    route.rtm_protocol = RTPROT_BOOT;
    route.rtm_scope = gateway != 0 ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
    route.rtm_type = RTN_UNICAST;
    auto* request = kernel_.begin(RTM_NEWROUTE, NLM_F_CREATE | flags, route);
    mnl_attr_put_u32(request, RTA_DST, htonl(to.first));
    mnl_attr_put_u32(request, RTA_OIF, index_);
    if (gateway != 0)
      mnl_attr_put_u32(request, RTA_GATEWAY, htonl(gateway));
    if (source != 0)
      mnl_attr_put_u32(request, RTA_PREFSRC, htonl(source));
    send();
  }

  int error() const {
    return error_;
  }

private:
  void send() {
    if (error_ == 0)
      error_ = kernel_.send();
  }

  unsigned index_;
  int error_;
  netlink_socket kernel_{NETLINK_ROUTE};
};

void describe_end(nlmsghdr* request, const std::string& name, uint32_t mtu) {
  mnl_attr_put_strz(request, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(request, IFLA_MTU, mtu);
  // The kernel would make a queue for each CPU, and then use only one.
  mnl_attr_put_u32(request, IFLA_NUM_TX_QUEUES, 1);
  mnl_attr_put_u32(request, IFLA_NUM_RX_QUEUES, 1);
}

/// One request makes both ends, so that a kill leaves no end that the task's
/// namespace does not lead to. Returns an errno.
int make_pair(const task_link& link, const std::string& name, uint32_t number) {
  const unique_fd space{::open(link.space.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!space)
    return errno;
  netlink_socket kernel{NETLINK_ROUTE};
  auto* request
    = kernel.begin(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, ifinfomsg{});
  describe_end(request, name, link.mtu);
  // systemd replaces a MAC address that the kernel has chosen, perhaps after
  // the task has learned it.
  const std::array<uint16_t, 3> mac{htons(0x02aa),
                                    static_cast<uint16_t>(number >> 16),
                                    static_cast<uint16_t>(number)};
  mnl_attr_put(request, IFLA_ADDRESS, sizeof mac, mac.data());
  auto* info = mnl_attr_nest_start(request, IFLA_LINKINFO);
  mnl_attr_put_strz(request, IFLA_INFO_KIND, "veth");
  auto* data = mnl_attr_nest_start(request, IFLA_INFO_DATA);
  auto* peer = mnl_attr_nest_start(request, VETH_INFO_PEER);
  mnl_nlmsg_put_extra_header(request, sizeof(ifinfomsg));
  describe_end(request, link.interface, link.mtu);
  mnl_attr_put_u32(request, IFLA_NET_NS_FD, static_cast<uint32_t>(space.get()));
  for (auto* nest : {peer, data, info})
    mnl_attr_nest_end(request, nest);
  return kernel.send();
}

int set_up_machine_end(const task_link& link, const std::string& name) {
  // The rules are for IPv4. The host's tasks must not reach a link-local
  // address.
  if (!write_small_file("/proc/sys/net/ipv6/conf/" + name + "/disable_ipv6",
                        "1")
      && errno != ENOENT)
    return errno;
  auto gateway = gateway_of(link.own.first);
  link_end end{name};
  end.set_up();
  end.add_address(gateway, {gateway, 32});
  // The link of an ended task can outlive its lease, if the task has renamed
  // it.
  end.add_route({link.address, 32}, 0, 0, NLM_F_REPLACE);
  return end.error();
}

int set_up_task_end(const task_link& link) {
  auto error = ENOENT;
  run_within(link.space, [&] {
    auto gateway = gateway_of(link.own.first);
    link_end end{link.interface};
    end.set_up(true);
    end.add_address(link.address, link.own);
    end.add_route({gateway, 32}, 0, link.address, NLM_F_EXCL);
    end.add_route(link.own, gateway, link.address, NLM_F_EXCL);
    end.add_route(link.routed, gateway, 0, NLM_F_EXCL);
    // Docker's resolver address leads to the machine, whose rules translate it.
    // So the task needs no rules of its own. The route must be in the table of
    // 127.0.0.0/8, which is searched first.
    end.add_route({firewall::docker_resolver, 32}, gateway, link.address,
                  NLM_F_REPLACE, RT_TABLE_LOCAL);
    error = end.error();
  });
  return error;
}

} // namespace

result<std::string> add_task_link(const task_link& link) {
  // The name also tells a task from an earlier one with the same address.
  const uint32_t number = std::random_device{}();
  auto name = fmt::format("veth{:08x}", number);
  auto err = link_outcome("create", make_pair(link, name, number));
  if (!err)
    err = link_outcome("route to", set_up_machine_end(link, name));
  if (!err)
    err = link_outcome("configure", set_up_task_end(link));
  if (err)
    return err;
  return name;
}

status remove_task_link(const std::filesystem::path& space,
                        const std::string& interface) {
  // A link in a namespace that cannot be entered must keep its lease.
  auto error = is_namespace_file(space) ? EIO : 0;
  run_within(space, [&] {
    netlink_socket kernel{NETLINK_ROUTE};
    mnl_attr_put_strz(kernel.begin(RTM_DELLINK, 0, ifinfomsg{}), IFLA_IFNAME,
                      interface.c_str());
    error = kernel.send();
  });
  return link_outcome("remove", error == ENODEV ? 0 : error);
}

} // namespace agora::network
