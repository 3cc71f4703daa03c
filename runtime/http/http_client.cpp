// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_client.hpp"

#include "runtime/http/kept_connections.hpp"
#include "runtime/http/system_ca_file.hpp"
#include "runtime/process/network_namespace.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <atomic>
#include <fcntl.h>
#include <map>
#include <mutex>
#include <sched.h>
#include <thread>
#include <unistd.h>

namespace agora {

/// One request with its libcurl handle, which points into it.
class curl_transfer {
public:
  curl_transfer(http_request request, http_client_options options)
    : request_(std::move(request)), options_(std::move(options)) {
    for (const auto& [name, value] : request_.headers)
      add_header(std::string{name}.append(": ").append(value));
    add_header("Expect:");
    if (!options_.token.empty() && request_.target.starts_with("https://"))
      add_header("Authorization: Bearer " + options_.token);
    if (!options_.ca.empty()) {
      curl_blob ca{options_.ca.data(), options_.ca.size(), CURL_BLOB_NOCOPY};
      set(CURLOPT_CAINFO_BLOB, &ca);
      set(CURLOPT_CAINFO, nullptr);
      set(CURLOPT_CAPATH, nullptr);
      // A node then shows the cluster's certificate: see http_certificate.
      set(CURLOPT_SSL_ENABLE_ALPN, 0L);
    } else if (static const auto* file = system_ca_file(); file != nullptr) {
      set(CURLOPT_CAINFO, file);
    }
    if (options_.check_server != nullptr) {
      set(CURLOPT_PREREQFUNCTION, on_connected);
      set(CURLOPT_PREREQDATA, this);
    }
    set(CURLOPT_URL, request_.target.c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PROXY, "");
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_NOSIGNAL, 1L);
    // A timeout does not wait for a slow name lookup, and stall other requests.
    set(CURLOPT_QUICK_EXIT, 1L);
    set(CURLOPT_USERAGENT, options_.user_agent.c_str());
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_WRITEFUNCTION, on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_SOCKOPTFUNCTION, on_socket);
    if (!options_.request_target.empty())
      set(CURLOPT_REQUEST_TARGET, options_.request_target.c_str());
    if (!options_.unix_socket.empty())
      set(CURLOPT_UNIX_SOCKET_PATH, options_.unix_socket.c_str());
    if (!options_.network_namespace.empty()) {
      set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
      set(CURLOPT_OPENSOCKETDATA, this);
      // Connections are cached by address, whatever their namespace.
      set(CURLOPT_FRESH_CONNECT, 1L);
      set(CURLOPT_FORBID_REUSE, 1L);
    }
    if (options_.connect != nullptr)
      use_own_connections();
    set_method();
    set_limits();
  }

  curl_transfer(const curl_transfer&) = delete;
  curl_transfer& operator=(const curl_transfer&) = delete;

  CURL* handle() const {
    return curl_.get();
  }

  result<http_response> finish(CURLcode code) {
    if (refusal_)
      return refusal_;
    if (too_large_)
      return fail(errc::too_large, "the response is too large");
    if (code == CURLE_ABORTED_BY_CALLBACK)
      code = CURLE_OPERATION_TIMEDOUT;
    if (code != CURLE_OK && !satisfied_)
      return fail(error_of(code), curl_easy_strerror(code));
    response_.status = status_code();
    for (curl_header* header = nullptr;
         (header = curl_easy_nextheader(handle(), CURLH_HEADER, -1, header))
         != nullptr;)
      response_.headers.emplace_back(header->name, header->value);
    return std::move(response_);
  }

private:
  template <class Value>
  void set(CURLoption option, Value value) {
    curl_easy_setopt(handle(), option, value);
  }

  void add_header(const std::string& line) {
    headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
  }

  void use_own_connections() {
    // With a Unix socket, libcurl resolves no name. It still reuses connections
    // by the URL's host.
    set(CURLOPT_UNIX_SOCKET_PATH, "/relayed");
    set(CURLOPT_OPENSOCKETFUNCTION, connect_socket);
    set(CURLOPT_OPENSOCKETDATA, this);
    set(CURLOPT_SOCKOPTFUNCTION, on_connected_socket);
  }

  void set_method() {
    if (request_.method == "HEAD") {
      set(CURLOPT_NOBODY, 1L);
    } else if (options_.next_part) {
      set(CURLOPT_POST, 1L);
      set(CURLOPT_READFUNCTION, on_read);
      set(CURLOPT_READDATA, this);
    } else if (request_.method != "GET") {
      set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
      set(CURLOPT_POSTFIELDSIZE_LARGE,
          static_cast<curl_off_t>(request_.body.size()));
      set(CURLOPT_POSTFIELDS, request_.body.data());
      // libcurl would repeat the request if a reused connection broke.
      if (options_.is_repeatable)
        return;
      set(CURLOPT_FRESH_CONNECT, 1L);
      set(CURLOPT_FORBID_REUSE, 1L);
    }
  }

  void set_limits() {
    const long timeout = options_.timeout.count();
    const long connect = options_.connect_timeout.count();
    set(CURLOPT_CONNECTTIMEOUT_MS,
        connect > 0 ? std::min(connect, timeout) : timeout);
    if (!options_.next_part && !options_.on_data)
      set(CURLOPT_TIMEOUT_MS, timeout);
    if (!options_.next_part && (options_.on_data || options_.is_replaced)) {
      set(CURLOPT_XFERINFOFUNCTION, on_progress);
      set(CURLOPT_XFERINFODATA, this);
      set(CURLOPT_NOPROGRESS, 0L);
    }
    if (!options_.verify_certificate) {
      set(CURLOPT_SSL_VERIFYPEER, 0L);
      set(CURLOPT_SSL_VERIFYHOST, 0L);
    }
    if (options_.until == http_progress::connected)
      set(CURLOPT_CONNECT_ONLY, 1L);
    // A probe must find out whether the server still accepts connections.
    if (options_.until != http_progress::body)
      set(CURLOPT_FORBID_REUSE, 1L);
  }

  int status_code() const {
    long code = 0;
    curl_easy_getinfo(handle(), CURLINFO_RESPONSE_CODE, &code);
    return static_cast<int>(code);
  }

  errc error_of(CURLcode code) const {
    long sent_bytes = 0;
    curl_easy_getinfo(handle(), CURLINFO_REQUEST_SIZE, &sent_bytes);
    if (code == CURLE_OPERATION_TIMEDOUT && sent_bytes == 0
        && options_.connect_timeout.count() > 0)
      return errc::unreachable;
    if (code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST)
      return errc::unreachable;
    if (code == CURLE_PEER_FAILED_VERIFICATION)
      return errc::unauthenticated;
    return code == CURLE_OPERATION_TIMEDOUT ? errc::timeout : errc::io_failed;
  }

  static curl_socket_t open_socket(void* context, curlsocktype,
                                   curl_sockaddr* to) {
    const auto& path
      = static_cast<curl_transfer*>(context)->options_.network_namespace;
    curl_socket_t made = CURL_SOCKET_BAD;
    // A socket stays in the namespace of the thread that made it.
    run_within(path, [&] {
      made = ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    });
    return made;
  }

  static curl_socket_t connect_socket(void* context, curlsocktype,
                                      curl_sockaddr*) {
    auto& self = *static_cast<curl_transfer*>(context);
    const auto& url = self.request_.target;
    auto start = url.find("//") + 2;
    auto made = self.options_.connect(
      url.substr(start, url.find_first_of("/?", start) - start));
    if (made)
      return made->release();
    // Callers take only this code as the proof that nothing was sent.
    self.refusal_ = code_of(made.error()) == errc::timeout
                      ? fail(errc::unreachable, text_of(made.error()))
                      : made.error();
    return CURL_SOCKET_BAD;
  }

  static int on_connected_socket(void*, curl_socket_t, curlsocktype) {
    return CURL_SOCKOPT_ALREADY_CONNECTED;
  }

  /// A program that this one starts must not keep its connections open.
  static int on_socket(void*, curl_socket_t socket, curlsocktype) {
    ::fcntl(socket, F_SETFD, FD_CLOEXEC);
    return CURL_SOCKOPT_OK;
  }

  bool trusts_server() {
    curl_tlssessioninfo* tls = nullptr;
    if (options_.check_server != nullptr
        && curl_easy_getinfo(handle(), CURLINFO_TLS_SSL_PTR, &tls) == CURLE_OK
        && tls->backend == CURLSSLBACKEND_OPENSSL && tls->internals != nullptr)
      refusal_ = options_.check_server(static_cast<ssl_st*>(tls->internals));
    return !refusal_;
  }

  /// Runs before the request is sent, also on a reused connection.
  static int on_connected(void* context, char*, char*, int, int) {
    return static_cast<curl_transfer*>(context)->trusts_server()
             ? CURL_PREREQFUNC_OK
             : CURL_PREREQFUNC_ABORT;
  }

  static size_t on_read(char* data, size_t, size_t size, void* context) {
    auto& self = *static_cast<curl_transfer*>(context);
    auto& unsent = self.request_.body;
    if (unsent.empty())
      unsent = self.options_.next_part();
    auto count = unsent.copy(data, size);
    unsent.erase(0, count);
    return count;
  }

  static size_t on_body(char* data, size_t, size_t size, void* context) {
    auto& self = *static_cast<curl_transfer*>(context);
    if (!self.trusts_server())
      return 0;
    if (self.options_.until == http_progress::header)
      self.satisfied_ = true;
    else if (self.options_.on_data && self.status_code() == 200)
      self.satisfied_ = !self.options_.on_data({data, size});
    else
      self.response_.body.append(data, size);
    self.heard_ = std::chrono::steady_clock::now();
    self.too_large_ = self.response_.body.size() > self.options_.body_bytes;
    return self.satisfied_ || self.too_large_ ? 0 : size;
  }

  static int on_progress(void* context, curl_off_t, curl_off_t, curl_off_t,
                         curl_off_t) {
    return static_cast<curl_transfer*>(context)->gives_up() ? 1 : 0;
  }

  bool gives_up() {
    auto now = std::chrono::steady_clock::now();
    if (now - heard_ > options_.timeout)
      return true;
    if (!options_.is_replaced
        || now - std::max(heard_, checked_) < std::chrono::seconds{1})
      return false;
    auto is_replaced = options_.is_replaced();
    checked_ = std::chrono::steady_clock::now();
    return is_replaced;
  }

  http_request request_;
  http_client_options options_;
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_{
    nullptr, curl_slist_free_all};
  std::unique_ptr<CURL, void (*)(CURL*)> curl_{curl_easy_init(),
                                               curl_easy_cleanup};
  http_response response_;
  std::chrono::steady_clock::time_point heard_
    = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point checked_;
  /// Why this client has ended the exchange itself.
  status refusal_;
  bool satisfied_ = false;
  bool too_large_ = false;
};

namespace {

void initialize_curl() {
  static std::once_flag once;
  std::call_once(once, [] {
    curl_global_init(CURL_GLOBAL_DEFAULT);
  });
}

} // namespace

result<http_response> http_exchange(http_request request,
                                    const http_client_options& options) {
  initialize_curl();
  curl_transfer one{std::move(request), options};
  return one.finish(curl_easy_perform(one.handle()));
}

result<http_response>
http_exchange_on_kept_connection(http_request request,
                                 const http_client_options& options) {
  constexpr int progress_ms = 1'000;
  initialize_curl();
  // It owns the connections.
  thread_local const std::unique_ptr<CURLM, CURLMcode (*)(CURLM*)> multi{
    curl_multi_init(), curl_multi_cleanup};
  curl_transfer one{std::move(request), options};
  auto bad = curl_multi_add_handle(multi.get(), one.handle());
  int running = 0;
  while (bad == CURLM_OK
         && curl_multi_perform(multi.get(), &running) == CURLM_OK
         && running > 0)
    bad = curl_multi_poll(multi.get(), nullptr, 0, progress_ms, nullptr);
  const auto* done = curl_multi_info_read(multi.get(), &running);
  auto answer
    = one.finish(done != nullptr ? done->data.result : CURLE_FAILED_INIT);
  curl_multi_remove_handle(multi.get(), one.handle());
  return answer;
}

struct http_client::engine {
  struct job {
    std::unique_ptr<curl_transfer> what;
    callback done;
  };

  void run() {
    constexpr int idle_ms = 10'000;
    // A transfer notices silence only when libcurl runs.
    constexpr int busy_ms = 1'000;
    while (!stopping) {
      take_queued();
      int count = 0;
      curl_multi_perform(multi, &count);
      while (auto* message = curl_multi_info_read(multi, &count))
        finish(message->easy_handle, message->data.result);
      curl_multi_poll(multi, nullptr, 0, running.empty() ? idle_ms : busy_ms,
                      nullptr);
    }
    for (auto& entry : running)
      curl_multi_remove_handle(multi, entry.first);
  }

  void take_queued() {
    const std::lock_guard guard{mutex};
    for (auto& next : std::exchange(queued, {})) {
      auto* handle = next.what->handle();
      curl_multi_add_handle(multi, handle);
      running.emplace(handle, std::move(next));
    }
  }

  void finish(CURL* handle, CURLcode code) {
    auto ended = std::move(running.extract(handle).mapped());
    auto answer = ended.what->finish(code);
    curl_multi_remove_handle(multi, handle);
    --open;
    ended.done(std::move(answer));
  }

  std::mutex mutex;
  std::vector<job> queued;
  CURLM* multi = nullptr;
  std::thread thread;
  std::map<CURL*, job> running;
  std::atomic<size_t> open{0};
  std::atomic<bool> stopping{false};
};

http_client::http_client() : engine_(std::make_unique<engine>()) {
  // nop
}

http_client::~http_client() {
  if (engine_->multi == nullptr)
    return;
  engine_->stopping = true;
  curl_multi_wakeup(engine_->multi);
  engine_->thread.join();
  engine_->running.clear();
  curl_multi_cleanup(engine_->multi);
}

void http_client::send(http_request request, http_client_options options,
                       callback done) {
  if (engine_->open >= requests_limit)
    return done(fail(errc::limit_reached, "too many requests are in flight"));
  ++engine_->open;
  initialize_curl();
  auto what
    = std::make_unique<curl_transfer>(std::move(request), std::move(options));
  const std::lock_guard guard{engine_->mutex};
  engine_->queued.push_back({std::move(what), std::move(done)});
  if (engine_->multi == nullptr) {
    engine_->multi = curl_multi_init();
    engine_->thread = std::thread{&engine::run, engine_.get()};
  }
  curl_multi_wakeup(engine_->multi);
}

} // namespace agora
