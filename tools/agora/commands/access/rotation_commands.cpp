// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/access/rotation_commands.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/output/security_view.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cstdio>
#include <fcntl.h>
#include <thread>
#include <unistd.h>

namespace agora {

namespace {

constexpr std::chrono::milliseconds rotation_poll_pause{250};
constexpr int rotation_attempts = 8;

struct rotation_settings {
  bool wait = false;
  bool prepare = false;
  bool force = false;
  std::chrono::milliseconds wait_timeout = std::chrono::minutes{30};
};

void tell_operator(const std::string& text) {
  std::fprintf(stderr, "%s\n", printable(text).c_str());
}

/// Copies the owner, the mode and the ACL.
bool copy_file_access(const std::filesystem::path& from, int to) {
  constexpr const char* name = "system.posix_acl_access";
  std::string acl(size_t{64} << 10, '\0');
  auto size = ::getxattr(from.c_str(), name, acl.data(), acl.size());
  // It may have inherited one from its directory.
  ::fremovexattr(to, name);
  struct stat old {};
  return ::stat(from.c_str(), &old) == 0
         && ::fchown(to, old.st_uid, old.st_gid) == 0
         && (size <= 0
             || ::fsetxattr(to, name, acl.data(), static_cast<size_t>(size), 0)
                  == 0)
         && ::fchmod(to, old.st_mode & ALLPERMS) == 0;
}

/// Atomically replaces the file that `path` leads to, through symbolic links.
status overwrite_file(const std::string& path, const std::string& text) {
  std::error_code ignored;
  auto target = std::filesystem::canonical(path, ignored);
  if (!std::filesystem::is_regular_file(target, ignored)
      || ::access(target.c_str(), W_OK) != 0)
    return fail(errc::io_failed, "cannot write " + path);
  auto draft = target.string() + ".XXXXXX";
  const unique_fd file{::mkostemp(draft.data(), O_CLOEXEC)};
  if (file)
    errno = ENOSPC; // A short write sets none.
  if (!file || ::write(file.get(), text.data(), text.size()) != std::ssize(text)
      || !copy_file_access(target, file.get()) || ::fsync(file.get()) != 0
      || ::rename(draft.c_str(), target.c_str()) != 0) {
    auto reason = std::generic_category().message(errno);
    if (file)
      ::unlink(draft.c_str());
    return fail(errc::io_failed, "cannot replace " + path + ": " + reason);
  }
  if (const unique_fd parent{
        ::open(target.parent_path().c_str(), O_RDONLY | O_CLOEXEC)};
      parent)
    ::fsync(parent.get());
  tell_operator("updated " + path);
  return {};
}

status update_login(const saved_login& login) {
  auto bad = write_login(login);
  if (!bad)
    tell_operator("updated " + context_path().string());
  return bad;
}

/// Puts the new administrator's token wherever the old one came from.
void replace_token(const tool_settings& tool, const std::string& token) {
  auto own = **process_credentials();
  auto is_saved = false;
  if (auto file = read_private_file(tool.token_file);
      file && trim_blanks(*file) == own.token) {
    auto bad = overwrite_file(tool.token_file, token + "\n");
    if (bad)
      tell_operator(text_of(bad));
    is_saved = !bad;
  }
  if (auto login = read_login(); login && login->token == own.token) {
    login->token = token;
    is_saved = !update_login(*login) || is_saved;
  }
  tell_operator(
    std::string{is_saved ? "other copies of this token end" : "this token ends"}
    + " with the old key; each master writes the new one to "
      "WORK_DIR/admin.token");
  own.token = token;
  set_process_credentials(std::make_shared<client_credentials>(own));
}

/// Replaces this cluster's CAs in the CA file and in the login.
status save_authorities(const tool_settings& tool, const std::string& ca) {
  auto is_of_cluster = [&](const std::string& pem) {
    return without_superseded(pem, ca) != certificates_in(pem);
  };
  auto login = read_login();
  auto has_login = login && is_of_cluster(login->ca);
  if (has_login) {
    login->ca = without_superseded(login->ca, ca) + ca;
    if (auto bad = update_login(*login))
      return bad;
  }
  auto file = read_private_file(tool.ca_file);
  if (!file)
    return has_login ? status{}
                     : fail(errc::invalid_config,
                            "there is no login and no --ca-file to update");
  auto text = without_superseded(*file, ca) + ca;
  return text == *file ? status{} : overwrite_file(tool.ca_file, text);
}

result<session::SecurityStatus> ask_security(cluster_client& cluster) {
  session::ToolRequest request;
  request.mutable_get_status();
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  if (!answer->status().has_security())
    return fail(errc::conflict, "the leader runs without --secure");
  return answer->status().security();
}

status request_rotation(const tool_settings& tool,
                        const rotation_settings& with) {
  cluster_client cluster{tool.masters, tool.timeout};
  if (auto known = ask_security(cluster); !known)
    return known.error();
  session::ToolRequest request;
  request.mutable_rotate_keys()->set_prepare(with.prepare);
  request.mutable_rotate_keys()->set_force(with.force);
  // A repeated request joins the rotation that the first has begun.
  for (int attempt = 1;; ++attempt) {
    auto answer = cluster.ask(request);
    if (answer && answer->has_token())
      replace_token(tool, answer->token().token());
    if (answer)
      return {};
    auto code = code_of(answer.error());
    if (attempt == rotation_attempts
        || (code != errc::limit_reached && code != errc::timeout))
      return answer.error();
    std::this_thread::sleep_for(rotation_poll_pause);
  }
}

/// Outlasts failovers.
result<session::SecurityStatus> await_rotation(cluster_client& cluster,
                                               const rotation_settings& with) {
  auto deadline = std::chrono::steady_clock::now() + with.wait_timeout;
  for (std::string shown;; std::this_thread::sleep_for(rotation_poll_pause)) {
    auto now = ask_security(cluster);
    if (now
        && (!now->has_rotation_step() || now->rotation_step() == "prepared"))
      return now;
    auto line = now ? rotation_progress(*now) : text_of(now.error());
    if (std::exchange(shown, line) != line)
      tell_operator(line);
    if (std::chrono::steady_clock::now() > deadline)
      return fail(errc::timeout,
                  "the rotation goes on; see `agora status`. With --force, it "
                  "leaves out nodes that do not follow");
  }
}

tool_exit rotate_keys(const tool_settings& tool,
                      const rotation_settings& with) {
  if (with.prepare && with.force)
    return report(fail(errc::invalid_config,
                       "security rotate: --prepare leaves nobody out, so it "
                       "takes no --force"));
  if (auto bad = request_rotation(tool, with))
    return report(bad);
  cluster_client cluster{tool.masters, tool.timeout};
  auto now = with.wait ? await_rotation(cluster, with) : ask_security(cluster);
  if (!now)
    return report(now.error());
  auto unsaved = with.wait ? save_authorities(tool, now->ca()) : status{};
  if (unsaved)
    tell_operator("this client keeps the old CA: " + text_of(unsaved));
  auto printed
    = tool.json() ? print_json(*now) : print_text(rotation_outcome(*now));
  if (with.wait && !with.prepare && now->has_rotation_step())
    return report(fail(errc::conflict,
                       "the key is not replaced: someone has halted the "
                       "rotation with --prepare"));
  // A client whose CA comes from a variable has no file to update.
  auto has_no_file
    = tool.ca_file.empty() && code_of(unsaved) == errc::invalid_config;
  return unsaved && !has_no_file ? tool_exit::failed : printed;
}

tool_exit update_authorities(const tool_settings& tool) {
  cluster_client cluster{tool.masters, tool.timeout};
  auto now = ask_security(cluster);
  if (auto bad = now ? save_authorities(tool, now->ca()) : now.error())
    return report(bad);
  return tool.json() ? print_json(*now)
                     : print_text("this client has the cluster's current CA\n");
}

} // namespace

void add_rotation_commands(command& line, const tool_settings& tool) {
  auto& security
    = line.subcommand("security", "Rotates the cluster key and the CA.");
  auto with = std::make_shared<rotation_settings>();
  auto& rotate = security.subcommand(
    "rotate", "Replaces the cluster key and the CA; no task is restarted.");
  rotate.flags_only();
  rotate.flag("--wait", with->wait,
              "wait for the end, and update this client's CA");
  rotate.option("--wait-timeout", with->wait_timeout,
                "stop waiting after this long; the rotation goes on");
  rotate.flag("--prepare", with->prepare,
              "only add the new CA to ca.pem, so that it can be handed out");
  rotate.flag("--force", with->force,
              "leave out nodes that do not follow; they lose access");
  rotate.on_run([&tool, with] {
    return static_cast<int>(rotate_keys(tool, *with));
  });
  auto& update = security.subcommand(
    "update-ca", "Writes the current CA into the login and the --ca-file.");
  update.flags_only();
  update.on_run([&tool] {
    return static_cast<int>(update_authorities(tool));
  });
}

} // namespace agora
