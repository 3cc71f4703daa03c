// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/images/build_protocol.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/sha256_stream.hpp"

#include <array>
#include <set>
#include <unistd.h>

namespace agora::images {

namespace {

constexpr uint32_t message_bytes_limit = uint32_t{32} << 20;

template <class Call, class Byte>
bool pass_all(Call call, int stream, Byte* bytes, size_t size) {
  for (size_t done = 0; done < size;)
    if (auto more = call(stream, bytes + done, size - done); more > 0)
      done += static_cast<size_t>(more);
    else if (more == 0 || errno != EINTR)
      return false;
  return true;
}

} // namespace

std::string base_image_name(const std::string& reference) {
  return encode_hex(sha256_of(reference));
}

std::vector<uint32_t> tcp_ports_of(const json_value& configuration) {
  std::set<uint32_t> ports;
  for (const auto& [name, empty] :
       configuration["config"]["ExposedPorts"].members())
    if (auto port = leading_number<uint32_t>(name);
        port > 0 && port <= UINT16_MAX
        && (name.ends_with("/tcp") || name.find('/') == std::string::npos))
      ports.insert(port);
  return {ports.begin(), ports.end()};
}

bool write_message(int stream, const json_value& message) {
  auto text = to_json(message);
  auto size = static_cast<uint32_t>(text.size());
  text.insert(0, reinterpret_cast<const char*>(&size), sizeof(size));
  return pass_all(::write, stream, text.data(), text.size());
}

result<json_value> read_message(int stream) {
  uint32_t size = 0;
  std::string text;
  auto is_whole
    = pass_all(::read, stream, reinterpret_cast<char*>(&size), sizeof(size))
      && size <= message_bytes_limit;
  text.resize(is_whole ? size : 0);
  if (!is_whole || !pass_all(::read, stream, text.data(), text.size()))
    return fail(errc::io_failed, "the build was interrupted");
  auto message = parse_json(text);
  if (message && !(*message)["error"].is_null())
    return fail(errc::io_failed, (*message)["error"].text());
  return message;
}

std::string hash_of_stream(int file) {
  sha256_stream hash;
  std::array<char, size_t{64} << 10> part; // NOLINT(*-member-init)
  for (;;) {
    auto size = ::read(file, part.data(), part.size());
    if (size <= 0)
      return size == 0 ? hash.finish() : "";
    hash.add({part.data(), static_cast<size_t>(size)});
  }
}

} // namespace agora::images
