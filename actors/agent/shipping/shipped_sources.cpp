// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/shipping/shipped_sources.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/replace_file.hpp"

#include <sys/stat.h>

#include <fstream>
#include <unistd.h>

namespace agora {

shipped_sources::shipped_sources(const std::filesystem::path& work_dir,
                                 std::shared_ptr<shipping_report> report)
  : directory_(work_dir / "shipping"), report_(std::move(report)) {
  // nop
}

void shipped_sources::take(const otlp::Source& source) {
  const std::string container
    = std::filesystem::path{source.sandbox()}.filename();
  if (sources_.size() >= sources_limit)
    report_->count("lost_sandboxes", 1);
  else if (sources_.emplace(container, followed{source}).second)
    store(container);
}

void shipped_sources::take(const containers_forget& ended) {
  for (const auto& id : ended.containers)
    if (auto at = sources_.find(id.text()); at != sources_.end()) {
      const auto& stored = at->second.stored;
      at->second.has_ended = true;
      // A launch that has failed this early has lost no output. After a
      // restart, its sandbox may have been removed instead.
      if (!at->second.is_recovered && !stored.has_cursor()
          && ::access(stored.sandbox().c_str(), F_OK))
        forget(id.text());
    }
}

void shipped_sources::take(const containers_known& running) {
  for (auto& [container, source] : sources_)
    source.has_ended
      = std::ranges::count(running.containers, container_id{container}) == 0;
}

void shipped_sources::load() {
  ::mkdir(directory_.c_str(), 0700);
  std::error_code error;
  for (std::filesystem::directory_iterator at{directory_, error};
       !error && at != end(at); at.increment(error)) {
    auto name = at->path().filename().string();
    sources_[name].is_recovered = true;
    auto& stored = sources_[name].stored;
    std::ifstream file{at->path(), std::ios::binary};
    if (name.ends_with(".draft") || !stored.ParseFromIstream(&file)
        || !stored.has_resource()) {
      report_->count("lost_sandboxes", name.ends_with(".draft") ? 0 : 1);
      forget(name);
    } else {
      stored.set_sandbox(
        relocated_sandbox(directory_.parent_path(), stored.sandbox()));
    }
  }
}

void shipped_sources::store(const std::string& container) {
  auto bytes = sources_.at(container).stored.SerializeAsString();
  if (replace_file(directory_ / container, bytes))
    report_->set_problem("cannot store its positions in "
                         + directory_.string());
}

void shipped_sources::forget(const std::string& container) {
  ::unlink((directory_ / container).c_str());
  sources_.erase(container);
}

log_batch shipped_sources::collect(int64_t batch_bytes) {
  log_batch made;
  for (auto left = sources_.size(); left > 0 && made.bytes < batch_bytes;
       --left) {
    auto at = sources_.upper_bound(last_read_);
    auto& [container, source] = at == sources_.end() ? *sources_.begin() : *at;
    last_read_ = container;
    auto parsed = logs::parse_cursor(source.stored.cursor());
    auto from = parsed ? *parsed : logs::log_cursor{};
    logs::log_query query;
    query.has_ended = source.has_ended;
    query.page_bytes = batch_bytes / 4 + 1;
    auto page = logs::read_log(source.stored.sandbox(), from, query);
    auto has_moved = page && page->next.offsets != from.offsets;
    if (has_moved || (page && source.has_ended && !page->more)) {
      made.lines += std::ssize(page->lines);
      made.bytes += otlp::add_lines(made.request, source.stored, page->lines);
      made.more |= page->more || made.bytes >= batch_bytes;
      page->more |= !source.has_ended;
      made.pages[container] = std::move(*page);
    } else if (!page && source.has_ended
               && code_of(page.error()) == errc::not_found) {
      report_->count("lost_sandboxes", 1);
      forget(last_read_);
    }
  }
  return made;
}

void shipped_sources::commit(const log_batch& sent) {
  for (const auto& [container, page] : sent.pages) {
    report_->count("lost_bytes", page.lost_bytes);
    report_->count("lines_cut", page.cut_lines);
    if (page.more && sources_.contains(container)) {
      sources_[container].stored.set_cursor(to_text(page.next));
      store(container);
    } else {
      forget(container);
    }
  }
}

} // namespace agora
