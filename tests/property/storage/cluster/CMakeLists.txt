# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(storage_cluster_property_test
  SOURCES cluster_property_test.cpp
  DEPENDS agora::storage_cluster)
