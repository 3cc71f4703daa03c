// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/restic.hpp"

#include "runtime/backup/repository_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <iostream>
#include <random>
#include <thread>

namespace agora {

namespace {

using std::chrono::steady_clock;

/// No backup expires by default, and neither a restore nor a lower `keep` works
/// without the listing. So the app's `backup.mem` should be the nearer limit.
constexpr size_t listing_bytes = size_t{1} << 30;
constexpr std::chrono::minutes listing_timeout{5};
constexpr int opening_tries = 4;
/// Restic renews its lock every 5 minutes, and it is stale after 30.
constexpr std::chrono::minutes longest_freeze{20};
/// For another machine to finish the creation of the repository. To a run that
/// comes late, that looks like a wrong password, which must be reported soon.
constexpr std::chrono::seconds creation_wait{300};
/// An `init` that takes longer is killed.
constexpr std::chrono::seconds init_timeout{45};
constexpr std::chrono::seconds password_wait = 2 * init_timeout;
constexpr auto lost_config
  = "the repository is damaged: it is not empty, but has lost its config file";

/// Jobs with one schedule would otherwise collide again and again.
void pause_randomly() {
  std::this_thread::sleep_for(
    std::chrono::milliseconds{std::random_device{}() % 4000});
}

/// The id that an operator must give a directory to. In a user namespace, it is
/// not the one that this process sees.
uint64_t host_user() {
  auto map = split_words(read_small_file("/proc/self/uid_map"), " \n");
  return ::getuid()
         + (map.size() > 1 ? std::strtoull(map[1].c_str(), nullptr, 10) : 0);
}

std::string known_hosts(const std::string& keys) {
  std::string lines;
  for (const auto& line : split_words(keys, "\r\n"))
    if (auto words = split_words(line); !line.starts_with('#'))
      for (size_t i = 1; i < words.size(); ++i)
        if (words[i].starts_with("AAAA"))
          lines += "* " + words[i - 1] + " " + words[i] + "\n";
  return lines;
}

/// A server with years of backups answers, but needs longer than the timeout.
/// Restic's cache keeps what it has loaded, so each try gets further.
result<std::string> read_listing(restic& program,
                                 std::vector<std::string> arguments,
                                 const std::filesystem::path& scratch) {
  const restic_call call{.arguments = std::move(arguments),
                         .output = scratch / "listing",
                         .timeout = listing_timeout};
  for (uint64_t cached = 0;;) {
    auto err = program.run(call);
    if (!err)
      return read_text_file(call.output, listing_bytes);
    auto before = std::exchange(cached, disk_usage(scratch / ".cache"));
    if (code_of(err) != errc::timeout || cached <= before)
      return err;
  }
}

} // namespace

std::string own_variable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs now.
  const auto* value = std::getenv(name);
  return value != nullptr ? value : "";
}

restic::restic(volume::Repository repository, std::filesystem::path scratch)
  : repository_(std::move(repository)), scratch_(std::move(scratch)) {
  const auto& url = repository_.url();
  if (url.starts_with('/'))
    options_.emplace_back("--no-cache");
  if (!repository_.ca_certificate().empty())
    options_.push_back("--cacert=" + memory_file(repository_.ca_certificate()));
  ssh_log_ = memory_file("");
  // With these options, ssh uses no key and no setting of the agent's machine.
  if (auto to = parse_sftp_url(url); to && url.starts_with("sftp:"))
    options_.push_back(
      "--option=sftp.command=ssh -F none -oBatchMode=yes -oIdentitiesOnly=yes "
      "-oStrictHostKeyChecking=yes -oGlobalKnownHostsFile=/dev/null "
      "-oConnectTimeout=30 -oServerAliveInterval=30 -oUserKnownHostsFile="
      + memory_file(known_hosts(repository_.host_key())) + " -i "
      + memory_file(repository_.ssh_key() + "\n") + " -p " + to->port + " -l "
      + to->user + " -E " + ssh_log_ + " -s -- " + to->host + " sftp");
}

std::string restic::memory_file(const std::string& text) {
  auto file = files_.emplace_back(::memfd_create("key", MFD_CLOEXEC)).get();
  ::fchmod(file, 0600);
  auto path
    = "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(file);
  write_small_file(path, text);
  return path;
}

bool restic::is_missing() const {
  return (said("unable to open config file") || said("Stat(<config"))
         && (said("does not exist") || said("no such file"))
         && !said("our records");
}

/// Before 0.17, restic has one exit status for all of these.
std::string restic::cause() const {
  if (is_missing())
    return "the repository does not exist; its first backup creates it";
  for (const auto& [text, signs] :
       {std::pair{"wrong password for the repository", "wrong password"},
        {"the repository is locked", "is already locked"},
        {"a disk is full", "no space left|quota exceeded|storage full"},
        {"the server's host key is wrong", "host key verification failed"},
        {"access was denied", "permission denied|access denied|access key|"
                              "request signature|read-only file system"},
        {"the repository is unreachable", "dial tcp|ssh: |x509|sftp session"},
        {"the repository is damaged; run `restic check`",
         "ciphertext|nonce is|damaged|invalid data|not found "
         "in|missing|load(<"}})
    for (const auto& sign : split_words(signs, "|"))
      if (ascii_lower(log).find(sign) != std::string::npos)
        return text;
  return "restic failed";
}

status restic::run_once(const restic_call& call) {
  // If restic outlived this process, it would store a cut dump as a whole one.
  host_program program{
    {"/bin/sh", "-c",
     R"(exec setpriv --pdeathsig KILL restic "$@" <"$IN" >"$OUT")", "sh"},
    {"IN=" + call.input, "OUT=" + call.output, "TZ=UTC",
     "HOME=" + scratch_.string(), "TMPDIR=" + scratch_.string(),
     "GOMEMLIMIT=" + own_variable("GOMEMLIMIT"),
     "GOMAXPROCS=" + own_variable("GOMAXPROCS"),
     "RESTIC_REPOSITORY=" + repository_.url(),
     "RESTIC_PASSWORD=" + repository_.password(),
     "AWS_ACCESS_KEY_ID=" + repository_.access_key(),
     "AWS_SECRET_ACCESS_KEY=" + repository_.secret_key(),
     "AWS_DEFAULT_REGION=" + repository_.region()}};
  for (const auto& words : {call.arguments, options_})
    program.arguments.insert(program.arguments.end(), words.begin(),
                             words.end());
  program.deadline = steady_clock::now() + call.timeout;
  std::string log_file;
  program.on_started = [&](pid_t pid) {
    log_file = "/proc/" + std::to_string(pid) + "/fd/2";
  };
  auto checked = std::chrono::system_clock::now();
  program.check = [&] {
    // Restic 0.14 goes on when others have taken its lock for stale. They may
    // then prune the data that its snapshot counts on.
    if (auto now = std::chrono::system_clock::now();
        now - std::exchange(checked, now) > longest_freeze)
      return fail(
        errc::timeout,
        "restic was paused for so long that it may have lost its lock");
    // Newer restics retry even a missing bucket or a removed key for 15
    // minutes.
    if (auto text = read_small_file(log_file);
        (text.starts_with("Stat(<config") || text.starts_with("Load(<key"))
        && text.find("successful") == std::string::npos
        && std::ranges::count(text, '\n') >= opening_tries) {
      log = text;
      return fail(errc::timeout, text);
    }
    return call.check ? call.check() : status{};
  };
  output = log = "";
  program.on_ended = [this](const std::string& out, const std::string& err) {
    output = out;
    log = err;
    if (said("sftp session"))
      log.insert(0, read_small_file(ssh_log_));
  };
  auto ran = run_host_program(program);
  std::cerr << log;
  if (ran)
    return {};
  if (steady_clock::now() > program.deadline)
    return fail(errc::timeout,
                "the repository is unreachable: it does not answer");
  constexpr size_t quote_bytes = 400;
  auto quote = join_words(split_words(log.substr(0, quote_bytes), " \t\r\n"));
  return log.empty() ? ran.error()
                     : fail(errc::io_failed, cause() + ": " + quote);
}

status restic::run(const restic_call& call) {
  auto deadline = steady_clock::now() + call.lock_wait;
  for (int tries = 0;; ++tries) {
    auto err = run_once(call);
    if (!err || !is_locked() || (tries > 0 && steady_clock::now() >= deadline))
      return err;
    // Each try costs a second of cpu, so they get rarer.
    for (int pauses = std::min(tries, 10); pauses > 0; --pauses)
      pause_randomly();
    // This removes the locks of dead processes, and all that are stale.
    static_cast<void>(run_once({{"unlock"}}));
  }
}

result<tagged_backups> restic::list() {
  auto text
    = read_listing(*this, {"snapshots", "--json", "--no-lock"}, scratch_);
  if (!text)
    return text.error();
  // Restic only warns of a snapshot that it cannot load, and may miss one that
  // is saved while it lists.
  if (log.empty())
    stray_seals = find_stray_seals(*text, std::chrono::system_clock::now()
                                            - std::chrono::days{1});
  return read_snapshots(*text, unsealed);
}

std::string restic::saved_snapshot() const {
  auto words = split_words(output, " \n");
  return words.size() >= 2 && words.back() == "saved" ? words[words.size() - 2]
                                                      : "";
}

status restic::measure_dumps(tagged_backups& all) {
  if (std::ranges::all_of(all, [](const auto& one) {
        return one.summary.has_bytes();
      }))
    return {};
  auto text = read_listing(
    *this,
    {"find", "--json", "--no-lock", "--tag=agora=1,form=command", "/dump"},
    scratch_);
  return text ? read_dump_sizes(*text, all) : text.error();
}

// Two `restic init` at once both succeed, and leave a key that does not fit the
// config file. No password opens that repository reliably.

status restic::create_directory() {
  const std::filesystem::path path = repository_.url();
  std::error_code code;
  // A typo or a missing mount must not put backups on the agent's own disk.
  if (!std::filesystem::exists(path, code) && !code)
    return fail(errc::not_found, "the directory " + path.string()
                                   + " does not exist on this agent: mount or "
                                     "create it");
  auto user = host_user();
  const unique_fd lock{
    ::open((path / "init.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0)
    return fail(
      errc::io_failed,
      "user " + std::to_string(user) + " cannot create the repository "
        + path.string() + ": "
        + std::generic_category().message(code ? code.value() : errno));
  if (std::filesystem::exists(path / "config", code))
    return {};
  if (!std::filesystem::is_empty(path / "index", code) && !code)
    return fail(errc::io_failed, lost_config);
  return run({{"init"}});
}

/// Servers offer no lock. So each rival initializes with a password of its own,
/// and only the one whose config file has stayed can set the real password. An
/// instance always has the same one, so its next run finishes what this began.
status restic::create_remote(const std::string& creator) {
  auto settings = repository_;
  settings.set_password(settings.password() + creator);
  restic own{settings, scratch_};
  if (is_missing()) {
    pause_randomly();
    if (auto err = own.run({.arguments = {"init"}, .timeout = init_timeout}))
      return own.said("already") || own.said("Rename") ? status{} : err;
  }
  const restic_call list_index{{"list", "index", "--no-lock", "--quiet"}};
  if (own.run(list_index))
    return {};
  // A rival that has seen no config file may still replace this one, which
  // would make all backups until then unreadable. After this, each has been
  // killed.
  std::this_thread::sleep_for(init_timeout + std::chrono::seconds{1});
  if (own.run(list_index))
    return {};
  if (!own.output.empty())
    return fail(errc::io_failed, lost_config);
  auto err = own.run({{"key", "list", "--json"}});
  if (auto keys = parse_json(own.output))
    for (const auto& key : keys->items())
      if (!err && !key["current"].is_true())
        err = own.run({{"key", "remove", key["id"].text()}});
  return err ? err
             : own.run({{"key", "passwd", "--new-password-file",
                         memory_file(repository_.password())}});
}

result<tagged_backups> restic::open(const std::string& creator) {
  auto is_remote = !repository_.url().starts_with('/');
  auto all = list();
  // The creator has not written the config file or set the password yet, or has
  // just removed a key.
  auto may_be_new = [&] {
    return !all && is_remote
           && (said("wrong password") || said("Load(<key")
               || said("does not exist"));
  };
  if (all || creator.empty() || !(is_missing() || may_be_new()))
    return all;
  if (auto err = is_remote ? create_remote(creator) : create_directory())
    return err;
  auto deadline
    = steady_clock::now() + (is_missing() ? creation_wait : password_wait);
  for (all = list(); may_be_new() && steady_clock::now() < deadline;
       all = list())
    pause_randomly();
  return !all && is_missing() ? fail(errc::io_failed, lost_config) : all;
}

} // namespace agora
