// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/images/image_keeper.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/workers/await_jobs.hpp"

namespace agora::web {

namespace {

/// A request waits this long for a transfer, well within a forwarder's timeout.
constexpr std::chrono::seconds transfer_wait{5};
constexpr std::chrono::seconds transfer_silence{15};
constexpr std::chrono::hours copy_timeout{1};
constexpr size_t space_transfers_limit = 8;
constexpr size_t all_transfers_limit = 64;

bool has_ended(const std::shared_future<result<size_t>>& outcome,
               std::chrono::seconds wait = {}) {
  return outcome.wait_for(wait) == std::future_status::ready;
}

} // namespace

image_keeper::image_keeper(master_handles node, std::filesystem::path root,
                           images::store_settings settings, keeper_seams seams)
  : node_(std::move(node)),
    store_(std::move(root), settings),
    seams_(std::move(seams)) {
  // nop
}

image_keeper::~image_keeper() {
  stop_.request_stop();
}

http_client_options image_keeper::options_with(std::string ticket) const {
  auto options = with_credentials({}, std::move(ticket));
  options.timeout = transfer_silence;
  options.is_repeatable = true;
  options.is_replaced
    = std::bind_front(&std::stop_token::stop_requested, stop_.get_token());
  return options;
}

images::blob_source image_keeper::source_at(std::string url,
                                            std::string ticket) const {
  return
    [read = images::blobs_at(std::move(url), options_with(std::move(ticket))),
     this](const std::string& name, const images::blob_sink& sink) {
      return read(name, [&](std::string_view part) {
        return stop_.stop_requested()
                 ? fail(errc::shutting_down, "the master is shutting down")
                 : sink(part);
      });
    };
}

std::vector<std::string> image_keeper::peers() const {
  std::vector<std::string> urls;
  if (auto all = master_reader{node_, nullptr}.masters())
    for (const auto& one : all->masters())
      if (one.number() != all->answered_by() && one.has_http_address())
        urls.insert(one.number() == all->leader() ? urls.begin() : urls.end(),
                    cluster_scheme() + one.http_address()
                      + images::store_route);
  return urls;
}

image_keeper::progress
image_keeper::await_transfer(const std::string& space, const std::string& id,
                             std::function<result<size_t>()> work) {
  auto now = std::chrono::steady_clock::now();
  std::unique_lock guard{mutex_};
  // Nobody asks for these any more.
  std::erase_if(transfers_, [&](const auto& entry) {
    const auto& one = entry.second.second;
    return has_ended(one.outcome) && now - one.asked_at > 2 * transfer_wait;
  });
  auto is_it = [&](const auto& entry) {
    return entry.first == space && entry.second.first == id;
  };
  auto found = std::ranges::find_if(transfers_, is_it);
  if (found == transfers_.end()) {
    auto task
      = std::make_shared<std::packaged_task<result<size_t>()>>(std::move(work));
    auto outcome = task->get_future().share();
    if (transfers_.size() >= all_transfers_limit
        || transfers_.count(space) >= space_transfers_limit
        || !lane_.post(
          [task] {
            (*task)();
          },
          {.resource = space + ' ' + id}))
      return fail(errc::limit_reached, "too many images are being stored");
    found = transfers_.insert({space, {id, {std::move(outcome), now}}});
  }
  found->second.second.asked_at = now;
  auto outcome = found->second.second.outcome;
  guard.unlock();
  if (!has_ended(outcome, transfer_wait))
    return std::nullopt;
  guard.lock();
  std::erase_if(transfers_, [&](const auto& entry) {
    return is_it(entry) && has_ended(entry.second.second.outcome);
  });
  return outcome.get();
}

status image_keeper::have_copied(const std::string& peer,
                                 const json_value& request,
                                 std::atomic<bool>& is_copied) const {
  for (auto deadline = std::chrono::steady_clock::now() + copy_timeout;
       std::chrono::steady_clock::now() < deadline
       && !stop_.stop_requested();) {
    auto got = http_exchange({"POST", peer, {}, to_json(request), {}},
                             options_with(seams_.ticket()));
    if (!got)
      return fail(errc::unreachable, text_of(got.error()));
    if (got->status == 200) {
      is_copied = true;
      return {};
    }
    if (is_copied)
      break;
    if (got->status != 202)
      return fail(errc::conflict, std::string{trim_blanks(got->body)});
  }
  return fail(errc::timeout, "it has not made one in time");
}

result<size_t> image_keeper::spread(const images::image_id& image,
                                    const std::string& key) const {
  const json_value request
    = json_object{{"space", image.space}, {"name", image.name}, {"key", key}};
  std::atomic<bool> is_copied = false;
  auto others = peers();
  std::vector<status> answers(others.size());
  await_jobs("image copies", others.size(), [&](size_t i) {
    answers[i] = have_copied(others[i], request, is_copied);
  });
  size_t copies = 1;
  status refusal;
  for (const auto& failed : answers)
    if (!failed)
      ++copies;
    else if (code_of(failed) != errc::unreachable || stop_.stop_requested())
      refusal = failed;
  if (copies == 1 && refusal)
    return fail(errc::conflict, "no second server keeps a copy of the image: "
                                  + text_of(refusal));
  return copies;
}

image_keeper::progress image_keeper::publish(const images::image_id& image,
                                             const std::string& key,
                                             const std::string& url,
                                             const std::string& ticket) {
  return await_transfer(image.space, "publish " + image.name + key,
                        [=, this]() -> result<size_t> {
                          std::vector<images::blob_source> sources;
                          if (!url.empty())
                            sources.push_back(source_at(url, ticket));
                          if (auto failed = store_.add({image}, sources))
                            return failed;
                          store_.note_source(image, key);
                          return spread(image, key);
                        });
}

status image_keeper::fetch(const images::stored_image& image) {
  std::vector<images::blob_source> sources;
  for (const auto& peer : peers())
    sources.push_back(
      source_at(peer + "/" + image.id.space + "/", seams_.ticket()));
  return store_.add(image, sources);
}

image_keeper::progress image_keeper::copy(const images::image_id& image,
                                          const std::string& key) {
  return await_transfer(image.space, "copy " + image.name + key,
                        [=, this]() -> result<size_t> {
                          if (auto failed = fetch({image}))
                            return failed;
                          store_.note_source(image, key);
                          return size_t{1};
                        });
}

void image_keeper::note_served(const images::image_id& blob) {
  const std::lock_guard guard{mutex_};
  served_.emplace(blob.space, blob.name);
}

void image_keeper::check_served() {
  std::unique_lock guard{mutex_};
  auto served = std::exchange(served_, {});
  guard.unlock();
  for (const auto& [space, name] : served)
    if (!stop_.stop_requested() && store_.drop_if_damaged({space, name}))
      logfmt::warn("damaged image blob removed digest=sha256:{}", name);
}

void image_keeper::repair() {
  std::set<std::string> seen;
  for (const auto& one : store_.list())
    seen.insert(one.id.space + one.id.name);
  size_t missing = 0;
  status last;
  for (const auto& peer : peers()) {
    auto got
      = http_exchange({"GET", peer, {}, {}, {}}, options_with(seams_.ticket()));
    auto list = parse_json(got && got->status == 200 ? got->body : "");
    for (const auto& one : list ? (*list)["images"].items() : json_array{}) {
      const images::stored_image image{
        {one["space"].text(), one["name"].text()},
        std::chrono::seconds{static_cast<int64_t>(one["age"].number())}};
      // An older one may be garbage that this master has removed first.
      if (image.age > store_.settings().lifetime / 2
          || !seen.insert(image.id.space + image.id.name).second)
        continue;
      if (auto failed = fetch(image)) {
        last = failed;
        ++missing;
      } else {
        logfmt::info("image copied digest=sha256:{}", image.id.name);
      }
    }
  }
  store_.note_completeness(missing == 0);
  if (missing_.exchange(missing) != missing && missing > 0)
    logfmt::warn("images not copied count={} reason={}", missing,
                 text_of(last));
}

status image_keeper::collect(const std::stop_token& stop) {
  if (store_.bytes() == 0)
    return fail(errc::not_found, "there is no image");
  auto named = seams_.named(stop);
  if (!named)
    return named.error();
  if (auto count = store_.collect(*named); count > 0)
    logfmt::info("unused images removed count={}", count);
  return {};
}

void image_keeper::mend(const std::stop_token& stop) {
  const std::stop_callback at_stop{stop, [this] {
                                     stop_.request_stop();
                                   }};
  check_served();
  repair();
}

void image_keeper::add_metrics(std::map<std::string, double>& all) {
  all["master/images"] = static_cast<double>(store_.list().size());
  all["master/image_bytes"] = static_cast<double>(store_.bytes());
  all["master/missing_images"] = static_cast<double>(missing_);
}

} // namespace agora::web
