// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_state.hpp"

#include <algorithm>
#include <cstdio>

// What a program tells of its commands: to people, and to their shells.

namespace agora {

namespace {

// In the scripts, PROGRAM stands for the program's name. Bash's COMP_WORDS
// would split HOST:PORT, so its script reads the line itself.
constexpr auto bash_completion = R"sh(_PROGRAM() {
  local line=${COMP_LINE:0:COMP_POINT} words found word
  read -ra words <<<"${line//[\"\']/}"
  [[ $line != *' ' ]] || words+=('')
  words=("${words[@]/#\~/$HOME}") COMPREPLY=()
  found=$("${words[0]}" __complete "${words[@]:1}" 2>/dev/null) || compopt -o default
  while read -r word _; do COMPREPLY+=(${word:+"${word#*=}"}); done <<<"$found"
}
complete -F _PROGRAM PROGRAM
)sh";

constexpr auto zsh_completion = R"sh(#compdef PROGRAM
_PROGRAM() {
  local found
  found=(${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)"}) || _files
  found=(${found/$'\t'/:})
  _describe PROGRAM found
}
if [[ $funcstack[1] == _PROGRAM ]]; then _PROGRAM; else compdef _PROGRAM PROGRAM; fi
)sh";

constexpr auto fish_completion = R"sh(function __PROGRAM_complete
  set -l last (commandline -ct)
  PROGRAM __complete (commandline -opc)[2..] "$last" 2>/dev/null
  or __fish_complete_path "$last"
end
complete -c PROGRAM -f -a '(__PROGRAM_complete)'
)sh";

} // namespace

std::string command::state::complete_help(std::string text,
                                          const state& program,
                                          bool wants_all) const {
  constexpr size_t name_columns = 14;
  std::set<const state*> listed;
  std::string commands;
  std::string examples;
  std::string_view heading;
  auto list = [&](const state* child) {
    if (child == nullptr || !listed.insert(child).second)
      return false;
    if (!heading.empty())
      commands.append("\n\n").append(std::exchange(heading, {}));
    commands.append("\n  ").append(child->name);
    commands.append(
      name_columns - std::min(child->name.size(), name_columns - 1), ' ');
    commands += child->summary;
    return true;
  };
  auto own = path() + " ";
  auto groups = 0;
  for (auto lines = program.guide->examples; !lines.empty();) {
    auto line = take_line(lines);
    auto example = program.name + " " + std::string{line};
    if (line.ends_with(':')) {
      if (groups == 1 && parent == nullptr && !wants_all)
        return text.substr(0, text.find('\n', text.find("Usage: ")))
               + " COMMAND" + commands + "\n\nSee `" + name
               + " COMMAND --help`, and `" + name
               + " help --all` for all commands and options.\n";
      heading = line;
      ++groups;
    } else if (parent != nullptr ? (example + " ").starts_with(own)
                                 : list(child_named(std::string{
                                     line.substr(0, line.find(' '))}))
                                     && groups == 1) {
      examples += "  " + example + "\n";
    }
  }
  heading = commands.empty() ? "Subcommands:" : "Other commands:";
  for (const auto& child : children)
    list(child->state_.get());
  text.insert(text.find('\n', text.find("Usage: ")),
              (children.empty() ? "" : " COMMAND" + commands)
                + (rest != nullptr ? " -- " + rest_name : ""));
  text.erase(text.find_last_not_of('\n') + 2);
  if (rest != nullptr)
    text += "\nAfter the options, -- and then " + rest_name + ": " + rest_help
            + "\n";
  return examples.empty() ? text : text + "\nExamples:\n" + examples;
}

void add_completion_command(command& line) {
  auto& cmd
    = line.subcommand("completion", "Prints a shell's completion script.");
  auto shell = std::make_shared<std::string>("bash");
  cmd.choice("SHELL", *shell, {"bash", "zsh", "fish"},
             "load it with: source <(" + line.declared().name
               + " completion bash)");
  cmd.on_run([&line, shell] {
    constexpr std::string_view mark = "PROGRAM";
    std::string script = *shell == "bash"  ? bash_completion
                         : *shell == "zsh" ? zsh_completion
                                           : fish_completion;
    for (size_t at = 0; (at = script.find(mark)) != std::string::npos;)
      script.replace(at, mark.size(), line.declared().name);
    return std::fputs(script.c_str(), stdout) < 0 ? 1 : 0;
  });
}

int print_completions(command_line& line, std::vector<std::string> words) {
  auto last = words.back();
  words.pop_back();
  // The "--context=" of "--context=sta".
  auto flag = last.starts_with("--") ? last.substr(0, last.find('=') + 1) : "";
  if (!flag.empty())
    words.push_back(flag.substr(0, flag.size() - 1));
  typed_words typed{line.declared(), words};
  auto offer = [&](const std::string& word, const std::string& about) {
    // Other users choose the names of apps, and a shell must not run them.
    if (is_token(word, "/._-", 1024) && (flag + word).starts_with(last))
      std::puts((flag + word + (about.empty() ? "" : "\t" + about)).c_str());
  };
  if (!typed.mistake.empty() || std::ranges::count(words, "--") > 0)
    return 1;
  if (flag.empty() && last.starts_with('-')) {
    offer("--help", "");
    for (const auto* at = typed.chosen; at != nullptr; at = at->parent)
      for (const auto& entry : at->settings)
        offer(split_words(entry.what.flags, ",").back(), entry.what.help);
  } else if (typed.next == nullptr) {
    for (const auto& child : typed.chosen->children)
      offer(child->declared().name, child->declared().summary);
  } else {
    std::optional names = split_words(typed.next->what.value_name, "|");
    const auto& ask = line.declared().guide->names;
    // The names come from the cluster that this command line would ask.
    typed.program_flags.emplace_back("completion");
    if (names->size() < 2)
      names
        = ask && !line.parse(typed.program_flags, agora_environment()).exit_code
            ? ask(typed.chosen->path() + " " + typed.next->name)
            : std::nullopt;
    if (!names)
      return 1;
    for (const auto& name : *names)
      offer(name, "");
  }
  return 0;
}

} // namespace agora
