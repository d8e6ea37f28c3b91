#include "modes/ldap/schema.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include "base/text.h"
#include "base/utf8.h"
#include "identity/ldap/names.h"

namespace kith::modes::ldap {
namespace {

enum class Usage : uint8_t { claims, structure, operational };

struct KnownType {  // NOLINT(clang-analyzer-optin.performance.Padding): in the order that the table reads
  std::string_view name, oid;
  Usage usage = Usage::claims;
  Matching matching = Matching::text;
  std::string_view alias{};
  bool is_name = false;  // a subtype of `name`
};

constexpr Matching kText = Matching::text;
constexpr KnownType kKnownTypes[] = {
    {"objectClass", "2.5.4.0", Usage::structure, Matching::oid},
    {"name", "2.5.4.41", Usage::structure},
    {"uid", "0.9.2342.19200300.100.1.1", Usage::structure, kText, "userid"},
    {"dc", "0.9.2342.19200300.100.1.25", Usage::structure, kText, "domainComponent"},
    {"member", "2.5.4.31", Usage::structure, Matching::dn},
    {"memberOf", "1.2.840.113556.1.2.102", Usage::structure, Matching::dn},
    {"cn", "2.5.4.3", Usage::claims, kText, "commonName", true},
    {"sn", "2.5.4.4", Usage::claims, kText, "surname", true},
    {"givenName", "2.5.4.42", Usage::claims, kText, "gn", true},
    {"o", "2.5.4.10", Usage::claims, kText, "organizationName", true},
    {"ou", "2.5.4.11", Usage::claims, kText, "organizationalUnitName", true},
    {"title", "2.5.4.12", Usage::claims, kText, "", true},
    {"l", "2.5.4.7", Usage::claims, kText, "localityName", true},
    {"st", "2.5.4.8", Usage::claims, kText, "stateOrProvinceName", true},
    {"description", "2.5.4.13"},
    {"mail", "0.9.2342.19200300.100.1.3", Usage::claims, kText, "rfc822Mailbox"},
    {"telephoneNumber", "2.5.4.20", Usage::claims, Matching::telephone},
    {"mobile", "0.9.2342.19200300.100.1.41", Usage::claims, Matching::telephone, "mobileTelephoneNumber"},
    {"displayName", "2.16.840.1.113730.3.1.241"},
    {"departmentNumber", "2.16.840.1.113730.3.1.2"},
    {"employeeNumber", "2.16.840.1.113730.3.1.3"},
    {"employeeType", "2.16.840.1.113730.3.1.4"},
    {"preferredLanguage", "2.16.840.1.113730.3.1.39"},
    {"uidNumber", "1.3.6.1.1.1.1.0", Usage::claims, Matching::integer},
    {"gidNumber", "1.3.6.1.1.1.1.1", Usage::claims, Matching::integer},
    {"gecos", "1.3.6.1.1.1.1.2"},
    {"homeDirectory", "1.3.6.1.1.1.1.3"},
    {"loginShell", "1.3.6.1.1.1.1.4"},
    {"memberUid", "1.3.6.1.1.1.1.12", Usage::structure},
    {"modifyTimestamp", "2.5.18.2", Usage::operational, Matching::time},
    {"entryDN", "1.3.6.1.1.20", Usage::operational, Matching::dn},
    {"entryUUID", "1.3.6.1.1.16.4", Usage::operational},
    {"subschemaSubentry", "2.5.18.10", Usage::operational, Matching::dn},
    {"namingContexts", "1.3.6.1.4.1.1466.101.120.5", Usage::operational, Matching::dn},
    {"supportedExtension", "1.3.6.1.4.1.1466.101.120.7", Usage::operational, Matching::oid},
    {"supportedControl", "1.3.6.1.4.1.1466.101.120.13", Usage::operational, Matching::oid},
    {"supportedLDAPVersion", "1.3.6.1.4.1.1466.101.120.15", Usage::operational, Matching::integer},
    {"supportedFeatures", "1.3.6.1.4.1.4203.1.3.5", Usage::operational, Matching::oid},
    {"vendorName", "1.3.6.1.1.4", Usage::operational},
    {"attributeTypes", "2.5.21.5", Usage::operational},
    {"objectClasses", "2.5.21.6", Usage::operational},
    {"matchingRules", "2.5.21.4", Usage::operational},
    {"ldapSyntaxes", "1.3.6.1.4.1.1466.101.120.16", Usage::operational},
};

// The other attributes of inetOrgPerson (RFC 2798) and groupOfNames. No entry has one unless the
// configuration maps it. A filter on an attribute that the schema lacks would be undefined, and so would its
// negation.
constexpr std::pair<const char*, const char*> kUnfilledTypes[] = {
    {"audio", "0.9.2342.19200300.100.1.55"},
    {"businessCategory", "2.5.4.15"},
    {"carLicense", "2.16.840.1.113730.3.1.1"},
    {"destinationIndicator", "2.5.4.27"},
    {"facsimileTelephoneNumber", "2.5.4.23"},
    {"homePhone", "0.9.2342.19200300.100.1.20"},
    {"homePostalAddress", "0.9.2342.19200300.100.1.39"},
    {"initials", "2.5.4.43"},
    {"internationalISDNNumber", "2.5.4.25"},
    {"jpegPhoto", "0.9.2342.19200300.100.1.60"},
    {"labeledURI", "1.3.6.1.4.1.250.1.57"},
    {"manager", "0.9.2342.19200300.100.1.10"},
    {"pager", "0.9.2342.19200300.100.1.42"},
    {"photo", "0.9.2342.19200300.100.1.7"},
    {"physicalDeliveryOfficeName", "2.5.4.19"},
    {"postalAddress", "2.5.4.16"},
    {"postalCode", "2.5.4.17"},
    {"postOfficeBox", "2.5.4.18"},
    {"preferredDeliveryMethod", "2.5.4.28"},
    {"registeredAddress", "2.5.4.26"},
    {"roomNumber", "0.9.2342.19200300.100.1.6"},
    {"secretary", "0.9.2342.19200300.100.1.21"},
    {"seeAlso", "2.5.4.34"},
    {"street", "2.5.4.9"},
    {"teletexTerminalIdentifier", "2.5.4.22"},
    {"telexNumber", "2.5.4.21"},
    {"userCertificate", "2.5.4.36"},
    {"userPKCS12", "2.16.840.1.113730.3.1.216"},
    {"userSMIMECertificate", "2.16.840.1.113730.3.1.40"},
    {"x121Address", "2.5.4.24"},
    {"x500UniqueIdentifier", "2.5.4.45"},
    {"owner", "2.5.4.32"},
};

struct KnownClass {
  std::string_view name, oid, definition;
};
// What a user may have is added to inetOrgPerson.
constexpr KnownClass kKnownClasses[] = {
    {"top", "2.5.6.0", "ABSTRACT MUST objectClass"},
    {"domain", "0.9.2342.19200300.100.4.13", "SUP top STRUCTURAL MUST dc"},
    {"organization", "2.5.6.4", "SUP top STRUCTURAL MUST o"},
    {"organizationalUnit", "2.5.6.5", "SUP top STRUCTURAL MUST ou"},
    {"person", "2.5.6.6", "SUP top STRUCTURAL MUST ( sn $ cn )"},
    {"organizationalPerson", "2.5.6.7", "SUP person STRUCTURAL"},
    {"inetOrgPerson", "2.16.840.1.113730.3.2.2", "SUP organizationalPerson STRUCTURAL"},
    {"groupOfNames", "2.5.6.9", "SUP top STRUCTURAL MUST ( member $ cn )"},
    {"applicationProcess", "2.5.6.11", "SUP top STRUCTURAL MUST cn"},
    {"posixAccount", "1.3.6.1.1.1.2.0",
     "SUP top AUXILIARY MUST ( cn $ uid $ uidNumber $ gidNumber $ homeDirectory ) MAY ( loginShell $ gecos "
     ")"},
    {"posixGroup", "1.3.6.1.1.1.2.2", "SUP top AUXILIARY MUST gidNumber MAY memberUid"},  // as RFC 2307bis
    {"subentry", "2.5.17.0", "SUP top STRUCTURAL MUST cn"},
    {"subschema", "2.5.20.1",
     "AUXILIARY MAY ( attributeTypes $ objectClasses $ matchingRules $ ldapSyntaxes )"},
    {"extensibleObject", "1.3.6.1.4.1.1466.101.120.111", "SUP top AUXILIARY"},
};

struct Syntax {
  std::string_view oid, description, rules;
};
// By Matching.
constexpr Syntax kSyntaxes[] = {
    {"1.3.6.1.4.1.1466.115.121.1.15", "Directory String",
     "EQUALITY caseIgnoreMatch SUBSTR caseIgnoreSubstringsMatch"},
    {"1.3.6.1.4.1.1466.115.121.1.50", "Telephone Number",
     "EQUALITY telephoneNumberMatch SUBSTR telephoneNumberSubstringsMatch"},
    {"1.3.6.1.4.1.1466.115.121.1.12", "DN", "EQUALITY distinguishedNameMatch"},
    {"1.3.6.1.4.1.1466.115.121.1.38", "OID", "EQUALITY objectIdentifierMatch"},
    {"1.3.6.1.4.1.1466.115.121.1.27", "Integer", "EQUALITY integerMatch ORDERING integerOrderingMatch"},
    {"1.3.6.1.4.1.1466.115.121.1.24", "Generalized Time",
     "EQUALITY generalizedTimeMatch ORDERING generalizedTimeOrderingMatch"},
};

constexpr MatchingRule kMatchingRules[] = {
    {"objectIdentifierMatch", "2.5.13.0", Matching::oid},
    {"distinguishedNameMatch", "2.5.13.1", Matching::dn},
    {"caseIgnoreMatch", "2.5.13.2", kText},
    {"caseExactMatch", "2.5.13.5", kText, true},
    {"integerMatch", "2.5.13.14", Matching::integer},
    {"telephoneNumberMatch", "2.5.13.20", Matching::telephone},
    {"generalizedTimeMatch", "2.5.13.27", Matching::time},
    {"caseExactIA5Match", "1.3.6.1.4.1.1466.109.114.1", kText, true},
    {"caseIgnoreIA5Match", "1.3.6.1.4.1.1466.109.114.2", kText},
    // Of Active Directory, for nested groups. Ours are flattened already.
    {"inChainMatch", "1.2.840.113556.1.4.1941", Matching::dn},
};

const Syntax& syntax_of(Matching matching) { return kSyntaxes[static_cast<size_t>(matching)]; }

std::string described(std::initializer_list<std::string_view> words) {
  std::string text = "( ";
  for (const std::string_view word : words) text += word;
  return text + " )";
}

// RFC 4517 section 3.3.13: YYYYMMDDHH[MM[SS]][.FRACTION], then Z or an offset. The fraction is left out.
std::optional<std::string> time_key(std::string_view text) {
  const auto take = [&text](size_t digits, int most) -> std::optional<int> {
    if (text.size() < digits || !std::ranges::all_of(text.substr(0, digits), is_digit)) return std::nullopt;
    int value = 0;
    for (const char digit : text.substr(0, digits)) value = value * 10 + (digit - '0');
    if (value > most) return std::nullopt;
    text.remove_prefix(digits);
    return value;
  };
  const auto year = take(4, 9999), month = take(2, 12), day = take(2, 31), hour = take(2, 23);
  if (!year || !month || !day || !hour) return std::nullopt;
  const std::chrono::year_month_day date(std::chrono::year(*year) / *month / *day);
  if (!date.ok()) return std::nullopt;
  int64_t seconds = int64_t{std::chrono::sys_days(date).time_since_epoch().count()} * 86'400;
  seconds += int64_t{*hour} * 3600;
  if (const auto minute = take(2, 59)) seconds += *minute * 60 + take(2, 60).value_or(0);
  if (text.starts_with('.') || text.starts_with(',')) {
    text.remove_prefix(1);
    while (take(1, 9)) continue;
  }
  if (text == "Z") return std::to_string(seconds);
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  const int64_t sign = text.front() == '+' ? 1 : -1;
  text.remove_prefix(1);
  const auto hours = take(2, 23);
  const int minutes = take(2, 59).value_or(0);
  if (!hours || !text.empty()) return std::nullopt;
  return std::to_string(seconds - sign * (*hours * 3600 + minutes * 60));
}

// Release 0.2.0 did not know these, so a configuration may fill them from a claim.
bool is_optionally_mapped(std::string_view name) {
  return iequals(name, "modifyTimestamp") || iequals(name, "memberUid");
}

}  // namespace

std::optional<std::string> matching_key(Matching matching, std::string_view value) {
  if (value.empty() || !is_utf8(value)) return std::nullopt;
  switch (matching) {
    case Matching::text: return identity::ldap::fold_case(value);
    case Matching::telephone: {
      std::string key = lower(value);
      std::erase_if(key, [](char c) { return c == ' ' || c == '-'; });
      return key;
    }
    case Matching::dn: {
      auto dn = identity::ldap::parse_dn(value);
      return dn ? std::optional(std::move(dn->normalized)) : std::nullopt;
    }
    case Matching::oid: {
      const auto* known = std::ranges::find(kKnownClasses, value, &KnownClass::oid);
      return lower(known != std::end(kKnownClasses) ? known->name : value);
    }
    case Matching::time: return time_key(value);
    case Matching::integer: break;
  }
  int64_t number = 0;
  const bool is_number = std::from_chars(value.data(), value.data() + value.size(), number).ec == std::errc();
  return is_number && std::to_string(number) == value ? std::optional(std::string(value)) : std::nullopt;
}

Schema::Schema(const std::vector<std::string>& extra) {
  for (const KnownType& known : kKnownTypes) {
    const AttributeType* type = add({.name = std::string(known.name),
                                     .oid = std::string(known.oid),
                                     .matching = known.matching,
                                     .alias = std::string(known.alias),
                                     .superior = known.is_name ? find("name") : nullptr,
                                     .is_operational = known.usage == Usage::operational});
    if (known.usage == Usage::claims) user_types_.push_back(type);
  }
  // "NAME-oid" is what 389 Directory Server publishes for an attribute without an OID.
  for (const std::string& name : extra) {
    if (find(name) == nullptr) {
      user_types_.push_back(add({.name = name, .oid = name + "-oid"}));
    } else if (is_optionally_mapped(name) && std::ranges::count(user_types_, find(name)) == 0) {
      user_types_.push_back(find(name));
    }
  }
  for (const auto& [name, oid] : kUnfilledTypes)
    if (find(name) == nullptr) add({.name = name, .oid = oid});
}

const AttributeType* Schema::add(AttributeType type) {
  const AttributeType& added = types_.emplace_back(std::move(type));
  for (const std::string* name : {&added.name, &added.oid, &added.alias})
    if (!name->empty()) by_name_.emplace(lower(*name), &added);
  return &added;
}

const AttributeType* Schema::find(std::string_view name) const {
  const auto found = by_name_.find(lower(name));
  return found != by_name_.end() ? found->second : nullptr;
}

bool Schema::is_mappable(std::string_view name) {
  if (is_optionally_mapped(name)) return true;
  return identity::ldap::is_attribute_name(name) && !is_digit(name.front()) &&
         std::ranges::none_of(kKnownTypes, [name](const KnownType& known) {
           return known.usage != Usage::claims && (iequals(known.name, name) || iequals(known.alias, name));
         });
}

std::vector<std::string> Schema::describe_attribute_types() const {
  std::vector<std::string> out;
  out.reserve(types_.size());
  for (const AttributeType& type : types_) {
    const Syntax& syntax = syntax_of(type.matching);
    const bool has_alias = !type.alias.empty();
    out.push_back(described(
        {type.oid, has_alias ? " NAME ( '" : " NAME '", type.name, has_alias ? "' '" : "", type.alias,
         has_alias ? "' ) " : "' ", type.superior != nullptr ? "SUP name " : "", syntax.rules, " SYNTAX ",
         syntax.oid, type.is_operational ? " NO-USER-MODIFICATION USAGE directoryOperation" : ""}));
  }
  return out;
}

std::vector<std::string> Schema::describe_object_classes() const {
  std::string of_users = " MAY ( uid $ memberOf";
  for (const AttributeType* type : user_types_) of_users.append(" $ ").append(type->name);
  of_users += " )";
  std::vector<std::string> out;
  out.reserve(std::size(kKnownClasses));
  for (const KnownClass& known : kKnownClasses) {
    const std::string_view more = known.name == "inetOrgPerson" ? of_users : std::string_view();
    out.push_back(described({known.oid, " NAME '", known.name, "' ", known.definition, more}));
  }
  return out;
}

std::vector<std::string> Schema::describe_syntaxes() {
  std::vector<std::string> out;
  out.reserve(std::size(kSyntaxes));
  for (const Syntax& syntax : kSyntaxes)
    out.push_back(described({syntax.oid, " DESC '", syntax.description, "'"}));
  return out;
}

std::vector<std::string> Schema::describe_matching_rules() {
  std::vector<std::string> out;
  out.reserve(std::size(kMatchingRules));
  for (const MatchingRule& rule : kMatchingRules)
    out.push_back(described({rule.oid, " NAME '", rule.name, "' SYNTAX ", syntax_of(rule.matching).oid}));
  return out;
}

const MatchingRule* find_matching_rule(std::string_view name) {
  for (const MatchingRule& rule : kMatchingRules)
    if (iequals(rule.name, name) || rule.oid == name) return &rule;
  return nullptr;
}

}  // namespace kith::modes::ldap
