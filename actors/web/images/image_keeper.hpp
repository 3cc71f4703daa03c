// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"
#include "runtime/images/image_store.hpp"
#include "runtime/workers/job_lane.hpp"

#include <future>
#include <stop_token>

namespace agora::web {

struct keeper_seams {
  /// This master's ticket for the others; empty without security.
  std::function<std::string()> ticket;
  /// The digests that occur in the cluster's state. It must fail if this
  /// master's copy may be stale.
  std::function<result<std::set<std::string>>(const std::stop_token&)> named;
};

/// Keeps every image on every master, for as long as the cluster's state names
/// it. Masters need no agreement for that: each renews the images that its own
/// copy of the state names, copies those that another has lately renewed, and
/// removes the rest. Thread-safe; all calls block.
class image_keeper {
public:
  /// How many masters have the image; nothing while the work goes on.
  using progress = std::optional<result<size_t>>;

  image_keeper(master_handles node, std::filesystem::path root,
               images::store_settings settings, keeper_seams seams);
  image_keeper(const image_keeper&) = delete;
  image_keeper& operator=(const image_keeper&) = delete;
  ~image_keeper();

  images::image_store& store() {
    return store_;
  }

  /// Stores a new image, and has the other masters copy it. That fails if one
  /// of them answers, and none makes a copy. Call it again until it has an
  /// outcome.
  /// @param key For image_store::note_source.
  /// @param url Where its builder has the blobs; empty if it is stored already.
  progress publish(const images::image_id& image, const std::string& key,
                   const std::string& url, const std::string& ticket);

  /// The other masters' part of that.
  progress copy(const images::image_id& image, const std::string& key);

  /// Has the blob checked before the next repair. Its reader notices damage,
  /// but only turns to another master.
  void note_served(const images::image_id& blob);

  /// Renews the images that the state names, and removes the expired ones.
  /// @returns why it has done nothing.
  status collect(const std::stop_token& stop);

  /// Replaces damaged layers, and copies the images that only others have. A
  /// stop ends the keeper's transfers too.
  void mend(const std::stop_token& stop);

  void add_metrics(std::map<std::string, double>& all);

private:
  struct transfer {
    std::shared_future<result<size_t>> outcome;
    std::chrono::steady_clock::time_point asked_at;
  };

  progress await_transfer(const std::string& space, const std::string& id,
                          std::function<result<size_t>()> work);
  http_client_options options_with(std::string ticket) const;
  images::blob_source source_at(std::string url, std::string ticket) const;
  /// The URLs of the stores of the other masters that are connected.
  std::vector<std::string> peers() const;
  status fetch(const images::stored_image& image);
  /// Gives up once `is_copied` is set; the peer goes on by itself.
  status have_copied(const std::string& peer, const json_value& request,
                     std::atomic<bool>& is_copied) const;
  result<size_t> spread(const images::image_id& image,
                        const std::string& key) const;
  void check_served();
  void repair();

  master_handles node_;
  images::image_store store_;
  keeper_seams seams_;
  std::stop_source stop_;
  /// Of the last repair: the images that only other masters have.
  std::atomic<size_t> missing_ = 0;
  std::mutex mutex_;
  /// The spaces and names of the blobs to check. Each has a file.
  std::set<std::pair<std::string, std::string>> served_;
  /// By space, with the work's id.
  std::multimap<std::string, std::pair<std::string, transfer>> transfers_;
  /// Last: its jobs use the rest.
  job_lane lane_{"image transfers", {.grace = {}}};
};

} // namespace agora::web
