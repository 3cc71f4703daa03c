# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# agorad carries the files that nginx loads, and they are installed for an nginx
# that the site runs.
set(nginx_files agora_balancer.lua agora_control.conf agora_forwarding.lua
                agora_http.conf agora_location.conf agora_sleep.lua)
foreach(name ${nginx_files})
  file(READ nginx/${name} contents)
  string(APPEND shipped "  {\"${name}\", R\"agora(${contents})agora\"},\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS nginx/${name})
  install(FILES nginx/${name} DESTINATION ${CMAKE_INSTALL_DATADIR}/agora/nginx
          COMPONENT programs)
endforeach()
configure_file(nginx/shipped_files.hpp.in
               ${PROJECT_BINARY_DIR}/generated/actors/discovery/nginx/shipped_files.hpp
               @ONLY)
file(READ haproxy/agora_hold.lua hold_script)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS haproxy/agora_hold.lua)
configure_file(haproxy/hold_script.hpp.in
               ${PROJECT_BINARY_DIR}/generated/actors/discovery/haproxy/hold_script.hpp
               @ONLY)

agora_library(actors/discovery_decisions ACTORS
  SOURCES catalog/service_catalog.cpp discovery_machine.cpp key_mirror.cpp
          pool.cpp routing/app_routes.cpp routing/claim_table.cpp
          routing/port_labels.cpp routing/route_table.cpp
          source/source_follower.cpp checks/check_table.cpp
          checks/address_table.cpp checks/reach_table.cpp
          catalog/unlisted_instances.cpp routing/app_claims.cpp
          routing/grant_table.cpp routing/owner_table.cpp
          routing/shared_name.cpp routing/nested_ports.cpp
          verification/catalog_verifier.cpp verification/claim_dates.cpp
          verification/instance_filter.cpp verification/placement_table.cpp
          routing/server_weights.cpp traffic_meter.cpp discovery_reports.cpp
          sleeper_table.cpp routing/app_keys.cpp routing/instance_notes.cpp
  DEPENDS agora::actors_frameworks_service_names agora::proto
          agora::runtime_http_client agora::runtime_json
          agora::runtime_messaging agora::runtime_security)

agora_library(actors/discovery_outputs ACTORS
  SOURCES catalog/catalog_store.cpp etcd/etcd_output.cpp haproxy/config_file.cpp
          haproxy/haproxy_config.cpp haproxy/haproxy_output.cpp
          haproxy/master_socket.cpp haproxy/server_planner.cpp
          haproxy/worker_tracker.cpp nginx/nginx_directory.cpp
          nginx/nginx_output.cpp dns/dns_output.cpp dns/name_table.cpp
          haproxy/certificate_directory.cpp source/host_resolver.cpp
          dns/host_follower.cpp haproxy/server_stats.cpp certificate_follower.cpp
          haproxy/request_holder.cpp haproxy/http_rules.cpp access_log.cpp
          udp/udp_forwarder.cpp udp/udp_relay.cpp user_follower.cpp
          port_listing.cpp dns/answer_table.cpp haproxy/name_backend.cpp
          source_filter.cpp
  DEPENDS agora::actors_discovery_decisions agora::runtime_dns
          agora::actors_security_https agora::runtime_node
          agora::runtime_security agora::runtime_validation agora::storage_store)
target_include_directories(agora_actors_discovery_outputs SYSTEM PRIVATE
                           ${PROJECT_BINARY_DIR}/generated)

agora_library(actors/discovery ACTORS
  SOURCES discovery_actor.cpp discovery_api.cpp
          source/source_actor.cpp checks/socket_prober.cpp client_identity.cpp
          source/master_watch_actor.cpp source/placement_follower.cpp
  DEPENDS agora::actors_discovery_outputs agora::runtime_http_server
          agora::runtime_metrics agora::actors_client
          agora::actors_frameworks_service_decisions)

foreach(part discovery discovery_decisions discovery_outputs)
  target_compile_options(agora_actors_${part} PRIVATE ${AGORA_COLD_CODE})
endforeach()
