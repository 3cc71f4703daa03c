# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_scheduler_actor_test
  SOURCES framework_driver_actor_test.cpp framework_driver_leaders_test.cpp
          framework_driver_state_test.cpp
  DEPENDS agora::actors_scheduler)
