# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(storage/cluster
  SOURCES access/access_table.cpp agent_rules.cpp apply_agents.cpp
          apply_children.cpp apply_framework_state.cpp apply_frameworks.cpp
          apply_history.cpp apply_launches.cpp apply_operations.cpp
          apply_roles.cpp apply_tasks.cpp cluster_applier.cpp
          cluster_inspector.cpp cluster_loader.cpp cluster_records.cpp
          cluster_state.cpp digest_chain.cpp framework_rules.cpp
          framework_state_rules.cpp interned_string.cpp launch_rules.cpp
          maintenance_schedule.cpp nesting_rules.cpp operation_rules.cpp
          record_codec.cpp record_links.cpp role_rules.cpp state_keys.cpp
          stored_state.cpp task_rules.cpp
  DEPENDS agora::proto agora::runtime_base agora::runtime_resources
          agora::runtime_validation agora::storage_store)
