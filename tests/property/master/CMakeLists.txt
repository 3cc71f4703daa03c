# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(master_property_test
  SOURCES master_property_test.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator)
agora_test(order_planner_test
  SOURCES order_planner_test.cpp
  DEPENDS agora::actors_master_decisions)
agora_test(master_network_property_test
  SOURCES network_property_test.cpp
  DEPENDS agora::actors_master_decisions agora::actors_allocator)
