// Who is who, and who may come in: the user records as connectors and the request path see them
// (docs/decisions/0052-users.md).
//
// A user is a connector and a subject. The subject is the name under which Kith first saw the person's
// immutable id, so it outlasts a rename, and somebody else who comes under that name gets another. Sessions,
// grants and tokens are in their user's scope (store/marks.h), and the stores refuse those of a disabled
// user by themselves.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "identity/identity.h"

namespace kith::state {
class Stores;
}

namespace kith::identity {

// What the provider calls the user, where that is not Identity::subject.
inline constexpr std::string_view kProviderSubjectClaim = "kith.subject";
// The client's address and its User-Agent at the login of a session.
inline constexpr std::string_view kOriginClaim = "kith.origin";

// Before the connector's name, in Identity::issuer.
inline constexpr std::string_view kDirectoryIssuerPrefix = "urn:kith:ldap:";

enum class Proof : uint8_t {
  none,   // an entry that was read from a directory
  token,  // a bearer token, or a refresh
  login,  // also a password that was checked
};

class DirectoryIds;  // directory_ids.h

// From any loop, and no method waits.
class Users {
 public:
  virtual ~Users() = default;

  // Each connector passes through this what it has proven or read, with the present name as the subject and
  // the immutable id, if there is one, in kIdClaim. It leaves with the subject that Kith issues. With a proof
  // it fails with denied for a disabled user. Fails with unavailable when damage has taken what would tell.
  virtual Result<void> admit(Identity& identity, Proof proof) = 0;
  // False until the node has the records of its members. Meanwhile admit() fails with unavailable.
  virtual bool is_ready() const = 0;
  // Of an identity that was admitted earlier. Also true while damage has taken what would tell.
  virtual bool is_disabled(const Identity& identity) const = 0;
  // As kIdClaim has it; "" when the user has no record, or that has none.
  virtual std::string immutable_id(std::string_view connector, std::string_view subject) const = 0;
  // A directory or provider was asked about a user again. `present` has the subject of the login, and the
  // claims as they are now. The record is written only if it changes.
  virtual void note_check(const Identity& present, WallTime when, bool is_gone) = 0;
  virtual DirectoryIds* directory_ids() { return nullptr; }
};

Error disabled_user();  // denied
bool is_disabled_user(const Error& error);

// Null where there is no node, as in unit tests and in commands that only inspect.
Users* users_of(const state::Stores* stores);
// Users::admit. Without records everybody is admitted under the present name.
Result<void> admit_user(Users* users, Identity& identity, Proof proof);

// For a connector whose claims come from a provider, which must not set ours. name: the claim that holds the
// immutable id; "" = the subject is that id. Fails with denied when that claim has not exactly one value.
Result<void> take_user_id(Identity& identity, const std::string& name);
bool is_of_directory(const Identity& identity);  // an LDAP connector proved or read it
// The name for talking to the provider, and by which its logouts and signals come.
const std::string& provider_subject(const Identity& identity);

}  // namespace kith::identity
