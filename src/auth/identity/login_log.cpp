#include "identity/login_log.h"

#include <algorithm>

#include "base/utf8.h"

namespace kith::identity {
namespace {

constexpr size_t kRepeatsLookedAt = 16;

}  // namespace

void LoginLog::note(Facts facts, WallTime time, std::string request_id) {
  for (std::string* text :
       {&facts.subject, &facts.user, &facts.method, &facts.host, &facts.path, &facts.cause, &request_id}) {
    if (text->size() <= kMaxTextBytes) continue;
    text->resize(utf8_prefix(*text, kMaxTextBytes).size());
    text->shrink_to_fit();
  }
  if (facts.outcome == Outcome::login)
    for (const Use use : {Use::login, Use::credentials}) end_outage(facts.connector, use);
  Entry entry{.facts = std::move(facts), .time = time, .request_id = std::move(request_id)};
  const std::scoped_lock lock(mutex_);
  std::deque<Entry>& kept = entries_.at(static_cast<size_t>(entry.facts.outcome));
  if (entry.facts.outcome != Outcome::login) {
    const auto recent = kept.end() - static_cast<ptrdiff_t>(std::min(kept.size(), kRepeatsLookedAt));
    const auto same =
        std::find_if(recent, kept.end(), [&entry](const Entry& other) { return other.facts == entry.facts; });
    if (same != kept.end()) {
      entry.count += same->count;
      kept.erase(same);
    }
  }
  if (kept.size() == kKept) kept.pop_front();
  kept.push_back(std::move(entry));
}

void LoginLog::note_outage(const std::string& connector, std::string_view cause, WallTime time, Use use) {
  const std::scoped_lock lock(mutex_);
  Outage& outage = outages_[{connector, use}];
  outage = {outage.count + 1, time, std::string(utf8_prefix(cause, kMaxTextBytes))};
}

void LoginLog::end_outage(const std::string& connector, Use use) {
  const std::scoped_lock lock(mutex_);
  outages_.erase({connector, use});
}

LoginLog::Outage LoginLog::outage_of(const std::string& connector, Use use) const {
  const std::scoped_lock lock(mutex_);
  const auto found = outages_.find({connector, use});
  return found == outages_.end() ? Outage() : found->second;
}

void LoginLog::forget(const std::function<bool(const Entry&)>& is_erased) {
  for (std::deque<Entry>& kept : entries_) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(kept, is_erased);
  }
}

std::vector<LoginLog::Entry> LoginLog::find(const std::function<bool(const Facts&)>& wanted,
                                            size_t limit) const {
  std::vector<Entry> found;
  for (const std::deque<Entry>& kept : entries_) {
    const size_t most = found.size() + limit;
    const std::scoped_lock lock(mutex_);
    for (size_t i = kept.size(); i > 0 && found.size() < most; --i)
      if (wanted(kept[i - 1].facts)) found.push_back(kept[i - 1]);
  }
  std::ranges::stable_sort(found, std::greater(), &Entry::time);
  if (found.size() > limit) found.resize(limit);
  return found;
}

}  // namespace kith::identity
