// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/launch_access.hpp"

#include "actors/master/access/confinement_planner.hpp"
#include "actors/master/access/external_access.hpp"
#include "actors/master/access/task_secrets.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/network_options.hpp"
#include "storage/cluster/access/task_policies.hpp"

#include <algorithm>
#include <filesystem>

namespace agora {

namespace {

/// Calls `visit(secret, is_variable)` until it fails. `Info` is a task or an
/// executor.
template <class Info, class Visit>
status for_each_secret(Info& info, Visit visit) {
  status bad;
  const auto& variables = info.command().environment().variables();
  for (int i = 0; !bad && i < variables.size(); ++i)
    if (variables[i].has_secret())
      bad = visit(*info.mutable_command()
                     ->mutable_environment()
                     ->mutable_variables(i)
                     ->mutable_secret(),
                  true);
  for (int i = 0; !bad && i < info.container().volumes_size(); ++i)
    if (info.container().volumes(i).source().has_secret())
      bad = visit(*info.mutable_container()
                     ->mutable_volumes(i)
                     ->mutable_source()
                     ->mutable_secret(),
                  false);
  if (!bad && info.container().docker().has_config())
    bad = visit(*info.mutable_container()->mutable_docker()->mutable_config(),
                false);
  if (!bad && info.container().mesos().image().docker().has_config())
    bad = visit(*info.mutable_container()
                   ->mutable_mesos()
                   ->mutable_image()
                   ->mutable_docker()
                   ->mutable_config(),
                false);
  return bad;
}

template <class Info>
bool has_secrets(const Info& info) {
  return info.container().docker().has_config()
         || info.container().mesos().image().docker().has_config()
         || std::ranges::any_of(info.command().environment().variables(),
                                &v1::Environment::Variable::has_secret)
         || std::ranges::any_of(info.container().volumes(),
                                [](const auto& one) {
                                  return one.source().has_secret();
                                });
}

std::vector<const v1::CommandInfo*> check_commands(const v1::TaskInfo& task) {
  std::vector commands{&task.health_check().command(),
                       &task.check().command().command()};
  for (const auto& check : task.more_health_checks())
    commands.push_back(&check.command());
  return commands;
}

/// Amounts are counted in thousandths.
bool is_some_memory(const v1::Resource& resource) {
  return resource.name() == "mem" && resource.scalar().value() >= 0.001;
}

bool raises_priority(const v1::RLimitInfo::RLimit& limit) {
  using kind = v1::RLimitInfo::RLimit;
  return limit.type() == kind::RLMT_NICE || limit.type() == kind::RLMT_RTPRIO;
}

bool leaves_user_to_image(const v1::CommandInfo& command,
                          const v1::ContainerInfo& container) {
  if (!container.docker_defaults() || !command.user().empty())
    return false;
  auto options = read_container(container);
  return options && !options->image.empty() && options->user.empty();
}

} // namespace

std::string secret_context(std::string_view role, std::string_view name) {
  return std::string{role}.append(" ").append(name);
}

std::string_view plain_secret_name(std::string_view name) {
  return name.substr(name.starts_with('/') ? 1 : 0);
}

launch_screen::launch_screen(const cluster_state& state,
                             const cluster_authority* authority,
                             const principal_ptr& who,
                             const framework_record& framework,
                             std::string role, const cluster_key* secrets_key)
  : state_(state),
    sealing_key_(secrets_key),
    framework_(framework),
    role_(std::move(role)),
    is_scoped_(who && !who->role().empty()) {
  if (authority != nullptr && state.access().find(access_keys::key) != nullptr)
    sealing_key_ = &authority->key();
  auto is_secure = authority != nullptr && is_authenticated(who);
  auto policy = effective_policy(state, role_);
  confinement_ = plan_confinement(state, framework.info, policy, is_secure);
  if (!is_secure)
    return;
  if (policy.users().empty())
    policy.add_users(authority->settings().default_user);
  policy_ = std::move(policy);
}

bool launch_screen::has_user_namespace(
  const v1::ContainerInfo& container) const {
  if (!confinement_.user_namespace())
    return false;
  // As the agent reads it.
  auto options = read_container(container);
  return options && !options->image.empty();
}

status launch_screen::denied(const std::string& what) const {
  return fail(errc::permission_denied, "the task policy of role " + role_
                                         + " does not allow " + what
                                         + "; see `agora policy`");
}

// NOLINTBEGIN(bugprone-unchecked-optional-access): screen_process has looked.

status launch_screen::check_user(const std::string& user) const {
  return user.empty() || std::ranges::count(policy_->users(), user) > 0
           ? status{}
           : denied("the user " + quoted_excerpt(user));
}

status launch_screen::check_path(const std::string& path, bool is_mount,
                                 bool writes) const {
  auto wanted = (std::filesystem::path{path} / "").lexically_normal().string();
  for (const auto& allowed : policy_->host_paths()) {
    auto base
      = (std::filesystem::path{allowed.substr(0, allowed.find(':'))} / "")
          .lexically_normal()
          .string();
    // A mount of something below could follow a link of the tenant's.
    if ((is_mount
           ? wanted == base
           : wanted.starts_with(base) && path.find("..") == std::string::npos)
        && !(writes && allowed.ends_with(":ro")))
      return {};
  }
  return denied((writes ? "writing to the host path " : "the host path ")
                + quoted_excerpt(path));
}

status launch_screen::choose_user(v1::CommandInfo& command,
                                  bool has_image) const {
  // An empty user would be the agent's, or the image's. A managed framework
  // could change its own user before the task starts.
  if (command.user().empty()
      && (command.has_user() || has_image || framework_.lineage
          || framework_.info.user().empty()))
    command.set_user(framework_.info.user().empty() ? policy_->users(0)
                                                    : framework_.info.user());
  return check_user(command.has_user() ? command.user()
                                       : framework_.info.user());
}

status launch_screen::check_command(v1::CommandInfo& command,
                                    const v1::ContainerInfo& container) const {
  auto is_mapped = has_user_namespace(container);
  auto may_be_root = leaves_user_to_image(command, container);
  if (may_be_root && !is_mapped && check_user("root") && check_user("0"))
    return fail(
      errc::permission_denied,
      "with dockerDefaults its image may run as root, which needs a "
      "user namespace: run `agora policy set '"
        + role_ + "' --user-namespace`, or name a user that the policy allows");
  auto bad = is_mapped || may_be_root
               ? status{}
               : choose_user(command, has_image(container));
  for (const auto& uri : command.uris()) {
    const auto& source = uri.value();
    constexpr std::string_view file = "file://";
    if (!bad && !source.starts_with("http://")
        && !source.starts_with("https://"))
      bad
        = check_path(source.substr(source.starts_with(file) ? file.size() : 0),
                     false, false);
  }
  return bad;
}

status launch_screen::check_container(const v1::ContainerInfo& container,
                                      bool in_group) const {
  auto options = read_container(container);
  if (!options)
    return options.error();
  auto is_mapped = has_user_namespace(container);
  auto reaches_host = options->privileged || options->shares_pids
                      || (!in_group && options->shares_ipc.value_or(false));
  if (is_mapped && reaches_host)
    return denied("a container in a user namespace that is privileged, or "
                  "shares the host's pids or IPC");
  auto bad = is_mapped ? status{} : check_user(options->user);
  if (auto start = options->image.find(":/");
      !bad && start != std::string::npos
      && !options->image.starts_with("docker://")) {
    auto path = options->image.substr(
      start + 1, options->image.find(':', start + 1) - start - 1);
    // The agent reads it, and would follow a link of the tenant's.
    bad = check_path(path, false, true)
            ? check_path(path, false, false)
            : denied("an image below a writable host path");
  }
  for (const auto& volume : options->volumes)
    if (!bad && volume.source == volume_option::kind::host)
      bad = check_path(volume.from, true, !volume.read_only);
  if (bad || policy_->privileged())
    return bad;
  if (reaches_host || options->unconfined
      || std::ranges::any_of(options->rlimits.rlimits(), raises_priority))
    return denied("a container that is privileged, has no seccomp filter, "
                  "shares the host's pids or IPC, or raises its priority");
  if (options->has_unsafe_sysctl)
    return denied("a sysctl that is for privileged containers");
  if (!options->groups.empty() && !is_mapped)
    return denied("group-add without a user namespace");
  auto wanted = options->added | options->effective.value_or(0)
                | options->bounding.value_or(0);
  // Otherwise a user other than root would get them, and become the host's
  // root.
  if (is_mapped || options->docker_rules)
    wanted &= ~default_capabilities;
  if (is_mapped && options->docker_rules)
    wanted &= ~mapped_capabilities;
  for (const auto& name : policy_->capabilities())
    if (auto allowed = parse_capability(name))
      wanted &= ~*allowed;
  return wanted == 0 ? status{}
                     : denied("the capabilities " + capability_names(wanted));
}

// NOLINTEND(bugprone-unchecked-optional-access)

status launch_screen::screen_secret(v1::Secret& secret,
                                    bool is_variable) const {
  if (sealing_key_ == nullptr)
    return fail(errc::invalid_argument,
                "a secret needs a cluster with --secure; start the masters "
                "with it, or use a plain variable");
  auto role = secrets_role(role_);
  if (secret.has_reference()) {
    constexpr release_gate<25> templates{"secrets within a value"};
    if (secret.reference().name().find(secret_template_mark)
        != std::string::npos)
      if (auto bad = templates.check(state_.version(), "every master"))
        return bad;
    for (const auto& name : references_in(secret.reference().name()))
      if (record_for_task(state_, framework_, role_, "", name) == nullptr)
        return fail(errc::not_found,
                    "role " + std::string{role} + " has no secret "
                      + quoted_excerpt(secret_of(name))
                      + (name.starts_with(backup_jobs::secret_prefix)
                           ? "; see `agora repository add`"
                           : "; see `agora secret`"));
    return {};
  }
  const auto& value = secret.value().data();
  if (value.size() > secret_bytes_limit
      || (is_variable && value.find('\0') != std::string::npos))
    return fail(errc::invalid_argument,
                "a secret has at most 64 KiB, and as a variable no zero byte");
  secret.mutable_value()->set_data(
    sealing_key_->seal(secret_context(role, ""), value));
  return {};
}

template <class Info>
status launch_screen::screen_process(Info& info, bool in_group,
                                     bool has_any_user) const {
  // Without a request it would have no limit.
  if (confinement_.caps_memory() && info.has_command()
      && std::ranges::none_of(info.resources(), is_some_memory))
    return denied(
      "a task or executor without mem, since its quota limits memory");
  for (const auto& name : network_names(info.container()))
    if (!allows_network(state_, role_, name))
      return denied("the network " + quoted_excerpt(name));
  status bad;
  if (policy_ && info.has_command() && !has_any_user)
    bad = check_command(*info.mutable_command(), info.container());
  if (!bad && policy_ && info.has_container())
    bad = check_container(info.container(), in_group);
  return bad ? bad
             : for_each_secret(info,
                               [this](v1::Secret& secret, bool is_variable) {
                                 return screen_secret(secret, is_variable);
                               });
}

status launch_screen::check_checks(const v1::TaskInfo& task,
                                   bool has_any_user) const {
  for (const auto* command : check_commands(task)) {
    if (std::ranges::any_of(command->environment().variables(),
                            &v1::Environment::Variable::has_secret))
      return fail(errc::invalid_argument,
                  "a check cannot have secrets of its own");
    if (policy_ && command->has_user() && command->user().empty())
      return denied("a check with an empty user");
    if (auto bad
        = policy_ && !has_any_user ? check_user(command->user()) : status{})
      return bad;
  }
  return {};
}

status launch_screen::screen(v1::TaskInfo& task,
                             const v1::ExecutorInfo* group) const {
  task.clear_confinement();
  if (confinement_.ByteSizeLong() > 0)
    *task.mutable_confinement() = confinement_;
  const auto& executor = group != nullptr ? *group : task.executor();
  for (const auto* container : {&task.container(), &executor.container()})
    for (const auto& joined : container->network_infos())
      if (auto tenant = tenant_of(state_, role_);
          !tenant.empty() && joined.name() == network::cluster_network_name)
        task.mutable_confinement()->set_network_tenant(std::string{tenant});
  auto is_command = group != nullptr
                      ? group->type() == v1::ExecutorInfo::DEFAULT
                      : !task.has_executor();
  // A custom executor may have started under an earlier policy.
  if (auto bad
      = check_checks(task, is_command && has_user_namespace(task.container())))
    return bad;
  if (task.has_container())
    if (auto bad
        = external::mount_screen{state_, framework_, role_, is_scoped_}.screen(
          *task.mutable_container(), is_command))
      return bad;
  // An image's users are unknown to the host, and its files have any owners.
  auto works_as_root = task.volume_work().app_has_image()
                       && (!policy_ || confinement_.user_namespace()
                           || (task.command().user().empty()
                               && (!check_user("root") || !check_user("0"))));
  // The command of a trial is the framework's, and stays under the policy.
  if (task.volume_work().type() == v1::VolumeWork::VERIFY)
    task.mutable_volume_work()->set_restic_is_root(
      std::exchange(works_as_root, false));
  if (works_as_root)
    task.mutable_command()->set_user("root");
  if (is_command)
    return screen_process(task, group != nullptr, works_as_root);
  if (has_secrets(task))
    return fail(errc::invalid_argument, "a custom executor's task cannot have "
                                        "secrets; give them to the executor");
  return task.has_executor() ? screen(*task.mutable_executor()) : status{};
}

status launch_screen::screen(v1::ExecutorInfo& executor) const {
  if (executor.has_container())
    if (auto bad
        = external::mount_screen{state_, framework_, role_, is_scoped_}.screen(
          *executor.mutable_container(), false))
      return bad;
  return screen_process(executor, false);
}

session::LaunchSecrets
secrets_for(const cluster_state& state, const cluster_key& key,
            const cluster_authority* authority, const framework_id& framework,
            const std::vector<v1::TaskInfo>& tasks,
            const std::optional<v1::ExecutorInfo>& group_executor) {
  session::LaunchSecrets secrets;
  const auto* record
    = tasks.empty()
        ? nullptr
        : state.find_task({framework, id_of<task_id>(tasks[0].task_id())});
  if (record == nullptr)
    return secrets;
  if (const auto* child = framework_run_by(*record);
      child != nullptr && authority != nullptr)
    for (const auto& [name, value] :
         authority->scheduler_variables(state, *child, *record->id))
      (*secrets.mutable_variables())[name] = value;
  size_t bytes = 0;
  auto resolve = [&](const v1::Secret& secret, bool) {
    auto value = value_for_task(state, key, *record, secret);
    if (value && (bytes += value->size()) <= launch_secrets_bytes) {
      auto& resolved = *secrets.add_resolved();
      *resolved.mutable_secret() = secret;
      resolved.set_value(std::move(*value));
    }
    return status{};
  };
  auto resolve_all = [&](const auto& info) {
    if (!has_secrets(info))
      return;
    auto copy = info;
    static_cast<void>(for_each_secret(copy, resolve));
  };
  if (group_executor)
    resolve_all(*group_executor);
  for (const auto& task : tasks) {
    resolve_all(task);
    resolve_all(task.executor());
  }
  return secrets;
}

std::map<std::string, std::string>
changed_secrets_of(const cluster_state& state, const task_record& task) {
  std::map<std::string, std::string> changed;
  v1::TaskInfo info;
  if (!info.ParseFromString(task.task_info) || !has_secrets(info))
    return changed;
  // A running task no longer needs its registry's password.
  info.mutable_container()->clear_docker();
  info.mutable_container()->clear_mesos();
  static_cast<void>(for_each_secret(info, [&](const v1::Secret& secret, bool) {
    for (const auto& name : references_in(secret.reference().name()))
      if (const auto* record = record_for_task(
            state, *task.framework, task.role.text(), *task.id, name);
          record != nullptr && record->at_ns() > task.launched_ns)
        changed.emplace(secret_of(name), record->secret().role());
    return status{};
  }));
  return changed;
}

} // namespace agora
