// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/scaffold/procfile.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <set>

namespace agora::scaffold {

namespace {

/// Words that only a shell can run, and that a long-running line may end with.
bool is_shell_word(const std::string& word) {
  static const std::set<std::string> words{".",    ":",    "cd",   "done",
                                           "esac", "eval", "exec", "exit",
                                           "fi",   "time", "wait"};
  return words.contains(word);
}

} // namespace

result<process_commands> parse_procfile(std::string_view text) {
  constexpr size_t name_bytes_limit = 63;
  process_commands commands;
  for (size_t number = 1; !text.empty(); ++number) {
    auto line = trim_blanks(take_line(text));
    if (line.empty() || line.starts_with('#'))
      continue;
    auto refuse = [&](const std::string& cause) {
      return fail(errc::invalid_argument,
                  "Procfile:" + std::to_string(number) + ": " + cause);
    };
    auto colon = line.find(':');
    auto name = ascii_lower(trim_blanks(line.substr(0, colon)));
    auto command = trim_blanks(line.substr(colon + 1));
    if (!is_utf8(line))
      return refuse("the text is not UTF-8; save it as UTF-8");
    if (colon == std::string_view::npos || command.empty()
        || !is_token(name, "_-", name_bytes_limit))
      return refuse("expected NAME: COMMAND, not " + quoted_excerpt(line));
    if (command.ends_with('\\'))
      return refuse("a command cannot continue on the next line");
    if (!commands.emplace(name, command).second)
      return refuse(name + " is given twice");
  }
  if (commands.empty())
    return fail(errc::invalid_argument,
                "the Procfile is empty; add a line `web: COMMAND`");
  return commands;
}

std::vector<std::string> arguments_of(const std::string& command) {
  auto words = split_words(command);
  if (std::ranges::all_of(words,
                          [](const std::string& word) {
                            return is_token(word, "_-+./:,=@", word.size());
                          })
      && words[0].find('=') == std::string::npos && !is_shell_word(words[0]))
    return words;
  auto start = command.find_last_of(";&|") + 1;
  const auto before = command.substr(0, start);
  const auto last = std::string{trim_blanks(command.substr(start))};
  // Quotes and brackets could make the separator a part of something else.
  auto is_separate
    = before.empty()
      || ((before.ends_with(';') || before.ends_with("&&"))
          && before.find_first_of("\"'`\\(<") == std::string::npos);
  const auto program = last.substr(0, last.find_first_of(" \t"));
  auto is_assignment = program.find('=') != std::string::npos;
  if (!is_separate || is_shell_word(program)
      || !is_token(program.substr(0, program.find('=')), "_-./", last.size())
      // Unlike an assignment, an argument of env would be split at spaces.
      || (is_assignment && last.find_first_of("$`~") != std::string::npos))
    return {"sh", "-c", command};
  return {"sh", "-c",
          before + (before.empty() ? "" : " ")
            + (is_assignment ? "exec env " : "exec ") + last};
}

uint32_t port_named_by(const std::string& command) {
  uint16_t port = 0;
  std::string flag;
  for (const auto& word : split_words(command, " \t=\"'")) {
    auto number = word.substr(word.rfind(':') + 1);
    auto host = word.substr(0, word.size() - number.size());
    auto is_port = host.empty()
                     ? flag == "--port" || flag == "-p" || flag == "PORT"
                     : host == ":" || host == "*:" || host == "[::]:"
                         || host == "0.0.0.0:" || host == "tcp://0.0.0.0:";
    if (uint16_t named = 0; is_port && read_decimal(number, named))
      port = named;
    flag = word;
  }
  return port;
}

} // namespace agora::scaffold
