// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_state.hpp"
#include "runtime/node/config_file.hpp"
#include "runtime/node/known_variables.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <set>

extern char** environ;

namespace agora {

namespace {

constexpr std::string_view variable_prefix = "AGORA_";

// "-f,--follow" -> "follow"; empty for an argument without a flag.
std::string long_name(const std::string& flags) {
  auto at = flags.find("--");
  return at == std::string::npos ? std::string{} : flags.substr(at + 2);
}

// "offer-timeout" -> "AGORA_OFFER_TIMEOUT".
std::string variable_of(const std::string& name) {
  std::string variable{variable_prefix};
  for (auto c : name)
    variable
      += c == '-'
           ? '_'
           : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return variable;
}

// "OFFER_TIMEOUT", "--offer-timeout", "AGORA_OFFER_TIMEOUT" -> "offer-timeout".
std::string plain_setting_name(std::string_view written) {
  for (auto prefix : {std::string_view{"--"}, variable_prefix})
    if (written.starts_with(prefix))
      written.remove_prefix(prefix.size());
  auto name = ascii_lower(written);
  std::replace(name.begin(), name.end(), '_', '-');
  return name;
}

std::string did_you_mean(std::string_view word,
                         const std::vector<std::string>& candidates) {
  auto nearest = nearest_word(word, candidates);
  return nearest ? "; did you mean " + *nearest + "?" : std::string{};
}

// `help serve` says the same as `serve --help`.
std::vector<std::string> without_help_word(std::vector<std::string> arguments) {
  if (arguments.empty() || arguments.front() != "help")
    return arguments;
  arguments.erase(arguments.begin());
  arguments.emplace_back("--help");
  return arguments;
}

// Carries a mistake out of the steps of parse(), and no further.
struct usage_error {
  std::string text;
};

} // namespace

// -- declaration --------------------------------------------------------------

void command::state::setting::assign(const std::vector<std::string>& values,
                                     const std::string& origin) const {
  if (auto err = what.store(values))
    throw usage_error{origin + ": " + text_of(err)};
}

bool command::state::was_given(const std::string& flag) const {
  return app->count(flag) > 0;
}

void command::state::build(const std::vector<std::string>& words) {
  for (auto& entry : settings)
    if (entry.handle == nullptr)
      entry.handle = add_option(entry.what);
  for (auto& each : children) {
    auto& child = *each->state_;
    if (std::ranges::find(words, child.name) == words.end())
      continue;
    if (child.app == nullptr)
      child.app = app->add_subcommand(child.name, child.summary)->group("");
    // Flags of the program may also stand after the subcommand's name.
    child.app->fallthrough();
    app->require_subcommand(0, 1);
    child.build(words);
  }
}

void command::state::collect_variables(std::set<std::string>& into) const {
  for (const auto& entry : settings)
    if (!entry.variable.empty())
      into.insert(entry.variable);
  for (const auto& child : children)
    child->state_->collect_variables(into);
}

bool command::state::declares(const std::string& wanted) const {
  for (const auto& entry : settings)
    if (entry.name == wanted)
      return true;
  return std::any_of(children.begin(), children.end(), [&](auto& child) {
    return child->state_->declares(wanted);
  });
}

void command::state::respell(std::string& word) const {
  if (!word.starts_with("--"))
    return;
  auto typed = word.substr(2, word.find('=') - 2);
  auto plain = typed;
  std::replace(plain.begin(), plain.end(), '_', '-');
  if (plain != typed && !declares(typed) && declares(plain))
    word.replace(2, typed.size(), plain);
}

void command::state::collect_chosen(std::vector<state*>& into) {
  into.push_back(this);
  for (auto& child : children)
    if (child->state_->app != nullptr && child->state_->app->parsed())
      child->state_->collect_chosen(into);
}

command::command(std::unique_ptr<state> impl) : state_(std::move(impl)) {
  // nop
}

command::~command() = default;

command& command::subcommand(const std::string& name, const std::string& help) {
  auto impl = std::make_unique<state>();
  impl->name = name;
  impl->summary = help;
  impl->parent = state_.get();
  state_->children.emplace_back(new command(std::move(impl)));
  return *state_->children.back();
}

void command::on_run(std::function<int()> action) {
  state_->action = std::move(action);
}

void command::add(declaration what) {
  auto name = long_name(what.flags);
  auto has_variable = !name.empty() && !what.is_repeated && !state_->flags_only;
  auto variable = has_variable ? variable_of(name) : std::string{};
  if (!next_variable_.empty())
    variable = std::exchange(next_variable_, {});
  if (!variable.empty())
    what.help += " [" + variable + "]";
  state_->settings.push_back({name.empty() ? what.flags : name, variable,
                              nullptr, std::move(what)});
}

CLI::Option* command::state::add_option(const declaration& what) const {
  // CLI11 only collects; parse() stores, in order of precedence, so that a
  // wrong value is found even where a stronger one covers it.
  CLI::callback_t collect = [](const CLI::results_t&) {
    return true;
  };
  CLI::Option* handle = nullptr;
  if (what.is_switch) {
    handle = app->add_flag(what.flags);
    handle->description(what.help);
  } else {
    handle = app->add_option(what.flags, collect, what.help);
    auto shown = what.value_name;
    if (!what.default_text.empty())
      shown += " (" + what.default_text + ")";
    handle->option_text(shown.empty() ? " " : shown);
    handle->required(what.required);
    handle->expected(1);
    handle->allow_extra_args(what.is_repeated && handle->get_positional());
    if (what.is_repeated || what.is_list)
      handle->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  }
  return handle;
}

void command::rest(const std::string& name, std::vector<std::string>& target,
                   const std::string& help) {
  state_->rest = &target;
  state_->rest_name = name;
  state_->rest_help = help;
}

void command::flags_only() {
  state_->flags_only = true;
}

void command::accept_config_file() {
  state_->takes_config = true;
  option("--config", state_->config_path,
         "file with lines of the form: name = value");
}

// -- parsing ------------------------------------------------------------------

command_line::command_line(const std::string& program, const std::string& help)
  : command(std::make_unique<state>()) {
  state_->name = program;
  state_->guide = std::make_unique<command_guide>();
  state_->owned = std::make_shared<CLI::App>(help, program);
  state_->app = state_->owned.get();
  state_->app->get_formatter()->column_width(38);
  state_->app->set_help_flag("-h,--help", "what you read here");
}

command_line::~command_line() = default;

void command_line::version(const std::string& text) {
  state_->app->set_version_flag("--version", text, "the program's version");
}

std::vector<std::string> command_line::variables() const {
  std::set<std::string> all;
  state_->collect_variables(all);
  return {all.begin(), all.end()};
}

namespace {

void refuse_unknown_variables(
  const std::map<std::string, std::string>& environment,
  const std::vector<std::string>& own) {
  auto known = own;
  known.insert(known.end(), known_variables.begin(), known_variables.end());
  for (const auto& [name, value] : environment)
    if (std::find(known.begin(), known.end(), name) == known.end())
      throw usage_error{"the environment variable " + name
                        + " is no setting of Agora"
                        + did_you_mean(name, known)};
}

} // namespace

void command_line::apply_all(
  const std::vector<state*>& chosen,
  const std::map<std::string, std::string>& environment) {
  auto apply_variable = [&](const state::setting& entry) {
    auto at = environment.find(entry.variable);
    if (!entry.variable.empty() && at != environment.end())
      entry.assign({at->second}, entry.variable);
  };
  auto apply_flag = [](const state::setting& entry) {
    if (entry.handle->count() > 0)
      entry.assign(entry.handle->results(), entry.handle->get_positional()
                                              ? entry.name
                                              : "--" + entry.name);
  };
  // Where the file is must be known before what is in it.
  for (auto* level : chosen) {
    if (!level->takes_config)
      continue;
    for (const auto& entry : level->settings) {
      if (entry.name == "config") {
        apply_variable(entry);
        apply_flag(entry);
      }
    }
    if (!level->config_path.empty())
      apply_file(chosen, level->config_path);
  }
  for (auto* level : chosen) {
    std::for_each(level->settings.begin(), level->settings.end(),
                  apply_variable);
    std::for_each(level->settings.begin(), level->settings.end(), apply_flag);
  }
}

void command_line::apply_file(const std::vector<state*>& chosen,
                              const std::string& path) {
  std::map<std::string, const state::setting*> known;
  for (const auto* level : chosen)
    for (const auto& entry : level->settings)
      if (!entry.variable.empty() && entry.name != "config")
        known.emplace(entry.name, &entry);
  auto lines = read_config_file(path);
  if (!lines)
    throw usage_error{text_of(lines.error())};
  std::map<std::string, size_t> seen;
  for (const auto& line : *lines) {
    auto origin = path + ":" + std::to_string(line.line);
    auto at = known.find(line.name);
    if (at == known.end())
      at = known.find(plain_setting_name(line.name));
    if (at == known.end()) {
      std::vector<std::string> names;
      for (const auto& [name, entry] : known)
        names.push_back(name);
      throw usage_error{origin + ": " + line.name + " is no setting here"
                        + did_you_mean(plain_setting_name(line.name), names)};
    }
    auto [first, fresh] = seen.emplace(at->first, line.line);
    if (!fresh)
      throw usage_error{origin + ": " + line.name + " stands in line "
                        + std::to_string(first->second) + " already"};
    at->second->assign({line.value}, origin + ": " + line.name);
  }
}

command_line_outcome
command_line::parse(const std::vector<std::string>& words,
                    const std::map<std::string, std::string>& environment) {
  command_line_outcome outcome;
  auto& app = *state_->app;
  auto arguments = without_help_word(words);
  auto wants_all
    = arguments.size() == 2 && std::ranges::count(arguments, "--help") == 1
      && std::erase(arguments, "--all") == 1;
  auto marker = std::find(arguments.begin(), arguments.end(), "--");
  std::vector<std::string> head{arguments.begin(), marker};
  for (auto& word : head)
    state_->respell(word);
  const typed_words typed{*state_, head};
  // CLI11 takes them in reverse order.
  head.assign(typed.words.rbegin(), typed.words.rend());
  state_->build(head);
  std::vector<state*> chosen;
  try {
    try {
      app.parse(head);
    } catch (const CLI::CallForHelp&) {
      state_->collect_chosen(chosen);
      outcome.exit_code = 0;
      outcome.output
        = chosen.back()->complete_help(app.help(), *state_, wants_all);
      return outcome;
    } catch (const CLI::CallForVersion& version) {
      outcome.exit_code = 0;
      outcome.output = version.what() + std::string{"\n"};
      return outcome;
    } catch (const CLI::ParseError& err) {
      state_->collect_chosen(chosen);
      auto lacks_marker
        = chosen.back()->rest != nullptr && marker == arguments.end();
      std::string hint = lacks_marker
                           ? "; put the command to run after --"
                           : "; see `" + chosen.back()->path() + " --help`";
      // CLI11 would list several surplus words backwards.
      auto surplus = app.remaining(true);
      auto text = dynamic_cast<const CLI::ExtrasError*>(&err) != nullptr && surplus.size() > 1
                    ? "The following arguments were not expected: "
                        + join_words(surplus, " ")
                    : std::string{err.what()};
      throw usage_error{typed.mistake.empty() ? text + hint : typed.mistake};
    }
    state_->collect_chosen(chosen);
    if (marker != arguments.end()) {
      if (chosen.back()->rest == nullptr)
        throw usage_error{"nothing is expected after --"};
      chosen.back()->rest->assign(marker + 1, arguments.end());
    }
    // A newer parent or agent may give a managed scheduler variables that this
    // release lacks. Refusing them would keep it down during an upgrade.
    if (!environment.contains("AGORA_MANAGED_ID"))
      refuse_unknown_variables(environment, variables());
    apply_all(chosen, environment);
    for (size_t i = 1; i < chosen.size(); ++i)
      outcome.commands.push_back(chosen[i]->name);
    if (state_->guide->prepare && chosen.back()->action)
      if (auto bad = state_->guide->prepare(outcome.commands))
        throw usage_error{text_of(bad)};
  } catch (const usage_error& err) {
    outcome.exit_code = exit_usage;
    outcome.error = app.get_name() + ": " + printable(err.text) + "\n";
    return outcome;
  }
  chosen_action_ = chosen.back()->action;
  if (!chosen_action_) {
    outcome.exit_code = exit_usage;
    outcome.error = chosen.back()->complete_help(app.help(), *state_, false);
  }
  return outcome;
}

int command_line::run(int argc, char** argv) {
  std::vector<std::string> arguments{argv + std::min(argc, 1), argv + argc};
  if (arguments.size() > 1 && arguments.front() == "__complete")
    return print_completions(*this, {arguments.begin() + 1, arguments.end()});
  auto outcome = parse(arguments, agora_environment());
  std::fputs(outcome.output.c_str(), stdout);
  std::fputs(outcome.error.c_str(), stderr);
  if (outcome.exit_code)
    return *outcome.exit_code;
  return chosen_action_();
}

std::map<std::string, std::string> agora_environment() {
  std::map<std::string, std::string> found;
  for (auto entry = environ; *entry != nullptr; ++entry) {
    std::string_view text{*entry};
    auto equals = text.find('=');
    if (text.starts_with(variable_prefix) && equals != std::string_view::npos)
      found.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return found;
}

} // namespace agora
