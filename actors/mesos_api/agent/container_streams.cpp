// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/container_streams.hpp"

#include "runtime/base/text_file.hpp"

#include <sys/ioctl.h>

#include <poll.h>

namespace agora::mesos {

namespace {

using process_io = v1::agent::ProcessIO;

constexpr std::chrono::seconds heartbeat_interval{30};

/// How soon a worker notices that its client is gone.
constexpr int liveness_ms = 200;

} // namespace

output_stream::output_stream(const exchange& asked,
                             const std::string& content_type)
  : reply_(asked.reply),
    format_(accepted_codec(asked.request).value_or(codec::json)) {
  // A person may be reading in a pager.
  reply_->set_write_timeout(std::chrono::hours{24});
  if (content_type == recordio_type)
    reply_->begin_stream({{"Content-Type", content_type},
                          {"Message-Content-Type", media_type(format_)}});
  else
    reply_->begin_stream({{"Content-Type", media_type(format_)}});
  keep_alive();
}

void output_stream::send(const process_io& record) {
  reply_->write(to_record(encode(record, format_)));
  reply_->await_room();
}

void output_stream::write(frame_kind kind, const std::string& data) {
  process_io record;
  record.set_type(process_io::DATA);
  record.mutable_data()->set_type(kind == frame_kind::error
                                    ? process_io::Data::STDERR
                                    : process_io::Data::STDOUT);
  record.mutable_data()->set_data(data);
  send(record);
}

bool output_stream::keep_alive() {
  if (auto now = std::chrono::steady_clock::now(); now >= next_heartbeat_) {
    next_heartbeat_ = now + heartbeat_interval;
    process_io record;
    record.set_type(process_io::CONTROL);
    record.mutable_control()->set_type(process_io::Control::HEARTBEAT);
    record.mutable_control()
      ->mutable_heartbeat()
      ->mutable_interval()
      ->set_nanoseconds(std::chrono::nanoseconds{heartbeat_interval}.count());
    send(record);
  }
  return reply_->is_open();
}

void output_stream::copy_session(int fifo) {
  constexpr size_t record_bytes = size_t{64} << 10;
  std::string gathered;
  std::string data;
  auto gathered_kind = frame_kind::output;
  for (pollfd source{fifo, POLLIN, 0}; keep_alive();) {
    auto kind = frame_kind::output;
    auto has_frame = read_frame(fifo, kind, data);
    if (!gathered.empty()
        && (!has_frame || kind != gathered_kind
            || gathered.size() >= record_bytes))
      write(gathered_kind, std::exchange(gathered, {}));
    if (has_frame) {
      gathered_kind = kind;
      gathered += data;
    } else if (::poll(&source, 1, liveness_ms) > 0
               && (source.revents & POLLIN) == 0) {
      return;
    }
  }
}

input_stream::input_stream(exchange& asked)
  : asked_(asked),
    message_type_(
      ascii_lower(field_value(asked.request.headers, "Message-Content-Type"))) {
  records_.add(std::exchange(asked.request.body, {}));
}

std::optional<http_response> input_stream::check_headers() const {
  if (auto refusal = check_method(asked_.request, "POST"))
    return refusal;
  if (message_type_ == media_type(codec::json)
      || message_type_ == media_type(codec::protobuf))
    return std::nullopt;
  return text_response(
    message_type_.empty() ? 400 : 415,
    "Message-Content-Type must be application/json or application/x-protobuf");
}

result<std::optional<input_stream::record>> input_stream::next() {
  auto bytes = records_.next();
  for (; bytes && !*bytes; bytes = records_.next()) {
    auto part = asked_.reply->read_body();
    if (!part && records_.is_within_record())
      return fail(errc::malformed_message, "the request ends within a record");
    if (!part)
      return std::optional<record>{};
    records_.add(*part);
  }
  if (!bytes)
    return bytes.error();
  v1::agent::Call call;
  if (auto refusal = decode_call(
        {"POST", {}, {{"Content-Type", message_type_}}, std::move(**bytes), {}},
        call))
    return fail(errc::malformed_message, refusal->body);
  if (call.type() != v1::agent::Call::ATTACH_CONTAINER_INPUT)
    return fail(errc::invalid_argument,
                "only ATTACH_CONTAINER_INPUT can be streamed");
  return std::optional{std::move(*call.mutable_attach_container_input())};
}

bool input_stream::write_frame(int fifo, frame_kind kind,
                               std::string_view data) const {
  auto frame = make_frame(kind, data);
  for (pollfd room{fifo, POLLOUT, 0};
       ::write(fifo, frame.data(), frame.size()) < 0;
       ::poll(&room, 1, liveness_ms))
    if (errno != EAGAIN || !asked_.reply->is_open())
      return false;
  return true;
}

status input_stream::copy_to(int fifo) {
  for (auto is_read = true; is_read;) {
    auto one = next();
    if (!one || !*one)
      return one ? status{} : one.error();
    const auto& io = (*one)->process_io();
    const auto& window = io.control().tty_info().window_size();
    if (io.type() == process_io::DATA
        && io.data().type() == process_io::Data::STDIN) {
      std::string_view rest = io.data().data();
      do {
        is_read = write_frame(fifo, frame_kind::input,
                              rest.substr(0, frame_data_limit));
        rest.remove_prefix(std::min(rest.size(), frame_data_limit));
      } while (is_read && !rest.empty());
    } else if (io.type() == process_io::CONTROL
               && io.control().type() == process_io::Control::TTY_INFO) {
      const winsize size{static_cast<uint16_t>(window.rows()),
                         static_cast<uint16_t>(window.columns()), 0, 0};
      is_read
        = write_frame(fifo, frame_kind::window,
                      {reinterpret_cast<const char*>(&size), sizeof(size)});
    } else if (io.type() != process_io::CONTROL
               || io.control().type() != process_io::Control::HEARTBEAT) {
      return fail(errc::invalid_argument,
                  "a record must have STDIN data, TTY_INFO or a HEARTBEAT");
    }
  }
  return {};
}

} // namespace agora::mesos
