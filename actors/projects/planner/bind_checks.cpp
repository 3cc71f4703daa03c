// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/bind_checks.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/contract/sent_files.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

std::map<std::string, std::string> contents_of_files(const site_object& one) {
  std::map<std::string, std::string> all;
  for (const auto& file : one.fields["files"].items())
    all[file["path"].text()] = file["content"].text() + file["base64"].text()
                               + (file["executable"].is_true() ? "x" : "-");
  return all;
}

/// Whether each definition already has these files as their copy.
bool is_deployed(const deployed_project& project, const site_object& service,
                 const bind_upload& bind) {
  const auto* old = project.find(service.kind, service.id);
  return bind.is_configuration && old != nullptr
         && contents_of_files(*old) == contents_of_files(service);
}

/// Whether `app` has mounted `former`, and now mounts a new bind without files.
bool replaces_bind(const deployed_project& project, const translation& site,
                   const site_object& app, const std::string& former) {
  const auto* old = project.find("app", app.id);
  return app.kind == "app" && old != nullptr
         && mounted_volumes(*old).contains(former)
         && std::ranges::any_of(mounted_volumes(app), [&](const auto& id) {
              return site.binds.contains(id) && !site.uploads.contains(id)
                     && !project.options.volumes.contains(id);
            });
}

/// Dropping a rollback's label would restart a service whose files are the
/// same.
void keep_withdrawals(const site_object& old, site_object& service) {
  const auto& before = old.fields["labels"];
  auto labels = service.fields["labels"];
  for (const auto& volume : mounted_volumes(service))
    if (auto key = sent_files::withdrawn_label + volume,
        sent = sent_files::sent_label + volume;
        !before[key].is_null() && before[sent].text() == labels[sent].text())
      labels.set(key, before[key]);
  service.fields.set("labels", std::move(labels));
}

} // namespace

void add_bind_changes(const deployed_project& project, const translation& site,
                      std::vector<std::string>& errors) {
  const auto& present = project.options.volumes;
  auto is_within = [](const std::string& inner, const std::string& outer) {
    return (inner + "-").starts_with(outer + "-");
  };
  for (const auto& former : present) {
    if (!is_within(former, site.group + "/bind") || site.binds.contains(former)
        || former.find('.') != std::string::npos)
      continue;
    for (const auto& one : site.objects)
      if (project.options.docker_rules
          && replaces_bind(project, site, one, former))
        errors.push_back(
          one.id + " would have an empty bind in place of the data in " + former
          + "; fetch that with `agora cp`, and then use --force");
    for (const auto& [id, bind] : site.uploads) {
      auto was_mounted
        = std::ranges::any_of(bind.users, [&](const std::string& user) {
            const auto* old = project.find("app", user);
            return old != nullptr && mounted_volumes(*old).contains(former);
          });
      if (present.contains(id) ? was_mounted && is_within(former, id)
                               : !bind.is_file
                                   && (was_mounted || is_within(id, former)
                                       || is_within(former, id)))
        errors.push_back(
          bind.source
          + " would have your local files in place of "
            "the data of the former bind in "
          + former + "; fetch that with `agora cp`, and then use --force");
    }
  }
}

void keep_unsent_copies(const sent_binds& sent, const site_object& old,
                        site_object& service) {
  keep_withdrawals(old, service);
  auto other_files = [&](const site_object& one) {
    auto contents = contents_of_files(one);
    for (const auto& mount : service.fields["container"]["volumes"].items())
      if (const auto& copy = mount["copy"].text();
          !copy.empty() && sent.held_back.contains(mount["shared"].text())
          && std::ranges::any_of(old.fields["container"]["volumes"].items(),
                                 [&](const json_value& before) {
                                   return before["copy"].text() == copy;
                                 }))
        std::erase_if(contents, [&](const auto& file) {
          return (file.first + "/").starts_with(copy + "/");
        });
    return contents;
  };
  if (contents_of_files(old) != contents_of_files(service)
      && other_files(old) == other_files(service))
    service.fields.set("files", old.fields["files"]);
}

Question::SendBinds binds_to_send(const deployed_project& project,
                                  const translation& site) {
  std::multimap<std::string, std::string> volumes_by_service;
  for (const auto& [volume, bind] : site.uploads)
    if (!bind.users.empty())
      volumes_by_service.emplace(*bind.users.begin(), volume);
  Question::SendBinds asked;
  for (const auto& service : site.objects) {
    auto [next, end] = volumes_by_service.equal_range(service.id);
    if ((service.kind != "app" && service.kind != "job") || next == end)
      continue;
    auto& user = *asked.add_services();
    *user.mutable_object() = encode_object(service);
    const auto* old = project.find(service.kind, service.id);
    for (; next != end; ++next) {
      const auto& volume = next->second;
      auto& bind = *user.add_binds();
      bind.set_volume(volume);
      bind.set_is_mounted(old != nullptr
                          && mounted_volumes(*old).contains(volume));
      bind.set_is_deployed(
        is_deployed(project, service, site.uploads.at(volume)));
    }
  }
  return asked;
}

} // namespace agora::compose
