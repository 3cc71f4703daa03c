# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(agora_load_model_test
  SOURCES client_book_test.cpp emulated_processes_test.cpp
          latency_histogram_test.cpp load_book_test.cpp load_totals_test.cpp
          register_desk_test.cpp
  DEPENDS agora::tests_agora_load_log_model agora::tests_agora_load_model)
