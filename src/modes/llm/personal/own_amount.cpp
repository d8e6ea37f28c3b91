#include "modes/llm/personal/own_amount.h"

#include "base/text.h"
#include "crypto/hash.h"

namespace kith::modes::llm {
namespace {

constexpr std::string_view kOwnAmountPrefix = "amount ";

}  // namespace

std::string own_amount_id(std::string_view user) {
  return std::string(kOwnAmountPrefix) + hex(crypto::sha256(as_bytes(user)));
}

bool is_own_amount_id(std::string_view id) { return id.starts_with(kOwnAmountPrefix); }

std::optional<json::object> own_amount_of(const rows::RowPtr& row, WallTime now) {
  if (!row) return std::nullopt;
  json::object fields = state::fields_of(*row);
  // The API stores times in UTC, so their texts sort as they do.
  const std::string_view expires_at = find_string(fields, "expires_at");
  if (!find_double(fields, "amount") || (!expires_at.empty() && expires_at <= format_rfc3339(now)))
    return std::nullopt;
  return fields;
}

}  // namespace kith::modes::llm
