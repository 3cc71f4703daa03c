// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/site_restore.hpp"

#include "runtime/backup/repository_flags.hpp"
#include "runtime/base/words.hpp"
#include "runtime/calendar/utc_time.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/images/image_store.hpp"
#include "runtime/security/crypto.hpp"
#include "storage/journal/errno_failure.hpp"
#include "tools/agorad/repository_work.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/setup/enrollment.hpp"
#include "tools/agorad/setup/node_runner.hpp"
#include "tools/agorad/setup/site_records.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::setup {

namespace {

status check_restore_flags(const setup_settings& settings) {
  const auto& flags = settings.restore;
  const char* problem = nullptr;
  auto is_given = [](const auto& flag) {
    return !flag.second.empty();
  };
  if (flags.source.url().empty()) {
    if (has_repository_options(flags.source)
        || !(flags.key_file + flags.backup + flags.external_volumes).empty())
      problem
        = "the flags for a backup, its key and its repository need --restore";
  } else if (flags.key_file.empty()) {
    problem = "--restore needs --key-file, with a copy of the cluster's "
              "/var/lib/agora/master/security/cluster.key";
  } else if (settings.no_network
             || std::ranges::any_of(settings.acme, is_given)) {
    problem
      = "the backup has the settings of --acme-* and --no-network; change "
        "them afterwards, with `agora certificate configure` or `agora network "
        "disable`";
  }
  return problem != nullptr ? fail(errc::invalid_config, problem) : status{};
}

} // namespace

bool awaits_backup(const machine& own) {
  if (!own.record.is_restored()
      || own.record.stage != setup_stage::bootstrapping)
    return false;
  std::error_code ignored;
  return !is_present(own.master_data())
         || std::filesystem::is_empty(own.master_data(), ignored);
}

status plan_restore(setup_request& request) {
  if (auto bad = check_restore_flags(request.settings))
    return bad;
  const auto& flags = request.settings.restore;
  auto& own = request.own;
  if (flags.source.url().empty())
    return awaits_backup(own)
             ? fail(errc::conflict,
                    "a restore was interrupted here; repeat it, "
                    "or run `agorad leave --offline` first")
             : status{};
  auto source = encode_hex(sha256_of(join_words(
    {flags.source.url(), flags.backup, flags.external_volumes}, "\n")));
  if (request.is_new || awaits_backup(own))
    own.record.restored_from = source;
  else if (own.record.restored_from == source)
    say("Note: this machine keeps what it has restored; to restore anew, run "
        "`agorad leave --offline` first");
  else
    return fail(errc::already_exists,
                "this machine has a cluster already; to "
                "replace it, run `agorad leave --offline` first");
  return {};
}

site_backup::~site_backup() {
  if (std::error_code ignored; !scratch_.empty())
    std::filesystem::remove_all(scratch_, ignored);
}

status site_backup::fetch() {
  const auto& flags = request_.settings.restore;
  auto source = flags.source;
  if (!source.url().starts_with("s3:") && !source.url().starts_with("sftp:")) {
    std::error_code error;
    file_ = std::filesystem::canonical(source.url(), error);
    if (error)
      return errno_failure(error.value(), "read", source.url());
    if (!std::filesystem::is_directory(file_, error))
      return has_repository_options(source) || !flags.backup.empty()
               ? fail(errc::invalid_config,
                      source.url()
                        + " is a file; leave out --backup, "
                          "--password-file and the other flags of a repository")
               : status{};
    source.set_url(file_);
  }
  auto secret = read_repository_options(source);
  if (!secret)
    return fail(errc::invalid_config, text_of(secret.error()));
  file_ = scratch_ / "cluster.backup";
  repository_ = *secret;
  auto done
    = backup::work_on_repository(*secret, {"load", file_, flags.backup});
  for (const auto& line : split_words(done.output, "\n"))
    say(line);
  return done.failure;
}

result<restored_directory>
site_backup::restore_into(const std::filesystem::path& data) const {
  const auto& external = request_.settings.restore.external_volumes;
  restored_master who;
  who.address = to_string(request_.own.master_address());
  who.key_fingerprint = key_->fingerprint();
  for (const auto& older : key_->retired())
    who.retired_keys.insert(older.fingerprint());
  site_records records{who.now, external == "take"};
  who.edit = std::ref(records);
  auto done = restore_log(file_, data, who);
  if (done && records.external_volumes > 0 && external.empty())
    return fail(
      errc::conflict,
      "the cluster has external volumes, which this site would detach "
      "from the old machines; add `--external-volumes take` if those "
      "are off, or `--external-volumes forget` for a rehearsal");
  return done;
}

status site_backup::check() {
  auto key = read_cluster_key(request_.settings.restore.key_file);
  if (!key)
    return key.error();
  key_ = std::move(*key);
  std::error_code ignored;
  std::string name
    = std::filesystem::temp_directory_path(ignored) / "agora-restore-XXXXXX";
  if (::mkdtemp(name.data()) == nullptr)
    return errno_failure(errno, "create", name);
  scratch_ = name;
  if (auto bad = fetch())
    return bad;
  auto done = restore_into(scratch_ / "data");
  if (!done)
    return done.error();
  say(fmt::format(
    "{} cluster {} as of {}, without its old machines",
    request_.settings.dry_run ? "Would restore" : "Restoring",
    done->from.cluster_id,
    format_utc("%Y-%m-%d %H:%M:%S UTC",
               std::chrono::milliseconds{done->from.made_ns / 1'000'000})));
  return {};
}

status site_backup::restore_images() const {
  const auto& master = request_.own.node("master");
  if (repository_.empty())
    return {};
  auto done = backup::work_on_repository(
    repository_, {"load-images", file_, request_.settings.restore.backup,
                  master.work_dir()});
  auto images = master.work_dir() / kept_images_name;
  // Images can be built again, so their loss must not keep the data away.
  if (done.failure || is_present(images / images::incomplete_store_mark))
    say("Warning: built images may be missing"
        + (done.failure ? ": " + text_of(done.failure) : "")
        + ". Run `agora up` for each project whose apps do not start");
  return is_present(images) ? give_tree_to(master, images) : status{};
}

status site_backup::install() const {
  auto bad = store_first_key(request_.own, *key_);
  bad = bad ? bad : restore_images();
  return bad ? bad : status_of(restore_into(request_.own.master_data()));
}

status abandon_old_agents(const cluster_access& admin) {
  session::ToolRequest list;
  auto& page = *list.mutable_get_agents()->mutable_page();
  session::ToolRequest request;
  do {
    auto found = admin.ask(list);
    if (!found)
      return found.error();
    for (const auto& agent : found->agents().agents()) {
      auto& gone = *request.mutable_mark_agent_gone();
      *gone.mutable_agent_id() = agent.info().id();
      gone.set_force(true);
      if (auto bad = admin.change(request))
        return bad;
    }
    page.set_after(found->agents().next());
  } while (!page.after().empty());
  request.mutable_confirm_restore();
  return admin.change(request);
}

result<std::vector<std::string>> list_tenants(const cluster_access& admin) {
  session::ToolRequest list;
  auto& page = *list.mutable_get_frameworks()->mutable_page();
  std::vector<std::string> paths;
  do {
    auto found = admin.ask(list);
    if (!found)
      return found.error();
    for (const auto& one : found->frameworks().frameworks())
      if (one.lineage().declaration().has_tenancy())
        paths.push_back(one.lineage().path());
    page.set_after(found->frameworks().next());
  } while (!page.after().empty());
  return paths;
}

} // namespace agora::setup
