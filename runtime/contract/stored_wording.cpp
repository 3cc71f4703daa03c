// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/stored_wording.hpp"

#include <charconv>
#include <csignal>
#include <cstring>
#include <optional>

namespace agora::stored_wording {

namespace {

/// The first match decides.
constexpr std::pair<v1::TaskCause::Kind, std::string_view> kind_phrases[]{
  {v1::TaskCause::OUT_OF_MEMORY, "it exceeded its memory limit"},
  {v1::TaskCause::OUT_OF_MEMORY, "needs more memory than the task has"},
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
    if (!cause.has_kind() && text.contains(phrase))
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

} // namespace agora::stored_wording
