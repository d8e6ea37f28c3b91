// Clients that no administrator has listed, as MCP clients are. They get the terms of the one app that has
// the key `registration`, must use PKCE, and each authorization needs the user's consent.
//
// Dynamic registration (RFC 7591) stores nothing: the client ID is the client's metadata, sealed. So it is
// valid on every node at once, and no number of registrations fills a store. With a client ID metadata
// document (draft-ietf-oauth-client-id-metadata-document) the client ID is the URL of the metadata.
#pragma once

#include "modes/oidc/services.h"

namespace kith::modes::oidc {

// Checks what a registration request or a metadata document says. invalid_redirect_uri or
// invalid_client_metadata.
Result<ClientMetadata> read_client_metadata(const json::object& document, const RegistrationConfig& limits);
// Whether the host is one of the patterns: a name, or "*." and a domain.
bool is_listed_host(const Strings& patterns, std::string_view host);

Task<Result<std::string>> serve_registration(Services& services, RequestContext& context);

enum class Redirects : uint8_t { needed, not_needed };
// Null when the ID is of a configured client, or of none. A metadata document is fetched only where its
// redirect URIs are needed, so that its host cannot keep tokens from being refreshed.
Task<Result<std::shared_ptr<const Client>>> find_registered_client(Services& services,
                                                                   const RequestContext& context,
                                                                   std::string id, Redirects redirects);

// The app's name, the name that a client has registered, or the host of its metadata document.
std::string client_name_of(const Provider& provider, const gateway::Sealer& sealer, const std::string& id);

// Native apps register http://localhost/callback, and then listen on any port.
bool matches_on_localhost(const Strings& registered, std::string_view requested);
// What the consent page says, since the client has chosen its name itself.
std::string describe_registered_client(const Client& client, std::string_view redirect_uri);

}  // namespace kith::modes::oidc
