compatibility: "0.5"
connectors:
  - name: github
    type: github
    oauthClientID: kith
    oauthClientSecret: <github.secret>
    oauthLoginRedirect: {urls: [https://app.example.com/github/callback]}
    organizations: [acme]
