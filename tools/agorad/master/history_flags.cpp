// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master/history_flags.hpp"

#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "storage/history/history_directory.hpp"

namespace agora::history {

namespace {

/// The built-in frameworks put the id of the app or job into that of each task.
void name_task_subject(const std::string& task, Event& subject) {
  if (auto name = service::parse_task_id(task); !name.service.empty())
    return subject.set_app(name.service);
  // A run's id ends with a time such as 20270105T031000Z, and perhaps a suffix.
  auto run = jobs::parse_task_id(task).run;
  auto time = std::string_view{run}.substr(run.rfind('.') + 1, 16);
  if (time.size() == 16 && time[8] == 'T' && time.back() == 'Z')
    subject.set_job(jobs::job_of_run(run));
}

} // namespace

void add_history_options(command& cmd, history_flags& flags) {
  cmd.option("--history-age", flags.age, "how long the history keeps an event");
  cmd.option(
    "--history-size", flags.size,
    "disk for the history, up to a quarter of its file system; 0: no history");
  cmd.option("--history-dir", flags.directory,
             "directory for the history, if not in the work directory");
}

result<std::shared_ptr<directory_settings>>
history_settings_of(const history_flags& flags,
                    const std::filesystem::path& work_dir) {
  if (flags.size.bytes == 0)
    return std::shared_ptr<directory_settings>{};
  if (flags.size.bytes < size_t{1} << 20)
    return fail(errc::invalid_config, "history-size: 0, or at least 1MiB");
  if (flags.age < std::chrono::seconds{1})
    return fail(errc::invalid_config, "history-age: at least 1s");
  auto settings = std::make_shared<directory_settings>();
  settings->path
    = flags.directory.empty() ? work_dir / "history" : flags.directory;
  settings->bounds = {.age = flags.age,
                      .bytes = flags.size.bytes,
                      .name_subject = name_task_subject};
  return settings;
}

} // namespace agora::history
