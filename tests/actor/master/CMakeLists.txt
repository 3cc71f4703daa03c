# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(master_actor_test
  SOURCES master_actor_log_test.cpp master_actor_test.cpp master_node_test.cpp
          master_roles_test.cpp master_state_test.cpp master_tools_test.cpp
          body_intake_test.cpp call_receipts_test.cpp master_rotation_test.cpp
          master_upgrade_test.cpp
  DEPENDS agora::actors_master)
