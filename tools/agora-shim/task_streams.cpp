// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/task_streams.hpp"

#include "runtime/process/cgroup_files.hpp"
#include "tools/agora-shim/user_files.hpp"

#include <sys/ioctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <termios.h>

namespace agora::shim {

namespace {

using output_mode = output_spec::mode;

/// The root of the process that `pidfd` stands for.
unique_fd open_root_of(int pidfd) {
  auto info = read_small_file("/proc/self/fdinfo/" + std::to_string(pidfd));
  auto pid = info.substr(info.find("Pid:\t") + 5);
  pid.resize(pid.find('\n'));
  return unique_fd{
    open(("/proc/" + pid + "/root").c_str(), O_PATH | O_CLOEXEC)};
}

/// A blocking descriptor, without a wait for a peer that may have died.
unique_fd open_fifo(const std::string& path, int mode) {
  unique_fd fifo{open(path.c_str(), mode | O_NONBLOCK | O_CLOEXEC)};
  if (fifo)
    fcntl(fifo.get(), F_SETFL, 0);
  return fifo;
}

} // namespace

task_streams::~task_streams() {
  if (input_)
    unlink(plan_.isolation.input.c_str());
}

bool task_streams::open(start_failure& failure) {
  const auto& spec = plan_.isolation;
  if (spec.output.how == output_mode::direct)
    return true;
  if (auto reads = spec.output.how == output_mode::from_fifo;
      reads || spec.output.how == output_mode::to_fifo) {
    const auto& path = spec.output.path;
    task_ends[0] = open_fifo(reads ? path + "/data" : "/dev/null", O_RDONLY);
    task_ends[1] = open_fifo(path + (reads ? "/log" : "/data"), O_WRONLY);
    task_ends[2] = open_fifo(path + "/log", O_WRONLY);
    return (task_ends[0] && task_ends[1] && task_ends[2])
           || failure.set(start_step::open_streams);
  }
  if (!open_destinations(failure))
    return false;
  if (spec.output.how == output_mode::one_file)
    return true;
  // Open for writing too, it never reaches its end between two clients.
  if (!spec.input.empty() && mkfifo(spec.input.c_str(), 0600) == 0)
    input_.reset(::open(spec.input.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  return ((spec.input.empty() || input_)
          && (spec.terminal ? open_terminal() : open_pipes()))
         || failure.set(start_step::open_streams);
}

bool task_streams::open_destinations(start_failure& failure) {
  const auto& wanted = plan_.isolation.output;
  if (wanted.how == output_mode::session) {
    session_.reset(
      ::open(wanted.path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
    return session_ || failure.set(start_step::open_streams);
  }
  {
    const user_rights rights{plan_};
    directory_.reset(
      ::open(plan_.spec.sandbox, O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (wanted.how == output_mode::one_file) {
      // If this fails, the output goes to /dev/null.
      task_ends[1] = open_within(
        directory_.get(), wanted.path,
        O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_NONBLOCK | O_NOCTTY, 0644);
      if (!task_ends[1])
        task_ends[1].reset(::open("/dev/null", O_WRONLY | O_CLOEXEC));
      task_ends[2].reset(fcntl(task_ends[1].get(), F_DUPFD_CLOEXEC, 0));
      return true;
    }
    if (directory_ && !wanted.path.empty())
      directory_ = make_within(directory_.get(), wanted.path)
                     ? open_within(directory_.get(), wanted.path, O_PATH)
                     : unique_fd{};
  }
  if (!directory_)
    return failure.set(start_step::enter_sandbox);
  if (!outputs_[0]
         .file.emplace(plan_, directory_.get(), "stdout", latest_us_)
         .open())
    return failure.set(start_step::open_stdout);
  return outputs_[1]
           .file.emplace(plan_, directory_.get(), "stderr", latest_us_)
           .open()
         || failure.set(start_step::open_stderr);
}

bool task_streams::give_to_user(const unique_fd& end) const {
  const auto& user = *plan_.user.header;
  return user.switch_user == 0 || user.uid == 0
         || fchown(end.get(), user.uid, static_cast<gid_t>(-1)) == 0;
}

bool task_streams::open_pipes() {
  for (size_t stream = input_ ? 0 : 1; stream < task_ends.size(); ++stream) {
    std::array<int, 2> ends{};
    if (pipe2(ends.data(), O_CLOEXEC) != 0)
      return false;
    auto& ours = stream == 0 ? task_input_ : outputs_.at(stream - 1).source;
    ours.reset(ends.at(stream == 0 ? 1 : 0));
    task_ends.at(stream).reset(ends.at(stream == 0 ? 0 : 1));
    if (fcntl(ours.get(), F_SETFL, O_NONBLOCK) != 0 || !give_to_user(ours))
      return false;
    // An entrypoint may drop root before its server opens /dev/stdout. A pipe
    // has no path but those in /proc/PID/fd, which other users cannot enter.
    if (!plan_.isolation.overlay.empty() && fchmod(ours.get(), 0666) != 0)
      return false;
  }
  // Each full pipe costs a copy two context switches.
  if (plan_.serves_files())
    for (auto pipe : {input_.get(), task_input_.get(), session_.get()})
      fcntl(pipe, F_SETPIPE_SZ, 1 << 20);
  return true;
}

bool task_streams::open_terminal() {
  const auto& spec = plan_.isolation;
  constexpr int how = O_RDWR | O_NOCTTY | O_CLOEXEC;
  // A container with terminals of its own must be able to name this one.
  auto& master = outputs_[0].source;
  if (!spec.overlay.empty()
      || std::ranges::any_of(spec.mounts, [](const auto& one) {
           return one.what == mount_spec::kind::file_system
                  && one.source == "devpts";
         }))
    master = open_within(open_root_of(plan_.init.get()).get(), "dev/pts/ptmx",
                         how | O_NONBLOCK);
  if (!master)
    master.reset(::open("/dev/ptmx", how | O_NONBLOCK));
  int locked = 0;
  winsize size{static_cast<uint16_t>(spec.rows),
               static_cast<uint16_t>(spec.columns), 0, 0};
  if (!master || ioctl(master.get(), TIOCSPTLCK, &locked) != 0
      || ioctl(master.get(), TIOCSWINSZ, &size) != 0)
    return false;
  task_input_.reset(fcntl(master.get(), F_DUPFD_CLOEXEC, 0));
  for (auto& end : task_ends)
    end.reset(ioctl(master.get(), TIOCGPTPEER, how));
  return task_ends[2] && give_to_user(task_ends[0]);
}

bool task_streams::has_room(output& stream) {
  return session_ ? unsent_.empty() : !waits_ || !stream.file->is_full();
}

bool task_streams::add_interests(std::vector<pollfd>& interests) {
  auto awaits_reader = false;
  for (auto& stream : outputs_) {
    if (stream.source && has_room(stream))
      interests.push_back({stream.source.get(), POLLIN, 0});
    else if (stream.source && !session_)
      awaits_reader = true;
  }
  if (session_)
    interests.push_back(
      {session_.get(), static_cast<short>(unsent_.empty() ? 0 : POLLOUT), 0});
  if (input_)
    interests.push_back(unread_.empty()
                          ? pollfd{input_.get(), POLLIN, 0}
                          : pollfd{task_input_.get(), POLLOUT, 0});
  return awaits_reader;
}

bool task_streams::notice_abandonment() {
  pollfd reader{session_.get(), 0, 0};
  if (!session_ || poll(&reader, 1, 0) <= 0)
    return false;
  session_.reset();
  outputs_[0].source.reset();
  outputs_[1].source.reset();
  return true;
}

record_text task_streams::describe_sizes() const {
  record_text line;
  line.add("output");
  for (const auto& stream : outputs_) {
    auto bytes = stream.file ? stream.file->stream_bytes() : std::nullopt;
    if (!bytes)
      return {};
    line.add(" ").add(*bytes);
  }
  return line.add("\n");
}

bool task_streams::copy_output(output& stream) {
  static std::array<char, size_t{64} << 10> bytes;
  if (!stream.source || !has_room(stream))
    return false;
  auto size = read(stream.source.get(), bytes.data(),
                   session_ ? frame_data_limit : bytes.size());
  if (size <= 0) {
    // A terminal's end is EIO.
    if (size == 0 || errno != EAGAIN)
      stream.source.reset();
    return false;
  }
  const std::string_view data{bytes.data(), static_cast<size_t>(size)};
  const auto& wanted = plan_.isolation.output;
  if (session_)
    unsent_ = make_frame(stream.kind, data);
  // Output that may be dropped is, on a full disk. Other output must not be
  // lost unnoticed: the task's next write fails.
  else if (!stream.file->append(data)
           && (wanted.how == output_mode::wait_for_reader
               || wanted.file_bytes == 0))
    stream.source.reset();
  return true;
}

/// Many at once, since system calls for each would slow a large copy down.
void task_streams::take_frames() {
  static std::array<char, size_t{256} << 10> bytes;
  auto size = read(input_.get(), bytes.data(), bytes.size());
  frames_.append(bytes.data(), std::max<ssize_t>(size, 0));
  std::string_view rest = frames_;
  for (frame_header header; rest.size() >= sizeof(header);) {
    std::memcpy(&header, rest.data(), sizeof(header));
    auto data = rest.substr(sizeof(header), header.bytes);
    if (data.size() < header.bytes)
      break;
    rest.remove_prefix(sizeof(header) + data.size());
    if (header.kind == frame_kind::window && data.size() == sizeof(winsize))
      ioctl(task_input_.get(), TIOCSWINSZ, data.data());
    if (header.kind != frame_kind::input || has_input_ended_)
      continue;
    unread_ += data;
    if (data.empty() && plan_.isolation.terminal)
      unread_ += CEOF;
    else if (data.empty())
      has_input_ended_ = true;
  }
  frames_.erase(0, frames_.size() - rest.size());
}

void task_streams::copy_input() {
  if (unread_.empty() && input_)
    take_frames();
  if (unread_.empty())
    return;
  auto written = write(task_input_.get(), unread_.data(), unread_.size());
  if (written >= 0)
    unread_.erase(0, static_cast<size_t>(written));
  else if (errno != EAGAIN || (plan_.isolation.terminal && !outputs_[0].source))
    unread_.clear();
}

bool task_streams::copy() {
  copy_input();
  if (has_input_ended_ && unread_.empty())
    task_input_.reset();
  auto copied = false;
  for (auto& stream : outputs_) {
    copied = copy_output(stream) || copied;
    if (has_unsent_output()
        && write(session_.get(), unsent_.data(), unsent_.size()) > 0) {
      unsent_.clear();
      copied = true;
    }
  }
  return copied;
}

} // namespace agora::shim
