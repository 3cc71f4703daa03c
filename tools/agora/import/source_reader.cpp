// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/import/source_reader.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/http_client.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/yaml/yaml_reader.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace agora {

namespace {

constexpr size_t answer_bytes_limit = input_budget::bytes_limit;
constexpr json_value_limits answer_limits{.depth = 256,
                                          .values = input_budget::values_limit};
constexpr size_t credential_bytes_limit = size_t{1} << 20;
constexpr int redirects_limit = 5;

result<source_answer> parse_answer(const std::string& place,
                                   std::string_view text,
                                   input_budget& budget) {
  if (trim_blanks(text).starts_with('<'))
    return fail(errc::malformed_message,
                place + ": is a web page, perhaps for a login, and not JSON");
  if (auto bad = budget.charge(place, text))
    return bad;
  auto body = parse_json(text, answer_limits);
  if (!body)
    return fail(errc::malformed_message,
                place + ": is cut short or not JSON: " + text_of(body.error()));
  return source_answer{place, std::move(*body)};
}

result<source_answer> parse_yaml_file(const std::string& file,
                                      const std::string& text,
                                      input_budget& budget) {
  // Aliases must not make much of a small file, since there may be many files.
  constexpr size_t growth_limit = 256;
  auto body = parse_yaml(
    text, std::min(growth_limit * text.size(), input_budget::bytes_limit));
  if (!body)
    return fail(code_of(body.error()), file + ": " + text_of(body.error()));
  if (auto bad = budget.charge(file, to_json(*body)))
    return bad;
  return source_answer{file, std::move(*body)};
}

/// Decoding a file takes several times its size. So a large one is refused
/// before that, if its start has too many values already.
status check_start_of_file(const std::string& file, input_budget budget) {
  constexpr size_t start_bytes = size_t{64} << 20;
  std::error_code no_file;
  if (std::filesystem::file_size(file, no_file) <= start_bytes || no_file)
    return {};
  std::string start(start_bytes, ' ');
  std::ifstream{file, std::ios::binary}.read(start.data(), std::ssize(start));
  return budget.charge(file, start);
}

result<std::string> read_authorization(const std::string& file) {
  auto text = read_text_file(file, credential_bytes_limit);
  if (!text)
    return text.error();
  auto line = trim_blanks(*text);
  if (line.find(':') != line.npos && line.find('\n') == line.npos)
    return "Basic " + to_base64(line);
  if (!is_token(line, "._-+/=~", credential_bytes_limit))
    return fail(errc::invalid_config,
                file + ": must have one line, with a token or USER:PASSWORD");
  return (line.starts_with("token=") ? "" : "token=") + std::string{line};
}

/// Asks one server.
class source_client {
public:
  source_client(const import_source& source, input_budget& budget)
    : source_(source), budget_(budget), base_(source.places.at(0)) {
    while (base_.ends_with('/'))
      base_.pop_back();
    request_.headers.emplace_back("Accept", "application/json");
  }

  status configure(const source_options& options) {
    // The message leaves the URL out, because it may have a password.
    if (!is_http_url(base_) || base_.find_first_of("@?#") != std::string::npos)
      return fail(errc::invalid_config,
                  source_.flag
                    + " must be a file or http[s]://HOST[:PORT][/PATH]; a "
                      "password belongs in "
                    + source_.flag + "-auth-file");
    if (options.timeout.count() <= 0)
      return fail(errc::invalid_config, "--source-timeout must be above 0");
    options_.timeout = options_.connect_timeout = options.timeout;
    options_.body_bytes = answer_bytes_limit;
    if (!options.ca_file.empty()) {
      auto ca = read_text_file(options.ca_file, credential_bytes_limit);
      if (!ca)
        return ca.error();
      options_.ca = std::move(*ca);
    }
    if (!source_.auth_file.empty()) {
      auto authorization = read_authorization(source_.auth_file);
      if (!authorization)
        return authorization.error();
      request_.headers.emplace_back("Authorization", *authorization);
    }
    return {};
  }

  status ask(const source_route& route, std::vector<source_answer>& answers,
             std::vector<std::string>& notes) {
    request_.target = base_ + route.path;
    auto response = ask_leader();
    if (!response)
      return response.error();
    if (response->status == 404 && route.older_path != nullptr)
      return ask({route.older_path, route.required_key, route.is_required},
                 answers, notes);
    if ((response->status == 404 || response->status == 405)
        && !route.is_required) {
      notes.push_back(
        request_.target
        + " was not read: the server lacks it, as older versions do");
      return {};
    }
    if (response->status != 200)
      return failure(errc::io_failed, "answers "
                                        + std::to_string(response->status)
                                        + advice(response->status));
    auto answer = parse_answer(request_.target, response->body, budget_);
    if (!answer)
      return answer.error();
    if (route.required_key != nullptr
        && answer->body[route.required_key].is_null())
      return unexpected_answer(*answer, std::string{"JSON with the key "}
                                          + route.required_key);
    answers.push_back(std::move(*answer));
    return {};
  }

private:
  status failure(errc code, const std::string& text) const {
    return fail(code, request_.target + ": " + text);
  }

  std::string advice(int code) const {
    auto login
      = "; give a valid token or password with " + source_.flag + "-auth-file";
    if (code / 100 == 3)
      return ", a redirect to a login page or another URL" + login;
    if (code == 404)
      return "; behind DC/OS, the URL ends with "
             + (source_.flag == "--mesos"
                  ? "/mesos"
                  : "/service/" + source_.flag.substr(2));
    return code == 401 || code == 403 ? login : "";
  }

  /// A Mesos master that does not lead answers 307.
  result<http_response> ask_leader() {
    for (int i = 0; i <= redirects_limit; ++i) {
      auto response = http_exchange(request_, options_);
      if (!response) {
        auto code = code_of(response.error());
        return failure(code, text_of(response.error())
                               + (code == errc::unauthenticated
                                    ? "; --source-ca-file names its CA"
                                    : ""));
      }
      if (response->status != 307)
        return response;
      if (auto refused
          = follow(std::string{field_value(response->headers, "Location")}))
        return refused;
    }
    return failure(errc::limit_reached, "redirects too often");
  }

  status follow(std::string url) {
    auto scheme = base_.substr(0, base_.find('/'));
    if (url.starts_with('/'))
      url.insert(0, url.starts_with("//")
                      ? scheme
                      : origin_of_url(request_.target).text());
    if (!is_http_url(url))
      return failure(errc::malformed_message, "redirects to an invalid URL");
    if (!url.starts_with(scheme)
        || (!source_.auth_file.empty()
            && origin_of_url(url).text() != origin_of_url(base_).text()))
      return failure(errc::permission_denied,
                     "redirects to " + origin_of_url(url).text()
                       + "; if you trust that server, name it in "
                       + source_.flag);
    request_.target = std::move(url);
    return {};
  }

  const import_source& source_;
  input_budget& budget_;
  std::string base_;
  http_request request_;
  http_client_options options_;
};

result<std::vector<source_answer>>
ask_source(const import_source& source, const source_options& options,
           const std::vector<source_route>& routes,
           std::vector<std::string>& notes, input_budget& budget) {
  if (source.places.size() > 1)
    return fail(errc::invalid_config,
                source.flag + " takes either one URL, or files");
  source_client client{source, budget};
  if (auto bad = client.configure(options))
    return bad;
  std::vector<source_answer> answers;
  for (const auto& route : routes)
    if (auto bad = client.ask(route, answers, notes))
      return bad;
  return answers;
}

} // namespace

result<std::vector<source_answer>>
read_source(const import_source& source, const source_options& options,
            const std::vector<source_route>& routes,
            std::vector<std::string>& notes, input_budget& budget) {
  std::vector<source_answer> answers;
  for (const auto& place : source.places) {
    if (place.find("://") != std::string::npos)
      return ask_source(source, options, routes, notes, budget);
    if (auto bad = check_start_of_file(place, budget))
      return bad;
    auto text = read_text_file(place, answer_bytes_limit);
    if (!text)
      return fail(code_of(text.error()),
                  text_of(text.error())
                    + (place.find(':') != std::string::npos
                         ? "; a URL begins with http:// or https://"
                         : ""));
    auto answer = source.takes_yaml && looks_like_yaml(*text)
                    ? parse_yaml_file(place, *text, budget)
                    : parse_answer(place, *text, budget);
    if (!answer)
      return answer.error();
    answers.push_back(std::move(*answer));
  }
  return answers;
}

status unexpected_answer(const source_answer& answer,
                         const std::string& wanted) {
  const auto& message = answer.body["message"].text();
  return fail(
    errc::malformed_message,
    answer.place + ": is not " + wanted
      + (message.empty() ? "" : "; it says " + quoted_excerpt(message)));
}

} // namespace agora
