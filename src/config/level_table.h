// Every change of behavior between releases that can concern a caller. `kith validate`, `kith upgrade check`,
// `kith status` and the manual's table all come from these rows. Ask for one through level_rules.h.
//
// Level 0.5 and later ones have no row here: they only give keys other defaults (level_defaults.h).
#pragma once

#include <string_view>

#include "base/compatibility.h"

namespace kith::config {

struct LevelRule {
  std::string_view name;
  Release release;  // that brought the change
  RuleScope scope;
  std::string_view notice;  // what changes
  std::string_view remedy;  // how to keep the former behavior, or to live with the new one
  std::string_view risk{};  // what an installation risks while the rule does not hold; `kith status` says it
};

inline constexpr LevelRule kLevelRules[] = {
    // The gateway, HTTP, the proxy and forward auth.
    {"logout_reaches_application", Release::v0_3, RuleScope::from_its_level,
     "at logoutPath, a logout reaches the application first, and deletes the host's other cookies. A "
     "script's logout gets the status 200",
     "use singleLogout.logoutURL in its place if those cookies have to stay"},
    {"browser_language", Release::v0_4, RuleScope::from_its_level,
     "login pages follow the browser's language", "set pages.language to en to keep them English"},
    {"start_loop_refusal", Release::v0_4, RuleScope::from_its_level,
     "forward auth's /oauth2/start gives 403 to a logged-in browser that asks for one URL six times in quick "
     "succession",
     "have a page that reloads itself open that URL directly"},
    {"memory_limit_refusals", Release::v0_4, RuleScope::from_its_level,
     "a prompt, an answer, an MCP message or a federation's metadata that cannot fit below the limit is "
     "refused. That limit is http.limits.memoryMiB, and it also holds for a stored conversation",
     "leave room for four times the largest prompt or answer, and for twice the metadata"},
    {"admin_sessions_need_expiry_hooks", Release::v0_4, RuleScope::from_its_level,
     "while an expiry hook fails, the admin API and the dashboard take no session",
     "use the master key, an admin token or the control socket until it is mended",
     "while an expiry hook fails, a session that it would end can still use the admin API"},
    {"proxy_refuses_forward_auth", Release::v0_4, RuleScope::from_its_level,
     "a proxy app passes no question of forward auth on at /.kith/auth or /.kith/ext-authz, nor from a "
     "trusted proxy at /oauth2/auth or below /api/authz",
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
     "with ACME, `kith roots replace --now` replaces the certificate and the account, also if it ran before "
     "the upgrade",
     "if a CAA record names the account, name the new one there. If the authority takes a binding only once, "
     "give externalAccount a new key for the new account"},
    {"rechecked_client_certificates", Release::v0_5, RuleScope::extended,
     "a change of the client CAs ends the open connections whose certificates they refuse, for Redis and "
     "LDAP",
     "keep the old CA in clientCAFiles until its clients have new certificates"},

    // Connectors, users and identities at clouds.
    {"max_age_needs_auth_time", Release::v0_3, RuleScope::from_its_level,
     "behind an identity provider, a client's max_age fails if this provider sends no auth_time",
     "set assumeFreshLogin: true for such a provider"},
    {"subjects_follow_directory_ids", Release::v0_3, RuleScope::every_level,
     "in an LDAP directory, a renamed user keeps their subject, and the next holder of a name gets a new one",
     "use the claim username where the present name is needed"},
    {"ambiguous_group_names", Release::v0_3, RuleScope::every_level,
     "in an LDAP directory where several groups have one name, only members of all of them get that name",
     "kith status names such groups and their rules: name a DN there, or narrow groups.baseDN"},
    {"password_change_ends_logins", Release::v0_4, RuleScope::from_its_level,
     "a changed password ends the user's older sessions, tokens and keys. A directory's earlier changes "
     "count too",
     "set the connector's passwordChangeEndsLogins to false to keep them",
     "whoever has logged in with a stolen password stays in after that password is changed"},
    {"scim_removals_bind_earlier_logins", Release::v0_4, RuleScope::from_its_level,
     "with SCIM, a removal from a group binds only earlier logins. A later login that lists the group has it",
     "set scim.removalsBindLaterLogins to true if you remove users by SCIM whose logins still list the "
     "group"},
    {"scim_put_clears_members", Release::v0_4, RuleScope::from_its_level,
     "with SCIM, a PUT of a group that has no members and changes nothing else empties the group",
     "set scim.putClearsMembers to false if your provider repeats groups without their members",
     "a group's last members keep the group if the provider empties it by a PUT without members"},
    {"rehire_needs_external_id", Release::v0_4, RuleScope::from_its_level,
     "a deleted user stays out when SCIM sends a new user of that name, unless externalId shows the same "
     "person",
     "run `kith users readmit` for a person who has come back, or set scim.rehireNeedsExternalId to false",
     "a user whom SCIM has deleted can log in with the groups of a new user of that name"},
    {"scim_links_across_regions", Release::v0_4, RuleScope::from_its_level,
     "a login is linked to its SCIM user in another region, which then stores its subject",
     "provision each region"},
    {"users_list_provisioned", Release::v0_4, RuleScope::given_back,
     "GET /users and `kith users` list the people whom SCIM has sent and who have never logged in, and show "
     "them by name",
     "set the connector's scim.listProvisioned to true, or ask for status=provisioned"},
    {"operators_cannot_disable_admins", Release::v0_4, RuleScope::from_its_level,
     "an operator cannot disable a user who has the role admin",
     "set admin.operatorsDisableAdmins to true, or give the role admin to whoever offboards administrators"},
    {"admin_tokens_need_recorded_role", Release::v0_4, RuleScope::from_its_level,
     "a person's admin token needs a role that the provider or SCIM gives, and not only a hook",
     "make the tokens of such a person with the master key",
     "an admin token can keep a role that its maker has lost, such as one that a hook gave"},
    {"partial_github_groups_pass_no_rule", Release::v0_4, RuleScope::from_its_level,
     "when GitHub hides some of a user's organizations, that user passes no rule on groups",
     "set the connector's acceptPartialGroups to true if no rule bars a group",
     "a rule that bars a GitHub group lets in a member whose organization GitHub hides"},
    {"cloud_identity_as_sdks", Release::v0_4, RuleScope::from_its_level,
     "a provider's identity at a cloud is chosen as the makers' SDKs do, and a source that cannot be used is "
     "an error",
     "remove the credentials that are not meant for this provider, or give it a profile"},

    // The OpenID provider, the SAML provider, the LDAP provider, the MCP gateway and the account page.
    {"binding_acr_values", Release::v0_3, RuleScope::from_its_level,
     "at the OpenID provider, a login that is of none of the client's acr_values is refused",
     "set voluntaryACR: true if the client sends acr_values only as a wish",
     "an OpenID client that asks for a stronger login by acr_values may get a weaker one"},
    {"binding_authn_context", Release::v0_3, RuleScope::from_its_level,
     "at the SAML provider, a login that does not meet the application's RequestedAuthnContext is refused",
     "set ignoreRequestedAuthnContext: true if the application works with any login",
     "a SAML application that asks for a stronger login by RequestedAuthnContext may get a weaker one"},
    {"typed_mapped_claims", Release::v0_3, RuleScope::from_its_level,
     "in claimsMapping, a number, true or false of the identity provider keeps its type, and is no text",
     "put the claim between {{ and }} if the client reads it as a text"},
    {"removed_keys_stay_valid", Release::v0_3, RuleScope::from_its_level,
     "in the OpenID provider's jwks, a key that is removed stays valid until its tokens have expired",
     "after a leak, also run kith sessions revoke --everybody"},
    {"mcp_revision_of_servers", Release::v0_3, RuleScope::from_its_level,
     "at the MCP gateway, in front of a server with sessions, a client's first server/discover is refused",
     "set offeredRevision: latest if a client knows only the revision 2026-07-28"},
    {"mcp_policy_scopes", Release::v0_3, RuleScope::from_its_level,
     "at the MCP gateway, clients are told to ask for the policies' scopes, and see a tool that lacks only a "
     "scope",
     "set scopesSupported, and hide a tool by a rule on token.scope"},
    {"bridge_takes_all_forms", Release::v0_3, RuleScope::from_its_level,
     "at the REST bridge, uploads, operations with the styles label and matrix, and without a policy also "
     "operations without an id become tools",
     "name the tools in authorization.inbound.policies, in place of a *"},
    {"revoked_token_shares", Release::v0_4, RuleScope::from_its_level,
     "a client or user whose revoked access tokens have filled the session store gets no more tokens until "
     "they expire",
     "have the client use a token until it expires, or shorten the tokens' lifetime"},
    {"code_rations", Release::v0_4, RuleScope::from_its_level,
     "after the store of authorization codes was full, each user gets 60 codes a minute",
     "give scripts that need more the grant client_credentials",
     "one user's script can keep the store of authorization codes full, and so keep others from logging in"},
    {"select_account_without_session", Release::v0_4, RuleScope::from_its_level,
     "a client's prompt=select_account asks the identity provider for a new login, also for a user who has "
     "no session at Kith",
     "have the client send no prompt if its users need not choose an account"},
    {"displaced_logins_end", Release::v0_4, RuleScope::from_its_level,
     "another person's login in a browser ends the former person's tokens, as a logout does",
     "give clients that hold several accounts refreshToken.outlivesLogout"},
    {"proxy_restriction", Release::v0_4, RuleScope::from_its_level,
     "a ProxyRestriction of an upstream SAML provider limits the assertions of samlProvider",
     "if the log warns of one, have the provider lift it",
     "if an upstream SAML provider sends a ProxyRestriction, Kith still issues the assertions that it "
     "forbids"},
    {"disabled_users_leave_ldap_groups", Release::v0_4, RuleScope::from_its_level,
     "at the LDAP provider, a disabled user is in no group, so a service account that is limited to groups "
     "does not see them",
     "if an application deletes the accounts that it misses, give it a service account without groups",
     "a disabled user stays in their LDAP groups, so an application that admits without a bind, as by an SSH "
     "key, lets them in"},
    {"mcp_session_reserve", Release::v0_4, RuleScope::from_its_level,
     "one user may take all MCP sessions of a node, and not only half, and a tenth more is then for those "
     "who have few",
     "allow for that tenth in mcpProvider.transports.stream.session.capacity"},
    {"mcp_metadata_document", Release::v0_4, RuleScope::from_its_level,
     "for an MCP account Kith prefers not to register, so an authorization server that takes metadata "
     "documents has to fetch Kith's",
     "set preferMetadataDocument: false if it cannot reach Kith"},
    {"drain_ends_account_wait", Release::v0_4, RuleScope::from_its_level,
     "at the MCP gateway, a call that waits for its user's account gets the link again when its node drains",
     "have the client repeat the call"},
    {"mcp_tasks_bound_to_caller", Release::v0_4, RuleScope::from_its_level,
     "at an MCP server with one credential for all, a caller uses only the tasks that Kith knows to be "
     "theirs, and a task's id is no longer the server's own",
     "let the caller that began a task fetch it, by the id that it got",
     "if an MCP server with one credential for all has tasks, a caller who knows the id of another's task "
     "can fetch or cancel it"},
    {"mcp_key_makers", Release::v0_4, RuleScope::from_its_level,
     "a new MCP key has the field created_by, which names the person who made it",
     "remove the field from an export that release 0.3.0 is to import"},
    {"account_page_on_app_hosts", Release::v0_4, RuleScope::every_level,
     "the account page takes /.kith/account on the hosts that apps name too",
     "give the page a host of its own to leave that path to the apps"},

    // The LLM gateway.
    {"prices_before_stated_costs", Release::v0_3, RuleScope::from_its_level,
     "a cost that a model provider states counts only for a model without a price, unless the provider is "
     "OpenRouter, xAI or Perplexity",
     "put the provider's prices with the admin API"},
    {"stream_heartbeats", Release::v0_3, RuleScope::from_its_level,
     "a silent stream of the LLM gateway gets heartbeats, so a provider's refusal of a stream after 15 "
     "seconds comes as an event, with the status 200",
     "set llm.heartbeat: 0s if clients retry by the status"},
    {"azure_api_version", Release::v0_3, RuleScope::from_its_level,
     "for Azure's api_version, the default is 2025-04-01-preview, in place of 2024-10-21",
     "set api_version for these providers"},
    {"later_system_messages", Release::v0_3, RuleScope::from_its_level,
     "in a translation for an unknown chat model, a later system message becomes the user's text",
     "give a model that takes such messages the quirk system_in_conversation"},
    {"imported_key_values", Release::v0_3, RuleScope::from_its_level,
     "a value in a new auth key is imported as the key",
     "leave value out of POST /auth-keys, or send it empty"},
    {"keys_name_their_maker", Release::v0_3, RuleScope::from_its_level,
     "an auth key that a logged-in administrator makes has the field created_by, and a node of release 0.2.0 "
     "cannot change such a key",
     "upgrade all nodes first, or make keys with the master key"},
    {"recreated_budgets_count_anew", Release::v0_3, RuleScope::from_its_level,
     "a budget that is deleted and created again counts from nothing", "change a budget by PUT alone"},
    {"aurora_variables", Release::v0_3, RuleScope::from_its_level,
     "beside AURORA_MASTER_KEY, each of Aurora's other variables is obeyed",
     "unset it if it is meant for another program"},
    {"aurora_off_switches", Release::v0_3, RuleScope::every_level,
     "beside AURORA_MASTER_KEY, a variable of Aurora that turns a feature off is obeyed",
     "unset it if it is meant for another program"},
    {"inner_wildcards_in_keys", Release::v0_3, RuleScope::every_level,
     "a * within an entry of a key's lists matches any text",
     "check the allowed and denied models of these keys"},
    {"budgets_count_all_units", Release::v0_3, RuleScope::every_level,
     "budgets also count images, audio, hosted tools, service tiers and batches",
     "raise the amounts of budgets whose callers use these"},
    {"large_uploads", Release::v0_4, RuleScope::from_its_level,
     "a file or batch may have 256 MiB, and a large one waits unencrypted on the disk",
     "set llm.bodySizeLimit to 32M to keep uploads at that size, and in memory"},
    {"usage_copies", Release::v0_4, RuleScope::from_its_level,
     "two members copy each node's usage, which then takes three times the disk space. A stop waits up to 15 "
     "seconds for them",
     "set storage.usage_copies to 0 to leave each node's usage on its own disk alone"},
    {"empty_search_options", Release::v0_4, RuleScope::from_its_level,
     "an empty web_search_options in a translated request asks for a search",
     "add web_search_options to the drop_fields of providers that cannot search"},
    {"tuned_breaker_last_resort", Release::v0_4, RuleScope::from_its_level,
     "after quick errors, an open circuit breaker makes a model the last resort, and refuses no request, "
     "even if you have set its keys",
     "set resilience.circuit_breaker.fail_fast to true after the upgrade to get 503 instead"},
    {"websocket_status_426", Release::v0_4, RuleScope::from_its_level,
     "at the LLM gateway, an upgrade to a WebSocket gets 426, in place of 405",
     "let clients that test for 405 accept 426 too"},
    {"bare_gpt_by_responses", Release::v0_4, RuleScope::from_its_level,
     "on Bedrock, GPT-5 and later are called by the Responses API if their id has no geography",
     "allow bedrock-mantle to the node, or give the model the quirk chat_only"},
    {"sliced_reservations", Release::v0_4, RuleScope::from_its_level,
     "a call under a strict budget reserves all that it can cost, so near the end of a budget it can wait, "
     "get a lower max_tokens, or be ended",
     "set llm.limits.reservations to estimated to reserve a usual amount"},
    {"checked_advisors", Release::v0_4, RuleScope::from_its_level,
     "the model of an advisor, as with Claude Code's --advisor, has to be one that the caller may use",
     "allow that model by its own id",
     "a key that may use only some models can name any other model of Anthropic as its advisor"},
    {"workflows_of_fallbacks", Release::v0_4, RuleScope::from_its_level,
     "a call also has the guardrails of its fallbacks' workflows, and budget: false for one provider does "
     "not exempt a fallback to another",
     "give both providers the same workflow, or turn the feature fallback off",
     "where providers have different workflows, a fallback runs without the guardrails and budgets of its "
     "own"},
    {"limit_shares", Release::v0_4, RuleScope::from_its_level,
     "each region, or each node of a pair, holds a share of every strict limit, which the others cannot "
     "spend while it is absent",
     "set llm.limits.shares to false to leave all of a limit to the majority",
     "with two regions or a pair of nodes, the loss of one gives 503 to every key that has a strict limit"},
    {"body_key_removed", Release::v0_4, RuleScope::given_back,
     "a caller's api_key is taken out of the body, also for a model provider at an address of your own",
     "add api_key to the provider's drop_fields to take it out at any level. If this server reads that "
     "field, give its models a rule with takes: [api_key]",
     "a model provider at an address of your own gets the api_key in a caller's body, also as a fallback"},
    {"guarded_unknown_fields", Release::v0_4, RuleScope::given_back,
     "guardrails also read and rewrite fields that Kith does not know",
     "set llm.guardUnknownFields to true to have them read at any level, or to false if clients keep labels "
     "there"},
    {"default_breaker_last_resort", Release::v0_4, RuleScope::every_level,
     "with its defaults and after quick errors, an open circuit breaker makes a model the last resort, and "
     "refuses no request",
     "set resilience.circuit_breaker.fail_fast to true after the upgrade to get 503 instead"},
    {"gateway_key_stays_out_of_body", Release::v0_4, RuleScope::every_level,
     "an api_key in the body of a call to a model does not reach the provider if it is a credential for Kith "
     "itself",
     "give callers another key for a proxy behind Kith"},
    {"bedrock_guardrail_on_converse", Release::v0_4, RuleScope::every_level,
     "for a provider of the type bedrock, the guardrail in its headers also applies to the models of "
     "Converse",
     "use a second provider for models that are to run without it"},
    {"guarded_citations", Release::v0_4, RuleScope::every_level,
     "guardrails also read citations, the results of hosted tools and a request's documents",
     "check that these guardrails do not refuse such texts by mistake"},
    {"abandoned_calls_charged", Release::v0_4, RuleScope::every_level,
     "a call whose client leaves is charged what the provider bills",
     "raise the amounts of budgets whose callers often cancel"},
    {"stated_costs_without_price", Release::v0_4, RuleScope::every_level,
     "the cost that any provider states for a model without a price counts against budgets, as dollars",
     "if a provider states another unit, such as credits, put its models' prices with the admin API. A price "
     "of 0 keeps a model free"},
    {"refusal_after_timeouts", Release::v0_5, RuleScope::every_level,
     "a circuit breaker that timeouts or other slow failures have opened refuses a request with 503 at once",
     "set resilience.circuit_breaker.fail_fast to false to make the model the last resort instead"},

    // The node: its start, its state, its backups and its commands.
    {"signing_keys_outlive_psk", Release::v0_3, RuleScope::from_its_level,
     "a new pre-shared key gives no new signing keys", "run kith roots replace after the rotation"},
    {"founding_quorum", Release::v0_4, RuleScope::from_its_level,
     "a node with an empty disk waits for a member, or until a quorum has met",
     "set expectedNodes to the number of nodes, or to 1 to let such a node serve alone",
     "a node with an empty disk and silent seeds serves without the cluster's revocations and disabled "
     "users"},
    {"session_reserve", Release::v0_4, RuleScope::from_its_level,
     "a full session store takes a tenth more than its limits, for users who hold little",
     "allow for that memory, or lower capacity and maxMemoryMiB by a tenth"},
    {"restore_keeps_edits", Release::v0_4, RuleScope::from_its_level,
     "at the admin API, a restore keeps later edits, as kith restore does",
     "add overwrite=true to the request to take them back"},
    {"foreign_backups_refused", Release::v0_4, RuleScope::from_its_level,
     "a node of several clusters restores no backup of nodes that its region has never had. With common rows "
     "it leaves out the root secrets and grants of a region of which no node answers",
     "add --any-region to kith restore",
     "a restore may bring in another region's users, grants and root secrets"},
    {"backup_warning_at_once", Release::v0_4, RuleScope::from_its_level,
     "the warning backup_not_scheduled comes at once, without waiting for a backup by a job of your own",
     "set storage.backups.every, to 0s if you make the backups yourself"},
    {"audit_log_handover", Release::v0_4, RuleScope::from_its_level,
     "a stop waits up to 15 seconds for a member to have the node's audit log",
     "give a container 20 seconds more than its drain"},
    {"journal_damage_incident", Release::v0_4, RuleScope::from_its_level,
     "the warning journal_damaged stays until it is acknowledged, and not for a day",
     "run kith acknowledge journal_damaged"},
    {"export_cluster_id", Release::v0_4, RuleScope::from_its_level,
     "in an export, each line has the field cluster_id. An import leaves the versions out, also where the "
     "cluster has none",
     "remove the field before an earlier release imports the file, and use kith config apply for the "
     "versions"},
    {"connector_renames_refused", Release::v0_4, RuleScope::from_its_level,
     "a reload, a version or a start cannot rename a connector that has disabled users or second factors",
     "add the new connector first, and remove the former one afterwards",
     "renaming a connector lets its disabled users in, and skips its second factors"},
    {"restart_exit_status", Release::v0_4, RuleScope::from_its_level,
     "for kith restart, the exit status is 1 if the node comes back with wrong_configuration", "add --force"},
    {"validate_as_service", Release::v0_4, RuleScope::from_its_level,
     "for kith validate, a file that the running node's user could not start with is an error",
     "let that user read the files that the configuration names"},
    {"deleted_state_is_damage", Release::v0_4, RuleScope::from_its_level,
     "a deleted state folder or journal counts as damage if it held revocations or disabled users",
     "to empty it on purpose, also delete the files PATH.has-*",
     "a node whose state folder was deleted admits revoked tokens and disabled users again, unless a member "
     "has them"},
    {"refused_writes_are_damage", Release::v0_4, RuleScope::from_its_level,
     "a member's revocation, deactivation or change of a user that a full disk has refused counts as damage",
     "make room before the node stops, or start it beside a member",
     "a node that stops with a full disk and starts alone may lack its members' revocations"},
    {"root_start_refused", Release::v0_4, RuleScope::from_its_level,
     "root cannot start a node in another user's state",
     "start the node as that user, or give the files to root"},

    // The configuration as a whole, its versions, regions, going back, and the chart.
    {"host_port_node_name", Release::v0_3, RuleScope::from_its_level,
     "a node without a name is called HOST-PORT on an unusual port, and the admin API gives the node's name "
     "as its node_id, in place of local",
     "set node.name, or set cluster.node_id to a name that you choose"},
    {"chart_refuses_unknown_values", Release::v0_3, RuleScope::from_its_level,
     "the Helm chart refuses values that it does not know. It reads the level from KITH_COMPATIBILITY in env",
     "remove the value"},
    {"clusters_without_flag", Release::v0_4, RuleScope::from_its_level,
     "the clusters run without the feature experimental.clusters",
     "set that feature to false to keep them off",
     "this node joins none of its clusters, so no revocation or disable reaches another node"},
    {"new_versions_outrank_old_disks", Release::v0_4, RuleScope::from_its_level,
     "without expectedNodes, a disk from before a total loss no longer overrules what you have applied "
     "since, if two or more nodes checked it while no seed was silent",
     "set expectedNodes to 1 to let the older disk win",
     "after a total loss, a disk that comes back overrules the configuration that you have applied since"},
    {"stale_files_refused", Release::v0_4, RuleScope::from_its_level,
     "kith config apply refuses a file from kith config get whose version is no longer current. A new node "
     "whose seeds are silent takes no change",
     "get the current version before each edit, or add --base N, and set expectedNodes"},
    {"regional_users", Release::v0_4, RuleScope::from_its_level,
     "user records stay in their region, and `kith users` lists only those. Each region needs its own "
     "backups",
     "to share them with all regions, name the events cluster in users.cluster.name",
     "every region stores the names, addresses and groups of all users"},
    {"revocations_across_tiers", Release::v0_4, RuleScope::from_its_level,
     "revocations and disables reach all tiers of the routing cluster",
     "to keep them in their tier, name the cluster of the sessions in events.cluster.name",
     "a disabled user stays logged in at the other tiers, and can log in there"},
    {"logouts_across_regions", Release::v0_4, RuleScope::from_its_level,
     "front-channel logouts and demands for a new authentication reach all regions of the rows' cluster",
     "restart all nodes together. They then have the `sid`s of later logins only",
     "a provider's front-channel logout leaves the user's sessions in other regions"},
    {"users_through_redis", Release::v0_4, RuleScope::from_its_level,
     "without a cluster, the nodes share their users through Redis",
     "allow HGET, HSET, HDEL, HINCRBY and TIME in Redis's ACL, or set users.redis.enabled to false",
     "a user whom you or SCIM disable at one node stays in at the other nodes that share Redis"},
    {"shared_certificates", Release::v0_4, RuleScope::from_its_level,
     "all regions share their ACME certificates",
     "to keep them apart, set events.share.certificates to false"},
    {"shared_mcp_accounts", Release::v0_4, RuleScope::from_its_level,
     "users' accounts at MCP servers move to the events cluster",
     "to keep them apart, set events.share.mcpAccounts to false"},
    {"forwarded_personal_keys", Release::v0_4, RuleScope::from_its_level,
     "a call with another region's personal key is forwarded there",
     "to refuse it, set events.share.personalKeys to false"},
    {"first_node_is_primary", Release::v0_4, RuleScope::from_its_level,
     "with active_passive, the node with the first node_id is the primary, and serves whenever it can",
     "name the primary in cluster.failover_priority, or set cluster.failback to false",
     "any node may become the active one, and the primary does not take over again when it returns"},
    {"going_back_needs_force", Release::v0_4, RuleScope::from_its_level,
     "a restart into an earlier release is refused, if that release is older than 0.4.0",
     "add --force to kith restart"},
    {"chart_secret_hook", Release::v0_4, RuleScope::from_its_level,
     "a hook makes the Helm chart's generated Secret. So --no-hooks omits the Secret, and a key that leaves "
     "secrets.extra stays in it",
     "set secrets.hook to false"},
    {"chart_config_in_pod", Release::v0_4, RuleScope::from_its_level,
     "the Helm chart puts the configuration into each pod, sets expectedNodes and schedules backups",
     "set configInPod to false, cluster.expectedNodes to 1 and config.storage.backups.every to 0s"},
    {"masked_url_queries", Release::v0_5, RuleScope::extended,
     "kith config show masks a URL's query, unless the node's file holds it",
     "read it from its variable, or from kith config get"},
};

}  // namespace kith::config
