// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"

#include <set>

namespace CLI { // NOLINT(readability-identifier-naming)
class App;
class Option;
} // namespace CLI

namespace agora {

/// What a program adds to its declarations. All of it is optional.
struct command_guide {
  /// One command line a line, without the program's name. A line that ends with
  /// "commands:" begins a group of the help.
  std::string_view examples;
  /// Lines of a word that the program lacks, and the command to use instead.
  std::string_view foreign_words;
  /// Runs after parsing, with the chosen commands. A failure is a usage error.
  std::function<status(const std::vector<std::string>&)> prepare;
  /// The completions of a setting, such as "agora app show ID"; nothing if it
  /// takes no names.
  std::function<std::optional<std::vector<std::string>>(const std::string&)>
    names;
};

struct command::state {
  struct setting {
    /// "offer-timeout", or "ID" for an argument.
    std::string name;
    /// Empty if it is of the command line only.
    std::string variable;
    CLI::Option* handle = nullptr;
    declaration what;

    void assign(const std::vector<std::string>& values,
                const std::string& origin) const;
  };

  std::string name;
  std::string summary;
  const state* parent = nullptr;
  /// Only the program has these two.
  std::unique_ptr<command_guide> guide;
  std::shared_ptr<CLI::App> owned;
  CLI::App* app = nullptr;
  std::vector<setting> settings;
  std::vector<std::unique_ptr<command>> children;
  std::function<int()> action;
  std::vector<std::string>* rest = nullptr;
  std::string rest_name;
  std::string rest_help;
  std::string config_path;
  bool takes_config = false;
  bool flags_only = false;

  /// "agora app list".
  std::string path() const {
    return parent != nullptr ? parent->path() + " " + name : name;
  }

  /// By its name or a synonym, such as "ls" for "list"; null if there is none.
  const state* child_named(const std::string& word) const;

  /// Whether the parsed command line had this flag, such as "--master".
  bool was_given(const std::string& flag) const;

  /// Tells CLI11 of this command, and of those below it that `words` may
  /// choose. All commands of the admin tool would take a quarter of its start.
  void build(const std::vector<std::string>& words);

  CLI::Option* add_option(const declaration& what) const;
  void collect_variables(std::set<std::string>& into) const;
  bool declares(const std::string& wanted) const;

  /// Turns --work_dir, as Mesos spells flags, into --work-dir.
  void respell(std::string& word) const;

  /// Adds commands, examples and what follows -- to CLI11's help `text`.
  /// @param wants_all If not, a program with groups lists only the first.
  std::string complete_help(std::string text, const state& program,
                            bool wants_all) const;

  /// This command and the chosen ones below it.
  void collect_chosen(std::vector<state*>& into);
};

/// The words before "--", read as far as their first mistake.
struct typed_words {
  typed_words(const command::state& program, std::vector<std::string> typed);

  /// With synonyms replaced, and without the -f of "-f FILE".
  std::vector<std::string> words;
  /// Those that set the program's own settings.
  std::vector<std::string> program_flags;
  const command::state* chosen;
  /// The flag or argument that would take one more word; may be null.
  const command::state::setting* next = nullptr;
  /// With a suggestion; empty if all commands and flags exist.
  std::string mistake;
};

/// Adds `completion SHELL`, which prints a script that calls `__complete`.
void add_completion_command(command& line);

/// Prints the completions of the last of `words`, each with a tab and its
/// description. Returns 1 if the shell should offer files instead.
int print_completions(command_line& line, std::vector<std::string> words);

} // namespace agora
