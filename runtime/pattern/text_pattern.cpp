// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/pattern/text_pattern.hpp"

#include <re2/re2.h>

#include <map>
#include <memory>
#include <mutex>

namespace agora {

result<text_pattern> compile_pattern(const std::string& expression) {
  constexpr size_t cache_limit = 1024;
  static std::mutex mutex;
  static std::map<std::string, text_pattern> cache;
  const std::lock_guard guard{mutex};
  if (auto known = cache.find(expression); known != cache.end())
    return known->second;
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(int64_t{128} << 10);
  auto compiled = std::make_shared<RE2>(expression, options);
  if (!compiled->ok())
    return fail(errc::invalid_argument, compiled->error());
  if (cache.size() == cache_limit)
    cache.erase(cache.begin());
  return cache[expression] = [compiled](std::string_view text) {
    return RE2::FullMatch({text.data(), text.size()}, *compiled);
  };
}

} // namespace agora
