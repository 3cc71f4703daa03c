// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/fetch_protocol.hpp"

#include <cstdlib>

namespace agora {

namespace {

std::string step_variable(size_t step, const char* field) {
  return "FETCH_" + std::to_string(step) + "_" + field;
}

} // namespace

std::vector<std::pair<std::string, std::string>>
fetch_plan_variables(const fetch_plan& plan) {
  std::vector<std::pair<std::string, std::string>> variables{
    {"FETCH_USER", plan.user},
    {"FETCH_CACHE_ROOT", plan.cache_root},
    {"FETCH_CACHE_BYTES", std::to_string(plan.cache_bytes)},
    {"FETCH_ROLE", plan.role},
    {"FETCH_DISK_BYTES", std::to_string(plan.disk_bytes)}};
  for (size_t i = 0; i < plan.host_paths.size(); ++i)
    variables.emplace_back(step_variable(i, "HOST_PATH"), plan.host_paths[i]);
  for (size_t i = 0; i < plan.steps.size(); ++i) {
    const auto& step = plan.steps[i];
    std::string flags;
    flags += step.extract == archive_kind::files ? "a" : "";
    flags += step.extract == archive_kind::gzip ? "g" : "";
    flags += step.executable ? "x" : "";
    flags += step.cache ? "c" : "";
    variables.emplace_back(step_variable(i, "URL"), step.url);
    variables.emplace_back(step_variable(i, "FILE"), step.file);
    variables.emplace_back(step_variable(i, "FLAGS"), flags);
  }
  return variables;
}

fetch_plan read_fetch_plan(
  const std::function<std::string(const std::string&)>& variable) {
  fetch_plan plan{
    {},
    variable("FETCH_USER"),
    variable("FETCH_CACHE_ROOT"),
    std::strtoull(variable("FETCH_CACHE_BYTES").c_str(), nullptr, 10),
    variable("FETCH_ROLE"),
    {},
    std::strtoull(variable("FETCH_DISK_BYTES").c_str(), nullptr, 10)};
  for (size_t i = 0; !variable(step_variable(i, "HOST_PATH")).empty(); ++i)
    plan.host_paths.push_back(variable(step_variable(i, "HOST_PATH")));
  for (size_t i = 0; !variable(step_variable(i, "FILE")).empty(); ++i) {
    auto flags = variable(step_variable(i, "FLAGS"));
    auto has = [&](char flag) {
      return flags.find(flag) != std::string::npos;
    };
    plan.steps.push_back({variable(step_variable(i, "URL")),
                          variable(step_variable(i, "FILE")),
                          has('a')   ? archive_kind::files
                          : has('g') ? archive_kind::gzip
                                     : archive_kind::none,
                          has('x'), has('c')});
  }
  return plan;
}

std::string redacted_url(const std::string& url) {
  auto scheme = url.find("://");
  if (scheme == std::string::npos)
    return url;
  auto host = scheme + 3;
  auto end = url.find_first_of("/?#", host);
  auto authority = url.substr(host, end - host);
  // No port after its colon: a password with a / in it has cut it short.
  auto colon = authority.rfind(':');
  if (authority.find_first_of("@[") == std::string::npos
      && colon != std::string::npos
      && authority.find_first_not_of("0123456789", colon + 1)
           != std::string::npos)
    end = std::string::npos;
  auto shown = url;
  if (auto at = url.rfind('@', end); at != std::string::npos && at >= host)
    shown.erase(host, at + 1 - host);
  return shown.substr(0, shown.find_first_of("?#"));
}

std::vector<std::string> pull_plan_arguments(const pull_plan& plan) {
  return {"agora-fetch",
          "image",
          plan.work_dir,
          plan.key,
          plan.reference,
          plan.always_pulls ? "always" : "missing",
          plan.is_insecure ? "insecure" : "secure",
          std::to_string(plan.cache_bytes),
          std::to_string(plan.timeout_ms),
          plan.role,
          plan.has_agent_login ? "agent-login" : "own-login",
          plan.resolves_tag ? "resolve" : "cached"};
}

pull_plan read_pull_plan(std::vector<std::string> arguments) {
  arguments.resize(12);
  return {arguments[2],
          arguments[3],
          arguments[4],
          arguments[5] == "always",
          arguments[6] == "insecure",
          std::strtoull(arguments[7].c_str(), nullptr, 10),
          std::strtoull(arguments[8].c_str(), nullptr, 10),
          arguments[9],
          arguments[10] != "own-login",
          arguments[11] == "resolve"};
}

} // namespace agora
