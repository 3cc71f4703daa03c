// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/log_file.hpp"

#include "runtime/process/shim/stream_frames.hpp"
#include "tools/agora-shim/user_files.hpp"

#include <sys/stat.h>

#include <cstdio>
#include <fcntl.h>

namespace agora::shim {

bool log_file::open() {
  const user_rights rights{plan_};
  // O_NONBLOCK: a FIFO that the user has put there must not hang the shim.
  file_.reset(openat(directory_, name_.c_str(),
                     O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NOCTTY
                       | O_NONBLOCK | O_CLOEXEC,
                     0644));
  size_ = 0;
  return static_cast<bool>(file_);
}

bool log_file::write_all(std::string_view data) {
  while (!data.empty()) {
    auto written = write(file_.get(), data.data(), data.size());
    if (written <= 0)
      return false;
    size_ += static_cast<uint64_t>(written);
    data.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

bool log_file::append(std::string_view data) {
  if (!file_ && !open())
    return false;
  auto limit = plan_.isolation.output.file_bytes;
  if (limit == 0 || size_ + data.size() < limit)
    return write_all(data);
  auto last_line = data.rfind('\n');
  auto cut = last_line == std::string_view::npos ? data.size() : last_line + 1;
  auto written = write_all(data.substr(0, cut));
  rotate();
  return write_all(data.substr(cut)) && written;
}

void log_file::rotate() {
  const auto& output = plan_.isolation.output;
  struct stat current {};
  fstat(file_.get(), &current);
  auto name = std::to_string(offset_);
  name.insert(0, 20 - name.size(), '0');
  {
    const user_rights rights{plan_};
    auto path = name_ + std::string{rotated_suffix};
    mkdirat(directory_, path.c_str(), 0755);
    rotated_directory_.reset(openat(
      directory_, path.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (renameat(directory_, name_.c_str(), rotated_directory_.get(),
                 name.c_str())
        == 0) {
      offset_ += static_cast<uint64_t>(current.st_size);
      rotated_.push_back(std::move(name));
    } else {
      // The limit holds even if the task has got in the way.
      [[maybe_unused]] auto emptied = ftruncate(file_.get(), 0);
    }
    for (; output.how == output_spec::mode::drop_oldest
           && rotated_.size() >= output.files;
         rotated_.pop_front())
      unlinkat(rotated_directory_.get(), rotated_.front().c_str(), 0);
  }
  open();
}

std::optional<uint64_t> log_file::stream_bytes() const {
  // By name, because the task may have written or replaced the file itself.
  struct stat found {};
  if (fstatat(directory_, name_.c_str(), &found, AT_SYMLINK_NOFOLLOW) != 0
      || !S_ISREG(found.st_mode))
    return std::nullopt;
  return offset_ + static_cast<uint64_t>(found.st_size);
}

bool log_file::is_full() {
  const auto& output = plan_.isolation.output;
  for (; !rotated_.empty() && rotated_.size() >= output.files;
       rotated_.pop_front())
    if (faccessat(rotated_directory_.get(), rotated_.front().c_str(), F_OK, 0)
        == 0)
      return true;
  return false;
}

} // namespace agora::shim
