# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Questions to the history and their answers, for the admin tool and for HTTP.
agora_library(runtime/history_report
  SOURCES csv.cpp question.cpp report.cpp report_rows.cpp typed_time.cpp
  DEPENDS agora::history_proto agora::runtime_calendar agora::runtime_json
          agora::runtime_node agora::runtime_time_zone)
target_compile_options(agora_runtime_history_report PRIVATE ${AGORA_COLD_CODE})
