// Searches and comparisons in a view (RFC 4511 sections 4.5 and 4.10), without IO.
#pragma once

#include "identity/ldap/messages.h"
#include "modes/ldap/matcher.h"

namespace kith::modes::ldap {

// The attributes that a search asks for (section 4.5.1.8).
class Selection {
 public:
  Selection(const Schema& schema, const protocol::SearchRequest& request);

  // all_are_usual: for the root DSE and the schema, which clients read without naming any attribute.
  protocol::SearchEntry select(const Entry& entry, bool all_are_usual = false) const;

 private:
  const bool types_only_;
  bool usual_;
  bool operational_ = false;
  std::vector<const AttributeType*> named_;
};

// One search, or one page of it (RFC 2696), in steps that are short enough for a request loop. A page's
// cookie is a position, so no state is kept and any node with the same entries can go on.
class Search {
 public:
  // The request and the view outlive it. base: the normalized DN.
  Search(const protocol::Request& request, const View& view, std::string_view base);

  // Appends entries to `out`. True when the search has ended, and outcome() and cookie() are known.
  bool step(Bytes& out);
  const protocol::Outcome& outcome() const { return outcome_; }
  const std::string& cookie() const { return cookie_; }  // "" after the last page

 private:
  static constexpr size_t kWorkPerStep = 20'000;  // terms and values; about half a millisecond
  static constexpr size_t kBytesPerStep = 32 << 10;

  void choose_candidates(size_t base);
  bool resume(std::string_view cookie);
  bool is_in_scope(const Entry& entry) const;
  bool finish(protocol::ResultCode code, std::string message = "");

  const protocol::Request& request_;
  const View& view_;
  const std::string base_;
  Matcher matcher_;
  const Selection selection_;
  std::optional<std::vector<uint32_t>> candidates_;  // nullopt: all positions
  size_t next_ = 0;                                  // index into them
  size_t sent_ = 0;                                  // on all pages
  size_t sent_on_page_ = 0;
  bool has_ended_ = false;
  protocol::Outcome outcome_;
  std::string cookie_;
};

protocol::Outcome compare(const View& view, std::string_view key, const protocol::CompareRequest& request);

}  // namespace kith::modes::ldap
