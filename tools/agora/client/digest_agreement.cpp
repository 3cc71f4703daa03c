// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/digest_agreement.hpp"

#include "tools/agora/output/log_views.hpp"

#include <algorithm>
#include <set>

namespace agora {

digest_agreement::copy& digest_agreement::at(const std::string& where) {
  auto found = std::find_if(copies_.begin(), copies_.end(), [&](auto& one) {
    return one.where == where;
  });
  return found != copies_.end() ? *found
                                : copies_.emplace_back(copy{where, {}, {}, {}});
}

void digest_agreement::add(const std::string& where,
                           const session::LogStatus& status) {
  auto& one = at(where);
  one.problem.clear();
  one.cluster_id = status.cluster_id();
  for (auto& point : status.digests())
    one.digests[point.index()] = point.digest();
}

void digest_agreement::missing(const std::string& where,
                               const std::string& why) {
  at(where).problem = why;
}

size_t digest_agreement::answered() const {
  return static_cast<size_t>(
    std::count_if(copies_.begin(), copies_.end(), [](auto& one) {
      return one.problem.empty();
    }));
}

uint64_t digest_agreement::agrees_until(const copy& one) const {
  for (auto at = one.digests.rbegin(); at != one.digests.rend(); ++at)
    for (auto& other : copies_) {
      auto found = other.digests.find(at->first);
      if (&other != &one && found != other.digests.end()
          && found->second == at->second)
        return at->first;
    }
  return 0;
}

std::string digest_agreement::difference() const {
  for (auto& one : copies_)
    for (auto& other : copies_)
      if (!one.cluster_id.empty() && !other.cluster_id.empty()
          && one.cluster_id != other.cluster_id)
        return one.where + " is of cluster " + one.cluster_id + ", "
               + other.where + " of cluster " + other.cluster_id;
  std::set<uint64_t> indexes;
  for (auto& one : copies_)
    for (auto& [index, digest] : one.digests)
      indexes.insert(index);
  uint64_t equal_until = 0;
  for (auto index : indexes) {
    std::map<uint64_t, std::string> said;
    size_t count = 0;
    for (auto& one : copies_) {
      auto found = one.digests.find(index);
      if (found == one.digests.end())
        continue;
      auto& names = said[found->second];
      names += (names.empty() ? "" : ", ") + one.where;
      ++count;
    }
    if (said.size() < 2) {
      equal_until = count > 1 ? index : equal_until;
      continue;
    }
    std::string text = "THE COPIES DIFFER at entry " + std::to_string(index)
                       + (equal_until == 0 ? ""
                                           : ", and agreed at entry "
                                               + std::to_string(equal_until))
                       + ":";
    for (auto& [digest, names] : said)
      text += " " + digest_text(digest) + " at " + names + ";";
    text.pop_back();
    return text;
  }
  return {};
}

bool digest_agreement::agree() const {
  return difference().empty();
}

bool digest_agreement::all_compared() const {
  return std::all_of(copies_.begin(), copies_.end(), [this](auto& one) {
    return !one.problem.empty() || agrees_until(one) != 0;
  });
}

bool digest_agreement::is_decided() const {
  return answered() < 2 || !agree() || all_compared();
}

inspection::LogAgreement digest_agreement::report() const {
  inspection::LogAgreement all;
  for (auto& one : copies_) {
    auto& shown = *all.add_copies();
    shown.set_where(one.where);
    shown.set_agrees_until(agrees_until(one));
    if (!one.problem.empty())
      shown.set_problem(one.problem);
  }
  auto differs = difference();
  all.set_agree(differs.empty());
  if (!differs.empty())
    all.set_problem(differs);
  else if (copies_.size() == 1)
    all.set_problem("there is one copy only: nothing to compare it with");
  else if (answered() < 2)
    all.set_problem("one master only has answered: nothing to compare it with");
  else if (!all_compared())
    all.set_problem(
      "not all have an entry in common at which their states are known: "
      "replicas tell of every 256th entry since their start, and of the newest "
      "one; ask again when more was logged, or compare their directories with "
      "--data while they are stopped");
  return all;
}

} // namespace agora
