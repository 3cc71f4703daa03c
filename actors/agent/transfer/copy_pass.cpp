// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/copy_pass.hpp"

#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/disk_access.hpp"
#include "actors/agent/sandbox/file_changes.hpp"
#include "actors/agent/sandbox/staged_volumes.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/posix_launcher.hpp"
#include "runtime/process/shim/descriptor_message.hpp"
#include "runtime/workers/await_jobs.hpp"

#include <atomic>
#include <csignal>
#include <fcntl.h>

namespace agora {

namespace {

/// Runs a shell command with a socket as descriptor 3, while `relay` has the
/// other end.
status run_rsync(const char* command, host_program what,
                 const raw_stream& stream,
                 const std::function<status(int)>& relay) {
  std::array<int, 4> made{-1, -1, -1, -1};
  auto is_made
    = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, made.data()) == 0
      && ::pipe2(&made[2], O_CLOEXEC) == 0;
  unique_fd ours{made[0]}, theirs{made[1]}, fuse{made[2]}, life{made[3]};
  if (!is_made)
    return path_failure("start", "rsync", errno);
  what.arguments = {"/bin/sh", "-c", command};
  what.deadline = std::chrono::steady_clock::time_point::max();
  what.descriptors = {theirs.get(), fuse.get()};
  what.on_started = [&](pid_t group) {
    // The kernel kills all of rsync's processes when `life` is closed, so none
    // outlives a killed agent and writes beside its successor.
    ::fcntl(fuse.get(), F_SETOWN, -group);
    ::fcntl(fuse.get(), F_SETSIG, SIGKILL);
    ::fcntl(fuse.get(), F_SETFL, O_ASYNC);
    theirs.reset();
  };
  std::atomic<bool> is_given_up = false;
  // An rsync that hangs before or after the relay must end with its move too.
  what.check = [&] {
    if (is_given_up)
      return fail(errc::shutting_down, "given up");
    return stream.watch ? stream.watch(0) : status{};
  };
  status ended;
  status relayed;
  await_jobs(
    "rsync", 1,
    [&](size_t) {
      if (auto output = run_host_program(what); !output)
        ended = output.error();
      theirs.reset();
    },
    [&] {
      relayed = relay(ours.get());
      is_given_up = static_cast<bool>(relayed);
    });
  return relayed ? relayed : ended;
}

status serve_files(raw_stream& stream, const std::filesystem::path& directory) {
  host_program what;
  // Without names and zones, the C library loads nothing from within the
  // chroot.
  what.environment = {"VOLUME=" + directory.string(), "TZ=UTC0"};
  what.input = "reverse lookup = no\nlog file = /dev/null\n"
               "[volume]\npath = %VOLUME%\nread only = yes\n"
               "numeric ids = yes\nmunge symlinks = no\nignore errors = yes\n";
  // The running app can replace a directory by a link after rsync has listed
  // it.
  what.input += ::geteuid() == 0 ? "use chroot = yes\nuid = 0\ngid = 0\n"
                                 : "use chroot = no\n";
  // rsync 3.5 reads its settings from a pipe, but not from a nameless file.
  return run_rsync(
    "cat | rsync --server --daemon --config=/dev/fd/5 . 5<&0 <&3 >&3", what,
    stream, [&](int socket) {
      return stream.relay(socket, socket);
    });
}

status pull_files(raw_stream& stream, const std::filesystem::path& staged) {
  auto shim = default_shim_program();
  if (!shim)
    return shim.error();
  host_program what;
  what.environment = {"VOLUME=" + staged.string(),
                      "RELAY=\"" + std::string{*shim} + "\" --pass-streams"};
  // With --sparse and --inplace, rsync 3.2.7 silently keeps the old bytes where
  // a file now ends in zeros. So versions before 3.5 rewrite changed files.
  return run_rsync(
    "set -- $(rsync --version); case $3 in 3.[5-9]*|[4-9]*) how=--inplace; "
    "esac; "
    "exec rsync --archive --hard-links --acls --xattrs --sparse --numeric-ids "
    "$how --delete-before --ignore-errors --modify-window=-1 "
    "--rsh=\"$RELAY\" localhost::volume/ \"$VOLUME/\"",
    what, stream, [&](int socket) {
      auto in = shim::descriptor_message::receive(socket);
      auto out = shim::descriptor_message::receive(socket);
      return out ? stream.relay(in.get(), out.get()) : status{};
    });
}

/// Whether rsync has only met files that shrank or vanished under it.
bool is_due_to_changes(const status& err) {
  auto says = [text = text_of(err)](const char* words) {
    return text.find(words) != std::string::npos;
  };
  return (says("(code 23)") || says("(code 24)")) && !says("not supported")
         && !says("Permission denied");
}

result<volume::CopyListing>
list_source(const volume::CopyRequest& request,
            const std::filesystem::path& directory) {
  if (auto err = check_disk_of(directory))
    return err;
  if (::access(directory.c_str(), F_OK) != 0 && errno == ENOENT) {
    volume::CopyListing none;
    none.set_is_unused(true);
    return none;
  }
  auto listing
    = list_tree(directory, request.keeps_owners(), !request.is_last());
  if (listing) {
    listing->set_is_closed(is_closed_for_good(directory.parent_path()));
    listing->set_data_id(data_id_of(directory));
  }
  // A write to a mapped page that is dirty sets no ctime. With this order, each
  // write is either read by this pass or changes a stamp of its listing.
  if (auto err = request.is_last() ? status{} : sync_file_system(directory))
    return err;
  return listing;
}

} // namespace

status serve_pass(raw_stream& stream, const volume::CopyRequest& request,
                  const std::filesystem::path& directory) {
  auto listing = list_source(request, directory);
  if (!listing) {
    volume::CopyListing refusal;
    refusal.set_failure(text_of(listing.error()));
    return stream.send_record(refusal.SerializeAsString());
  }
  auto err = stream.send_record(listing->SerializeAsString());
  return err || listing->is_unused() ? err : serve_files(stream, directory);
}

status pull_pass(raw_stream& stream, const volume::CopyRequest& request,
                 const std::filesystem::path& staged,
                 volume::CopyListing& known, transfer_job& job) {
  auto answer = stream.receive_record();
  if (!answer)
    return answer.error();
  volume::CopyListing listing;
  if (!listing.ParseFromString(*answer) || listing.has_failure())
    return fail(errc::io_failed, "on the source: " + listing.failure());
  if (listing.is_unused())
    return {};
  if (listing.is_closed())
    if (auto code = make_directories(closed_mark(staged), 0700))
      return path_failure("make", closed_mark(staged), code.value());
  auto unchanged = mark_changed_files(staged, known, listing);
  if (!unchanged)
    return unchanged.error();
  job.total_bytes += listing.bytes();
  job.copied_bytes += *unchanged;
  if (auto err = pull_files(stream, staged);
      err && (request.is_last() || !is_due_to_changes(err)))
    return err;
  known.Swap(&listing);
  if (!request.is_last())
    return {};
  // rsync has verified the content of each file that it has written.
  auto copy = list_tree(staged, request.keeps_owners());
  if (copy && copy->digest() != known.digest())
    return fail(errc::conflict, "the copy differs from the source");
  return copy ? status{} : copy.error();
}

} // namespace agora
