# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Discovery and actors/planning share these.
agora_library(actors/frameworks/service_names
  SOURCES model/http_key.cpp model/instance_id.cpp rebalance/plan_driver.cpp
  DEPENDS agora::actors_frameworks_definition_ids agora::runtime_contract
          agora::service_proto)

agora_library(actors/frameworks/service_model ACTORS
  SOURCES codec/app_codec.cpp codec/app_validator.cpp codec/extension_codec.cpp
          codec/framework_codec.cpp codec/pod_codec.cpp codec/short_form.cpp
          codec/volume_codec.cpp model/capacity.cpp model/host_ports.cpp
          model/instance.cpp model/instance_network.cpp
          model/instance_variables.cpp model/residency.cpp
          model/routing_view.cpp model/text_template.cpp
          codec/release_validator.cpp model/service_kind.cpp model/vip_labels.cpp
          codec/backup_key.cpp model/pinned_images.cpp model/port_promises.cpp
          model/image_volumes.cpp model/published_ports.cpp
          codec/balancer_codec.cpp
  DEPENDS agora::actors_frameworks_definition agora::actors_frameworks_job_schedule
          agora::actors_frameworks_service_names)

# The decisions, apart from the API and the actor.
agora_library(actors/frameworks/service_decisions ACTORS
  SOURCES balancing/balancer_handler.cpp balancing/catalog_publisher.cpp
          configuration/address_lists.cpp configuration/file_handler.cpp
          configuration/instance_files.cpp deployment/change_limits.cpp
          deployment/daemon_planner.cpp deployment/deployment_handler.cpp
          deployment/instance_tracker.cpp deployment/numbered_planner.cpp
          deployment/port_assigner.cpp deployment/rollout_planner.cpp
          deployment/scope_rules.cpp deployment/service_change.cpp
          deployment/restore_planner.cpp state/deleted_table.cpp
          deployment/purge_watch.cpp
          deployment/step_planner.cpp deployment/state_events.cpp
          placement/agent_directory.cpp rebalance/move_handler.cpp
          placement/reservation_places.cpp state/lost_data.cpp
          rebalance/copy_handler.cpp
          placement/launch_queue.cpp
          placement/reservation_growth.cpp deployment/volume_changes.cpp
          model/volume_matcher.cpp
          placement/placement_round.cpp placement/unable_agents.cpp
          placement/reservation_handler.cpp placement/reservation_planner.cpp
          placement/spec_needs.cpp placement/task_builder.cpp
          deployment/pull_handler.cpp
          deployment/trial_handler.cpp deployment/unreachable_planner.cpp
          state/restart_rules.cpp state/predecessor.cpp
          state/service_goal.cpp deployment/size_guard.cpp
          recovery/adoption_handler.cpp recovery/orphan_finder.cpp
          recovery/inferred_instance.cpp state/missing_agents.cpp
          state/orphans.cpp state/succession.cpp state/access_edits.cpp
          service_commands.cpp service_machine.cpp state/service_context.cpp
          state/service_table.cpp tenants/cluster_directory.cpp
          tenants/discovered_services.cpp tenants/framework_handler.cpp
          tenants/tenant_names.cpp tenants/placement_directory.cpp
          balancing/claim_store.cpp
          balancing/traffic_split.cpp traffic/traffic_table.cpp
          canary/canary_handler.cpp canary/canary_judge.cpp
          canary/canary_watch.cpp canary/error_tally.cpp canary/wait_watch.cpp
          canary/check_handler.cpp canary/release_warnings.cpp
          placement/launch_request.cpp deployment/preemption_handler.cpp
          autoscale/autoscale_handler.cpp autoscale/load_estimate.cpp
          autoscale/scaling_planner.cpp autoscale/usage_table.cpp
          autoscale/idle_watch.cpp
          autoscale/unkept_table.cpp autoscale/unkept_guard.cpp
          deployment/autoscaled_count.cpp autoscale/growth_planner.cpp
          deployment/crash_watch.cpp deployment/drain_handler.cpp
          balancing/network_publisher.cpp preparation/backup_planner.cpp
          preparation/trial_task.cpp
          preparation/preparation_handler.cpp preparation/step_task.cpp
          balancing/answer_judge.cpp balancing/listener_poller.cpp
          balancing/route_judge.cpp deployment/image_pins.cpp
          balancing/key_checks.cpp rebalance/rebalance_handler.cpp
          state/receipt_table.cpp deployment/take_over.cpp
          deployment/reversal_planner.cpp projects/bind_history.cpp
          projects/release_table.cpp projects/release_planner.cpp
          projects/release_handler.cpp projects/variable_table.cpp
          state/primary_role.cpp deployment/primary_handler.cpp
  DEPENDS agora::actors_frameworks_service_model agora::actors_frameworks_kit
          agora::actors_frameworks_kit_placement agora::runtime_http_client)

agora_library(actors/frameworks/service_api ACTORS
  SOURCES api/api_call.cpp api/service_api.cpp api/app_filter.cpp
          api/routes/app_routes.cpp api/app_views.cpp
          api/routes/balancer_routes.cpp api/routes/bamboo_routes.cpp
          api/callback_sender.cpp api/routes/deletion_routes.cpp
          api/routes/volume_routes.cpp api/routes/move_routes.cpp api/routes/size_routes.cpp
          api/routes/workload_route.cpp api/routes/owner_routes.cpp
          api/routes/deployment_routes.cpp api/routes/explain_route.cpp
          api/routes/framework_routes.cpp api/group_reader.cpp
          api/routes/group_routes.cpp api/routes/node_routes.cpp
          api/routes/pod_routes.cpp api/pod_views.cpp
          api/routes/definition_routes.cpp api/routes/tenant_route.cpp
          api/route_table.cpp api/service_metrics.cpp api/routes/task_routes.cpp
          api/site_change.cpp api/site_codec.cpp api/routes/site_routes.cpp
          api/site_totals.cpp
          api/change_demands.cpp api/routes/canary_routes.cpp
          api/project_changes.cpp api/project_routes.cpp
          api/routes/traffic_routes.cpp api/routes/usage_routes.cpp
          api/routes/instance_reasons.cpp api/routes/primary_lines.cpp
          api/routes/doctor_routes.cpp api/routes/health_routes.cpp
          api/health_judge.cpp api/change_checks.cpp api/verdict_judge.cpp
          api/failed_releases.cpp api/release_views.cpp
          api/routes/release_routes.cpp api/routes/console_route.cpp
          api/routes/settings_routes.cpp api/routes/operator_routes.cpp
  DEPENDS agora::actors_frameworks_job_model
          agora::actors_frameworks_service_decisions agora::runtime_http_server
          agora::runtime_metrics agora::actors_frameworks_definition_api
          agora::actors_doctor)

agora_library(actors/frameworks/service ACTORS
  SOURCES service_host.cpp
  DEPENDS agora::actors_frameworks_kit_host agora::actors_frameworks_service_api)

# Its time goes into Protobuf and the log; -O2 would only slow the build.
foreach(part service service_api service_decisions service_model service_names)
  target_compile_options(agora_actors_frameworks_${part} PRIVATE ${AGORA_COLD_CODE})
endforeach()
