// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/route_binding.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/guarded_changes.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"

#include <algorithm>

namespace agora::web {

namespace {

using google::protobuf::Message;
using message_ptr = std::unique_ptr<Message>;

constexpr json_limits strict{.refuse_unknown = true};

const field_type* row_field(const api_route& route) {
  return session::ToolRequest::descriptor()->FindFieldByName(
    std::string{route.row});
}

/// Null for a string, and for bytes that hold nothing.
const google::protobuf::Descriptor* request_type(const api_route& route) {
  if (route.request != nullptr)
    return route.request();
  return route.row.empty() ? nullptr : row_field(route)->message_type();
}

std::vector<std::string> taken_fields(const api_route& route) {
  if (route.takes != "*")
    return split_words(route.takes, " ");
  std::vector<std::string> all;
  const auto* type = request_type(route);
  all.reserve(type->field_count());
  for (int i = 0; i < type->field_count(); ++i)
    all.push_back(type->field(i)->name());
  return all;
}

/// The message that has the last of `fields`.
Message& parent_of(Message& root, std::span<const field_type* const> fields) {
  auto* at = &root;
  for (const auto* field : fields.first(fields.size() - 1))
    at = at->GetReflection()->MutableMessage(at, field);
  return *at;
}

status bad_parameter(const std::string& name, const std::string& why) {
  return fail(errc::invalid_argument, quoted_excerpt(name) + " " + why);
}

/// A text of the path or the query, as JSON for `field`.
std::string as_json(const field_type* field, const std::string& text) {
  if (const auto* inner = plain_field(field); inner != field)
    return to_json(json_object{{inner->name(), text}});
  auto kind = field->cpp_type();
  auto is_bare = kind != field_type::CPPTYPE_STRING
                 && kind != field_type::CPPTYPE_ENUM && text != "null"
                 && is_token(text, "+-.", 32);
  return is_bare ? text : to_json(json_value{text});
}

status bind_texts(Message& root, const route_parameter& one,
                  std::vector<std::string> texts) {
  const auto* field = one.fields.back();
  auto& parent = parent_of(root, one.fields);
  if (!field->is_repeated()
      && (texts.size() > 1 || parent.GetReflection()->HasField(parent, field)))
    return bad_parameter(one.name, "is given twice");
  for (auto& text : texts)
    text = as_json(field, text);
  auto value = join_words(texts, ",");
  if (field->is_repeated())
    value = "[" + value + "]";
  if (from_json("{\"" + one.name + "\":" + value + "}", parent, strict))
    return bad_parameter(one.name, std::string{"is no valid "}
                                     + plain_field(field)->type_name());
  return {};
}

status bind_body(Message& root, const std::vector<route_parameter>& all,
                 const std::string& body) {
  if (body.empty())
    return {};
  auto parsed = parse_json(body);
  if (!parsed)
    return parsed.error();
  if (!parsed->is<json_object>())
    return fail(errc::invalid_argument, "the body must be a JSON object");
  auto found = all.end();
  for (const auto& member : parsed->members()) {
    found = std::ranges::find(all, member.first, &route_parameter::name);
    if (found == all.end() || found->place != route_parameter::body)
      return bad_parameter(member.first, "is no key of this body");
  }
  // The keys of a body have one parent. Its text keeps all digits of a time.
  return found == all.end()
           ? status{}
           : from_json(body, parent_of(root, found->fields), strict);
}

status check_query(const api_route& route,
                   const std::vector<route_parameter>& all,
                   const http_fields& query) {
  for (const auto& [name, value] : query) {
    auto found = std::ranges::find(all, name, &route_parameter::name);
    auto is_paging
      = !route.page_keys.empty() && (name == "after" || name == "limit");
    if (std::ranges::count(switches_of(route), name) > 0) {
      if (value != "true" && value != "false")
        return bad_parameter(name, "is true or false");
    } else if (!is_paging
               && (found == all.end()
                   || found->place != route_parameter::query)) {
      return bad_parameter(name, "is no parameter of this route");
    }
  }
  return {};
}

status bind_message(const std::vector<route_parameter>& all,
                    const std::vector<std::string>& captures,
                    const http_fields& query, Message& root) {
  for (size_t i = 0; i < all.size(); ++i) {
    std::vector<std::string> texts;
    if (all[i].place == route_parameter::path)
      texts.push_back(captures.at(i));
    for (const auto& [name, value] : query)
      if (name == all[i].name)
        texts.push_back(value);
    if (auto bad = texts.empty() ? status{} : bind_texts(root, all[i], texts))
      return bad;
  }
  return {};
}

/// What the switches put before the name of a secret or a token.
std::string mark_of(const http_fields& query) {
  if (field_value(query, "only_new") == "true")
    return std::string{only_new_mark};
  return std::string{field_value(query, "force") == "true" ? forced_mark : ""};
}

} // namespace

const field_type* plain_field(const field_type* field) {
  const auto* type = field->message_type();
  return type != nullptr && type->field_count() == 1
             && type->field(0)->name() == "value"
           ? type->field(0)
           : field;
}

std::vector<std::string> switches_of(const api_route& route) {
  auto names = split_words(route.switches, " ");
  if (const auto* row = row_of(route); row != nullptr && row->has_forecast)
    names.emplace_back("dry_run");
  return names;
}

std::vector<route_parameter> parameters_of(const api_route& route) {
  auto has_body = route.method() != "GET" && route.method() != "DELETE"
                  && route.raw_body.empty();
  std::vector<route_parameter> all;
  for (const auto& dotted : taken_fields(route)) {
    auto parts = split_words(dotted, ".");
    auto& one = all.emplace_back(route_parameter{
      parts.back(), has_body ? route_parameter::body : route_parameter::query});
    if (route.path().find("{" + one.name + "}") != std::string::npos)
      one.place = route_parameter::path;
    const auto* type = request_type(route);
    for (size_t i = 0; type != nullptr && i < parts.size(); ++i) {
      one.fields.push_back(type->FindFieldByName(parts[i]));
      AGORA_CHECK(one.fields.back() != nullptr);
      type = one.fields.back()->message_type();
    }
  }
  std::ranges::stable_sort(all, {}, [&](const route_parameter& one) {
    return route.path().find("{" + one.name + "}");
  });
  return all;
}

bool needs_body(const api_route& route) {
  return !route.raw_body.empty() || !route.required.empty()
         || (route.method() != "POST"
             && std::ranges::count(parameters_of(route), route_parameter::body,
                                   &route_parameter::place)
                  > 0);
}

result<session::ToolRequest>
bind_request(const api_route& route, const std::vector<std::string>& captures,
             const http_fields& query, const std::string& body) {
  auto all = parameters_of(route);
  if (auto bad = check_query(route, all, query))
    return bad;
  // Without their fields, many requests remove what they would set.
  if (body.empty() && needs_body(route))
    return fail(errc::invalid_argument, "the body is empty");
  if (auto given = parse_json(route.required.empty() ? "" : body);
      given && (*given)[route.required].text().empty())
    return bad_parameter(std::string{route.required}, "must be given, as text");
  session::ToolRequest request;
  if (field_value(query, "dry_run") == "true")
    request.set_dry_run(true);
  const auto* access = session::ToolRequest::GetReflection();
  const auto* type = request_type(route);
  if (type == nullptr) {
    access->SetString(&request, row_field(route),
                      mark_of(query).append(route.preset)
                        + join_words(captures, ""));
    if (auto bad = bind_body(request, all, body))
      return bad;
    return request;
  }
  const message_ptr root{google::protobuf::MessageFactory::generated_factory()
                           ->GetPrototype(type)
                           ->New()};
  AGORA_CHECK(route.preset.empty() || !from_json(route.preset, *root, strict));
  if (!route.raw_body.empty())
    root->GetReflection()->SetString(
      root.get(), type->FindFieldByName(std::string{route.raw_body}), body);
  else if (auto bad = bind_body(*root, all, body))
    return bad;
  if (auto bad = bind_message(all, captures, query, *root))
    return bad;
  if (route.request != nullptr)
    access->SetString(&request, row_field(route), root->SerializeAsString());
  else
    access->MutableMessage(&request, row_field(route))->MergeFrom(*root);
  if (request.has_set_secret())
    request.mutable_set_secret()->mutable_name()->insert(0, mark_of(query));
  return request;
}

} // namespace agora::web
