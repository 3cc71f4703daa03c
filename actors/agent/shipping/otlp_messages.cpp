// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/shipping/otlp_messages.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/task_names.hpp"

namespace agora::otlp {

namespace {

void add_attribute(google::protobuf::RepeatedPtrField<Attribute>* to,
                   const char* key, std::string_view value) {
  if (value.empty())
    return;
  auto& added = *to->Add();
  added.set_key(key);
  added.mutable_value()->set_text(valid_utf8(value.substr(0, 1'024)));
}

result<std::string> read_if_named(const std::string& path) {
  return path.empty() ? std::string{} : read_text_file(path, size_t{1} << 20);
}

} // namespace

result<std::pair<http_request, http_client_options>>
prepare_post(const receiver& to) {
  if (!is_http_url(to.url))
    return fail(errc::invalid_config, "otlp-logs: needs an http or https URL");
  auto headers = read_if_named(to.headers_file);
  auto ca = read_if_named(to.ca_file);
  if (!headers || !ca)
    return headers ? ca.error() : headers.error();
  http_request request{
    "POST", to.url, {{"Content-Type", "application/x-protobuf"}}, {}, {}};
  for (std::string_view rest = *headers; !rest.empty();) {
    auto line = trim_blanks(take_line(rest));
    if (line.empty() || line.starts_with('#'))
      continue;
    auto end = line.find_first_of(": =");
    if (end == 0 || end >= line.size() - 1 || line[end] != ':')
      return fail(errc::invalid_config,
                  "otlp-headers-file: each line must be NAME: VALUE");
    request.headers.emplace_back(line.substr(0, end),
                                 trim_blanks(line.substr(end + 1)));
  }
  http_client_options options;
  options.body_bytes = size_t{4} << 20;
  options.ca = *ca;
  return std::pair{request, options};
}

result<http_response> post(const receiver& to, const Request& request,
                           const std::stop_token& stop) {
  auto call = prepare_post(to);
  if (!call)
    return call.error();
  call->first.body = request.SerializeAsString();
  call->second.is_replaced = [stop] {
    return stop.stop_requested();
  };
  auto got = http_exchange(std::move(call->first), call->second);
  if (got && got->status == 200 && !got->body.empty()
      && field_value(got->headers, "Content-Type").starts_with("text/html"))
    return fail(errc::invalid_config, "the URL leads to a web page");
  return got;
}

Source describe_source(const std::string& id, const std::string& host,
                       const std::string& framework,
                       const v1::Confinement& confinement,
                       const std::string& task_name) {
  auto origin = origin_of_task(id, task_name);
  // An app's custom executor has the id of its instance.
  if (auto app = origin_of_task(id + "._app");
      origin.path.empty() && !app.path.empty())
    origin = app;
  auto is_job = origin.of == task_origin::kind::job;
  Source source;
  auto* indexed = source.mutable_resource()->mutable_attributes();
  add_attribute(indexed, "service.name",
                origin.path.empty() ? framework : origin.path);
  add_attribute(indexed, is_job ? "agora.job" : "agora.app", origin.path);
  add_attribute(indexed, "agora.tenant", confinement.tenant());
  add_attribute(indexed, "agora.role", confinement.role());
  add_attribute(indexed, "agora.framework", framework);
  add_attribute(indexed, "host.name", host);
  auto* others = source.mutable_line_attributes();
  add_attribute(others, "agora.task", id);
  add_attribute(others, "agora.instance", origin.short_name);
  add_attribute(others, "agora.run", is_job ? origin.part_of : "");
  return source;
}

int64_t add_lines(Request& to, const Source& source,
                  const std::vector<logs::log_line>& lines) {
  if (lines.empty())
    return 0;
  auto& part = *to.add_parts();
  *part.mutable_resource() = source.resource();
  for (const auto& line : lines) {
    auto& added = *part.mutable_scope()->add_lines();
    added.set_time_ns(static_cast<uint64_t>(line.time_us) * 1'000);
    // A receiver may refuse a whole request for one malformed byte.
    added.mutable_body()->set_text(valid_utf8(line.text));
    *added.mutable_attributes() = source.line_attributes();
    add_attribute(added.mutable_attributes(), "log.iostream",
                  logs::stream_names.at(line.stream));
  }
  return static_cast<int64_t>(part.ByteSizeLong());
}

} // namespace agora::otlp
