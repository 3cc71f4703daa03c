// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/etcd/etcd_output.hpp"

#include "runtime/http/http_client.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/json/json_value.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

/// etcd's default for --max-txn-ops.
constexpr size_t transaction_limit = 128;
constexpr size_t page_keys = 5'000;
constexpr size_t stored_keys_limit = 1'000'000;
constexpr std::chrono::seconds etcd_timeout{3};
/// How often the keys are compared with the catalog.
constexpr std::chrono::seconds repair_interval{10};

json_value route_value(const route& routing) {
  const auto& settings = routing.settings;
  return json_object{{"ports", to_json_array(routing.ports)},
                     {"mode", settings.is_http ? "http" : "tcp"},
                     {"balance", settings.sticky ? "source" : settings.balance},
                     {"allow", join_words(settings.allowed_networks)}};
}

/// The layout has no place for these, and dropping them would expose a port.
bool needs_haproxy(const pool& which) {
  return std::ranges::any_of(which.backends, [](const auto& entry) {
    const auto& settings = entry.second.routing.settings;
    return !settings.certificate.empty() || !settings.bind_address.empty()
           || !settings.access.empty();
  });
}

json_value operation_of(const key_write& write) {
  const auto& [key, value] = write;
  json_value operands = json_object{{"key", to_base64(key)}};
  if (value)
    operands.set("value", to_base64(*value));
  return json_object{
    {value ? "request_put" : "request_delete_range", operands}};
}

class etcd_output final : public output {
public:
  explicit etcd_output(etcd_options options)
    : options_(std::move(options)), root_(options_.prefix + "/backends/") {
    // nop
  }

  std::string kind() const override {
    return "etcd";
  }

  output_report sync(const output_batch& batch, steady_time now) override {
    for (const auto& [name, changed] : batch.pools) {
      auto is_left_out = changed && needs_haproxy(*changed);
      std::vector<pool_finding> found;
      if (is_left_out)
        found.push_back({catalog::Finding::LEFT_OUT,
                         "http.paths and the labels SSL_CERT and BIND_ADDR "
                         "need --haproxy"});
      findings_.set(name, std::move(found));
      note_silent(name, changed);
      keys_.set(name, changed && !is_left_out
                        ? etcd_keys_of(*changed, options_.prefix)
                        : key_values{});
    }
    auto is_due = std::exchange(is_live_, batch.is_live) != batch.is_live
                  || now >= repair_at_;
    auto bad = is_due ? compare(batch, now) : status{};
    for (const auto& writes : keys_.take_writes(transaction_limit))
      if (!bad)
        bad = commit(writes);
    if (bad) {
      repair_at_ = {};
      member_ = (member_ + 1) % options_.urls.size();
      return output_report::failure(bad);
    }
    return {true, {}, still_draining(batch.draining), findings_.take_changed()};
  }

private:
  void note_silent(const std::string& pool_name, const pool_ptr& changed) {
    auto before = once_silent_.extract(pool_name);
    if (!changed)
      return;
    for (const auto& member : changed->members)
      for (const auto& one : member->instances())
        if (one.is_silent()
            || (before && before.mapped().contains(server_name(one.id()))))
          once_silent_[pool_name].insert(server_name(one.id()));
  }

  result<json_value> call(const std::string& path,
                          const json_value& body) const {
    const auto& url = options_.urls.at(member_);
    http_client_options limits;
    limits.timeout = etcd_timeout;
    auto answer = http_exchange(
      {"POST", url + "/v3/kv/" + path, {}, to_json(body), {}}, limits);
    if (!answer)
      return fail(errc::unreachable, url + ": " + text_of(answer.error()));
    auto parsed = parse_json(answer->body);
    if (answer->status != 200 || !parsed || (*parsed)["header"].is_null())
      return fail(errc::io_failed,
                  url + " answers " + quoted_excerpt(answer->body));
    return parsed;
  }

  status commit(const std::vector<key_write>& writes) const {
    auto answer = call(
      "txn", json_object{{"success", to_json_array(writes, operation_of)}});
    return answer ? status{} : answer.error();
  }

  result<key_values> read_keys() const {
    auto end = root_;
    ++end.back();
    key_values stored;
    for (auto from = root_; stored.size() < stored_keys_limit;) {
      auto page = call("range", json_object{{"key", to_base64(from)},
                                            {"range_end", to_base64(end)},
                                            {"limit", page_keys}});
      if (!page)
        return page.error();
      auto before = stored.size();
      for (const auto& entry : (*page)["kvs"].items())
        stored[from_base64(entry["key"].text()).value_or("")]
          = from_base64(entry["value"].text()).value_or("");
      if (!(*page)["more"].is_true() || stored.size() == before)
        return stored;
      from = stored.rbegin()->first + '\0';
    }
    return fail(errc::too_large, "there are too many keys below " + root_);
  }

  std::string framework_of(const std::string& key) const {
    auto name = key.substr(std::min(root_.size(), key.size()));
    return name.substr(0, name.find(':'));
  }

  status compare(const output_batch& batch, steady_time now) {
    auto stored = read_keys();
    if (!stored)
      return stored.error();
    repair_at_ = now + repair_interval;
    std::set<std::string> present;
    for (const auto& entry : *stored)
      present.insert(framework_of(entry.first));
    std::set<std::string> checked;
    for (const auto& entry : once_silent_)
      checked.insert(entry.second.begin(), entry.second.end());
    // A catalog that may be stale is better than none, but no better than what
    // another process has written.
    keys_.compare(std::move(*stored), [&](const std::string& key) {
      auto framework = framework_of(key);
      auto known = batch.is_live.find(framework);
      return !present.contains(framework)
             || checked.contains(key.substr(key.rfind('/') + 1))
             || (known != batch.is_live.end() ? known->second
                                              : batch.knows_all_frameworks);
    });
    return {};
  }

  std::set<std::string> still_draining(const std::set<std::string>& draining) {
    auto now = std::chrono::steady_clock::now();
    std::erase_if(removed_at_, [&](const auto& entry) {
      return !draining.contains(entry.first);
    });
    std::set<std::string> busy;
    for (const auto& name : draining)
      if (now < removed_at_.try_emplace(name, now).first->second
                  + options_.drain_delay)
        busy.insert(name);
    return busy;
  }

  etcd_options options_;
  std::string root_;
  size_t member_ = 0;
  key_mirror keys_;
  findings_table findings_;
  std::map<std::string, bool> is_live_;
  steady_time repair_at_;
  /// Server names by pool. Checks are current even while the catalog is not,
  /// as when a dead machine had the scheduler, so these keys are always kept.
  std::map<std::string, std::set<std::string>> once_silent_;
  std::map<std::string, steady_time> removed_at_;
};

} // namespace

key_values etcd_keys_of(const pool& which, const std::string& prefix) {
  key_values keys;
  for (const auto& [name, one] : which.backends) {
    if (one.routing.ports.empty() && one.routing.matches.empty())
      continue;
    auto directory = join_words({prefix, "backends", name}, "/");
    keys[directory + "/route"] = to_json(route_value(one.routing));
    for (const auto& [server_id, where] : one.servers)
      keys[join_words({directory, "servers", server_id}, "/")] = to_json(
        json_object{{"endpoint", where.endpoint()}, {"weight", where.weight}});
  }
  return keys;
}

std::unique_ptr<output> make_etcd_output(etcd_options options) {
  return std::make_unique<etcd_output>(std::move(options));
}

} // namespace agora::discovery
