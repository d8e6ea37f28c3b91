// The input is a policy. Whatever compiles is evaluated, twice, with the same result.

#include "base/bytes.h"
#include "rego/policy.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kith;
  static const json::value input = *parse_json(R"({
    "s": "a,b é", "n": -7, "f": 0.5, "a": [1, "x", [null, true]], "o": {"k": {"l": []}},
    "request": {"http": {"headers": {"Authorization": "Bearer e30.eyJncm91cHMiOlsiZmluYW5jZSJdfQ.AA"}},
                "mcp": {"tool": {"params": {"name": "transfer", "arguments": {"amount": 5, "to": ["ACME-1"]}}}},
                "oauth": {"scope": "openid ledger:write"}}})");
  const Result<rego::Policy> policy = rego::Policy::compile(as_text(ByteView(data, size)));
  if (!policy) {
    KITH_CHECK(policy.error().message().starts_with("line "));
    return 0;
  }
  (void)policy->default_of("result", "allowed");
  const auto first = policy->evaluate("result", input, WallTime());
  const auto second = policy->evaluate("result", input, WallTime());
  KITH_CHECK(first.has_value() == second.has_value());
  KITH_CHECK(!first || *first == *second);
  return 0;
}
