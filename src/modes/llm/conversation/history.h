// The earlier turns in a request, made fit for the provider that gets the next one. They may have come from
// any other provider, and the client sends them again with every turn, so one that is refused would end the
// conversation for good. The client's own body is changed, before any translation, and equal turns are always
// changed alike, which keeps the provider's prompt cache valid. No IO.
#pragma once

#include <span>

#include "modes/llm/conversation/splices.h"
#include "modes/llm/dialects/dialect.h"

namespace kith::modes::llm {

struct Recipient {
  dialects::Dialect dialect = dialects::Dialect::chat;  // in which it is called
  std::string_view name, type, model;
  bool is_presumed_signer = false;  // of reasoning whose signer is not known
  bool has_refused_reasoning = false, has_refused_ids = false;
};

// Reasoning that only the account which made it can read.
struct SignedReasoning {
  Json holder;         // the item, block or member that goes with the signature
  std::string digest;  // of the signature; empty if that is
  std::string signer;  // the name of a provider, or "" while it is not known
};

struct RepairedBody {
  std::string body;  // empty: the request fits as it is
  std::vector<std::string> dropped;
  bool has_reasoning = false;      // some signed reasoning has stayed
  bool has_own_reasoning = false;  // and the recipient is known to be its signer
  bool has_repeated_ids = false;   // calls of different turns have one id
};

class History {
 public:
  // Far quicker than the constructor, and false for most requests that are no part of a tool loop.
  // indexed: the body, if the caller has parsed it.
  static bool may_need_repair(std::string_view body, Json indexed = {});

  // The body has passed the scan, and outlives this. whole: the body with all its levels, or an index without
  // a root if it has too many values.
  History(dialects::Dialect dialect, std::string_view body, JsonIndex whole);
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  // The body with all its levels, which spares others a parse. Absent if it has too many values.
  Json indexed() const { return is_whole_ ? index_.root() : Json(); }
  // Oldest first.
  std::span<SignedReasoning> reasoning() { return reasoning_; }
  // The last one that is known, or "".
  std::string_view last_signer() const;
  // The last item that stands for all turns before it, which no other provider can do without; or null.
  const SignedReasoning* compaction() const;
  RepairedBody repair_for(const Recipient& recipient) const;

 private:
  dialects::Dialect dialect_;
  std::string_view body_;
  JsonIndex index_;
  bool is_whole_;
  std::vector<SignedReasoning> reasoning_;
};

}  // namespace kith::modes::llm
