// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "scheduler.hpp"

#include <stdexcept>

using namespace agora;
using durable::error_response;
using durable::json_response;
using durable::task_outcome;

namespace {

constexpr int attempts_limit = 3;
constexpr size_t body_bytes_limit = 16'384;

/// A `status` is true if it is an error, but a `result` if it has a value.
/// An exception discards the whole transaction.
void require(const status& bad) {
  if (bad)
    throw std::runtime_error{text_of(bad)};
}

/// Checks the types of a client's JSON. launch() checks the values.
result<durable::task> task_of(const std::string& id, const json_value& spec) {
  durable::task made{.name = id, .env = {{"ITEM", id}}};
  for (const auto& [key, value] : spec.members()) {
    if (key == "command" && value.is<std::string>())
      made.command = value.text();
    else if (key == "cpus" && value.is<double>())
      made.cpus = value.number();
    else if (key == "mem" && value.is<double>())
      made.mem = value.number();
    else if (key == "constraints" && value.is<json_array>())
      for (const auto& one : value.items())
        made.constraints.push_back(one.text());
    else
      return fail(errc::invalid_argument, key + ": unknown key, or wrong type");
  }
  return made;
}

/// An item is {"spec", "state", "attempts"}. Its id is its key and the name of
/// its task. It is waiting, running, done or failed.
class queue_scheduler : public durable::scheduler {
public:
  explicit queue_scheduler(durable::context& cluster) : cluster_(cluster) {
  }

  std::vector<durable::route> routes() override {
    auto to = [this](auto handler) {
      return std::bind_front(handler, this);
    };
    return {{"PUT", "/items/?", "add_item", to(&queue_scheduler::add)},
            {"GET", "/items/?", "show_item", to(&queue_scheduler::show)},
            {"DELETE", "/items/?", "remove_item", to(&queue_scheduler::remove)},
            {"GET", "/items", "count_items", to(&queue_scheduler::count)}};
  }

  status load(const std::string& id, const std::string& value) override {
    auto item = parse_json(value);
    if (!item)
      return item.error();
    items_[id] = std::move(*item);
    return {};
  }

  void task_started(const durable::task_report& report) override {
    if (auto found = items_.find(report.name); found != items_.end())
      save(report.name, found->second.set("state", "running"));
  }

  void task_ended(const durable::task_report& report,
                  task_outcome outcome) override {
    auto found = items_.find(report.name);
    if (found == items_.end())
      return; // It was removed.
    auto& item = found->second;
    auto attempts = item["attempts"].integer();
    // A lost task may have done its work, so commands must be safe to repeat.
    auto retries
      = outcome == task_outcome::lost
        || (outcome == task_outcome::failed && attempts < attempts_limit);
    item.set("state", outcome == task_outcome::finished ? "done" : "failed");
    if (retries)
      if (auto refused = launch(report.name, item["spec"]); !refused)
        item.set("state", "waiting").set("attempts", attempts + 1);
    save(report.name, item);
  }

  std::vector<durable::metric> metrics() const override {
    return {
      {"queue_items", "Stored items.", static_cast<double>(items_.size())}};
  }

private:
  /// The client chooses the id, so it can repeat a request that got no answer.
  durable::response add(const durable::request& asked) {
    const auto& id = asked.captures[0];
    if (asked.body.size() > body_bytes_limit)
      return error_response(413, "An item has at most 16 KiB");
    auto spec = parse_json(asked.body);
    if (!spec)
      return error_response(400, text_of(spec.error()));
    if (auto found = items_.find(id); found != items_.end())
      return to_json(found->second["spec"]) == to_json(*spec)
               ? show(asked)
               : error_response(409, "Another item has this id");
    return create(id, *spec);
  }

  durable::response create(const std::string& id, const json_value& spec) {
    if (auto bad = launch(id, spec))
      return error_response(code_of(bad) == errc::invalid_argument ? 400 : 409,
                            text_of(bad));
    const auto& item = items_[id]
      = json_object{{"spec", spec}, {"state", "waiting"}, {"attempts", 1}};
    save(id, item);
    // This is sent once the item and its task are durable.
    return json_response(201, item);
  }

  durable::response show(const durable::request& asked) const {
    auto found = items_.find(asked.captures[0]);
    return found != items_.end() ? json_response(200, found->second)
                                 : error_response(404, "No such item");
  }

  durable::response remove(const durable::request& asked) {
    const auto& id = asked.captures[0];
    if (items_.erase(id) == 0)
      return error_response(404, "No such item");
    require(cluster_.kill(id));
    require(cluster_.erase(id));
    return {204};
  }

  durable::response count(const durable::request& /*asked*/) const {
    std::map<std::string, int> counts{
      {"waiting", 0}, {"running", 0}, {"done", 0}, {"failed", 0}};
    for (const auto& [id, item] : items_)
      ++counts[item["state"].text()];
    return json_response(200, json_object(counts.begin(), counts.end()));
  }

  status launch(const std::string& id, const json_value& spec) {
    auto made = task_of(id, spec);
    return made ? cluster_.launch(*made) : made.error();
  }

  void save(const std::string& id, const json_value& item) {
    require(cluster_.store(id, to_json(item)));
  }

  durable::context& cluster_;
  std::map<std::string, json_value> items_;
};

} // namespace

durable::framework queue_framework() {
  return {"my-queue", "Runs the commands that it gets over HTTP.",
          [](durable::context& cluster) {
            return std::make_unique<queue_scheduler>(cluster);
          }};
}
