// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/pattern/line_search.hpp"

#include <re2/re2.h>

#include <cstring>
#include <memory>

namespace agora {

namespace {

/// Debian 13's RE2 does not convert a std::string_view by itself.
re2::StringPiece to_piece(std::string_view text) {
  return {text.data(), text.size()};
}

/// Texts of which every match contains one; the empty text unless the pattern
/// is simple. memmem finds up to three of them faster than RE2 finds a match.
std::vector<std::string> required_literals(const std::string& expression) {
  const std::string plain = R"([\w =:/,"-])";
  const std::string wild = R"([.^$]|\\[dwsb.]|\[\^?[\w-]+\])";
  static const RE2 branch{"(?:[*+?]|" + wild + ")*(" + plain + "{3,})(?:(?:"
                          + wild + ")[*+?]?" + plain + "*)*\\|"};
  auto text = expression + "|";
  re2::StringPiece rest{text};
  std::vector<std::string> all;
  for (std::string one; all.size() < 3 && RE2::Consume(&rest, branch, &one);)
    all.push_back(one);
  return rest.empty() ? all : std::vector<std::string>(1);
}

} // namespace

result<line_search> compile_line_search(const std::string& expression) {
  // At worst, each byte costs one step for each instruction.
  constexpr int instructions_limit = 3000;
  static constexpr size_t first_window_bytes = 512;
  constexpr auto none = std::string_view::npos;
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_nl(true);
  options.set_max_mem(int64_t{2} << 20);
  if (expression.size() > instructions_limit)
    return fail(errc::invalid_argument, "pattern too large");
  auto in_line = std::make_shared<RE2>(expression, options);
  if (!in_line->ok() || in_line->ProgramSize() > instructions_limit)
    return fail(errc::invalid_argument,
                in_line->ok() ? "pattern too large" : in_line->error());
  auto literals = required_literals(expression);
  // These would take a block for one line, so they get a line at a time.
  auto needs_lines = RE2::PartialMatch(expression, R"(\\[AzC]|\(\?\w*-)");
  auto in_block = literals[0].empty() && !needs_lines
                    ? std::make_shared<RE2>("(?m)" + expression, options)
                    : nullptr;
  return line_search{[=](std::string_view text) {
    for (size_t at = 0; at <= text.size();) {
      auto rest = text.substr(at);
      // Otherwise each hit of one word costs a whole search for an absent one.
      if (literals.size() > 1)
        rest
          = rest.substr(0, rest.find('\n', std::max(at, first_window_bytes)));
      const char* hit = nullptr;
      auto bytes = rest.size();
      for (const auto& one : literals)
        if (auto* found
            = ::memmem(rest.data(), bytes, one.data(), one.size())) {
          hit = static_cast<const char*>(found);
          bytes = hit - rest.data();
        }
      if (re2::StringPiece match; in_block)
        hit = in_block->Match(to_piece(rest), 0, rest.size(), RE2::UNANCHORED,
                              &match, 1)
                ? match.data()
                : nullptr;
      if (hit == nullptr) {
        at += rest.size() + 1;
        continue;
      }
      at += rest.substr(0, hit - rest.data()).rfind('\n') + 1;
      auto line = text.substr(at, text.find('\n', at) - at);
      if (in_block || RE2::PartialMatch(to_piece(line), *in_line))
        return at;
      at += line.size() + 1;
    }
    return none;
  }};
}

} // namespace agora
