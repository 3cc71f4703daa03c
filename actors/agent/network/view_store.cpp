// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/view_store.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/base/replace_file.hpp"

#include <google/protobuf/util/delimited_message_util.h>

#include <fstream>
#include <sstream>
#include <unistd.h>
#include <utility>

namespace agora::network {

namespace {

std::string delimited(const Update& update) {
  std::ostringstream bytes;
  google::protobuf::util::SerializeDelimitedToOstream(update, &bytes);
  return bytes.str();
}

} // namespace

void view_journal::add(const Update& update, const network_view& view) {
  constexpr size_t least_room_bytes = 1 << 20;
  if (auto bytes = delimited(update); bytes.size() < room_bytes_) {
    pending_.bytes += bytes;
    room_bytes_ -= bytes.size();
    return;
  }
  pending_ = {.replaces = true, .bytes = delimited(view.snapshot())};
  room_bytes_ = pending_.bytes.size() + least_room_bytes;
}

std::optional<view_write> view_journal::take() {
  if (pending_.bytes.empty())
    return std::nullopt;
  return std::exchange(pending_, {});
}

void view_journal::forget_file() {
  if (!pending_.replaces)
    *this = {};
}

network_view load_view(const std::filesystem::path& file) {
  network_view view;
  std::ifstream stream{file};
  google::protobuf::io::IstreamInputStream input{&stream};
  for (Update update; google::protobuf::util::ParseDelimitedFromZeroCopyStream(
         &update, &input, nullptr);
       update.Clear())
    view.apply(update);
  return view;
}

status write_view(const std::filesystem::path& file, const view_write& write) {
  status err;
  if (write.replaces) {
    make_directories(file.parent_path(), 0700);
    err = replace_file(file, write.bytes);
  } else if (!(std::ofstream{file, std::ios::app} << write.bytes
                                                  << std::flush)) {
    err = fail(errc::io_failed, "cannot append to " + file.string());
  }
  if (err)
    ::unlink(file.c_str());
  return err;
}

} // namespace agora::network
