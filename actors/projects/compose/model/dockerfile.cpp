// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/dockerfile.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace agora::compose {

namespace {

struct build_stage {
  variables values;
  uint32_t port = 0;
  bool has_own_port = false;
};

/// The words of each instruction, without comments and here-documents.
std::vector<std::vector<std::string>> instructions_of(std::string_view text) {
  std::vector<std::vector<std::string>> all;
  for (std::string line; !text.empty();) {
    auto part = trim_blanks(take_line(text));
    if (part.empty() || part.starts_with('#'))
      continue;
    auto continues = part.ends_with('\\');
    line.append(part.substr(0, part.size() - (continues ? 1 : 0))) += ' ';
    if (continues && !text.empty())
      continue;
    all.push_back(split_words(std::exchange(line, {})));
    for (const auto& word : all.back())
      if (auto end = split_words(word, "<-\"'");
          word.starts_with("<<") && !word.starts_with("<<<") && end.size() == 1)
        while (!text.empty() && trim_blanks(take_line(text)) != end[0])
          continue;
  }
  return all;
}

/// Drops quotes, and replaces each $NAME, ${NAME} and ${NAME:-DEFAULT}.
std::string value_of_word(std::string word, const variables& values) {
  constexpr size_t value_bytes_limit = 4096;
  std::erase_if(word, [](char letter) {
    return letter == '"' || letter == '\'';
  });
  for (size_t at = 0; (at = word.find('$', at)) < value_bytes_limit;) {
    auto is_braced = word[at + 1] == '{';
    auto first = at + (is_braced ? 2 : 1);
    auto last = first;
    while (last < word.size()
           && (is_braced ? word[last] != '}'
                         : is_token(word.substr(last, 1), "_", 1)))
      ++last;
    auto inner = word.substr(first, last - first);
    auto cut = std::min(inner.find(":-"), inner.size());
    auto found = values.find(inner.substr(0, cut));
    auto value = found != values.end() && !found->second.empty()
                   ? found->second
                   : inner.substr(std::min(cut + 2, inner.size()));
    word.replace(at, last - at + (is_braced ? 1 : 0), value);
    at += value.size();
  }
  return word.substr(0, value_bytes_limit);
}

void note_values(const std::vector<std::string>& words, const json_value& given,
                 const variables& global, variables& values) {
  auto is_argument = ascii_lower(words[0]) == "arg";
  if (!is_argument && words.size() == 3
      && words[1].find('=') == std::string::npos) {
    values[words[1]] = value_of_word(words[2], values);
    return;
  }
  for (size_t i = 1; i < words.size(); ++i) {
    auto equals = words[i].find('=');
    auto name = words[i].substr(0, equals);
    if (is_argument && !given[name].is_null())
      values[name] = given[name].text();
    else if (equals != std::string::npos)
      values[name] = value_of_word(words[i].substr(equals + 1), values);
    else if (global.contains(name))
      values[name] = global.at(name);
  }
}

void note_ports(const std::vector<std::string>& words, build_stage& stage) {
  for (size_t i = 1; i < words.size() && !stage.has_own_port; ++i)
    if (auto port
        = leading_number<uint32_t>(value_of_word(words[i], stage.values));
        port > 0 && port <= UINT16_MAX && !words[i].ends_with("/udp")) {
      stage.port = port;
      stage.has_own_port = true;
    }
}

/// 0 for none.
uint32_t port_from_build(const json_value& service) {
  auto text = service["build"]["context"].text().starts_with('/')
                ? dockerfile_of(service["build"])
                : std::string{};
  return text ? exposed_port(*text, service["build"]) : 0;
}

bool names_port(const json_value& service) {
  return !service["ports"].items().empty() || !service["expose"].items().empty()
         || !service["x-agora"]["port"].is_null();
}

result<std::string> service_for_domain(const json_value& services) {
  std::vector<std::string> all;
  std::vector<std::string> built;
  std::vector<std::string> named;
  for (const auto& [name, service] : services.members())
    if (services.members().size() == 1 || names_port(service)
        || port_from_build(service) != 0) {
      all.push_back(name);
      if (!service["build"].is_null())
        built.push_back(name);
      // A migration that shares the site's Dockerfile has its EXPOSE too.
      if (!service["build"].is_null() && names_port(service))
        named.push_back(name);
    }
  if (named.size() == 1)
    return named[0];
  if (all.size() == 1 || built.size() == 1)
    return all.size() == 1 ? all[0] : built[0];
  return fail(errc::invalid_config,
              all.empty()
                ? "--domain: no service has a port"
                : "--domain: several services have ports; choose "
                  "one of "
                    + join_words(all, ", ") + " with --domain SERVICE=NAME");
}

} // namespace

result<std::string> dockerfile_of(const json_value& build) {
  constexpr size_t bytes_limit = size_t{1} << 20;
  if (const auto& text = build["dockerfile_inline"]; !text.is_null())
    return text.text();
  return read_text_file(std::filesystem::path{build["context"].text()}
                          / build["dockerfile"].text(),
                        bytes_limit);
}

uint32_t exposed_port(const std::string& dockerfile, const json_value& build) {
  auto target = ascii_lower(build["target"].text());
  variables global;
  std::map<std::string, build_stage> earlier;
  std::optional<build_stage> stage;
  std::string name;
  for (auto words : instructions_of(dockerfile)) {
    std::erase_if(words, [](const std::string& word) {
      return word.starts_with("--");
    });
    auto verb = words.size() < 2 ? "" : ascii_lower(words[0]);
    if (verb == "from" && !name.empty() && name == target)
      break;
    if (verb == "from") {
      if (!name.empty())
        earlier[name] = *stage;
      stage = earlier[ascii_lower(value_of_word(words[1], global))];
      stage->has_own_port = false;
      name = words.size() == 4 ? ascii_lower(words[3]) : "";
    } else if (verb == "arg" || verb == "env") {
      note_values(words, build["args"], global, stage ? stage->values : global);
    } else if (verb == "expose" && stage) {
      note_ports(words, *stage);
    }
  }
  return stage ? stage->port : 0;
}

std::map<std::string, std::string> base_images_of(const std::string& dockerfile,
                                                  const json_value& build) {
  constexpr std::string_view image_scheme = "docker-image://";
  variables global;
  std::set<std::string> stages;
  std::map<std::string, std::string> images;
  auto note = [&](const std::string& word) {
    auto image = value_of_word(word, global);
    if (const auto& other = build["additional_contexts"][image].text();
        !other.empty())
      image = other.starts_with(image_scheme)
                ? other.substr(image_scheme.size())
                : "";
    if (!image.empty() && image != "scratch"
        && !stages.contains(ascii_lower(image)))
      images[word] = image;
  };
  size_t stage_count = 0;
  for (auto words : instructions_of(dockerfile)) {
    auto verb = words.size() < 2 ? "" : ascii_lower(words[0]);
    for (; words.size() > 2 && words[1].starts_with("--");
         words.erase(words.begin() + 1))
      for (const auto& option : split_words(words[1].substr(2), ","))
        if (option.starts_with("from=") || option.starts_with("mount=from="))
          note(option.substr(option.rfind('=') + 1));
    if (verb == "arg" && stage_count == 0)
      note_values(words, build["args"], global, global);
    if (verb != "from")
      continue;
    note(words[1]);
    stages.insert(std::to_string(stage_count++));
    if (words.size() == 4)
      stages.insert(ascii_lower(words[3]));
  }
  return images;
}

uncached_inputs uncached_inputs_of(const std::string& dockerfile) {
  uncached_inputs found;
  for (const auto& words : instructions_of(dockerfile))
    for (const auto& word : words) {
      auto verb = ascii_lower(words[0]);
      found.downloads |= verb == "add"
                         && (word.find("://") != std::string::npos
                             || word.starts_with("git@"));
      if (verb != "run" || !word.starts_with("--mount="))
        continue;
      auto parts = split_words(word, "=,\"'");
      auto has = [&](const char* part) {
        return std::ranges::count(parts, part) > 0;
      };
      if (has("bind") || !has("type")) {
        found.binds = true;
        found.writes_context |= has("rw") || has("readwrite");
      }
    }
  return found;
}

result<std::string> add_domain(model& source, const std::string& flag,
                               bool is_https_only) {
  auto equals = flag.find('=');
  auto domain = flag.substr(equals + 1);
  auto services = source.project["services"];
  auto name = equals == std::string::npos ? service_for_domain(services)
                                          : flag.substr(0, equals);
  if (!name)
    return name;
  auto service = services[*name];
  if (service.is_null())
    return fail(errc::invalid_config,
                "--domain: there is no service " + quoted_excerpt(*name));
  if (!is_token(domain, ".-_*", 253))
    return fail(errc::invalid_config, "--domain: " + quoted_excerpt(domain)
                                        + " is no name such as shop.example");
  json_value own = service["x-agora"].members();
  if (auto port = names_port(service) ? 0 : port_from_build(service))
    own.set("port", port);
  else if (auto file = service["build"]["context"].text().starts_with('/')
                         ? dockerfile_of(service["build"])
                         : std::string{};
           !file)
    return file.error();
  else if (!names_port(service))
    return fail(errc::invalid_config,
                "--domain: " + *name
                  + " has no port; add a line such as `EXPOSE 8080` to its "
                    "Dockerfile, or `expose` to its service");
  // An open port alone would let a crash at the start cost the old version.
  if (!names_port(service) && service["healthcheck"].is_null()
      && own["minReadySeconds"].is_null())
    own.set("minReadySeconds", 3);
  auto domains = own["domains"].is<std::string>()
                   ? json_array(1, own["domains"])
                   : own["domains"].items();
  if (std::ranges::count(domains, domain, &json_value::text) == 0)
    domains.emplace_back(domain);
  own.set("domains", std::move(domains));
  if (json_value http = own["http"].members();
      is_https_only && http["httpsOnly"].is_null())
    own.set("http", http.set("httpsOnly", true));
  source.project.set("services",
                     services.set(*name, service.set("x-agora", own)));
  return name;
}

} // namespace agora::compose
