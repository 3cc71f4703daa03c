// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Loading libcurl and its 30 libraries would be a third of the admin tool's
// start, and most commands send no HTTP. A program that links this file loads
// libcurl at its first call instead. If the program calls a function that is
// missing here, the linker adds libcurl as usual.
#include <curl/curl.h>

#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <dlfcn.h>

namespace {

/// Without the library, ends the process as the dynamic linker would have.
template <auto Function>
decltype(Function) load_from_curl(const char* name) {
  static void* const address = [name] {
    constexpr int exit_not_found = 127;
    auto* library = ::dlopen("libcurl.so.4", RTLD_LAZY);
    auto* found = library != nullptr ? ::dlsym(library, name) : nullptr;
    if (found == nullptr) {
      // NOLINTNEXTLINE(concurrency-mt-unsafe): each thread has its own error.
      std::fprintf(stderr, "cannot load libcurl: %s\n", ::dlerror());
      std::_Exit(exit_not_found);
    }
    return found;
  }();
  return reinterpret_cast<decltype(Function)>(address);
}

// The parameter of curl_url_get became const in libcurl 8.
#if LIBCURL_VERSION_MAJOR >= 8
using curl_url_argument = const CURLU*;
#else
using curl_url_argument = CURLU*;
#endif

} // namespace

#define AGORA_CURL(name) load_from_curl<&(name)>(#name)

CURLcode curl_global_init(long flags) {
  return AGORA_CURL(curl_global_init)(flags);
}

CURL* curl_easy_init() {
  return AGORA_CURL(curl_easy_init)();
}

void curl_easy_cleanup(CURL* curl) {
  AGORA_CURL(curl_easy_cleanup)(curl);
}

CURLcode curl_easy_perform(CURL* curl) {
  return AGORA_CURL(curl_easy_perform)(curl);
}

const char* curl_easy_strerror(CURLcode code) {
  return AGORA_CURL(curl_easy_strerror)(code);
}

curl_header* curl_easy_nextheader(CURL* easy, unsigned origin, int request,
                                  curl_header* prev) {
  return AGORA_CURL(curl_easy_nextheader)(easy, origin, request, prev);
}

curl_slist* curl_slist_append(curl_slist* list, const char* data) {
  return AGORA_CURL(curl_slist_append)(list, data);
}

void curl_slist_free_all(curl_slist* list) {
  AGORA_CURL(curl_slist_free_all)(list);
}

CURLM* curl_multi_init() {
  return AGORA_CURL(curl_multi_init)();
}

CURLMcode curl_multi_cleanup(CURLM* multi) {
  return AGORA_CURL(curl_multi_cleanup)(multi);
}

CURLMcode curl_multi_wakeup(CURLM* multi) {
  return AGORA_CURL(curl_multi_wakeup)(multi);
}

CURLMcode curl_multi_add_handle(CURLM* multi, CURL* curl) {
  return AGORA_CURL(curl_multi_add_handle)(multi, curl);
}

CURLMcode curl_multi_remove_handle(CURLM* multi, CURL* curl) {
  return AGORA_CURL(curl_multi_remove_handle)(multi, curl);
}

CURLMcode curl_multi_perform(CURLM* multi, int* running) {
  return AGORA_CURL(curl_multi_perform)(multi, running);
}

CURLMsg* curl_multi_info_read(CURLM* multi, int* msgs) {
  return AGORA_CURL(curl_multi_info_read)(multi, msgs);
}

CURLMcode curl_multi_poll(CURLM* multi, curl_waitfd* fds, unsigned nfds,
                          int timeout_ms, int* ret) {
  return AGORA_CURL(curl_multi_poll)(multi, fds, nfds, timeout_ms, ret);
}

CURLU* curl_url() {
  return AGORA_CURL(curl_url)();
}

void curl_url_cleanup(CURLU* handle) {
  AGORA_CURL(curl_url_cleanup)(handle);
}

CURLUcode curl_url_set(CURLU* handle, CURLUPart what, const char* part,
                       unsigned flags) {
  return AGORA_CURL(curl_url_set)(handle, what, part, flags);
}

CURLUcode curl_url_get(curl_url_argument handle, CURLUPart what, char** part,
                       unsigned flags) {
  return AGORA_CURL(curl_url_get)(handle, what, part, flags);
}

char* curl_easy_escape(CURL* handle, const char* string, int length) {
  return AGORA_CURL(curl_easy_escape)(handle, string, length);
}

char* curl_easy_unescape(CURL* handle, const char* string, int length,
                         int* outlength) {
  return AGORA_CURL(curl_easy_unescape)(handle, string, length, outlength);
}

void curl_free(void* p) {
  AGORA_CURL(curl_free)(p);
}

// These signatures are libcurl's, and their enumerations are as wide as an int.
#pragma GCC diagnostic ignored "-Wvarargs"

// The parentheses keep libcurl's macros of the same names from expanding.
CURLcode(curl_easy_getinfo)(CURL* curl, CURLINFO info, ...) {
  va_list rest;
  va_start(rest, info);
  auto* target = va_arg(rest, void*);
  va_end(rest);
  return AGORA_CURL(curl_easy_getinfo)(curl, info, target);
}

CURLcode(curl_easy_setopt)(CURL* curl, CURLoption option, ...) {
  auto set = [&](auto value) {
    return AGORA_CURL(curl_easy_setopt)(curl, option, value);
  };
  va_list rest;
  va_start(rest, option);
  // An option's number tells the type of its value.
  auto is_offset = option >= CURLOPTTYPE_OFF_T && option < CURLOPTTYPE_BLOB;
  auto code = option < CURLOPTTYPE_OBJECTPOINT ? set(va_arg(rest, long))
              : is_offset                      ? set(va_arg(rest, curl_off_t))
                                               : set(va_arg(rest, void*));
  va_end(rest);
  return code;
}
