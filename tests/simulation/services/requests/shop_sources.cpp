// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/shop_sources.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/contract/built_images.hpp"

namespace agora::simulation {

namespace {

json_value mount_of_volume(const std::string& volume) {
  const json_value mount
    = json_object{{"shared", volume}, {"containerPath", "/data"}};
  return json_object{{"volumes", json_array(1, mount)}};
}

json_value shop_service(const std::string& command) {
  auto fields = *parse_json(R"({"cpus": 0.1, "mem": 16,
    "env": {"PASSWORD": {"secret": "password"}},
    "secrets": {"password": {"source": "shop/password"}}})");
  return fields.set("cmd", command);
}

json_value shop_app(const std::string& command, const char* image,
                    const std::string& volume) {
  return shop_service(command)
    .set("image", image)
    .set("container", mount_of_volume(volume))
    .set("afterJobs", json_array(1, "/shop/migrate"))
    .set("portDefinitions", json_array{})
    .set("maxLaunchDelaySeconds", 4);
}

} // namespace

std::string shop_sources::built_image() const {
  constexpr size_t digest_digits = 64;
  return std::string{built_image_prefix} + "shop/web@sha256:"
         + std::string(digest_digits - version.size(), '0') + version;
}

compose::Translation shop_sources::translate() const {
  compose::Translation sent;
  auto add = [&](const char* kind, const std::string& id, json_value fields) {
    *sent.add_objects() = compose::encode_object({kind, id, std::move(fields)});
  };
  add("volume", bind, json_object{{"size", "10MiB"}});
  add("volume", shop_database, json_object{{"size", "10MiB"}});
  add("app", "/shop/web", shop_app("serve " + version, "shop/web", bind));
  add("app", "/shop/db",
      shop_app("store " + version, "oci:/image", shop_database));
  add("job", "/shop/migrate",
      shop_service("migrate " + version)
        .set("once", true)
        .set("atMostOnce", true));
  add("job", "/shop/report",
      shop_service("report " + version)
        .set("schedule", json_object{{"repeat", "R//PT10S"}}));
  auto& secret = *sent.add_secrets();
  secret.set_name("shop/password");
  secret.set_value(password);
  secret.set_file("./password");
  auto& build = *sent.add_builds();
  build.set_service("web");
  build.set_name("shop/web");
  sent.add_binds(bind);
  auto& upload = (*sent.mutable_uploads())[bind];
  upload.add_users("/shop/web");
  // Another directory at the same path would need --force.
  upload.set_is_file(true);
  return sent;
}

} // namespace agora::simulation
