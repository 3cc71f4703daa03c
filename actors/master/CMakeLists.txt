# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What a master decides: plain C++.
agora_library(actors/master_decisions
  SOURCES framework_state_settings.cpp
          access/call_access.cpp access/cluster_authority.cpp
          access/confinement_planner.cpp access/credential_listing.cpp
          access/credential_table.cpp access/framework_names.cpp
          access/host_rules.cpp access/key_ring.cpp access/launch_access.cpp
          access/task_secrets.cpp
          access/user_lists.cpp access/cluster_name.cpp
          access/login_planner.cpp
          agents/agent_admission.cpp agents/agent_desk.cpp
          agents/agent_listing.cpp agents/agent_loss.cpp
          agents/attachment_line.cpp agents/attachment_sorter.cpp
          agents/drain_handler.cpp agents/identity_claims.cpp
          agents/machine_handler.cpp agents/maintenance_handler.cpp
          agents/dial_back.cpp agents/growth_handler.cpp
          announcements/agent_announcements.cpp announcements/agent_features.cpp
          announcements/preemptible_tasks.cpp
          demands/demand_codec.cpp demands/demand_handler.cpp
          demands/demand_listings.cpp demands/preemption_handler.cpp
          demands/restored_gang_handler.cpp
          framework_state/framework_state_desk.cpp
          framework_state/pending_writes.cpp framework_state/state_listing.cpp
          frameworks/confinement_gate.cpp frameworks/framework_desk.cpp
          frameworks/framework_subscriptions.cpp
          frameworks/mesos_subscription.cpp frameworks/standby_handler.cpp
          frameworks/teardown_handler.cpp
          leadership/digest_points.cpp leadership/master_standing.cpp
          leadership/version_raise.cpp
          leadership/waiting_bodies.cpp leadership/waiting_reads.cpp
          machine/call_receipts.cpp machine/master_backpressure.cpp
          machine/master_calls.cpp machine/master_deadlines.cpp
          machine/master_machine.cpp
          nesting/child_handler.cpp nesting/watch_handler.cpp
          nesting/tenant_upgrade_handler.cpp
          access/external_access.cpp external/attachment_planner.cpp
          external/external_handler.cpp external/external_requests.cpp
          external/volume_orders.cpp
          network/address_planner.cpp network/agent_feed.cpp
          network/drain_tracker.cpp network/machine_list.cpp
          network/encryption_rules.cpp network/network_handler.cpp
          network/network_requests.cpp network/network_validator.cpp
          network/network_viewer.cpp network/node_book.cpp
          network/path_book.cpp network/service_directory.cpp
          offers/accept_planner.cpp offers/accept_rules.cpp
          offers/volume_work_rules.cpp
          offers/check_validator.cpp offers/gang_launches.cpp
          offers/launch_outcomes.cpp offers/launch_terms.cpp
          offers/offer_desk.cpp offers/offer_sending.cpp
          offers/operation_handler.cpp offers/task_validator.cpp
          operator/cluster_changes.cpp operator/metric_listing.cpp
          operator/node_report_table.cpp operator/operator_table.cpp
          operator/own_view.cpp operator/request_access.cpp
          operator/project_requests.cpp operator/rows/access_rows.cpp
          operator/rows/cluster_rows.cpp operator/rows/volume_rows.cpp
          operator/rows/work_rows.cpp
          operator/sharing_listings.cpp operator/tool_desk.cpp
          operator/receipt_handler.cpp operator/tool_listings.cpp
          orphans/orphan_handler.cpp orphans/orphan_requests.cpp
          roles/role_forecast.cpp roles/role_handler.cpp roles/role_requests.cpp
          rotation/rotation_handler.cpp rotation/rotation_planner.cpp
          rotation/rotation_survey.cpp
          security/access_requests.cpp security/credential_requests.cpp
          security/secret_requests.cpp
          security/backup_target.cpp security/invitation_requests.cpp
          security/policy_requests.cpp security/sso_requests.cpp
          state/agent_book.cpp state/agent_loss_policy.cpp
          state/disk_quota_table.cpp state/framework_book.cpp
          state/framework_reports.cpp state/freed_port_table.cpp
          state/launch_overlay.cpp state/master_counters.cpp
          state/master_outbox.cpp state/offer_book.cpp state/status_backlog.cpp
          tasks/executor_shutdown.cpp tasks/launch_sender.cpp
          tasks/reconciliation_table.cpp tasks/task_desk.cpp
          tasks/task_kills.cpp tasks/task_origin.cpp
          tasks/image_pulls.cpp tasks/task_reconciliation.cpp
          tasks/task_relays.cpp
          tasks/reservation_finder.cpp
          tasks/task_statuses.cpp
          transfers/step_planner.cpp transfers/target_planner.cpp
          transfers/data_census.cpp transfers/restore_proof.cpp
          transfers/undo_planner.cpp
          transfers/transfer_handler.cpp transfers/transfer_requests.cpp
          transfers/volume_fence.cpp
          https/certificate_handler.cpp access/certificate_rules.cpp
          https/name_rules.cpp
          https/order_planner.cpp notify/channel_requests.cpp
  DEPENDS agora::actors_allocator agora::proto agora::runtime_placement
          agora::actors_doctor agora::https_proto agora::runtime_network
          agora::runtime_base agora::runtime_messaging agora::runtime_metrics
          agora::runtime_resources agora::runtime_validation
          agora::runtime_security_values agora::runtime_http_client
          agora::storage_cluster agora::storage_history agora::volume_proto)

agora_library(actors/master ACTORS
  SOURCES master_node.cpp
          actor/body_intake.cpp actor/history_requests.cpp
          actor/master_access.cpp actor/master_actor.cpp actor/master_role.cpp
          actor/master_tools.cpp actor/master_turn.cpp
          actor/master_upgrade.cpp
          history/gap_filling.cpp history/history_actor.cpp
          history/use_copying.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator_actor
          agora::actors_client agora::actors_gateway agora::actors_replication
          agora::storage_cluster agora::storage_log)
