# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What a master decides: plain C++.
agora_library(actors/master_decisions
  SOURCES access/access_requests.cpp access/cluster_authority.cpp
          access/host_rules.cpp access/key_ring.cpp roles/retained_requests.cpp
          rotation/rotation_handler.cpp rotation/rotation_planner.cpp
          rotation/rotation_survey.cpp
          access/credential_listing.cpp access/credential_requests.cpp
          access/credential_table.cpp access/launch_access.cpp
          access/confinement_planner.cpp access/framework_names.cpp
          access/policy_requests.cpp roles/disk_quota_table.cpp
          access/confinement_gate.cpp
          access/login_planner.cpp access/sso_requests.cpp
          access/request_access.cpp agents/agent_announcements.cpp
          agents/agent_book.cpp agents/agent_desk.cpp agents/attachment_line.cpp
          agents/attachment_sorter.cpp agents/drain_handler.cpp
          agents/identity_claims.cpp agents/machine_handler.cpp
          core/master_calls.cpp core/master_machine.cpp core/master_outbox.cpp
          framework_state/framework_state_desk.cpp
          framework_state/pending_writes.cpp framework_state/state_listing.cpp
          framework_state_settings.cpp frameworks/framework_book.cpp
          frameworks/framework_desk.cpp frameworks/mesos_subscription.cpp
          frameworks/standby_handler.cpp frameworks/status_backlog.cpp
          leadership/digest_points.cpp leadership/master_standing.cpp
          leadership/waiting_bodies.cpp
          leadership/waiting_reads.cpp nesting/child_handler.cpp
          nesting/framework_reports.cpp nesting/watch_handler.cpp
          offers/accept_planner.cpp offers/check_validator.cpp
          offers/launch_overlay.cpp offers/offer_book.cpp offers/offer_desk.cpp
          offers/operation_handler.cpp offers/task_validator.cpp
          operator/cluster_changes.cpp operator/metric_listing.cpp
          operator/operator_table.cpp operator/own_view.cpp
          operator/sharing_listings.cpp operator/sharing_requests.cpp
          operator/tool_desk.cpp operator/tool_listings.cpp
          roles/role_forecast.cpp roles/role_handler.cpp tasks/task_desk.cpp
          tasks/task_statuses.cpp core/master_deadlines.cpp
          agents/agent_features.cpp core/master_counters.cpp
          agents/agent_listing.cpp tasks/file_relay.cpp
          core/master_backpressure.cpp frameworks/teardown_handler.cpp
          tasks/reconciliation_table.cpp
          tasks/launch_sender.cpp agents/agent_loss.cpp
          agents/agent_loss_policy.cpp offers/freed_port_table.cpp operator/orphan_requests.cpp
          tasks/orphan_handler.cpp tasks/task_kills.cpp tasks/task_origin.cpp
          tasks/usage_relay.cpp
          demands/demand_codec.cpp demands/demand_handler.cpp
          demands/demand_listings.cpp demands/preemptible_tasks.cpp
          demands/preemption_handler.cpp offers/gang_launches.cpp
          offers/launch_terms.cpp offers/offer_sending.cpp
          operator/node_report_table.cpp demands/restored_gang_handler.cpp
          core/call_receipts.cpp tasks/executor_shutdown.cpp
  DEPENDS agora::actors_allocator agora::proto agora::runtime_placement
          agora::actors_doctor
          agora::runtime_base agora::runtime_messaging agora::runtime_metrics
          agora::runtime_resources agora::runtime_validation
          agora::storage_cluster agora::storage_history)

agora_library(actors/master ACTORS
  SOURCES master_actor.cpp master_node.cpp access/master_access.cpp
          leadership/master_role.cpp leadership/master_turn.cpp
          leadership/body_intake.cpp
          operator/master_tools.cpp history/gap_filling.cpp
          history/history_actor.cpp history/history_requests.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator_actor
          agora::actors_client agora::actors_gateway agora::actors_replication
          agora::storage_cluster agora::storage_log)
