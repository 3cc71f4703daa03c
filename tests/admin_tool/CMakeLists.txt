# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite connections exit_status history_filters large_sites unknown_keys
              new_command)
  agora_suite(admin_tool.${suite})
endforeach()
