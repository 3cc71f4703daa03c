# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_base_test
  SOURCES compact_queue_test.cpp deadline_queue_test.cpp result_test.cpp
          text_file_test.cpp utf8_test.cpp wakeup_timer_test.cpp
          logfmt_test.cpp transient_monitor_test.cpp
  DEPENDS agora::runtime_base)
