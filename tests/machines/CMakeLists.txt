# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# `tools/test-long machines` plays all cases.
agora_suite(machines.rolling_restart
  COMMAND /usr/bin/python3 -B play.py rolling-restart --quick
          --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
foreach(suite silent verdict job_verdict growth)
  agora_suite(machines.${suite})
endforeach()
