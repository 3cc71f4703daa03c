// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/service_names.hpp"

#include "actors/projects/compose/model/compose_model.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::compose {

std::string id_segment(std::string_view name) {
  auto text = ascii_lower(name);
  for (auto& c : text)
    c = is_token({&c, 1}, "", 1) ? c : ' ';
  return join_words(split_words(text), "-");
}

std::string segment_of_service(std::string_view name) {
  auto last = id_segment(name);
  auto is_route = last == "restart" || last == "tasks" || last == "versions";
  return last + (is_route ? "-service" : "");
}

std::string url_variable_of(std::string_view service) {
  auto name = id_segment(service);
  for (auto& letter : name)
    letter = letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
  return name + "_URL";
}

std::string database_url_of(std::string_view service) {
  auto host = segment_of_service(service);
  return std::string{"postgresql://app:"}
           .append(placeholder_start)
           .append(host + "/password")
           .append(placeholder_end)
         + "@" + host + ":5432/app";
}

} // namespace agora::compose
