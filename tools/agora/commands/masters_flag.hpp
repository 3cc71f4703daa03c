// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/relay_client.hpp"
#include "runtime/node/setting_values.hpp"

namespace agora {

/// The tool's --master, which unlike that of nodes may be a URL.
struct masters_flag {
  std::vector<node_address> addresses;
};

template <>
struct setting_codec<masters_flag> {
  using plain = setting_codec<std::vector<node_address>>;

  static constexpr std::string_view type_name = plain::type_name;

  static result<masters_flag> parse(std::string_view text) {
    auto list = expand_file_value(text, ',');
    auto all = list ? relay::parse_masters(*list) : list.error();
    if (!all)
      return all.error();
    return masters_flag{std::move(*all)};
  }

  static std::string render(const masters_flag& value) {
    return plain::render(value.addresses);
  }
};

} // namespace agora
