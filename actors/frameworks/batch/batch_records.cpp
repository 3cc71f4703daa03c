// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_records.hpp"

#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <limits>
#include <sstream>
#include <utility>

namespace agora::batch_records {

namespace {

constexpr unsigned format_version = 1;

/// What JSON makes of a command is longer than the command.
constexpr size_t stored_line_bytes = size_t{4} << 20;

status corrupt(const std::string& what) {
  return fail(errc::store_corrupt,
              "the framework's state holds no batch that can be read: " + what);
}

std::string numbered(const char* prefix, size_t index) {
  char text[32];
  std::snprintf(text, sizeof text, "%s%06zu", prefix, index);
  return text;
}

/// On one line, and no longer than `bytes`.
std::string short_text(std::string text, size_t bytes) {
  text = valid_utf8(text.substr(0, bytes));
  // What is put in the place of bytes that are no text is longer than they are.
  text.resize(cut_text(text, bytes).size());
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

const char* name_of(job_table::phase state) {
  switch (state) {
    case job_table::phase::done:
      return "done";
    case job_table::phase::failed:
      return "failed";
    default:
      return "again";
  }
}

bool read_phase(const std::string& name, job_table::phase& state) {
  if (name == "done")
    state = job_table::phase::done;
  else if (name == "failed")
    state = job_table::phase::failed;
  else if (name == "again")
    state = job_table::phase::waiting;
  else
    return false;
  return true;
}

bool read_line(const std::string& line, size_t jobs, size_t& index,
               job_table::record& known) {
  std::istringstream in{line};
  std::string phase;
  std::string state;
  std::string agent;
  int64_t took = 0;
  if (!(in >> index >> phase >> known.attempts >> known.drops >> took >> state
        >> agent))
    return false;
  v1::TaskState parsed{};
  if (index >= jobs || !read_phase(phase, known.state)
      || !v1::TaskState_Parse(state, &parsed) || known.empty())
    return false;
  known.took = std::chrono::milliseconds{took};
  known.last.set_state(parsed);
  if (agent != "-")
    known.agent.set_value(agent);
  in.get();
  std::string message;
  std::getline(in, message);
  if (!message.empty())
    known.last.set_message(std::move(message));
  return true;
}

/// Of the jobs from `first` up to `end`.
std::string write_ends(const job_table& table, size_t first, size_t end,
                       size_t most_of_message) {
  std::string text;
  for (auto index = first; index < end; ++index) {
    auto known = table.record_of(index);
    if (known.empty())
      continue;
    auto& agent = known.agent.value();
    text += std::to_string(index) + " " + name_of(known.state) + " "
            + std::to_string(known.attempts) + " " + std::to_string(known.drops)
            + " " + std::to_string(known.took.count()) + " "
            + v1::TaskState_Name(known.last.state()) + " "
            + (agent.empty() ? "-" : agent) + " "
            + short_text(known.last.message(), most_of_message) + "\n";
  }
  return text;
}

} // namespace

std::string piece_key(size_t index) {
  return numbered(piece_prefix, index);
}

std::string block_key(size_t index) {
  return numbered(block_prefix, index);
}

result<std::vector<std::string>> write_pieces(const std::vector<job>& jobs) {
  std::vector<std::string> pieces;
  for (auto& what : jobs) {
    for (auto& [name, value] : what.env)
      if (!is_utf8(name) || !is_utf8(value))
        return fail(errc::invalid_argument,
                    "job \"" + what.name + "\": the variable \""
                      + valid_utf8(name) + "\" is no text in UTF-8");
    auto line = job_line(what) + "\n";
    if (pieces.empty() || pieces.back().size() + line.size() > piece_bytes)
      pieces.emplace_back();
    pieces.back() += line;
  }
  return pieces;
}

status read_piece(const std::string& text, std::vector<job>& jobs) {
  job_list_limits limits;
  limits.line_bytes = stored_line_bytes;
  // What was taken once can be read.
  limits.retries = std::numeric_limits<unsigned>::max();
  auto more = parse_jobs(text, {}, limits);
  if (!more)
    return corrupt(text_of(more.error()));
  jobs.insert(jobs.end(), std::make_move_iterator(more->begin()),
              std::make_move_iterator(more->end()));
  return {};
}

head head_of(size_t jobs, size_t pieces) {
  auto block = (jobs + block_count - 1) / block_count;
  return {jobs, pieces, std::max(block, smallest_block)};
}

std::string write_head(const head& what) {
  return "agora batch " + std::to_string(format_version) + "\njobs "
         + std::to_string(what.jobs) + "\npieces " + std::to_string(what.pieces)
         + "\nblock " + std::to_string(what.block) + "\n";
}

result<head> read_head(const std::string& text) {
  std::istringstream in{text};
  std::string agora;
  std::string batch;
  std::string jobs;
  std::string pieces;
  std::string block;
  unsigned version = 0;
  if (!(in >> agora >> batch >> version) || agora != "agora"
      || batch != "batch")
    return corrupt(std::string{"the key "} + head_key + " holds another thing");
  if (version != format_version)
    return fail(errc::version_mismatch,
                "the batch was stored by another version of this program: its "
                "format is "
                  + std::to_string(version) + ", and this one knows "
                  + std::to_string(format_version));
  head what;
  if (!(in >> jobs >> what.jobs >> pieces >> what.pieces >> block >> what.block)
      || jobs != "jobs" || pieces != "pieces" || block != "block"
      || what.jobs == 0 || what.jobs > job_list_limits{}.jobs
      || what.pieces == 0 || what.block == 0)
    return corrupt(std::string{"the key "} + head_key + " is damaged");
  return what;
}

std::string empty_block(size_t count) {
  return std::string(count * end_bytes, '\n');
}

std::string write_block(const job_table& table, size_t first, size_t count) {
  auto end = std::min(first + count, table.size());
  auto text = write_ends(table, first, end, message_bytes);
  if (text.size() <= count * end_bytes)
    return text;
  return write_ends(table, first, end, short_message_bytes);
}

status read_block(const std::string& text, size_t jobs,
                  std::map<size_t, job_table::record>& into) {
  std::istringstream in{text};
  for (std::string line; std::getline(in, line);) {
    if (line.empty())
      continue;
    size_t index = 0;
    job_table::record known;
    if (!read_line(line, jobs, index, known))
      return corrupt("\"" + short_text(line, message_bytes)
                     + "\" says no job's end");
    into[index] = std::move(known);
  }
  return {};
}

} // namespace agora::batch_records
