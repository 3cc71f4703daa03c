# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# `agora import` uses these too.
agora_library(actors/frameworks/job_translation
  SOURCES job_translation.cpp ../chronos/chronos_codec.cpp
          ../chronos/chronos_schedule.cpp ../chronos/chronos_task.cpp
          ../metronome/metronome_codec.cpp
  DEPENDS agora::actors_frameworks_job_model)

agora_library(actors/frameworks/job_adapters
  SOURCES adapter_call.cpp ../chronos/chronos_routes.cpp
          ../chronos/chronos_views.cpp ../metronome/metronome_routes.cpp
          ../metronome/metronome_views.cpp
  DEPENDS agora::actors_frameworks_job_api
          agora::actors_frameworks_job_translation agora::runtime_calendar)

foreach(part adapters translation)
  target_compile_options(agora_actors_frameworks_job_${part} PRIVATE
                         ${AGORA_COLD_CODE})
endforeach()
