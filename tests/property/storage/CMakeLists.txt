# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(cluster)
agora_test(storage_property_test
  SOURCES log_members_property_test.cpp log_property_test.cpp
  DEPENDS agora::storage_log)
