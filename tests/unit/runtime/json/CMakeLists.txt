# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_json_test
  SOURCES json_codec_test.cpp json_value_test.cpp
  DEPENDS agora::proto agora::runtime_json agora::runtime_yaml)
