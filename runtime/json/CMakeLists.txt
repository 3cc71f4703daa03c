# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/json
  SOURCES base64.cpp json_reader.cpp json_value.cpp json_writer.cpp
          json_diff.cpp json_strings.cpp syntax_error.cpp
  DEPENDS agora::proto agora::runtime_base protobuf::libprotobuf)
