# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_master_test
  SOURCES backpressure_test.cpp cluster_version_test.cpp refused_calls_test.cpp
          agents/agent_hosts_test.cpp agents/agent_loss_test.cpp
          agents/agents_test.cpp agents/attachment_line_test.cpp
          agents/dial_back_test.cpp
          agents/drain_test.cpp agents/gone_agents_test.cpp
          demands/demands_test.cpp demands/gangs_test.cpp
          demands/preemption_test.cpp demands/restored_gangs_test.cpp
          demands/revocable_test.cpp demands/lending_test.cpp
          frameworks/absent_frameworks_test.cpp
          frameworks/framework_state_limits_test.cpp
          frameworks/framework_state_test.cpp frameworks/frameworks_test.cpp
          frameworks/nesting_test.cpp frameworks/standby_test.cpp
          frameworks/teardown_test.cpp
          leadership/digest_points_test.cpp leadership/master_standing_test.cpp
          leadership/waiting_reads_test.cpp
          offers/freed_port_table_test.cpp offers/launches_test.cpp
          offers/offers_test.cpp offers/operations_test.cpp
          offers/task_checks_test.cpp offers/task_validator_test.cpp
          operator/lists_test.cpp operator/own_view_test.cpp
          operator/quota_test.cpp operator/tool_reads_test.cpp
          security/access_test.cpp security/confinement_test.cpp
          security/login_test.cpp security/rotation_planner_test.cpp
          security/rotation_test.cpp
          tasks/executor_shutdown_test.cpp tasks/kill_cause_test.cpp
          tasks/batched_updates_test.cpp
          tasks/image_pulls_test.cpp
          tasks/tasks_test.cpp tasks/usage_test.cpp tasks/spare_updates_test.cpp
          frameworks/tenant_upgrade_test.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator)
agora_test(actors_master_transfers_test
  SOURCES transfers/transfers_test.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator)
agora_test(actors_master_network_test
  SOURCES network/addresses_test.cpp network/changes_test.cpp
          network/encryption_test.cpp
          network/paths_test.cpp network/requests_test.cpp
          network/services_test.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator
          agora::actors_agent_network)
