// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/short_syntax.hpp"

#include "actors/projects/compose/model/scalars.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::compose::reader {

namespace {

/// A map of those `texts` that are not empty.
node map_of(place at, const variables& texts) {
  node made{node::map, at};
  for (const auto& [key, text] : texts)
    if (!text.empty())
      made.ensure(key, node::string, text);
  return made;
}

std::string without_brackets(const std::string& address) {
  return address.starts_with('[') && address.ends_with(']')
           ? address.substr(1, address.size() - 2)
           : address;
}

std::string take_last_field(std::string& text) {
  auto colon = text.rfind(':');
  auto field = text.substr(colon + 1);
  text.resize(colon < text.size() ? colon : 0);
  return field;
}

struct port_span {
  uint16_t first = 0;
  uint16_t last = 0;

  bool read(const std::string& text) {
    auto [from, to] = cut(text, "-");
    return read_decimal(from, first)
           && read_decimal(from == text ? from : to, last) && first <= last;
  }
};

void add_ports(const node& written, node& ports, const scope& in) {
  auto address = written.text;
  auto [inner, protocol] = cut(ascii_lower(take_last_field(address)), "/");
  auto outer = take_last_field(address);
  port_span target;
  port_span published;
  expect(target.read(inner) && target.first > 0
           && (outer.empty() || published.read(outer))
           && (protocol.empty() || protocol == "tcp" || protocol == "udp"
               || protocol == "sctp"),
         written, "a port such as 80, 8080:80 or 127.0.0.1:53:53/udp");
  auto further = target.last - target.first;
  auto paired = !outer.empty() && published.last - published.first == further;
  expect(paired || outer.empty() || further == 0, written,
         "port ranges of the same length");
  for (int i = 0; i <= further; ++i) {
    auto from = paired ? std::to_string(published.first + i) : outer;
    ports.items.push_back(
      map_of(written.at, {{"host_ip", without_brackets(address)},
                          {"published", from},
                          {"target", std::to_string(target.first + i)},
                          {"protocol", protocol}}));
    in.shared.charge(ports.items.back().bytes(), written.at);
  }
}

node long_mount(const node& written, const scope& in) {
  auto fields = split_words(written.text, ":");
  expect(!fields.empty() && fields.size() <= 3
           && join_words(fields, ":") == written.text,
         written, "a volume as [SOURCE:]TARGET[:OPTIONS]");
  if (fields.size() == 1)
    fields.emplace(fields.begin());
  fields.resize(3);
  const auto& source = fields[0];
  const auto* type = source.find_first_of("./~") == 0 ? "bind" : "volume";
  auto mount = map_of(
    written.at, {{"type", type}, {"source", source}, {"target", fields[1]}});
  mount.ensure(type);
  static const std::set<std::string> propagations{
    "private", "rprivate", "shared", "rshared", "slave", "rslave"};
  for (const auto& option : split_words(fields[2], ",")) {
    if (option == "ro" || option == "rw")
      mount.ensure("read_only", node::string).text = option == "ro" ? "y" : "n";
    else if (option == "nocopy")
      mount.ensure("volume").ensure(option, node::boolean, "true");
    else if (option == "z" || option == "Z")
      mount.ensure("bind").ensure("selinux", node::string).text = option;
    else if (propagations.contains(option))
      mount.ensure("bind").ensure("propagation", node::string).text = option;
    else
      in.shared.warn(written.at, "the volume option " + quoted_excerpt(option)
                                   + " has no effect");
  }
  return mount;
}

/// Reads a word of `command` from `i` up to a blank or an operator. `...` and
/// $(...) hold a word together as quotes do, but stay in it.
std::string read_word(const node& command, size_t& i) {
  constexpr std::string_view ends = " \t\r\n;&|<>";
  const auto& text = command.text;
  std::string word;
  char closer = 0;
  for (; i < text.size() && (closer != 0 || ends.find(text[i]) > ends.size());
       ++i) {
    auto one = text[i];
    if (one == '\\' && closer != '\'') {
      expect(++i < text.size(), command, "a character after the backslash");
      word += text[i] == 'n' ? '\n' : text[i] == 't' ? '\t' : text[i];
      continue;
    }
    auto before = closer;
    if (closer != 0)
      closer = one == closer ? '\0' : closer;
    else if (one == '"' || one == '\'' || one == '`')
      closer = one;
    else if (one == '(' && word.ends_with('$'))
      closer = ')';
    else if (one == '(' || one == ')')
      expect(false, command, "quotes around parentheses");
    if (closer == before || (one != '"' && one != '\''))
      word += one;
  }
  expect(closer == 0, command, "a command whose quotes are closed");
  return word;
}

} // namespace

void expand_list(node& value, const scope&) {
  if (value.kind == node::string)
    value = {node::list, value.at, {}, std::vector(1, value)};
}

void expand_pairs(node& value, const scope&) {
  if (value.kind != node::list)
    return;
  value.kind = node::map;
  for (const auto& item : std::exchange(value.items, {})) {
    expect(item.kind == node::string, item, "text such as NAME or NAME=VALUE");
    auto [name, text] = cut(item.text, "=");
    value.members[name]
      = {name == item.text ? node::null : node::string, item.at, text};
  }
}

void expand_hosts(node& value, const scope& in) {
  auto add = [&](const std::string& host, const node& addresses) {
    auto each = split_words(addresses.text, ",");
    expect(!host.empty() && !each.empty(), addresses, "a host and its address");
    for (const auto& address : each) {
      value.items.push_back(
        {node::string, addresses.at, host + "=" + without_brackets(address)});
      in.shared.charge(value.items.back().bytes(), addresses.at);
    }
  };
  for (const auto& item : std::exchange(value.items, {})) {
    auto [host, addresses] = cut(item.text, "=:");
    add(host, {item.kind, item.at, addresses});
  }
  if (value.kind == node::map)
    value.kind = node::list;
  for (const auto& [host, member] : std::exchange(value.members, {}))
    for (const auto& item :
         member.kind == node::list ? member.items : std::vector(1, member))
      add(host, item);
}

void expand_dependencies(node& value, const scope& in) {
  if (value.kind != node::list)
    return;
  expand_pairs(value, in);
  for (auto& [name, member] : value.members)
    if (member.kind == node::null)
      member = map_of(member.at,
                      {{"condition", "service_started"}, {"required", "true"}});
}

void expand_path(node& value, const scope& in) {
  if (value.kind == node::string)
    value.text = in.absolute(value.text);
}

void expand_context(node& value, const scope& in) {
  for (const auto* prefix : {"service:", "git@", "github.com/"})
    if (value.text.starts_with(prefix))
      return;
  if (value.text.find("://") == std::string::npos)
    expand_path(value, in);
}

void expand_command(node& value, const scope& in) {
  if (value.kind != node::string)
    return;
  const auto& text = value.text;
  node words{node::list, value.at};
  for (size_t i = 0; i < text.size(); ++i) {
    auto start = i;
    auto word = read_word(value, i);
    auto is_descriptor = text[i] == '>' && word[0] >= '0' && word[0] <= '9';
    if (i > start && !is_descriptor)
      words.items.push_back({node::string, value.at, word});
    in.shared.charge(sizeof(node), value.at);
    if (text[i] > ' ') {
      in.shared.warn(
        value.at, "a command has no shell, so " + quoted_excerpt(text.substr(i))
                    + " is dropped, as in Docker; use sh -c '...'");
      break;
    }
  }
  value = std::move(words);
}

void expand_test(node& value, const scope&) {
  if (value.kind == node::string)
    value = {
      node::list, value.at, {}, {{node::string, value.at, "CMD-SHELL"}, value}};
}

void expand_ports(node& value, const scope& in) {
  for (auto& item : std::exchange(value.items, {})) {
    if (item.kind == node::map)
      value.items.push_back(std::move(item));
    else
      add_ports(item, value, in);
  }
}

void expand_mount(node& value, const scope& in) {
  if (value.kind == node::string)
    value = long_mount(value, in);
  if (value.has("target"))
    value.ensure("target").text = clean_path(value["target"].text);
  if (value["type"].text == "bind") {
    if (!value.has("source"))
      throw refusal{value.at, "a bind mount needs a source"};
    expand_path(value.ensure("source"), in);
  }
}

void expand_device(node& value, const scope&) {
  if (value.kind != node::string)
    return;
  auto [source, rest] = cut(value.text, ":");
  auto [target, permissions] = cut(rest, ":");
  expect(permissions.find(':') == std::string::npos, value,
         "a device as SOURCE[:TARGET[:PERMISSIONS]]");
  value
    = map_of(value.at, {{"source", source},
                        {"target", target.empty() ? source : target},
                        {"permissions", target == rest ? "rwm" : permissions}});
}

void expand_secret_use(node& value, const scope&) {
  value.ensure("target", node::string, "/run/secrets/" + value["source"].text);
}

void expand_resource(node& value, const scope&) {
  if (value.kind == node::null)
    value.kind = node::map;
  if (value["external"].kind == node::map) {
    auto name = value.take("external").take("name");
    value.ensure("external", node::boolean, "true");
    if (name.kind != node::null
        && value.ensure("name", name.kind, name.text).text != name.text)
      throw refusal{name.at, "name and external.name differ; keep only name"};
  }
}

void expand_value(node& value, const scope& in) {
  if (value.kind == node::number && yaml_number(value.text) != value.text)
    in.shared.warn(value.at, value.text + " becomes " + yaml_number(value.text)
                               + ", as in Docker; quotes keep it as written");
}

} // namespace agora::compose::reader
