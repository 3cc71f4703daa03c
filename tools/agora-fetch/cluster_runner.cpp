// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/cluster_runner.hpp"

#include "runtime/backup/cluster_snapshots.hpp"
#include "runtime/backup/repository_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/volume_work.hpp"
#include "tools/agora-fetch/restic.hpp"

#include <sys/prctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <iostream>

namespace agora {

namespace {

/// These backups have a repository of their own within that of the volumes. So
/// they never lock, unlock or prune the one in which a long backup runs, leave
/// no file there that its user cannot read, and need not load its large index.
constexpr auto cluster_directory_name = "agora-cluster";

status provide_cluster_directory(const std::filesystem::path& path) {
  // A missing mount must not put backups on the master's own disk.
  if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST)
    return {};
  auto reason = std::generic_category().message(errno);
  return fail(errc::io_failed,
              "cannot create " + path.string() + ": " + reason
                + "; mount its parent on each server, and run `install -d -o "
                + std::to_string(::getuid()) + " " + path.string() + "`");
}

struct cluster_runner {
  restic program;
  std::string file;

  result<cluster_snapshots> list(const char* kind = state_snapshots) {
    constexpr size_t bytes_limit = size_t{64} << 20;
    auto listing = file + ".list";
    if (auto err
        = program.run({.arguments = {"snapshots", "--json", "--no-lock"},
                       .output = listing}))
      return err;
    auto text = read_text_file(listing, bytes_limit);
    return text ? read_cluster_snapshots(*text, kind) : text.error();
  }

  /// It takes no lock: the repository may be read-only, or the lost site may
  /// have left it locked.
  status dump(const std::string& id, const std::string& to) {
    return program.run(
      {.arguments = {"dump", "--no-lock", id, "/cluster.backup"},
       .output = to});
  }

  /// Restic reuses stored data unread, even if it is damaged or was pruned.
  status read_back(const std::string& id) {
    auto copy = file + ".copy";
    if (auto err = dump(id, copy))
      return err;
    using bytes = std::istreambuf_iterator<char>;
    std::ifstream sent{file};
    std::ifstream stored{copy};
    return std::equal(bytes{sent}, bytes{}, bytes{stored}, bytes{})
             ? status{}
             : fail(errc::io_failed,
                    "the stored backup differs from the original");
  }

  /// While another cluster uses the repository, this is left to the next run.
  status remove_expired(const std::string& lineage, size_t keep,
                        std::chrono::seconds age,
                        const char* kind = state_snapshots) {
    using namespace std::chrono;
    constexpr size_t ids_limit = 1000;
    auto all = list(kind);
    if (!all)
      return all.error();
    auto now = ceil<milliseconds>(system_clock::now().time_since_epoch());
    auto words = expired_snapshots(*all, lineage, keep, now - age);
    if (words.empty())
      return {};
    words.resize(std::min(words.size(), ids_limit));
    words.insert(words.begin(), "forget");
    // The state follows the images, and one pruning serves both.
    if (std::string_view{kind} == state_snapshots)
      words.emplace_back("--prune");
    auto err = program.run({words});
    return !err || program.is_locked()
             ? status{}
             : fail(errc::io_failed,
                    "cannot remove old backups: " + text_of(err));
  }

  status store(const std::string& lineage, const std::string& index,
               const std::string& host, size_t keep, std::chrono::seconds age) {
    constexpr std::chrono::minutes lock_wait{1};
    if (auto opened = program.open(lineage); !opened)
      return opened.error();
    auto err = program.run(
      {{"backup", "--stdin", "--stdin-filename=cluster.backup",
        "--host=" + host, "--tag=" + cluster_tags(lineage, index)},
       lock_wait,
       file});
    const auto id = program.saved_snapshot();
    if (id.empty()) {
      // A lower `keep` must be able to make room in a full repository.
      static_cast<void>(remove_expired(lineage, keep, age));
      return err ? err : fail(errc::io_failed, "restic has saved no snapshot");
    }
    if (auto bad = err ? err : read_back(id)) {
      static_cast<void>(program.run({{"forget", id}, lock_wait}));
      return bad;
    }
    std::cout << id;
    return remove_expired(lineage, keep, age);
  }

  status store_images(const std::string& lineage, const std::string& index,
                      const std::string& host, size_t keep,
                      std::chrono::seconds age,
                      const std::filesystem::path& directory) {
    constexpr std::chrono::minutes lock_wait{1};
    if (auto opened = program.open(lineage); !opened)
      return opened.error();
    // With a relative path, the snapshot has no directory above it.
    std::error_code ignored;
    std::filesystem::current_path(directory.parent_path(), ignored);
    auto err
      = program.run({{"backup", "--host=" + host, "--exclude=partial.*",
                      "--tag=" + cluster_tags(lineage, index, image_snapshots),
                      directory.filename()},
                     lock_wait});
    // Restic saves a snapshot even if it could not read everything, and a
    // restore would prefer it to the complete one that follows.
    if (auto id = program.saved_snapshot(); err && !id.empty())
      static_cast<void>(program.run({{"forget", id}, lock_wait}));
    return err ? err : remove_expired(lineage, keep, age, image_snapshots);
  }

  /// Takes the first snapshot that is not older than the backup's state, or
  /// else the last one of its lineage.
  status load_images(const std::string& choice, const std::string& target) {
    auto states = list();
    auto images = states ? list(image_snapshots) : states.error();
    if (!images)
      return images.error();
    std::string id;
    auto is_older = false;
    for (const auto& state : matching_snapshots(*states, choice))
      for (const auto& one : *images)
        if (one.lineage == state.lineage) {
          id = one.id;
          is_older = one.index < state.index;
          if (!is_older)
            break;
        }
    if (id.empty())
      return {};
    auto err
      = program.run({{"restore", "--no-lock", id, "--target=" + target}});
    return err || !is_older ? err
                            : fail(errc::not_found,
                                   "their last backup is older than the state");
  }

  status load(const std::string& choice) {
    auto all = list();
    if (!all)
      return all.error();
    if (all->empty())
      return fail(errc::not_found, "the repository has no backup of a cluster");
    auto found = matching_snapshots(*all, choice);
    for (const auto& one : found.empty() ? *all : found)
      std::cout << describe_snapshot(one) << '\n';
    if (found.size() == 1)
      return dump(found.front().id, file);
    return fail(
      errc::conflict,
      (found.empty() ? "there is no backup " + quoted_excerpt(choice)
                     : "several clusters, or copies of one, have backups there")
        + "; choose one of the above with --backup ID or --backup LINEAGE");
  }
};

} // namespace

status run_cluster_work(const std::vector<std::string>& words) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // Restic sends it to the pid in a stale lock, which may be ours by now.
  std::signal(SIGHUP, SIG_IGN);
  auto is = [&](std::string_view verb, size_t size) {
    return words.size() == size && words[0] == verb;
  };
  auto stores = is("store", 7) || is("store-images", 8);
  if (!stores && !is("load", 3) && !is("load-images", 4))
    return fail(errc::invalid_argument, "agora-fetch is run by agorad only");
  if (find_host_program("restic").empty())
    return fail(errc::not_found,
                "restic is missing; run `apt-get install restic`");
  auto repository = decode_repository(own_variable(repository_variable));
  if (!repository)
    return repository.error();
  auto& url = *repository->mutable_url();
  url.append(url.ends_with('/') ? "" : "/").append(cluster_directory_name);
  cluster_runner work{
    {*repository, std::filesystem::path{words[1]}.parent_path()}, words[1]};
  if (!stores)
    return is("load", 3) ? work.load(words[2])
                         : work.load_images(words[2], words[3]);
  if (auto err
      = url.starts_with('/') ? provide_cluster_directory(url) : status{})
    return err;
  auto number = [&](size_t at) {
    return std::strtoull(words[at].c_str(), nullptr, 10);
  };
  if (is("store-images", 8))
    return work.store_images(words[2], words[3], words[4], number(5),
                             std::chrono::seconds{number(6)}, words[7]);
  return work.store(words[2], words[3], words[4], number(5),
                    std::chrono::seconds{number(6)});
}

} // namespace agora
