// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/history_run.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/json/json_value.hpp"
#include "storage/history/history_directory.hpp"
#include "storage/history/queries.hpp"
#include "tests/agora-load/cluster/process_usage.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <spdlog/fmt/fmt.h>

#include <random>
#include <unistd.h>

namespace agora::load {

namespace {

struct history_load_settings {
  uint32_t tasks = 5'000'000;
  uint32_t running = 10'000;
  uint32_t agents = 1'000;
  uint32_t apps = 1'000;
  byte_size size{history::archive_settings{}.bytes};
};

/// Applies the entries of 29 days to a real state, with a master's recorder and
/// directory beside it.
class history_load {
public:
  history_load(const history_load_settings& settings,
               const std::filesystem::path& path)
    : settings_(settings),
      path_(path),
      directory_({path,
                  {.bytes = settings.size.bytes,
                   .name_subject =
                     [](const std::string& task, history::Event& subject) {
                       subject.set_app(service::parse_task_id(task).service);
                     }},
                  {},
                  [this] {
                    return std::chrono::nanoseconds{now_ns_};
                  }},
                 recorder_) {
    // nop
  }

  result<json_object> measure() {
    auto resident = resident_bytes();
    directory_.maintain(now_ns_);
    found_cluster();
    run_tasks();
    if (!directory_.problem().empty())
      return fail(errc::io_failed, directory_.problem());
    uint64_t disk = 0;
    std::error_code gone;
    for (const auto& file :
         std::filesystem::directory_iterator{path_ / "db", gone})
      if (auto size = file.file_size(gone); !gone)
        disk += size;
    json_object figures{{"tasks", settings_.tasks},
                        {"disk_mb", disk / 1'000'000},
                        {"disk_bytes_per_task", disk / settings_.tasks}};
    if (auto bad = measure_queries(figures))
      return bad;
    figures.emplace_back("memory_with_state_mb",
                         (std::max(resident, resident_bytes()) - resident)
                           / 1'000'000);
    return figures;
  }

private:
  static constexpr std::chrono::nanoseconds period = std::chrono::days{29};

  static uint64_t resident_bytes() {
    auto used = read_usage(::getpid());
    return used ? used->resident_bytes : 0;
  }

  static void add_amounts(auto& holder, double tasks) {
    for (auto [name, amount] : {std::pair{"cpus", 0.5}, {"mem", 128}}) {
      auto& one = *holder.add_resources();
      one.set_name(name);
      one.set_type(v1::Value::SCALAR);
      one.mutable_scalar()->set_value(amount * tasks);
    }
  }

  applied_entry apply(cluster::Entry& entry) {
    entry.set_version(cluster_version);
    auto mean_ns = period.count()
                   / (3 * (int64_t{settings_.tasks} + settings_.running)
                      + settings_.agents + 100);
    entry.set_proposed_ns(now_ns_ += std::uniform_int_distribution<int64_t>{
                            1, 2 * mean_ns}(random_));
    write_batch changes;
    auto applied
      = state_.apply({++index_, 1, entry.SerializeAsString()}, changes);
    AGORA_CHECK(applied.engaged());
    recorder_->record(state_, *applied, entry);
    if (index_ % 100 == 0)
      directory_.write(now_ns_);
    return std::move(*applied);
  }

  void found_cluster() {
    cluster::Entry entry;
    entry.mutable_cluster_founded()->set_cluster_id("5f1c9e2ab7d04c38");
    apply(entry);
    auto& info = *entry.mutable_framework_subscribed()->mutable_info();
    info.set_name("load");
    info.set_user("load");
    if (auto subscribed = apply(entry).subscribed)
      framework_ = subscribed->framework.text();
    auto& agent = *entry.mutable_agent_admitted();
    agent.set_incarnation(1);
    add_amounts(*agent.mutable_info(), settings_.running + 1.0);
    for (uint32_t i = 0; i < settings_.agents; ++i) {
      agent.set_uid(std::to_string(i));
      agent.mutable_info()->set_hostname(fmt::format("node{}.example.com", i));
      if (auto attached = apply(entry).attached)
        agents_.push_back(attached->agent.text());
    }
  }

  std::string launch() {
    auto app = fmt::format("app{}", random_() % settings_.apps);
    auto uuid = fmt::format("{:016x}{:016x}", random_(), random_());
    for (const size_t dash : {8, 13, 18, 23})
      uuid.insert(dash, "-");
    auto id = service::make_instance_id("/" + app, uuid) + "._app.1";
    cluster::Entry entry;
    auto& accepted = *entry.mutable_tasks_accepted();
    accepted.mutable_framework_id()->set_value(framework_);
    accepted.set_incarnation(1);
    accepted.set_role("*");
    accepted.mutable_agent_id()->set_value(agents_[random_() % agents_.size()]);
    auto& task = *accepted.add_launches()->add_tasks();
    task.mutable_task_id()->set_value(id);
    task.set_name(app);
    task.set_task_info(app);
    add_amounts(task, 1);
    apply(entry);
    report(id, v1::TASK_RUNNING);
    return id;
  }

  void report(const std::string& task, v1::TaskState state) {
    cluster::Entry entry;
    auto& logged = *entry.mutable_task_status();
    logged.mutable_framework_id()->set_value(framework_);
    logged.mutable_status()->mutable_task_id()->set_value(task);
    logged.mutable_status()->set_state(state);
    apply(entry);
  }

  void run_tasks() {
    std::deque<std::string> running;
    while (running.size() < settings_.running)
      running.push_back(launch());
    for (uint32_t i = 0; i < settings_.tasks; ++i) {
      running.push_back(launch());
      if (i % (settings_.tasks / 21 + 1) == 0)
        samples_.emplace_back(running.back(), now_ns_);
      report(running.front(), v1::TASK_FINISHED);
      running.pop_front();
    }
    directory_.write(now_ns_);
  }

  /// All pages, except of events. An evicted sample gives no items.
  result<int> count_items(history::Query query) {
    int items = 0;
    history::replay_cache cache;
    do {
      auto answer = history::answer_query(*directory_.opened()->view(), query,
                                          {.cache = &cache});
      if (!answer)
        return answer.error();
      items += answer->events_size() + answer->usage_size();
      query.set_after(answer->next());
    } while (query.kind() != history::Query::EVENTS && !query.after().empty());
    return items;
  }

  status measure_queries(json_object& figures) {
    std::map<std::string, std::vector<std::pair<int64_t, int>>> results;
    for (const auto& [task, time] : samples_) {
      std::map<std::string, history::Query> queries;
      queries["task"].set_task_id(task);
      queries["app"].set_app(service::parse_task_id(task).service);
      queries["at"].set_kind(history::Query::TASKS_AT);
      queries["at"].set_at_ns(time);
      queries["at"].set_limit(5'000);
      queries["usage"].set_kind(history::Query::USAGE);
      for (const auto& [name, query] : queries) {
        auto began = std::chrono::steady_clock::now();
        auto items = count_items(query);
        if (!items)
          return items.error();
        results[name].emplace_back((std::chrono::steady_clock::now() - began)
                                     / std::chrono::milliseconds{1},
                                   *items);
      }
    }
    for (auto& [name, all] : results) {
      std::ranges::sort(all);
      auto [median, items] = all[all.size() / 2];
      figures.emplace_back(name, json_object{{"median_ms", median},
                                             {"max_ms", all.back().first},
                                             {"items", items}});
    }
    return {};
  }

  history_load_settings settings_;
  std::filesystem::path path_;
  std::shared_ptr<history::recorder> recorder_
    = std::make_shared<history::recorder>();
  history::history_directory directory_;
  cluster_state state_;
  std::mt19937_64 random_{std::random_device{}()};
  uint64_t index_ = 0;
  int64_t now_ns_
    = to_nanoseconds(std::chrono::system_clock::now()) - period.count();
  std::string framework_;
  std::vector<std::string> agents_;
  /// Tasks, each with a time at which it ran.
  std::vector<std::pair<std::string, int64_t>> samples_;
};

int run_history(const history_load_settings& settings) {
  if (settings.tasks == 0 || settings.agents == 0 || settings.apps == 0)
    return report_failure(
      fail(errc::invalid_config, "tasks, agents, apps: at least 1"));
  auto path = (std::filesystem::temp_directory_path() / "agora-history-XXXXXX")
                .string();
  if (::mkdtemp(path.data()) == nullptr)
    return report_failure(
      fail(errc::io_failed, "cannot make a directory like " + path));
  auto figures = history_load{settings, path}.measure();
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
  if (!figures)
    return report_failure(figures.error());
  std::puts(to_json(json_value{std::move(*figures)}).c_str());
  return 0;
}

} // namespace

void add_history_run(command_line& line) {
  auto settings = std::make_shared<history_load_settings>();
  auto& cmd = line.subcommand(
    "history", "Writes the history of many tasks in this process, and measures "
               "its size and its queries.");
  cmd.flags_only();
  cmd.option("--tasks", settings->tasks, "how many tasks end");
  cmd.option("--running", settings->running, "how many run at once");
  cmd.option("--agents", settings->agents, "how many agents");
  cmd.option("--apps", settings->apps, "how many apps");
  cmd.option("--history-size", settings->size, "as that of a master");
  cmd.on_run([settings] {
    return run_history(*settings);
  });
}

} // namespace agora::load
