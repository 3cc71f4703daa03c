# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# For tools/bench-log-vs-etcd, which builds it by name: nothing else needs etcd,
# or nghttp2.
find_library(AGORA_NGHTTP2_LIBRARY nghttp2)
find_path(AGORA_NGHTTP2_INCLUDE nghttp2/nghttp2.h)
mark_as_advanced(AGORA_NGHTTP2_LIBRARY AGORA_NGHTTP2_INCLUDE)
if(AGORA_NGHTTP2_LIBRARY AND AGORA_NGHTTP2_INCLUDE)
  add_executable(etcd_put_load EXCLUDE_FROM_ALL etcd_put_load.cpp
                 grpc_connection.cpp)
  set_target_properties(etcd_put_load PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/benchmarks)
  target_include_directories(etcd_put_load PRIVATE ${PROJECT_SOURCE_DIR})
  target_include_directories(etcd_put_load SYSTEM PRIVATE
    ${AGORA_NGHTTP2_INCLUDE})
  target_link_libraries(etcd_put_load PRIVATE
    agora::runtime_json agora::runtime_messaging agora::runtime_node
    agora::tests_agora_load_model agora_compile_options
    ${AGORA_NGHTTP2_LIBRARY})
endif()
