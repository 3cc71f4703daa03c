// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/projects/upload_request.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/project_access.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <fstream>

namespace agora::web {

namespace {

namespace fs = std::filesystem;

constexpr size_t tar_block_bytes = 512;

bool is_archive(std::string_view head) {
  constexpr size_t magic_at = 257;
  return head.starts_with("\x1f\x8b")
         || head.substr(std::min(magic_at, head.size())).starts_with("ustar");
}

/// `git archive` begins with a global header that has it as a comment.
std::string commit_in(std::string_view head) {
  constexpr std::string_view key = " comment=";
  constexpr size_t commit_bytes = 64;
  constexpr size_t type_at = 156;
  auto at = head.find(key, tar_block_bytes);
  if (at == std::string_view::npos || head[type_at] != 'g')
    return {};
  auto rest = head.substr(at + key.size());
  auto commit = rest.substr(0, rest.find('\n'));
  return is_token(commit, "", commit_bytes) ? std::string{commit} : "";
}

result<json_value> typed_parameters(const http_fields& query) {
  using google::protobuf::FieldDescriptor;
  json_value all = json_object{};
  for (const auto& [name, text] : query) {
    const auto* field
      = planning::ProjectUpload::descriptor()->FindFieldByName(name);
    if (field == nullptr || field->number() <= 2 || name == "removes"
        || name == "push" || !all[name].is_null() || !is_utf8(text)
        || text.find('\0') != std::string::npos)
      return fail(errc::invalid_argument,
                  "the parameter " + quoted_excerpt(name)
                    + " is unknown, repeated or no text");
    auto value = field->type() == FieldDescriptor::TYPE_STRING
                   ? json_value{text}
                   : parse_json(text);
    all.set(name, value && !value->is_null() ? *value : json_value{text});
  }
  return all;
}

} // namespace

result<planning::ProjectUpload>
read_upload_request(const principal_ptr& who, std::string name,
                    const http_fields& parameters) {
  constexpr size_t name_bytes = 200;
  constexpr uint32_t timeout_limit = 3'600;
  planning::ProjectUpload wish;
  auto given = typed_parameters(parameters);
  if (auto bad = given ? from_json(to_json(*given), wish) : given.error())
    return bad;
  constexpr size_t id_bytes = 6;
  wish.set_project(name);
  if (!wish.has_request())
    wish.set_request(encode_hex(secure_random(id_bytes)));
  if (!uploads::is_request_id(wish.request()))
    return fail(errc::invalid_argument, "request has 8 to 16 of a-z and 0-9");
  if (!is_token(name, "_-", name_bytes) || name != ascii_lower(name))
    return fail(errc::invalid_argument,
                "a project's name has only a-z, 0-9, _ and -");
  if (wish.wait_timeout() == 0 || wish.wait_timeout() > timeout_limit)
    return fail(errc::invalid_argument, "wait_timeout must be from 1 to 3600");
  std::ranges::replace(name, '_', '-');
  if (auto project = project_of(who); !project.contains_group("/" + name))
    return outside_of(project);
  return wish;
}

status check_upload_room(const fs::path& directory) {
  constexpr uint64_t reserve_bytes = uint64_t{1} << 30;
  struct statvfs disk {};
  if (::statvfs(directory.c_str(), &disk) == 0
      && (disk.f_bavail
            <= std::min(reserve_bytes / disk.f_frsize, disk.f_blocks / 10)
          || disk.f_favail < disk.f_files / 100))
    return fail(errc::limit_reached, "this master's disk is nearly full");
  return {};
}

status store_upload_body(const exchange& asked, const fs::path& path) {
  std::ofstream file{path, std::ios::binary};
  size_t bytes = 0;
  while (auto part = asked.reply->read_body()) {
    bytes += part->size();
    if (bytes > uploads::bytes_limit)
      return fail(errc::too_large, "a project's archive has at most 128 MiB");
    if (auto full = check_upload_room(path.parent_path()))
      return full;
    file << *part;
  }
  // A part of an archive may well unpack, and would release a part of the
  // files.
  if (!asked.reply->is_open())
    return fail(errc::invalid_argument, "the upload was interrupted");
  return file.flush()
           ? status{}
           : fail(errc::io_failed, "this master cannot store the upload");
}

status receive_upload(const exchange& asked, const fs::path& directory,
                      planning::ProjectUpload& wish) {
  if (auto failed = store_upload_body(asked, directory / uploads::archive))
    return failed;
  std::string head(2 * tar_block_bytes, 0);
  std::ifstream file{directory / uploads::archive, std::ios::binary};
  head.resize(file.read(head.data(), std::ssize(head)).gcount());
  if (is_archive(head)) {
    if (!wish.has_commit())
      wish.set_commit(commit_in(head));
    return {};
  }
  if (head.empty() || head.find('\0') != std::string::npos)
    return fail(errc::invalid_argument,
                "send a tar file, perhaps gzipped, or a Compose file");
  std::error_code ignored;
  fs::rename(directory / uploads::archive,
             directory / uploads::project / "compose.yaml", ignored);
  return {};
}

} // namespace agora::web
