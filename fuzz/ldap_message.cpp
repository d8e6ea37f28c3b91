// An LDAP message, as a client sends it to the provider or a server to the connector. A request that is taken
// reads the same when it is written again, and a search finds the same with the index as without.
#include <algorithm>

#include "base/check.h"
#include "modes/ldap/search.h"

using namespace kith;
using namespace kith::modes::ldap;

namespace {

std::shared_ptr<const Tree> make_tree() {
  ProviderConfig config;
  config.base_dn = "dc=x";
  auto layout = std::make_shared<const Layout>(config);
  std::vector<Entry> users;
  users.push_back(*layout->make_user("alice", {{"name", {{"Alice Lee"}}}, {"groups", {{"a", "b"}, true}}}));
  users.push_back(*layout->make_user("bob", {{"uidNumber", {{"7"}}}, {"groups", {{"b"}, true}}}));
  return std::make_shared<const Tree>(std::move(layout), std::move(users));
}

void check_search(const protocol::Request& request, const View& view) {
  Bytes written;
  protocol::encode_request(request, written);
  const auto again = protocol::decode_request(written);
  // Substrings that are all empty have no encoding of their own.
  KITH_CHECK(!again || again->search.filter == request.search.filter);

  Matcher matcher(view.tree().layout().schema, request.search.filter);
  const auto candidates = matcher.candidates(view.tree());
  size_t work = 0;
  for (uint32_t i = 0; candidates && i < view.tree().entries().size(); ++i)
    KITH_CHECK(!matcher.matches(view.tree().entries()[i], work) ||
               std::ranges::binary_search(*candidates, i));

  const auto base = protocol::parse_dn(request.search.base);
  if (!base) return;
  Search search(request, view, base->normalized);
  for (Bytes out; !search.step(out);) out.clear();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const std::shared_ptr<const Tree> tree = make_tree();
  const ByteView input(data, size);
  (void)protocol::message_size(input, 256 << 10);
  (void)protocol::decode_response(input);
  const auto request = protocol::decode_request(input);
  if (!request) return 0;
  View view(tree);
  view.add_user(*tree->layout().make_user("carol", {{"groups", {{"b", "c"}, true}}}));
  if (request->operation == protocol::Operation::search) check_search(*request, view);
  if (const auto dn = protocol::parse_dn(request->compare.entry))
    (void)compare(view, dn->normalized, request->compare);
  return 0;
}
