// The short-lived credential of one provider on one node. It says who has to fetch the next one, so that a
// burst of calls on all loops makes one fetch, and no call waits for a renewal. No IO.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "crypto/secret.h"

namespace kith::modes::llm {

struct ProviderToken {
  crypto::Secret value;  // a bearer token, or the session token of AWS, which may be empty
  std::string aws_key_id;
  crypto::Secret aws_key;
  std::string identity{};       // whose it is, for the log and the status
  std::string quota_project{};  // at Google Cloud

  bool operator==(const ProviderToken&) const = default;
};

// For any thread.
class TokenCache {
 public:
  // After a failure, and after a refusal, so that a broken source is not asked for every call.
  static constexpr Duration kPause = 1s;

  struct Look {
    std::shared_ptr<const ProviderToken> token;  // null: there is none to use
    bool must_fetch = false;                     // the caller, which then calls put() or fail()
    bool is_coming = false;                      // somebody fetches
    std::string error;                           // of the last fetch
  };
  // While renewals fail the last token is given out even after its time: the provider may still take it.
  Look look(MonoTime now);
  void put(ProviderToken token, Duration lifetime, MonoTime now);
  void fail(std::string error, MonoTime now);
  // The provider has refused this token. Says whether to look for another.
  bool discard(const std::shared_ptr<const ProviderToken>& refused, MonoTime now);

  std::string identity() const;  // of the last token; "" before the first
  // Removes the present token and the one before it from a provider's error.
  void redact(std::string& text) const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const ProviderToken> token_, former_;
  MonoTime renew_at_{}, expires_at_{};
  MonoTime next_fetch_ = MonoTime::min(), next_discard_ = MonoTime::min();
  std::string error_;
  bool is_fetching_ = false;
};

}  // namespace kith::modes::llm
