# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(tools_agora_load_test
  SOURCES client_book_test.cpp emulated_processes_test.cpp
          latency_histogram_test.cpp load_book_test.cpp load_totals_test.cpp
          register_desk_test.cpp replay_test.cpp
  DEPENDS agora::tools_agora_load_log_model agora::tools_agora_load_model
          agora::tools_agora_load_replay)
