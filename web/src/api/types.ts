// Written by `./dev types` from the program's OpenAPI document. Do not edit it.

export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export interface components {
  schemas: {
    JsonResponses: {
      "GET /access": components["schemas"]["AccessPage"];
      "GET /access-requests": components["schemas"]["AccessRequests"];
      "GET /access-requests/{id}": components["schemas"]["AccessRequest"];
      "POST /access-requests/{id}/approve": components["schemas"]["AccessRequest"];
      "POST /access-requests/{id}/refuse": components["schemas"]["AccessRequest"];
      "GET /access/changes": components["schemas"]["AccessChanges"];
      "POST /access/preview": components["schemas"]["OwnUserPreview"];
      "GET /access/resources": components["schemas"]["AccessResources"];
      "GET /access/teams": components["schemas"]["TeamSizes"];
      "GET /aliases": components["schemas"]["Alias"][];
      "GET /aliases/{id}": components["schemas"]["Alias"];
      "PUT /aliases/{id}": components["schemas"]["Alias"];
      "DELETE /aliases/{id}": components["schemas"]["Deleted"];
      "POST /apply": components["schemas"]["AppliedRows"];
      "GET /apps": components["schemas"]["Apps"];
      "GET /audit/conversation": components["schemas"]["Conversation"];
      "GET /audit/log": components["schemas"]["AuditPage"];
      "GET /audit/log/{id}": components["schemas"]["LoggedRequest"];
      "GET /auth-keys": components["schemas"]["AuthKey"][];
      "POST /auth-keys": components["schemas"]["AuthKey"];
      "GET /auth-keys/expiring": components["schemas"]["AuthKey"][];
      "GET /auth-keys/{id}": components["schemas"]["AuthKey"];
      "PUT /auth-keys/{id}": components["schemas"]["AuthKey"];
      "DELETE /auth-keys/{id}": components["schemas"]["Deleted"];
      "POST /auth-keys/{id}/deactivate": components["schemas"]["AuthKey"];
      "POST /auth-keys/{id}/rotate": components["schemas"]["AuthKey"];
      "GET /auth-keys/{id}/stats": components["schemas"]["AuthKeyStats"];
      "GET /auth/me": components["schemas"]["Caller"];
      "GET /auth/methods": components["schemas"]["LoginMethods"];
      "GET /backups": components["schemas"]["Backup"][];
      "POST /backups": components["schemas"]["Backup"];
      "PUT /backups/{id}": components["schemas"]["Backup"];
      "DELETE /backups/{id}": components["schemas"]["DeletedBackup"];
      "POST /backups/{id}/restore": components["schemas"]["Restored"];
      "GET /budgets": components["schemas"]["Budget"][];
      "GET /budgets/forecast": components["schemas"]["BudgetStatus"][];
      "GET /budgets/forecast/{id}": components["schemas"]["BudgetStatus"][];
      "GET /budgets/keys": components["schemas"]["KeyBudget"][];
      "POST /budgets/raise": components["schemas"]["BudgetRaiseChange"];
      "POST /budgets/release": components["schemas"]["BudgetReleased"];
      "POST /budgets/reset": components["schemas"]["ResetCount"];
      "POST /budgets/reset-one": components["schemas"]["ResetCount"];
      "GET /budgets/settings": components["schemas"]["CurrentBudgetSettings"];
      "PUT /budgets/settings": components["schemas"]["CurrentBudgetSettings"];
      "GET /budgets/status": components["schemas"]["BudgetStatus"][];
      "POST /budgets/undo-raise": components["schemas"]["BudgetRaiseChange"];
      "GET /budgets/{id}": components["schemas"]["Budget"];
      "PUT /budgets/{id}": components["schemas"]["Budget"];
      "DELETE /budgets/{id}": components["schemas"]["Deleted"];
      "POST /cache/debug": components["schemas"]["CacheExplanation"];
      "GET /cache/overview": components["schemas"]["CacheOverview"];
      "GET /caches": components["schemas"]["Caches"];
      "GET /caches/{id}": components["schemas"]["CacheValue"];
      "DELETE /caches/{id}": components["schemas"]["RemovedCacheValues"];
      "GET /certificates": components["schemas"]["Certificates"];
      "POST /certificates/{id}/renew": components["schemas"]["Certificate"];
      "GET /clients": components["schemas"]["Clients"];
      "GET /cluster/nodes": components["schemas"]["Node"][];
      "GET /cluster/status": components["schemas"]["ClusterStatus"];
      "GET /combos": components["schemas"]["Combo"][];
      "POST /combos": components["schemas"]["Combo"];
      "GET /combos/{id}": components["schemas"]["Combo"];
      "PUT /combos/{id}": components["schemas"]["Combo"];
      "DELETE /combos/{id}": components["schemas"]["Deleted"];
      "POST /combos/{id}/validate": components["schemas"]["Combo"];
      "GET /configuration": components["schemas"]["ConfigurationHistory"];
      "POST /configuration/apply": components["schemas"]["AppliedConfiguration"];
      "GET /configuration/apps": components["schemas"]["Applications"];
      "POST /configuration/apps": components["schemas"]["AddedApplication"];
      "GET /configuration/apps/{id}": components["schemas"]["ApplicationDetails"];
      "PUT /configuration/apps/{id}": components["schemas"]["ChangedApplication"];
      "DELETE /configuration/apps/{id}": components["schemas"]["ChangedApplication"];
      "GET /configuration/difference": components["schemas"]["ConfigurationComparison"];
      "POST /configuration/patch": components["schemas"]["PatchedConfiguration"];
      "GET /configuration/recipes": components["schemas"]["Recipes"];
      "POST /configuration/rollback": components["schemas"]["ConfigurationOutcome"];
      "GET /configuration/tools": components["schemas"]["ToolServers"];
      "POST /configuration/tools": components["schemas"]["ChangedApplication"];
      "GET /configuration/tools/{id}": components["schemas"]["ToolServerDetails"];
      "PUT /configuration/tools/{id}": components["schemas"]["ChangedApplication"];
      "DELETE /configuration/tools/{id}": components["schemas"]["ChangedApplication"];
      "GET /configuration/versions/{id}": components["schemas"]["ConfigurationContent"];
      "GET /connectors": components["schemas"]["Connectors"];
      "POST /connectors/{id}/test": components["schemas"]["ConnectorTests"];
      "GET /console/recent": components["schemas"]["RequestPage"];
      "GET /dashboard/config": components["schemas"]["GatewaySwitches"];
      "GET /dashboard/features": components["schemas"]["GatewayFeatures"];
      "DELETE /departed/{id}": components["schemas"]["ForgottenNode"];
      "GET /explain": components["schemas"]["Explanation"];
      "GET /failovers": components["schemas"]["Failover"][];
      "GET /failovers/{id}": components["schemas"]["Failover"];
      "PUT /failovers/{id}": components["schemas"]["Failover"];
      "DELETE /failovers/{id}": components["schemas"]["Deleted"];
      "GET /grants": components["schemas"]["Grants"];
      "DELETE /grants": components["schemas"]["RevokedGrants"];
      "DELETE /grants/{id}": components["schemas"]["RevokedGrants"];
      "GET /guardrails": components["schemas"]["Guardrail"][];
      "GET /guardrails/types": components["schemas"]["GuardrailType"][];
      "GET /guardrails/{id}": components["schemas"]["Guardrail"];
      "PUT /guardrails/{id}": components["schemas"]["Guardrail"];
      "DELETE /guardrails/{id}": components["schemas"]["Deleted"];
      "GET /health": components["schemas"]["NodeHealth"];
      "GET /history": components["schemas"]["HistoryPage"];
      "GET /history/latest": components["schemas"]["HistoryLatest"];
      "GET /history/{id}": components["schemas"]["HistoryEntry"];
      "POST /import": components["schemas"]["Imported"];
      "GET /incidents": components["schemas"]["Incidents"];
      "POST /incidents/acknowledge": components["schemas"]["AcknowledgedIncidents"];
      "POST /leave": components["schemas"]["Leaving"];
      "GET /limits/voters": components["schemas"]["Voters"];
      "POST /limits/voters/drop-unreachable": components["schemas"]["DroppedVoters"];
      "GET /logins": components["schemas"]["Logins"];
      "GET /mail": components["schemas"]["MailSettings"];
      "POST /mail/test": components["schemas"]["TestedMail"];
      "GET /mcp": components["schemas"]["McpGateway"];
      "GET /mcp-approvals": components["schemas"]["McpApproval"][];
      "GET /mcp-approvals/{id}": components["schemas"]["McpApproval"];
      "POST /mcp-approvals/{id}/approve": components["schemas"]["McpApproval"];
      "POST /mcp-approvals/{id}/refuse": components["schemas"]["McpApproval"];
      "GET /mcp-keys": components["schemas"]["McpKey"][];
      "POST /mcp-keys": components["schemas"]["McpKey"];
      "GET /mcp-keys/{id}": components["schemas"]["McpKey"];
      "PUT /mcp-keys/{id}": components["schemas"]["McpKey"];
      "DELETE /mcp-keys/{id}": components["schemas"]["Deleted"];
      "POST /mcp-keys/{id}/deactivate": components["schemas"]["McpKey"];
      "GET /mcp-servers": components["schemas"]["McpServers"];
      "GET /mcp-servers/{id}": components["schemas"]["McpServerTools"];
      "POST /mcp-servers/{id}/call": components["schemas"]["McpToolResult"];
      "GET /mcp-tools": components["schemas"]["McpTool"][];
      "POST /mcp-tools": components["schemas"]["McpTool"];
      "POST /mcp-tools/approve": components["schemas"]["McpToolsApproved"];
      "GET /mcp-tools/{id}": components["schemas"]["McpTool"];
      "PUT /mcp-tools/{id}": components["schemas"]["McpTool"];
      "DELETE /mcp-tools/{id}": components["schemas"]["Deleted"];
      "POST /mcp-tools/{id}/deactivate": components["schemas"]["McpTool"];
      "GET /members": components["schemas"]["Members"];
      "GET /memberships": components["schemas"]["Memberships"];
      "POST /memberships": components["schemas"]["ChangedMembership"];
      "DELETE /memberships/{id}": components["schemas"]["ChangedMembership"];
      "GET /metrics": components["schemas"]["Metrics"];
      "GET /model-overrides": components["schemas"]["ModelOverride"][];
      "GET /model-overrides/{id}": components["schemas"]["ModelOverride"];
      "PUT /model-overrides/{id}": components["schemas"]["ModelOverride"];
      "DELETE /model-overrides/{id}": components["schemas"]["Deleted"];
      "GET /model-pricing": components["schemas"]["Price"][];
      "GET /model-pricing/backups": components["schemas"]["Backup"][];
      "POST /model-pricing/backups/{id}/restore": components["schemas"]["Restored"];
      "POST /model-pricing/import": components["schemas"]["PriceImport"];
      "GET /model-pricing/{id}": components["schemas"]["Price"];
      "PUT /model-pricing/{id}": components["schemas"]["Price"];
      "DELETE /model-pricing/{id}": components["schemas"]["Deleted"];
      "GET /models": components["schemas"]["Model"][];
      "GET /models/catalog": components["schemas"]["ModelCatalog"];
      "GET /models/categories": components["schemas"]["ModelCategory"][];
      "GET /models/{id}": components["schemas"]["Model"];
      "PUT /models/{id}": components["schemas"]["Model"];
      "DELETE /models/{id}": components["schemas"]["Deleted"];
      "POST /nodes/refresh-models": components["schemas"]["ModelRefreshes"];
      "GET /nodes/status": components["schemas"]["MemberStatuses"];
      "POST /nodes/{id}/leave": components["schemas"]["Leaving"];
      "POST /nodes/{id}/reload": components["schemas"]["Reloaded"];
      "POST /nodes/{id}/restart": components["schemas"]["Restarting"];
      "GET /open-groups": components["schemas"]["OpenGroups"];
      "GET /open-groups/{id}": components["schemas"]["OpenGroup"];
      "PUT /open-groups/{id}": components["schemas"]["OpenGroup"];
      "DELETE /open-groups/{id}": components["schemas"]["ClosedGroup"];
      "GET /openapi.json": components["schemas"]["OpenApiDocument"];
      "GET /own-users": components["schemas"]["OwnUsers"];
      "POST /own-users": components["schemas"]["ChangedOwnUser"];
      "PUT /own-users/{id}": components["schemas"]["ChangedOwnUser"];
      "POST /own-users/{id}/preview": components["schemas"]["OwnUserPreview"];
      "POST /own-users/{id}/reset": components["schemas"]["ChangedOwnUser"];
      "GET /personal-budgets": components["schemas"]["PersonalAmount"][];
      "PUT /personal-budgets/{id}": components["schemas"]["PersonalAmount"];
      "DELETE /personal-budgets/{id}": components["schemas"]["PersonalChange"];
      "GET /personal-budgets/{id}": components["schemas"]["PersonalSpending"][];
      "POST /personal-budgets/{id}/reset": components["schemas"]["PersonalChange"];
      "GET /personal-keys": components["schemas"]["PersonalKey"][];
      "DELETE /personal-keys/{id}": components["schemas"]["PersonalChange"];
      "GET /personal-spending": components["schemas"]["PersonalShare"][];
      "GET /personal-spending/{id}": components["schemas"]["PersonalUsage"];
      "POST /playground/chat": components["schemas"]["ChatCompletion"];
      "GET /pools": components["schemas"]["Pool"][];
      "GET /pools/{id}": components["schemas"]["Pool"];
      "PUT /pools/{id}": components["schemas"]["Pool"];
      "DELETE /pools/{id}": components["schemas"]["Deleted"];
      "GET /prices": components["schemas"]["PriceLists"];
      "POST /prices/update": components["schemas"]["PriceUpdate"];
      "DELETE /prices/{id}": components["schemas"]["PriceUpdate"];
      "GET /providers": components["schemas"]["Provider"][];
      "POST /providers": components["schemas"]["Provider"];
      "GET /providers/overrides": components["schemas"]["Provider"][];
      "POST /providers/reseal": components["schemas"]["Imported"];
      "GET /providers/status": components["schemas"]["ProviderStatuses"];
      "GET /providers/{id}": components["schemas"]["Provider"];
      "PUT /providers/{id}": components["schemas"]["Provider"];
      "DELETE /providers/{id}": components["schemas"]["Deleted"];
      "POST /providers/{id}/reset": components["schemas"]["ProviderStatus"];
      "POST /providers/{id}/test": components["schemas"]["ProviderTests"];
      "POST /reload": components["schemas"]["Reloaded"];
      "POST /restart": components["schemas"]["Restarting"];
      "GET /roots": components["schemas"]["Roots"];
      "POST /roots/replace": components["schemas"]["ReplacedRoots"];
      "POST /runtime/refresh": components["schemas"]["ModelRefresh"];
      "GET /scim": components["schemas"]["ScimOverview"];
      "GET /secrets": components["schemas"]["Secrets"];
      "POST /secrets/reseal": components["schemas"]["Imported"];
      "PUT /secrets/{id}": components["schemas"]["SavedSecret"];
      "DELETE /secrets/{id}": components["schemas"]["Deleted"];
      "GET /sessions": components["schemas"]["Sessions"];
      "DELETE /sessions": components["schemas"]["EndedSessions"];
      "GET /sessions/{id}": components["schemas"]["SessionDetails"];
      "DELETE /sessions/{id}": components["schemas"]["EndedSessions"];
      "GET /status": components["schemas"]["NodeStatus"];
      "GET /storage": components["schemas"]["Storage"];
      "POST /storage/accept-loss": components["schemas"]["AcceptedLoss"];
      "GET /teams": components["schemas"]["Team"][];
      "GET /teams/{id}": components["schemas"]["Team"];
      "PUT /teams/{id}": components["schemas"]["Team"];
      "DELETE /teams/{id}": components["schemas"]["Deleted"];
      "POST /teams/{id}/preview": components["schemas"]["TeamPreview"];
      "GET /tokens": components["schemas"]["Token"][];
      "POST /tokens": components["schemas"]["Token"];
      "GET /tokens/{id}": components["schemas"]["Token"];
      "POST /tokens/{id}/deactivate": components["schemas"]["Token"];
      "GET /usage/auth-keys": components["schemas"]["AuthKeyUsage"][];
      "GET /usage/daily": components["schemas"]["IntervalUsage"][];
      "GET /usage/end-users": components["schemas"]["EndUserUsage"][];
      "GET /usage/log": components["schemas"]["UsagePage"];
      "GET /usage/models": components["schemas"]["ModelUsage"][];
      "GET /usage/month": components["schemas"]["MonthUsage"];
      "GET /usage/providers": components["schemas"]["ProviderUsage"][];
      "POST /usage/recalculate-pricing": components["schemas"]["Recalculated"];
      "GET /usage/summary": components["schemas"]["UsageSummary"];
      "GET /usage/tags": components["schemas"]["TagUsage"][];
      "GET /usage/teams": components["schemas"]["TeamUsage"][];
      "GET /usage/user-paths": components["schemas"]["UserPathUsage"][];
      "GET /user-groups": components["schemas"]["UserGroups"];
      "POST /user-imports": components["schemas"]["ImportedUsers"];
      "GET /users": components["schemas"]["Users"];
      "GET /users/{id}": components["schemas"]["UserDetails"];
      "DELETE /users/{id}": components["schemas"]["ErasedUser"];
      "POST /users/{id}/disable": components["schemas"]["DisabledUser"];
      "POST /users/{id}/enable": components["schemas"]["EnabledUser"];
      "POST /users/{id}/enrollment-link": components["schemas"]["FactorChange"];
      "GET /users/{id}/export": components["schemas"]["UserExport"];
      "POST /users/{id}/readmit": components["schemas"]["ReadmittedUser"];
      "POST /users/{id}/reset-factors": components["schemas"]["FactorChange"];
      "POST /users/{id}/revoke-app-password": components["schemas"]["FactorChange"];
      "GET /workflows": components["schemas"]["Workflow"][];
      "POST /workflows": components["schemas"]["Workflow"];
      "GET /workflows/guardrails": string[];
      "GET /workflows/{id}": components["schemas"]["Workflow"];
      "POST /workflows/{id}/deactivate": components["schemas"]["Workflow"];
    };
    LineResponses: {
      "GET /access/export": components["schemas"]["AccessRow"];
      "GET /events": components["schemas"]["ClusterEvent"];
      "GET /export": components["schemas"]["ExportedRow"];
      "GET /model-pricing/export": components["schemas"]["ExportedRow"];
    };
    AbsentNode: {
      name: string;
      id: string;
      membership: string;
      why: string;
      since: string;
      dial?: components["schemas"]["FailedDial"];
      on_roster: boolean;
      blocks: string[];
    };
    AcceptedLoss: {
      opened: {
        [key: string]: string[];
      };
      missing_nodes: string[];
    };
    AccessAlert: {
      code: "locks_out_author" | "opens_to_anonymous" | "last_administrator" | "strands_passkeys";
      text: string;
    };
    AccessChange: {
      kind: components["schemas"]["AccessKind"];
      name: string;
      part: string;
      change: "gains" | "loses" | "unknown" | "moves";
      who: "anonymous" | "user" | "unseen" | "app";
      app?: string;
      count: number;
      users: components["schemas"]["AffectedUser"][];
      note: string;
      text: string;
    };
    AccessChanges: {
      people: number;
      alerts: components["schemas"]["AccessAlert"][];
      changes: components["schemas"]["AccessChange"][];
      more: number;
      uncompared?: number;
      moves?: components["schemas"]["AccessChange"][];
    };
    AccessKind: "app" | "client" | "model" | "tool" | "role";
    AccessPage: {
      next: string | null;
      rows: components["schemas"]["AccessRow"][];
    };
    AccessRequest: {
      id: string;
      kind: "app" | "model" | "tool" | "spending";
      name: string;
      group?: string;
      team?: string;
      amount?: number;
      person: string;
      person_id: string;
      guest?: boolean;
      connector: string;
      user_id: string;
      reason: string;
      duration: string;
      state: "waiting" | "approved" | "refused" | "withdrawn" | "expired";
      requested_at: string;
      expires_at: string;
      link: string;
      decided_by: string;
      decided_at?: string;
      until?: string;
      note?: string;
      gains?: components["schemas"]["GroupGain"][];
      longest?: string;
      present_amount?: number;
      ceiling?: number;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    AccessRequests: {
      requests: components["schemas"]["AccessRequest"][];
    };
    AccessResource: {
      kind: components["schemas"]["AccessKind"];
      name: string;
      parts: string[];
    };
    AccessResources: {
      resources: components["schemas"]["AccessResource"][];
    };
    AccessRow: {
      who: "anonymous" | "user" | "unseen";
      connector: string;
      subject: string;
      user: string;
      email: string;
      kind: "app" | "client" | "model" | "tool" | "role" | "";
      name: string;
      part: string;
      access: "allow" | "unknown";
      note: string;
      until?: string;
      last_used?: string;
      unused_since?: string;
    };
    AcknowledgedIncidents: {
      acknowledged: number;
    };
    AddedApplication: {
      applied: boolean;
      reason?: string;
      name: string;
      lines: string;
      warnings: string[];
      client?: components["schemas"]["ClientSettings"];
      saml?: {
        [key: string]: string;
      };
      ldap?: {
        [key: string]: string;
      };
      needs_restart?: boolean;
      access?: components["schemas"]["AccessChanges"];
      effect?: string;
      version?: number;
      differences?: components["schemas"]["ConfigurationDifference"][];
      checked_by?: string[];
      ignored?: string[];
      failures?: {
        [key: string]: string;
      };
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    AffectedUser: {
      connector: string;
      subject: string;
      user: string;
    };
    Alias: {
      readonly name: string;
      target_model: string;
      target_provider: string;
      other_models?: string[];
      fallbacks?: string[];
      strategy?: "round_robin" | "least_loaded" | "weighted" | "random" | "adaptive";
      weights?: {
        [key: string]: number;
      };
      effort?: "none" | "minimal" | "low" | "medium" | "high" | "xhigh" | "max";
      thinking_tokens?: number;
      temperature?: number;
      top_p?: number;
      extra_body?: string;
      force?: boolean;
      max_tokens?: number;
      guardrails?: string[];
      tags?: string[];
      description: string;
      enabled: boolean;
      readonly resolved_model: string;
      readonly provider_type: string | null;
      readonly warnings?: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    Application: {
      name: string;
      type: "proxy" | "forwardAuth" | "oidc" | "saml" | "ldap";
      editable: boolean;
      host?: string;
      upstream?: string;
      home_url?: string;
      redirect_urls?: string[];
      public?: boolean;
      second_factor?: boolean;
      entity_id?: string;
      metadata_url?: string;
      consumer_urls?: string[];
      needs_restart?: boolean;
      secrets?: number;
      hashed_secrets?: number;
      allow?: components["schemas"]["ApplicationAllow"];
      connectors?: string[];
      public_paths?: string[];
      has_rules?: boolean;
    };
    ApplicationAllow: {
      everyone?: boolean;
      groups?: string[];
      users?: string[];
      domains?: string[];
    };
    ApplicationDetails: {
      app: components["schemas"]["Application"];
      base: number;
      client?: components["schemas"]["ClientSettings"];
      saml?: {
        [key: string]: string;
      };
      ldap?: {
        [key: string]: string;
      };
    };
    Applications: {
      apps: components["schemas"]["Application"][];
      base: number;
    };
    AppliedConfiguration: components["schemas"]["ConfigurationOutcome"] & {
      ignored: string[];
    };
    AppliedField: {
      before?: unknown;
      after?: unknown;
    };
    AppliedRows: {
      applied: boolean;
      plan: string;
      unchanged: number;
      changes: components["schemas"]["RowChange"][];
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ApprovedMcpTool: {
      id: string;
      app: string;
      name: string;
    };
    Apps: {
      node_id: string;
      apps: {
        name: string;
        type: string;
        route_patterns: string[];
        upstreams: {
          url: string;
          healthy: boolean;
        }[];
      }[];
    };
    AuditEntry: {
      kind: "change";
      id: string;
      timestamp: string;
      node_id: string;
      client_ip: string;
      actor: string;
      target: string;
      action: string;
      changes?: {
        [key: string]: components["schemas"]["AuditedField"];
      };
      actor_user?: components["schemas"]["AuditedUser"];
      target_user?: components["schemas"]["AuditedUser"];
      target_name?: string;
    };
    AuditPage: {
      entries: (components["schemas"]["AuditEntry"] | components["schemas"]["LoggedRequest"])[];
      next: string | null;
      limit: number;
      offset: number;
      total?: number;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    AuditedField: {
      from?: unknown;
      to?: unknown;
    };
    AuditedUser: {
      id: string;
      username?: string;
      name?: string;
      erased?: boolean;
    };
    AuthKey: {
      name: string;
      description: string;
      user_path: string | null;
      tenant_id: string;
      allowed_providers?: components["schemas"]["Names"];
      allowed_models?: components["schemas"]["Names"];
      denied_models?: components["schemas"]["Names"];
      allowed_tools?: string[];
      tool_groups?: string[];
      tool_scopes?: string[];
      provider_pool_id: string | null;
      rate_limits?: {
        requests_per_minute?: number;
        requests_per_day?: number;
        tokens_per_minute?: number;
        tokens_per_day?: number;
        parallel_requests?: number;
      };
      model_limits?: components["schemas"]["ModelLimits"];
      budget?: number;
      budget_period?: "monthly" | "weekly" | "daily" | "hourly";
      readonly warnings?: string[];
      enabled: boolean;
      expires_at: string | null;
      tags?: string[];
      value?: string;
      value_sha256?: string;
      readonly rotated_to?: string;
      readonly created_by?: string;
      readonly first_key_id?: string;
      readonly redacted_value?: string;
      readonly active: boolean;
      readonly deactivated_at: string | null;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    AuthKeyStats: {
      key: components["schemas"]["AuthKey"];
      window: components["schemas"]["KeyWindow"];
      requests: components["schemas"]["KeyRequests"];
      latency: components["schemas"]["KeyLatency"];
      cache: components["schemas"]["KeyCache"];
      usage: components["schemas"]["KeyUsage"];
      top_models: components["schemas"]["LabelCount"][];
      top_providers: components["schemas"]["LabelCount"][];
      top_errors: components["schemas"]["LabelCount"][];
      daily: components["schemas"]["KeyDay"][];
      rate_limit_status: {
        [key: string]: components["schemas"]["RateLimitStatus"];
      };
      last_used_at: string | null;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    AuthKeyUsage: components["schemas"]["UsageSums"] & {
      auth_key_id: string;
      name: string | null;
      personal_key?: string | null;
      person?: string | null;
    };
    Backup: {
      name: string;
      path?: string;
      bytes: number;
      node_id: string;
      created_at?: string;
      cluster_id?: string;
      generation?: string;
      sealed?: boolean;
      needs?: string;
      holds?: components["schemas"]["BackupCounts"];
      missing_nodes?: components["schemas"]["MissingNodes"];
      made_by?: string;
      other_regions?: string[];
      error?: string;
    };
    BackupCounts: {
      [key: string]: number;
    };
    BehaviorChange: {
      rule?: string;
      release: string;
      level: string | null;
      path: string;
      message: string;
      remedy: string;
    };
    Budget: {
      readonly user_path: string;
      readonly name?: string;
      readonly period: string;
      readonly period_seconds: number;
      readonly source: string;
      amount: number;
      thresholds?: number[];
      models?: string[];
      providers?: string[];
      fallback_model?: string;
      per_key?: boolean;
      per_end_user?: boolean;
      max_end_users?: number;
      end_user_amounts?: {
        [key: string]: number;
      };
      tenant_id: string;
      readonly last_reset_at?: string;
      readonly warnings?: string[];
      description?: string;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    BudgetPeriod: {
      period_start: string;
      period_end: string;
      end_users?: number;
      end_user?: string;
      end_user_amount?: number;
      raise?: components["schemas"]["BudgetRaise"];
      spent: number;
      presumed: number;
      reserved: number;
      remaining: number;
      usage_ratio: number;
      projected_spend: number;
      exhausted_at: string | null;
    };
    BudgetRaise: {
      amount: number;
      usual_amount: number;
      expires_at: string;
    };
    BudgetRaiseChange: {
      budget_id: string;
      raise?: components["schemas"]["BudgetRaise"];
      confirmed: boolean;
      waiting_for: components["schemas"]["WaitingFor"];
    };
    BudgetReleased: {
      released: number;
    };
    BudgetSettings: {
      time_zone?: string;
      daily_reset_hour?: number;
      daily_reset_minute?: number;
      weekly_reset_weekday?: number;
      weekly_reset_hour?: number;
      weekly_reset_minute?: number;
      monthly_reset_day?: number;
      monthly_reset_hour?: number;
      monthly_reset_minute?: number;
      readonly warnings?: string[];
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    BudgetStatus: components["schemas"]["Budget"] & components["schemas"]["BudgetPeriod"];
    Cache: {
      name: string;
      type: "cluster" | "redis";
      places: components["schemas"]["CachePlace"][];
      sessions?: components["schemas"]["SessionStoreFailures"] | null;
    };
    CacheDay: {
      date: string;
      hits: number;
      exact_hits: number;
      input_tokens: number;
      output_tokens: number;
      total_tokens: number;
      saved_cost: number | null;
    };
    CacheExplanation: {
      path: string;
      cache_type: "exact";
      streaming: boolean;
      cacheable: boolean;
      hit: boolean;
      miss_reason?: string;
      exact_cache_key?: string;
      exact_ttl_seconds?: number;
    };
    CacheOverview: {
      summary: components["schemas"]["CacheSummary"];
      daily: components["schemas"]["CacheDay"][];
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    CachePlace: {
      where: string;
      error: string;
      keys?: number;
      memory_bytes?: number;
      max_memory_bytes?: number;
      evicted?: number;
    };
    CacheSummary: {
      total_hits: number;
      exact_hits: number;
      total_input_tokens: number;
      total_output_tokens: number;
      total_tokens: number;
      total_saved_cost: number | null;
    };
    CacheValue: {
      base64: string;
      expires: string | null;
    };
    Caches: {
      caches: components["schemas"]["Cache"][];
    };
    Caller: {
      name: string;
      role: "admin" | "operator" | "viewer";
      method: "master_key" | "session" | "token" | "socket";
      team: string | null;
      teams: {
        user_path: string;
        role: "operator" | "viewer";
      }[];
      expires_at: string | null;
    };
    Certificate: {
      id: string;
      directory: string;
      profile: string | null;
      domains: string[];
      missing_domains: string[];
      state: "valid" | "ordering" | "failing";
      served: {
        serial: string;
        fingerprint: string;
        names: string[];
        not_before: string;
        not_after: string;
        renew_at: string;
        window_start: string | null;
        window_end: string | null;
        explanation_url: string | null;
      } | null;
      failures: number;
      error: string | null;
      next_try: string | null;
      warning: string | null;
    };
    Certificates: {
      certificates: components["schemas"]["Certificate"][];
    };
    ChangedApplication: {
      applied: boolean;
      reason?: string;
      name: string;
      lines: string;
      warnings: string[];
      client_secret?: string;
      access?: components["schemas"]["AccessChanges"];
      effect?: string;
      version?: number;
      differences?: components["schemas"]["ConfigurationDifference"][];
      checked_by?: string[];
      ignored?: string[];
      failures?: {
        [key: string]: string;
      };
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ChangedMembership: components["schemas"]["Membership"] & {
      own_sessions: components["schemas"]["OwnSessions"];
      warnings: string[];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ChangedOwnUser: components["schemas"]["OwnUserDetails"] & {
      link?: string;
      mailed?: boolean;
      warnings?: string[];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ChatCompletion: {
      id?: string;
      model?: string;
      choices?: {
        [key: string]: unknown;
      }[];
    } & {
      [key: string]: unknown;
    };
    Circuit: "closed" | "open" | "half_open";
    Client: {
      client_id: string;
      name: string;
      public: boolean;
      grant_types: string[];
      redirect_urls: string[];
      scopes: string[];
      idps: string[];
      access_token_type: "jwt" | "opaque";
      backchannel_logout: boolean;
      grants: number;
    };
    ClientSettings: {
      client_id: string;
      client_secret?: string;
      scopes: string;
      issuer: string;
      discovery_url: string;
      authorization_url: string;
      token_url: string;
      userinfo_url: string;
    };
    Clients: {
      clients: components["schemas"]["Client"][];
    };
    ClosedGroup: {
      ended_requests: number;
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ClusterCounters: {
      connections_accepted: number;
      links_established: number;
      half_open_limit: number;
      refused_by_us: {
        [key: string]: number;
      };
      refused_by_peer: {
        [key: string]: number;
      };
      records_refused: number;
      messages_refused: number;
      turned_away: number;
      unacknowledged_writes: number;
      codes_minted: number;
      codes_unacknowledged: number;
      codes_reused: number;
      dials: number;
      stalls: number;
      divergences: number;
      members_up: number;
      members_down: number;
    };
    ClusterEvent: {
      time: string;
      cluster: string;
      seq?: number;
      kind: string;
      level: "info" | "warn" | "error";
      node: string;
    } & {
      [key: string]: unknown;
    };
    ClusterMembership: {
      name: string;
      phase: components["schemas"]["ClusterPhase"];
      degraded: boolean;
      fresh: boolean;
      log_digest: string;
      memory: components["schemas"]["ClusterMemory"];
      journal: components["schemas"]["Journal"] | null;
      leader: components["schemas"]["Leader"] | null;
      primary: string | null;
      roster: components["schemas"]["Roster"];
      members: components["schemas"]["Member"][];
      not_members: components["schemas"]["AbsentNode"][];
      refusals: components["schemas"]["RefusedLink"][];
      counters: components["schemas"]["ClusterCounters"];
    };
    ClusterMemory: {
      sessions: number;
      sessions_limit: number;
      caches: number;
      codes: number;
      events: number;
      limits: number;
      unread: number;
      latest_writes: number;
      queues: number;
      journal: number;
    };
    ClusterPhase: "syncing" | "ready" | "draining" | "left";
    ClusterStatus: components["schemas"]["NoCluster"] | components["schemas"]["EnabledCluster"];
    ClusterSummary: {
      name: string;
      phase: components["schemas"]["ClusterPhase"];
      members: number;
      leader: string | null;
    };
    Combo: {
      name: string;
      description: string;
      models: string[];
      enabled: boolean;
      readonly source: string;
      readonly readonly: boolean;
      readonly primary: string;
      readonly fallbacks: string[];
      readonly valid: boolean;
      readonly errors: string[];
      readonly warnings: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    CompatibilityStatus: {
      level: string;
      source: "installation" | "variable" | "file" | "version" | "decided";
      reason: string;
      comes_from: string | null;
      corrections: components["schemas"]["BehaviorChange"][];
      risks?: components["schemas"]["LevelRisk"][];
      line_to_add?: string | null;
      older_nodes?: string[];
    };
    ConfigurationComparison: {
      from: number;
      to: number;
      differences: components["schemas"]["ConfigurationDifference"][];
    };
    ConfigurationContent: components["schemas"]["ConfigurationVersion"] & {
      text: string;
      commented_text?: string;
      files: {
        [key: string]: string;
      };
      checks_base?: boolean;
      guided_edits?: boolean;
      whole?: boolean;
    };
    ConfigurationDifference: {
      key?: string;
      file?: string;
      line?: number;
      before?: string;
      after?: string;
      more?: number;
    };
    ConfigurationHistory: {
      current: number;
      running: number;
      problem: string | null;
      guided_edits?: boolean;
      working_copy?: boolean;
      versions: components["schemas"]["ConfigurationVersion"][];
      overruled: components["schemas"]["ConfigurationVersion"][];
    };
    ConfigurationOutcome: {
      applied: boolean;
      version: number;
      differences: components["schemas"]["ConfigurationDifference"][];
      checked_by: string[];
      warnings: string[];
      access?: components["schemas"]["AccessChanges"];
      failures?: {
        [key: string]: string;
      };
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ConfigurationVersion: {
      version: number;
      hash?: string;
      created_at: string | null;
      actor: string;
      comment: string;
      restores: number | null;
      source: "cluster" | "file";
      term: number;
      parent: string | null;
    };
    Confirmed: boolean;
    Connector: {
      name: string;
      type: string;
      scim: boolean;
      healthy: boolean | null;
    };
    ConnectorTest: {
      node_id: string;
      status: "ok" | "failed";
      error: string | null;
    };
    ConnectorTests: {
      nodes: components["schemas"]["ConnectorTest"][];
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    Connectors: {
      connectors: components["schemas"]["Connector"][];
    };
    Conversation: {
      anchor_id: string;
      truncated: boolean;
      entries: components["schemas"]["LoggedRequest"][];
    };
    CorrectedField: {
      name: "name" | "given_name" | "family_name" | "email" | "groups" | "claims" | "disabled";
      before: string;
      after: string;
    };
    Correction: {
      place: string;
      username: string;
      fields: components["schemas"]["CorrectedField"][];
    };
    CurrentBudgetSettings: WithRequired<
      components["schemas"]["BudgetSettings"],
      | "time_zone"
      | "daily_reset_hour"
      | "daily_reset_minute"
      | "weekly_reset_weekday"
      | "weekly_reset_hour"
      | "weekly_reset_minute"
      | "monthly_reset_day"
      | "monthly_reset_hour"
      | "monthly_reset_minute"
    >;
    Deleted: {
      id: string;
      deleted: boolean;
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    DeletedBackup: {
      name: string;
      deleted: boolean;
    };
    Delivery: "waiting" | "sent" | "failed";
    DisabledUser: components["schemas"]["EnabledUser"] & {
      other_accounts: components["schemas"]["OtherAccount"][];
      made_keys: components["schemas"]["MadeKey"][];
      ended_keys?: components["schemas"]["MadeKey"][];
    };
    DroppedVoters: {
      dropped: string[];
    };
    EnabledCluster: {
      enabled: true;
      node_id: string;
      node_name: string;
      region: string;
      zone: string;
      advertise_url: string;
      heartbeat_interval_seconds: number;
      leader: string | null;
      is_leader: boolean;
      failover_mode: "single_node" | "active_passive" | "active_active";
      node_count: number;
      offline_count: number;
      status: "healthy" | "degraded" | "syncing";
      reason: string | null;
    };
    EnabledUser: components["schemas"]["User"] & {
      warnings: string[];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    EndUserUsage: components["schemas"]["UsageSums"] & {
      end_user: string;
    };
    EndedSession: {
      ref: string;
      state: "ended";
      reason: string;
    };
    EndedSessions: {
      ended: number;
      users: components["schemas"]["SessionUser"][];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ErasedUser: {
      id: string;
      status: "erased";
      other_accounts: components["schemas"]["User"][];
      older_backups: components["schemas"]["OlderBackup"][];
      naming_rows: components["schemas"]["NamingRow"][];
      warnings: string[];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ExplainedApp: {
      name: string;
      type: string;
      tool?: string;
      others?: string[];
    };
    ExplainedCondition: {
      operator: string;
      holds: boolean;
      left: components["schemas"]["ExplainedOperand"];
      right: components["schemas"]["ExplainedOperand"];
      problem?: string;
    };
    ExplainedHeader: {
      name: string;
      sent: boolean;
    };
    ExplainedOperand: {
      text: string;
      value: unknown;
    };
    ExplainedPolicy: {
      index: number;
      rules: components["schemas"]["ExplainedRule"][];
      tools?: string[];
      scopes?: string[];
      location?: string;
      methods?: string[];
      idps?: string[];
      allow_unauthenticated?: boolean;
      allow_all?: boolean;
      fail_closed?: boolean;
      networks?: string[];
      aggregation?: "and" | "or";
    };
    ExplainedRule: {
      join: "and" | "or";
      holds: boolean;
      conditions: components["schemas"]["ExplainedCondition"][];
    };
    ExplainedUser: {
      user: string;
      connector: string;
      claims_from: "configuration" | "session" | "user record" | "command line";
      status?: "disabled" | "unknown";
    };
    Explanation: {
      method: string;
      host: string;
      path: string;
      reading?: string;
      tool?: string;
      model?: string;
      users: components["schemas"]["ExplainedUser"][];
      app: components["schemas"]["ExplainedApp"] | null;
      policy: components["schemas"]["ExplainedPolicy"] | null;
      decision: "allow" | "deny" | "login" | "step_up" | "hook" | "own" | "refuse" | "no_route" | "no_tool" | "unknown";
      why: string;
      approval?: "user" | "group" | "admin";
      headers?: components["schemas"]["ExplainedHeader"][];
      notes?: string[];
    };
    ExportedCall: {
      time: string;
      model: string | null;
      input_tokens: number | null;
      output_tokens: number | null;
      cost: number | null;
      status: number | null;
      request_id: string | null;
      path: string | null;
      key_id: string | null;
      user_path: string | null;
      provider_name: string | null;
      client_ip: string | null;
      user_agent: string | null;
      request_body: string | null;
      response_body: string | null;
    };
    ExportedChange: {
      id: string;
      time: string;
      action: string;
      target: string;
      by_this_user: boolean;
      client_ip?: string;
      changes?: {
        [key: string]: components["schemas"]["AuditedField"];
      };
    };
    ExportedRow: {
      kind: string;
      id: string;
      state: "live" | "deactivated" | "deleted";
      generation: number;
      updated_ms: number;
      counter: number;
      created_ms: number;
      cluster_id?: string;
      body?: {
        [key: string]: unknown;
      };
    };
    ExportedUsage: {
      month: string;
      model: string;
      node_id: string;
      requests: number;
      input_tokens: number;
      output_tokens: number;
      cost: number;
    };
    Factor: {
      kind: "passkey" | "totp" | "recovery_code" | "application_password" | "enrollment_link" | "elsewhere";
      name: string;
      created: string;
      last_used: string | null;
      relying_party?: string;
      stands_alone?: boolean;
      synced?: boolean;
      may_be_cloned?: boolean;
      id?: string;
      app?: string;
    };
    FactorChange: components["schemas"]["User"] & {
      url?: string;
      expires_at?: string;
      link?: string;
      link_expires_at?: string;
      mailed?: boolean;
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    FailedDial: {
      why: string;
      reason: string;
      detail: string;
      tries: number;
      last: string;
    };
    Failover: {
      connector: string;
      description: string;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ForgottenNode: {
      id: string;
    };
    GainedRole: {
      place: string;
      username: string;
      role: "none" | "viewer" | "operator" | "admin";
      teams: components["schemas"]["TeamRoles"];
    };
    Gaps: {
      node_id: string;
      since: string;
    }[];
    GatewayCounters: {
      requests: number;
      requests_forwarded_out: number;
      requests_forwarded_in: number;
      forwarded_twice_refused: number;
      forward_failures: number;
      catch_up_waits: number;
      catch_up_pulls: number;
      catch_up_lost: number;
      sessions_unavailable: number;
      sessions_created: number;
      sessions_not_at_level: number;
      sessions_revoked: number;
      revocations_not_at_level: number;
      blind_refusals: number;
      rate_limited: number;
      logins_started: number;
      logins_failed: number;
    };
    GatewayFeature: {
      key: string;
      label: string;
      configured: boolean;
      available: boolean;
      effective: boolean;
    };
    GatewayFeatures: {
      features: components["schemas"]["GatewayFeature"][];
    };
    GatewaySwitch: "on" | "off";
    GatewaySwitches: {
      EDITION: string;
      FEATURE_FALLBACK_MODE: "off" | "manual" | "auto";
      LOGGING_ENABLED: components["schemas"]["GatewaySwitch"];
      USAGE_ENABLED: components["schemas"]["GatewaySwitch"];
      USAGE_PRICING_RECALCULATION_ENABLED: components["schemas"]["GatewaySwitch"];
      BUDGETS_ENABLED: components["schemas"]["GatewaySwitch"];
      GUARDRAILS_ENABLED: components["schemas"]["GatewaySwitch"];
      CACHE_ENABLED: components["schemas"]["GatewaySwitch"];
      SEMANTIC_CACHE_ENABLED: components["schemas"]["GatewaySwitch"];
    };
    Grant: {
      id: string;
      client_id: string;
      agent?: string | null;
      connector: string;
      user: string;
      scopes: string[];
      refresh_token: boolean;
      created: string;
      refreshed: string;
      expires: string;
    };
    Grants: {
      grants: components["schemas"]["Grant"][];
      matched: number;
      live: number;
    };
    GroupGain: {
      effect: "opens" | "may_open" | "closes";
      kind: "app" | "client" | "model" | "tool" | "spending";
      name: string;
      parts: string[];
    };
    GroupOwner: {
      id: string;
      username: string;
      name: string;
      disabled: boolean;
    };
    Guardrail: {
      readonly name: string;
      type:
        | "system_prompt"
        | "regex_block"
        | "pii_redact"
        | "length_limit"
        | "llm_based_altering"
        | "http"
        | "presidio"
        | "bedrock";
      direction: "input" | "output" | "both";
      description: string;
      user_path: string | null;
      order: number;
      on_error: "block" | "allow";
      readonly on_error_if_known?: "allow";
      config: {
        [key: string]: unknown;
      };
      readonly warnings?: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    GuardrailType: {
      type: string;
      label: string;
      defaults: {
        [key: string]: unknown;
      };
      schema: {
        [key: string]: unknown;
      };
    };
    Health:
      | "starting"
      | "syncing"
      | "up"
      | "wrong_clock"
      | "wrong_configuration"
      | "disk_stalled"
      | "link_broken"
      | "standby"
      | "no_majority"
      | "draining"
      | "left"
      | "key_refused"
      | "refused";
    HistoryAttempt: {
      provider: string;
      model: string;
      outcome: "ok" | "failed" | "skipped";
      reason: string;
      status?: number;
      duration_ms?: number;
    };
    HistoryCostLine: {
      unit: string;
      count?: number;
      cost_per_million?: number;
      cost: number;
    };
    HistoryEntry: {
      id: string;
      timestamp: string;
      last_timestamp?: string;
      node_id: string;
      kind: components["schemas"]["HistoryKind"];
      outcome: "ok" | "refused" | "failed";
      count: number;
      mixed?: boolean;
      cause: string;
      reason?: string;
      door?: string;
      user?: string;
      user_id?: string;
      user_name?: string;
      connector?: string;
      key?: string;
      key_name?: string;
      user_path?: string;
      client_ip?: string;
      client?: string;
      app?: string;
      tool?: string;
      model?: string;
      request_id?: string;
      method?: string;
      host?: string;
      path?: string;
      status?: number;
      duration_ms?: number;
      arguments?: string;
      result?: string;
      requested_model?: string;
      provider?: string;
      stream?: boolean;
      attempts?: components["schemas"]["HistoryAttempt"][];
      first_token_ms?: number;
      input_tokens?: number;
      cached_input_tokens?: number;
      cache_write_input_tokens?: number;
      output_tokens?: number;
      reasoning_tokens?: number;
      cost?: number;
      cost_source?: string;
      cost_lines?: components["schemas"]["HistoryCostLine"][];
      actor?: string;
      action?: string;
      target?: string;
      changes?: {
        [key: string]: components["schemas"]["AuditedField"];
      };
      actor_user?: components["schemas"]["AuditedUser"];
      target_user?: components["schemas"]["AuditedUser"];
      target_name?: string;
    };
    HistoryKind: "sign_in" | "access" | "model_call" | "tool_call" | "change";
    HistoryLatest: {
      users: {
        [key: string]: string | null;
      };
      apps: {
        [key: string]: string | null;
      };
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    HistoryPage: {
      entries: components["schemas"]["HistoryEntry"][];
      next: string | null;
      enabled: boolean;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    ImportProblem: {
      place: string;
      severity: "error" | "warning";
      message: string;
    };
    Imported: {
      notes?: string[];
      written: number;
      unchanged: number;
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ImportedUsers: {
      applied: boolean;
      connector: string;
      created: number;
      disabled: number;
      existing: number;
      updated: number;
      renewed: number;
      apps: number;
      passkeys: number;
      roles: components["schemas"]["GainedRole"][];
      corrections: components["schemas"]["Correction"][];
      access?: components["schemas"]["AccessChanges"];
      problems: components["schemas"]["ImportProblem"][];
      invitations: components["schemas"]["Invitation"][];
      spare_columns?: string[];
      to_mail?: number;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    Incident: {
      code: string;
      severity: components["schemas"]["Severity"];
      message: string;
      remedy: string;
      time_ms: number;
      acknowledged: boolean;
    };
    Incidents: {
      incidents: components["schemas"]["Incident"][];
    };
    IntervalUsage: components["schemas"]["UsageSums"] & {
      date: string;
    };
    Invitation: {
      username: string;
      link: string;
      link_expires_at: string;
      mailed: boolean;
      delivery?: components["schemas"]["Delivery"];
    };
    Journal: {
      directory: string;
      bytes: number;
      generation: number;
      whole: boolean;
      failing: string | null;
    };
    KeyBudget: {
      auth_key_id: string;
      name: string;
      user_path: string;
      budget_id: string;
      raise?: components["schemas"]["BudgetRaise"];
      amount: number;
      spent: number;
      reserved: number;
      remaining: number;
      period_end: string;
    };
    KeyCache: {
      exact_hits: number;
      total_hits: number;
      misses: number;
      hit_rate: number;
    };
    KeyDay: {
      date: string;
      requests: number;
      errors: number;
      cache_hits: number;
    };
    KeyLatency: {
      min_ns: number;
      avg_ns: number;
      max_ns: number;
    };
    KeyRequests: {
      total: number;
      success_count: number;
      client_error_count: number;
      server_error_count: number;
      error_count: number;
      stream_count: number;
      success_rate: number;
      error_rate: number;
    };
    KeyUsage: {
      total_requests: number;
      input_tokens: number;
      output_tokens: number;
      total_tokens: number;
      cached_input_tokens: number;
      cache_write_input_tokens: number;
      input_cost: number | null;
      output_cost: number | null;
      total_cost: number | null;
      unpriced_requests: number;
      guessed_requests: number;
      guessed_cost: number;
      failed_requests: number;
    };
    KeyWindow: {
      start_date: string;
      end_date: string;
      days: number;
      timezone: string;
    };
    KeyedValue: {
      name: string;
      form: "sealed" | "derived";
      follows_roots: boolean;
      after_routine: string;
      after_leak: string;
    };
    LabelCount: {
      label: string;
      count: number;
    };
    Leader: {
      id: string | null;
      self: boolean;
      epoch: number | null;
      majority: boolean;
      voters: string[];
    };
    Leaving: {
      status: "leaving";
    };
    LevelRisk: {
      rule: string;
      level: string;
      path: string;
      risk: string;
    };
    ListedUser: components["schemas"]["User"] & {
      factors?: number;
      groups?: string[];
    };
    LiveSession: components["schemas"]["Session"] & {
      state: "live";
      identities: components["schemas"]["SessionIdentity"][];
    };
    LoggedRequest: {
      kind: "request";
      id: string;
      timestamp: string;
      node_id: string;
      client_ip: string;
      request_id: string;
      auth_key_id: string;
      tenant_id: string;
      user_path: string;
      end_user?: string;
      tags?: string[];
      requested_model: string;
      provider_name: string;
      provider: string;
      status_code: number;
      input_tokens: number;
      output_tokens: number;
      total_tokens: number;
      stream: boolean;
      cache_type: string | null;
      total_cost: number | null;
      cost_source: string | null;
      auth_method: string;
      subject: string;
      user_agent: string;
      method: string;
      path: string;
      resolved_model: string;
      workflow_version_id: string;
      error_type: string;
      error_message: string;
      request_body?: string;
      provider_request_body?: string;
      response_body?: string;
      duration_ns: number;
    };
    Login: {
      time: string;
      outcome: "login" | "failure" | "denial";
      count: number;
      connector: string;
      subject: string;
      user: string;
      client_ip: string;
      app: string;
      method: string;
      host: string;
      path: string;
      status: number | null;
      cause: string;
      client?: string;
      request_id?: string;
    };
    LoginMethods: {
      master_key: boolean;
      connector: string | null;
      connector_name?: string;
      site_name?: string;
      logo?: string;
      account_url?: string;
    };
    Logins: {
      entries: components["schemas"]["NodeLogin"][];
      has_more: boolean;
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    MadeKey: {
      kind: string;
      id: string;
      name: string;
      active: boolean;
      created_by: string | null;
      created_at: string;
      expires_at: string | null;
    };
    MailSettings: {
      configured: boolean;
      smtp?: string;
      from?: string;
    };
    McpApp: {
      name: string;
      type: "mcpProxy" | "mcpBridge";
      upstream: string;
      prefix: string;
      policy: ("policies" | "opa")[];
      outbound:
        | "unprotected"
        | "tokenExchange"
        | "credential"
        | "oauth"
        | "personalToken"
        | "clientCredentials"
        | "enterpriseManaged";
      health: "unknown" | "up" | "down";
      last_worked_at?: string;
      tried: boolean;
      stdio: boolean;
      allowed: number;
      denied: number;
      failures: number;
      last_error: string;
      last_error_at?: string;
      remedy?: string;
      tools?: number;
      approvals_unchecked?: boolean;
    };
    McpApproval: {
      id: string;
      app: string;
      tool: string;
      description: string;
      arguments?: string;
      agent: string;
      person: string;
      connector: string;
      user_id: string;
      by: "user" | "group" | "admin";
      groups: string[];
      link: string;
      state: "waiting" | "approved" | "refused";
      decided_by: string;
      requested_at: string;
      expires_at: string;
    };
    McpCall: {
      number: number;
      time: string;
      app: string;
      kind: "tool" | "prompt" | "resource" | "method";
      name: string;
      user_id: string;
      client_id: string;
      decision: "allow" | "deny" | "limited";
      reason: string;
      result: string;
      duration_us: number;
    };
    McpGateway: {
      sessions: number;
      apps: components["schemas"]["McpApp"][];
      calls: components["schemas"]["McpCall"][];
    };
    McpKey: {
      name: string;
      description: string;
      scopes: string[];
      groups: string[];
      audiences: string[];
      enabled: boolean;
      expires_at: string | null;
      readonly value?: string;
      readonly redacted_value?: string;
      readonly created_by?: string;
      readonly active: boolean;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    McpServerTool: {
      name: string;
      shown_name: string;
      description: string;
      input_schema?: {
        [key: string]: unknown;
      };
      withheld: boolean;
      allowed: boolean;
      needs_approval: boolean;
    };
    McpServerTools: {
      server: components["schemas"]["McpApp"];
      tools: components["schemas"]["McpServerTool"][];
      problem?: string;
    };
    McpServers: {
      servers: components["schemas"]["McpApp"][];
      url?: string;
    };
    McpTool: {
      app: string;
      name: string;
      definition: string;
      approved: boolean;
      readonly active: boolean;
      readonly waiting: boolean;
      readonly changes?: {
        path: string;
        before: string;
        after: string;
      }[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    McpToolResult: {
      ok: boolean;
      text: string;
      result?: {
        [key: string]: unknown;
      };
    };
    McpToolsApproved: {
      approved: components["schemas"]["ApprovedMcpTool"][];
      rewritten?: string[];
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    Member: {
      name: string;
      id: string;
      self: boolean;
      state: string;
      withdrawn?: boolean;
      reach: "alive" | "suspect" | "unreachable";
      membership: string;
      data: string;
      region: string;
      zone: string;
      since: string;
      rtt_us: number | null;
      health: number;
      key_epoch: string | null;
      keys: string[];
      version: string;
      protocol: number[];
      incarnation: number;
      equal_ms_ago: number | null;
      differing_parts: number;
      config: string | null;
      on_roster: boolean;
      blocks: string[];
    };
    MemberStatus: components["schemas"]["StatusSummary"] & {
      node_id: string;
    };
    MemberStatuses: {
      nodes: components["schemas"]["MemberStatus"][];
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    MemberWarning: {
      node: string;
      code: string;
      severity: components["schemas"]["Severity"];
      message: string;
      remedy: string;
    };
    Members: {
      node: string;
      version: string;
      counters: components["schemas"]["GatewayCounters"];
      clusters: components["schemas"]["ClusterMembership"][];
    };
    Membership: {
      id: string;
      user_id: string;
      connector: string;
      subject: string;
      username: string;
      name: string;
      group: string;
      app?: string;
      until: string | null;
      ends_with_account?: boolean;
      granted_at: string;
      granted_by: string;
      granted_by_name: string;
      approved_by_name?: string;
      request_id?: string;
      reason?: string;
      requested: boolean;
      status: "active" | "ended";
    };
    Memberships: {
      memberships: components["schemas"]["Membership"][];
      apps: string[];
      own_sessions: components["schemas"]["OwnSessions"];
    };
    Metrics: {
      node_id: string;
      text: string;
    };
    MissingNodes: string[];
    Model: {
      readonly selector: string;
      readonly provider_name: string;
      readonly model: string;
      display_name?: string;
      description?: string;
      owned_by?: string;
      family?: string;
      release_date?: string;
      deprecation_date?: string;
      categories?: ("text_generation" | "embedding" | "rerank" | "image" | "audio" | "video" | "utility")[];
      tags?: components["schemas"]["Names"];
      modes?: components["schemas"]["Names"];
      aliases?: components["schemas"]["Names"];
      modalities?: {
        [key: string]: components["schemas"]["Names"];
      };
      capabilities?: {
        [key: string]: boolean;
      };
      context_window?: number;
      max_output_tokens?: number;
      rankings?: {
        [key: string]: unknown;
      };
      pricing?: components["schemas"]["Pricing"];
      enabled: boolean;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ModelCatalog: {
      price_catalog: string;
      models: components["schemas"]["ServedModel"][];
    };
    ModelCategory: {
      category: string;
      count: number;
    };
    ModelLimits: {
      model: string;
      requests_per_minute?: number;
      requests_per_day?: number;
      tokens_per_minute?: number;
      tokens_per_day?: number;
      parallel_requests?: number;
    }[];
    ModelOverride: {
      readonly warnings?: string[];
      readonly selector: string;
      readonly provider_name: string;
      readonly model: string;
      enabled: boolean;
      user_paths: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ModelRefresh: {
      status: "ok" | "partial";
      model_count: number;
      provider_count: number;
      steps: components["schemas"]["ModelRefreshStep"][];
    };
    ModelRefreshStep: {
      name: string;
      status: "ok" | "failed";
      error: string | null;
      model_count: number;
    };
    ModelRefreshes: {
      nodes: components["schemas"]["NodeModelRefresh"][];
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    ModelUsage: components["schemas"]["UsageSums"] & {
      model: string;
      provider_name: string;
      provider: string;
    };
    MonthLine: components["schemas"]["UsageSums"] & {
      month: string;
      name: string;
      label: string | null;
    };
    MonthUsage: {
      expired: boolean;
      month: string;
      by: string;
      lines: components["schemas"]["MonthLine"][];
      total: components["schemas"]["UsageSums"];
      truncated: boolean;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    Names: string[];
    NamingRow: {
      kind: string;
      id: string;
    };
    NoCluster: {
      enabled: false;
    };
    Node: {
      node_id: string;
      node_name: string;
      region: string;
      zone: string;
      advertise_url: string;
      sync_address: string;
      status: "online" | "offline";
      leader: boolean;
      last_heartbeat: string;
      self: boolean;
      mesh_id: string;
      incarnation?: string;
      state: string;
      withdrawn?: boolean;
      version: string;
      rtt_ms: number | null;
      rows_lag_ms: number | null;
      requests: number | null;
    };
    NodeHealth: {
      status: components["schemas"]["Health"];
      version: string;
      commit: string;
      obstacle?: string;
    };
    NodeLogin: components["schemas"]["Login"] & {
      node_id: string;
    };
    NodeModelRefresh: {
      node_id: string;
      status?: "ok" | "partial";
      model_count?: number;
      provider_count?: number;
      steps?: components["schemas"]["ModelRefreshStep"][];
      error?: string;
    };
    NodeStatus: WithRequired<
      components["schemas"]["StatusSummary"],
      "not_ready" | "warning_details" | "configuration_warnings" | "compatibility" | "cluster_id"
    >;
    NotReady: {
      part: string;
      reason: string;
    };
    OlderBackup: {
      name: string;
      node_id: string;
    };
    OpenApiDocument: {
      paths: {
        [key: string]: {
          [key: string]: components["schemas"]["OpenApiOperation"];
        };
      };
      components: {
        schemas: {
          [key: string]: {
            [key: string]: unknown;
          };
        };
      } & {
        [key: string]: unknown;
      };
    } & {
      [key: string]: unknown;
    };
    OpenApiOperation: {
      "x-role": "none" | "viewer" | "operator" | "admin";
      "x-teams"?: boolean;
    } & {
      [key: string]: unknown;
    };
    OpenGroup: {
      group: string;
      owners: components["schemas"]["GroupOwner"][];
      longest: string;
      gains?: components["schemas"]["GroupGain"][];
      warnings?: string[];
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    OpenGroups: {
      groups: components["schemas"]["OpenGroup"][];
    };
    OtherAccount: components["schemas"]["User"] & {
      same_person: boolean;
    };
    Outage: {
      model: string | null;
      circuit: components["schemas"]["Circuit"];
      for_all_callers: boolean;
      rests_until: string | null;
      rest_status: number | null;
    };
    OwnSessions: string[];
    OwnUserDetails: {
      id: string;
      connector: string;
      subject: string;
      foreign_subject: boolean;
      username: string;
      name: string;
      given_name: string;
      family_name: string;
      email: string;
      groups: string[];
      claims: components["schemas"]["UserClaims"];
      former_usernames: string[];
      status: "active" | "invited" | "link_expired" | "disabled";
      invited: boolean;
      guest: boolean;
      until: string | null;
      has_password: boolean;
      link_expires_at: string | null;
      delivery?: components["schemas"]["Delivery"];
    };
    OwnUserPreview: {
      access: components["schemas"]["AccessChanges"];
      warnings: string[];
    };
    OwnUsers: {
      users: components["schemas"]["OwnUserDetails"][];
      groups: string[];
      connectors: string[];
    };
    PatchedConfiguration: {
      applied: boolean;
      reason?: string;
      lines: string;
      warnings: string[];
      access?: components["schemas"]["AccessChanges"];
      version?: number;
      differences?: components["schemas"]["ConfigurationDifference"][];
      checked_by?: string[];
      ignored?: string[];
      failures?: {
        [key: string]: string;
      };
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    PersonalAmount: {
      readonly user: string;
      readonly person?: string | null;
      amount: number;
      expires_at?: string;
      readonly requested?: boolean;
      readonly warnings?: string[];
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    PersonalBudget: {
      id: string;
      personal: boolean;
      amount: number;
      spent: number;
      remaining: number;
      period_end: string;
      models?: string[];
      providers?: string[];
      fallback_model?: string;
      end_user?: string;
      per_key?: boolean;
    };
    PersonalChange: {
      user?: string;
      confirmed: boolean;
      waiting_for: components["schemas"]["WaitingFor"];
    };
    PersonalKey: {
      readonly person: string | null;
      id: string;
      user: string;
      name: string;
      redacted_value: string;
      created: string;
      expires_at: string;
      rotated: boolean;
      revoked?: boolean;
      allowed_tools?: string[];
    };
    PersonalModelUsage: components["schemas"]["UsageSums"] & {
      model: string;
    };
    PersonalShare: {
      user: string;
      readonly person: string | null;
      amount: number;
      spent: number;
      spent_percent: number;
      period_end: string;
    };
    PersonalSpending: {
      user: string;
      period: string;
      spent: number;
      period_end: string;
      amount?: number;
    };
    PersonalUsage: {
      user: string;
      user_path: string | null;
      budgets?: components["schemas"]["PersonalBudget"][];
      usage?: components["schemas"]["PersonalModelUsage"][];
      usage_by_day?: components["schemas"]["IntervalUsage"][];
      usage_is_partial?: boolean;
    };
    Pool: {
      readonly name: string;
      members: string[];
      strategy: "round_robin" | "least_loaded" | "weighted" | "random" | "adaptive";
      weights?: {
        [key: string]: number;
      };
      health_aware: boolean;
      description?: string;
      readonly warnings?: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    Price: {
      readonly selector: string;
      readonly provider_name: string;
      readonly model: string;
      currency?: string;
      input_per_mtok?: number;
      output_per_mtok?: number;
      cached_input_per_mtok?: number;
      cache_write_per_mtok?: number;
      reasoning_output_per_mtok?: number;
      batch_input_per_mtok?: number;
      batch_output_per_mtok?: number;
      audio_input_per_mtok?: number;
      audio_output_per_mtok?: number;
      per_image?: number;
      input_per_image?: number;
      per_second_input?: number;
      per_second_output?: number;
      per_character_input?: number;
      per_request?: number;
      per_page?: number;
      tiers?: components["schemas"]["PriceTier"][];
      readonly warnings?: string[];
      readonly base_pricing: components["schemas"]["Pricing"];
      readonly effective_pricing: components["schemas"]["Pricing"];
      readonly derived_pricing: components["schemas"]["Pricing"];
      readonly overridden_fields: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    PriceFileImport: {
      mode: "dry_run" | "merge" | "replace";
      applied: boolean;
      added_keys: string[];
      changed_keys: string[];
      removed_keys: string[];
      ignored_fields: string[];
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    PriceImport: components["schemas"]["Imported"] | components["schemas"]["PriceFileImport"];
    PriceLists: {
      built_in: string;
      updated: {
        provider: string;
        updated_at: string;
      }[];
    };
    PriceTier: {
      up_to_mtok: number;
      input_per_mtok?: number;
      output_per_mtok?: number;
    };
    PriceUpdate: {
      providers?: number;
      models?: number;
      changed: string[];
      ignored_prices?: string[];
      warnings?: string[];
      confirmed?: boolean;
      waiting_for?: string[];
    };
    Pricing: {
      currency?: string;
      input_per_mtok?: number;
      output_per_mtok?: number;
      cached_input_per_mtok?: number;
      cache_write_per_mtok?: number;
      reasoning_output_per_mtok?: number;
      batch_input_per_mtok?: number;
      batch_output_per_mtok?: number;
      audio_input_per_mtok?: number;
      audio_output_per_mtok?: number;
      per_image?: number;
      input_per_image?: number;
      per_second_input?: number;
      per_second_output?: number;
      per_character_input?: number;
      per_request?: number;
      per_page?: number;
      tiers?: components["schemas"]["PriceTier"][];
    };
    Provider: {
      name: string;
      type:
        | "openai"
        | "anthropic"
        | "gemini"
        | "azure"
        | "bedrock"
        | "vertex"
        | "groq"
        | "deepseek"
        | "openrouter"
        | "xai"
        | "zai"
        | "minimax"
        | "mistral"
        | "oracle"
        | "jina"
        | "ollama"
        | "vllm"
        | "stand-in";
      api_key?: string;
      base_url?: string;
      api_version?: string;
      region?: string;
      profile?: string;
      role_arn?: string;
      external_id?: string;
      project?: string;
      location?: string;
      auth?: "entra";
      tenant_id?: string;
      client_id?: string;
      scope?: string;
      token_url?: string;
      models?: components["schemas"]["Names"];
      dialects?: ("chat" | "responses" | "messages" | "gemini")[];
      drop_fields?: components["schemas"]["Names"];
      own_keys?: "off" | "allowed" | "required";
      price_factor?: number;
      drain_timeout?: string;
      timeout?: string;
      headers?: {
        [key: string]: string;
      };
      resilience?: {
        retry?: {
          max_retries?: number;
          initial_backoff?: string;
          max_backoff?: string;
          backoff_factor?: number;
          jitter_factor?: number;
        };
        circuit_breaker?: {
          failure_threshold?: number;
          success_threshold?: number;
          timeout?: string;
          fail_fast?: boolean;
        };
      };
      description?: string;
      enabled: boolean;
      readonly credential: "none" | "sealed" | "unreadable";
      readonly warnings?: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ProviderStatus: {
      name: string;
      type: string;
      source: "admin" | "config";
      base_url: string | null;
      identity: string | null;
      healthy: boolean;
      problem: string | null;
      circuit: components["schemas"]["Circuit"];
      outages: components["schemas"]["Outage"][];
      model_count: number;
      discovered_at: string | null;
      discovery_error: string | null;
      active_requests: number;
      total_requests: number;
      total_errors: number;
      latency_ewma_us: number;
      last_error: string | null;
      configured_models: string[];
      price_factor: number;
      has_key: boolean;
      fallbacks?: string[];
      variables?: {
        [key: string]: string;
      };
      declared_by_variables?: boolean;
      hides_configured?: boolean;
    };
    ProviderStatuses: {
      node_id: string;
      usual_paths: {
        [key: string]: string;
      };
      configured_names: {
        kind: "alias" | "combo" | "pool";
        name: string;
        targets: string[];
      }[];
      providers: components["schemas"]["ProviderStatus"][];
    };
    ProviderTest: {
      node_id: string;
      status: "ok" | "failed" | "untested";
      error: string | null;
      model_count?: number;
      identity?: string;
    };
    ProviderTests: {
      nodes: components["schemas"]["ProviderTest"][];
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    ProviderUsage: components["schemas"]["UsageSums"] & {
      provider_name: string;
      provider: string;
    };
    RateLimitStatus: {
      limit: number;
      used: number;
      reserved: number;
      remaining: number;
      reset_at?: string;
    };
    ReadmittedUser: {
      id: string;
      status: "readmitted";
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    Recalculated: {
      status: "ok" | "partial";
      matched: number;
      recalculated: number;
      corrected_budgets?: number;
      with_pricing: number;
      without_pricing: number;
      missing_nodes: components["schemas"]["MissingNodes"];
      warnings?: string[];
    };
    Recipe: {
      name: string;
      title: string;
      type: "proxy" | "oidc" | "saml" | "ldap" | "mcpProxy";
      example?: string;
      needs_client?: boolean;
      fields: components["schemas"]["RecipeFields"];
    };
    RecipeFields: {
      name?: string;
      host?: string;
      upstream?: string;
      url?: string;
      credential?: "none" | "key" | "account" | "other";
      issuer?: string;
      authorization_url?: string;
      token_url?: string;
      scopes?: string[];
    };
    Recipes: {
      recipes: components["schemas"]["Recipe"][];
    };
    RefusedLink: {
      remote: string;
      reason: string;
      explanation: string;
      detail: string;
      by_peer: boolean;
      count: number;
      since: string;
      last: string;
    };
    Reloaded: {
      changed: string[];
      waiting: string[];
      refused: string[];
      notices?: string[];
      warnings?: string[];
    };
    RemovedCacheValues: {
      removed: number;
      confirmed: boolean;
    };
    ReplacedRoots: components["schemas"]["Roots"] & {
      resealed: number;
      warnings: string[];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    RequestPage: {
      entries: components["schemas"]["LoggedRequest"][];
      next: string | null;
      limit: number;
      offset: number;
      total: number;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    ResetCount: {
      reset: number;
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    Restarting: {
      status: "restarting";
      warnings?: string[];
    };
    Restored: {
      dry_run: boolean;
      created_at?: string;
      holds?: components["schemas"]["BackupCounts"];
      missing_nodes?: components["schemas"]["MissingNodes"];
      since: string[];
      undone?: string[];
      notes: string[];
      written: number;
      unchanged: number;
      restored: components["schemas"]["BackupCounts"];
      left_out: string[];
      shut: string[];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    RevokedGrants: {
      ended: number;
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    Root: {
      id: string;
      use: "signing" | "sealing";
      cluster: string | null;
      origin: "first" | "replacement";
      state: "published" | "active" | "accepted";
      created_at: string;
      signs_from: string | null;
      ends_at: string | null;
    };
    Roots: {
      roots: components["schemas"]["Root"][];
      values: components["schemas"]["KeyedValue"][];
    };
    Roster: {
      nodes: number;
      reached: number;
      majority: boolean;
    };
    RowChange: {
      resource: string;
      name: string;
      action: "create" | "update" | "deactivate" | "delete";
      fields: {
        [key: string]: components["schemas"]["AppliedField"];
      };
      id?: string;
      value?: string;
      warnings?: string[];
    };
    SavedSecret: {
      secret: components["schemas"]["Secret"];
      confirmed: components["schemas"]["Confirmed"];
      waiting_for: components["schemas"]["WaitingFor"];
    };
    ScimConnector: {
      connector: string;
      users: number;
      groups: number;
      active_without_login: number;
      inactive_without_login: number;
      unmatched_deactivations: components["schemas"]["ScimDeactivation"][];
      last_request: components["schemas"]["ScimRequest"] | null;
      problems: components["schemas"]["ScimRequest"][];
    };
    ScimDeactivation: {
      id: string;
      user_name: string;
      time: string;
    };
    ScimOverview: {
      connectors: components["schemas"]["ScimConnector"][];
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    ScimRequest: {
      time: string;
      node: string;
      method: string;
      path: string;
      status: number;
      detail: string;
    };
    Secret: {
      name: string;
      source: "stored" | "file" | "provider" | "missing";
      keys: string[];
      changed_at: string | null;
      writable: boolean;
      replaced_in_file: boolean;
    };
    Secrets: {
      secrets: components["schemas"]["Secret"][];
    };
    ServedModel: {
      id: string;
      provider_name: string;
      provider_type: string;
      model: string;
      price_source: string;
      pricing: components["schemas"]["Pricing"] | null;
      catalog_model: string | null;
    };
    Session: {
      ref: string;
      users: components["schemas"]["SessionUser"][];
      created: string;
      last_seen: string;
      expires: string;
      name?: string;
      email?: string;
      client_ip?: string;
      user_agent?: string;
      browser?: string;
    };
    SessionDetails: components["schemas"]["LiveSession"] | components["schemas"]["EndedSession"];
    SessionIdentity: {
      connector: string;
      user: string;
      issuer: string;
      acr: string;
      authenticated: string;
      claims: string[];
      values?: {
        [key: string]: string | string[];
      };
    };
    SessionStoreFailures: {
      failures: number;
      unreadable: number;
    };
    SessionUser: {
      connector: string;
      user: string;
    };
    Sessions: {
      sessions: components["schemas"]["Session"][];
      matched: number;
      live: number;
    };
    Severity: "warning" | "critical";
    StatusSummary: {
      node: string;
      version: string;
      status: components["schemas"]["Health"];
      not_ready?: components["schemas"]["NotReady"] | null;
      started: string;
      uptime_seconds: number;
      address: string;
      workers: number;
      apps: string[];
      connectors: string[];
      clusters: components["schemas"]["ClusterSummary"][];
      sessions: number | null;
      sessions_persist?: boolean;
      requests: number | null;
      connections: number | null;
      memory_bytes: number | null;
      secret_provider: string | null;
      warnings: string[];
      warning_details?: components["schemas"]["WarningDetail"][];
      member_warnings?: components["schemas"]["MemberWarning"][];
      configuration_warnings?: string[];
      compatibility?: components["schemas"]["CompatibilityStatus"];
      cluster_id?: string | null;
      mcp_servers?: components["schemas"]["McpApp"][];
    };
    Storage: {
      type: string;
      path: string;
      ready: boolean;
      error: string | null;
      unsaved_rows: number;
      shut: {
        what: string;
        since: string;
        kinds: string[];
        message: string;
      }[];
      kinds: {
        [key: string]: {
          count: number;
          tombstones: number;
          digest: string;
        };
      };
    };
    TagUsage: components["schemas"]["UsageSums"] & {
      tag: string;
    };
    Team: {
      readonly user_path: string;
      description: string;
      operators: string[];
      viewers: string[];
      allowed_models: string[];
      tenant_id: string;
      budget_ceiling?: number;
      rate_limits?: {
        requests_per_minute?: number;
        requests_per_day?: number;
        tokens_per_minute?: number;
        tokens_per_day?: number;
        parallel_requests?: number;
      };
      model_limits?: components["schemas"]["ModelLimits"];
      readonly warnings?: string[];
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    TeamPreview: {
      access: components["schemas"]["AccessChanges"];
      warnings: string[];
    };
    TeamRoles: {
      [key: string]: "viewer" | "operator";
    };
    TeamSizes: {
      teams: {
        team: string;
        people: number;
      }[];
    };
    TeamUsage: components["schemas"]["UsageSums"] & {
      team: string;
    };
    TestedMail: {
      mailed: boolean;
      error?: string;
    };
    Token: {
      name: string;
      description: string;
      role: "viewer" | "operator" | "admin";
      team: string | null;
      readonly team_generation?: number;
      lifetime?: string;
      expires_at?: string;
      readonly value?: string;
      readonly redacted_value?: string;
      readonly created_by?: string;
      readonly parent_id?: string;
      readonly person?: {
        connector?: string;
        provider?: string;
        subject?: string;
        role_values?: string[];
        tenancy?: {
          [key: string]: string;
        };
      };
      readonly active: boolean;
      readonly refusal: string | null;
      readonly deactivated_at: string | null;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
    ToolServer: {
      name: string;
      type: "mcpProxy" | "mcpBridge";
      editable: boolean;
      url?: string;
      credential?: "none" | "key" | "account" | "other";
      issuer?: string;
      authorization_url?: string;
      token_url?: string;
      scopes?: string[];
      client_id?: string;
      key_header?: string;
      document_url?: string;
      document_file?: string;
      stdio?: boolean;
      review?: boolean;
      allow?: components["schemas"]["ApplicationAllow"];
      has_rules?: boolean;
    };
    ToolServerDetails: {
      server: components["schemas"]["ToolServer"];
      url: string;
      base: number;
    };
    ToolServers: {
      servers: components["schemas"]["ToolServer"][];
      url: string;
      base: number;
    };
    UsageEntry: {
      id: string;
      timestamp: string;
      node_id: string;
      request_id: string;
      auth_key_id: string;
      tenant_id: string;
      user_path: string;
      end_user?: string;
      tags?: string[];
      requested_model: string;
      provider_name: string;
      provider: string;
      status_code: number;
      input_tokens: number;
      output_tokens: number;
      total_tokens: number;
      stream: boolean;
      cache_type: string | null;
      total_cost: number | null;
      cost_source: string | null;
      model: string;
      endpoint: string;
      provider_id: string;
      cached_input_tokens: number;
      cache_write_input_tokens: number;
      reasoning_tokens: number;
      input_cost: number | null;
      output_cost: number | null;
      estimated: boolean;
      billed?: string | null;
    };
    UsagePage: {
      entries: components["schemas"]["UsageEntry"][];
      next: string | null;
      limit: number;
      offset: number;
      total: number;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    UsageSummary: {
      total_requests: number;
      total_input_tokens: number;
      total_output_tokens: number;
      total_tokens: number;
      total_cached_input_tokens: number;
      total_cache_write_input_tokens: number;
      total_input_cost: number | null;
      total_output_cost: number | null;
      total_cost: number | null;
      unpriced_requests: number;
      guessed_requests: number;
      guessed_cost: number;
      failed_requests: number;
      missing_nodes: components["schemas"]["MissingNodes"];
      gaps?: components["schemas"]["Gaps"];
    };
    UsageSums: {
      requests: number;
      input_tokens: number;
      output_tokens: number;
      total_tokens: number;
      cached_input_tokens: number;
      cache_write_input_tokens: number;
      input_cost: number | null;
      output_cost: number | null;
      total_cost: number | null;
      unpriced_requests: number;
      guessed_requests: number;
      guessed_cost: number;
      failed_requests: number;
    };
    User: {
      id: string;
      connector: string;
      subject: string;
      username: string;
      name: string;
      email: string;
      status: "active" | "disabled" | "gone" | "provisioned";
      disabled_by: components["schemas"]["UserDisable"][];
      invited?: boolean;
      link_expired?: boolean;
      guest?: boolean;
      until?: string;
      scim?: "matched" | "missing";
      warnings?: string[];
    };
    UserClaims: {
      [key: string]: unknown;
    };
    UserDetails: components["schemas"]["UserProfile"] & {
      other_accounts: components["schemas"]["OtherAccount"][];
      missing_nodes: components["schemas"]["MissingNodes"];
    };
    UserDisable: {
      cause: "administrator" | "provisioning";
      actor: string;
      reason: string;
      since: string;
      by_name: boolean;
    };
    UserExport: {
      exported_at: string;
      user: components["schemas"]["UserProfile"] | components["schemas"]["User"];
      logins: components["schemas"]["Login"][];
      changes?: components["schemas"]["ExportedChange"][];
      scim_users?: {
        [key: string]: unknown;
      }[];
      history?: components["schemas"]["HistoryEntry"][];
      llm_usage?: components["schemas"]["ExportedUsage"][];
      llm_calls?: components["schemas"]["ExportedCall"][];
      truncated: string[];
      missing_nodes: components["schemas"]["MissingNodes"];
      access_requests?: components["schemas"]["AccessRequest"][];
    };
    UserGroup: {
      name: string;
      connector: string;
      members: number;
      role?: "viewer" | "operator" | "admin";
    };
    UserGroups: {
      groups: components["schemas"]["UserGroup"][];
      matched: number;
    };
    UserKey: {
      id: string;
      name: string;
      redacted_value: string;
      created: string;
      expires_at: string;
      rotated: boolean;
      revoked?: boolean;
      expired: boolean;
    };
    UserMcpAccount: {
      app: string;
      type: "oauth" | "personalToken";
      created: string;
      expires: string;
      allowed_apps?: string[];
    };
    UserMcpSession: {
      ref: string;
      client_id: string;
      in_flight: number;
    };
    UserPathUsage: components["schemas"]["UsageSums"] & {
      user_path: string;
      person: string | null;
    };
    UserProfile: components["schemas"]["User"] & {
      immutable_id: string;
      groups: string[];
      scim_groups: string[];
      memberships?: components["schemas"]["Membership"][];
      first_seen: string | null;
      last_sign_in?: string | null;
      last_check: string | null;
      given_name?: string;
      family_name?: string;
      claims?: components["schemas"]["UserClaims"];
      former_usernames?: string[];
      oidc_sub?: string;
      factors?: components["schemas"]["Factor"][];
      role?: "none" | "viewer" | "operator" | "admin";
      teams?: components["schemas"]["TeamRoles"];
      sessions: components["schemas"]["Session"][];
      grants: components["schemas"]["Grant"][];
      mcp_sessions: components["schemas"]["UserMcpSession"][];
      mcp_accounts: components["schemas"]["UserMcpAccount"][];
      llm_keys: components["schemas"]["UserKey"][];
      saml_apps: components["schemas"]["UserSamlLogin"][];
      admin_tokens: components["schemas"]["Token"][];
      made_keys: components["schemas"]["MadeKey"][];
    };
    UserSamlLogin: {
      app: string;
      entity_id: string;
      last_login: string;
    };
    Users: {
      users: components["schemas"]["ListedUser"][];
      matched: number;
    };
    Voter: {
      node_id: string;
      state: "joining" | "voting" | "leaving";
      reachable: boolean;
    };
    Voters: {
      node_id: string;
      has_quorum: boolean;
      shares: number;
      standby_share?: number;
      voters: components["schemas"]["Voter"][];
    };
    WaitingFor: string[];
    WarningDetail: {
      code: string;
      severity: components["schemas"]["Severity"];
      message: string;
      remedy: string;
    };
    Workflow: {
      readonly warnings?: string[];
      name: string;
      description: string;
      scope_provider_name?: string;
      scope_model?: string;
      scope_user_path?: string;
      scope?: {
        scope_provider_name?: string;
        scope_model?: string;
        scope_user_path?: string;
      };
      workflow_payload: {
        schema_version: number;
        features: {
          cache: boolean;
          audit: boolean;
          usage: boolean;
          guardrails: boolean;
          budget: boolean;
          fallback: boolean;
        };
        guardrails: {
          ref: string;
          step: number;
        }[];
      };
      readonly scope_key?: string;
      readonly version?: number;
      readonly workflow_hash?: string;
      readonly active: boolean;
      readonly managed_default: boolean;
      readonly id: string;
      readonly created_at: string;
      readonly updated_at: string;
      confirmed?: components["schemas"]["Confirmed"];
      waiting_for?: components["schemas"]["WaitingFor"];
    };
  };
  responses: never;
  parameters: never;
  requestBodies: never;
  headers: never;
  pathItems: never;
}
export type JsonResponses = components["schemas"]["JsonResponses"];
export type LineResponses = components["schemas"]["LineResponses"];
export type AbsentNode = components["schemas"]["AbsentNode"];
export type AcceptedLoss = components["schemas"]["AcceptedLoss"];
export type AccessAlert = components["schemas"]["AccessAlert"];
export type AccessChange = components["schemas"]["AccessChange"];
export type AccessChanges = components["schemas"]["AccessChanges"];
export type AccessKind = components["schemas"]["AccessKind"];
export type AccessPage = components["schemas"]["AccessPage"];
export type AccessRequest = components["schemas"]["AccessRequest"];
export type AccessRequests = components["schemas"]["AccessRequests"];
export type AccessResource = components["schemas"]["AccessResource"];
export type AccessResources = components["schemas"]["AccessResources"];
export type AccessRow = components["schemas"]["AccessRow"];
export type AcknowledgedIncidents = components["schemas"]["AcknowledgedIncidents"];
export type AddedApplication = components["schemas"]["AddedApplication"];
export type AffectedUser = components["schemas"]["AffectedUser"];
export type Alias = components["schemas"]["Alias"];
export type Application = components["schemas"]["Application"];
export type ApplicationAllow = components["schemas"]["ApplicationAllow"];
export type ApplicationDetails = components["schemas"]["ApplicationDetails"];
export type Applications = components["schemas"]["Applications"];
export type AppliedConfiguration = components["schemas"]["AppliedConfiguration"];
export type AppliedField = components["schemas"]["AppliedField"];
export type AppliedRows = components["schemas"]["AppliedRows"];
export type ApprovedMcpTool = components["schemas"]["ApprovedMcpTool"];
export type Apps = components["schemas"]["Apps"];
export type AuditEntry = components["schemas"]["AuditEntry"];
export type AuditPage = components["schemas"]["AuditPage"];
export type AuditedField = components["schemas"]["AuditedField"];
export type AuditedUser = components["schemas"]["AuditedUser"];
export type AuthKey = components["schemas"]["AuthKey"];
export type AuthKeyStats = components["schemas"]["AuthKeyStats"];
export type AuthKeyUsage = components["schemas"]["AuthKeyUsage"];
export type Backup = components["schemas"]["Backup"];
export type BackupCounts = components["schemas"]["BackupCounts"];
export type BehaviorChange = components["schemas"]["BehaviorChange"];
export type Budget = components["schemas"]["Budget"];
export type BudgetPeriod = components["schemas"]["BudgetPeriod"];
export type BudgetRaise = components["schemas"]["BudgetRaise"];
export type BudgetRaiseChange = components["schemas"]["BudgetRaiseChange"];
export type BudgetReleased = components["schemas"]["BudgetReleased"];
export type BudgetSettings = components["schemas"]["BudgetSettings"];
export type BudgetStatus = components["schemas"]["BudgetStatus"];
export type Cache = components["schemas"]["Cache"];
export type CacheDay = components["schemas"]["CacheDay"];
export type CacheExplanation = components["schemas"]["CacheExplanation"];
export type CacheOverview = components["schemas"]["CacheOverview"];
export type CachePlace = components["schemas"]["CachePlace"];
export type CacheSummary = components["schemas"]["CacheSummary"];
export type CacheValue = components["schemas"]["CacheValue"];
export type Caches = components["schemas"]["Caches"];
export type Caller = components["schemas"]["Caller"];
export type Certificate = components["schemas"]["Certificate"];
export type Certificates = components["schemas"]["Certificates"];
export type ChangedApplication = components["schemas"]["ChangedApplication"];
export type ChangedMembership = components["schemas"]["ChangedMembership"];
export type ChangedOwnUser = components["schemas"]["ChangedOwnUser"];
export type ChatCompletion = components["schemas"]["ChatCompletion"];
export type Circuit = components["schemas"]["Circuit"];
export type Client = components["schemas"]["Client"];
export type ClientSettings = components["schemas"]["ClientSettings"];
export type Clients = components["schemas"]["Clients"];
export type ClosedGroup = components["schemas"]["ClosedGroup"];
export type ClusterCounters = components["schemas"]["ClusterCounters"];
export type ClusterEvent = components["schemas"]["ClusterEvent"];
export type ClusterMembership = components["schemas"]["ClusterMembership"];
export type ClusterMemory = components["schemas"]["ClusterMemory"];
export type ClusterPhase = components["schemas"]["ClusterPhase"];
export type ClusterStatus = components["schemas"]["ClusterStatus"];
export type ClusterSummary = components["schemas"]["ClusterSummary"];
export type Combo = components["schemas"]["Combo"];
export type CompatibilityStatus = components["schemas"]["CompatibilityStatus"];
export type ConfigurationComparison = components["schemas"]["ConfigurationComparison"];
export type ConfigurationContent = components["schemas"]["ConfigurationContent"];
export type ConfigurationDifference = components["schemas"]["ConfigurationDifference"];
export type ConfigurationHistory = components["schemas"]["ConfigurationHistory"];
export type ConfigurationOutcome = components["schemas"]["ConfigurationOutcome"];
export type ConfigurationVersion = components["schemas"]["ConfigurationVersion"];
export type Confirmed = components["schemas"]["Confirmed"];
export type Connector = components["schemas"]["Connector"];
export type ConnectorTest = components["schemas"]["ConnectorTest"];
export type ConnectorTests = components["schemas"]["ConnectorTests"];
export type Connectors = components["schemas"]["Connectors"];
export type Conversation = components["schemas"]["Conversation"];
export type CorrectedField = components["schemas"]["CorrectedField"];
export type Correction = components["schemas"]["Correction"];
export type CurrentBudgetSettings = components["schemas"]["CurrentBudgetSettings"];
export type Deleted = components["schemas"]["Deleted"];
export type DeletedBackup = components["schemas"]["DeletedBackup"];
export type Delivery = components["schemas"]["Delivery"];
export type DisabledUser = components["schemas"]["DisabledUser"];
export type DroppedVoters = components["schemas"]["DroppedVoters"];
export type EnabledCluster = components["schemas"]["EnabledCluster"];
export type EnabledUser = components["schemas"]["EnabledUser"];
export type EndUserUsage = components["schemas"]["EndUserUsage"];
export type EndedSession = components["schemas"]["EndedSession"];
export type EndedSessions = components["schemas"]["EndedSessions"];
export type ErasedUser = components["schemas"]["ErasedUser"];
export type ExplainedApp = components["schemas"]["ExplainedApp"];
export type ExplainedCondition = components["schemas"]["ExplainedCondition"];
export type ExplainedHeader = components["schemas"]["ExplainedHeader"];
export type ExplainedOperand = components["schemas"]["ExplainedOperand"];
export type ExplainedPolicy = components["schemas"]["ExplainedPolicy"];
export type ExplainedRule = components["schemas"]["ExplainedRule"];
export type ExplainedUser = components["schemas"]["ExplainedUser"];
export type Explanation = components["schemas"]["Explanation"];
export type ExportedCall = components["schemas"]["ExportedCall"];
export type ExportedChange = components["schemas"]["ExportedChange"];
export type ExportedRow = components["schemas"]["ExportedRow"];
export type ExportedUsage = components["schemas"]["ExportedUsage"];
export type Factor = components["schemas"]["Factor"];
export type FactorChange = components["schemas"]["FactorChange"];
export type FailedDial = components["schemas"]["FailedDial"];
export type Failover = components["schemas"]["Failover"];
export type ForgottenNode = components["schemas"]["ForgottenNode"];
export type GainedRole = components["schemas"]["GainedRole"];
export type Gaps = components["schemas"]["Gaps"];
export type GatewayCounters = components["schemas"]["GatewayCounters"];
export type GatewayFeature = components["schemas"]["GatewayFeature"];
export type GatewayFeatures = components["schemas"]["GatewayFeatures"];
export type GatewaySwitch = components["schemas"]["GatewaySwitch"];
export type GatewaySwitches = components["schemas"]["GatewaySwitches"];
export type Grant = components["schemas"]["Grant"];
export type Grants = components["schemas"]["Grants"];
export type GroupGain = components["schemas"]["GroupGain"];
export type GroupOwner = components["schemas"]["GroupOwner"];
export type Guardrail = components["schemas"]["Guardrail"];
export type GuardrailType = components["schemas"]["GuardrailType"];
export type Health = components["schemas"]["Health"];
export type HistoryAttempt = components["schemas"]["HistoryAttempt"];
export type HistoryCostLine = components["schemas"]["HistoryCostLine"];
export type HistoryEntry = components["schemas"]["HistoryEntry"];
export type HistoryKind = components["schemas"]["HistoryKind"];
export type HistoryLatest = components["schemas"]["HistoryLatest"];
export type HistoryPage = components["schemas"]["HistoryPage"];
export type ImportProblem = components["schemas"]["ImportProblem"];
export type Imported = components["schemas"]["Imported"];
export type ImportedUsers = components["schemas"]["ImportedUsers"];
export type Incident = components["schemas"]["Incident"];
export type Incidents = components["schemas"]["Incidents"];
export type IntervalUsage = components["schemas"]["IntervalUsage"];
export type Invitation = components["schemas"]["Invitation"];
export type Journal = components["schemas"]["Journal"];
export type KeyBudget = components["schemas"]["KeyBudget"];
export type KeyCache = components["schemas"]["KeyCache"];
export type KeyDay = components["schemas"]["KeyDay"];
export type KeyLatency = components["schemas"]["KeyLatency"];
export type KeyRequests = components["schemas"]["KeyRequests"];
export type KeyUsage = components["schemas"]["KeyUsage"];
export type KeyWindow = components["schemas"]["KeyWindow"];
export type KeyedValue = components["schemas"]["KeyedValue"];
export type LabelCount = components["schemas"]["LabelCount"];
export type Leader = components["schemas"]["Leader"];
export type Leaving = components["schemas"]["Leaving"];
export type LevelRisk = components["schemas"]["LevelRisk"];
export type ListedUser = components["schemas"]["ListedUser"];
export type LiveSession = components["schemas"]["LiveSession"];
export type LoggedRequest = components["schemas"]["LoggedRequest"];
export type Login = components["schemas"]["Login"];
export type LoginMethods = components["schemas"]["LoginMethods"];
export type Logins = components["schemas"]["Logins"];
export type MadeKey = components["schemas"]["MadeKey"];
export type MailSettings = components["schemas"]["MailSettings"];
export type McpApp = components["schemas"]["McpApp"];
export type McpApproval = components["schemas"]["McpApproval"];
export type McpCall = components["schemas"]["McpCall"];
export type McpGateway = components["schemas"]["McpGateway"];
export type McpKey = components["schemas"]["McpKey"];
export type McpServerTool = components["schemas"]["McpServerTool"];
export type McpServerTools = components["schemas"]["McpServerTools"];
export type McpServers = components["schemas"]["McpServers"];
export type McpTool = components["schemas"]["McpTool"];
export type McpToolResult = components["schemas"]["McpToolResult"];
export type McpToolsApproved = components["schemas"]["McpToolsApproved"];
export type Member = components["schemas"]["Member"];
export type MemberStatus = components["schemas"]["MemberStatus"];
export type MemberStatuses = components["schemas"]["MemberStatuses"];
export type MemberWarning = components["schemas"]["MemberWarning"];
export type Members = components["schemas"]["Members"];
export type Membership = components["schemas"]["Membership"];
export type Memberships = components["schemas"]["Memberships"];
export type Metrics = components["schemas"]["Metrics"];
export type MissingNodes = components["schemas"]["MissingNodes"];
export type Model = components["schemas"]["Model"];
export type ModelCatalog = components["schemas"]["ModelCatalog"];
export type ModelCategory = components["schemas"]["ModelCategory"];
export type ModelLimits = components["schemas"]["ModelLimits"];
export type ModelOverride = components["schemas"]["ModelOverride"];
export type ModelRefresh = components["schemas"]["ModelRefresh"];
export type ModelRefreshStep = components["schemas"]["ModelRefreshStep"];
export type ModelRefreshes = components["schemas"]["ModelRefreshes"];
export type ModelUsage = components["schemas"]["ModelUsage"];
export type MonthLine = components["schemas"]["MonthLine"];
export type MonthUsage = components["schemas"]["MonthUsage"];
export type Names = components["schemas"]["Names"];
export type NamingRow = components["schemas"]["NamingRow"];
export type NoCluster = components["schemas"]["NoCluster"];
export type Node = components["schemas"]["Node"];
export type NodeHealth = components["schemas"]["NodeHealth"];
export type NodeLogin = components["schemas"]["NodeLogin"];
export type NodeModelRefresh = components["schemas"]["NodeModelRefresh"];
export type NodeStatus = components["schemas"]["NodeStatus"];
export type NotReady = components["schemas"]["NotReady"];
export type OlderBackup = components["schemas"]["OlderBackup"];
export type OpenApiDocument = components["schemas"]["OpenApiDocument"];
export type OpenApiOperation = components["schemas"]["OpenApiOperation"];
export type OpenGroup = components["schemas"]["OpenGroup"];
export type OpenGroups = components["schemas"]["OpenGroups"];
export type OtherAccount = components["schemas"]["OtherAccount"];
export type Outage = components["schemas"]["Outage"];
export type OwnSessions = components["schemas"]["OwnSessions"];
export type OwnUserDetails = components["schemas"]["OwnUserDetails"];
export type OwnUserPreview = components["schemas"]["OwnUserPreview"];
export type OwnUsers = components["schemas"]["OwnUsers"];
export type PatchedConfiguration = components["schemas"]["PatchedConfiguration"];
export type PersonalAmount = components["schemas"]["PersonalAmount"];
export type PersonalBudget = components["schemas"]["PersonalBudget"];
export type PersonalChange = components["schemas"]["PersonalChange"];
export type PersonalKey = components["schemas"]["PersonalKey"];
export type PersonalModelUsage = components["schemas"]["PersonalModelUsage"];
export type PersonalShare = components["schemas"]["PersonalShare"];
export type PersonalSpending = components["schemas"]["PersonalSpending"];
export type PersonalUsage = components["schemas"]["PersonalUsage"];
export type Pool = components["schemas"]["Pool"];
export type Price = components["schemas"]["Price"];
export type PriceFileImport = components["schemas"]["PriceFileImport"];
export type PriceImport = components["schemas"]["PriceImport"];
export type PriceLists = components["schemas"]["PriceLists"];
export type PriceTier = components["schemas"]["PriceTier"];
export type PriceUpdate = components["schemas"]["PriceUpdate"];
export type Pricing = components["schemas"]["Pricing"];
export type Provider = components["schemas"]["Provider"];
export type ProviderStatus = components["schemas"]["ProviderStatus"];
export type ProviderStatuses = components["schemas"]["ProviderStatuses"];
export type ProviderTest = components["schemas"]["ProviderTest"];
export type ProviderTests = components["schemas"]["ProviderTests"];
export type ProviderUsage = components["schemas"]["ProviderUsage"];
export type RateLimitStatus = components["schemas"]["RateLimitStatus"];
export type ReadmittedUser = components["schemas"]["ReadmittedUser"];
export type Recalculated = components["schemas"]["Recalculated"];
export type Recipe = components["schemas"]["Recipe"];
export type RecipeFields = components["schemas"]["RecipeFields"];
export type Recipes = components["schemas"]["Recipes"];
export type RefusedLink = components["schemas"]["RefusedLink"];
export type Reloaded = components["schemas"]["Reloaded"];
export type RemovedCacheValues = components["schemas"]["RemovedCacheValues"];
export type ReplacedRoots = components["schemas"]["ReplacedRoots"];
export type RequestPage = components["schemas"]["RequestPage"];
export type ResetCount = components["schemas"]["ResetCount"];
export type Restarting = components["schemas"]["Restarting"];
export type Restored = components["schemas"]["Restored"];
export type RevokedGrants = components["schemas"]["RevokedGrants"];
export type Root = components["schemas"]["Root"];
export type Roots = components["schemas"]["Roots"];
export type Roster = components["schemas"]["Roster"];
export type RowChange = components["schemas"]["RowChange"];
export type SavedSecret = components["schemas"]["SavedSecret"];
export type ScimConnector = components["schemas"]["ScimConnector"];
export type ScimDeactivation = components["schemas"]["ScimDeactivation"];
export type ScimOverview = components["schemas"]["ScimOverview"];
export type ScimRequest = components["schemas"]["ScimRequest"];
export type Secret = components["schemas"]["Secret"];
export type Secrets = components["schemas"]["Secrets"];
export type ServedModel = components["schemas"]["ServedModel"];
export type Session = components["schemas"]["Session"];
export type SessionDetails = components["schemas"]["SessionDetails"];
export type SessionIdentity = components["schemas"]["SessionIdentity"];
export type SessionStoreFailures = components["schemas"]["SessionStoreFailures"];
export type SessionUser = components["schemas"]["SessionUser"];
export type Sessions = components["schemas"]["Sessions"];
export type Severity = components["schemas"]["Severity"];
export type StatusSummary = components["schemas"]["StatusSummary"];
export type Storage = components["schemas"]["Storage"];
export type TagUsage = components["schemas"]["TagUsage"];
export type Team = components["schemas"]["Team"];
export type TeamPreview = components["schemas"]["TeamPreview"];
export type TeamRoles = components["schemas"]["TeamRoles"];
export type TeamSizes = components["schemas"]["TeamSizes"];
export type TeamUsage = components["schemas"]["TeamUsage"];
export type TestedMail = components["schemas"]["TestedMail"];
export type Token = components["schemas"]["Token"];
export type ToolServer = components["schemas"]["ToolServer"];
export type ToolServerDetails = components["schemas"]["ToolServerDetails"];
export type ToolServers = components["schemas"]["ToolServers"];
export type UsageEntry = components["schemas"]["UsageEntry"];
export type UsagePage = components["schemas"]["UsagePage"];
export type UsageSummary = components["schemas"]["UsageSummary"];
export type UsageSums = components["schemas"]["UsageSums"];
export type User = components["schemas"]["User"];
export type UserClaims = components["schemas"]["UserClaims"];
export type UserDetails = components["schemas"]["UserDetails"];
export type UserDisable = components["schemas"]["UserDisable"];
export type UserExport = components["schemas"]["UserExport"];
export type UserGroup = components["schemas"]["UserGroup"];
export type UserGroups = components["schemas"]["UserGroups"];
export type UserKey = components["schemas"]["UserKey"];
export type UserMcpAccount = components["schemas"]["UserMcpAccount"];
export type UserMcpSession = components["schemas"]["UserMcpSession"];
export type UserPathUsage = components["schemas"]["UserPathUsage"];
export type UserProfile = components["schemas"]["UserProfile"];
export type UserSamlLogin = components["schemas"]["UserSamlLogin"];
export type Users = components["schemas"]["Users"];
export type Voter = components["schemas"]["Voter"];
export type Voters = components["schemas"]["Voters"];
export type WaitingFor = components["schemas"]["WaitingFor"];
export type WarningDetail = components["schemas"]["WarningDetail"];
export type Workflow = components["schemas"]["Workflow"];
export type $defs = Record<string, never>;
type WithRequired<T, K extends keyof T> = T & {
  [P in K]-?: T[P];
};
export type operations = Record<string, never>;
