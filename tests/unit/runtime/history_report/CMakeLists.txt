# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_history_report_test
  SOURCES report_test.cpp typed_time_test.cpp
  DEPENDS agora::runtime_history_report)
