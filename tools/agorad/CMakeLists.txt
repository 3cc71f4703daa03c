# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# Keeps processes running: plain C++.
agora_library(tools/agorad_supervisor
  SOURCES child.cpp local_cluster.cpp agent/resources_flag.cpp
          restart_policy.cpp security/key_files.cpp check/check_report.cpp
          local_overrides.cpp local_ports.cpp supervisor.cpp work_directory.cpp
          services/acme_steps.cpp services/cluster_hosts.cpp
          setup/address_change.cpp security/master_checker.cpp
          setup/machine_plan.cpp setup/settings_file.cpp
  DEPENDS agora::actors_master_decisions agora::runtime_json
          agora::runtime_messaging agora::runtime_node agora::runtime_process
          agora::runtime_resources agora::actors_security)

agora_program(agorad ACTORS
  SOURCES agent_node.cpp cluster_node.cpp discovery/discovery_node.cpp
          discovery/discovery_outputs.cpp http_listener.cpp
          agent/isolation_flags.cpp main.cpp master_node.cpp restore.cpp
          security/join_token.cpp master/history_flags.cpp
          security/credential_recorder.cpp security/master_keys.cpp
          security/secure_start.cpp security/security_flags.cpp
          services/services_node.cpp discovery/supervised_proxy.cpp
          check/machine_check.cpp services/host_directory.cpp
          agent/port_scope.cpp
          agent/protected_ports.cpp master/backup_flags.cpp
          services/acme_orders.cpp services/obstacle_finder.cpp
          services/retained_poll.cpp
          master/master_reports.cpp master/backup_upload.cpp
          repository_work.cpp setup/site_records.cpp setup/site_restore.cpp
          setup/cluster_access.cpp setup/enrollment.cpp
          setup/firewall_setup.cpp setup/machine_files.cpp
          setup/adoption.cpp setup/machine_removal.cpp
          setup/machine_setup.cpp setup/machine_start.cpp setup/node_runner.cpp
          setup/prerequisites.cpp setup/setup_command.cpp
          setup/setup_request.cpp setup/network_setup.cpp
          agent/image_tickets.cpp master/kept_images.cpp
  DEPENDS agora::actors_agent agora::actors_agent_isolation agora::runtime_devices
          agora::actors_agent_transfer agora::actors_frameworks_definition_obstacles
          agora::actors_client agora::actors_discovery
          agora::actors_frameworks_job agora::actors_frameworks_service
          agora::actors_gateway agora::actors_master agora::actors_notifier
          agora::runtime_resources agora::storage_inspection
          agora::storage_store agora::actors_backups
          agora::runtime_machine_network agora::runtime_backup
          agora::tools_agora_commands
          agora::tools_agorad_supervisor agora_allocator agora_version
          agora_web_ui)
# The agent starts each task below a shim, which it looks for beside itself,
# like the fetcher.
add_dependencies(agorad agora-fetch agora-shim)
if(AGORA_BUILDKIT)
  add_dependencies(agorad agora_buildkit)
endif()
foreach(cold agorad agora_tools_agorad_supervisor)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()
# A tenant's scheduler must fit into 128 MiB. With this sanitizer, relocating a
# position-independent program alone takes 110.
if(CMAKE_CXX_FLAGS MATCHES "sanitize=[^ ]*address")
  add_library(address_options OBJECT ../sanitizers/address_options.cpp)
  target_link_libraries(agora PRIVATE address_options)
  target_link_libraries(agorad PRIVATE address_options)
  target_link_options(agorad PRIVATE -no-pie)
endif()
