// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/container_images.hpp"

#include "actors/agent/isolation/builder_files.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/container/container_secrets.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/isolation/host_files.hpp"
#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/json/base64.hpp"

namespace agora {

namespace {

namespace fs = std::filesystem;

bool has_agent_login(const container_config& config) {
  return config.options.pull_secret.empty()
         && (!config.confinement.has_role()
             || config.confinement.agent_registry_login());
}

} // namespace

status check_local_image(const container_config& config,
                         const fs::path& work_dir) {
  if (!config.confinement.has_tenant() || !is_local_image(config.options.image))
    return {};
  const auto& paths = config.confinement.host_paths();
  std::error_code missing;
  auto real = fs::canonical(local_image_path(config.options.image), missing);
  if (missing
      || host_files{{paths.begin(), paths.end()}, work_dir}.covers(real))
    return {};
  return fail(errc::permission_denied,
              "its image leads out of the task policy's host paths");
}

std::optional<fs::file_time_type>
first_provisioned_at(const container_start& what, const fs::path& work_dir) {
  if (!what.config->options.resolves_tag)
    return std::nullopt;
  std::error_code missing;
  auto made = fs::last_write_time(
    container_directory(work_dir, what.container.text()), missing);
  return missing ? std::nullopt : std::optional{made};
}

bool lease_image(const container_start& what, const fs::path& work_dir,
                 std::optional<fs::file_time_type> launched) {
  const auto& key = what.container.text();
  const auto& options = what.config->options;
  const image_cache cache{work_dir, what.config->confinement.role(),
                          has_agent_login(*what.config)};
  if (std::error_code ignored; fs::exists(cache.lease_of(key), ignored))
    return true;
  if (options.resolves_tag)
    return launched && cache.lease_resolved(options.image, key, *launched);
  return !options.always_pulls
         && cache.lease(options.image_digest.empty()
                          ? image_cache::name_of(options.image)
                          : image_cache::name_of_digest(options.image_digest),
                        key);
}

void request_image_ticket(const container_start& what,
                          const isolation_settings& settings,
                          const fs::path& work_dir) {
  if (!is_built_image(what.config->options.image)
      || !settings.write_image_ticket)
    return;
  auto file
    = container_directory(work_dir, what.container.text()) / image_ticket_file;
  std::error_code ignored;
  fs::remove(file, ignored);
  settings.write_image_ticket(file, what.config->scope);
}

launch_spec puller_spec(const container_start& what,
                        const isolation_planner& planner,
                        const fetcher_settings& fetcher,
                        const fs::path& work_dir) {
  const auto& settings = planner.settings();
  const auto& options = what.config->options;
  launch_spec spec;
  spec.sandbox = container_directory(work_dir, what.container.text());
  spec.shell = false;
  spec.command = fetcher.program;
  spec.arguments = pull_plan_arguments(
    {work_dir, what.container.text(),
     options.image + (options.image_digest.empty() ? "" : "@")
       + options.image_digest,
     options.always_pulls, planner.is_insecure(options.image),
     settings.image_cache_bytes,
     static_cast<uint64_t>(settings.pull_timeout.count()),
     what.config->confinement.role(), has_agent_login(*what.config),
     options.resolves_tag});
  for (const auto& image : missing_base_images(what, work_dir))
    spec.arguments.insert(
      spec.arguments.end(),
      {image, planner.is_insecure(image) ? "insecure" : "secure"});
  spec.arguments.emplace_back(stacks_layers_argument);
  spec.environment = fetcher.environment;
  // Without this, skopeo would use the logins of the agent's user.
  spec.environment.emplace_back("HOME", spec.sandbox);
  spec.environment.emplace_back("REGISTRY_AUTH_FILE",
                                settings.registry_auth_file.empty()
                                    || !has_agent_login(*what.config)
                                  ? (spec.sandbox / "auth.json").string()
                                  : settings.registry_auth_file);
  if (const auto* login = pull_secret_contents(what))
    spec.environment.emplace_back(pull_login_variable, to_base64(*login));
  return spec;
}

} // namespace agora
