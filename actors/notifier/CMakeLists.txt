# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/doctor_reading
  SOURCES doctor_reading.cpp
  DEPENDS agora::actors_doctor agora::actors_notify agora::runtime_validation)

agora_library(actors/notifier ACTORS
  SOURCES doctor_source.cpp notifier.cpp notifier_machine.cpp remote_calls.cpp
  DEPENDS agora::actors_doctor_reading agora::actors_web)

foreach(cold agora_actors_doctor_reading agora_actors_notifier)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()
