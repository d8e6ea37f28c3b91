"""NGINX, Caddy and Traefik in front of Kith and an application. Each function takes a RecipeTest and the text of a
configuration with the addresses of examples/forward-auth, and serves it with TLS."""

from harness import peers
from recipe_scene import replaced

CADDY = """\
{{
    admin off
    auto_https off
    https_port {port}
    default_bind 127.0.0.1
    default_sni app.example.test
    servers {{
        protocols h1 h2
    }}
}}
"""


def _with_addresses(scene, text):
    application = scene.upstream.url.removeprefix("http://")
    return replaced(text, {"127.0.0.1:8080": f"127.0.0.1:{scene.kith_port}", "127.0.0.1:8000": application})


def nginx(scene, text):
    scene.start_nginx(_with_addresses(scene, text))


def caddy(scene, text):
    """The hosts of each site stand on one line."""
    tls = "\ttls {certFile} {keyFile}\n".format(**scene.certificate)
    lines = _with_addresses(scene, text).splitlines(keepends=True)
    sites = "".join(line + tls * (line[0].isalpha() and line.endswith("{\n")) for line in lines)
    file = scene.run_.path("Caddyfile", CADDY.format(port=scene.port) + sites)
    scene.serve("caddy", scene.port, "caddy", "run", "--config", file, "--adapter", "caddyfile")


def traefik(scene, text):
    scene.serve(
        "traefik",
        scene.port,
        peers.conda_package("traefik=3.7.1") / "traefik",
        "--global.checknewversion=false",
        "--global.sendanonymoususage=false",
        f"--entrypoints.web.address=127.0.0.1:{scene.port}",
        f"--providers.file.filename={scene.run_.path('dynamic.yml', _with_addresses(scene, text))}",
    )
