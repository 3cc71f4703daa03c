# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite fewer_machines forgotten lone_master members secure_copy story
              use)
  agora_suite(history.${suite} IMPORTS security)
endforeach()
