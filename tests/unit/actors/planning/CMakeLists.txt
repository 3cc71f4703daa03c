# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_planning_test
  SOURCES drill_test.cpp rebalance_test.cpp size_planner_test.cpp
          volume_users_test.cpp
  DEPENDS agora::actors_planning agora::tools_agora_advice)
