// Finds a model's price: that of the updated catalog, else of the built-in one, overridden field by field by
// the `pricing` of the model's row and then by a price row. Of each kind, the row for "model" applies before
// the one for "provider/model".
//
// An updated list is a row for each provider, so it needs no replication of its own. Every node fetches by
// itself and writes only what differs, so the schedule needs no leader. For a single update the command
// fetches, so that the admin API cannot make a node call an address.
#pragma once

#include <map>

#include "modes/llm/prices/price.h"
#include "modes/llm/rows/kinds.h"

namespace kith::modes::llm {

inline constexpr std::string_view kEstimateSource = "estimate";

// Keeps what it has parsed of the catalog, up to a few megabytes, so let it go after a batch of lookups. For
// one thread.
class PriceList {
 public:
  explicit PriceList(const state::Rows* rows) : rows_(rows) {}  // null: the built-in catalog alone

  // The catalog is asked under the provider's name, for a compatible host that it knows, then under its type.
  // like: the model whose price, with its rows, stands in for the catalog's if the catalog has none.
  Price find(std::string_view provider_name, std::string_view provider_type, std::string_view model,
             std::string_view like = {});
  // The rates of the provider's dearest model, and for images, audio and tools the dearest that any of its
  // models has. No price when the catalog does not know the provider.
  Price dearest(std::string_view provider_name, std::string_view provider_type, WallTime now);
  // Changes whenever a row does that these read.
  static uint64_t revision(const state::Rows* rows);

 private:
  using Lists = std::array<json::object, 2>;  // of one provider: updated and built in; either may be empty
  const Lists& lists_of(std::string_view id);
  // The provider's own lists of models, then those of the providers whose models it also serves.
  std::vector<const json::array*> models_of(std::string_view provider);

  const state::Rows* rows_;
  std::map<std::string, Lists, std::less<>> parsed_;
};

}  // namespace kith::modes::llm
