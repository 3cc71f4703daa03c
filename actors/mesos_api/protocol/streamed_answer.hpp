// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/protocol/exchange.hpp"
#include "runtime/json/json_stream.hpp"

#include <vector>

namespace agora::mesos {

/// A large answer goes out in parts of about this size.
inline constexpr size_t part_bytes = size_t{256} << 10;

/// The body of a 200. Blocks while the client is behind, so it is for worker
/// threads. If it is dropped before `finish`, the client sees a broken stream.
class streamed_body {
public:
  streamed_body(http_reply_ptr reply, http_fields headers)
    : reply_(std::move(reply)), headers_(std::move(headers)) {
    // nop
  }

  streamed_body(const streamed_body&) = delete;
  streamed_body& operator=(const streamed_body&) = delete;
  ~streamed_body();

  /// False once the client is gone.
  bool write(std::string part);

  /// An ordinary response, if `last` is the only part.
  http_response finish(std::string last);

private:
  http_reply_ptr reply_;
  http_fields headers_;
  bool is_streaming_ = false;
};

/// The JSON answer of a legacy endpoint, with JSONP if the request asks for it.
class json_answer : public json_stream {
public:
  explicit json_answer(const exchange& asked);

  /// Sends what has gathered, if that is enough. False once the client is gone.
  bool flush();

  http_response finish();

private:
  std::string callback_;
  /// What the next part begins with.
  std::string prefix_;
  streamed_body body_;
};

/// Writes one large message list item by list item, in either codec. Protobuf
/// comes as several messages in a row, which every parser merges.
class message_stream {
public:
  /// Gets each part but the last. False stops the writer.
  using sink = std::function<bool(std::string)>;

  /// @param head The outermost message, with fields for `put` only.
  message_stream(codec format, const google::protobuf::Message& head,
                 sink send);

  /// Writes the enumerators, doubles and strings that `fields` has.
  void put(const google::protobuf::Message& fields);

  /// Until `leave`, writes into this field of the current message.
  void enter(const std::string& field);
  void leave();

  /// Appends to a list. Items of one list must follow each other.
  /// @returns false if the sink has stopped.
  bool add(const std::string& field, const google::protobuf::Message& item);

  /// Leaves all fields, and returns the last part.
  std::string finish();

private:
  const google::protobuf::FieldDescriptor* find(const std::string& field) const;
  void end_list();
  void wrap_items();

  codec format_;
  sink send_;
  const google::protobuf::Descriptor* root_;
  std::vector<const google::protobuf::FieldDescriptor*> path_;
  json_stream json_;
  const google::protobuf::FieldDescriptor* open_list_ = nullptr;
  /// Protobuf: fields of the current message, and complete outermost messages.
  std::string items_;
  std::string wrapped_;
};

} // namespace agora::mesos
