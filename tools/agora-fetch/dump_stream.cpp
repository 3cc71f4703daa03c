// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/dump_stream.hpp"

#include "runtime/backup/runner_protocol.hpp"
#include "runtime/base/words.hpp"

#include <array>
#include <fcntl.h>
#include <iostream>
#include <poll.h>

namespace agora {

dump_stream::dump_stream(std::filesystem::path files)
  : files_(std::move(files)),
    data_(::open((files_ / runner::data).c_str(), O_RDWR | O_CLOEXEC)),
    log_(::open((files_ / runner::log).c_str(), O_RDWR | O_CLOEXEC)) {
}

bool dump_stream::has_data() const {
  pollfd data{data_.get(), POLLIN, 0};
  return ::poll(&data, 1, 0) > 0;
}

status dump_stream::watch() {
  constexpr size_t quote_bytes = 400;
  constexpr int reads_limit = 1000;
  std::error_code still_runs;
  end_ = log_ ? std::filesystem::read_symlink(files_ / runner::end, still_runs)
              : "cannot be reached";
  std::array<char, 4096> bytes{};
  pollfd log{log_.get(), POLLIN, 0};
  for (int reads = 0; reads < reads_limit && ::poll(&log, 1, 20) == 1;
       ++reads) {
    auto size
      = std::max<ssize_t>(::read(log.fd, bytes.data(), bytes.size()), 0);
    std::cerr.write(bytes.data(), size);
    last_words_.append(bytes.data(), static_cast<size_t>(size));
    last_words_.erase(0,
                      std::max(last_words_.size(), quote_bytes) - quote_bytes);
  }
  if (end_.empty() || end_ == runner::success)
    return {};
  return fail(errc::io_failed,
              "the app's command " + end_ + (last_words_.empty() ? "" : ": ")
                + join_words(split_words(last_words_, " \t\r\n")));
}

status dump_stream::await_output() {
  while (!has_data()) {
    if (!end_.empty())
      return fail(errc::io_failed, "the app's command has printed nothing");
    if (auto err = watch())
      return err;
  }
  return watch();
}

status dump_stream::await_copy() {
  status err;
  while (end_.empty())
    err = watch();
  // A conflict is not retried. Each attempt would pause the app again.
  if (std::string_view mark = runner::lasting_failure; end_.starts_with(mark))
    return fail(errc::conflict, end_.substr(mark.size()));
  return err ? fail(errc::io_failed, end_) : status{};
}

status dump_stream::store(restic& program, restic_call call) {
  call.input = files_ / runner::data;
  call.check = [this] {
    auto err = watch();
    // Unread data would be lost if restic has to start again, as after a lock.
    if (end_ == runner::success && !has_data())
      data_.reset();
    return err;
  };
  return program.run(call);
}

status dump_stream::feed(const std::function<status(restic_call)>& run,
                         restic_call call) {
  call.output = files_ / runner::data;
  call.check = [this, also = call.check] {
    auto err = watch();
    if (!err && also)
      err = also();
    return !err && !end_.empty() && has_data() ? fail(
             errc::io_failed, "the app's command has not read the whole dump")
                                               : err;
  };
  auto err = run(call);
  while (!err && (end_.empty() || data_)) {
    if (!has_data())
      data_.reset();
    err = call.check();
  }
  return err;
}

} // namespace agora
