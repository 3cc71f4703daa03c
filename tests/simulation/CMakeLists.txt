# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# Whole clusters on virtual time: see README.md.
agora_library(tests/simulation ACTORS
  SOURCES ../seeds/seed_processes.cpp ../seeds/seed_program.cpp
          access_operator.cpp secure_masters.cpp
          fault_injector.cpp framework_ledger.cpp leader_checker.cpp
          log_checker.cpp master_operator.cpp profile.cpp random_operations.cpp
          seed_run.cpp settling.cpp sharing_checker.cpp sharing_operator.cpp
          simulated_scheduler.cpp stale_leader.cpp tested_cluster.cpp
          moment_checker.cpp
          demands/demand_checker.cpp demands/demand_client.cpp
          demands/demand_scenario.cpp
  DEPENDS agora::actors_client agora::actors_testing agora::runtime_node)
agora_program(cluster_simulation ACTORS
  SOURCES main.cpp external/external_run.cpp external/simulated_storage.cpp
          transfers/simulated_volumes.cpp transfers/transfer_run.cpp
  DEPENDS agora::tests_simulation)
agora_program(history_simulation ACTORS
  SOURCES history_simulation.cpp
  DEPENDS agora::tests_simulation)
agora_library(tests/simulation_requests ACTORS
  SOURCES services/simulated_service.cpp services/requests/model_sender.cpp
          services/requests/request_faults.cpp
          services/requests/request_links.cpp services/requests/request_run.cpp
          services/requests/shop_checker.cpp services/requests/shop_sources.cpp
          services/requests/simulated_books.cpp
          services/requests/simulated_thread.cpp
  DEPENDS agora::actors_frameworks_job agora::actors_frameworks_service
          agora::actors_projects_planner agora::actors_projects_requests
          agora::tests_simulation)
agora_program(service_simulation ACTORS
  SOURCES services/main.cpp services/managed_processes.cpp
          services/service_checker.cpp services/service_user.cpp
          services/tenant_tree.cpp
          services/before_run.cpp services/drill_run.cpp
          services/project_run.cpp services/primary_run.cpp
          services/large_project_run.cpp
          services/moves_run.cpp transfers/simulated_volumes.cpp
          services/serving/address_leases.cpp
          services/serving/app_owner.cpp
          services/serving/app_processes.cpp
          services/serving/client_checker.cpp
          services/serving/proxy_model.cpp
          services/serving/saving_episodes.cpp
          services/serving/served_app.cpp
          services/serving/serving_faults.cpp
          services/serving/serving_run.cpp
          services/serving/verdict_checker.cpp
          services/serving/simulated_discovery.cpp
          services/serving/load_checker.cpp
          background/background_run.cpp background/backup_checker.cpp
          background/certificate_run.cpp background/channel_checker.cpp
  DEPENDS agora::actors_discovery_decisions agora::actors_frameworks_service
          agora::actors_frameworks_job agora::actors_planning
          agora::actors_backups agora::actors_notifier
          agora::actors_security_https
          agora::tests_simulation_requests)
foreach(cold agora_tests_simulation cluster_simulation history_simulation
             agora_tests_simulation_requests service_simulation)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()

# Where everything is many times slower, fewer seeds do: what sanitizers look
# for does not depend on the order of events.
set(seeds 1-60)
set(tenant_seeds 1-40)
if(AGORA_TEST_PATIENCE GREATER 1)
  set(seeds 1-10)
  set(tenant_seeds 1-4)
endif()
math(EXPR timeout "1800 * ${AGORA_TEST_PATIENCE}")
add_test(NAME cluster_simulation
  COMMAND cluster_simulation --seeds ${seeds})
add_test(NAME cluster_simulation.demands
  COMMAND cluster_simulation --profile demands --seeds 1-10)
add_test(NAME cluster_simulation.lending
  COMMAND cluster_simulation --profile lending --seeds 1-6)
add_test(NAME cluster_simulation.leaves
  COMMAND cluster_simulation --profile leaves --seeds 1-10)
add_test(NAME cluster_simulation.external
  COMMAND cluster_simulation --profile external --seeds 1-6)
add_test(NAME cluster_simulation.transfers
  COMMAND cluster_simulation --profile transfers --seeds 1-6)
set_tests_properties(cluster_simulation.external cluster_simulation.transfers
  cluster_simulation.lending
  PROPERTIES TIMEOUT ${timeout} LABELS simulation)
add_test(NAME history_simulation COMMAND history_simulation --seeds 1-4)
add_test(NAME service_simulation
  COMMAND service_simulation --seeds ${seeds})
add_test(NAME service_simulation.tenants
  COMMAND service_simulation --profile tenants --seeds ${tenant_seeds})
add_test(NAME service_simulation.serving
  COMMAND service_simulation --profile serving --seeds ${tenant_seeds})
add_test(NAME service_simulation.networks
  COMMAND service_simulation --profile networks --seeds 1-10)
add_test(NAME service_simulation.releases
  COMMAND service_simulation --profile releases --seeds 1-15)
add_test(NAME service_simulation.before
  COMMAND service_simulation --profile before --seeds 1-4)
add_test(NAME service_simulation.projects
  COMMAND service_simulation --profile projects --seeds 1-4)
add_test(NAME service_simulation.large_projects
  COMMAND service_simulation --profile large-projects --seeds 1)
add_test(NAME service_simulation.requests
  COMMAND service_simulation --profile requests --seeds 1-3)
add_test(NAME service_simulation.volume_planned_twice
  COMMAND service_simulation --profile requests --seeds 5)
add_test(NAME service_simulation.moves
  COMMAND service_simulation --profile moves --seeds 1-5)
add_test(NAME service_simulation.primary
  COMMAND service_simulation --profile primary --seeds 1-5)
add_test(NAME service_simulation.background
  COMMAND service_simulation --profile background --seeds 9-13)
add_test(NAME service_simulation.certificates
  COMMAND service_simulation --profile certificates --seeds 1-3)
set_tests_properties(service_simulation.before service_simulation.moves
  service_simulation.background service_simulation.certificates
  service_simulation.primary service_simulation.projects
  service_simulation.large_projects service_simulation.requests
  service_simulation.volume_planned_twice PROPERTIES
  TIMEOUT ${timeout} LABELS simulation)
add_test(NAME service_simulation.drill
  COMMAND service_simulation --profile drill --seeds 41-60)
add_test(NAME service_simulation.offers_cut_by_quota
  COMMAND service_simulation --profile drill --seeds 195)
add_test(NAME service_simulation.preemptible_first
  COMMAND service_simulation --profile drill --seeds 500)
set_tests_properties(service_simulation.drill service_simulation.preemptible_first
  service_simulation.offers_cut_by_quota PROPERTIES
  TIMEOUT ${timeout} LABELS simulation)
# Seeds that once failed.
foreach(case frozen_agent_on_trial:243 daemon_without_agents:299
             resident_port_names:446 crash_before_bad_version:1286
             drain_before_scale_up:2434 daemon_agents_return:3649)
  string(REPLACE ":" ";" case ${case})
  list(POP_FRONT case name seed)
  add_test(NAME service_simulation.${name}
    COMMAND service_simulation --profile serving --seeds ${seed})
  set_tests_properties(service_simulation.${name} PROPERTIES
    TIMEOUT ${timeout} LABELS simulation)
endforeach()
set_tests_properties(cluster_simulation service_simulation
  cluster_simulation.demands cluster_simulation.leaves history_simulation
  service_simulation.networks service_simulation.releases
  service_simulation.serving service_simulation.tenants PROPERTIES
  TIMEOUT ${timeout} LABELS simulation)

# One master, three masters, and faults of all kinds. Sanitizers have nothing to
# look for in the second run.
if(NOT AGORA_TEST_PATIENCE GREATER 1)
  add_test(NAME cluster_simulation.plays_a_seed_the_same_again
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_repeats
            $<TARGET_FILE:cluster_simulation> 3-10)
  set_tests_properties(cluster_simulation.plays_a_seed_the_same_again PROPERTIES
    TIMEOUT ${timeout} LABELS simulation)
endif()

add_subdirectory(jobs)
