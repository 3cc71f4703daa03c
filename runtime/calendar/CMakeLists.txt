# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_CCTZ_LIBRARY cctz REQUIRED)

agora_library(runtime/calendar
  SOURCES utc_time.cpp
  DEPENDS ${AGORA_CCTZ_LIBRARY})

agora_library(runtime/time_zone
  SOURCES time_zone.cpp
  DEPENDS agora::runtime_base ${AGORA_CCTZ_LIBRARY})
