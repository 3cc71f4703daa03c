# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_resources_test
  SOURCES attributes_test.cpp dominant_share_test.cpp host_capacity_test.cpp
          ranges_test.cpp reservations_test.cpp resources_codec_test.cpp
          resources_test.cpp resources_text_test.cpp scalar_amount_test.cpp
          port_history_test.cpp
  DEPENDS agora::runtime_json agora::runtime_resources)
