// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/doctor_command.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/doctor/volume_facts.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/observer.hpp"
#include "tools/agora/commands/doctor/bundle_writer.hpp"
#include "tools/agora/commands/doctor/runtime_command.hpp"
#include "tools/agora/commands/doctor/scheduler_access.hpp"
#include "tools/agora/output/framework_views.hpp"
#include "tools/agora/output/table.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <filesystem>

namespace agora::doctor {

namespace {

struct doctor_settings {
  std::string bundle;
  std::vector<std::string> ignored;
  std::chrono::seconds stuck_after{600};
};

status validate_doctor_flags(const doctor_settings& with) {
  for (const auto& name : with.ignored)
    if (std::ranges::count(check_names, name) == 0)
      return fail(
        errc::invalid_config,
        fmt::format(
          "--ignore: {} is not one of {}", quoted_excerpt(name),
          join_words({check_names.begin(), check_names.end()}, ", ")));
  if (std::error_code unknown;
      exists(std::filesystem::symlink_status(with.bundle, unknown)))
    return fail(errc::invalid_config, "--bundle: " + with.bundle + " exists");
  return {};
}

result<Snapshot> read_snapshot(const tool_settings& tool,
                               const survey& cluster) {
  auto is_for_tenant = !tool.tenant.empty();
  if (!is_for_tenant && uses_tls()) {
    cluster_client leader{tool.masters, tool.timeout};
    auto who = own_principal(leader);
    is_for_tenant = who && !who->role().empty();
  }
  auto seen = cluster.take(is_for_tenant);
  if (!seen && code_of(seen.error()) == errc::unreachable) {
    Snapshot nothing;
    nothing.set_is_old(true);
    add_unchecked(*nothing.mutable_diagnosis(), "masters",
                  text_of(seen.error()));
    return nothing;
  }
  if (!seen || tool.tenant.empty() || !seen->has_frameworks())
    return seen;
  auto tenant = find_managed(seen->frameworks(), tool.tenant, "tenant");
  if (!tenant)
    return tenant.error();
  *seen->mutable_frameworks()
    = subtree_of(seen->frameworks(), tenant->info().id().value());
  for (auto& one :
       std::exchange(*seen->mutable_volumes()->mutable_volumes(), {}))
    if (is_within_role(volume_facts{one}.role,
                       tenant->lineage().declaration().role()))
      *seen->mutable_volumes()->add_volumes() = std::move(one);
  return seen;
}

bool is_healthy(const Diagnosis& found) {
  return std::ranges::all_of(found.findings(), [](const auto& one) {
    return one.severity() == Finding::NOTE;
  });
}

std::string diagnosis_view(Diagnosis found, bool colour) {
  constexpr size_t shown_limit = 10;
  rank_findings(found, shown_limit);
  std::string text;
  for (const auto& one : found.findings()) {
    auto label = fmt::format(
      "{:9}", ascii_lower(Finding::Severity_Name(one.severity())));
    auto what = one.severity() == Finding::CRITICAL ? tone::bad
                : one.severity() == Finding::NOTE   ? tone::dim
                                                    : tone::warning;
    text += fmt::format("{}  {}: {} [{}]\n{:9}  {}\n",
                        painted(label, what, colour), one.subject(),
                        one.problem(), one.check(), "", one.remedy());
  }
  return is_healthy(found) ? text + "No problems found.\n" : text;
}

tool_exit run_doctor(const tool_settings& tool, const doctor_settings& with) {
  if (auto bad = validate_doctor_flags(with))
    return report(bad);
  auto client = observer(tool);
  const survey cluster{std::bind_front(&cluster_client::ask, &client)};
  auto seen = read_snapshot(tool, cluster);
  if (!seen)
    return report(seen.error());
  auto all = diagnose(*seen);
  examine_silent_nodes(tool, *seen, all);
  add_scheduler_findings(tool, *seen, with.stuck_after, all);
  rank_findings(all, SIZE_MAX);
  Diagnosis shown;
  for (const auto& one : all.findings())
    if (std::ranges::count(with.ignored, one.check()) == 0)
      *shown.add_findings() = one;
  auto printed = tool.json()
                   ? print_json(shown)
                   : print_text(diagnosis_view(shown, style_of(tool).colour));
  if (!with.bundle.empty()) {
    *seen->mutable_diagnosis() = all;
    if (auto bad = write_bundle(tool, cluster, *seen, with.bundle))
      return report(bad);
    fmt::print(stderr,
               "Wrote {}. It has the names of hosts, roles and tasks.\n",
               printable(with.bundle));
  }
  if (seen->is_old())
    return tool_exit::unreachable;
  return is_healthy(shown) ? printed : tool_exit::failed;
}

} // namespace

void add_doctor_command(command& line, const tool_settings& tool) {
  auto with = std::make_shared<doctor_settings>();
  auto& cmd = line.subcommand(
    "doctor", "Says what is wrong or at risk, worst first, and what to do.");
  cmd.flags_only();
  cmd.option("--bundle", with->bundle,
             "also write states and logs to this new file, for a bug report");
  cmd.repeated("--ignore", with->ignored, "CHECK",
               "leave out the findings of this check");
  cmd.option("--stuck-after", with->stuck_after,
             "a deployment without progress for this long is stuck");
  cmd.on_run([&tool, with] {
    return static_cast<int>(run_doctor(tool, *with));
  });
}

} // namespace agora::doctor
