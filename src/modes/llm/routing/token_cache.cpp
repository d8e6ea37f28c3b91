#include "modes/llm/routing/token_cache.h"

#include <algorithm>

#include "modes/llm/dialects/dialect.h"

namespace kith::modes::llm {

TokenCache::Look TokenCache::look(MonoTime now) {
  const std::lock_guard lock(mutex_);
  Look found{.error = error_};
  found.must_fetch = (!token_ || now >= renew_at_) && !is_fetching_ && now >= next_fetch_;
  is_fetching_ = is_fetching_ || found.must_fetch;
  found.is_coming = is_fetching_;
  if (now < expires_at_ || !error_.empty()) found.token = token_;
  return found;
}

void TokenCache::put(ProviderToken token, Duration lifetime, MonoTime now) {
  constexpr Duration kRenewalLead = 5min, kTimeOnTheWay = 30s;
  // Those who wait for it have to get it, however little time it has left.
  lifetime = std::max<Duration>(lifetime, 2 * kPause);
  const std::lock_guard lock(mutex_);
  if (token_) former_ = std::move(token_);
  token_ = std::make_shared<const ProviderToken>(std::move(token));
  renew_at_ = now + lifetime - std::min<Duration>(kRenewalLead, lifetime / 2);
  expires_at_ = now + lifetime - std::min<Duration>(kTimeOnTheWay, lifetime / 4);
  error_.clear();
  is_fetching_ = false;
}

std::string TokenCache::identity() const {
  const std::lock_guard lock(mutex_);
  return token_ ? token_->identity : former_ ? former_->identity : "";
}

void TokenCache::fail(std::string error, MonoTime now) {
  const std::lock_guard lock(mutex_);
  error_ = std::move(error);
  next_fetch_ = now + kPause;
  is_fetching_ = false;
}

bool TokenCache::discard(const std::shared_ptr<const ProviderToken>& refused, MonoTime now) {
  const std::lock_guard lock(mutex_);
  if (token_ != refused) return true;
  if (now < next_discard_) return false;
  next_discard_ = now + kPause;
  former_ = std::exchange(token_, nullptr);
  return true;
}

void TokenCache::redact(std::string& text) const {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const ProviderToken> present = token_, former = former_;
  lock.unlock();
  for (const ProviderToken* token : {present.get(), former.get()})
    if (token != nullptr) dialects::redact(text, token->value.reveal_text());
}

}  // namespace kith::modes::llm
