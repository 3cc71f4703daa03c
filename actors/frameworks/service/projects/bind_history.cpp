// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/projects/bind_history.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/sent_files.hpp"
#include "runtime/json/json_value.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace agora::service {

namespace {

/// One mount of a volume that has had an upload.
struct sent_mount {
  std::string user;
  bool is_job = false;
  std::string path;
  bool has_copy = false;
  std::string sent;
  std::string withdrawn;
};

/// By the volume's id.
using sent_mounts = std::map<std::string, std::vector<sent_mount>>;

sent_mounts all_mounts_of(const ReleaseRecord& release) {
  sent_mounts all;
  for (const auto& entry : release.apps()) {
    const auto& app = entry.second.app();
    auto label = [&](const std::string& key) {
      return app.labels().contains(key) ? app.labels().at(key) : "";
    };
    for (const auto& mount : app.container().host_volumes())
      all[mount.shared()].push_back(
        {entry.first, false, mount.container_path(), mount.has_copy(),
         label(sent_files::sent_label + mount.shared()),
         label(sent_files::withdrawn_label + mount.shared())});
  }
  for (const auto& entry : release.jobs())
    if (auto fields = parse_json(entry.second.fields()))
      for (const auto& mount : (*fields)["container"]["volumes"].items()) {
        const auto& volume = mount["shared"].text();
        const auto& labels = (*fields)["labels"];
        all[volume].push_back(
          {entry.first, true, mount["containerPath"].text(),
           !mount["copy"].is_null(),
           labels[sent_files::sent_label + volume].text(),
           labels[sent_files::withdrawn_label + volume].text()});
      }
  return all;
}

/// Those with the release's newest upload. An orphan or a service of another
/// profile has an older one, whose files must not return for the others.
sent_mounts sent_mounts_of(const ReleaseRecord& release) {
  auto all = all_mounts_of(release);
  for (auto& [volume, mounts] : all) {
    auto newest = std::ranges::max(mounts, {}, &sent_mount::sent).sent;
    std::erase_if(mounts, [&](const sent_mount& mount) {
      return mount.sent != newest;
    });
    // A Protobuf map has no order.
    std::ranges::sort(mounts, {}, [](const sent_mount& mount) {
      return std::tuple{!mount.has_copy, mount.is_job, mount.user, mount.path};
    });
  }
  return all;
}

/// By the volume's id: the mount that tells what the releases before `number`
/// have left there. It has a copy if any has.
std::map<std::string, sent_mount> left_before(uint32_t number,
                                              const release_list& list) {
  std::map<std::string, sent_mount> left;
  for (auto at = list.begin(); at != list.lower_bound(number); ++at) {
    for (const auto& [volume, mounts] : sent_mounts_of(at->second))
      // A rollback that withdraws nothing leaves the volume as it was.
      if (const auto& first = mounts.front();
          !first.sent.empty()
          && (!at->second.has_restores() || !first.withdrawn.empty()))
        left[volume] = first;
    // An upload may have failed, so the earlier stamps are withdrawn too.
    for (const auto& upload : at->second.later_uploads())
      if (auto mount = left.find(upload.volume()); mount != left.end())
        mount->second.withdrawn.append(" ").append(
          std::exchange(mount->second.sent, upload.stamp()));
  }
  return left;
}

/// The value of the label that returns a volume from `left` to `wanted`.
std::string stamps_to_withdraw(const sent_mount& left,
                               const sent_mount& wanted) {
  // No later rollback could bring back files that have no copy.
  if (!left.has_copy || !wanted.has_copy || wanted.sent.empty())
    return {};
  // A job may not have run since an earlier rollback.
  auto words = split_words(left.withdrawn + " " + left.sent);
  std::set<std::string> stamps{words.begin(), words.end()};
  stamps.erase(wanted.sent);
  return join_words({stamps.begin(), stamps.end()});
}

/// @param stamps Empty removes the label.
void label_withdrawal(ReleaseRecord& release, const sent_mount& mount,
                      const std::string& volume, const std::string& stamps) {
  auto key = sent_files::withdrawn_label + volume;
  if (mount.is_job) {
    auto& job = release.mutable_jobs()->at(mount.user);
    auto fields = *parse_json(job.fields());
    auto labels = fields["labels"];
    labels.take(key);
    if (!stamps.empty())
      labels.set(key, stamps);
    job.set_fields(to_json(fields.set("labels", std::move(labels))));
    return;
  }
  auto& spec = release.mutable_apps()->at(mount.user);
  auto& labels = *spec.mutable_app()->mutable_labels();
  labels.erase(key);
  if (!stamps.empty())
    labels[key] = stamps;
}

/// Agents are asked only about the volumes of apps.
std::string doubt_about(const sent_mount& mount, const std::string& volume,
                        const service_table& table) {
  if (mount.withdrawn.empty())
    return "keeps the files of a later release, since only a small bind of "
           "text files returns; run `up` with the earlier files";
  if (mount.is_job)
    return "gets its earlier files at the job's next run, unless a service has "
           "written there";
  const auto* service = table.find(mount.user);
  if (service != nullptr && service->record.has_unwritten_on()
      && std::ranges::count(service->record.unwritten_volumes(), volume) == 0)
    return "keeps the files of a later release if a service has written there, "
           "as one has to a bind of this app; `up --sync-only` sends the "
           "earlier files";
  return {};
}

} // namespace

ReleaseRecord with_withdrawn_uploads(ReleaseRecord to,
                                     const release_list& list) {
  auto left = left_before(UINT32_MAX, list);
  const auto& latest = *latest_release(list);
  for (const auto& [volume, mounts] : sent_mounts_of(to))
    for (const auto& mount : mounts) {
      auto stamps = stamps_to_withdraw(left[volume], mount);
      if (stamps != mount.withdrawn)
        label_withdrawal(to, mount, volume, stamps);
      // No other configuration has the time at which that release began.
      if (!mount.is_job
          && (stamps != mount.withdrawn
              || (left[volume].sent != mount.sent && !stamps.empty())))
        to.mutable_apps()->at(mount.user).set_config(latest.created_at() + 1);
    }
  return to;
}

void add_later_upload(ReleaseRecord& release, const std::string& volume,
                      const std::string& stamp) {
  constexpr int later_uploads_limit = 1'000;
  auto& uploads = *release.mutable_later_uploads();
  if (uploads.size() >= later_uploads_limit)
    uploads.erase(uploads.begin());
  auto& upload = *uploads.Add();
  upload.set_volume(volume);
  upload.set_stamp(stamp);
}

const Spec* unfinished_spec(const release_table& releases,
                            const std::string& id) {
  const auto* latest
    = latest_release(releases.of(id.substr(0, id.find('/', 1))));
  return latest != nullptr && latest->state() != ReleaseRecord::SUCCEEDED
             && latest->apps().contains(id)
           ? &latest->apps().at(id)
           : nullptr;
}

std::string failure_of_binds(const ReleaseRecord& release,
                             const service_table& table) {
  static_assert(this_release == 25, "every agent returns files: delete this");
  std::set<std::string> apps;
  std::set<std::string> hosts;
  for (const auto& entry : release.apps())
    if (const auto* service = table.find(entry.first))
      for (const auto& [id, instance] : service->instances)
        if (instance.record.keeps_later_files()
            && !instance.record.stopping()) {
          apps.insert(entry.first);
          hosts.insert(instance.record.host());
        }
  if (apps.empty())
    return {};
  return "the binds of " + join_words({apps.begin(), apps.end()}, ", ")
         + " keep the files of a later release. Upgrade the masters and the "
           "agent on "
         + join_words({hosts.begin(), hosts.end()}, ", ") + " to "
         + agora::release_name(this_release)
         + ", and use `agora app restart`; or run `up` with the earlier files";
}

std::vector<std::string> unreturned_binds(const ReleaseRecord& rollback,
                                          const release_list& list,
                                          const service_table& table) {
  std::vector<std::string> sentences;
  auto left = left_before(rollback.number(), list);
  for (const auto& [volume, mounts] : sent_mounts_of(rollback)) {
    const auto& mount = mounts.front();
    if (!left.contains(volume) || left.at(volume).sent == mount.sent)
      continue;
    auto add
      = [&, &id = volume](const sent_mount& about, const std::string& doubt) {
          sentences.push_back(
            join_words({about.path, "of", about.user, "(" + id + ")", doubt}));
        };
    if (auto doubt = doubt_about(mount, volume, table); !doubt.empty())
      add(mount, doubt);
    // A mount of a part has no copy, so another service's start returns it.
    for (const auto& part : mounts)
      if (!mount.withdrawn.empty() && !part.is_job
          && std::ranges::none_of(mounts, [&](const sent_mount& other) {
               return other.user == part.user && other.has_copy;
             }))
        add(part, "may have started on the later files; use `agora app restart "
                    + part.user + "`");
  }
  return sentences;
}

} // namespace agora::service
