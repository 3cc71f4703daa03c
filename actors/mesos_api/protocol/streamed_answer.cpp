// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/protocol/streamed_answer.hpp"

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <utility>

namespace agora::mesos {

namespace {

namespace pb = google::protobuf;

/// The tag and the length of a field that holds a message.
std::string field_header(const pb::FieldDescriptor* field, size_t bytes) {
  constexpr uint32_t length_delimited = 2;
  std::array<uint8_t, 16> header{};
  auto* end = pb::io::CodedOutputStream::WriteTagToArray(
    static_cast<uint32_t>(field->number()) << 3U | length_delimited,
    header.data());
  return {header.data(),
          pb::io::CodedOutputStream::WriteVarint64ToArray(bytes, end)};
}

} // namespace

streamed_body::~streamed_body() {
  if (is_streaming_)
    reply_->abort();
}

bool streamed_body::write(std::string part) {
  if (std::exchange(is_streaming_, true))
    reply_->await_room();
  else
    reply_->begin_stream(headers_);
  reply_->write(std::make_shared<const std::string>(std::move(part)));
  return reply_->is_open();
}

http_response streamed_body::finish(std::string last) {
  if (!is_streaming_)
    return {200, headers_, std::move(last)};
  write(std::move(last));
  is_streaming_ = false;
  return answered();
}

json_answer::json_answer(const exchange& asked)
  : callback_(asked.query("jsonp")),
    prefix_(callback_.empty() ? "" : callback_ + "("),
    body_(asked.reply,
          {{"Content-Type",
            callback_.empty() ? "application/json" : "text/javascript"}}) {
  // nop
}

bool json_answer::flush() {
  if (size() < part_bytes)
    return true;
  return body_.write(prefix_.empty() ? take()
                                     : std::exchange(prefix_, {}) + take());
}

http_response json_answer::finish() {
  return body_.finish(prefix_ + take() + (callback_.empty() ? "" : ");"));
}

message_stream::message_stream(codec format, const pb::Message& head, sink send)
  : format_(format), send_(std::move(send)), root_(head.GetDescriptor()) {
  json_.object();
  put(head);
}

const pb::FieldDescriptor*
message_stream::find(const std::string& field) const {
  return (path_.empty() ? root_ : path_.back()->message_type())
    ->FindFieldByName(field);
}

void message_stream::end_list() {
  if (std::exchange(open_list_, nullptr) != nullptr)
    json_.end();
}

void message_stream::wrap_items() {
  std::string headers;
  for (auto i = path_.size(); i > 0; --i)
    headers.insert(0,
                   field_header(path_[i - 1], headers.size() + items_.size()));
  wrapped_.append(headers).append(items_);
  items_.clear();
}

void message_stream::put(const pb::Message& fields) {
  if (format_ == codec::protobuf) {
    fields.AppendToString(&items_);
    return;
  }
  end_list();
  const auto* reflection = fields.GetReflection();
  std::vector<const pb::FieldDescriptor*> set;
  reflection->ListFields(fields, &set);
  for (const auto* field : set) {
    json_.key(field->name());
    if (field->type() == pb::FieldDescriptor::TYPE_ENUM)
      json_.text(reflection->GetEnum(fields, field)->name());
    else if (field->type() == pb::FieldDescriptor::TYPE_DOUBLE)
      json_.number(reflection->GetDouble(fields, field));
    else
      json_.text(reflection->GetString(fields, field));
  }
}

void message_stream::enter(const std::string& field) {
  end_list();
  json_.key(field).object();
  if (format_ == codec::protobuf)
    wrap_items();
  path_.push_back(find(field));
}

void message_stream::leave() {
  end_list();
  json_.end();
  if (format_ == codec::protobuf)
    wrap_items();
  path_.pop_back();
}

bool message_stream::add(const std::string& field, const pb::Message& item) {
  const auto* list = find(field);
  if (format_ == codec::protobuf) {
    items_ += field_header(list, item.ByteSizeLong());
    item.AppendToString(&items_);
    if (items_.size() < part_bytes)
      return true;
    wrap_items();
    return send_(std::exchange(wrapped_, {}));
  }
  if (list != open_list_) {
    end_list();
    json_.key(field).array();
    open_list_ = list;
  }
  json_.message(item);
  return json_.size() < part_bytes || send_(json_.take());
}

std::string message_stream::finish() {
  while (!path_.empty())
    leave();
  end_list();
  return format_ == codec::json ? json_.end().take() : wrapped_ + items_;
}

} // namespace agora::mesos
