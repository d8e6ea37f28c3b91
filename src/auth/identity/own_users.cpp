#include "identity/own_users.h"

#include "base/bytes.h"
#include "base/unicode.h"
#include "crypto/hash.h"
#include "identity/ldap/names.h"

namespace kith::identity {
namespace {

bool has_foreign_subject(const Identity& identity) {
  const auto own = identity.claims.find(kOwnUserClaim);
  return own != identity.claims.end() && identity.issuer.starts_with("urn:kith:local:") &&
         own->second.values.size() == 1 && own->second.values.front() == kForeignSubject;
}

}  // namespace

std::string look_of_name(std::string_view name) { return ldap::fold_case(as_it_looks(name)); }

std::string issued_subject(const Identity& identity) {
  if (has_foreign_subject(identity)) return identity.subject;
  const std::string whole = identity.issuer + "|" + identity.subject;
  return whole.size() <= kMaxIssuedSubjectBytes ? whole : base64url(crypto::sha256(as_bytes(whole)));
}

}  // namespace kith::identity
