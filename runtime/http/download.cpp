// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/download.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/http/system_ca_file.hpp"

#include <curl/curl.h>
#include <sys/sendfile.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <system_error>
#include <unistd.h>

namespace agora {

namespace {

constexpr uint64_t download_bytes_limit = uint64_t{16} << 30;
constexpr long connect_seconds = 30;
constexpr long stall_seconds = 60;
constexpr long download_seconds = 3600;
constexpr long redirects_limit = 10;

struct download_target {
  int file = -1;
  uint64_t bytes = 0;
  int error = 0;
};

size_t store_part(char* data, size_t, size_t size, void* context) {
  auto& target = *static_cast<download_target*>(context);
  target.bytes += size;
  if (target.bytes > download_bytes_limit)
    target.error = EFBIG;
  for (size_t done = 0; done < size && target.error == 0;) {
    auto written = ::write(target.file, data + done, size - done);
    if (written < 0)
      target.error = errno;
    else
      done += static_cast<size_t>(written);
  }
  return target.error == 0 ? size : 0;
}

} // namespace

status download(const std::string& url, int file) {
  const std::unique_ptr<CURL, void (*)(CURL*)> curl{curl_easy_init(),
                                                    curl_easy_cleanup};
  download_target target{file};
  std::array<char, CURL_ERROR_SIZE> detail{};
  auto code = CURLE_OK;
  auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK)
      code = curl_easy_setopt(curl.get(), option, value);
  };
  set(CURLOPT_ERRORBUFFER, detail.data());
  set(CURLOPT_URL, url.c_str());
  // Also for redirects: a server must not lead to a local file.
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  // Without TLS, a man in the middle could replace the downloaded program.
  if (ascii_lower(url).starts_with("https:"))
    set(CURLOPT_REDIR_PROTOCOLS_STR, "https");
  set(CURLOPT_FOLLOWLOCATION, 1L);
  set(CURLOPT_MAXREDIRS, redirects_limit);
  set(CURLOPT_USERAGENT, "agora-fetch");
  set(CURLOPT_FAILONERROR, 1L);
  set(CURLOPT_CONNECTTIMEOUT, connect_seconds);
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, stall_seconds);
  set(CURLOPT_TIMEOUT, download_seconds);
  set(CURLOPT_MAXFILESIZE_LARGE, curl_off_t{download_bytes_limit});
  set(CURLOPT_WRITEFUNCTION, store_part);
  set(CURLOPT_WRITEDATA, &target);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the fetcher has one thread.
  if (const auto* authorities = std::getenv("SSL_CERT_FILE"))
    set(CURLOPT_CAINFO, authorities);
  else if (const auto* bundle = system_ca_file())
    set(CURLOPT_CAINFO, bundle);
  if (code == CURLE_OK)
    code = curl_easy_perform(curl.get());
  long answer = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &answer);
  if (target.error != 0)
    return fail(errc::io_failed, std::generic_category().message(target.error));
  if (code != CURLE_OK && code != CURLE_HTTP_RETURNED_ERROR)
    return fail(errc::io_failed,
                detail[0] != 0 ? detail.data() : curl_easy_strerror(code));
  if (answer / 100 != 2)
    return fail(errc::io_failed, "HTTP status " + std::to_string(answer));
  return {};
}

bool copy_whole_file(int from, int to) {
  for (off_t offset = 0; static_cast<uint64_t>(offset) <= download_bytes_limit;)
    if (auto sent = ::sendfile(to, from, &offset, size_t{1} << 30); sent <= 0)
      return sent == 0;
  errno = EFBIG;
  return false;
}

} // namespace agora
