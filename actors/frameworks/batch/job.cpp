// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/job.hpp"

#include "actors/frameworks/batch/job_entries.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/node/setting_values.hpp"
#include "runtime/validation/demand_limits.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <utility>

namespace agora {

namespace {

using google::protobuf::Struct;
using google::protobuf::Value;

constexpr double largest_amount = 1'000'000;

status bad_line(size_t number, const std::string& why) {
  return fail(errc::invalid_argument,
              "line " + std::to_string(number) + ": " + why);
}

status bad_field(const std::string& name, const char* expected) {
  return fail(errc::invalid_argument, "\"" + name + "\" must be " + expected);
}

/// A number, also in quotes.
std::optional<double> number_in(const Value& value) {
  if (value.kind_case() == Value::kNumberValue)
    return value.number_value();
  if (auto number = parse_number(trim_blanks(value.string_value())))
    return *number;
  return std::nullopt;
}

/// MiB, or a size with its unit.
std::optional<double> mib_in(const Value& value) {
  if (auto size = parse_byte_size(trim_blanks(value.string_value())))
    return static_cast<double>(size->bytes) / (1024 * 1024);
  return number_in(value);
}

result<std::map<std::string, std::string>> read_env(const Value& value) {
  if (value.kind_case() != Value::kStructValue)
    return bad_field("env", "an object");
  std::map<std::string, std::string> env;
  for (auto& [name, text] : value.struct_value().fields()) {
    if (text.kind_case() != Value::kStringValue)
      return bad_field("env." + name, "a string; put the value in quotes");
    if (name.empty() || name.find('=') != std::string::npos
        || name.find('\0') != std::string::npos)
      return fail(errc::invalid_argument,
                  "\"" + name + "\" cannot be a variable's name");
    env.emplace(name, text.string_value());
  }
  return env;
}

template <class Integer>
status read_whole(const std::string& name, const Value& value, int64_t least,
                  int64_t most, Integer& to) {
  auto number = number_in(value);
  if (!number || *number != std::floor(*number) || *number < static_cast<double>(least) || *number > static_cast<double>(most))
    return fail(errc::invalid_argument,
                "\"" + name + "\" must be a whole number from " + std::to_string(least) + " to "
                  + std::to_string(most));
  to = static_cast<Integer>(*number);
  return {};
}

/// Sets one field of `to`.
status read_field(const std::string& name, const Value& value,
                  const job_list_limits& limits, job& to) {
  static const std::set<std::string> optional{"name", "cpus",    "mem",
                                              "env",  "retries", "isolated", "gpus", "preemptible", "priority"};
  if (value.has_null_value() && optional.contains(name))
    return {};
  auto is_text = value.kind_case() == Value::kStringValue;
  if (name == "name" || name == "command") {
    if (!is_text)
      return bad_field(name, "a string");
    (name == "name" ? to.name : to.command) = value.string_value();
    return {};
  }
  if (name == "cpus" || name == "mem") {
    auto amount = name == "cpus" ? number_in(value) : mib_in(value);
    if (!amount)
      return bad_field(
        name, name == "cpus" ? "a number such as 0.5"
                             : "a number of MiB, or a size such as \"1.5GiB\"");
    auto milli = to_milli(*amount, "\"" + name + "\"");
    if (!milli)
      return std::move(milli.error());
    (name == "cpus" ? to.size.cpus_milli : to.size.mem_mib_milli) = *milli;
    return {};
  }
  if (name == "env") {
    auto env = read_env(value);
    if (!env)
      return std::move(env.error());
    for (auto& [key, text] : *env)
      to.env.insert_or_assign(key, text);
    return {};
  }
  if (name == "isolated" || name == "preemptible") {
    (name == "isolated" ? to.isolated : to.precedence.preemptible) = value.bool_value();
    return value.has_bool_value() ? status{} : bad_field(name, "true or false");
  }
  if (name == "retries")
    return read_whole(name, value, 0, limits.retries, to.retries);
  if (name == "gpus")
    return read_whole(name, value, 0, job_gpus_limit, to.size.gpus);
  if (name == "priority")
    return read_whole(name, value, -priority_limit, priority_limit, to.precedence.priority);
  return fail(errc::invalid_argument,
              "\"" + name
                + "\" is unknown; a job has name, command, cpus, "
                  "mem, gpus, env, retries, isolated, preemptible and priority");
}

result<job> read_object(std::string_view json, job defaults,
                        const job_list_limits& limits) {
  Value parsed;
  auto read = google::protobuf::util::JsonStringToMessage(
    google::protobuf::StringPiece{json.data(), json.size()}, &parsed);
  if (!read.ok())
    return fail(errc::invalid_argument,
                "not a JSON object: " + std::string{read.message()});
  // A string in an array is a command.
  defaults.command = parsed.string_value();
  // By name, so that of several mistakes always the same one is reported.
  std::map<std::string, Value> fields;
  for (auto& [name, value] : parsed.struct_value().fields())
    if (!fields.emplace(ascii_lower(name), value).second)
      return bad_field(ascii_lower(name), "given once only");
  for (auto& [name, value] : fields)
    if (auto bad = read_field(name, value, limits, defaults))
      return bad;
  return defaults;
}

status check_job(const job& what) {
  if (what.command.empty())
    return fail(errc::invalid_argument, "there is no command");
  if (what.command.find('\0') != std::string::npos)
    return fail(errc::invalid_argument, "the command has a zero byte");
  if (!is_utf8(what.command))
    return fail(errc::invalid_argument, "the command is no text in UTF-8");
  if (!is_job_name(what.name))
    return fail(errc::invalid_argument,
                "\"" + what.name
                  + "\" cannot be a job's name: use at most 100 letters, "
                    "digits, '.', '_' and '-', and no '.' in front");
  return {};
}

} // namespace

result<int64_t> to_milli(double amount, std::string_view what) {
  auto milli = std::round(amount * 1000);
  if (!(milli >= 1) || amount > largest_amount)
    return fail(
      errc::invalid_argument,
      std::string{what}
        + " must be from 0.001 to a million (cpus, or MiB of memory)");
  return static_cast<int64_t>(milli);
}

bool is_job_name(std::string_view name) {
  constexpr size_t longest = 100;
  auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
           || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= longest && name.front() != '.'
         && std::all_of(name.begin(), name.end(), allowed);
}

result<std::vector<job>> parse_jobs(std::string_view text, const job& defaults,
                                    const job_list_limits& limits) {
  if (defaults.retries > limits.retries)
    return fail(errc::invalid_argument,
                "a job is retried " + std::to_string(limits.retries)
                  + " times at most, not " + std::to_string(defaults.retries));
  std::vector<job> jobs;
  std::set<std::string> names;
  auto err = for_each_job_entry(text, [&](job_entry entry) -> status {
    if (entry.text.size() > limits.line_bytes)
      return fail(errc::too_large,
                  "line " + std::to_string(entry.line) + " is longer than "
                    + std::to_string(limits.line_bytes) + " bytes");
    if (jobs.size() == limits.jobs)
      return fail(errc::too_large, "there are more than "
                                     + std::to_string(limits.jobs) + " jobs");
    auto next = defaults;
    next.name = "job-" + std::to_string(entry.position);
    next.command = entry.text;
    if (entry.is_json) {
      auto object = read_object(entry.text, std::move(next), limits);
      if (!object)
        return bad_line(entry.line, text_of(object.error()));
      next = std::move(*object);
    }
    if (auto bad = check_job(next))
      return bad_line(entry.line, text_of(bad));
    if (!names.insert(next.name).second)
      return bad_line(entry.line, "there is another job \"" + next.name + "\"");
    jobs.push_back(std::move(next));
    return {};
  });
  if (err)
    return err;
  if (jobs.empty())
    return fail(errc::invalid_argument, "there are no jobs in the list");
  return jobs;
}

std::string job_line(const job& what) {
  Struct object;
  auto& fields = *object.mutable_fields();
  fields["name"].set_string_value(what.name);
  fields["command"].set_string_value(what.command);
  fields["cpus"].set_number_value(static_cast<double>(what.size.cpus_milli)
                                  / 1000);
  fields["mem"].set_number_value(static_cast<double>(what.size.mem_mib_milli)
                                 / 1000);
  fields["retries"].set_number_value(what.retries);
  if (what.isolated)
    fields["isolated"].set_bool_value(true);
  if (what.size.gpus > 0)
    fields["gpus"].set_number_value(what.size.gpus);
  if (what.precedence.preemptible)
    fields["preemptible"].set_bool_value(true);
  if (what.precedence.priority != 0)
    fields["priority"].set_number_value(what.precedence.priority);
  auto& env = *fields["env"].mutable_struct_value()->mutable_fields();
  for (auto& [name, value] : what.env)
    env[name].set_string_value(value);
  std::string line;
  auto written = google::protobuf::util::MessageToJsonString(object, &line);
  AGORA_CHECK(written.ok());
  return line;
}

} // namespace agora
