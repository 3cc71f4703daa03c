// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/backup_command.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "storage/log/backup_file.hpp"
#include "storage/log/backup_parts.hpp"
#include "storage/log/record_checksum.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/log_masters.hpp"

#include "agora/inspection/log.pb.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

constexpr double mebibyte = 1'048'576.0;

/// Between two tries for a part whose answer was lost.
constexpr std::chrono::milliseconds retry_interval{200};

/// On a terminal, one line that is written over; nothing elsewhere.
class progress {
public:
  progress() : shown_(isatty(STDERR_FILENO) == 1) {
    // nop
  }

  progress(const progress&) = delete;
  progress& operator=(const progress&) = delete;

  ~progress() {
    if (shown_ && any_)
      std::fputs("\r\x1b[K", stderr);
  }

  void show(const backup_counts& counts) {
    if (!shown_)
      return;
    any_ = true;
    std::fprintf(stderr, "\r%llu records, %.1f MiB",
                 static_cast<unsigned long long>(counts.records),
                 static_cast<double>(counts.bytes) / mebibyte);
    std::fflush(stderr);
  }

private:
  bool shown_;
  bool any_ = false;
};

/// The master that leads, once it has proved that it does: what it has applied
/// by then holds everything that anybody was told to be done.
result<node_address> proven_leader(const tool_settings& settings) {
  cluster_client cluster{settings.masters, settings.timeout};
  session::ToolRequest request;
  request.mutable_get_status();
  if (auto answer = cluster.ask(std::move(request)); !answer)
    return std::move(answer.error());
  if (relay::inner_url().empty())
    return parse_address(cluster.answered_by());
  // The next connection to the server's address may lead to another master.
  session::ToolRequest members;
  members.mutable_get_masters();
  auto list = cluster.ask(std::move(members));
  if (!list)
    return std::move(list.error());
  for (const auto& one : list->masters().masters())
    if (one.number() == list->masters().leader())
      return parse_address(one.address());
  return fail(errc::unreachable, "the leader has just changed; try again");
}

result<node_address> master_with(const tool_settings& settings,
                                 uint32_t number) {
  auto masters = find_masters(settings);
  if (!masters)
    return std::move(masters.error());
  for (auto& one : *masters)
    if (one.number == number)
      return one.address;
  return fail(errc::not_found, "there is no master " + std::to_string(number)
                                 + "; see agora masters");
}

/// Asks one master for part after part. A master keeps what is being read when
/// the connection is lost, and gives the part again.
class backup_source {
public:
  backup_source(const tool_settings& settings, node_address master)
    : settings_(settings), master_(std::move(master)) {
    // nop
  }

  result<session::BackupPart> next() {
    session::ToolRequest request;
    auto& asked = *request.mutable_read_backup();
    asked.set_backup(backup_);
    asked.set_number(number_ + 1);
    auto end = std::chrono::steady_clock::now() + settings_.timeout;
    for (;;) {
      if (!client_)
        client_ = std::make_unique<cluster_client>(
          std::vector<node_address>{master_}, settings_.timeout);
      auto answer = client_->ask(request);
      if (answer)
        return take(std::move(*answer->mutable_backup_part()));
      auto code = code_of(answer.error());
      auto passes = code == errc::unreachable || code == errc::timeout;
      if (!passes || std::chrono::steady_clock::now() >= end)
        return std::move(answer.error());
      client_.reset();
      std::this_thread::sleep_for(retry_interval);
    }
  }

private:
  result<session::BackupPart> take(session::BackupPart part) {
    record_checksum sum;
    for (auto& record : part.records())
      sum.add(record.key(), record.value());
    auto is_it = backup_ == 0 ? part.backup() != 0 : part.backup() == backup_;
    if (!is_it || part.number() != number_ + 1
        || sum.value() != part.checksum())
      return fail(errc::malformed_message,
                  "part " + std::to_string(number_ + 1)
                    + " of the backup has come damaged from "
                    + to_string(master_));
    backup_ = part.backup();
    number_ = part.number();
    return part;
  }

  const tool_settings& settings_;
  node_address master_;
  std::unique_ptr<cluster_client> client_;
  uint64_t backup_ = 0;
  uint64_t number_ = 0;
};

/// @returns what the backup is of; `file` is finished.
result<backup_header> write_backup(backup_source& from, whole_file& file,
                                   backup_writer& writer) {
  progress shown;
  backup_header header;
  for (auto first = true;; first = false) {
    auto part = from.next();
    if (!part)
      return std::move(part.error());
    if (first) {
      header = header_of(*part);
      if (auto bad = writer.begin(header))
        return bad;
    }
    for (auto& record : part->records())
      if (auto bad = writer.add(record.key(), record.value()))
        return bad;
    shown.show(writer.counts());
    if (part->complete())
      break;
  }
  if (auto bad = writer.end())
    return bad;
  if (auto bad = file.finish())
    return bad;
  return header;
}

/// A master that does not lead may have entries whose decision it has not heard
/// of. They are no part of its state.
void warn_of_the_rest(const tool_settings& settings,
                      const node_address& master) {
  cluster_client client{{master}, settings.timeout};
  session::ToolRequest request;
  request.mutable_get_log_status();
  auto answer = client.ask(std::move(request));
  if (!answer)
    return;
  auto& log = answer->log_status();
  if (log.last_index() > log.commit_index())
    std::fprintf(
      stderr,
      "agora: %llu entries behind entry %llu are in that master's "
      "log and not in the backup: it does not know whether they were "
      "decided\n",
      static_cast<unsigned long long>(log.last_index() - log.commit_index()),
      static_cast<unsigned long long>(log.commit_index()));
}

tool_exit say(const tool_settings& settings,
              const inspection::BackupReport& done) {
  if (settings.json())
    return print_json(done);
  return print_text(
    printable(done.path()) + ": " + std::to_string(done.records())
    + " records, " + std::to_string(done.bytes()) + " bytes; cluster "
    + done.cluster_id() + " at entry " + std::to_string(done.index())
    + ", term " + std::to_string(done.term()) + ", generation "
    + std::to_string(done.generation()) + ", as master at " + done.master()
    + " has it\n");
}

} // namespace

tool_exit back_up(const tool_settings& settings, const backup_query& what) {
  // Before anybody is asked: a name that is taken is the commonest mistake.
  auto file = whole_file::begin(what.file, what.force);
  if (!file)
    return report(file.error());
  auto master = what.from == 0 ? proven_leader(settings)
                               : master_with(settings, what.from);
  if (!master)
    return report(master.error());
  backup_source source{settings, *master};
  backup_writer writer{[&](auto bytes) {
    return file->write(bytes);
  }};
  auto header = write_backup(source, *file, writer);
  if (!header)
    return report(header.error());
  if (what.from != 0)
    warn_of_the_rest(settings, *master);
  inspection::BackupReport done;
  done.set_path(what.file);
  done.set_master(to_string(*master));
  done.set_cluster_id(header->cluster_id);
  done.set_index(header->last.index);
  done.set_term(header->last.term);
  done.set_generation(header->newest.generation);
  done.set_records(writer.counts().records);
  done.set_bytes(file->size());
  return say(settings, done);
}

} // namespace agora
