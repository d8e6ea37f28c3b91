"""Secrets from Vault and AWS Secrets Manager: against stand-ins, and in the heavy tests against Vault and moto."""

import json
import os
import pathlib
import subprocess
import urllib.parse
import urllib.request

from harness.cluster import new_psk
from harness.peers import conda_package
from harness.process import wait_until
from harness.testing import ProcessTest, program, seen_headers
from harness.tiers import heavy
from secret_services import FakeAws, FakeVault
from test_rotation import Load

AWS = "awssecretsmanager://amazonaws.com?region=eu-central-1"


class Secrets(ProcessTest):
    def shown(self, provider, reference, settings=None, **env):
        """What a reference resolves to, or the errors. `version` is the one key that is shown as it is."""
        done = subprocess.run(
            [program(), "config", "show", "-o", "json", "-c", "-"],
            input=json.dumps({"version": f"<{reference}>", **(settings or {})}),
            env={**os.environ, "VAULT_TOKEN": "", "KITH_SECRET_PROVIDER": provider, **env},
            capture_output=True,
            text=True,
            timeout=60,
        )
        return json.loads(done.stdout)["version"] if done.returncode == 0 else done.stderr

    def start(self, provider, names, env=None, psk="<mesh-psk>", header="<vault.api-key>"):
        def customize(config, _):
            config["clusters"][0]["encryption"].update(psk=psk, rotation={"grace": "500ms"})
            config["apps"][0]["headers"].append({"name": "X-Api-Key", "value": header})

        made = self.make_cluster(names=names, customize=customize)
        for node in made.nodes:
            node.process.env.update(env or {}, KITH_SECRET_PROVIDER=provider)
        return made.start()

    def kith(self, node, *words):
        return subprocess.run([program(), *words, "-c", node.config_file], capture_output=True, text=True, timeout=60)

    def api_key(self, browser):
        return seen_headers(browser.get("/echo"))["x-api-key"]


class StandIns(Secrets):
    def test_both_kv_versions_and_each_way_to_log_in(self):
        vault = FakeVault(self, {"redis-password": "hush", "idp.secret": "dotted", "port": 6379})
        token, secret_id = self.run_.path("token", "root-token\r\n"), self.run_.path("secret-id", "secret\n")
        jwt = self.run_.path("jwt", "service.account.token")
        for url in (
            vault.url(),
            vault.url(path="kv/kith"),
            vault.url(f"token_file={token}"),
            vault.url("role_id=role&secret_id=secret"),
            vault.url(f"role_id=role&secret_id_file={secret_id}"),
            vault.url(f"role=kith&auth_mount=k8s&jwt_file={jwt}"),
        ):
            self.assertEqual(self.shown(url, "vault.redis-password"), "hush", url)
        self.assertEqual(self.shown(vault.url(""), "idp.secret", VAULT_TOKEN="root-token"), "dotted")
        self.assertEqual(self.shown(vault.url(), "port"), "6379")

    def test_what_is_wrong_is_named_and_no_credential_is_repeated(self):
        vault = FakeVault(self, {"a": "b"})
        nobody = f"127.0.0.1:{self.run_.ports.next()}"
        for url, words in [
            (vault.url(), '"secret/data/kith" has no key "missing"'),
            (vault.url("token=hunter2"), "responded with 403 to reading secret/data/kith: permission denied"),
            (vault.url("role_id=role&secret_id=hunter2"), "the login at auth/approle: invalid role or secret ID"),
            (vault.url(path="secret/kith"), "Invalid path for a versioned K/V"),
            (vault.url(path="secret/data/other"), "there is no secret at this path"),
            (vault.url(path="v1/secret/data/kith"), "Kith adds /v1 itself"),
            (vault.url("tokn=hunter2"), 'unknown parameter "tokn"'),
            (vault.url("token=hunter2%0A"), "characters that no header may have"),
            (vault.url("token=hunter2&refresh=1"), "refresh: expected a duration"),
            (vault.url(""), "give a way to log in"),
            (vault.url("token_file=/nonexistent"), "/nonexistent"),
            (f"hashivault://{nobody}/secret/data/kith?token=hunter2", "plain HTTP is hashivault+http://"),
            (f"hashivault://me:hunter2@{nobody}/secret/data/kith", "credentials are parameters"),
        ]:
            with self.subTest(url):
                said = self.shown(url, "missing")
                self.assertIn(words, said)
                self.assertNotIn("hunter2", said)

    def test_a_changed_secret_is_taken_and_a_sealed_vault_leaves_the_last_values(self):
        vault = FakeVault(self, {"mesh-psk": new_psk(), "api-key": "first"})
        made = self.start(vault.url("role_id=role&secret_id=secret&refresh=200ms"), ("a",))
        browser = self.login(made)
        self.assertEqual(self.api_key(browser), "first")
        wait_until(lambda: ("POST", "/v1/auth/token/renew-self") in vault.requests, 20, "the token is renewed")
        vault.tokens.clear()
        vault.values["api-key"] = "second"
        wait_until(lambda: self.api_key(browser) == "second", 20, "a new login at Vault, and the new value")

        vault.sealed = True
        made.a.wait_log("its last values stay in force", "Vault is sealed")
        self.assertEqual(self.kith(made.a, "reload").returncode, 0)
        self.assertEqual(self.api_key(browser), "second")
        self.assertIn("warning: the secret provider cannot be read", self.kith(made.a, "status").stdout)
        vault.sealed = False
        made.a.wait_log("the secret provider can be read again")
        self.assertEqual(len(made.a.find_log("its last values stay in force")), 1)

        del vault.values["api-key"]
        made.a.wait_log("not reloaded")
        self.assertEqual(self.api_key(browser), "second")
        self.assertEqual(made.a.stop(), 0)

    def test_a_token_is_renewed_between_refreshes_and_outlasts_a_restart(self):
        vault = FakeVault(self, {"mesh-psk": new_psk(), "api-key": "first"})
        vault.throttled_renewals = 1
        made = self.start(vault.url("role_id=role&secret_id=secret&refresh=1h"), ("a",))
        wait_until(lambda: vault.requests.count(("POST", "/v1/auth/token/renew-self")) >= 3, 20, "three renewals")
        logins = vault.requests.count(("POST", "/v1/auth/approle/login"))
        done = self.kith(made.a, "restart")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(vault.requests.count(("POST", "/v1/auth/approle/login")), logins)
        vault.tokens.clear()
        self.assertEqual(self.kith(made.a, "restart").returncode, 0)
        self.assertEqual(self.api_key(self.login(made)), "first")

    def test_a_start_waits_out_a_throttled_login_and_read(self):
        vault = FakeVault(self, {"mesh-psk": new_psk(), "api-key": "first"})
        vault.throttle((429, {"errors": ["rate limit quota exceeded"]}), 1, 3)
        made = self.start(vault.url("role_id=role&secret_id=secret"), ("a",))
        login, read = ("POST", "/v1/auth/approle/login"), ("GET", "/v1/secret/data/kith")
        self.assertEqual(vault.requests[:3], [login, login, read])
        self.assertEqual(self.api_key(self.login(made)), "first")

    def test_a_throttled_read_at_aws_is_repeated(self):
        aws = FakeAws(self, {"plain": "text"})
        aws.throttle((400, {"__type": "ThrottlingException"}), 1)
        keyed = f"{AWS}&accessKeyID={aws.KEY_ID}&secretAccessKey={aws.KEY}"
        self.assertEqual((self.shown(keyed, "plain", **aws.env), len(aws.requests)), ("text", 2))
        role = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(self.run_.path("token", "pod-token")), "AWS_ROLE_ARN": "arn:role"}
        aws.throttle((400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>"), 3)
        self.assertEqual(self.shown(AWS, "plain", **aws.env | role), "text")
        self.assertEqual(aws.requests[2:4], [("POST", "/sts/")] * 2)

    def test_denied_reads_leave_no_tokens_behind(self):
        vault = FakeVault(self, {"mesh-psk": new_psk(), "api-key": "first"})
        self.start(vault.url("role_id=role&secret_id=secret&refresh=100ms"), ("a",))
        vault.denies_reads = True
        wait_until(lambda: vault.requests.count(("POST", "/v1/auth/approle/login")) >= 5, 20, "five logins")
        self.assertLessEqual(len(vault.tokens - {"root-token"}), 2, "the present one, and at times its successor")

    def test_the_level_decides_between_a_chosen_profile_and_the_keys_of_the_environment(self):
        aws = FakeAws(self, {"name": "hush"})
        profile = f"[mine]\naws_access_key_id = {aws.KEY_ID}\naws_secret_access_key = {aws.KEY}\n"
        env = {**aws.env, "AWS_ACCESS_KEY_ID": "AKIAOTHER", "AWS_SECRET_ACCESS_KEY": "other", "AWS_PROFILE": "mine"}
        env["AWS_SHARED_CREDENTIALS_FILE"] = str(self.run_.path("credentials", profile))
        self.assertEqual(self.shown(AWS, "name", KITH_COMPATIBILITY="0.4", **env), "hush")
        included = self.run_.path("level.yaml", 'compatibility: "0.4"')
        self.assertEqual(self.shown(AWS, "name", {"include": str(included)}, **env), "hush")
        self.assertRegex(self.shown(AWS, "name", **env), "(?s)secret provider: warning.*InvalidSignature")

    def start_with_aws(self, aws, header):
        url = f"{AWS}&accessKeyID={aws.KEY_ID}&secretAccessKey={aws.KEY}&refresh=200ms"
        return self.start(url, ("a",), aws.env, psk=new_psk(), header=header)

    def test_a_reload_takes_the_last_values_while_aws_is_down(self):
        aws = FakeAws(self, {"api-key": "first"})
        made = self.start_with_aws(aws, "<aws.api-key>")  # looked for as aws.api-key, then as api-key
        aws.is_down = True
        done = self.kith(made.a, "reload")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.api_key(self.login(made)), "first")

    def test_a_deleted_aws_secret_can_be_replaced_and_is_then_forgotten(self):
        aws = FakeAws(self, {"old": "first", "successor": "second"})
        made = self.start_with_aws(aws, "<old>")
        aws.deleted.add("old")
        made.a.wait_log("its last values stay in force")
        file = pathlib.Path(made.a.config_file)
        file.write_text(file.read_text().replace("<old>", "<successor>"))
        done = self.kith(made.a, "reload")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.api_key(self.login(made)), "second")
        made.a.wait_log("the secret provider can be read again")

    def test_aws_references_and_each_source_of_credentials(self):
        arn = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:kith/db-AbCdEf"
        aws = FakeAws(self, {"plain": "text", "kith/db": '{"password": "hush"}', arn: '{"password": "by arn"}'})
        keyed = f"{AWS}&accessKeyID={aws.KEY_ID}&secretAccessKey={aws.KEY}"
        for reference, value in [("aws.plain", "text"), ("kith/db:password", "hush"), (f"{arn}:password", "by arn")]:
            self.assertEqual(self.shown(keyed, reference, **aws.env), value)
        self.assertIn("ResourceNotFoundException", self.shown(keyed, "missing", **aws.env))
        refused = self.shown(keyed + "x", "plain", **aws.env)
        self.assertIn("InvalidSignatureException", refused)
        self.assertNotIn(aws.TOKEN, refused)
        self.assertIn("give a region", self.shown("awssecretsmanager://amazonaws.com", "plain", **aws.env))

        token = str(self.run_.path("token", "pod-token"))
        keys = f"aws_access_key_id = {aws.KEY_ID}\r\naws_secret_access_key={aws.KEY}\r\n"
        shared = str(self.run_.path("credentials", f"[default]\r\naws_access_key_id = x\r\n[kith]\r\n{keys}"))
        container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"http://{aws.address}/container"}
        for env, session_token in [
            ({"AWS_ACCESS_KEY_ID": aws.KEY_ID, "AWS_SECRET_ACCESS_KEY": aws.KEY}, None),
            ({"AWS_SHARED_CREDENTIALS_FILE": shared, "AWS_PROFILE": "kith"}, None),
            ({"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": "arn:aws:iam::123456789012:role/kith"}, aws.TOKEN),
            ({**container, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token}, aws.TOKEN),
            ({}, aws.TOKEN),
        ]:
            with self.subTest(env):
                self.assertEqual(self.shown(AWS, "plain", **aws.env | env), "text")
                self.assertEqual(aws.session_token, session_token)
        self.assertIn("no AWS credentials", self.shown(AWS, "plain", **aws.env | {"AWS_EC2_METADATA_DISABLED": "true"}))

    def test_aws_names_with_every_character_and_an_arn_of_another_region(self):
        arn = "arn:aws:secretsmanager:us-west-2:123456789012:secret:db-AbCdEf"
        aws = FakeAws(self, {"env=prod/a+b@c": "odd", arn: '{"password": "far"}'})
        self.assertEqual((self.shown(AWS, "env=prod/a+b@c", **aws.env), aws.region), ("odd", "eu-central-1"))
        self.assertEqual((self.shown(AWS, f"{arn}:password::", **aws.env), aws.region), ("far", "us-west-2"))
        self.assertEqual(self.shown("env://", "CN=a+b"), "<CN=a+b>", "for another provider it is a plain value")

    def test_aws_profiles_assume_roles_and_one_that_cannot_be_used_is_an_error(self):
        aws = FakeAws(self, {"plain": "text"})
        keys = f"[base]\naws_access_key_id = {aws.KEY_ID}\naws_secret_access_key = {aws.KEY}\n"
        token = self.run_.path("token", "pod-token")
        profiles = {
            "chained": "role_arn = arn:two\nsource_profile = role\nexternal_id = ours # of the partner",
            "role": "role_arn = arn:one\nsource_profile = base",
            "machine": "role_arn = arn:one\ncredential_source = Ec2InstanceMetadata",
            "web": f"role_arn = arn:one\nweb_identity_token_file = {token}",
            "regional": "region = ap-south-1\ns3 =\n  region = other",
            "sso": "sso_session = corp",
            "circle": "role_arn = arn:one\nsource_profile = circle",
            "orphan": "role_arn = arn:one\nsource_profile = gone",
        }
        config = self.run_.path("config", "".join(f"[profile {name}]\n{text}\n" for name, text in profiles.items()))
        files = {"AWS_CONFIG_FILE": str(config), "AWS_SHARED_CREDENTIALS_FILE": str(self.run_.path("keys", keys))}

        def shown(profile, url=AWS):
            aws.assumed.clear()
            return self.shown(url, "plain", **aws.env | files | {"AWS_PROFILE": profile})

        for profile, roles in (("machine", ["arn:one"]), ("web", ["arn:one"]), ("chained", ["arn:one", "arn:two"])):
            self.assertEqual((shown(profile), [form["RoleArn"] for form in aws.assumed]), ("text", roles))
        self.assertEqual(aws.assumed[-1]["ExternalId"], "ours")
        self.assertEqual((shown("regional", "awssecretsmanager://amazonaws.com"), aws.region), ("text", "ap-south-1"))
        aws.requests.clear()
        for profile, words in (
            ("production", '"production" is neither in'),
            ("orphan", '"gone" is neither in'),
            ("sso", "are not supported"),
            ("circle", "a circle"),
        ):
            self.assertIn(words, shown(profile))
        self.assertEqual(aws.requests, [])


def call(url, body=None, method=None, **headers):
    data = body if isinstance(body, bytes) or body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {k.replace("_", "-"): v for k, v in headers.items()}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
        return response.read().decode()


def responds(url):
    try:
        return bool(call(url))
    except OSError:
        return False


class RealServices(Secrets):
    @heavy("needs Vault from conda-forge, and makes load")
    def test_vault_rotates_the_psk_under_load_and_is_sealed(self):
        address = f"127.0.0.1:{self.run_.ports.next()}"
        flags = ["-dev", "-dev-no-store-token", "-dev-root-token-id=t", f"-dev-listen-address={address}"]
        config = self.run_.path("vault.hcl", "disable_clustering = true\n")
        command = [conda_package("vault=2.0.1") / "vault", "server", f"-config={config}", *flags]
        server = self.run_.process(
            "vault", command, env={"HOME": str(self.run_.dir), "CHECKPOINT_DISABLE": "1"}
        ).start()
        wait_until(lambda: "Root Token" in server.log_text(), 60, server.tail)

        def vault(path, body=None):
            return json.loads(call(f"http://{address}/v1/{path}", body, X_Vault_Token="t") or "{}")

        vault("secret/data/kith", {"data": {"mesh-psk": new_psk(), "api-key": "first"}})
        vault("sys/mounts/kv", {"type": "kv", "options": {"version": "1"}})
        vault("kv/kith", {"redis-password": "hush"})
        vault("sys/policies/acl/kith", {"policy": 'path "secret/data/kith" { capabilities = ["read"] }'})
        vault("sys/auth/approle", {"type": "approle"})
        vault("auth/approle/role/kith", {"token_policies": "kith", "token_ttl": "2s", "token_max_ttl": "3s"})
        role = vault("auth/approle/role/kith/role-id")["data"]["role_id"]
        secret = vault("auth/approle/role/kith/secret-id", {})["data"]["secret_id"]
        origin = f"hashivault+http://{address}"
        self.assertEqual(self.shown(f"{origin}/kv/kith?token=t", "vault.redis-password"), "hush")
        self.assertIn("versioned K/V", self.shown(f"{origin}/secret/kith?token=t", "api-key"))

        made = self.start(f"{origin}/secret/data/kith?role_id={role}&secret_id={secret}&refresh=1s", "abc")
        load = Load(self, made)
        try:
            for turn in (1, 2, 3):
                vault("secret/data/kith", {"data": {"mesh-psk": new_psk(), "api-key": f"turn {turn}"}})
                for node in made.nodes:
                    wait_until(lambda n=node, t=turn: len(n.find_log("a key was retired")) >= t, 40, node.process.tail)
            self.assertEqual([node.find_log("cannot be read") for node in made.nodes], [[], [], []])
            vault("sys/seal", {})
            for node in made.nodes:
                node.wait_log("its last values stay in force", "Vault is sealed")
            self.assertEqual(self.api_key(self.login(made)), "turn 3")
        finally:
            load.stop()
        print(f"\n{load.requests} requests over three rotations and a seal, {len(load.failures)} failed")
        self.assertEqual(load.failures[:5], [])
        self.assertGreater(load.requests, 100)

    @heavy("needs moto from conda-forge")
    def test_moto_checks_the_signature_and_a_changed_secret_is_taken(self):
        port = self.run_.ports.next()
        origin = f"http://127.0.0.1:{port}"
        command = [conda_package("moto=5.1.22") / "moto_server", "-H", "127.0.0.1", "-p", port]
        server = self.run_.process("moto", command).start()
        wait_until(lambda: responds(f"{origin}/moto-api/data.json"), 90, server.tail, every=0.2)

        def unsigned(service, body, **headers):  # moto finds the service and the region in this header
            claim = f"AWS4-HMAC-SHA256 Credential=x/20260101/eu-central-1/{service}/aws4_request, Signature=x"
            return call(f"{origin}/", body, Authorization=claim, **headers)

        def secrets_manager(action, **body):
            headers = {"X_Amz_Target": f"secretsmanager.{action}", "Content_Type": "application/x-amz-json-1.1"}
            unsigned("secretsmanager", body, **headers)

        def iam(action, **fields):
            form = {"Action": action, "Version": "2010-05-08", "UserName": "kith", **fields}
            return unsigned("iam", urllib.parse.urlencode(form).encode())

        psk = new_psk()
        secrets_manager("CreateSecret", Name="kith", SecretString=json.dumps({"psk": psk, "api-key": "first"}))
        allow = {"Effect": "Allow", "Action": "secretsmanager:GetSecretValue", "Resource": "*"}
        iam("CreateUser")
        iam("PutUserPolicy", PolicyName="p", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [allow]}))
        made_key = iam("CreateAccessKey")
        key_id, key = (made_key.split(f"<{name}>")[1].split("<")[0] for name in ("AccessKeyId", "SecretAccessKey"))
        env = {"AWS_ENDPOINT_URL_SECRETS_MANAGER": origin, "AWS_EC2_METADATA_DISABLED": "true"}
        url = f"{AWS}&refresh=300ms&accessKeyID={key_id}&secretAccessKey={key}"

        made = self.start(url, ("a",), env, psk="<kith:psk>", header="<kith:api-key>")
        browser = self.login(made)
        self.assertEqual(self.api_key(browser), "first")
        secrets_manager("PutSecretValue", SecretId="kith", SecretString=json.dumps({"psk": psk, "api-key": "second"}))
        wait_until(lambda: self.api_key(browser) == "second", 20, "the new value")

        call(f"{origin}/moto-api/reset-auth", b"0", Content_Type="text/plain")  # signatures count from here on
        self.assertEqual(self.shown(url, "kith:api-key", **env), "second")
        self.assertIn("responded with 403", self.shown(url + "x", "kith:api-key", **env))
