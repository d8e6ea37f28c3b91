// A filter, prepared for one schema. It has three values (RFC 4511 section 4.5.1.7): a term with an unknown
// attribute, a value of the wrong syntax or a rule that does not apply is undefined, and the rest of the
// filter still counts.
#pragma once

#include "identity/ldap/filter.h"
#include "modes/ldap/tree.h"

namespace kith::modes::ldap {

class Matcher {
 public:
  // The schema outlives it.
  Matcher(const Schema& schema, const protocol::Filter& filter);

  // Adds the number of values that it looked at to `work`.
  bool matches(const Entry& entry, size_t& work);
  // Sorted positions, among which are all of the tree that match. nullopt: the index does not help.
  std::optional<std::vector<uint32_t>> candidates(const Tree& tree) const;

 private:
  using Kind = protocol::FilterNode::Kind;
  enum class Truth : uint8_t { no, undefined, yes };  // in the order that makes AND a minimum

  struct Term {
    Kind kind = Kind::present;
    size_t children = 0;
    bool is_undefined = false;
    const AttributeType* type = nullptr;  // null: all attributes of `matching`
    Matching matching = Matching::text;
    bool is_case_exact = false;
    bool dn_attributes = false;
    std::string key{};
    std::vector<std::string> pieces{};

    bool applies_to(const AttributeType* other) const {
      return type != nullptr ? type->covers(other) : other->matching == matching;
    }
  };

  Term prepare(const protocol::FilterNode& node) const;
  static bool test_value(const Term& term, const Value& value);
  bool test_dn(const Term& term, const Entry& entry) const;
  bool test(const Term& term, const Entry& entry, size_t& work) const;

  const Schema& schema_;
  std::vector<Term> terms_;  // in reverse, so that each operator follows its operands
  std::vector<Truth> stack_;
};

}  // namespace kith::modes::ldap
