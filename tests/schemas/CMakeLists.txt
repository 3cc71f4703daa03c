# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite definitions openapi)
  agora_suite(schemas.${suite})
endforeach()
