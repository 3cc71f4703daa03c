# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_testing_test
  SOURCES test_cluster_test.cpp
  DEPENDS agora::testing)
