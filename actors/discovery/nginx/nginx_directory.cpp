// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/nginx/nginx_directory.hpp"

#include "actors/discovery/nginx/shipped_files.hpp"
#include "actors/discovery/pool.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/process/user_lookup.hpp"

#include <spdlog/fmt/fmt.h>

#include <grp.h>
#include <unistd.h>

namespace agora::discovery {

namespace {

// All paths are relative: workers run as another user, who may not be able to
// reach the directory from the root.
constexpr std::string_view nginx_conf
  = R"(# Written by agorad discovery, which overwrites it.
{modules}{user}daemon off;
pid nginx.pid;
error_log stderr warn;
worker_processes auto;
worker_shutdown_timeout 24h;
events {{ worker_connections 4096; }}

http {{
  access_log off;
  client_max_body_size 1g;
  client_body_temp_path body;
  proxy_temp_path proxy;
  fastcgi_temp_path proxy;
  scgi_temp_path proxy;
  uwsgi_temp_path proxy;
  lua_package_path "./?.lua;{lua_path};";
  init_by_lua_block {{ require "agora_balancer" }}
  include agora_http.conf;
{trusted}
  server {{
    listen {listen};
    location / {{ include agora_location.conf; }}
  }}

  server {{
    listen unix:control/nginx.sock;
    add_header Agora-Marker {marker};
    include agora_control.conf;
  }}
}}
)";

/// Under root, workers would run as `nobody`, as tasks do, and the cluster
/// network refuses that user. nginx needs a group of the same name.
std::string worker_user_line() {
  const std::string name = "agora-discovery";
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the entry is not read.
  if (::geteuid() != 0 || !look_up_user(name) || !::getgrnam(name.c_str()))
    return {};
  return "user " + name + ";\n";
}

std::string forwarding_lines(const std::vector<std::string>& trusted_proxies,
                             bool is_strict) {
  std::string lines = is_strict ? "" : "  geo $agora_strict { default 0; }\n";
  if (trusted_proxies.empty())
    return lines;
  lines += fmt::format("  geo {}$agora_trusted {{ default 0; {} 1; }}\n",
                       is_strict ? "$realip_remote_addr " : "",
                       join_words(trusted_proxies, " 1; "));
  if (is_strict)
    lines += fmt::format("  real_ip_header X-Forwarded-For;\n"
                         "  real_ip_recursive on;\n  set_real_ip_from {};\n",
                         join_words(trusted_proxies, "; set_real_ip_from "));
  return lines;
}

} // namespace

result<nginx_site> prepare_nginx_directory(
  const std::filesystem::path& directory, const std::filesystem::path& program,
  const node_address& listen, const std::vector<std::string>& trusted_proxies,
  bool is_strict) {
  if (auto error = make_directories(directory / "control", 0700))
    return fail(errc::io_failed,
                "cannot create " + directory.string() + ": " + error.message());
  for (const auto& [name, contents] : shipped_files)
    if (auto bad = replace_file(directory / name, contents))
      return bad;
  // Debian has the modules in files of their own; OpenResty has them built in.
  auto prefix = program.parent_path().parent_path();
  std::string modules;
  std::error_code ignored;
  for (const auto* name : {"ndk_http_module.so", "ngx_http_lua_module.so"})
    if (auto module = prefix / "lib/nginx/modules" / name;
        std::filesystem::exists(module, ignored))
      modules += fmt::format("load_module \"{}\";\n", module.string());
  auto lua_path
    = modules.empty() ? "" : (prefix / "share/lua/5.1/?.lua;").string();
  auto trusted = forwarding_lines(trusted_proxies, is_strict);
  auto render = [&](const std::string& marker) {
    return fmt::format(
      nginx_conf, fmt::arg("modules", modules), fmt::arg("lua_path", lua_path),
      fmt::arg("listen", to_string(listen)), fmt::arg("trusted", trusted),
      fmt::arg("marker", marker), fmt::arg("user", worker_user_line()));
  };
  auto all_text = render({});
  for (const auto& file : shipped_files)
    all_text += file.second;
  nginx_site site{directory / "control/nginx.sock", fingerprint(all_text)};
  if (!is_loopback(listen.host))
    site.is_strict = is_strict;
  if (auto bad = replace_file(directory / "nginx.conf", render(site.marker)))
    return bad;
  return site;
}

} // namespace agora::discovery
