// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/images/image_routes.hpp"

#include "actors/mesos_api/protocol/file_answer.hpp"
#include "actors/web/destinations.hpp"
#include "actors/web/leader_routes.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/images/build_protocol.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/project_access.hpp"

#include <fcntl.h>

namespace agora::web {

namespace {

/// An object whose members are texts, and among `keys`.
result<json_value> texts_in_body(const exchange& asked,
                                 std::initializer_list<std::string_view> keys) {
  auto body = parse_json(asked.request.body);
  if (!body)
    return body;
  for (const auto& [key, value] : body->members())
    if (std::ranges::count(keys, key) == 0 || !value.is<std::string>())
      return fail(errc::invalid_argument, "the field " + quoted_excerpt(key)
                                            + " is unknown or no text");
  return body;
}

answer answer_of(const image_keeper::progress& progress, json_value done) {
  if (!progress)
    return http_response{202, {{"Content-Type", "application/json"}}, "{}"};
  if (!*progress)
    return fail(errc::conflict, text_of(progress->error()));
  return uncached_json(to_json(done.set("copies", **progress)));
}

/// What `up` needs to know of a stored image: its TCP ports and its inputs.
json_value facts_of(const images::image_store& store,
                    const images::image_id& image) {
  auto read_blob = [&](const std::string& name) {
    auto text = images::is_blob_name(name)
                  ? read_text_file(store.file_of({image.space, name}),
                                   images::manifest_bytes_limit)
                  : std::string{};
    auto parsed = text ? parse_json(*text) : text.error();
    return parsed ? std::move(*parsed) : json_value{};
  };
  const auto manifest = read_blob(image.name);
  const auto& digest = manifest["config"]["digest"].text();
  const auto configuration = read_blob(digest.substr(digest.find(':') + 1));
  return json_object{
    {"ports", to_json_array(images::tcp_ports_of(configuration))},
    {"inputs", manifest["annotations"][images::inputs_annotation].text()}};
}

answer publish_image(image_keeper& keeper, master_reader& reader,
                     const exchange& asked) {
  constexpr size_t name_bytes = 255;
  auto body = texts_in_body(
    asked, {"role", "name", "source", "manifest", "agent", "task"});
  if (!body)
    return body.error();
  const auto& role = (*body)["role"].text();
  const auto& name = (*body)["name"].text();
  if (auto denied
      = authorize_in_project(asked.who().get(), permission::operate, role))
    return denied;
  if (auto project = project_of(asked.who()); !project.contains("/" + name))
    return outside_of(project);
  if (!is_token(name, "/._-", name_bytes) || (*body)["source"].text().empty())
    return fail(errc::invalid_argument, "an image needs a name and a source");
  // With the name in it, no project can choose what another one's sources give.
  auto key = encode_hex(sha256_of(name + "\n" + (*body)["source"].text()));
  images::image_id image{images::space_of(role), (*body)["manifest"].text()};
  proxy_destination builder;
  if (image.name.empty()) {
    image.name = keeper.store().built_from(image.space, key);
    if (!keeper.store().renew(image))
      return uncached_json("{}");
  } else if (!images::is_blob_name(image.name)) {
    return fail(errc::invalid_argument, "the manifest is no SHA-256");
  } else if (!(*body)["agent"].is_null()) {
    auto located = asked;
    located.target.path = {(*body)["agent"].text()};
    auto to = locate_agent(reader, located);
    if (!to)
      return to.error();
    if (!is_plain_origin(to->origin, is_authenticated(asked.who())))
      return fail(errc::unreachable, "the agent has no valid address");
    builder = std::move(*to);
    builder.origin += "/agora/built?task="
                      + percent_encode((*body)["task"].text()) + "&blob=";
  }
  auto progress = keeper.publish(image, key, builder.origin, builder.token);
  return answer_of(progress,
                   facts_of(keeper.store(), image)
                     .set("image", std::string{built_image_prefix} + name
                                     + "@sha256:" + image.name));
}

status check_node(const exchange& asked, bool needs_master) {
  const auto& who = asked.who();
  if (!is_authenticated(who)
      || (who->role() == image_ticket_role
          && (!needs_master || who->name() == "master")))
    return {};
  return fail(errc::permission_denied, "this route is for the cluster's nodes");
}

answer send_stored_blob(image_keeper& keeper, const exchange& asked) {
  const auto& path = asked.target.path;
  const unique_fd file{
    path.size() == 2 && std::ranges::all_of(path, images::is_blob_name)
      ? ::open(keeper.store().file_of({path[0], path[1]}).c_str(),
               O_RDONLY | O_CLOEXEC)
      : -1};
  // By a registry's words, schedulers know that a retry is useless.
  if (!file)
    return fail(errc::not_found,
                "manifest unknown: the cluster keeps no such image for the "
                "task's tenant; `agora up` builds one");
  keeper.note_served({path[0], path[1]});
  return mesos::send_file(asked, file.get());
}

answer serve_image_store(image_keeper& keeper, const exchange& asked) {
  auto is_read = asked.request.method == "GET";
  if (auto denied = check_node(asked, !is_read || asked.target.path.empty()))
    return denied;
  if (is_read && !asked.target.path.empty())
    return send_stored_blob(keeper, asked);
  if (is_read)
    return uncached_json(to_json(json_object{
      {"images", to_json_array(keeper.store().list(), [](const auto& one) {
         return json_object{{"space", one.id.space},
                            {"name", one.id.name},
                            {"age", one.age.count()}};
       })}}));
  auto body = texts_in_body(asked, {"space", "name", "key"});
  if (!body)
    return body.error();
  return answer_of(
    keeper.copy({(*body)["space"].text(), (*body)["name"].text()},
                (*body)["key"].text()),
    json_object{});
}

} // namespace

void add_image_routes(router& routes, master_handles& node,
                      const std::shared_ptr<image_keeper>& keeper) {
  const leader_routes leader{routes, node};
  routes.add("agora/images", permission::operate, lane::attached,
             for_projects(leader.at_leader(
               [keeper](master_reader& reader, const exchange& asked) {
                 return publish_image(*keeper, reader, asked);
               })),
             "POST");
  routes.add(
    "agora/image-store", permission::identify, lane::download,
    [keeper](const exchange& asked) {
      return serve_image_store(*keeper, asked);
    },
    "GET, POST");
  node.add_metrics = [keeper, others = node.add_metrics](auto& all) {
    others(all);
    keeper->add_metrics(all);
  };
}

} // namespace agora::web
