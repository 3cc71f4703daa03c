# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(allocator_property_test
  SOURCES allocation_property_test.cpp fairness_property_test.cpp
          demand_property_test.cpp
  DEPENDS agora::actors_allocator)
