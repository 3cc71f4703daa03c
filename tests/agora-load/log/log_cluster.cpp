// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/log_cluster.hpp"

#include "tests/agora-load/cluster/own_masters.hpp"
#include "tools/agora/client/cluster_client.hpp"

#include <sys/signalfd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <poll.h>
#include <unistd.h>
#include <utility>

namespace agora::load {

namespace {

using clock = std::chrono::steady_clock;

/// Between two looks at what has changed.
constexpr std::chrono::milliseconds look_interval{10};

/// Between two questions to the member that leads.
constexpr std::chrono::milliseconds question_interval{100};

/// For a change of the members, which the log gives up sooner.
constexpr std::chrono::milliseconds answer_patience{15'000};

/// A member that lacks less has caught up: what is under way is not there yet.
constexpr uint64_t caught_up_within = 2'000;

uint32_t connections_of(const log_load_settings& settings) {
  if (settings.connections != 0)
    return settings.connections;
  return std::min(settings.outstanding, log_connections_by_default);
}

result<std::filesystem::path>
make_directory(const std::filesystem::path& below) {
  auto parent = below.empty() ? std::filesystem::temp_directory_path() : below;
  auto pattern = (parent / "agora-load-XXXXXX").string();
  if (::mkdtemp(pattern.data()) == nullptr)
    return fail(errc::io_failed, "cannot make a directory like " + pattern
                                   + ": " + std::strerror(errno));
  return std::filesystem::path{pattern};
}

} // namespace

log_cluster::log_cluster(const log_load_settings& settings)
  : settings_(settings), connections_(connections_of(settings)) {
  // nop
}

log_cluster::~log_cluster() {
  questions_.reset();
  clients_.reset();
  members_.clear();
  std::error_code ignored;
  if (!directory_.empty())
    std::filesystem::remove_all(directory_, ignored);
}

result<std::unique_ptr<log_cluster>>
log_cluster::start(const log_load_settings& settings, bool keys_in_turn) {
  std::unique_ptr<log_cluster> made{new log_cluster{settings}};
  if (auto err = made->begin(keys_in_turn))
    return err;
  return made;
}

status log_cluster::begin(bool keys_in_turn) {
  sigset_t ending;
  sigemptyset(&ending);
  sigaddset(&ending, SIGINT);
  sigaddset(&ending, SIGTERM);
  signals_.reset(::signalfd(-1, &ending, SFD_CLOEXEC));
  auto directory = make_directory(settings_.directory);
  if (!directory)
    return directory.error();
  directory_ = std::move(*directory);
  auto reserved = reserve_addresses(settings_.members);
  if (!reserved)
    return reserved.error();
  reserved_ = std::move(*reserved);
  members_.resize(addresses().size());
  for (size_t i = 0; i < members_.size(); ++i)
    if (auto err = start_member(i))
      return err;
  client_settings what{settings_.size, settings_.keys};
  if (keys_in_turn)
    what.in_turn = std::make_shared<std::atomic<uint64_t>>(0);
  clients_ = std::make_unique<log_clients>(addresses(), connections_, what);
  questions_ = std::make_unique<cluster_client>(addresses(), answer_patience);
  auto led = wait([&]() -> std::optional<std::string> {
    if (leading_member())
      return std::nullopt;
    return "the members choose who leads";
  });
  founded_ = true;
  return led;
}

std::string log_cluster::name_of(size_t which) const {
  return "member-" + std::to_string(which + 1);
}

status log_cluster::start_member(size_t which) {
  std::vector<numbered_address> peers;
  for (uint32_t i = 0; i < addresses().size(); ++i)
    peers.push_back({i + 1, addresses()[i]});
  std::vector<std::string> arguments{
    "log-member",
    "--id",
    std::to_string(which + 1),
    "--peers",
    setting_codec<std::vector<numbered_address>>::render(peers),
    "--listen",
    to_string(addresses()[which]),
    "--data",
    (directory_ / name_of(which)).string(),
    "--retained-entries",
    std::to_string(settings_.retained_entries),
    "--retained-bytes",
    render_byte_size(settings_.retained_bytes),
    "--end-with-parent",
    std::to_string(getpid())};
  if (which == 0 && !founded_)
    arguments.emplace_back("--bootstrap");
  auto started
    = child_program::start(name_of(which), "/proc/self/exe", arguments,
                           (directory_ / (name_of(which) + ".log")).string());
  if (!started)
    return std::move(started.error());
  members_[which] = std::move(*started);
  return {};
}

void log_cluster::kill_member(size_t which) {
  members_[which].reset();
}

status log_cluster::wipe_member(size_t which) {
  std::error_code code;
  std::filesystem::remove_all(directory_ / name_of(which), code);
  if (code)
    return fail(errc::io_failed, "cannot remove the data of " + name_of(which)
                                   + ": " + code.message());
  return {};
}

result<size_t> log_cluster::leading_member() const {
  auto leader = clients_->totals().leader();
  for (size_t i = 0; i < addresses().size(); ++i)
    if (to_string(addresses()[i]) == leader)
      return i;
  return fail(errc::not_leader, "no member leads");
}

result<process_usage> log_cluster::usage(size_t which) const {
  return read_usage(members_[which]->pid());
}

result<session::MasterList> log_cluster::ask_members() {
  session::ToolRequest request;
  request.mutable_get_masters();
  auto answer = questions_->ask(std::move(request));
  if (!answer)
    return answer.error();
  return answer->masters();
}

status log_cluster::change(const session::ChangeMasters& what) {
  session::ToolRequest request;
  *request.mutable_change_masters() = what;
  auto answer = questions_->ask(std::move(request));
  return answer ? status{} : answer.error();
}

status log_cluster::remove_from_log(size_t which) {
  session::ChangeMasters what;
  what.mutable_remove()->set_number(static_cast<uint32_t>(which + 1));
  return change(what);
}

status log_cluster::add_to_log(size_t which) {
  session::ChangeMasters what;
  what.mutable_add()->set_number(static_cast<uint32_t>(which + 1));
  what.mutable_add()->set_address(to_string(addresses()[which]));
  return change(what);
}

status log_cluster::await_member(size_t which) {
  auto asked_at = clock::time_point{};
  std::string missing = name_of(which) + " catches up";
  return wait([&]() -> std::optional<std::string> {
    if (clock::now() - asked_at < question_interval)
      return missing;
    asked_at = clock::now();
    auto list = ask_members();
    if (!list)
      return missing;
    for (auto& member : list->masters()) {
      if (member.number() != which + 1)
        continue;
      if (!member.learner()
          && member.match_index() + caught_up_within >= list->last_index())
        return std::nullopt;
      missing = name_of(which) + " has " + std::to_string(member.match_index())
                + (member.learner() ? ", and does not vote yet" : "");
    }
    return missing;
  });
}

status
log_cluster::wait(const std::function<std::optional<std::string>()>& missing) {
  auto changed_at = clock::now();
  std::string last;
  for (;;) {
    auto what = missing();
    if (!what)
      return {};
    if (*what != last) {
      last = *what;
      changed_at = clock::now();
      progress_.show(last);
    }
    if (clock::now() - changed_at >= settings_.patience)
      return fail(errc::timeout, "gave up after "
                                   + std::to_string(settings_.patience.count())
                                   + " s without progress: " + last);
    if (auto err = look(look_interval))
      return err;
  }
}

status log_cluster::run_for(std::chrono::milliseconds time) {
  auto end = clock::now() + time;
  for (;;) {
    // Not less than was asked for.
    auto rest
      = std::chrono::ceil<std::chrono::milliseconds>(end - clock::now());
    if (rest.count() <= 0)
      return {};
    constexpr std::chrono::milliseconds longest{200};
    if (auto err = look(std::min(rest, longest)))
      return err;
    auto now = clients_->totals().read(clock::now());
    progress_.show(std::to_string(now.entries) + " entries in "
                   + std::to_string(static_cast<int>(now.seconds)) + " s");
  }
}

status log_cluster::look(std::chrono::milliseconds longest) {
  pollfd watched{signals_.get(), POLLIN, 0};
  ::poll(&watched, 1, static_cast<int>(longest.count()));
  if (watched.revents != 0)
    return fail(errc::shutting_down, "interrupted");
  for (auto& member : members_)
    if (member)
      if (auto how = member->end())
        return fail(errc::launch_failed, *how);
  return {};
}

} // namespace agora::load
