// What all endpoints have in common: parameters, errors (RFC 6749 section 5.2) and JSON responses.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/in_words.h"
#include "base/json.h"
#include "gateway/context.h"
#include "identity/jose/strict_json.h"

namespace kith::modes::oidc {

using gateway::RequestContext;
using runtime::Task;
using Strings = std::vector<std::string>;

// The parameters of a query or a form. One without a value counts as absent (RFC 6749 section 3.1).
class Params {
 public:
  static constexpr size_t kMaxCount = 100;
  // Begins the names of the consent page's boxes, which only the size of the form limits.
  static constexpr std::string_view kServerBox = "kith_server.";
  static constexpr size_t kMaxFormBytes = 64 << 10;  // several tokens with many claims

  // invalid_request for a bad encoding, and for a name that occurs twice unless it is `resource` or
  // `audience`.
  static Result<Params> parse(std::string_view text);

  const std::string& get(std::string_view name) const;  // "" when absent
  bool has(std::string_view name) const { return !get(name).empty(); }
  Strings all(std::string_view name) const;
  void add(std::string_view name, std::string_view value);
  std::string encoded() const;

  auto begin() const { return pairs_.begin(); }
  auto end() const { return pairs_.end(); }

 private:
  std::vector<std::pair<std::string, std::string>> pairs_;
};

Task<Result<Params>> read_form_params(RequestContext& context);
// The form of a POST, else the query.
Task<Result<Params>> read_params(RequestContext& context);

// Space-separated values, each once.
Strings split_words(std::string_view text);
inline std::string join_words(const Strings& words) { return joined(words, " "); }

// A refusal that the client is told. Both texts are constants. Any other Error is temporarily_unavailable.
Error oauth_error(std::string_view code, std::string_view description);
inline Error invalid_request(std::string_view description) {
  return oauth_error("invalid_request", description);
}
inline Error invalid_grant(std::string_view description) { return oauth_error("invalid_grant", description); }

struct ProtocolError {
  int status = 503;
  std::string_view code = "temporarily_unavailable";  // a constant
  std::string description = "Try again in a moment.";
};
ProtocolError describe(const Error& error);

// Not to be cached, unless the headers say otherwise.
Task<void> respond_json(RequestContext& context, int status, std::string body, http::Headers headers = {});

inline int64_t unix_seconds(WallTime time) { return unix_ms(time) / 1000; }
inline WallTime later_by(WallTime time, Duration duration) {
  return time + std::chrono::duration_cast<std::chrono::milliseconds>(duration);
}
using identity::jose::find_time;
// A claim that is one text or a list of texts, such as `aud`.
Strings find_strings(const json::object& claims, std::string_view name);
json::array to_array(const Strings& values);

}  // namespace kith::modes::oidc
