// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/listening_ports.hpp"

#include <gtest/gtest.h>

#include <map>
#include <sstream>

namespace agora {
namespace {

std::string socket_line(const std::string& local, const char* state) {
  return "   0: " + local + " 00000000:0000 " + state
         + " 00000000:00000000 00:00000000 00000000  1000   0 4711 1 0 100\n";
}

TEST(ListeningPorts, TellsLoopbackFromOtherAddresses) {
  std::istringstream table{
    "  sl  local_address\n" + socket_line("00000000:0050", "0A")
    + socket_line("0100007F:0051", "0A") + socket_line("0B00007F:0052", "0A")
    + socket_line("7F00000A:0053", "0A")
    + socket_line("00000000000000000000000001000000:0054", "0A")
    + socket_line("0000000000000000FFFF00000100007F:0055", "0A")
    + socket_line("000000FD00000000000000000100007F:0056", "0A")
    + socket_line("00000000:0057", "01")};
  std::map<int, bool> on_loopback;
  for (const auto& one : parse_tcp_listeners(table)) {
    on_loopback[one.port] = one.is_loopback;
    EXPECT_EQ(one.inode, 4711U);
  }
  EXPECT_EQ(on_loopback, (std::map<int, bool>{{80, false},
                                              {81, true},
                                              {82, true},
                                              {83, false},
                                              {84, true},
                                              {85, true},
                                              {86, false}}));
}

} // namespace
} // namespace agora
