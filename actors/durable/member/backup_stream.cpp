// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/member/backup_stream.hpp"

#include "actors/durable/record_stream.hpp"
#include "actors/durable/rules.hpp"
#include "actors/durable/shard/stored_keys.hpp"
#include "runtime/base/record_io.hpp"
#include "storage/journal/crc32c.hpp"

namespace agora::shards {

namespace {

std::vector<Request> for_each_shard(uint32_t shards, const Request& request) {
  std::vector<Request> requests(shards, request);
  for (uint32_t shard = 0; shard < shards; ++shard)
    requests[shard].set_shard(shard);
  return requests;
}

/// Each covers the one before, so a part cannot be missing.
uint32_t checksum_after(uint32_t previous, const BackupPart& part) {
  return crc32c({std::to_string(previous) + ' ' + std::to_string(part.shard())
                   + (part.is_last() ? '.' : ' '),
                 part.entry()});
}

status check_facts(const program_schema& schema, const std::string& entry) {
  Entry stored;
  stored.ParseFromString(entry);
  schema_facts facts;
  Counters counters;
  for (const auto& record : stored.changes()) {
    if (record.key().starts_with(keys::facts))
      facts[record.key().substr(keys::facts.size())] = record.value();
    if (record.key() == keys::counters)
      counters.ParseFromString(record.value());
  }
  // Under another name, they would all seem empty.
  for (const auto& [type, count] : counters.actors())
    if (count > 0 && !schema.find_type(type))
      return fail(errc::version_mismatch, "this program lacks the type " + type
                                            + ", of which actors are stored");
  return schema.check_against(facts);
}

result<BackupPart> next_part(record_reader& records, uint32_t checksum,
                             const std::function<std::string()>& read) {
  auto record = records.next();
  for (; record && !*record; record = records.next()) {
    auto bytes = read();
    if (bytes.empty())
      return fail(errc::malformed_message, "the backup is cut short");
    records.add(bytes);
  }
  BackupPart part;
  auto is_read = record && part.ParseFromString(**record);
  if (is_read && part.format() > stored_format)
    return fail(errc::version_mismatch, "the backup is of a newer Agora");
  if (!is_read || part.checksum() != checksum_after(checksum, part))
    return fail(errc::malformed_message,
                "the file is damaged, or is no backup of durable actors");
  return part;
}

} // namespace

status write_backup(const asker& ask, uint32_t shards, uint64_t id,
                    const std::function<status(std::string_view)>& write) {
  Request request;
  request.set_hold(id);
  auto done = ask(for_each_shard(shards, request));
  request.set_freeze(id);
  // Also after a failure, since it lets the shards that are held go on.
  if (auto frozen = ask(for_each_shard(shards, request)); !done || !frozen)
    return done ? frozen.error() : done.error();
  BackupPart part;
  part.set_format(stored_format);
  part.set_shards(shards);
  request.mutable_read_part()->set_backup(id);
  while (!part.is_last()) {
    if (done = ask({request}); !done)
      return done.error();
    Entry page;
    page.ParseFromString(done->front());
    part.set_shard(request.shard());
    part.set_entry(std::move(done->front()));
    if (page.changes().empty())
      request.set_shard(request.shard() + 1);
    request.mutable_read_part()->set_from(
      page.changes().empty() ? "" : page.changes().rbegin()->key() + '\0');
    part.set_is_last(request.shard() == shards);
    part.set_checksum(checksum_after(part.checksum(), part));
    if (auto bad = write(to_record(part)))
      return bad;
  }
  return {};
}

status load_backup(const asker& ask, const program_schema& schema,
                   uint32_t shards, uint32_t shard,
                   const std::function<std::string()>& read) {
  auto load = [&](const std::string& entry) {
    Request request;
    request.set_shard(shard);
    request.set_load(entry);
    auto done = ask({request});
    return done ? status{} : done.error();
  };
  // An earlier attempt may have loaded a part of another file.
  Entry erasure;
  erasure.add_changes()->set_until("\xff");
  auto bad = load(erasure.SerializeAsString());
  record_reader records;
  for (BackupPart last; !bad && !last.is_last();) {
    auto part = next_part(records, last.checksum(), read);
    if (!part)
      return part.error();
    if (part->shards() != shards)
      return fail(errc::invalid_argument, "the backup needs a service with "
                                            + std::to_string(part->shards())
                                            + " shards");
    last = std::move(*part);
    if (last.shard() == shard && !(bad = check_facts(schema, last.entry())))
      bad = load(last.entry());
  }
  return bad;
}

status check_upgrade(const asker& ask, const program_schema& schema,
                     const std::vector<uint32_t>& shards) {
  std::vector<Request> requests(shards.size());
  for (size_t i = 0; i < shards.size(); ++i) {
    requests[i].set_shard(shards[i]);
    requests[i].set_list_facts(true);
  }
  auto stored = ask(std::move(requests));
  if (!stored)
    return stored.error();
  for (const auto& entry : *stored)
    if (auto bad = check_facts(schema, entry))
      return bad;
  return {};
}

} // namespace agora::shards
