// Applications, clients and connectors in one line.

#include <gtest/gtest.h>

#include "config/yaml_text.h"
#include "gateway/policy/policy.h"
#include "gateway/relay/identity_headers.h"
#include "identity/connectors/oidc/config.h"
#include "modes/oidc/config.h"
#include "support.h"

namespace kith::app {
namespace {

const std::string kShortGoogle =
    "{type: google, oauthClientID: a, oauthClientSecret: s, tenants: [example.test]}";
const std::string kShortOkta = "{type: okta, oauthClientID: a, domain: example.okta.test}";
const std::string kShortStaff =
    "{name: staff, type: local, enabled: true, users: [{username: ann, passwordHash: "
    "'$scrypt$ln=10,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'}]}";
const std::string kShortTenant = "0f3a2c1e-52d4-4b0a-9c55-7d1e0a6b9f10";

Loaded load_short(const std::string& connectors, const std::string& apps) {
  return World().load("compatibility: '0.5'\nurl: https://login.example.test\nconnectors: [" + connectors +
                      "]\napps: [" + apps + "]\n");
}

std::string short_wiki(const std::string& more) {
  return "{host: Wiki.example.test, upstream: 'http://127.0.0.1:3000', " + more + "}";
}

identity::Identity person_at(std::string connector, const std::map<std::string, std::string>& claims,
                             std::string issuer = "https://idp.example.test") {
  identity::Identity user;
  user.connector = std::move(connector);
  user.issuer = std::move(issuer);
  user.subject = "u1";
  for (const auto& [name, value] : claims) user.claims[name].values = {value};
  return user;
}

identity::Identity verified_at(std::string connector, const std::string& address) {
  return person_at(std::move(connector), {{"email", address}, {"email_verified", "true"}});
}

bool first_app_admits(const Loaded& loaded, const identity::Identity& user) {
  const std::vector<identity::Identity> session = {user};
  const auto policies = gateway::PolicySet::compile(loaded.config.gateway.apps.at(0).policies);
  return policies->judge("/page", gateway::Claims(session)).decision == gateway::Decision::allow;
}

http::Headers identity_headers_for(const Loaded& loaded, const identity::Identity* user) {
  http::Headers headers;
  gateway::IdentityHeaders(loaded.config.gateway, loaded.config.gateway.apps.at(0)).add(user, headers);
  return headers;
}

const identity::OidcConnectorConfig& short_connector_of(const Loaded& loaded) {
  return dynamic_cast<const identity::OidcConnectorConfig&>(*loaded.config.gateway.connectors.at(0));
}

TEST(ShortForms, a_host_gives_the_name_the_route_and_the_type) {
  const Loaded loaded = load_short(kShortGoogle, short_wiki("allow: everyone"));
  ASSERT_EQ(lines(loaded.problems), "");
  const gateway::AppConfig& app = loaded.config.gateway.apps.at(0);
  EXPECT_EQ(app.name, "wiki.example.test");
  EXPECT_EQ(app.route_patterns, std::vector<std::string>{"wiki.example.test"});
  EXPECT_TRUE(first_upstream(loaded.config).preserve_host);
  EXPECT_TRUE(first_app_admits(loaded, person_at("google", {})));
  EXPECT_FALSE(first_app_admits(loaded, person_at("other", {})));
}

TEST(ShortForms, long_keys_override_the_defaults) {
  const Loaded loaded = load_short(
      kShortGoogle, short_wiki("allow: everyone, name: wiki, preserveHost: false, identityHeaders: false"));
  ASSERT_EQ(lines(loaded.problems), "");
  EXPECT_EQ(loaded.config.gateway.apps.at(0).name, "wiki");
  EXPECT_FALSE(first_upstream(loaded.config).preserve_host);
  const identity::Identity user = verified_at("google", "a@example.test");
  EXPECT_EQ(identity_headers_for(loaded, &user).size(), 0U);
}

TEST(ShortForms, the_shown_app_is_a_long_one_that_means_the_same) {
  const Loaded loaded = load_short(kShortOkta, short_wiki("allow: {groups: [x], domains: [example.test]}"));
  const json::value apps = show_config(loaded.config).at("apps");
  const Loaded again = World().load("compatibility: '0.5'\nurl: https://login.example.test\nconnectors: [" +
                                    kShortOkta + "]\n" + to_yaml(json::object{{"apps", apps}}));
  ASSERT_TRUE(again.ok()) << lines(again.problems);  // a block that is shown and not enabled draws a warning
  EXPECT_FALSE(apps.at(0).as_object().contains("allow"));
  EXPECT_EQ(show_config(again.config).at("apps"), apps);
  EXPECT_TRUE(first_app_admits(again, verified_at("okta", "a@example.test")));
}

TEST(ShortForms, only_a_verified_address_is_admitted) {
  const Loaded loaded =
      load_short(kShortOkta, short_wiki("allow: {users: [Ann@example.test], domains: [example.net]}"));
  ASSERT_EQ(lines(loaded.problems), "");
  for (const char* address : {"ann@EXAMPLE.test", "bob@example.net"}) {
    EXPECT_TRUE(first_app_admits(loaded, verified_at("okta", address))) << address;
    EXPECT_FALSE(first_app_admits(loaded, person_at("okta", {{"email", address}})));
    EXPECT_FALSE(
        first_app_admits(loaded, person_at("okta", {{"email", address}, {"email_verified", "false"}})));
    EXPECT_FALSE(first_app_admits(loaded, person_at("okta", {{"preferred_username", address}})));
    EXPECT_FALSE(first_app_admits(loaded, person_at("okta", {{"kith.address", address}})));
  }
  for (const char* address : {"bob@example.test", "a@sub.example.net", "a@notexample.net", "a@b@example.net"})
    EXPECT_FALSE(first_app_admits(loaded, verified_at("okta", address))) << address;
}

TEST(ShortForms, entra_id_vouches_for_the_sign_in_names_of_members_and_google_for_workspace_domains) {
  const Loaded loaded = load_short(kShortOkta, short_wiki("allow: {domains: [example.test]}"));
  const std::string entra = "https://login.microsoftonline.com/" + kShortTenant + "/v2.0";
  const std::string ann = "ann@example.test";
  EXPECT_TRUE(first_app_admits(loaded, person_at("okta", {{"preferred_username", ann}}, entra)));
  EXPECT_FALSE(
      first_app_admits(loaded, person_at("okta", {{"preferred_username", ann}, {"idp", "x"}}, entra)));
  EXPECT_FALSE(first_app_admits(loaded, person_at("okta", {{"email", ann}}, entra)));
  EXPECT_TRUE(first_app_admits(loaded, person_at("okta", {{"email", ann}, {"xms_edov", "true"}}, entra)));
  identity::Identity personal = verified_at("okta", ann);
  personal.issuer = "https://accounts.google.com";
  EXPECT_FALSE(first_app_admits(loaded, personal));
  personal.claims["hd"].values = {"example.test"};
  EXPECT_TRUE(first_app_admits(loaded, personal));
}

TEST(ShortForms, names_and_groups_count_only_at_their_own_connector) {
  const std::string both = kShortStaff + ", " + kShortOkta;
  const Loaded by_name = load_short(both, short_wiki("allow: {users: [ann]}"));
  EXPECT_TRUE(first_app_admits(by_name, person_at("staff", {{"username", "ann"}})));
  EXPECT_FALSE(first_app_admits(by_name, person_at("okta", {{"username", "ann"}})));
  const Loaded by_group = load_short(both, short_wiki("allow: {groups: [admins]}, idps: [okta]"));
  EXPECT_TRUE(first_app_admits(by_group, person_at("okta", {{"groups", "admins"}})));
  EXPECT_FALSE(first_app_admits(by_group, person_at("staff", {{"groups", "admins"}})));
}

TEST(ShortForms, nobody_is_admitted_by_default) {
  for (const auto& [more, warning] : {std::pair("name: wiki", "apps[0]: there is no allow"),
                                      std::pair("allow: {groups: []}", "apps[0].allow: names nobody"),
                                      std::pair("allow: null", "apps[0].allow: names nobody")}) {
    const Loaded loaded = load_short(kShortGoogle, short_wiki(more));
    EXPECT_TRUE(loaded.ok());
    EXPECT_NE(lines(loaded.problems).find(warning), std::string::npos) << lines(loaded.problems);
    EXPECT_FALSE(first_app_admits(loaded, verified_at("google", "a@example.test")));
  }
}

TEST(ShortForms, a_problem_names_the_key_that_was_written) {
  const std::string wiki = short_wiki("allow: everyone");
  const std::string client = "{type: oidc, name: g, redirectURLs: ['https://g.test/cb'], secret: s, ";
  const std::vector<std::array<std::string, 3>> cases = {
      {kShortOkta, short_wiki("allow: all"), "apps[0].allow: expected everyone, or a map"},
      {kShortOkta, short_wiki("allow: finance"), "such as { groups: [finance] }"},
      {kShortOkta, short_wiki("allow: [finance]"), "such as { groups: [finance] }"},
      {kShortOkta, short_wiki("allow: {users: ['*@example.test']}"), "apps[0].allow.users[0]: expected an"},
      {kShortOkta, short_wiki("allow: {users: [ann]}"), "apps[0].allow.users: \"ann\" is no address"},
      {kShortOkta, short_wiki("allow: {domains: ['@example.test']}"), "apps[0].allow.domains[0]: expected a"},
      {kShortOkta, short_wiki("allow: everyone, idps: [octa]"), "apps[0].idps[0]: "},
      {kShortOkta, short_wiki("allow: everyone, idps: []"), "apps[0].idps: needs a connector"},
      {kShortOkta, short_wiki("idps: [okta]"), "apps[0].idps: needs allow"},
      {kShortOkta, short_wiki("routePatterns: [/]"), "apps[0].host: host stands for routePatterns"},
      {kShortOkta, short_wiki("allow: everyone, policies: [{location: /}]"), "apps[0].allow: stands for"},
      {kShortOkta, "{host: 'https://a.test', upstream: 'http://u.test'}", "apps[0].host: expected a host"},
      {kShortOkta, wiki + ", " + wiki, "apps[1].host: the pattern \"wiki.example.test\" is taken"},
      {kShortOkta, client + "allow: everyone, authorization: {allowAll: true}}", "apps[0].allow: stands for"},
      {kShortOkta + ", " + kShortStaff, short_wiki("allow: {groups: [admins]}"),
       R"(apps[0].allow.groups: "okta" and "staff" may each have groups)"},
      {"", wiki, "apps[0]: needs a connector"},
      {"{type: google, oauthClientID: a}", wiki, "connectors[0].tenants: anybody can get a Google account"},
      {"{name: g, type: google, oauthClientID: a, tenants: []}", wiki, "connectors[0].tenants: anybody can"},
      {"{type: entra, oauthClientID: a}", wiki, "connectors[0].tenants: anybody can get a Microsoft account"},
      {"{type: entra, oauthClientID: a, tenants: [common]}", wiki, "connectors[0].tenants: expected the 36"},
      {"{type: okta, oauthClientID: a}", wiki, "set domain"},
      {"{type: okta, oauthClientID: a, domain: 'https://a.test'}", wiki, "connectors[0].domain: expected a"},
  };
  for (const auto& [connectors, apps, problem] : cases) {
    const Loaded loaded = load_short(connectors, apps);
    EXPECT_FALSE(loaded.ok()) << problem;
    EXPECT_NE(lines(loaded.problems).find(problem), std::string::npos) << lines(loaded.problems);
  }
}

TEST(ShortForms, headers_name_no_user_or_group_by_a_value_that_the_user_chose) {
  const Loaded loaded = load_short(kShortOkta + ", " + kShortStaff, short_wiki("allow: everyone"));
  identity::Identity user =
      person_at("okta", {{"email", "boss@example.test"}, {"preferred_username", "boss"}});
  user.claims["groups"] = {{"a", "x,admins", " admins", "staff:admins"}, true};
  const http::Headers unverified = identity_headers_for(loaded, &user);
  EXPECT_EQ(unverified.get("Remote-User"), "u1");
  EXPECT_EQ(unverified.get("X-Forwarded-Preferred-Username"), "u1");
  EXPECT_FALSE(unverified.find("Remote-Email"));
  EXPECT_EQ(unverified.get("Remote-Groups"), "a,okta:staff:admins");

  user = verified_at("okta", "Ann@example.test");
  EXPECT_EQ(identity_headers_for(loaded, &user).get("Remote-User"), "ann@example.test");
  user = person_at("staff", {{"username", "ann"}, {"groups", "admins"}, {"email", "a@b.test"}},
                   "urn:kith:local:staff");
  const http::Headers second = identity_headers_for(loaded, &user);
  EXPECT_EQ(second.get("Remote-User"), "staff:ann");
  EXPECT_EQ(second.get("X-Forwarded-Groups"), "staff:admins");
  EXPECT_EQ(second.get("X-Forwarded-Email"), "a@b.test");
}

TEST(ShortForms, forward_auth_sends_every_header_so_that_the_proxy_replaces_the_clients) {
  const Loaded loaded = load_short(kShortOkta, "{type: forwardAuth, host: a.test, allow: everyone}");
  const http::Headers headers = identity_headers_for(loaded, nullptr);
  EXPECT_EQ(headers.size(), 12U);
  EXPECT_EQ(headers.find("X-Auth-Request-Email"), "");
}

TEST(ShortForms, a_client_is_named_like_its_app_and_admits_nobody_by_default) {
  const std::string client = "{type: oidc, name: grafana, redirectURLs: ['https://g.test/cb'], secret: s";
  for (const bool is_open : {true, false}) {
    const Loaded loaded = load_short(kShortOkta, client + (is_open ? ", allow: everyone}" : "}"));
    ASSERT_TRUE(loaded.ok()) << lines(loaded.problems);
    const auto& made = *gateway::find_mode<modes::oidc::ClientConfig>(loaded.config.gateway.apps.at(0));
    EXPECT_EQ(made.client_id, "grafana");
    EXPECT_EQ(made.secrets.size(), 1U);
    EXPECT_EQ(made.policy.idps, std::vector<std::string>{"okta"});
    EXPECT_TRUE(made.has_authorization);
    EXPECT_EQ(made.policy.allow_all, is_open);
    EXPECT_EQ(lines(loaded.problems).find("nobody is admitted") == std::string::npos, is_open);
  }
}

TEST(ShortForms, a_connector_finds_its_provider_and_checks_its_users_again) {
  const std::string entra = "{type: entra, oauthClientID: a, oauthClientSecret: s, tenants: [" + kShortTenant;
  const std::string microsoft = "https://login.microsoftonline.com/";
  const std::vector<std::pair<std::string, std::string>> issuers = {
      {kShortOkta, "https://example.okta.test"},
      {entra + "], graphURL: 'https://graph.test'}", microsoft + kShortTenant + "/v2.0"},
      {entra + ", " + kShortTenant + "]}", microsoft + "organizations/v2.0"}};
  for (const auto& [connector, issuer] : issuers) {
    const Loaded loaded = load_short(connector, short_wiki("allow: everyone"));
    ASSERT_TRUE(loaded.ok()) << lines(loaded.problems);
    const identity::OidcConnectorConfig& made = short_connector_of(loaded);
    EXPECT_EQ(made.name, made.type);
    EXPECT_EQ(made.well_known_url, issuer + "/.well-known/openid-configuration");
    EXPECT_TRUE(made.offline_access);
    EXPECT_EQ(made.scopes.ends_with(" groups"), made.type == "okta");
  }
}

TEST(ShortForms, a_connector_with_a_name_and_a_callback_keeps_its_released_defaults) {
  const Loaded loaded = load_short(
      "{name: g, type: google, oauthClientID: a, oauthLoginRedirect: {urls: ['https://a.test/cb']}}",
      short_wiki("allow: everyone"));
  ASSERT_TRUE(loaded.ok()) << lines(loaded.problems);
  EXPECT_FALSE(short_connector_of(loaded).offline_access);
}

}  // namespace
}  // namespace kith::app
