// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/private_values.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/json/json_strings.hpp"
#include "runtime/yaml/yaml_reader.hpp"
#include "runtime/yaml/yaml_writer.hpp"

#include "agora/v1/ids.pb.h"

#include <algorithm>
#include <vector>

namespace agora {

namespace {

using key_patterns = std::vector<std::vector<std::string>>;

/// @param text Words such as "env/*/secret", where * is any key.
key_patterns patterns_of(std::string_view text) {
  key_patterns patterns;
  for (const auto& word : split_words(text, " "))
    patterns.push_back(split_words(word, "/"));
  return patterns;
}

bool ends_with_any(key_path path, const key_patterns& patterns) {
  auto fits = [](const std::string& wanted, const std::string& key) {
    return wanted == key || (wanted.size() == 1 && wanted[0] == '*');
  };
  return std::ranges::any_of(patterns, [&](const auto& pattern) {
    return pattern.size() <= path.size()
           && std::ranges::equal(pattern, path.last(pattern.size()), fits);
  });
}

bool is_private(key_path path) {
  // All texts below these are private, so a new key there is private too.
  static const auto private_parts = patterns_of(
    // Variables, and what becomes one.
    "env Env environment environmentVariables parameters outputs secret/value "
    // Commands.
    "cmd command args arguments before init backup/restore executorFlags "
    // Files, and addresses that may have a login.
    "files fetch uris artifacts callbackUrl callbackUrls http_endpoints "
    // What a volume's driver gets.
    "options driverOptions volumeContext mountFlags "
    // What a framework gives its tasks, or gets from them.
    "info/data executor/data status/data taskInfoData recoveryData info/origin "
    // A hash of a whole definition would let a password be guessed.
    "revision");
  // These are names within those parts.
  static const auto public_texts = patterns_of(
    "env/*/secret environment/*/secret environmentVariables/[]/name "
    "variables/[]/name secret/reference/* parameters/[]/key parameter/[]/key "
    "command/user files/[]/path backup/files outputs/[]/*");
  for (auto size = path.size(); size > 0; --size)
    if (ends_with_any(path.first(size), private_parts))
      return !ends_with_any(path, public_texts);
  return false;
}

/// A template has a variable's text around the names of its secrets.
bool is_secret_template(key_path path, std::string_view text) {
  static const auto sources
    = patterns_of("secrets/*/source env/*/secret secret/reference/name");
  return text.find(secret_template_mark) != std::string_view::npos
         && ends_with_any(path, sources);
}

// Proxies and monitors route by the labels of Marathon's apps, with a viewer's
// token, so those are public. Those of a Compose file are interpolated.
constexpr std::string_view compose_label = "compose.project";

bool is_private_compose_label(std::string_view key) {
  return !key.starts_with("compose.") && !key.starts_with("agora")
         && !key.starts_with("AGORA_") && !key.starts_with("HAPROXY_");
}

std::string without_private_yaml(std::string_view yaml);

/// Copies a JSON text, with other strings in place of the private ones.
class json_censor {
public:
  explicit json_censor(std::string_view text) : rest_(text) {
    // nop
  }

  void visit(const json_string& found) {
    const auto& path = found.path;
    static const auto labels = patterns_of("labels/* Labels/*");
    if (ends_with_any(path, labels) && path.back() != list_item) {
      is_compose_ |= path.back() == compose_label;
      if (is_private_compose_label(path.back()))
        labels_.push_back(found.source);
      return;
    }
    end_labels();
    if (!found.value.empty()
        && (is_private(path) || is_secret_template(path, found.value)))
      hide(found.source);
    else if (path.size() == 1 && path[0] == "yaml")
      replace(found.source, to_json(without_private_yaml(found.value)));
  }

  std::string finish() {
    end_labels();
    return std::move(copy_.append(rest_));
  }

private:
  void replace(std::string_view source, std::string_view with) {
    auto kept = static_cast<size_t>(source.data() - rest_.data());
    copy_.append(rest_.substr(0, kept)).append(with);
    rest_.remove_prefix(kept + source.size());
  }

  void hide(std::string_view source) {
    replace(source, '"' + std::string{hidden_value} + '"');
  }

  /// `compose_label` may be the last one.
  void end_labels() {
    if (std::exchange(is_compose_, false))
      for (auto source : labels_)
        hide(source);
    labels_.clear();
  }

  std::string_view rest_;
  std::string copy_;
  std::vector<std::string_view> labels_;
  bool is_compose_ = false;
};

/// The reader of YAML makes text of numbers, which the writer would quote.
// NOLINTNEXTLINE(misc-no-recursion): the parser bounds the depth.
json_value with_types(const json_value& value) {
  if (value.is<json_array>()) {
    json_array items;
    for (const auto& item : value.items())
      items.push_back(with_types(item));
    return items;
  }
  if (value.is<json_object>()) {
    json_object members;
    for (const auto& [key, member] : value.members())
      members.emplace_back(key, with_types(member));
    return members;
  }
  auto typed = parse_json(value.text());
  auto is_plain = typed && (typed->is<double>() || typed->is<bool>());
  return is_plain && to_json(*typed) == value.text() ? *typed : value;
}

/// An answer has its definition's file under the key `yaml`.
std::string without_private_yaml(std::string_view yaml) {
  auto whole = parse_yaml(std::string{yaml});
  // No definition has this key, and each level would take another call.
  if (whole)
    whole->take("yaml");
  auto json = whole ? without_private_values(to_json(*whole)) : whole.error();
  auto shown = json ? parse_json(*json) : json.error();
  return shown ? to_yaml(with_types(*shown)) : std::string{hidden_value};
}

void hide_compose_labels(v1::Labels& labels) {
  if (std::ranges::count(labels.labels(), compose_label, &v1::Label::key) > 0)
    for (auto& label : *labels.mutable_labels())
      if (is_private_compose_label(label.key()))
        label.set_value(std::string{hidden_value});
}

// NOLINTBEGIN(misc-no-recursion): Protobuf's parser bounds the depth.
void hide_fields(google::protobuf::Message& message,
                 std::vector<std::string>& path);

void hide_field(google::protobuf::Message& message,
                const google::protobuf::FieldDescriptor* field,
                std::vector<std::string>& path) {
  const auto* access = message.GetReflection();
  auto is_text = field->message_type() == nullptr;
  if (is_text && !is_private(path)
      && (field->is_repeated()
          || !is_secret_template(path, access->GetString(message, field))))
    return;
  const std::string hidden{hidden_value};
  if (!field->is_repeated())
    return is_text
             ? access->SetString(&message, field, hidden)
             : hide_fields(*access->MutableMessage(&message, field), path);
  for (int i = 0; i < access->FieldSize(message, field); ++i)
    if (is_text)
      access->SetRepeatedString(&message, field, i, hidden);
    else
      hide_fields(*access->MutableRepeatedMessage(&message, field, i), path);
}

void hide_fields(google::protobuf::Message& message,
                 std::vector<std::string>& path) {
  using google::protobuf::FieldDescriptor;
  if (auto* labels
      = google::protobuf::DynamicCastToGenerated<v1::Labels>(&message))
    return hide_compose_labels(*labels);
  // A later release's field could be anything.
  message.GetReflection()->MutableUnknownFields(&message)->Clear();
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  auto depth = path.size();
  for (const auto* field : fields) {
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_STRING
        && field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE)
      continue;
    path.push_back(field->json_name());
    if (field->is_repeated())
      path.emplace_back(list_item);
    hide_field(message, field, path);
    path.resize(depth);
  }
}
// NOLINTEND(misc-no-recursion)

} // namespace

bool sees_private_values(const session::Principal* who) {
  using session::Principal;
  // An executor reaches only its own container, and a balancer the catalog.
  constexpr std::array levels{Principal::ADMIN,    Principal::OPERATOR,
                              Principal::MASTER,   Principal::AGENT,
                              Principal::EXECUTOR, Principal::BALANCER,
                              Principal::PLAINTEXT};
  return who == nullptr || std::ranges::count(levels, who->level()) > 0;
}

result<std::string> without_private_values(std::string_view json) {
  json_censor censor{json};
  if (auto bad
      = visit_json_strings(json, std::bind_front(&json_censor::visit, &censor)))
    return bad;
  return censor.finish();
}

void hide_private_values(google::protobuf::Message& message) {
  // The keys of a task's fields must be the same wherever it stands.
  std::vector<std::string> path{"info"};
  hide_fields(message, path);
}

status check_nothing_hidden(std::string_view json) {
  static const auto labels = patterns_of("labels/*");
  std::string key;
  auto bad = visit_json_strings(json, [&](const json_string& found) {
    if (found.value == hidden_value && key.empty()
        && (is_private(found.path) || ends_with_any(found.path, labels)))
      key = join_words({found.path.begin(), found.path.end()}, "/");
  });
  if (bad || key.empty())
    return bad;
  return fail(errc::invalid_argument,
              quoted_excerpt(key) + " is " + std::string{hidden_value}
                + ", as a viewer gets it; read the definition with an "
                  "operator's token");
}

} // namespace agora
