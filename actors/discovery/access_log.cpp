// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/access_log.hpp"

#include "runtime/base/await_readable.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/utf8.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <fstream>

namespace agora::discovery {

namespace {

constexpr auto request_pipe = "pipe";
constexpr uint64_t request_files = 8;
/// The most that Linux gives a process without privileges.
constexpr int request_pipe_bytes = 1 << 20;
/// The pipe holds this long at 100,000 requests a second. Copying at once
/// would cost the proxy a wakeup for each request.
constexpr std::chrono::milliseconds request_copy_interval{50};

/// Also for reading, so that it neither blocks nor breaks without a peer.
unique_fd open_request_pipe(const std::filesystem::path& directory) {
  unique_fd pipe{::open((directory / request_pipe).c_str(),
                        O_RDWR | O_NONBLOCK | O_CLOEXEC)};
  if (pipe)
    ::fcntl(pipe.get(), F_SETPIPE_SZ, request_pipe_bytes);
  return pipe;
}

std::string_view take_field(std::string_view& line) {
  auto field = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(line.size(), field.size() + 1));
  return field;
}

void add_request(std::string_view line, const request_query& query,
                 json_array& into) {
  auto time = leading_number<int64_t>(take_field(line));
  auto backend = take_field(line);
  if (time < query.since || time > query.until
      || backend.substr(0, backend.rfind(':')) != query.pool_name)
    return;
  json_value one = json_object{{"time", static_cast<double>(time) / 1000}};
  one.set("client", printable(take_field(line)));
  for (const auto* key : {"status", "milliseconds", "bytes"})
    one.set(key, leading_number<int64_t>(take_field(line)));
  for (const auto* key : {"method", "path"})
    one.set(key, printable(take_field(line)));
  one.set("host", line == "-" ? "" : printable(line));
  into.push_back(std::move(one));
}

} // namespace

access_log::access_log(std::filesystem::path directory, uint64_t bytes_limit)
  : directory_(std::move(directory)), file_bytes_(bytes_limit / request_files) {
  make_directories(directory_, 0700);
  if (auto files = list_files(); !files.empty()) {
    std::error_code error;
    auto bytes = std::filesystem::file_size(file_at(files.back()), error);
    end_ = files.back() + (error ? 0 : bytes);
  }
  thread_ = std::jthread{[this](const std::stop_token& stop) {
    copy_pipe(stop);
  }};
}

unique_fd access_log::open_writer() {
  ::mkfifo((directory_ / request_pipe).c_str(), 0600);
  return open_request_pipe(directory_);
}

bool access_log::is_fed() const {
  std::error_code ignored;
  return std::filesystem::is_fifo(directory_ / request_pipe, ignored);
}

void access_log::remove_pipe(const std::filesystem::path& directory) {
  std::error_code ignored;
  std::filesystem::remove(directory / request_pipe, ignored);
}

std::filesystem::path access_log::file_at(uint64_t start) const {
  return directory_ / (std::to_string(start) + ".log");
}

std::vector<uint64_t> access_log::list_files() const {
  std::vector<uint64_t> starts;
  std::error_code error;
  for (std::filesystem::directory_iterator at{directory_, error}, end;
       !error && at != end; at.increment(error))
    if (uint64_t start = 0; at->path().extension() == ".log"
                            && read_decimal(at->path().stem().string(), start))
      starts.push_back(start);
  std::ranges::sort(starts);
  return starts;
}

void access_log::copy_pipe(const std::stop_token& stop) {
  unique_fd pipe;
  std::string buffer(request_pipe_bytes, '\0');
  while (!stop.stop_requested()) {
    if (!pipe)
      pipe = open_request_pipe(directory_);
    // Without a pipe, no proxy has started yet.
    if (pipe)
      await_readable(pipe.get(), stop);
    std::this_thread::sleep_for(request_copy_interval);
    // Lines are written whole, and the buffer takes all that the pipe has.
    if (auto bytes = ::read(pipe.get(), buffer.data(), buffer.size());
        bytes > 0)
      append({buffer.data(), static_cast<size_t>(bytes)});
  }
}

void access_log::append(std::string_view lines) {
  if (!file_ || end_ - start_ + lines.size() > file_bytes_) {
    start_ = end_;
    file_.reset(::open(file_at(start_).c_str(),
                       O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    // By their bytes, since each restart begins a file.
    for (auto start : list_files())
      if (std::error_code ignored;
          start < start_ && start_ - start > file_bytes_ * (request_files - 1))
        std::filesystem::remove(file_at(start), ignored);
  }
  auto bytes = ::write(file_.get(), lines.data(), lines.size());
  end_ += std::max<ssize_t>(bytes, 0);
  // After a full disk, no line may continue a torn one.
  if (bytes != static_cast<ssize_t>(lines.size()))
    file_.reset();
}

json_value access_log::read(const request_query& query) const {
  json_array requests;
  auto next = query.after;
  for (auto start : list_files()) {
    std::ifstream file{file_at(start)};
    next = std::max(next, start);
    file.seekg(static_cast<std::streamoff>(next - start));
    // A line without its end is still being written, or was torn.
    for (std::string line; requests.size() < page_requests
                           && std::getline(file, line) && !file.eof();) {
      next += line.size() + 1;
      add_request(line, query, requests);
    }
    if (requests.size() == page_requests)
      break;
  }
  auto more = requests.size() == page_requests;
  return json_object{
    {"requests", std::move(requests)}, {"next", next}, {"more", more}};
}

} // namespace agora::discovery
