// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/port_listing.hpp"

#include "runtime/base/replace_file.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/node_program.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::discovery {

port_listing::port_listing(std::filesystem::path file)
  : file_(std::move(file)) {
  // So a restart with the same sockets needs no room on the disk.
  constexpr size_t bytes_limit = size_t{4} << 20;
  if (auto text = read_text_file(file_, bytes_limit))
    written_ = trim_blanks(*text);
}

status port_listing::update(const std::vector<node_address>& tcp,
                            const std::vector<node_address>& udp) {
  return write({}, tcp, udp);
}

status port_listing::extend(const std::vector<node_address>& tcp,
                            const std::vector<node_address>& udp) {
  return write(split_words(written_, ","), tcp, udp);
}

status port_listing::write(std::vector<std::string> words,
                           const std::vector<node_address>& tcp,
                           const std::vector<node_address>& udp) {
  auto add = [&](const auto& sockets, const char* protocol) {
    for (const auto& socket : sockets)
      if (!is_loopback(socket.host))
        words.push_back(
          fmt::format("{}/{}@{}", socket.port, protocol, socket.host));
  };
  add(tcp, "tcp");
  add(udp, "udp");
  std::ranges::sort(words);
  words.erase(std::unique(words.begin(), words.end()), words.end());
  auto text = join_words(words, ",");
  if (file_.empty() || written_ == text)
    return {};
  auto err = replace_file(file_, text);
  if (!err)
    written_ = std::move(text);
  return err;
}

} // namespace agora::discovery
