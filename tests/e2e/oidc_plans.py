"""Our own tests after the modules of the OpenID Foundation's plans for providers, each under the module's name."""

import json
import time
import urllib.parse

from harness import oidc
from harness.oidc import AFTER_LOGOUT, CALLBACK, asks_password, claims_of, follow, result_of, succeeded

STATE = "a:b/c d"


class BasicPlan:
    """With `response_mode = "form_post"` it is the Form Post plan."""

    response_mode = None

    def request(self, **params):
        return self.web.url(response_mode=self.response_mode, **params)

    def arrived(self, response):
        result = result_of(response)
        self.assertEqual((result["_to"], result["_mode"]), (CALLBACK, self.response_mode or "query"))
        self.assertEqual((result["state"], result["iss"]), (STATE, self.provider.issuer))
        return result

    def authorize(self, **params):
        return self.arrived(oidc.sign_in(self.person, self.person.get(self.request(**params))))

    def silently(self, **params):
        return self.arrived(follow(self.person, self.person.get(self.request(**params))))

    def tokens_of(self, result, nonce="n-1", **params):
        tokens = succeeded(self.web.redeem(result["code"], **params))
        claims = oidc.verified(tokens["id_token"], self.web.jwks())
        self.assertEqual((claims["iss"], claims["aud"], claims.get("nonce")), (self.provider.issuer, "web", nonce))
        self.assertLess(abs(claims["iat"] - time.time()), 60)
        self.assertGreater(claims["exp"], time.time())
        return {**tokens, "claims": claims}

    def flow(self, **params):
        return self.tokens_of(self.authorize(**params))

    def userinfo(self, scope):
        return succeeded(self.web.userinfo(self.flow(scope=scope)["access_token"]))

    def assert_logs_in_again(self, **params):
        first = self.flow()["claims"]
        time.sleep(max(0, first["auth_time"] + 2.05 - time.time()))  # auth_time counts whole seconds
        page = follow(self.person, self.person.get(self.request(**params)))
        self.assertTrue(asks_password(page))
        second = self.tokens_of(self.arrived(oidc.sign_in(self.person, page)))["claims"]
        self.assertGreater(second["auth_time"], first["auth_time"])
        self.assertEqual((second["sub"], second["sid"]), (first["sub"], first["sid"]))

    def assert_same_login(self, first, **params):
        second = self.tokens_of(self.silently(**params))["claims"]
        self.assertEqual((second["sub"], second["auth_time"]), (first["sub"], first["auth_time"]))

    def test_oidcc_server(self):
        tokens = self.flow()
        self.assertEqual(tokens["token_type"], "Bearer")
        self.assertEqual(succeeded(self.web.userinfo(tokens["access_token"])), {"sub": "urn:kith:local:local|alice"})
        kids = [key["kid"] for key in self.web.jwks()["keys"]]
        self.assertEqual(len(kids), len(set(kids)))

    def test_oidcc_response_type_missing(self):
        self.assertEqual(self.silently(response_type=None)["error"], "invalid_request")

    def test_oidcc_idtoken_signature(self):
        self.assertEqual(oidc.header_of(self.flow()["id_token"])["alg"], "RS256")

    def test_oidcc_idtoken_unsigned(self):
        metadata = self.person.get("/.well-known/openid-configuration").json()
        self.assertNotIn("none", metadata["id_token_signing_alg_values_supported"])

    def test_oidcc_userinfo_get(self):
        tokens = self.flow()
        self.assertEqual(succeeded(self.web.userinfo(tokens["access_token"]))["sub"], tokens["claims"]["sub"])

    def test_oidcc_userinfo_post_header(self):
        headers = {"Authorization": "Bearer " + self.flow()["access_token"]}
        self.assertIn("sub", succeeded(self.web.http.request("POST", "/oauth2/userinfo", headers=headers)))

    def test_oidcc_userinfo_post_body(self):
        body = {"access_token": self.flow()["access_token"]}
        self.assertIn("sub", succeeded(self.web.http.request("POST", "/oauth2/userinfo", body=body)))

    def test_oidcc_ensure_request_without_nonce_succeeds_for_code_flow(self):
        self.tokens_of(self.authorize(nonce=None), nonce=None)

    def test_oidcc_scope_profile(self):
        self.assertEqual(set(self.userinfo("openid profile")), {"sub", "name", "preferred_username", "updated_at"})

    def test_oidcc_scope_email(self):
        claims = self.userinfo("openid email")
        self.assertEqual(claims, {"sub": claims["sub"], "email": "alice@example.test", "email_verified": True})

    def test_oidcc_scope_address(self):
        self.assertEqual(self.userinfo("openid address")["address"], {"formatted": "1 Main St"})

    def test_oidcc_scope_phone(self):
        self.assertEqual(self.userinfo("openid phone")["phone_number"], "+1 555 0100")

    def test_oidcc_scope_all(self):
        claims = self.userinfo("openid profile email address phone")
        self.assertLessEqual({"name", "email", "address", "phone_number"}, set(claims))

    def test_oidcc_alternate_happy_flow(self):
        path, _, query = self.request(scope="email openid").partition("?")
        response = self.person.get(path + "?" + "&".join(reversed(query.split("&"))))
        self.assertIn("email", self.tokens_of(self.arrived(oidc.sign_in(self.person, response)))["claims"])

    def test_oidcc_display_page(self):
        self.flow(display="page")

    def test_oidcc_display_popup(self):
        self.flow(display="popup")

    def test_oidcc_prompt_login(self):
        self.assert_logs_in_again(prompt="login")

    def test_oidcc_prompt_none_not_logged_in(self):
        self.assertEqual(self.silently(prompt="none")["error"], "login_required")

    def test_oidcc_prompt_none_logged_in(self):
        self.assert_same_login(self.flow()["claims"], prompt="none")

    def test_oidcc_max_age_1(self):
        self.assert_logs_in_again(max_age=1)

    def test_oidcc_max_age_10000(self):
        self.assert_same_login(self.flow(max_age=15000)["claims"], max_age=10000)

    def test_oidcc_ensure_request_with_unknown_parameter_succeeds(self):
        self.flow(extra="foobar")

    def test_oidcc_id_token_hint(self):
        first = self.flow()
        self.assert_same_login(first["claims"], prompt="none", id_token_hint=first["id_token"])
        of_bob = self.web.login(self.new_browser(), "bob")["id_token"]
        self.assertEqual(self.silently(prompt="none", id_token_hint=of_bob)["error"], "login_required")

    def test_oidcc_login_hint(self):
        self.flow(login_hint="alice")

    def test_oidcc_ui_locales(self):
        self.flow(ui_locales="se")

    def test_oidcc_claims_locales(self):
        self.flow(claims_locales="se")

    def test_oidcc_ensure_request_with_acr_values_succeeds(self):
        self.flow(acr_values="1 2")

    def test_oidcc_codereuse(self):
        result = self.authorize()
        tokens = self.tokens_of(result)
        self.assert_refused(self.web.redeem(result["code"]), "invalid_grant")
        self.assert_ended(tokens)

    def test_oidcc_ensure_registered_redirect_uri(self):
        for uri in (CALLBACK + "/", CALLBACK + "?a=b", CALLBACK.upper(), "https://app.example.test:444/cb", None):
            self.assert_page(self.person.get(self.request(redirect_uri=uri)), 400)

    def test_oidcc_ensure_post_request_succeeds(self):
        path, _, query = self.request().partition("?")
        for _ in ("without a session", "with one"):
            response = self.person.request("POST", path, body=dict(urllib.parse.parse_qsl(query)))
            self.tokens_of(self.arrived(oidc.sign_in(self.person, response)))

    def test_oidcc_server_client_secret_post(self):
        response = self.client("web", None).redeem(self.authorize()["code"], client_secret=oidc.SECRET)
        self.assertIn("id_token", succeeded(response))

    def test_oidcc_request_uri_unsigned_supported_correctly_or_rejected_as_unsupported(self):
        self.assertEqual(self.silently(request_uri="https://app.example.test/r")["error"], "request_uri_not_supported")

    def test_oidcc_unsigned_request_object_supported_correctly_or_rejected_as_unsupported(self):
        self.assertEqual(self.silently(request=unsigned({"scope": "openid"}))["error"], "request_not_supported")

    def test_oidcc_claims_essential(self):
        self.flow(claims=json.dumps({"userinfo": {"name": {"essential": True}}}))

    def test_oidcc_ensure_request_object_with_redirect_uri(self):
        url = self.request(redirect_uri=CALLBACK + "_invalid", request=unsigned({"redirect_uri": CALLBACK}))
        self.assert_page(self.person.get(url), 400)

    def test_oidcc_refresh_token(self):
        first = self.flow(scope="openid offline_access", prompt="consent")
        self.assert_refused(self.client("mapped").refresh(first["refresh_token"]), "invalid_grant")
        response = self.web.refresh(first["refresh_token"])
        self.assertEqual(
            (response.header("Cache-Control"), response.header("Content-Type")), ("no-store", "application/json")
        )
        self.assertNotEqual(response.json()["access_token"], first["access_token"])
        claims = oidc.verified(response.json()["id_token"], self.web.jwks())
        for name in ("iss", "sub", "aud", "auth_time", "sid"):
            self.assertEqual(claims[name], first["claims"][name])

    def test_oidcc_ensure_request_with_valid_pkce_succeeds(self):
        result = self.authorize(code_challenge=oidc.sha256("v" * 43), code_challenge_method="S256")
        self.tokens_of(result, code_verifier="v" * 43)


def unsigned(claims):
    return ".".join(oidc.encode(json.dumps(part).encode()) for part in ({"alg": "none"}, claims)) + "."


class ConfigPlan:
    def test_oidcc_discovery_endpoint_verification(self):
        response = self.person.get("/.well-known/openid-configuration")
        metadata = succeeded(response)
        self.assertEqual(response.header("Content-Type"), "application/json")
        self.assertEqual(metadata["issuer"], self.provider.issuer)
        self.assertEqual(self.person.get("/.well-known/oauth-authorization-server").json(), metadata)
        for name, value in metadata.items():
            if name.endswith(("_endpoint", "_uri")):
                self.assertTrue(value.startswith(self.provider.issuer + "/"), name)
            elif name != "issuer":
                self.assertTrue(isinstance(value, bool) or (value and all(isinstance(v, str) for v in value)), name)
        self.assertIs(metadata["request_uri_parameter_supported"], False)
        self.assertEqual(set(metadata["id_token_signing_alg_values_supported"]), {"RS256", "PS256", "ES256"})
        self.assertIn("code", metadata["response_types_supported"])
        self.assertEqual(metadata["subject_types_supported"], ["public"])
        for key in self.person.get(metadata["jwks_uri"]).json()["keys"]:
            self.assertEqual(set(key) - {"n", "e", "crv", "x", "y"}, {"kty", "kid", "use", "alg"})


class LogoutPlans:
    """RP-Initiated Logout and Back-Channel Logout."""

    def end_session(self, **params):
        return follow(self.person, self.person.get("/oauth2/logout?" + oidc.form(params)))

    def is_logged_in(self):
        return "code" in self.web.authorize(self.person, prompt="none")

    def assert_logs_out_on_a_page(self, page):
        self.assert_page(page, 200)
        if "<form" in page.text:
            self.assertTrue(self.is_logged_in())
            page = oidc.submit(self.person, page)
        self.assert_page(page, 200)
        self.assertIn("logged out", page.text.lower())
        self.assertFalse(self.is_logged_in())

    def assert_asks_and_stays(self, hint, uri=AFTER_LOGOUT):
        page = self.end_session(id_token_hint=hint, post_logout_redirect_uri=uri, state="s")
        self.assertIn("<form", page.text)
        self.assert_logs_out_on_a_page(page)

    def hint(self):
        return self.web.login(self.person)["id_token"]

    def test_oidcc_rp_initiated_logout_discovery_endpoint_verification(self):
        metadata = self.person.get("/.well-known/openid-configuration").json()
        self.assertEqual(metadata["end_session_endpoint"], self.provider.issuer + "/oauth2/logout")

    def test_oidcc_rp_initiated_logout(self):
        response = self.end_session(id_token_hint=self.hint(), post_logout_redirect_uri=AFTER_LOGOUT, state=STATE)
        self.assertEqual(result_of(response), {"state": STATE, "_to": AFTER_LOGOUT, "_mode": "query"})
        self.assertFalse(self.is_logged_in())

    def test_oidcc_rp_initiated_logout_no_state(self):
        response = self.end_session(id_token_hint=self.hint(), post_logout_redirect_uri=AFTER_LOGOUT)
        self.assertEqual(response.header("Location"), AFTER_LOGOUT)
        self.assertFalse(self.is_logged_in())

    def test_oidcc_rp_initiated_logout_no_params(self):
        self.hint()
        self.assert_logs_out_on_a_page(self.end_session())

    def test_oidcc_rp_initiated_logout_only_state(self):
        self.hint()
        self.assert_logs_out_on_a_page(self.end_session(state="s"))

    def test_oidcc_rp_initiated_logout_no_post_logout_redirect_uri(self):
        self.assert_logs_out_on_a_page(self.end_session(id_token_hint=self.hint(), state="s"))

    def test_oidcc_rp_initiated_logout_bad_post_logout_redirect_uri(self):
        self.assert_asks_and_stays(self.hint(), "https://app.example.test/other")

    def test_oidcc_rp_initiated_logout_query_added_to_post_logout_redirect_uri(self):
        self.assert_asks_and_stays(self.hint(), AFTER_LOGOUT + "?foo=bar")

    def test_oidcc_rp_initiated_logout_no_id_token_hint(self):
        self.hint()
        self.assert_asks_and_stays(None)

    def test_oidcc_rp_initiated_logout_modified_id_token_hint(self):
        self.assert_asks_and_stays(unsigned(claims_of(self.hint())))

    def test_oidcc_rp_initiated_logout_bad_id_token_hint(self):
        hint = self.hint()
        self.assert_asks_and_stays(self.other_key.sign(claims_of(hint), **oidc.header_of(hint)))

    def test_oidcc_backchannel_logout_discovery_endpoint_verification(self):
        metadata = self.person.get("/.well-known/openid-configuration").json()
        self.assertIs(metadata["backchannel_logout_supported"], True)
        self.assertIs(metadata["backchannel_logout_session_supported"], True)

    def test_oidcc_backchannel_rp_initiated_logout(self):
        tokens = self.web.login(self.person)
        response = self.end_session(id_token_hint=tokens["id_token"], post_logout_redirect_uri=AFTER_LOGOUT)
        self.assertEqual(response.header("Location"), AFTER_LOGOUT)
        token = self.logout_token_for(tokens)
        claims = oidc.verified(token, self.web.jwks())
        self.assertEqual(oidc.header_of(token)["typ"], "logout+jwt")
        self.assertEqual(set(claims), {"iss", "aud", "sub", "sid", "iat", "exp", "jti", "events"})
        self.assertEqual(claims["sub"], claims_of(tokens["id_token"])["sub"])
        self.assertEqual(claims["events"], {"http://schemas.openid.net/event/backchannel-logout": {}})
        self.assertFalse(self.is_logged_in())
