// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// Labels of an app, KEY=VALUE with zero bytes between them; the key RULE is its
// rule. Whatever they are, no syntax of theirs reaches an output.
#include "actors/discovery/haproxy/haproxy_config.hpp"
#include "actors/discovery/nginx/nginx_output.hpp"
#include "actors/discovery/routing/route_table.hpp"
#include "runtime/base/check.hpp"
#include "tests/fuzz/fuzz_target.hpp"

namespace {

using namespace agora;
using namespace agora::discovery;

service_ptr service_with(std::string_view text) {
  auto made = std::make_shared<catalog::Service>();
  made->set_framework("f");
  auto& definition = *made->mutable_definition();
  definition.set_id("/a");
  for (auto port : {1, 2})
    definition.add_ports()->set_service_port(port);
  for (const auto& entry : split_words(text, {"\0", 1})) {
    auto key = entry.substr(0, entry.find('='));
    auto value = entry.substr(std::min(key.size() + 1, entry.size()));
    if (key == "RULE") {
      definition.set_rule(value);
    } else {
      auto& label = *definition.add_labels();
      label.set_key("HAPROXY_" + key);
      label.set_value(value);
    }
  }
  return made;
}

void check_texts(const route& routing) {
  const auto& settings = routing.settings;
  auto texts = settings.allowed_networks;
  texts.insert(texts.end(), {settings.balance, settings.certificate,
                             settings.stripped_path, settings.bind_address});
  for (const auto& match : routing.matches)
    texts.insert(texts.end(), {match.host, match.path});
  for (const auto& text : texts)
    AGORA_CHECK(
      text.empty()
      || is_token(text,
                  text == settings.balance ? "_-() " : "/.-_~%:@+,=", 1024));
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  route_table table{{}};
  table.put("f/a", service_with(fuzz::text_of(data, size)));
  haproxy_layout layout;
  layout.http = layout.https = node_address{"127.0.0.1", 80};
  for (const auto& entry : table.take_changes()) {
    nginx_keys_of(*entry.second);
    for (const auto& [name, one] : entry.second->backends) {
      AGORA_CHECK(is_token(name, "._-:", 200));
      check_texts(one.routing);
      render_haproxy_config(layout, {{name, &one}}, {}, "");
    }
  }
  return 0;
}
