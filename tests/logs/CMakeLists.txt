# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite reading following)
  agora_suite(logs.${suite} IMPORTS security)
endforeach()
