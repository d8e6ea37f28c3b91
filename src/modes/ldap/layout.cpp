#include "modes/ldap/layout.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "base/utf8.h"
#include "crypto/hash.h"
#include "identity/ldap/messages.h"
#include "identity/users.h"

namespace kith::modes::ldap {
namespace {

constexpr size_t kMaxNameBytes = 256;

// Beside a claim of the attribute's own name, in this order. An inetOrgPerson must have cn and sn.
constexpr std::pair<std::string_view, std::string_view> kClaimsOfAttributes[] = {
    {"cn", "name"},
    {"sn", "family_name"},
    {"sn", "name"},
    {"displayName", "name"},
    {"mail", "email"},
    {"givenName", "given_name"},
    {"telephoneNumber", "phone_number"}};

// Zero is root's, and (uid_t) -1 is special.
bool is_posix_id(const EntryAttribute* attribute) {
  if (attribute == nullptr || attribute->values.size() != 1) return false;
  const uint64_t id = parse_u64(attribute->values.front().key).value_or(0);
  return id > 0 && id < UINT32_MAX;
}

// Leaves out what is not of the attribute's syntax, and returns whether anything is left.
bool add_values(Entry& entry, const AttributeType* type, const std::vector<std::string>& texts) {
  EntryAttribute attribute{type, {}};
  attribute.values.reserve(texts.size());
  std::set<std::string> seen;
  for (const std::string& text : texts) {
    std::optional<std::string> key = matching_key(type->matching, text);
    if (key && (texts.size() == 1 || seen.insert(*key).second))
      attribute.values.push_back({text, std::move(*key)});
  }
  if (attribute.values.empty()) return false;
  if (type->matching == Matching::dn) std::ranges::sort(attribute.values, {}, &Value::key);
  entry.attributes.push_back(std::move(attribute));
  return true;
}

// A name-based UUID in the X.500 namespace (RFC 9562 section 5.5), so that all nodes agree on it.
std::string uuid_of(std::string_view key) {
  Bytes name = *unhex("6ba7b8149dad11d180b400c04fd430c8");
  append(name, key);
  std::array<uint8_t, 20> hash = crypto::sha1(name);
  hash[6] = (hash[6] & 0x0f) | 0x50;
  hash[8] = (hash[8] & 0x3f) | 0x80;
  std::string text = hex(ByteView(hash).first(16));
  for (const size_t at : {20, 16, 12, 8}) text.insert(at, 1, '-');
  return text;
}

}  // namespace

bool EntryAttribute::contains(std::string_view key) const {
  if (type->matching == Matching::dn) {
    const auto found =
        std::ranges::partition_point(values, [key](const Value& one) { return one.key < key; });
    return found != values.end() && found->key == key;
  }
  return std::ranges::any_of(values, [key](const Value& one) { return one.key == key; });
}

const EntryAttribute* Entry::find(const AttributeType* type) const {
  const auto found = std::ranges::find(attributes, type, &EntryAttribute::type);
  return found != attributes.end() ? &*found : nullptr;
}

Layout::Layout(const ProviderConfig& config)
    : schema(config.mapped_attributes()),
      uid(schema.find("uid")),
      mail(schema.find("mail")),
      member(schema.find("member")),
      member_of(schema.find("memberOf")),
      entry_dn(schema.find("entryDN")),
      modified(schema.find("modifyTimestamp")),
      groups_claim_(config.groups_claim),
      posix_(config.posix) {
  for (const AttributeType* type : schema.user_types()) {
    Mapping mapping{type, {type->name}};
    for (const auto& [attribute, claim] : kClaimsOfAttributes)
      if (attribute == type->name) mapping.claims.emplace_back(claim);
    for (const auto& [attribute, claim] : config.attributes)
      if (schema.find(attribute) == type) mapping.claims = {claim};
    mappings_.push_back(std::move(mapping));
  }
  make_containers(config.base_dn, config.users_ou);
  make_service_entries(!config.tls.empty());
  for (const auto& [name, number] : posix_.groups) group_numbers_.emplace(group_dn(name).key, number);
}

Value Layout::group_dn(std::string_view name) const {
  return {"cn=" + protocol::escape_dn_value(name) + "," + groups().dn,
          "cn=" + protocol::escape_dn_value(protocol::fold_case(name)) + "," + groups().key};
}

std::vector<Value> Layout::numbered_groups() const {
  std::vector<Value> dns;
  dns.reserve(posix_.groups.size());
  for (const auto& [name, number] : posix_.groups) dns.push_back(group_dn(name));
  return dns;
}

void Layout::set(Entry& entry, std::string_view attribute, const std::vector<std::string>& values) const {
  if (const AttributeType* type = schema.find(attribute)) add_values(entry, type, values);
}

Entry Layout::make_entry(std::string dn, std::string key, const std::vector<std::string>& classes) const {
  Entry entry{std::move(dn), std::move(key)};
  set(entry, "objectClass", classes);
  entry.attributes.push_back({entry_dn, {{entry.dn, entry.key}}});
  set(entry, "entryUUID", {uuid_of(entry.key)});
  entry.attributes.push_back({schema.find("subschemaSubentry"), {{"cn=Subschema", "cn=subschema"}}});
  return entry;
}

void Layout::make_containers(const std::string& base, const std::string& users_ou) {
  const protocol::Dn parsed = *protocol::parse_dn(base);
  // Applications compare DNs as text, so all get one spelling.
  std::string dn;
  for (const auto& rdn : parsed.rdns) {
    for (const protocol::Dn::Part& part : rdn) {
      if (!dn.empty()) dn += &part == &rdn.front() ? ',' : '+';
      dn.append(part.type).append("=").append(protocol::escape_dn_value(part.value));
    }
  }
  const protocol::Dn::Part& own = parsed.rdns.front().front();
  const std::string type = lower(own.type);
  const char* object_class = type == "dc"   ? "domain"
                             : type == "o"  ? "organization"
                             : type == "ou" ? "organizationalUnit"
                                            : "extensibleObject";
  containers_.push_back(make_entry(dn, parsed.normalized, {"top", object_class}));
  set(containers_.back(), type, {own.value});
  for (const std::string& name : {users_ou, std::string("groups")}) {
    const std::string rdn = std::string("ou=").append(name).append(",");
    containers_.push_back(
        make_entry(rdn + dn, lower(rdn) + parsed.normalized, {"top", "organizationalUnit"}));
    set(containers_.back(), "ou", {name});
  }
}

void Layout::make_service_entries(bool has_tls) {
  std::vector<std::string> extensions = {std::string(protocol::kWhoAmIOid)};
  if (has_tls) extensions.emplace_back(protocol::kStartTlsOid);
  set(root_dse_, "objectClass", {"top"});
  set(root_dse_, "namingContexts", {containers_.front().dn});
  set(root_dse_, "subschemaSubentry", {"cn=Subschema"});
  set(root_dse_, "supportedLDAPVersion", {"3"});
  set(root_dse_, "supportedControl",
      {std::string(protocol::kPagingOid), std::string(protocol::kManageDsaItOid)});
  set(root_dse_, "supportedExtension", extensions);
  // "+" for all operational attributes (RFC 3673), and the filters (&) and (|) (RFC 4526).
  set(root_dse_, "supportedFeatures", {"1.3.6.1.4.1.4203.1.5.1", "1.3.6.1.4.1.4203.1.5.3"});
  set(root_dse_, "vendorName", {"Kith"});

  subschema_ = {"cn=Subschema", "cn=subschema"};
  set(subschema_, "objectClass", {"top", "subentry", "subschema"});
  set(subschema_, "cn", {"Subschema"});
  set(subschema_, "attributeTypes", schema.describe_attribute_types());
  set(subschema_, "objectClasses", schema.describe_object_classes());
  set(subschema_, "ldapSyntaxes", Schema::describe_syntaxes());
  set(subschema_, "matchingRules", Schema::describe_matching_rules());
}

std::string Layout::user_dn(std::string_view name) const {
  return "uid=" + protocol::escape_dn_value(name) + "," + users().dn;
}

std::string Layout::user_key(std::string_view name) const {
  return "uid=" + protocol::escape_dn_value(protocol::fold_case(name)) + "," + users().key;
}

std::optional<Entry> Layout::make_user(const std::string& name, const identity::ClaimMap& claims) const {
  if (name.empty() || name.size() > kMaxNameBytes || !is_utf8(name)) return std::nullopt;
  Entry entry =
      make_entry(user_dn(name), user_key(name), {"top", "person", "organizationalPerson", "inetOrgPerson"});
  // It stays what it was under the name that the user had first.
  if (const auto subject = claims.find("sub"); subject != claims.end() && !subject->second.values.empty() &&
                                               claims.contains(identity::kProviderSubjectClaim)) {
    std::erase_if(entry.attributes, [](const EntryAttribute& one) { return one.type->name == "entryUUID"; });
    set(entry, "entryUUID", {uuid_of(user_key(subject->second.values.front()))});
  }
  add_values(entry, uid, {name});
  for (const Mapping& mapping : mappings_) {
    const bool is_set = std::ranges::any_of(mapping.claims, [&](const std::string& claim) {
      const auto found = claims.find(claim);
      return found != claims.end() && add_values(entry, mapping.type, found->second.values);
    });
    if (!is_set && (mapping.type->name == "cn" || mapping.type->name == "sn"))
      add_values(entry, mapping.type, {name});
  }
  if (const auto found = claims.find(groups_claim_); found != claims.end()) {
    std::vector<std::string> dns;
    for (const std::string& group : found->second.values)
      dns.push_back(
          std::string("cn=").append(protocol::escape_dn_value(group)).append(",").append(groups().dn));
    add_values(entry, member_of, dns);
  }
  add_posix_class(entry, name);
  entry.attributes.shrink_to_fit();
  return entry;
}

// Numbers are never made up: two users with one number would own each other's files.
void Layout::add_posix_class(Entry& user, const std::string& name) const {
  if (!is_posix_id(user.find(schema.find("uidNumber")))) return;
  const auto fill = [&](std::string_view attribute, const std::string& value) {
    const AttributeType* type = schema.find(attribute);
    if (user.find(type) == nullptr) add_values(user, type, {value});
    return user.find(type);
  };
  if (!is_posix_id(fill("gidNumber", posix_.gid_number > 0 ? std::to_string(posix_.gid_number) : ""))) return;
  const bool is_folder_name = !name.starts_with('.') && name.find('/') == std::string::npos;
  const std::string home = posix_.home + (posix_.home.ends_with('/') ? "" : "/") + name;
  if (fill("homeDirectory", is_folder_name ? home : "") == nullptr) return;
  fill("loginShell", posix_.shell);
  const auto classes = std::ranges::find(user.attributes, schema.find("objectClass"), &EntryAttribute::type);
  classes->values.push_back({"posixAccount", "posixaccount"});
}

Entry Layout::make_group(const Value& dn, std::vector<Value> members) const {
  const auto number = group_numbers_.find(dn.key);
  std::vector<std::string> classes = {"top", "groupOfNames"};
  if (number != group_numbers_.end()) classes.emplace_back("posixGroup");
  Entry entry = make_entry(dn.text, dn.key, classes);
  set(entry, "cn", {protocol::parse_dn(dn.text)->rdns.front().front().value});
  std::ranges::sort(members, {}, &Value::key);
  if (number != group_numbers_.end()) {
    set(entry, "gidNumber", {std::to_string(number->second)});
    std::vector<std::string> names;
    names.reserve(members.size());
    for (const Value& one : members) names.push_back(protocol::first_rdn_value(one.text).value_or(""));
    set(entry, "memberUid", names);
  }
  if (!members.empty()) entry.attributes.push_back({member, std::move(members)});
  return entry;
}

Entry Layout::make_service_account(const std::string& text, const protocol::Dn& dn) const {
  const protocol::Dn::Part& own = dn.rdns.front().front();
  Entry entry = make_entry(text, dn.normalized, {"top", "applicationProcess"});
  set(entry, "cn", {own.value});
  if (const AttributeType* type = schema.find(own.type); type != nullptr && entry.find(type) == nullptr)
    add_values(entry, type, {own.value});
  return entry;
}

Reach Layout::reach_of(const ServiceAccount& account) const {
  Reach reach;
  for (const std::string& group : account.groups) reach.groups.push_back(group_dn(group).key);
  if (account.attributes.empty()) return reach;
  reach.attributes = {uid, schema.find("objectClass")};
  for (const std::string& name : account.attributes) reach.attributes.push_back(schema.find(name));
  return reach;
}

std::optional<Entry> Layout::limit(const Entry& user, const Reach& reach) const {
  const EntryAttribute* memberships = user.find(member_of);
  const auto is_member = [memberships](const std::string& group) {
    return memberships != nullptr && memberships->contains(group);
  };
  if (!reach.groups.empty() && std::ranges::none_of(reach.groups, is_member)) return std::nullopt;
  const bool is_time_ours = std::ranges::count(schema.user_types(), modified) == 0;
  Entry seen{user.dn, user.key};
  for (const EntryAttribute& attribute : user.attributes) {
    if (attribute.type == modified && is_time_ours) continue;
    if (reach.attributes.empty() || attribute.type->is_operational ||
        std::ranges::count(reach.attributes, attribute.type) > 0)
      seen.attributes.push_back(attribute);
  }
  return seen;
}

const std::string* Layout::user_name(const protocol::Dn& dn, std::string_view attribute) const {
  const bool is_user = protocol::parent_dn(dn.normalized) == users().key && dn.rdns.front().size() == 1 &&
                       iequals(dn.rdns.front().front().type, attribute);
  return is_user ? &dn.rdns.front().front().value : nullptr;
}

}  // namespace kith::modes::ldap
