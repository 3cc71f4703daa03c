# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_testing_test
  SOURCES backpressure_test.cpp test_cluster_test.cpp
  DEPENDS agora::testing)
