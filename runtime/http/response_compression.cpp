// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/response_compression.hpp"

#include "runtime/base/text_file.hpp"

#include <zlib.h>

namespace agora {

namespace {

bool accepts_gzip(std::string_view accept_encoding) {
  auto list = ascii_lower(accept_encoding);
  std::erase(list, ' ');
  auto at = list.find("gzip");
  if (at == std::string::npos)
    return false;
  auto weight = list.substr(at, list.find(',', at) - at);
  return !weight.starts_with("gzip;q=")
         || weight.find_first_of("123456789") != std::string::npos;
}

} // namespace

void compress_response(http_response& response,
                       std::string_view accept_encoding) {
  constexpr size_t smallest_body = 1024;
  constexpr int gzip_window_bits = 15 + 16;
  constexpr int memory_level = 8;
  z_stream stream{};
  if (response.body.size() < smallest_body || !accepts_gzip(accept_encoding)
      || deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, gzip_window_bits,
                      memory_level, Z_DEFAULT_STRATEGY)
           != Z_OK)
    return;
  std::string packed(deflateBound(&stream, response.body.size()), 0);
  stream.next_in = reinterpret_cast<Bytef*>(response.body.data());
  stream.avail_in = static_cast<uInt>(response.body.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  if (deflate(&stream, Z_FINISH) == Z_STREAM_END) {
    response.body = packed.substr(0, stream.total_out);
    response.headers.emplace_back("Content-Encoding", "gzip");
    response.headers.emplace_back("Vary", "Accept-Encoding");
  }
  deflateEnd(&stream);
}

} // namespace agora
