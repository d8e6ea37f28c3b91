// The gateway, HTTP, the proxy and forward auth.
{"logout_reaches_application", Release::v0_3, RuleScope::from_its_level,
 "at logoutPath, a logout reaches the application first, and deletes the host's other cookies. A script's "
 "logout gets the status 200",
 "use singleLogout.logoutURL in its place if those cookies have to stay"},
{"browser_language", Release::v0_4, RuleScope::from_its_level,
 "login pages follow the browser's language",
 "set pages.language to en to keep them English"},
{"start_loop_refusal", Release::v0_4, RuleScope::from_its_level,
 "forward auth's /oauth2/start gives 403 to a logged-in browser that asks for one URL six times in quick "
 "succession",
 "have a page that reloads itself open that URL directly"},
{"memory_limit_refusals", Release::v0_4, RuleScope::from_its_level,
 "a prompt, an answer, an MCP message or a federation's metadata that cannot fit below the limit is refused. "
 "That limit is http.limits.memoryMiB, and it also holds for a stored conversation",
 "leave room for four times the largest prompt or answer, and for twice the metadata"},
{"admin_sessions_need_expiry_hooks", Release::v0_4, RuleScope::from_its_level,
 "while an expiry hook fails, the admin API and the dashboard take no session",
 "use the master key, an admin token or the control socket until it is mended",
 "while an expiry hook fails, a session that it would end can still use the admin API"},
{"proxy_refuses_forward_auth", Release::v0_4, RuleScope::from_its_level,
 "a proxy app passes no question of forward auth on at /.kith/auth or /.kith/ext-authz, nor from a trusted "
 "proxy at /oauth2/auth or below /api/authz",
 "let the proxy in front ask the other Kith, oauth2-proxy or Authelia directly"},
{"private_responses", Release::v0_4, RuleScope::from_its_level,
 "the proxy marks responses to users as private, so a CDN does not store them",
 "give what everybody may see a public policy, and have it sent as public, or set Cache-Control in a "
 "modifyResponseSE hook",
 "a CDN may serve a protected page to everybody"},
{"signals_reach_renamed_users", Release::v0_4, RuleScope::from_its_level,
 "a provider's signal also ends the bearer tokens of a user whose name was changed or reused. So does a "
 "disable of that name's former holder",
 "have the client get a new token",
 "the bearer token of a user whose name was changed or reused outlasts the provider's signal"},
{"roots_replace_acme_account", Release::v0_4, RuleScope::every_level,
 "with ACME, `kith roots replace --now` replaces the certificate and the account, also if it ran before the "
 "upgrade",
 "if a CAA record names the account, name the new one there. If the authority takes a binding only once, "
 "give externalAccount a new key for the new account"},
{"rechecked_client_certificates", Release::v0_5, RuleScope::every_level,
 "below level 0.4 too, a change of the client CAs ends the open connections whose certificates they refuse, "
 "for Redis and LDAP",
 "keep the old CA in clientCAFiles until its clients have new certificates"},
