// The keys of apps of the types mcpProxy and mcpBridge.

#include "gateway/policy/rule_keys.h"
#include "http/keys.h"
#include "modes/mcp/bridge/document.h"
#include "modes/mcp/keys.h"

namespace kith::modes::mcp {

using namespace config;

namespace {

Keys<PolicyConfig> tool_policy_keys() {
  using P = PolicyConfig;
  using Join = gateway::Rule::Join;
  return {
      key("tools", &P::tools, name_patterns(), "The tools that the policy is for, without their prefix."),
      key("prompts", &P::prompts, name_patterns(), "The prompts that it is for."),
      key("resources", &P::resources, name_patterns(), "The URIs of the resources that it is for."),
      key("methods", &P::methods, name_patterns(), "Methods of extensions that it is for, such as tasks/*."),
      key("scopes", &P::scopes, list(scope_text(), "a list of scopes", true),
          "Scopes that the token must have. A call without them gets 403 with a challenge that names them."),
      key("allowAll", &P::allow_all, flag(),
          "Allows every valid token, where there are no scopes and rules."),
      key("rulesAggregationMethod", &P::aggregation, choice<Join>({{"and", Join::all}, {"or", Join::any}}),
          "Whether all rules must be true (and) or at least one (or)."),
      key("rules", &P::rules, gateway::rules_codec(),
          "Conditions on {{ token.CLAIM }}, {{ arguments.NAME }} and {{ mcp.name }}."),
      key("message", &P::message, text(), "What a client reads when the policy denies its call."),
  };
}

Keys<ExchangeTermsConfig> exchange_terms_keys(const std::string& ttl, const std::string& scopes) {
  using T = ExchangeTermsConfig;
  const auto scope =
      object_or_value<ScopeConfig>({key("name", &ScopeConfig::name, scope_text(), "The scope.").required()},
                                   &ScopeConfig::name, scope_text());
  return {key("ttl", &T::ttl, duration(0s, 24h), ttl),
          key("scopes", &T::scopes, list(scope, "a list of scopes"), scopes)};
}

Keys<OutboundConfig> exchange_keys() {
  using O = OutboundConfig;
  const auto tool =
      Keys<ExchangeTermsConfig>{key("name", &ExchangeTermsConfig::tool, text("the name of a tool", 256),
                                    "The tool, without its prefix.")
                                    .required()} +
      exchange_terms_keys("The lifetime of this tool's tokens.", "The scopes of this tool's tokens.");
  return Keys<O>{
             key("type", &O::is_delegation, choice<bool>({{"delegation", true}, {"impersonation", false}}),
                 "With delegation, the gateway sends a token of its own as the actor_token, if the provider "
                 "gives "
                 "it one by client credentials."),
             key("idp", &O::idp, name("the name of a connector", false),
                 "The OpenID Connect connector whose provider exchanges tokens, and whose client the gateway "
                 "is.")
                 .required(),
             key("audience", &O::audience, text("an audience", 1024), "The audience of the new token.")
                 .required(),
             key("tools", &O::tools, list(object<ExchangeTermsConfig>(tool), "a list of tools"),
                 "Tools that get scopes or a lifetime of their own.")} +
         of(&O::usual,
            exchange_terms_keys("The lifetime to ask for. A token is cached no longer than that. By "
                                "default the provider decides.",
                                "The scopes for initialize, lists, prompts, resources, and tools that are "
                                "not listed."));
}

Keys<OutboundConfig> outbound_keys() {
  using O = OutboundConfig;
  return {
      key("type", &O::type,
          choice<O::Type>({{"unprotected", O::Type::unprotected},
                           {"tokenExchange", O::Type::token_exchange},
                           {"credential", O::Type::credential}}),
          "What the server gets: nothing, an exchanged token, or a fixed credential. It never gets the "
          "client's "
          "token.")
          .required(),
      group<O>("tokenExchange", "Token exchange (RFC 8693).", exchange_keys()),
      group<O>("credential", "One credential for all users.",
               {key("bearerToken", &O::bearer_token, secret("a token"), "Sent as Authorization: Bearer."),
                key("header", &O::header, text("a header name", 100), "In place of that, a header ..."),
                key("value", &O::header_value, secret("the value of a header"), "... and its value.")}),
  };
}

Keys<ServerSettings> server_keys() {
  using S = ServerSettings;
  return {
      group<S>("toolNamespace", "The prefix of the app's tools and prompts.",
               {inverted("disabled", &S::has_prefix, "Leaves their names as they are."),
                key("name", &S::prefix, name("a prefix such as ledger_"),
                    "The prefix. The default is the app's name and an underscore.")}),
      group<S>(
          "authorization", "Who may use the app, and how the gateway authenticates to it.",
          {group<S>("inbound", "Decides each call, and filters the lists. With both keys, both must allow.",
                    {key("policies", &S::policies,
                         list(object<PolicyConfig>(tool_policy_keys()), "a list of policies"),
                         "The first policy that names a tool, prompt or resource decides. What none names is "
                         "denied."),
                     key("opa", &S::opa, gateway::opa_codec(), "A policy in Rego.")}),
           group<S>("outbound", "The credential that the server gets.", of(&S::outbound, outbound_keys()))}),
      key("timeout", &S::timeout, duration(100ms, 24h), "How long the server may be silent during a call."),
      key("rateLimits", &S::rate_limits, call_limits(),
          "Limits on the app's calls, counted across the cluster."),
  };
}

Key<ServerSettings> server_tls_key() {
  return key("tls", &ServerSettings::tls, name("the name of a TLS profile"),
             "The TLS profile for an https URL.");
}

Keys<ServerSettings> connection_keys() {
  using S = ServerSettings;
  const std::string doc = "Accepted for compatibility. All upstreams share one pool of connections.";
  const auto count = number<size_t>(0, 1'000'000);
  return {key("dialTimeout", &S::dial_timeout, duration(),
              "Accepted for compatibility. Connecting may take 5 s."),
          group<S>("keepAlive", doc, {key("interval", &S::tcp_keep_alive, duration(), doc)}),
          group<S>("pool", doc,
                   {key("maxIdleConns", &S::max_idle, count, doc),
                    key("maxIdleConnsPerHost", &S::max_idle_per_host, count, doc)})};
}

// The file is read with the configuration, so that a reload sees its changes.
Key<ServerSettings> spec_uri_key() {
  Key<ServerSettings> uri = key("uri", &ServerSettings::spec_uri, text("a path, or a file:// URI"),
                                "The file that holds the document, as JSON or YAML.");
  uri.read = [read = uri.read](config::Reader& reader, const Node& node, ServerSettings& out) {
    read(reader, node, out);
    std::string path = out.spec_uri;
    if (path.empty()) return;
    if (path.starts_with("file://")) path = http::decode_component(path.substr(7)).value_or(path.substr(7));
    if (path.find("://") != std::string::npos)
      return reader.mismatch(node, "a path, or a file:// URI",
                             "the document is not fetched: save it as a file");
    Result<std::string> content = reader.around().files->read(reader.absolute(path), kMaxDocumentBytes);
    if (!content) return reader.mismatch(node, "a file with an OpenAPI document", content.error().message());
    out.spec_file = std::make_shared<const std::string>(*std::move(content));
  };
  return uri;
}

// Taken as it is written, since braces in it are no references to the environment.
Key<ServerSettings> spec_data_key() {
  Key<ServerSettings> data = key("data", &ServerSettings::spec_data, any_scalar(),
                                 "The document itself, as a text, in place of uri.");
  data.read = [](config::Reader& reader, const Node& node, ServerSettings& out) {
    if (node.kind != Node::Kind::scalar)
      return reader.mismatch(node, "the document as one text, behind \"data: |\"");
    out.spec_data = node.text;
  };
  return data;
}

template <class M>
Keys<gateway::AppConfig> server_app_keys(std::string doc, Keys<ServerSettings> own) {
  ServerSettings M::*const settings = &M::settings;
  return gateway::app_keys(std::string(M().type()), std::move(doc)) +
         gateway::mode_keys(of(settings, std::move(own) + server_keys()));
}

}  // namespace

Keys<gateway::AppConfig> proxy_app_keys() {
  using S = ServerSettings;
  return server_app_keys<ProxyConfig>(
      "An MCP server behind the gateway.",
      {group<S>("upstream", "The server.",
                {fixed_word<S>("transport", "stream", "The server speaks Streamable HTTP."),
                 group<S>("stream", "Its endpoint.",
                          {key("url", &S::url, http::url(), "The URL of its MCP endpoint.").required(),
                           server_tls_key(), group<S>("connection", "Connections to it.", connection_keys())})
                     .required()})
           .required()});
}

Keys<gateway::AppConfig> bridge_app_keys() {
  using S = ServerSettings;
  return server_app_keys<BridgeConfig>(
      "A REST API whose operations the gateway offers as tools.",
      {fixed_word<S>("mode", "openapi", "The API is described by an OpenAPI 3 document."),
       group<S>("openapi", "The API.",
                {group<S>("spec", "Its OpenAPI document.", {spec_uri_key(), spec_data_key()}).required(),
                 key("baseURL", &S::url, http::url(),
                     "The URL of the API. The default is the document's first server."),
                 server_tls_key()})
           .required()});
}

}  // namespace kith::modes::mcp
