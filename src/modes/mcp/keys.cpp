// The keys of `mcpProvider:`.

#include "modes/mcp/keys.h"

#include <algorithm>

#include "admin/extension.h"
#include "http/chars.h"
#include "http/keys.h"
#include "modes/mcp/access/agent_keys.h"
#include "modes/mcp/approvals/approval_routes.h"
#include "modes/mcp/approvals/webhook.h"
#include "modes/mcp/pins/pin_rows.h"
#include "modes/mcp/plane_link.h"
#include "modes/mcp/stdio/command.h"

namespace kith::modes::mcp {

using namespace config;

namespace {

bool is_origin(std::string_view text) {
  const size_t slashes = text.find("://");
  return text == "*" || (slashes != std::string_view::npos && text.find('/', slashes + 3) >= text.size() - 1);
}

Keys<ProviderConfig> stream_keys() {
  using P = ProviderConfig;
  const auto header_name =
      text_if("a header name", [](std::string_view text) { return http::chars::is_token(text); });
  return {
      key("enabled", &P::stream_enabled, flag(), "Serves this transport."),
      key("path", &P::stream_path, http::local_path(), "The path of the MCP endpoint."),
      key("endpointPath", &P::stream_path, http::local_path(), "The same as path.").old_spelling(),
      group<P>(
          "session", "Sessions, for clients of the revisions up to 2025-11-25.",
          {key("enabled", &P::sessions_enabled, flag(),
               "Gives each client a session. Without one, servers cannot send it requests, nor "
               "notifications between its calls."),
           key("headerName", &P::session_header, header_name, "The header that carries the session ID."),
           key("allowClientTermination", &P::allow_client_termination, flag(),
               "Lets a client end its session with DELETE."),
           key("timeout", &P::session_timeout, duration(1s),
               "How long a session lasts without a request or an open stream."),
           key("capacity", &P::max_sessions, number<size_t>(1, 10'000'000),
               "The most sessions of one node, on both transports. A tenth more is for users who have few. "
               "Below the compatibility level 0.4 there is no such reserve, and when half of them are taken, "
               "a user who has 100 gets no more.")}),
  };
}

Keys<ProviderConfig> sse_keys() {
  using P = ProviderConfig;
  return {
      key("enabled", &P::sse_enabled, flag(), "Serves this transport."),
      key("baseURL", &P::sse_base_url, http::url(),
          "The origin that clients are told to post their messages to. By default they get a path alone."),
      key("basePath", &P::sse_base_path, http::local_path(), "A prefix for path and messagePath."),
      key("path", &P::sse_path, http::local_path(), "The path of the event stream."),
      key("messagePath", &P::sse_message_path, http::local_path(), "The path that clients post messages to."),
      group<P>("keepAlive", "Comments that keep idle event streams open, on both transports.",
               {key("enabled", &P::keep_alive, flag(), "Sends them."),
                key("interval", &P::keep_alive_interval, duration(100ms), "The time between two of them.")}),
  };
}

Keys<AuthorizationServerConfig> authorization_server_keys() {
  using S = AuthorizationServerConfig;
  return {
      key("wellKnownEndpoint", &S::well_known_url, http::url(),
          "The URL of the server's metadata. If it is that of this node's oidcProvider, tokens are verified "
          "without a request, may be opaque, and end with their grant.")
          .required_without_url(),
      key("issuer", &S::issuer, text("an issuer", 1024), "The issuer, if it does not follow from that URL."),
      key("tls", &S::tls, name("the name of a TLS profile"), "The TLS profile for requests to the server."),
      key("allowPlainHTTP", &S::allow_plain_http, flag(), "Allows http:// for a host on the internet."),
      key("refreshInterval", &S::refresh_interval, duration(1s),
          "How often its metadata and keys are fetched. An unknown key ID also causes a fetch."),
      group<S>(
          "tokenValidation", "What a token must be.",
          {fixed_word<S>("method", "jwt", "Tokens are JWTs, verified with the server's keys."),
           key("expectedAudiences", &S::audiences,
               list(text("an audience", 1024), "a list of audiences", true),
               "A token must be for one of these. List the URL at which clients reach the gateway: it is "
               "also the resource that they are told to ask for.")
               .required_without_url(),
           key("subjects", &S::subjects, name_patterns(),
               "A token's sub must be one of these. Set it for an issuer that signs for strangers too, such "
               "as a CI service."),
           group<S>("jwt", "Times in a token.",
                    {key("clockSkew", &S::clock_skew, duration(0s, 10min),
                         "How far the server's clock may differ. Without it, exp is exact and nbf may be a "
                         "minute ahead."),
                     key("maxAge", &S::max_age, duration(1s),
                         "How long after its iat a token is accepted. A revocation is kept as long.")})})
          .required_without_url(),
  };
}

Keys<ProviderConfig> oauth_keys() {
  using P = ProviderConfig;
  const auto scopes = list(scope_text(), "a list of scopes", true);
  return {
      key("enabled", &P::oauth_enabled, flag(), "Requires a bearer token with each request."),
      key("metadataPath", &P::metadata_path, http::local_path(),
          "The path of the protected resource metadata (RFC 9728)."),
      key("servers", &P::servers,
          list(object<AuthorizationServerConfig>(authorization_server_keys()), "a list of servers"),
          "The authorization servers whose tokens are accepted. Most clients log in at the first. Without "
          "any, "
          "only MCP keys are."),
      key("requiredScopes", &P::required_scopes, scopes, "Scopes that every token must have."),
      key("scopesSupported", &P::supported_scopes, scopes,
          "The scopes that clients are told to ask for, beside requiredScopes."),
  };
}

Keys<EndpointConfig> endpoint_keys() {
  using E = EndpointConfig;
  return {
      key("path", &E::path, http::local_path(), "The path of the endpoint.").required(),
      key("apps", &E::apps, list(text("the name of an app", 1024), "a list of apps", true),
          "The apps behind it. By default, all of the types mcpProxy and mcpBridge."),
      key("tools", &E::tools, name_patterns(),
          "The tools that it has, by the names that clients see. By default, all. Policies apply as well."),
      key("audiences", &E::audiences, list(text("an audience", 1024), "a list of audiences", true),
          "Those of the expectedAudiences that its tokens may be for. By default, the URLs that have its "
          "path."),
  };
}

Keys<ProviderConfig> provider_keys() {
  using P = ProviderConfig;
  const auto bytes = number<size_t>(1024, 1 << 30);
  return {
      key("enabled", &P::enabled, flag(), "Serves the gateway."),
      key("hosts", &P::hosts,
          list(text_if("a host name", gateway::is_host_with_port), "a list of hosts", true),
          "The hosts on which the endpoints are served. By default, all that no app claims by name."),
      key("allowedOrigins", &P::allowed_origins,
          list(text_if("an origin such as https://app.example.test, or *", is_origin), "a list of origins",
               true),
          "Origins whose pages may call the gateway, beside those of the audiences. Others get 403."),
      key("endpoints", &P::endpoints, list(object<EndpointConfig>(endpoint_keys()), "a list of endpoints"),
          "Endpoints with apps, tools and audiences of their own, in place of the one at "
          "transports.stream.path. The SSE transport serves the first."),
      key("offeredRevision", &P::always_offers_modern, choice<bool>({{"auto", false}, {"latest", true}}),
          "With auto, server/discover is refused where an older server keeps sessions, so that clients fall "
          "back to initialize and lose nothing. With latest it always offers 2026-07-28. At the "
          "compatibility level 0.2 the default is latest."),
      key("sessionClients", &P::session_clients, name_patterns(),
          "The clients, by their own names, that are sent back to initialize in front of a server with "
          "sessions."),
      key("accountPage", &P::has_account_page, flag(),
          "Turns the account page on, if people log in here and no app shares its host."),
      group<P>("transports", "How clients connect.",
               {group<P>("stream", "Streamable HTTP.", stream_keys()),
                group<P>("sse", "HTTP with SSE, the transport of revision 2024-11-05.", sse_keys())}),
      group<P>("authorization", "Who may connect.", {group<P>("oauth", "Bearer tokens.", oauth_keys())}),
      key("accountsURL", &P::accounts_url, http::url(),
          "The origin of the pages on which users connect their accounts at servers. By default `url`, or "
          "else "
          "that of the first audience."),
      key("urlElicitationError", &P::elicits_by_error, flag(),
          "Gives a session its link in the error -32042, which headless clients drop, and not in a request."),
      key("lastingSubscriptions", &P::has_lasting_subscriptions, flag(),
          "Keeps a `subscriptions/listen` stream open when the servers change, and does not complete it."),
      optional_key("approvalWebhook", &P::approval_webhook, gateway::outside_service(),
                   "Hears of each call that waits for an approval, and of each decision."),
      key("auditApprovedArguments", &P::audits_approved_arguments, flag(),
          "Keeps the arguments of approved and refused calls in the audit log."),
      key("maxRequestBytes", &P::max_request_bytes, bytes, "The largest message of a client."),
      key("maxResponseBytes", &P::max_response_bytes, bytes,
          "The largest message, or whole list, of a server."),
      key("maxInstructionBytes", &P::max_instruction_bytes, number<size_t>(0, 1 << 30),
          "The room that the servers' instructions share, for clients that cut a long text at its end. 0 "
          "means no limit."),
      key("listTimeout", &P::list_timeout, duration(100ms, 10min),
          "How long a server may take to initialize or to list before it is left out."),
      key("listGrace", &P::list_grace, duration(100ms, 10min),
          "How long a silent server may hold up the lists of the others. Its tools are announced when it "
          "responds."),
      key("listLifetime", &P::list_lifetime, duration(0s, 24h),
          "How long a server's lists are kept, so that a conversation opens its session there only with a "
          "call."),
      key("rateLimits", &P::rate_limits, call_limits(),
          "Limits on the calls to all apps together, counted across the cluster. Tools are named as clients "
          "see them."),
  };
}

}  // namespace

Codec<std::string> scope_text() {
  return text_if("a scope without spaces, quotes and backslashes", [](std::string_view text) {
    return !text.empty() &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; });
  });
}

Codec<Strings> name_patterns() {
  return list(text("a name, in which * stands for any text", 1024), "a list of names", true);
}

Codec<std::vector<CallLimitConfig>> call_limits() {
  using L = CallLimitConfig;
  const Keys<L> keys = {
      key("requests", &L::requests, number<uint64_t>(1, 1'000'000'000),
          "The calls allowed in each window. Further ones get 429.")
          .required(),
      key("window", &L::window, duration(1s, 24h), "The length of a window."),
      key("per", &L::per,
          choice<L::Per>({{"user", L::Per::user}, {"client", L::Per::client}, {"app", L::Per::all}}),
          "What the limit counts by: the token's subject, its OAuth client, or all calls together."),
      key("tools", &L::tools, name_patterns(),
          "The tools that share the limit. By default, all tools, prompts and resources do."),
      key("strict", &L::strict, flag(),
          "Lets one node count for the whole cluster, also across restarts. Calls are refused when that node "
          "does not respond. Each side of a partition allows what is left, and a stop of all nodes forgets "
          "the count."),
  };
  return list(object<L>(keys), "a list of limits");
}

gateway::ModeType mode_type() {
  static const admin::NewerRows agent_keys{agent_key_kinds().front().kind, nullptr, Release::v0_3,
                                           "refuses MCP keys"};
  static const admin::RowKind kinds[] = {agent_key_kinds().front(), tool_pin_kind()};
  static constexpr admin::Action kActions[] = {
      {"mcp-tools", "approve", "/v1/mcp-tools/approve", "[app=NAME]"}};
  static const admin::Extension extension{
      .kinds = kinds,
      .openapi = {agent_key_openapi(), tool_pin_openapi(), approval_openapi()},
      .commands = {stdio::bridge_command()},
      .attach = PlaneLink::attach,
      .add_parts = ApprovalReports::add_to,
      .status =
          admin::StatusRoute{
              "/mcp", ProviderConfig::kType, "getMcpGateway",
              "The MCP gateway of this node, with its apps, its sessions and its latest calls."},
      .other_resources = {"mcp-approvals"},
      .actions = kActions,
      .newer_rows = {&agent_keys, 1}};
  return {.apps = {gateway::app_type<ProxyConfig>(proxy_app_keys()),
                   gateway::app_type<BridgeConfig>(bridge_app_keys())},
          .blocks = {gateway::block_key<ProviderConfig>(
              "The MCP gateway. Its servers are the apps of the types mcpProxy and mcpBridge.",
              gateway::mode_keys(provider_keys()))},
          .prepare = fit_timeout_to_grace,
          .admin = &extension,
          .expand_short_forms = expand_gateway_block,
          .derive_from_url = derive_gateway_from_url};
}

}  // namespace kith::modes::mcp
