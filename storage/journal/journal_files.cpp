// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_files.hpp"

#include "storage/journal/errno_failure.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view extension = ".log";
constexpr size_t digits = 16;

std::optional<uint64_t> number_of(const fs::path& file) {
  auto name = file.stem().string();
  uint64_t number = 0;
  auto [end, error]
    = std::from_chars(name.data(), name.data() + name.size(), number);
  if (error != std::errc{} || end != name.data() + name.size()
      || file.extension() != extension)
    return std::nullopt;
  return number;
}

result<std::vector<uint64_t>> list(const std::string& directory) {
  std::vector<uint64_t> numbers;
  std::error_code error;
  for (fs::directory_iterator at{directory, error}, end; !error && at != end;
       at.increment(error))
    if (auto number = number_of(at->path()))
      numbers.push_back(*number);
  if (error && error != std::errc::no_such_file_or_directory)
    return errno_failure(error.value(), "list", directory);
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

} // namespace

std::string journal_file_path(const std::string& directory,
                              uint64_t first_record) {
  auto name = std::to_string(first_record);
  auto zeros = digits - std::min(digits, name.size());
  return directory + "/" + std::string(zeros, '0') + name
         + std::string{extension};
}

result<journal_files> journal_files::check(const std::string& directory) {
  auto numbers = list(directory);
  if (!numbers)
    return numbers.error();
  journal_files found;
  for (auto first : *numbers) {
    auto path = journal_file_path(directory, first);
    if (!found.files_.empty() && first != found.files_.back().last_record + 1)
      return fail(errc::store_corrupt,
                  "what was written before " + path + " is missing");
    auto bytes = read_stored_file(path);
    if (!bytes)
      return bytes.error();
    journal_records records{*bytes, first};
    auto last = first - 1;
    while (auto record = records.next())
      last = record->number;
    auto end = records.end();
    found.is_torn_ = end == journal_records::ending::torn;
    // A file is begun when the one before it is durable.
    if (end == journal_records::ending::damaged
        || (found.is_torn_ && first != numbers->back()))
      return fail(errc::store_corrupt, path + " is damaged at byte "
                                         + std::to_string(records.offset()));
    found.end_ = records.offset();
    found.bytes_ += bytes->size();
    found.files_.push_back({std::move(path), first, last});
  }
  return found;
}

status journal_files::visit(uint64_t after, const visitor& each) const {
  for (auto& one : files_) {
    if (one.last_record <= after)
      continue;
    auto bytes = read_stored_file(one.path);
    if (!bytes)
      return bytes.error();
    journal_records records{*bytes, one.first_record};
    while (auto record = records.next())
      if (record->number > after)
        if (auto bad = each(*record))
          return bad;
  }
  return {};
}

status journal_files::make_durable() const {
  if (files_.empty())
    return {};
  auto& path = files_.back().path;
  auto descriptor = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (descriptor < 0)
    return errno_failure(errno, "open", path);
  auto is_cut
    = !is_torn_ || ::ftruncate(descriptor, static_cast<off_t>(end_)) == 0;
  auto error = is_cut && ::fsync(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  return error == 0 ? status{} : errno_failure(error, "sync", path);
}

} // namespace agora
