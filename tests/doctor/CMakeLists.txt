# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
foreach(suite drill findings runtime secure_cluster server_drill upgrade)
  agora_suite(doctor.${suite} IMPORTS services security)
endforeach()
# The master drills at a low priority. Beside other tests, an instrumented
# program would not even start in time.
if(AGORA_TEST_PATIENCE GREATER 1)
  set_tests_properties(doctor.drill PROPERTIES RUN_SERIAL ON)
endif()
