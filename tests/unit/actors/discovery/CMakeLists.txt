# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_discovery_test
  SOURCES machine_test.cpp name_table_test.cpp planners_test.cpp
          routing_test.cpp source_follower_test.cpp checks_test.cpp
          tenants_property_test.cpp tenants_test.cpp verification_test.cpp
          traffic_test.cpp reach_test.cpp keys_test.cpp answer_table_test.cpp
          port_listing_test.cpp source_filter_test.cpp
  DEPENDS agora::actors_discovery_outputs)
target_compile_definitions(actors_discovery_test PRIVATE
  AGORA_STORED_BALANCERS="${PROJECT_SOURCE_DIR}/tests/compatibility/balancers")
