# Envoy Gateway asks Kith about each request of the HTTPRoute `app` (ext_authz over HTTP).
# A cache in front would serve its responses to everybody, so give that route the filter of
# docs/guides/forward-auth.md#shared-caches.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: { name: kith }
spec:
  targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: app }]
  extAuth:
    # The last four let Kith refuse other spellings of the application's headers.
    headersToExtAuth:
      [accept, access-control-request-method, cookie, dpop, origin, sec-fetch-mode, x-forwarded-for, x-forwarded-proto,
       x_user, x_email, x.user, x.email]
    http:
      backendRefs: [{ name: kith, port: 80 }]
      path: /.kith/ext-authz
      headersToBackend: [x-user, x-email]
---
# The callback, and the login forms. Never /.kith/ext-authz: its response has the application's headers.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: kith-login }
spec:
  parentRefs: [{ name: gateway }]
  hostnames: [app.example.test]
  rules:
    - backendRefs: [{ name: kith, port: 80 }]
      matches:
        - path: { type: Exact, value: /oauth2/start }
        - path: { type: Exact, value: /oauth2/sign_out }
        - path: { type: Exact, value: /oauth2/userinfo }
        - path: { type: Exact, value: /oauth2/callback }
        - path: { type: Exact, value: /.kith/login }
        - path: { type: Exact, value: /.kith/password }
        - path: { type: Exact, value: /.kith/security }
        - path: { type: Exact, value: /.ldap-login }
