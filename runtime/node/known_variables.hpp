// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <string_view>

namespace agora {

/// Every AGORA_* variable that some program of Agora reads or sets. A program
/// refuses to start with one that is neither here nor its own: it would be a
/// mistyped setting. A test holds the programs to this list.
inline constexpr std::array known_variables = std::to_array<std::string_view>({
  // settings of several programs
  "AGORA_CONFIG",
  "AGORA_END_WITH_PARENT",
  "AGORA_INSECURE_LISTEN",
  "AGORA_LISTEN",
  "AGORA_LOG_FILE",
  "AGORA_LOG_LEVEL",
  "AGORA_MASTER",
  "AGORA_MESOS_LISTEN",
  "AGORA_WORKER_THREADS",
  "AGORA_WORK_DIR",
  // agorad master
  "AGORA_ADVERTISE",
  "AGORA_AGENT_REATTACH_TIMEOUT",
  "AGORA_AGENT_TIMEOUT",
  "AGORA_BLOCK_CACHE",
  "AGORA_BOOTSTRAP",
  "AGORA_DATA",
  "AGORA_DEFAULT_REFUSE",
  "AGORA_DOMAIN",
  "AGORA_FILTER_GPU_RESOURCES",
  "AGORA_FRAMEWORK_REATTACH_TIMEOUT",
  "AGORA_FRAMEWORK_STATE_KEYS",
  "AGORA_FRAMEWORK_STATE_LIMIT",
  "AGORA_FRAMEWORK_STATE_VALUE_LIMIT",
  "AGORA_ID",
  "AGORA_KEYED_FRAMEWORK_STATE_KEYS",
  "AGORA_KEYED_FRAMEWORK_STATE_LIMIT",
  "AGORA_MAX_CONNECTIONS",
  "AGORA_MAX_SESSIONS",
  "AGORA_OFFER_TIMEOUT",
  "AGORA_PEERS",
  "AGORA_RESTORED",
  "AGORA_UNREACHABLE_PER_SECOND",
  "AGORA_WRITE_BUFFER",
  // agorad agent
  "AGORA_ATTRIBUTES",
  "AGORA_EXECUTOR_RECOVERY_TIMEOUT",
  "AGORA_EXECUTOR_REGISTRATION_TIMEOUT",
  "AGORA_EXECUTOR_REREGISTRATION_TIMEOUT",
  "AGORA_EXECUTOR_SHUTDOWN_GRACE",
  "AGORA_FETCHER_CACHE_SIZE",
  "AGORA_KILL_GRACE",
  "AGORA_RESOURCES",
  "AGORA_SANDBOX_AGE",
  "AGORA_SANDBOX_DISK_HEADROOM",
  // agorad services
  "AGORA_ANY_PORT_IF_TAKEN",
  "AGORA_DRAIN_TIMEOUT",
  "AGORA_NAME",
  "AGORA_ROOT",
  "AGORA_SERVICE_PORTS",
  "AGORA_TENANT_PROGRAM",
  // agorad discovery
  "AGORA_CERTIFICATES",
  "AGORA_ETCD",
  "AGORA_ETCD_DRAIN_DELAY",
  "AGORA_ETCD_PREFIX",
  "AGORA_GROUP",
  "AGORA_HAPROXY",
  "AGORA_HAPROXY_CONFIG",
  "AGORA_HAPROXY_PROGRAM",
  "AGORA_HAPROXY_SOCKET",
  "AGORA_HTTPS_LISTEN",
  "AGORA_HTTP_LISTEN",
  "AGORA_NGINX",
  "AGORA_NGINX_LISTEN",
  "AGORA_NGINX_PROGRAM",
  "AGORA_NGINX_SOCKET",
  "AGORA_ROUTE_BY_ID",
  "AGORA_SERVICE_HOST",
  // agorad local
  "AGORA_AGENTS",
  "AGORA_MASTERS",
  "AGORA_SERVICES_LISTEN",
  // agora
  "AGORA_COLOR",
  "AGORA_OUTPUT",
  "AGORA_SERVICES",
  "AGORA_TENANT",
  "AGORA_TIMEOUT",
  // what an agent tells the tasks and executors that it starts
  "AGORA_AGENT",
  "AGORA_EXECUTOR_ID",
  "AGORA_FRAMEWORK_ID",
  "AGORA_TASK_ID",
  "AGORA_TASK_KEY",
  // what a parent tells the scheduler of a managed framework
  "AGORA_MANAGED_ID",
  "AGORA_MANAGED_MASTERS",
  "AGORA_MANAGED_PATH",
  "AGORA_MANAGED_ROLE",
  // where the tests find the programs
  "AGORA_BIN_DIR",
});

} // namespace agora
