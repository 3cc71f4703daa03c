# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_package(Boost 1.81 REQUIRED)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)

agora_library(runtime/http_client
  SOURCES download.cpp http_client.cpp http_message.cpp mail_client.cpp
          grpc_client.cpp
  DEPENDS agora::runtime_base CURL::libcurl Threads::Threads)

add_library(agora_lazy_curl OBJECT lazy_curl.cpp)
target_link_libraries(agora_lazy_curl PRIVATE agora_compile_options
                      ${CMAKE_DL_LIBS})
target_include_directories(agora_lazy_curl SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
set_target_properties(agora_lazy_curl PROPERTIES CXX_VISIBILITY_PRESET hidden)

agora_library(runtime/http_server
  SOURCES connection_authentication.cpp connection_tunnel.cpp
          http_connection.cpp http_proxy.cpp
          http_server.cpp request_authentication.cpp request_guard.cpp
          response_compression.cpp route_pattern.cpp runtime_route.cpp
          viewer_reply.cpp
  DEPENDS agora::runtime_http_client agora::runtime_security_values
          agora::runtime_contract agora::runtime_json agora::runtime_metrics
          agora::runtime_workers_report
          $<BUILD_INTERFACE:Boost::headers> spdlog::spdlog ZLIB::ZLIB)

foreach(cold agora_runtime_http_client agora_runtime_http_server)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()
