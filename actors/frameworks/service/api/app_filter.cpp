// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/app_filter.hpp"

#include "runtime/base/text_file.hpp"

#include <algorithm>
#include <set>
#include <vector>

namespace agora::service {

namespace {

struct label_term {
  std::string key;
  /// Empty with `negated` if the label need only exist.
  std::set<std::string> values = {};
  bool negated = true;
};

class selector_reader {
public:
  explicit selector_reader(std::string_view text) : rest_(text) {
    // nop
  }

  std::optional<std::vector<label_term>> read_all() {
    std::vector<label_term> terms;
    while (!trim_blanks(rest_).empty()) {
      if ((!terms.empty() && !skip(",")) || !read_term(terms.emplace_back()))
        return std::nullopt;
    }
    return terms;
  }

private:
  bool skip(std::string_view token) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
    auto found = rest_.starts_with(token);
    rest_.remove_prefix(found ? token.size() : 0);
    return found;
  }

  std::string word() {
    skip("");
    std::string text;
    while (!rest_.empty() && rest_.find_first_of(" ,=!()") != 0) {
      if (rest_.front() == '\\' && rest_.size() > 1)
        rest_.remove_prefix(1);
      text += rest_.front();
      rest_.remove_prefix(1);
    }
    return text;
  }

  bool read_term(label_term& term) {
    term.key = word();
    if (auto equals = skip("=="); equals || skip("!=")) {
      term.negated = !equals;
      term.values.insert(word());
    } else if (auto among = skip("in"); among || skip("notin")) {
      term.negated = !among;
      if (!skip("("))
        return false;
      do
        term.values.insert(word());
      while (skip(","));
      if (!skip(")"))
        return false;
    }
    return !term.key.empty();
  }

  std::string_view rest_;
};

} // namespace

result<app_filter> make_app_filter(const std::string& id,
                                   const std::string& cmd,
                                   std::string_view selector) {
  auto terms = selector_reader{selector}.read_all();
  if (!terms)
    return fail(errc::invalid_argument, "label is not a valid selector");
  return app_filter{[id = ascii_lower(id), cmd = ascii_lower(cmd),
                     terms = std::move(*terms)](const App& app) {
    return app.id().find(id) != std::string::npos
           && (cmd.empty()
               || ascii_lower(app.cmd()).find(cmd) != std::string::npos)
           && std::ranges::all_of(terms, [&](const label_term& term) {
                auto label = app.labels().find(term.key);
                return label != app.labels().end()
                       && term.values.contains(label->second) != term.negated;
              });
  }};
}

} // namespace agora::service
