// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source_filter.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <algorithm>
#include <unistd.h>

namespace agora::discovery {

source_filter::source_filter(std::filesystem::path file)
  : file_(std::move(file)) {
  // nop
}

void source_filter::refresh() {
  constexpr std::chrono::milliseconds interval{250};
  constexpr size_t bytes_limit = size_t{4} << 20;
  auto now = std::chrono::steady_clock::now();
  if (file_.empty() || now < refresh_due_)
    return;
  refresh_due_ = now + interval;
  auto read = read_text_file(file_, bytes_limit);
  // A directory that is closed to this user does not say that there is a list,
  // and an empty one would refuse even the machine itself.
  if (!read
      && (code_of(read.error()) == errc::not_found
          || (!text_ && ::access(file_.c_str(), F_OK) != 0))) {
    text_ = lines_ = std::nullopt;
    return;
  }
  // A file that cannot be read opens nothing.
  auto text = read ? *read : text_.value_or("");
  if (std::exchange(text_, text) == text)
    return;
  lines_ = "";
  prefixes_.clear();
  lengths_.clear();
  for (const auto& line : split_words(text, "\n"))
    if (is_network_list({line})) {
      *lines_ += line + "\n";
      lengths_.insert(prefixes_.insert(prefix_bits(line)).first->size());
    }
}

bool source_filter::admits(const std::string& address) {
  if (!lines())
    return true;
  // A socket for both families shows an IPv4 client so.
  constexpr std::string_view mapped = "::ffff:";
  auto bare = address.substr(address.starts_with(mapped) ? mapped.size() : 0);
  auto bits = address_bits(bare) > 0 ? prefix_bits(bare) : "";
  return std::ranges::any_of(lengths_, [&](size_t length) {
    return prefixes_.contains(bits.substr(0, length));
  });
}

const std::optional<std::string>& source_filter::lines() {
  refresh();
  return lines_;
}

} // namespace agora::discovery
