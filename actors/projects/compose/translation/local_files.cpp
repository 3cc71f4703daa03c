// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/local_files.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/process/files/upload_undo.hpp"

#include <fstream>

namespace agora::compose::translator {

namespace fs = std::filesystem;

bool lies_in(const std::string& path, const std::string& directory) {
  return (path + "/").starts_with(directory + "/");
}

fs::file_status status_of(const fs::path& path) {
  std::error_code in_the_type;
  return fs::status(path, in_the_type);
}

std::optional<std::string> bytes_of(const fs::path& path) {
  if (!fs::is_regular_file(status_of(path)))
    return std::nullopt;
  std::string bytes(shipped_bytes_limit + 1, '\0');
  std::ifstream file{path, std::ios::binary};
  bytes.resize(file.read(bytes.data(), std::ssize(bytes)).gcount());
  return file.is_open() && !file.bad() ? std::optional{bytes} : std::nullopt;
}

std::set<std::string> files_at(const std::string& root) {
  std::set<std::string> files;
  std::error_code bad;
  for (fs::recursive_directory_iterator at{root, bad}, end;
       !bad && at != end && files.size() <= shipped_files_limit;
       at.increment(bad))
    if (agora::files::is_left_out_of_copies(at->path().filename().string()))
      at.disable_recursion_pending();
    else if (!fs::is_directory(at->symlink_status(bad)))
      files.insert(at->path());
  if (bad && bad != std::errc::no_such_file_or_directory)
    files.insert(root);
  return files;
}

bool is_system_path(const std::string& path) {
  for (const auto& top : split_words("/boot /dev /etc /lib /proc /run /sys "
                                     "/usr /var/lib/docker /var/log /var/run"))
    if (lies_in(path, top))
      return true;
  return path == "/";
}

bool is_data_file(const std::string& bytes, bool is_alone) {
  return bytes.starts_with("SQLite format 3") || (is_alone && bytes.empty());
}

std::optional<std::string> bytes_within(const std::string& root,
                                        const std::string& file) {
  std::error_code bad;
  return lies_in(fs::canonical(file, bad), fs::canonical(root, bad))
           ? bytes_of(file)
           : std::nullopt;
}

bool is_plain_text(const std::string& bytes) {
  return is_utf8(bytes) && bytes.find('\0') == std::string::npos;
}

bool is_missing_file(const json_value& bind) {
  static const std::set<std::string> file_types{
    ".cfg", ".conf", ".crt",  ".db",  ".env",  ".ini", ".js",  ".json", ".key",
    ".pem", ".sh",   ".sock", ".sql", ".toml", ".txt", ".xml", ".yaml", ".yml"};
  const fs::path source = bind["source"].text();
  return !fs::exists(status_of(source))
         && (file_types.contains(source.extension())
             || bind["bind"]["create_host_path"].is<bool>());
}

bool is_near(const model& project, const std::string& path) {
  auto above = fs::path{project.directory}.parent_path().string();
  return lies_in(path, project.directory)
         || (lies_in(path, above) && !path.starts_with(above + "/."));
}

bool is_private(const model& project, const std::string& source) {
  auto is_around = lies_in(project.directory, source);
  if (fs::path{source}.parent_path() == "/home" || source == "/root"
      || (is_around && fs::exists(status_of(source + "/.ssh"))))
    return true;
  return !is_near(project, source)
         && (is_around || source.find("/.") != std::string::npos
             || source.rfind('/') == 0);
}

bool is_secret_file(const model& project, const std::string& root,
                    const std::string& file) {
  std::error_code missing;
  for (const auto& secret : project.project["secrets"].members())
    if (fs::equivalent(file, secret.second["file"].text(), missing))
      return true;
  return file != root && file == project.directory + "/.env";
}

} // namespace agora::compose::translator
