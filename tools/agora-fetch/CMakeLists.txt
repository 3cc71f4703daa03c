# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_package(LibArchive REQUIRED)
find_package(ZLIB REQUIRED)

agora_program(agora-fetch
  SOURCES cluster_runner.cpp
          disk_guard.cpp download_cache.cpp extraction.cpp image_pull.cpp
          layer_check.cpp layer_pull.cpp layer_stack.cpp layer_stream.cpp
          layer_unpack.cpp main.cpp manifest_head.cpp pull_tools.cpp
          backup_reader.cpp backup_writer.cpp
          dump_stream.cpp restic.cpp volume_runner.cpp
          base_pull.cpp build_runner.cpp store_pull.cpp
  DEPENDS agora::runtime_backup agora::runtime_http_client agora::runtime_isolation
          agora::runtime_images LibArchive::LibArchive ZLIB::ZLIB)
target_compile_options(agora-fetch PRIVATE ${AGORA_COLD_CODE})
