// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/extraction.hpp"

#include "runtime/process/unique_fd.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <archive.h>
#include <archive_entry.h>
#include <array>
#include <cerrno>
#include <cstdint>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <spawn.h>
#include <system_error>
#include <unistd.h>
#include <zlib.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

constexpr uint64_t extracted_bytes_limit = uint64_t{64} << 30;
constexpr uint64_t extracted_entries_limit = 1'000'000;
constexpr size_t archive_block_bytes = 65536;

using archive_ptr = std::unique_ptr<archive, int (*)(archive*)>;

status archive_failure(const archive_ptr& source) {
  const auto* text = archive_error_string(source.get());
  std::string why = text != nullptr ? text : "unknown error";
  // libarchive puts its own codes there too.
  if (auto number = archive_errno(source.get()); number > 0 && number != EILSEQ)
    why += ": " + std::generic_category().message(number);
  return fail(errc::io_failed, why);
}

status too_many_bytes() {
  return fail(errc::io_failed, "the archive holds more than 64 GiB");
}

/// Where an entry goes. As in tar, an absolute name is taken as relative. Links
/// that stay in the working directory are resolved; libarchive refuses the
/// other links, and "..".
fs::path target_of(const char* name) {
  auto path = fs::path{name == nullptr ? "" : name}.relative_path();
  if (std::count(path.begin(), path.end(), "..") > 0)
    return path;
  path = (fs::current_path() / path).lexically_normal();
  if (!path.has_filename())
    path = path.parent_path();
  std::error_code code;
  auto resolved
    = (fs::weakly_canonical(path.parent_path(), code) / path.filename())
        .lexically_relative(fs::current_path());
  return code || resolved.empty() || *resolved.begin() == ".."
           ? path.lexically_relative(fs::current_path())
           : resolved;
}

/// Decompresses `file` into `output`, or only verifies it if that is -1:
/// libarchive does not check gzip's checksum.
status read_gzip(const std::string& file, int output) {
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> stream{
    gzopen(file.c_str(), "rbe"), gzclose};
  if (stream == nullptr || gzdirect(stream.get()) != 0)
    return fail(errc::io_failed, "not a readable gzip file");
  std::array<char, archive_block_bytes> buffer{};
  uint64_t bytes = 0;
  for (int size = 0;
       (size = gzread(stream.get(), buffer.data(), buffer.size())) > 0;) {
    bytes += static_cast<uint64_t>(size);
    if (bytes > extracted_bytes_limit)
      return too_many_bytes();
    // A short write to a file sets no errno.
    errno = ENOSPC;
    if (output >= 0
        && ::write(output, buffer.data(), static_cast<size_t>(size)) != size)
      return fail(errc::io_failed, std::generic_category().message(errno));
  }
  int code = Z_OK;
  const auto* why = gzerror(stream.get(), &code);
  return code == Z_OK ? status{} : fail(errc::io_failed, why);
}

status extract_gzip(const std::string& file) {
  auto target = fs::path{file}.replace_extension();
  std::error_code ignored;
  auto mode = fs::status(file, ignored).permissions() & fs::perms::all;
  ::unlink(target.c_str());
  const unique_fd output{::open(target.c_str(),
                                O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                static_cast<mode_t>(mode))};
  if (!output)
    return fail(errc::io_failed, std::generic_category().message(errno));
  return read_gzip(file, output.get());
}

/// libarchive lacks Deflate64, which Windows uses for large files. unzip has
/// it, and stays inside a directory that has no symbolic links yet.
status extract_with_unzip(const std::string& file, status unsupported) {
  std::error_code code;
  for (fs::recursive_directory_iterator at{".", code}, end; !code && at != end;
       at.increment(code))
    if (at->is_symlink(code))
      return unsupported;
  std::array<std::string, 4> words{"unzip", "-o", "-q", "./" + file};
  std::array<char*, 5> arguments{words[0].data(), words[1].data(),
                                 words[2].data(), words[3].data()};
  std::array<char*, 1> no_variables{};
  pid_t child = 0;
  int how = -1;
  if (!code
      && ::posix_spawnp(&child, "unzip", nullptr, nullptr, arguments.data(),
                        no_variables.data())
           == 0)
    ::waitpid(child, &how, 0);
  return how == 0 ? status{} : unsupported;
}

status copy_entry(const archive_ptr& from, const archive_ptr& to,
                  archive_entry* entry, uint64_t& bytes) {
  if (archive_write_header(to.get(), entry) < ARCHIVE_WARN)
    return archive_failure(to);
  const void* data = nullptr;
  size_t size = 0;
  la_int64_t offset = 0;
  for (;;) {
    // A warning here is a wrong checksum or a short write.
    auto code = archive_read_data_block(from.get(), &data, &size, &offset);
    if (code == ARCHIVE_EOF)
      break;
    if (code != ARCHIVE_OK)
      return archive_failure(from);
    bytes += size;
    if (bytes > extracted_bytes_limit)
      return too_many_bytes();
    if (size > 0
        && archive_write_data_block(to.get(), data, size, offset) < ARCHIVE_OK)
      return archive_failure(to);
  }
  return archive_write_finish_entry(to.get()) < ARCHIVE_WARN
           ? archive_failure(to)
           : status{};
}

archive_ptr make_reader() {
  archive_ptr reader{archive_read_new(), archive_read_free};
  // The content decides: servers and users misname archives.
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_filter_bzip2(reader.get());
  archive_read_support_filter_xz(reader.get());
  archive_read_support_filter_zstd(reader.get());
  archive_read_support_format_tar(reader.get());
  archive_read_support_format_zip(reader.get());
  return reader;
}

status extract_entries(const archive_ptr& reader) {
  const archive_ptr writer{archive_write_disk_new(), archive_write_free};
  // As in tar, only root gets modes beyond its umask.
  archive_write_disk_set_options(
    writer.get(), ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_NODOTDOT
                    | ARCHIVE_EXTRACT_SECURE_SYMLINKS
                    | (::geteuid() == 0 ? ARCHIVE_EXTRACT_PERM : 0));
  uint64_t bytes = 0;
  for (uint64_t count = 0; count <= extracted_entries_limit; ++count) {
    archive_entry* entry = nullptr;
    auto code = archive_read_next_header(reader.get(), &entry);
    if (code == ARCHIVE_EOF)
      return archive_write_close(writer.get()) < ARCHIVE_WARN
               ? archive_failure(writer)
               : status{};
    if (code != ARCHIVE_OK && code != ARCHIVE_WARN)
      return archive_failure(reader);
    auto name = target_of(archive_entry_pathname(entry));
    const auto* link = archive_entry_hardlink(entry);
    // The sandbox keeps its mode. tar stores a repeated file as a link to
    // itself.
    if (name == "." || (link != nullptr && target_of(link) == name))
      continue;
    if (link != nullptr)
      archive_entry_copy_hardlink(entry, target_of(link).c_str());
    archive_entry_copy_pathname(entry, name.c_str());
    if (auto err = copy_entry(reader, writer, entry, bytes))
      return fail(errc::io_failed,
                  "entry '" + name.string() + "': " + text_of(err));
  }
  return fail(errc::io_failed, "the archive has more than a million entries");
}

} // namespace

status extract(const std::string& file, archive_kind kind) {
  if (kind == archive_kind::gzip)
    return extract_gzip(file);
  auto reader = make_reader();
  if (archive_read_open_filename(reader.get(), file.c_str(),
                                 archive_block_bytes)
      != ARCHIVE_OK)
    return archive_failure(reader);
  if (archive_filter_code(reader.get(), 0) == ARCHIVE_FILTER_GZIP)
    if (auto err = read_gzip(file, -1))
      return err;
  auto err = extract_entries(reader);
  if (err
      && text_of(err).find("Unsupported ZIP compression") != std::string::npos)
    return extract_with_unzip(file, std::move(err));
  return err;
}

} // namespace agora
