# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_master_test
  SOURCES absent_frameworks_test.cpp access_test.cpp agent_hosts_test.cpp
          login_test.cpp
          agents_test.cpp attachment_line_test.cpp cluster_version_test.cpp
          confinement_test.cpp
          digest_points_test.cpp drain_test.cpp framework_state_limits_test.cpp
          framework_state_test.cpp frameworks_test.cpp gone_agents_test.cpp
          launches_test.cpp lists_test.cpp master_standing_test.cpp
          nesting_test.cpp offers_test.cpp operations_test.cpp own_view_test.cpp
          quota_test.cpp refused_calls_test.cpp standby_test.cpp
          task_checks_test.cpp task_validator_test.cpp tasks_test.cpp
          tool_reads_test.cpp waiting_reads_test.cpp backpressure_test.cpp
          teardown_test.cpp agent_loss_test.cpp freed_port_table_test.cpp
          kill_cause_test.cpp
          rotation_planner_test.cpp rotation_test.cpp
          usage_test.cpp
          demands_test.cpp gangs_test.cpp
          preemption_test.cpp revocable_test.cpp restored_gangs_test.cpp
          executor_shutdown_test.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator)
