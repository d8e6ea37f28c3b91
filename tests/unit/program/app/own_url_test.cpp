// The key `url`: its form, the keys that follow from it, and the warnings of what does not fit it.

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "app/configuration/changes.h"
#include "app/status/config_digests.h"
#include "gateway/routes.h"
#include "support.h"

namespace kith::app {
namespace {

struct OwnUrl : ::testing::Test {
  static std::string corp(const std::string& more = "") {
    return "connectors: [{name: corp, type: oidc, issuer: 'https://idp.test', oauthClientID: me" + more +
           "}]\n";
  }
  static std::string wiki(const std::string& pattern) {
    return "apps: [{name: wiki, type: proxy, routePatterns: ['" + pattern +
           "'], upstream: 'http://127.0.0.1:9', policies: [{location: /, authentication: {idps: [corp]}, "
           "authorization: {allowAll: true}}]}]\n";
  }
  Config load(const std::string& text) {
    Loaded loaded = world.load(text);
    EXPECT_TRUE(loaded.ok()) << lines(loaded.problems);
    return std::move(loaded.config);
  }
  // As JSON, or "" if `kith config show` does not print it.
  std::string shown(const std::string& text, const std::string& pointer) {
    const json::value all = show_config(load(text));
    boost::system::error_code error;
    const json::value* found = all.find_pointer(pointer, error);
    if (found == nullptr) return "";
    return found->is_string() ? std::string(found->get_string()) : json::serialize(*found);
  }
  std::string slips(const std::string& text) {
    std::string all;
    const Config config = load(text);
    for (const std::string& slip : config.slips) all += slip + "\n";
    return all;
  }
  bool slips_begin(const std::string& text, const std::string& words) {
    return slips(text).starts_with(words);
  }
  // The app or block that gets the request.
  std::string served_by(const std::string& text, const std::string& host, const std::string& path) {
    const auto routes = gateway::make_routes(load(text).gateway);
    if (!routes) return routes.error().message();
    const auto found = (*routes)->router.find(host, path);
    return found ? (*routes)->apps[*found].config.name : "";
  }

  const std::string url = "url: https://login.test\n";
  const std::string account = "account: {authentication: {idps: [corp]}}\n";
  const std::string callback = ", oauthLoginRedirect: {urls: ['https://wiki.test/cb']}";
  const std::string mcp_server =
      "authorization: {oauth: {servers: [{wellKnownEndpoint: "
      "'https://idp.test/.well-known/openid-configuration'";
  World world;
};

TEST_F(OwnUrl, it_is_brought_into_one_form) {
  EXPECT_EQ(load("url: HTTPS://Login.Test:443/").gateway.url, "https://login.test");
  EXPECT_EQ(load("url: http://localhost:80").gateway.url, "http://localhost");
  EXPECT_EQ(load("url: 'http://[::1]:8080'").gateway.url, "http://[::1]:8080");
  world.variables["ORIGIN"] = "https://Login.test/";
  EXPECT_EQ(shown("url: '{{ env.ORIGIN }}'\n" + corp(), "/connectors/0/oauthLoginRedirect/urls/0"),
            "https://login.test/oidc/callback");
}

TEST_F(OwnUrl, what_is_no_origin_gets_one_error_with_its_cause) {
  const std::map<std::string, std::string> causes = {
      {"login.test", "begin with https://"},
      {"ftp://login.test", "begin with https://"},
      {"https://login.test/kith", "oauthLoginRedirect can be below a path"},
      {"https://login.test?a", "a query"},
      {"https://login.test/#a", "a fragment"},
      {"https://ann@login.test", "a user"},
      {"https://*.login.test", "malformed"},
      {"https://login.test:70000", "malformed"},
      {"https://", "malformed"}};
  for (const auto& [value, cause] : causes) {
    const Loaded loaded = world.load("url: '" + value + "'\n" + corp() + wiki("wiki.test"));
    EXPECT_EQ(std::ranges::count(loaded.problems, Severity::error, &Problem::severity), 1) << value;
    EXPECT_NE(lines(loaded.problems).find(cause), std::string::npos) << lines(loaded.problems);
  }
}

TEST_F(OwnUrl, a_connector_and_two_domains_need_nothing_else) {
  const std::string text = url + corp() + wiki("wiki.other.test");
  EXPECT_EQ(lines(world.load(text).problems), "");
  EXPECT_EQ(shown(text, "/connectors/0/oauthLogoutRedirect/urls/0"), "https://login.test/oidc/logged-out");
  EXPECT_EQ(shown(text, "/singleLogout/logoutURL"), "https://login.test/.kith/logout");
  EXPECT_EQ(shown(text, "/assertions/issuer"), "kith") << "applications have that one in their settings";
  EXPECT_FALSE(world.load(corp() + wiki("wiki.test")).ok());
}

TEST_F(OwnUrl, a_connector_with_its_own_callback_stays_as_it_is_registered) {
  for (const std::string& own : {callback, std::string(", oauthRedirectURL: 'https://wiki.test/cb'")})
    EXPECT_EQ(shown(url + corp(own), "/connectors"), shown(corp(own), "/connectors"));
}

TEST_F(OwnUrl, a_provider_of_attributes_gets_a_callback_only_if_users_log_in_with_it) {
  const std::string text =
      url +
      "connectors: [{name: corp, type: azure, issuer: 'https://idp.test', oauthClientID: me, "
      "oauthClientSecret: s, graphURL: 'https://graph.test'}]\n";
  EXPECT_FALSE(load(text).gateway.connectors.at(0)->has_logins());
  EXPECT_TRUE(load(text + wiki("wiki.test")).gateway.connectors.at(0)->has_logins());
}

TEST_F(OwnUrl, invitations_and_passkeys_follow_it_where_browsers_allow) {
  const std::string staff =
      "connectors: [{name: staff, type: local, enabled: true, ownUsers: {}, secondFactor: {}}]\n";
  EXPECT_EQ(shown(url + staff, "/connectors/0/ownUsers/origin"), "https://login.test");
  EXPECT_EQ(shown(url + staff, "/connectors/0/secondFactor/origin"), "https://login.test");
  EXPECT_EQ(shown("url: http://127.0.0.1:8080\n" + staff, "/connectors/0/secondFactor/origin"), "");
}

TEST_F(OwnUrl, each_saml_connector_has_its_own_addresses) {
  const std::string text = url + "connectors: [{name: a, type: saml, samlMetadataURL: 'https://a.test/m'}]\n";
  EXPECT_EQ(shown(text, "/connectors/0/samlEntityID"), "https://login.test/.kith/saml/a/metadata");
  EXPECT_EQ(load(text).gateway.connectors.at(0)->return_urls().second.at(0),
            "https://login.test/.kith/saml/a/acs");
}

TEST_F(OwnUrl, the_providers_and_gateways_follow_it) {
  const std::string text =
      url + corp() + account + "oidcProvider:\nmcpProvider:\nllm: {selfService: {enabled: false}}\n";
  const std::string server = "/mcpProvider/authorization/oauth/servers/0/";
  EXPECT_EQ(shown(text, "/oidcProvider/discovery/issuer"), "https://login.test");
  EXPECT_EQ(shown(text, "/account/host"), "login.test");
  EXPECT_EQ(shown(text, "/llm/selfService/url"), "https://login.test");
  EXPECT_EQ(shown(text, "/mcpProvider/accountsURL"), "https://login.test");
  EXPECT_EQ(shown(text, server + "wellKnownEndpoint"), "https://login.test/.well-known/openid-configuration");
  EXPECT_NE(shown(text, server + "tokenValidation").find("\"https://login.test/mcp\""), std::string::npos);
  const std::string apart =
      "url: https://login.test:8443\nmcpProvider: {hosts: [mcp.test], endpoints: [{path: /a}], " +
      mcp_server + "}]}}}\n";
  EXPECT_NE(shown(apart, server + "tokenValidation").find("\"https://mcp.test:8443/a\""), std::string::npos);
  EXPECT_EQ(shown(apart, "/mcpProvider/accountsURL"), "");
}

TEST_F(OwnUrl, the_gateways_share_the_login_host_with_the_account_page) {
  for (const char* host : {"", "host: 'login.test:8443', "}) {
    const std::string text = "url: https://login.test:8443\n" + corp() + "mcpProvider: {" + mcp_server +
                             "}]}}}\nllm: {}\naccount: {" + host + "authentication: {idps: [corp]}}\n";
    EXPECT_EQ(served_by(text, "login.test:8443", "/"), "account");
    EXPECT_EQ(served_by(text, "login.test:8443", "/mcp"), "mcpProvider");
    EXPECT_EQ(served_by(text, "login.test:8443", "/.kith/mcp/approve"), "mcpProvider");
    EXPECT_EQ(served_by(text, "login.test:8443", "/v1/models"), "llm");
  }
}

TEST_F(OwnUrl, without_it_the_account_page_leaves_its_host_to_the_gateway_for_agents) {
  const std::string text = corp(callback) + "account: {host: me.test, authentication: {idps: [corp]}}\n" +
                           "mcpProvider: {accountsURL: 'https://me.test', " + mcp_server +
                           ", tokenValidation: {expectedAudiences: [a]}}]}}}\n";
  EXPECT_EQ(served_by(text, "me.test", "/.kith/mcp/approve"), "mcpProvider");
  EXPECT_EQ(served_by(text, "me.test", "/mcp"), "mcpProvider");
  EXPECT_EQ(served_by(text, "me.test", "/other"), "account");
}

TEST_F(OwnUrl, the_account_page_takes_no_host_from_an_app) {
  for (const char* pattern : {"/", "login.test"})
    EXPECT_EQ(served_by(url + corp() + account + wiki(pattern), "login.test", "/"), "wiki");
}

TEST_F(OwnUrl, slips_are_warned_of) {
  const std::string plain = "url: http://login.test\n" + corp();
  EXPECT_TRUE(slips_begin(plain, "url: no login can finish"));
  EXPECT_EQ(slips(plain + "session: {cookie: {disableSecure: true}}"), "");
  EXPECT_EQ(slips("url: http://login.localhost:8080\n" + corp()), "");
  EXPECT_TRUE(slips_begin(url + corp() + wiki("/"), "apps[0]: has a route without a host"));
  EXPECT_EQ(slips(url + corp(callback) + wiki("/")), "");
  EXPECT_TRUE(slips_begin(url + corp() + account + wiki("login.test"), "apps[0]: is at login.test"));
  EXPECT_EQ(slips(url + corp() + wiki("login.test")), "");
  EXPECT_TRUE(slips_begin(
      url + "oidcProvider: {discovery: {issuer: 'https://login.test:9443'}}",
      "oidcProvider.discovery.issuer: is at https://login.test:9443, but url is https://login.test"));
  EXPECT_EQ(slips(url + "oidcProvider: {discovery: {issuer: 'https://id.test'}}"), "");
  const std::string acme =
      "http: {tls: a}\ntls: {a: {acme: {directory: 'https://ca.test/d', domains: [login.kith.test]}}}\n";
  EXPECT_TRUE(slips_begin(url + acme, "tls.a.acme.domains: lacks login.test"));
  EXPECT_EQ(slips("url: https://login.kith.test\n" + acme), "");
}

TEST_F(OwnUrl, forward_auth_for_every_host_needs_a_cookie_domain_beside_a_form) {
  const std::string text =
      "url: https://login.kith.test\nhttp: {trustedProxies: [127.0.0.1]}\n"
      "connectors: [{name: staff, type: local, enabled: true, ownUsers: {}}]\n"
      "apps: [{name: all, type: forwardAuth, allow: everyone, routePatterns: ";
  EXPECT_TRUE(slips_begin(text + "['/']}]", "apps[0]: has a route without a host"));
  EXPECT_EQ(slips(text + "['/']}]\nsession: {cookie: {domain: kith.test}}"), "");
  EXPECT_EQ(slips(text + "[wiki.kith.test]}]"), "");
}

TEST_F(OwnUrl, a_cookie_domain_has_to_be_one_that_browsers_take_for_some_host) {
  const std::string text = corp(callback) + wiki("wiki.test") + "session: {cookie: {domain: ";
  for (const char* domain : {"test", ".home.arpa"})
    EXPECT_TRUE(slips_begin(text + domain + "}}", "session.cookie.domain: browsers refuse")) << domain;
  EXPECT_TRUE(slips_begin(text + "other.test}}", "session.cookie.domain: other.test includes no host"));
  const std::string outside =
      url + corp() + wiki("wiki.other.test") + "session: {cookie: {domain: other.test}}";
  EXPECT_EQ(lines(world.load(outside).problems), "");
}

TEST_F(OwnUrl, the_dashboard_has_its_address_if_that_is_one) {
  using Hosts = std::vector<std::string>;
  const auto hosts = [this](const std::string& keys) {
    return load("admin: {" + keys + "}").gateway.dashboard_hosts;
  };
  EXPECT_EQ(hosts("address: '10.0.0.1:9900', hosts: [admin.test]"), (Hosts{"admin.test", "10.0.0.1:9900"}));
  EXPECT_EQ(hosts("address: '[fd00::1]:9900'"), Hosts{"[fd00::1]:9900"});
  EXPECT_EQ(hosts("address: ':9900'"), Hosts());
  EXPECT_EQ(hosts("address: '0.0.0.0:9900'"), Hosts());
}

TEST_F(OwnUrl, a_reload_takes_it_and_members_compare_it) {
  const Config running = load(url), fresh = load("url: https://id.test\nadmin: {address: '10.0.0.1:9900'}");
  const Result<Changes> changes = compare(running, fresh);
  ASSERT_TRUE(changes);
  EXPECT_EQ(changes->changed, std::vector<std::string>{"url"});
  EXPECT_TRUE(changes->next.gateway.dashboard_hosts.empty()) << "the listener waits for a restart";
  EXPECT_NE(shared_digest(running), shared_digest(fresh));
}

}  // namespace
}  // namespace kith::app
