// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/operator/operator_table.hpp"

namespace agora::web {

using message_type = const google::protobuf::Descriptor* (*)();

/// One route below /agora/v1. It only says how an HTTP request becomes that of
/// a row of the operator table, which has the permission and does the work.
struct api_route {
  /// The method and the path. {name} is one of `takes`, and may have slashes.
  std::string_view line;
  /// Its operationId.
  std::string_view name;
  std::string_view summary;
  /// Empty if it has a handler of its own, and is here to be described.
  std::string_view row;
  /// The fields that a client may set; "*" for all of the message. They go by
  /// their last part, so "page.after" is `after`. Those that are not in the
  /// path are in the query of GET and DELETE, and otherwise in a JSON body.
  std::string_view takes = {};
  /// Null for an empty object.
  message_type answer = nullptr;
  /// For a row whose request is bytes, and for a route without a row.
  message_type request = nullptr;
  /// JSON of the fields that the route sets itself. For a row whose request is
  /// a string, what precedes the one value that it takes.
  std::string_view preset = {};
  /// The field that gets the body byte for byte. `takes` is then in the query.
  std::string_view raw_body = {};
  /// For a list that the row does not page: the fields that identify an item.
  std::string_view page_keys = {};
  /// Without a row, and for a row that checks each of its parts for itself.
  std::optional<permission> needs = {};
  /// A key of the body whose default would remove something, or be refused.
  std::string_view required = {};

  std::string_view method() const {
    return line.substr(0, line.find(' '));
  }

  std::string_view path() const {
    return line.substr(line.find(' ') + 1);
  }
};

std::span<const api_route> api_routes();

/// The rows that only nodes and schedulers use. Each other row has a route.
std::span<const std::string_view> internal_rows();

/// Null for a route without one.
const operator_row* row_of(const api_route& route);

permission permission_of(const api_route& route);

} // namespace agora::web
