// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/older_wording.hpp"

#include "runtime/base/architecture.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstring>

namespace agora::older_wording {

namespace {

/// `^` ties a phrase to the start of the text, and `$` to its end.
bool has_phrase(std::string_view text, std::string_view phrase) {
  if (phrase.starts_with('^'))
    return text.starts_with(phrase.substr(1));
  if (phrase.ends_with('$'))
    return text.ends_with(phrase.substr(0, phrase.size() - 1));
  return text.find(phrase) != std::string_view::npos;
}

constexpr std::pair<std::string_view, std::string_view> code_phrases[]{
  {codes::rollback_failed, "cannot be rolled back"},
  {codes::rolled_back, "rolled back"},
  {codes::rolled_back, "rollback$"},
  {codes::unknown_key, ": unknown key"},
  {codes::unknown_key, "^/health: has no effect"},
  {codes::looks_like_job, "this looks like a job"},
  {codes::ignored_key, ": is ignored: "},
  {codes::unknown_client, "only for jobs$"},
  {codes::command_failed, "^command "},
  {codes::command_failed, "^init step "},
  {codes::quota_limit, "a quota limit"},
  {codes::no_agent, "^no agent"},
  {codes::unmet_needs, "has all it needs: "},
  {codes::unknown_request, "URI not found$"},
  {codes::unknown_request, "^No such endpoint"},
  {codes::unknown_request, "^the master does not know this request"},
  {codes::unknown_field, "^The field "},
  {codes::task_not_running, "does not run"},
  {codes::lookup_failed, "resolve"},
  // This release sends no code with these either, so keep their wording.
  {codes::framework_ended, " has ended"},
  {codes::login_ended, "; log in again with "},
  {codes::foreign_cluster, "of another cluster"},
  {codes::foreign_cluster, "has no TLS"},
  {codes::output_lost, "rotated away$"}};

/// The first match decides. The shim and the fetcher of this release report
/// failures to start only as text, so keep their wording.
constexpr std::pair<v1::TaskCause::Kind, std::string_view> kind_phrases[]{
  {v1::TaskCause::OUT_OF_MEMORY, "it exceeded its memory limit"},
  {v1::TaskCause::OUT_OF_MEMORY, "needs more memory than the task has$"},
  {v1::TaskCause::PORT_TAKEN, "is held by another process"},
  {v1::TaskCause::DATA_LOST, "no longer has the data"},
  {v1::TaskCause::NOT_EXECUTABLE, "cannot execute"},
  {v1::TaskCause::NOT_EXECUTABLE, "cannot be executed"},
  // Registries say these of an image that they do not have.
  {v1::TaskCause::IMAGE_MISSING, "manifest unknown"},
  {v1::TaskCause::IMAGE_MISSING, "name unknown"},
  {v1::TaskCause::IMAGE_MISSING, "access to the resource is denied"}};

/// What follows the last `mark` in `text`, up to the next space or the like.
std::optional<std::string_view> word_after(std::string_view text,
                                           std::string_view mark) {
  auto at = text.rfind(mark);
  if (at == std::string_view::npos)
    return std::nullopt;
  text.remove_prefix(at + mark.size());
  return text.substr(0, text.find_first_of(" \t\n.,;:()"));
}

std::optional<int> number(std::string_view text) {
  int value = 0;
  auto end = text.data() + text.size();
  auto [rest, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc{} || rest != end || value < 0 || value > 255)
    return std::nullopt;
  return value;
}

std::optional<int> signal_number(std::string_view name) {
  if (auto value = number(name))
    return value;
  if (name.starts_with("SIG"))
    name.remove_prefix(3);
  for (int signal = 1; signal < NSIG; ++signal)
    if (auto known = sigabbrev_np(signal); known != nullptr && name == known)
      return signal;
  return std::nullopt;
}

} // namespace

bool means(std::string_view code, std::string_view text,
           std::string_view given) {
  if (!given.empty())
    return given == code;
  if (code == codes::rolled_back && means(codes::rollback_failed, text))
    return false;
  return std::ranges::any_of(code_phrases, [&](const auto& row) {
    return row.first == code && has_phrase(text, row.second);
  });
}

bool means(std::string_view code, const status& error) {
  return means(code, text_of(error), codes::of(error));
}

v1::TaskCause cause_in(std::string_view text) {
  v1::TaskCause cause;
  if (text.empty())
    return cause;
  if (text.starts_with("command "))
    cause.set_step(v1::TaskCause::COMMAND);
  else if (text.starts_with("init step "))
    cause.set_step(v1::TaskCause::INIT);
  else if (text.starts_with("cannot pull image"))
    cause.set_step(v1::TaskCause::PULL);
  for (const auto& [kind, phrase] : kind_phrases)
    if (!cause.has_kind() && has_phrase(text, phrase))
      cause.set_kind(kind);
  if (auto word = word_after(text, "with status "))
    if (auto code = number(*word))
      cause.set_exit_code(*code);
  if (auto word = word_after(text, "signal "))
    if (auto signal = signal_number(*word))
      cause.set_signal(*signal);
  return cause;
}

v1::TaskCause cause_of(const v1::TaskStatus& update) {
  auto cause = update.has_cause() ? update.cause() : cause_in(update.message());
  if (update.reason() == v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY)
    cause.set_kind(v1::TaskCause::OUT_OF_MEMORY);
  return cause;
}

std::string exit_phrase(std::string_view text) {
  for (const std::string_view phrase :
       {"exited with status ", "terminated by signal "}) {
    auto at = text.rfind(phrase);
    uint8_t number = 0;
    if (at != std::string_view::npos
        && std::from_chars(text.data() + at + phrase.size(),
                           text.data() + text.size(), number)
               .ec
             == std::errc{})
      return std::string{phrase} + std::to_string(number);
  }
  return {};
}

std::string architecture_in(std::string_view text) {
  constexpr size_t name_bytes = 32;
  auto at = text.rfind(architecture_marker);
  if (at == std::string_view::npos)
    return {};
  auto name = text.substr(at + architecture_marker.size(), name_bytes);
  return std::string{name.substr(
    0, name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_"))};
}

std::string withheld_in(std::string_view detail) {
  return std::string{
    detail.substr(std::min(detail.find("not offered"), detail.size()))};
}

bool is_cap_of(std::string_view cap, const std::string& role) {
  return has_phrase(cap, " role " + role + " ");
}

} // namespace agora::older_wording
