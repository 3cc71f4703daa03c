// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/git_codec.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace agora::web::git {

namespace {

constexpr size_t length_bytes = 4;
constexpr const char* flush = "0000";
constexpr const char* no_commit = "0000000000000000000000000000000000000000";

std::string packet(std::string_view content) {
  return fmt::format("{:04x}{}", content.size() + length_bytes, content);
}

std::string on_band(char band, std::string_view content) {
  constexpr size_t part_bytes = 65'000;
  std::string packets;
  for (size_t at = 0; at < content.size(); at += part_bytes)
    packets += packet(band + std::string{content.substr(at, part_bytes)});
  return packets;
}

status malformed_push() {
  return fail(errc::malformed_message,
              "this is no push of git, or its commands exceed 1 MiB");
}

/// The lines up to the next flush, without their newlines.
result<std::vector<std::string>> read_packets(std::istream& body) {
  constexpr size_t line_bytes = 4096;
  constexpr size_t all_bytes = size_t{1} << 20;
  std::vector<std::string> lines;
  for (size_t total = 0; total < all_bytes;) {
    std::array<char, length_bytes> digits{};
    size_t length = 0;
    if (!body.read(digits.data(), digits.size())
        || std::from_chars(digits.begin(), digits.end(), length, 16).ptr
             != digits.end())
      break;
    if (length == 0)
      return lines;
    if (length <= length_bytes || length > line_bytes)
      break;
    auto& line = lines.emplace_back(length - length_bytes, '\0');
    if (!body.read(line.data(), std::ssize(line)))
      break;
    if (line.ends_with('\n'))
      line.pop_back();
    total += length;
  }
  return malformed_push();
}

} // namespace

result<push_commands> read_commands(std::istream& body) {
  auto lines = read_packets(body);
  if (!lines)
    return lines.error();
  push_commands commands;
  std::vector<std::string> capabilities;
  for (const auto& line : *lines) {
    auto end = line.find('\0');
    if (end != std::string::npos)
      capabilities = split_words(line.substr(end + 1), " ");
    auto words = split_words(line.substr(0, end), " ");
    if (words.size() == 2 && words[0] == "shallow")
      commands.is_shallow = true;
    else if (words.size() == 3 && uploads::is_commit_id(words[1]))
      commands.updates.push_back(
        {words[2], words[1] == no_commit ? "" : words[1]});
    else
      return malformed_push();
  }
  auto has = [&](const char* name) {
    return std::ranges::count(capabilities, name) > 0;
  };
  // Without these, a client would not learn that its push was refused.
  if (!commands.updates.empty()
      && !(has("report-status") && has("side-band-64k")))
    return malformed_push();
  auto options
    = has("push-options") ? read_packets(body) : std::vector<std::string>{};
  if (!options)
    return options.error();
  for (const auto& option : *options) {
    auto equals = option.find('=');
    commands.options.emplace_back(
      option.substr(0, equals),
      equals == std::string::npos ? "true" : option.substr(equals + 1));
  }
  return commands;
}

std::string push_advertisement(const std::vector<std::string>& branches,
                               const std::vector<std::string>& cached) {
  std::vector<std::string> lines;
  lines.reserve(branches.size() + cached.size());
  for (const auto& branch : branches)
    lines.push_back(fmt::format("{} refs/heads/{}", no_commit, branch));
  for (const auto& commit : cached)
    lines.push_back(commit + " .have");
  if (lines.empty())
    lines.push_back(std::string{no_commit} + " capabilities^{}");
  lines.front().append(1, '\0').append(
    "report-status side-band-64k delete-refs ofs-delta atomic push-options "
    "object-format=sha1");
  auto text = packet("# service=git-receive-pack\n") + flush;
  for (const auto& line : lines)
    text += packet(line + "\n");
  return text + flush;
}

std::string fetch_advertisement() {
  return packet("# service=git-upload-pack\n") + flush + flush;
}

std::string progress(std::string_view text) {
  return text.empty() ? packet("\1") : on_band('\2', text);
}

std::string report(const push_commands& commands, bool is_accepted) {
  auto lines = packet("unpack ok\n");
  for (const auto& update : commands.updates)
    lines += packet(is_accepted ? "ok " + update.ref + "\n"
                                : "ng " + update.ref + " not released\n");
  return on_band('\1', lines + flush) + flush;
}

} // namespace agora::web::git
