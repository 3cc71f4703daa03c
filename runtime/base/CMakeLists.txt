# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Only headers, which no header of ours includes. Without it, stop here.
find_path(AGORA_UTFCPP utf8cpp/utf8.h REQUIRED)

agora_library(runtime/base
  SOURCES format_instance.cpp logfmt.cpp
          check.cpp directories.cpp mesos_duration.cpp replace_file.cpp
          result.cpp text_file.cpp utf8.cpp words.cpp
          spare_descriptors.cpp recent_log.cpp transient_monitor.cpp
          human_amounts.cpp read_file.cpp short_id.cpp
  DEPENDS CAF::core spdlog::spdlog)
