# The LLM gateway's part of the admin API, which is merged into src/control/admin/api/openapi.yaml. The operations that list,
# read, write and delete its rows come from row_kinds.cpp, and so do the fields that all rows have.
paths:
  /dashboard/config:
    get:
      operationId: getGatewaySwitches
      summary: What this node's gateway has turned on, by the names of Aurora's variables.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/GatewaySwitches"}}}
        default: {$ref: "#/components/responses/Error"}
  /dashboard/features:
    get:
      operationId: listGatewayFeatures
      summary: The features of the gateway, and which of them are in use on this node.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/GatewayFeatures"}}}
        default: {$ref: "#/components/responses/Error"}
  /dashboard/settings:
    put:
      operationId: putGatewaySettings
      summary: Always 409, since settings are changed in the configuration.
      x-role: admin
      responses:
        default: {$ref: "#/components/responses/Error"}
  /models/categories:
    get:
      operationId: listModelCategories
      summary: The categories, and how many models each has.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ModelCategory"}}}}
        default: {$ref: "#/components/responses/Error"}
  /combos/{id}/validate:
    post:
      operationId: validateCombo
      summary: Returns a combo with its errors and warnings.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Combo"}}}
        default: {$ref: "#/components/responses/Error"}
  /guardrails/types:
    get:
      operationId: listGuardrailTypes
      summary: The types, each with `label`, `defaults` and the `schema` of its config.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/GuardrailType"}}}}
        default: {$ref: "#/components/responses/Error"}
  /workflows/guardrails:
    get:
      operationId: listWorkflowGuardrails
      summary: The names that a workflow can refer to.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /providers/overrides:
    get:
      operationId: listProviderOverrides
      summary: The same as `GET /providers`.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Search"
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Offset"
      responses:
        "200":
          description: OK
          headers: {X-Total-Count: {$ref: "#/components/headers/Total"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Provider"}}}}
        default: {$ref: "#/components/responses/Error"}
  /providers/reseal:
    post:
      summary: Seals every API key again, with the current key.
  /model-pricing/export:
    get:
      operationId: exportPrices
      summary: As `/export`, for prices.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/ExportedRow"}}}
        default: {$ref: "#/components/responses/Error"}
  /model-pricing/import:
    post:
      operationId: importPrices
      summary: As `/import` with `overwrite=true`, for prices.
      description: It also takes one JSON object with `mode` (dry_run, merge or replace) and Aurora's file of prices as `content`.
      x-role: admin
      requestBody:
        required: true
        content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/ExportedRow"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PriceImport"}}}
        default: {$ref: "#/components/responses/Error"}
  /model-pricing/backups:
    get:
      operationId: listPriceBackups
      summary: The same as `GET /backups`.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Backup"}}}}
        default: {$ref: "#/components/responses/Error"}
  /model-pricing/backups/{id}/restore:
    post:
      operationId: restorePrices
      summary: Restores only the prices of a backup.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Restored"}}}
        default: {$ref: "#/components/responses/Error"}
  /audit/log:
    get:
      summary: The changes and the model requests of all reachable nodes, newest first.
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
        - $ref: "#/components/parameters/RequestedModel"
        - $ref: "#/components/parameters/StatusCode"
        - $ref: "#/components/parameters/ErrorType"
        - $ref: "#/components/parameters/Method"
        - $ref: "#/components/parameters/Path"
        - $ref: "#/components/parameters/Stream"
        - $ref: "#/components/parameters/LogSearch"
        - {name: kind, in: query, schema: {type: string, enum: [change, request]}}
        - {name: names, in: query, description: "Adds `actor_user`, `target_user` and `target_name`.", schema: {type: boolean}}
        - {name: limit, in: query, description: "25 by default, at most 100.", schema: {type: integer}}
        - $ref: "#/components/parameters/Before"
        - $ref: "#/components/parameters/LogOffset"
  /audit/log/export:
    get:
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
        - $ref: "#/components/parameters/RequestedModel"
        - $ref: "#/components/parameters/StatusCode"
        - $ref: "#/components/parameters/ErrorType"
        - $ref: "#/components/parameters/Method"
        - $ref: "#/components/parameters/Path"
        - $ref: "#/components/parameters/Stream"
        - $ref: "#/components/parameters/LogSearch"
        - {name: kind, in: query, schema: {type: string, enum: [change, request]}}
  /audit/log/{id}:
    get:
      operationId: getAuditEntry
      summary: One model request, with its bodies if they were logged.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/LoggedRequest"}}}
        default: {$ref: "#/components/responses/Error"}
  /audit/conversation:
    get:
      operationId: getAuditConversation
      summary: The requests of one key that `previous_response_id` links to this one, oldest first. It needs logged bodies.
      x-role: operator
      parameters:
        - {name: log_id, in: query, required: true, schema: {type: string}}
        - {name: limit, in: query, description: "40 by default, at most 200.", schema: {type: integer}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Conversation"}}}
        default: {$ref: "#/components/responses/Error"}
  /console/recent:
    get:
      operationId: getConsole
      summary: The model requests of the audit log, with its filters and pages.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/RequestPage"}}}
        default: {$ref: "#/components/responses/Error"}
  /console/events:
    get:
      operationId: streamConsole
      summary: The new model requests as server-sent events, for 15 minutes. It is also served as /console/stream.
      x-role: operator
      responses:
        "200":
          description: OK
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/summary:
    get:
      operationId: getUsageSummary
      summary: Calls, tokens and cost of all reachable nodes.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/UsageSummary"}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/daily:
    get:
      operationId: getUsageOverTime
      summary: The same for each interval that has any, oldest first.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
        - {name: interval, in: query, schema: {type: string, enum: [hourly, daily, weekly, monthly, yearly], default: daily}}
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/IntervalUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/models:
    get:
      operationId: getUsageByModel
      summary: The same for each model, dearest first.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ModelUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/providers:
    get:
      operationId: getUsageByProvider
      summary: The same for each provider, dearest first. `provider_name` is its name, and `provider` its type.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ProviderUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/user-paths:
    get:
      operationId: getUsageByUserPath
      summary: The same for each user path, dearest first.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/UserPathUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/month:
    get:
      operationId: getUsageOfMonth
      summary: A calendar month, dearest first. With llm.usage.monthlySums it outlasts the records.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: month, in: query, description: "Such as 2030-01, in UTC. The last whole month by default.", schema: {type: string}}
        - {name: by, in: query, schema: {type: string, enum: [team, person, key, model, provider], default: team}}
        - {name: depth, in: query, description: As for /usage/teams., schema: {type: integer}}
        - $ref: "#/components/parameters/UserPath"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/MonthUsage"}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/month/export:
    get:
      operationId: exportUsageOfMonth
      summary: The same as CSV.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: month, in: query, description: "Such as 2030-01, in UTC. The last whole month by default.", schema: {type: string}}
        - {name: by, in: query, schema: {type: string, enum: [team, person, key, model, provider], default: team}}
        - {name: depth, in: query, description: As for /usage/teams., schema: {type: integer}}
        - $ref: "#/components/parameters/UserPath"
      responses:
        "200":
          description: OK
          content: {text/csv: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/teams:
    get:
      operationId: getUsageByTeam
      summary: The same for each team, dearest first. A call counts for the nearest team above its user path.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: depth, in: query, description: "Outside the teams, so many segments of a path stand for its team. 1 by default.", schema: {type: integer}}
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/TeamUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/auth-keys:
    get:
      operationId: getUsageByAuthKey
      summary: The same for each auth key, dearest first. `personal_key` names a personal key and its holder.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AuthKeyUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/end-users:
    get:
      operationId: getUsageByEndUser
      summary: The same for each end user that calls have named, dearest first.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/EndUserUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/tags:
    get:
      operationId: getUsageByTag
      summary: The same for each tag, dearest first. A call counts under each of its tags.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/TagUsage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/log:
    get:
      operationId: getUsageLog
      summary: Each call that consumed tokens, newest first.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
        - $ref: "#/components/parameters/RequestedModel"
        - $ref: "#/components/parameters/StatusCode"
        - $ref: "#/components/parameters/ErrorType"
        - $ref: "#/components/parameters/Method"
        - $ref: "#/components/parameters/Path"
        - $ref: "#/components/parameters/Stream"
        - $ref: "#/components/parameters/LogSearch"
        - {name: limit, in: query, description: "50 by default, at most 200.", schema: {type: integer}}
        - $ref: "#/components/parameters/Before"
        - $ref: "#/components/parameters/LogOffset"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/UsagePage"}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/log/export:
    get:
      operationId: exportUsageLog
      summary: The same as CSV, without pages.
      x-role: operator
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
        - $ref: "#/components/parameters/AuthKeyId"
        - $ref: "#/components/parameters/TenantId"
        - $ref: "#/components/parameters/ProviderFilter"
        - $ref: "#/components/parameters/ModelFilter"
        - $ref: "#/components/parameters/EndUser"
        - $ref: "#/components/parameters/Tag"
        - $ref: "#/components/parameters/CacheMode"
        - $ref: "#/components/parameters/RequestedModel"
        - $ref: "#/components/parameters/StatusCode"
        - $ref: "#/components/parameters/ErrorType"
        - $ref: "#/components/parameters/Method"
        - $ref: "#/components/parameters/Path"
        - $ref: "#/components/parameters/Stream"
        - $ref: "#/components/parameters/LogSearch"
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}}
          content: {text/csv: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /usage/recalculate-pricing:
    post:
      operationId: recalculatePricing
      summary: Applies the current prices to all calls of the last 30 days. To keep calls whose price was right, give `start_date` after a change of price, or `only_guessed` after a guess. Budgets change only with `correct_budgets`.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Recalculation"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Recalculated"}}}
        default: {$ref: "#/components/responses/Error"}
  /cache/overview:
    get:
      operationId: getCacheOverview
      summary: Hits of the response cache and what they saved, as `summary` and `daily`.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/UserPath"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/CacheOverview"}}}
        default: {$ref: "#/components/responses/Error"}
  /auth-keys/expiring:
    get:
      operationId: getExpiringAuthKeys
      summary: The auth keys without a successor that expire within 14 days or have just done so, the earliest 2000. A PUT of `expires_at` renews one.
      x-role: viewer
      x-teams: true
      responses:
        "200":
          description: OK
          headers: {X-Total-Count: {$ref: "#/components/headers/Total"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AuthKey"}}}}
        default: {$ref: "#/components/responses/Error"}
  /teams/{id}/preview:
    post:
      operationId: previewTeam
      summary: Says who would gain or lose what if the team had these fields, or without any if it were deleted. It changes nothing.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Team"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/TeamPreview"}}}
        default: {$ref: "#/components/responses/Error"}
  /auth-keys/{id}/stats:
    get:
      operationId: getAuthKeyStats
      summary: The requests, usage and rate limits of an auth key.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AuthKeyStats"}}}
        default: {$ref: "#/components/responses/Error"}
  /auth-keys/{id}/rotate:
    post:
      operationId: rotateAuthKey
      summary: Makes a successor with the same settings and a new `value`. The old key ends after the overlap.
      x-role: operator
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/Id"
      requestBody:
        content: {application/json: {schema: {$ref: "#/components/schemas/KeyRotation"}}}
      responses:
        "201":
          description: Created
          content: {application/json: {schema: {$ref: "#/components/schemas/AuthKey"}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/keys:
    get:
      operationId: getKeyBudgets
      summary: Lists what each active key has spent of its own budget, and of the budgets for each key.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: search, in: query, description: "Part of the key's name or user path.", schema: {type: string}}
        - $ref: "#/components/parameters/AuthKeyId"
        - {name: limit, in: query, description: "200 by default, at most 2000.", schema: {type: integer}}
        - $ref: "#/components/parameters/Offset"
      responses:
        "200":
          description: OK
          headers: {X-Total-Count: {$ref: "#/components/headers/Total"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/KeyBudget"}}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/status:
    get:
      operationId: getBudgetStatus
      summary: Lists budgets with what is spent of each in its current period.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: search, in: query, description: "Part of the id.", schema: {type: string}}
        - {name: end_user, in: query, description: "Whose count a budget for each end user shows. By default that of the calls that name nobody.", schema: {type: string}}
        - {name: limit, in: query, description: "200 by default, at most 2000.", schema: {type: integer}}
        - $ref: "#/components/parameters/Offset"
      responses:
        "200":
          description: OK
          headers: {X-Total-Count: {$ref: "#/components/headers/Total"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/BudgetStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/forecast:
    get:
      operationId: getRootForecast
      summary: The budgets of the root path, with their forecasts.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: end_user, in: query, description: "Whose count a budget for each end user shows. By default that of the calls that name nobody.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/BudgetStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/forecast/{id}:
    get:
      operationId: getBudgetForecast
      summary: The budgets that cover a user path, with their forecasts.
      x-role: viewer
      x-teams: true
      parameters:
        - {name: id, in: path, required: true, description: The user path., schema: {type: string}}
        - {name: end_user, in: query, description: "Whose count a budget for each end user shows. By default that of the calls that name nobody.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/BudgetStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/settings:
    get:
      operationId: getBudgetSettings
      summary: When periods begin.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/CurrentBudgetSettings"}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: putBudgetSettings
      summary: Changes the settings that the body names. Budgets whose period moves begin a new count.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/BudgetSettings"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/CurrentBudgetSettings"}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/reset-one:
    post:
      operationId: resetBudget
      summary: Sets what is spent of one budget to zero.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/BudgetReset"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ResetCount"}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/raise:
    post:
      operationId: raiseBudget
      summary: Gives the budget of a path or a key a larger amount until a time. The count stays.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/NewBudgetRaise"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/BudgetRaiseChange"}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/undo-raise:
    post:
      operationId: undoBudgetRaise
      summary: Ends the raise of a budget now.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/RaisedBudget"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/BudgetRaiseChange"}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/release:
    post:
      operationId: releaseBudget
      summary: Frees what nodes that crashed or do not answer hold of one budget, and keeps what is known to be spent.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/BudgetRelease"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/BudgetReleased"}}}
        default: {$ref: "#/components/responses/Error"}
  /budgets/reset:
    post:
      operationId: resetBudgets
      summary: Sets what is spent of every budget to zero.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/BudgetsReset"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ResetCount"}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-keys:
    get:
      operationId: listPersonalKeys
      summary: Lists the keys that users have made for themselves.
      x-role: viewer
      parameters:
        - {name: search, in: query, description: "Part of the id, user or name.", schema: {type: string}}
        - {name: limit, in: query, description: "200 by default, at most 2000.", schema: {type: integer}}
        - $ref: "#/components/parameters/Offset"
      responses:
        "200":
          description: OK
          headers: {X-Total-Count: {$ref: "#/components/headers/Total"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PersonalKey"}}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-spending:
    get:
      operationId: listPersonalSpending
      summary: The budget of each user with recorded usage in the last month, those who have spent the largest share first.
      x-role: viewer
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}, X-Truncated: {$ref: "#/components/headers/Truncated"}}
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PersonalShare"}}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-spending/{id}:
    get:
      operationId: getPersonalSpending
      summary: The budgets of a user, by name, address or CONNECTOR:SUBJECT, and their usage in 30 days. Without access to models, `user_path` is null.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PersonalUsage"}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-keys/{id}:
    delete:
      operationId: deletePersonalKey
      summary: Deletes a user's key.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PersonalChange"}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-budgets:
    get:
      operationId: listPersonalAmounts
      summary: The people whose budget has an amount of its own.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PersonalAmount"}}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-budgets/{id}:
    put:
      operationId: setPersonalAmount
      summary: Gives a person's budget an amount in place of that of their terms. The count stays.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/PersonalAmount"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PersonalAmount"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deletePersonalAmount
      summary: Returns a person's budget to the amount of their terms.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PersonalChange"}}}
        default: {$ref: "#/components/responses/Error"}
    get:
      operationId: getPersonalBudgets
      summary: What a person, by name, address or CONNECTOR:SUBJECT, has spent of their own budget.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PersonalSpending"}}}}
        default: {$ref: "#/components/responses/Error"}
  /personal-budgets/{id}/reset:
    post:
      operationId: resetPersonalBudgets
      summary: Sets what a person has spent of their own budget to zero.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PersonalChange"}}}
        default: {$ref: "#/components/responses/Error"}
  /limits/voters:
    get:
      operationId: listVoters
      summary: The nodes of which strict limits need a majority, as this node sees them.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Voters"}}}
        default: {$ref: "#/components/responses/Error"}
  /limits/voters/drop-unreachable:
    post:
      operationId: dropUnreachableVoters
      summary: Without a majority, removes the voters that do not answer. Only for nodes that are gone for good.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/DroppedVoters"}}}
        default: {$ref: "#/components/responses/Error"}
  /providers/status:
    get:
      operationId: getProviderStatus
      summary: The health, circuit and load of each provider on this node, as `providers`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ProviderStatuses"}}}
        default: {$ref: "#/components/responses/Error"}
  /models/catalog:
    get:
      operationId: getModelCatalog
      summary: The models that this node serves, with the prices that apply now.
      x-role: viewer
      parameters:
        - {name: also, in: query, description: "Further models that their providers do not list, as provider/model with commas between them.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ModelCatalog"}}}
        default: {$ref: "#/components/responses/Error"}
  /prices:
    get:
      operationId: getPrices
      summary: The version of the built-in price catalog, and the providers whose prices were updated.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PriceLists"}}}
        default: {$ref: "#/components/responses/Error"}
  /prices/update:
    post:
      operationId: updatePrices
      summary: Replaces the price lists of the providers in a document of genai-prices, on all nodes.
      x-role: operator
      requestBody:
        required: true
        content: {application/json: {schema: {type: array, items: {type: object}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PriceUpdate"}}}
        default: {$ref: "#/components/responses/Error"}
  /prices/{id}:
    delete:
      operationId: deletePrices
      summary: Returns to the built-in prices of one provider of the catalog, or with `all` of every one.
      x-role: operator
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PriceUpdate"}}}
        default: {$ref: "#/components/responses/Error"}
  /providers/{id}/test:
    post:
      operationId: testProvider
      summary: Has every node ask this provider for its models, and says how that went. A passed test resets the provider.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ProviderTests"}}}
        default: {$ref: "#/components/responses/Error"}
  /providers/{id}/reset:
    post:
      operationId: resetProvider
      summary: Closes the circuit breakers of this provider and ends its rests, on all nodes.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ProviderStatus"}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes/refresh-models:
    post:
      operationId: refreshModelsEverywhere
      summary: Has every node ask each provider for its models again.
      x-role: operator
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ModelRefreshes"}}}
        default: {$ref: "#/components/responses/Error"}
  /playground/chat:
    post:
      operationId: chatInPlayground
      summary: A chat completion at this node's LLM gateway, with that key's rights, limits and costs.
      x-role: viewer
      parameters:
        - {name: X-Kith-Key, in: header, description: An auth key or the master key., schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {type: object}}}
      responses:
        "200":
          description: OK
          content:
            application/json: {schema: {$ref: "#/components/schemas/ChatCompletion"}}
            text/event-stream: {schema: {type: string}}
        default: {$ref: "#/components/responses/Error"}
  /cache/debug:
    post:
      operationId: explainCache
      summary: Says whether the exact cache would answer a request, and why not. No provider is called.
      x-role: operator
      parameters:
        - {name: X-Kith-Key, in: header, description: "The key that makes the request. By default the one in `headers`, else the caller's.", schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [body]
              properties:
                path: {type: string, enum: [/v1/chat/completions, /v1/responses, /v1/messages, /v1/embeddings]}
                headers: {type: object}
                body: {type: object}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/CacheExplanation"}}}
        default: {$ref: "#/components/responses/Error"}
  /runtime/refresh:
    post:
      operationId: refreshModels
      summary: Has this node ask each provider for its models again.
      x-role: operator
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ModelRefresh"}}}
        default: {$ref: "#/components/responses/Error"}
components:
  examples:
    DemoSetup:
      summary: What `kith demo` puts, so that its stand-in costs something.
      value:
        path: /model-pricing/demo%2Fstand-in
        body: {input_per_mtok: 30, output_per_mtok: 150}
  headers:
    Truncated: {description: Present when a node left out its smallest groups., schema: {type: boolean}}
  parameters:
    UserPath: {name: user_path, in: query, description: "This path and all below it.", schema: {type: string}}
    AuthKeyId: {name: auth_key_id, in: query, schema: {type: string}}
    TenantId: {name: tenant_id, in: query, schema: {type: string}}
    ProviderFilter: {name: provider, in: query, description: "A provider's name or type.", schema: {type: string}}
    ModelFilter: {name: model, in: query, description: "The provider's id of the model that answered.", schema: {type: string}}
    CacheMode: {name: cache_mode, in: query, description: "uncached, cached or all. Usage is uncached by default.", schema: {type: string}}
    EndUser: {name: end_user, in: query, schema: {type: string}}
    Tag: {name: tag, in: query, schema: {type: string}}
    RequestedModel: {name: requested_model, in: query, schema: {type: string}}
    StatusCode: {name: status_code, in: query, schema: {type: integer}}
    ErrorType: {name: error_type, in: query, schema: {type: string}}
    Method: {name: method, in: query, schema: {type: string}}
    Path: {name: path, in: query, schema: {type: string}}
    Stream: {name: stream, in: query, schema: {type: boolean}}
    Id: {description: "The `id`, percent-encoded. That of a budget is its user path, a slash and its period."}
    LogSearch: {description: "Part of a change's actor, action or target, or of a request's id, caller, path, model or error."}
    Overwrite:
      description: >-
        Writes each live row as a new edit, so that it replaces later edits and deletions. An auth key that was
        deleted or deactivated stays so.
  schemas:
    Names: {type: array, maxItems: 10000, items: {type: string, minLength: 1, maxLength: 512}}
    ModelLimits:
      type: array
      description: Further limits, each for the calls to some models. 0 means no limit.
      maxItems: 32
      items:
        type: object
        required: [model]
        properties:
          model: {type: string, minLength: 1, maxLength: 512, description: "A provider's own id or provider/model, with * for any text."}
          requests_per_minute: {type: integer, minimum: 0}
          requests_per_day: {type: integer, minimum: 0}
          tokens_per_minute: {type: integer, minimum: 0}
          tokens_per_day: {type: integer, minimum: 0}
          parallel_requests: {type: integer, minimum: 0}
    AuthKey:
      type: object
      required: [name, active, deactivated_at]
      properties:
        name: {type: string, minLength: 1, maxLength: 256}
        description: {type: string, default: ""}
        user_path: {type: [string, "null"], format: user-path, default: null}
        tenant_id: {type: string, maxLength: 256, default: default}
        allowed_providers: {$ref: "#/components/schemas/Names"}
        allowed_models: {$ref: "#/components/schemas/Names"}
        denied_models: {$ref: "#/components/schemas/Names"}
        allowed_tools:
          type: array
          description: The MCP tools that it may call, if their policies allow it. Only the role admin gives them.
          maxItems: 1000
          items: {type: string, minLength: 1, maxLength: 256}
        tool_groups: {type: array, maxItems: 1000, items: {type: string, minLength: 1, maxLength: 256}, description: "What the tools' policies see as `token.groups`."}
        tool_scopes: {type: array, maxItems: 1000, items: {type: string, minLength: 1, maxLength: 256}, description: "The scopes that the tools' policies see."}
        provider_pool_id: {type: [string, "null"], maxLength: 512, default: null}
        rate_limits:
          type: object
          description: 0 means no limit.
          properties:
            requests_per_minute: {type: integer, minimum: 0}
            requests_per_day: {type: integer, minimum: 0}
            tokens_per_minute: {type: integer, minimum: 0}
            tokens_per_day: {type: integer, minimum: 0}
            parallel_requests: {type: integer, minimum: 0}
        model_limits: {$ref: "#/components/schemas/ModelLimits"}
        budget: {type: number, minimum: 0, description: "Dollars for this key in each period. It replaces the amount of a budget for each key with that period."}
        budget_period: {type: string, enum: [monthly, weekly, daily, hourly], description: Monthly by default.}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        enabled: {type: boolean, default: true}
        expires_at: {type: [string, "null"], format: date-time, default: null}
        tags:
          type: array
          description: Each of its calls is reported under these.
          maxItems: 16
          items: {type: string, minLength: 1, maxLength: 128}
        value:
          type: string
          minLength: 16
          maxLength: 512
          description: To import an existing key. Without it Kith makes one, which only that response has.
        value_sha256: {type: string, maxLength: 64, description: "To import a key of which only the SHA-256 is known, in hex."}
        rotated_to: {type: string, readOnly: true, description: The id of its successor.}
        created_by: {type: string, readOnly: true, description: "The team's lead or the token that made it, if one did."}
        first_key_id: {type: string, readOnly: true, description: "Of a successor: the key that was rotated first."}
        redacted_value: {type: string, readOnly: true}
        active: {type: boolean, readOnly: true, description: "Enabled, not expired and not deactivated."}
        deactivated_at: {type: [string, "null"], readOnly: true}
    Team:
      type: object
      required: [allowed_models, user_path]
      properties:
        user_path: {type: string, readOnly: true, description: The id. The team has this path and all below it.}
        description: {type: string, default: ""}
        operators:
          type: array
          description: The values of `admin.roleClaim` that make a lead, who manages the team's keys.
          maxItems: 1000
          items: {type: string, minLength: 1, maxLength: 512}
          default: []
        viewers:
          type: array
          description: Those that let a person see the team's keys and spending.
          maxItems: 1000
          items: {type: string, minLength: 1, maxLength: 512}
          default: []
        allowed_models:
          type: array
          description: No call from the team's paths uses another, whatever its key says. `*` stands for all.
          maxItems: 10000
          items: {type: string, minLength: 1, maxLength: 512}
        tenant_id: {type: string, maxLength: 256, default: default, description: Of the keys that the team makes.}
        budget_ceiling: {type: number, minimum: 0, maximum: 1000000, description: "The dollars up to which a lead may raise a member's own budget on request."}
        rate_limits:
          type: object
          description: Of all calls from the team's paths together. 0 means no limit.
          properties:
            requests_per_minute: {type: integer, minimum: 0}
            requests_per_day: {type: integer, minimum: 0}
            tokens_per_minute: {type: integer, minimum: 0}
            tokens_per_day: {type: integer, minimum: 0}
            parallel_requests: {type: integer, minimum: 0}
        model_limits: {$ref: "#/components/schemas/ModelLimits"}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
    KeyRotation:
      type: object
      properties:
        overlap: {type: string, format: go-duration, default: 24h, description: How long the old key still works.}
        expires_at: {type: string, format: date-time, description: "Of the successor. By default, that of the old key."}
    PriceTier:
      type: object
      required: [up_to_mtok]
      properties:
        up_to_mtok: {type: number, minimum: 0, description: "The largest prompt, in millions of tokens. The last tier also applies beyond it."}
        input_per_mtok: {type: number, minimum: 0}
        output_per_mtok: {type: number, minimum: 0}
    PriceLists:
      type: object
      required: [built_in, updated]
      properties:
        built_in: {type: string}
        updated:
          type: array
          items:
            type: object
            required: [provider, updated_at]
            properties:
              provider: {type: string}
              updated_at: {type: string, format: date-time}
    PriceUpdate:
      type: object
      required: [changed]
      properties:
        providers: {type: integer, description: In the document.}
        models: {type: integer, description: In the document.}
        changed: {type: array, items: {type: string}, description: The providers whose lists changed.}
        ignored_prices: {type: array, items: {type: string}, description: Prices in units that this version does not count.}
        warnings: {type: array, items: {type: string}, description: The models with a price that is null and so counts as free.}
        confirmed: {type: boolean}
        waiting_for: {type: array, items: {type: string}}
    Pricing:
      type: object
      properties:
        currency: {type: string, minLength: 3, maxLength: 3, description: An ISO 4217 code. USD unless given.}
        input_per_mtok: {type: number, minimum: 0}
        output_per_mtok: {type: number, minimum: 0}
        cached_input_per_mtok: {type: number, minimum: 0}
        cache_write_per_mtok: {type: number, minimum: 0}
        reasoning_output_per_mtok: {type: number, minimum: 0}
        batch_input_per_mtok: {type: number, minimum: 0}
        batch_output_per_mtok: {type: number, minimum: 0}
        audio_input_per_mtok: {type: number, minimum: 0}
        audio_output_per_mtok: {type: number, minimum: 0}
        per_image: {type: number, minimum: 0}
        input_per_image: {type: number, minimum: 0}
        per_second_input: {type: number, minimum: 0}
        per_second_output: {type: number, minimum: 0}
        per_character_input: {type: number, minimum: 0}
        per_request: {type: number, minimum: 0}
        per_page: {type: number, minimum: 0}
        tiers: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/PriceTier"}}
    Model:
      type: object
      required: [selector, provider_name, model]
      properties:
        selector: {type: string, readOnly: true, description: "`provider/model` or `model`."}
        provider_name: {type: string, readOnly: true}
        model: {type: string, readOnly: true}
        display_name: {type: string, maxLength: 256}
        description: {type: string}
        owned_by: {type: string, maxLength: 256}
        family: {type: string, maxLength: 256}
        release_date: {type: string, maxLength: 64}
        deprecation_date: {type: string, maxLength: 64}
        categories:
          type: array
          items: {type: string, enum: [text_generation, embedding, rerank, image, audio, video, utility]}
        tags: {$ref: "#/components/schemas/Names"}
        modes: {$ref: "#/components/schemas/Names"}
        aliases: {$ref: "#/components/schemas/Names"}
        modalities: {type: object, additionalProperties: {$ref: "#/components/schemas/Names"}}
        capabilities: {type: object, additionalProperties: {type: boolean}}
        context_window: {type: integer, minimum: 0}
        max_output_tokens: {type: integer, minimum: 0}
        rankings: {type: object, additionalProperties: true, description: Any JSON. Kith only stores it.}
        pricing: {$ref: "#/components/schemas/Pricing"}
        enabled: {type: boolean, default: true}
    Alias:
      type: object
      required: [target_model, name, resolved_model, provider_type]
      properties:
        name: {type: string, readOnly: true}
        target_model: {type: string, minLength: 1, maxLength: 512}
        target_provider: {type: string, maxLength: 128, default: ""}
        other_models:
          type: array
          maxItems: 63
          items: {type: string, minLength: 1, maxLength: 512}
          description: They share the calls with `target_model`.
        fallbacks:
          type: array
          maxItems: 64
          items: {type: string, minLength: 1, maxLength: 512}
          description: Models or other aliases that are tried in order when these fail.
        strategy: {type: string, enum: [round_robin, least_loaded, weighted, random, adaptive]}
        weights: {type: object, additionalProperties: {type: number, minimum: 0}, description: By model.}
        effort: {type: string, enum: [none, minimal, low, medium, high, xhigh, max]}
        thinking_tokens: {type: integer, minimum: 1024, maximum: 1000000, description: In place of `effort`.}
        temperature: {type: number, minimum: 0, maximum: 2}
        top_p: {type: number, minimum: 0, maximum: 1}
        extra_body: {type: string, maxLength: 16384, description: "Further fields of the provider's request, as the text of a JSON object."}
        force: {type: boolean, description: Lets these four replace what the client asks for.}
        max_tokens: {type: integer, minimum: 1, maximum: 100000000, description: The most output tokens of a call.}
        guardrails: {type: array, maxItems: 64, items: {type: string, minLength: 1, maxLength: 512}}
        tags: {type: array, maxItems: 16, items: {type: string, minLength: 1, maxLength: 128}}
        description: {type: string, default: ""}
        enabled: {type: boolean, default: true}
        resolved_model: {type: string, readOnly: true}
        provider_type: {type: [string, "null"], readOnly: true}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
    Combo:
      type: object
      required: [name, models, source, readonly, primary, fallbacks, valid, errors, warnings]
      properties:
        name: {type: string, format: name, description: It is also the id.}
        description: {type: string, maxLength: 2048, default: ""}
        models: {type: array, minItems: 1, maxItems: 20, items: {type: string, minLength: 1, maxLength: 512}}
        enabled: {type: boolean, default: true}
        source: {type: string, readOnly: true}
        readonly: {type: boolean, readOnly: true}
        primary: {type: string, readOnly: true}
        fallbacks: {type: array, readOnly: true, items: {type: string}}
        valid: {type: boolean, readOnly: true}
        errors: {type: array, readOnly: true, items: {type: string}}
        warnings: {type: array, readOnly: true, items: {type: string}}
    ModelOverride:
      type: object
      required: [selector, provider_name, model]
      properties:
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        selector: {type: string, readOnly: true, description: "`/`, `provider/`, `provider/model` or `model`."}
        provider_name: {type: string, readOnly: true}
        model: {type: string, readOnly: true}
        enabled: {type: boolean, default: true}
        user_paths:
          type: array
          description: Who may use the models. An enabled override needs at least one.
          maxItems: 10000
          items: {type: string, format: user-path}
          default: []
    Guardrail:
      type: object
      required: [type, name]
      properties:
        name: {type: string, readOnly: true}
        type: {type: string, enum: [system_prompt, regex_block, pii_redact, length_limit, llm_based_altering, http, presidio, bedrock]}
        direction: {type: string, enum: [input, output, both], default: input}
        description: {type: string, default: ""}
        user_path: {type: [string, "null"], format: user-path, default: null}
        order: {type: integer, default: 0}
        on_error: {type: string, enum: [block, allow], default: block}
        on_error_if_known:
          type: string
          enum: [allow]
          readOnly: true
          description: Only in an export. It holds `on_error` for a type that release 0.3.0 does not know.
        config: {type: object, additionalProperties: true, description: See the schema `Guardrail_TYPE`., default: {}}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
    Roles: {type: array, items: {type: string, enum: [system, developer, user, assistant, tool]}}
    StreamWindow:
      type: integer
      minimum: 0
      maximum: 4096
      description: Lets a stream flow this many bytes behind the model. A longer match may pass. With 0 it waits until it is whole.
    BytesPerCall:
      type: integer
      minimum: 1000
      maximum: 500000
      default: 25000
      description: Longer texts are cut, and take several calls.
    Guardrail_system_prompt:
      title: System prompt
      type: object
      required: [content]
      properties:
        mode: {type: string, enum: [inject, override, decorator], default: inject}
        content: {type: string, minLength: 1}
    Guardrail_regex_block:
      title: Regular expressions
      type: object
      required: [patterns]
      properties:
        patterns: {type: array, minItems: 1, maxItems: 256, items: {type: string, format: regex, maxLength: 4096}}
        action: {type: string, enum: [block, sanitize], default: block}
        replacement: {type: string, default: "[REDACTED]"}
        stream_window: {$ref: "#/components/schemas/StreamWindow"}
        roles: {$ref: "#/components/schemas/Roles"}
    Guardrail_pii_redact:
      title: Redact personal data
      type: object
      properties:
        kinds:
          type: array
          items: {type: string, enum: [email, phone, ssn, credit_card, iban, credential]}
          default: [email, phone, ssn, credit_card]
        stream_window: {$ref: "#/components/schemas/StreamWindow"}
        roles: {$ref: "#/components/schemas/Roles"}
    Guardrail_length_limit:
      title: Length limit
      type: object
      properties:
        max_chars: {type: integer, minimum: 0}
        max_estimated_tokens: {type: integer, minimum: 0}
    Guardrail_llm_based_altering:
      title: Rewrite with a model
      type: object
      required: [model]
      properties:
        model: {type: string, minLength: 1, maxLength: 512}
        provider: {type: string, maxLength: 128}
        prompt: {type: string}
        roles: {$ref: "#/components/schemas/Roles"}
        skip_content_prefix: {type: string}
        max_tokens: {type: integer, minimum: 1, default: 4096}
    Guardrail_http:
      title: Ask a service
      type: object
      required: [service]
      properties:
        service: {type: string, minLength: 1, maxLength: 128, description: Its name in `llm.guardrailServices`.}
        parameters: {type: object, description: Sent along with the texts.}
        roles: {$ref: "#/components/schemas/Roles"}
    Guardrail_presidio:
      title: Presidio
      type: object
      required: [service]
      properties:
        service: {type: string, minLength: 1, maxLength: 128, description: The name of its analyzer in `llm.guardrailServices`.}
        action: {type: string, enum: [sanitize, block], default: sanitize}
        language: {type: string, minLength: 2, maxLength: 16, default: en}
        entities:
          type: array
          maxItems: 256
          items: {type: string, minLength: 1, maxLength: 64}
          description: Such as PERSON and EMAIL_ADDRESS. By default all that the analyzer knows.
        score_threshold: {type: number, minimum: 0, maximum: 1, description: Findings with a lower score do not count.}
        allow_list: {type: array, maxItems: 10000, items: {type: string}, description: Findings with exactly these texts do not count.}
        parameters: {type: object, description: "Further members of the request, such as `ad_hoc_recognizers`."}
        bytes_per_call: {$ref: "#/components/schemas/BytesPerCall"}
        roles: {$ref: "#/components/schemas/Roles"}
    Guardrail_bedrock:
      title: Bedrock Guardrails
      type: object
      required: [provider, guardrail_id, guardrail_version]
      properties:
        provider: {type: string, minLength: 1, maxLength: 128, description: A provider of the type bedrock. It gives the region and the identity.}
        guardrail_id: {type: string, minLength: 1, maxLength: 2048, description: The id or the ARN.}
        guardrail_version: {type: string, minLength: 1, maxLength: 8, description: A number or DRAFT.}
        timeout_seconds: {type: number, minimum: 0.001, maximum: 30, default: 5, description: How long one call may take.}
        bytes_per_call: {$ref: "#/components/schemas/BytesPerCall"}
        roles: {$ref: "#/components/schemas/Roles"}
    Workflow:
      type: object
      required: [workflow_payload, active, managed_default]
      properties:
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        name: {type: string, maxLength: 256, default: ""}
        description: {type: string, default: ""}
        scope_provider_name: {type: string, maxLength: 128}
        scope_model: {type: string, maxLength: 512, description: Needs scope_provider_name.}
        scope_user_path: {type: string, format: user-path}
        scope:
          type: object
          description: Another place for the three fields of the scope.
          properties:
            scope_provider_name: {type: string, maxLength: 128}
            scope_model: {type: string, maxLength: 512}
            scope_user_path: {type: string, format: user-path}
        workflow_payload:
          type: object
          properties:
            schema_version: {type: integer, minimum: 1, maximum: 1, default: 1}
            features:
              type: object
              default: {}
              properties:
                cache: {type: boolean, default: false}
                audit: {type: boolean, default: true}
                usage: {type: boolean, default: true}
                guardrails: {type: boolean, default: true}
                budget: {type: boolean, default: true}
                fallback: {type: boolean, default: true}
            guardrails:
              type: array
              maxItems: 256
              default: []
              items:
                type: object
                required: [ref]
                properties: {ref: {type: string, minLength: 1, maxLength: 512}, step: {type: integer, default: 0}}
        scope_key: {type: string, readOnly: true}
        version: {type: integer, readOnly: true}
        workflow_hash: {type: string, readOnly: true}
        active: {type: boolean, readOnly: true, description: The newest of its scope and not deactivated.}
        managed_default: {type: boolean, readOnly: true}
    Price:
      type: object
      description: Overrides fields of the model's own `pricing`.
      required: [selector, provider_name, model, base_pricing, effective_pricing, derived_pricing, overridden_fields]
      properties:
        selector: {type: string, readOnly: true, description: "`provider/model` or `model`."}
        provider_name: {type: string, readOnly: true}
        model: {type: string, readOnly: true}
        currency: {type: string, minLength: 3, maxLength: 3, description: An ISO 4217 code. USD unless given.}
        input_per_mtok: {type: number, minimum: 0}
        output_per_mtok: {type: number, minimum: 0}
        cached_input_per_mtok: {type: number, minimum: 0}
        cache_write_per_mtok: {type: number, minimum: 0}
        reasoning_output_per_mtok: {type: number, minimum: 0}
        batch_input_per_mtok: {type: number, minimum: 0}
        batch_output_per_mtok: {type: number, minimum: 0}
        audio_input_per_mtok: {type: number, minimum: 0}
        audio_output_per_mtok: {type: number, minimum: 0}
        per_image: {type: number, minimum: 0}
        input_per_image: {type: number, minimum: 0}
        per_second_input: {type: number, minimum: 0}
        per_second_output: {type: number, minimum: 0}
        per_character_input: {type: number, minimum: 0}
        per_request: {type: number, minimum: 0}
        per_page: {type: number, minimum: 0}
        tiers: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/PriceTier"}}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        base_pricing: {type: object, readOnly: true, allOf: [{$ref: "#/components/schemas/Pricing"}]}
        effective_pricing: {type: object, readOnly: true, allOf: [{$ref: "#/components/schemas/Pricing"}]}
        derived_pricing:
          type: object
          readOnly: true
          description: The further rates that Kith charges, for a selector with a provider.
          allOf: [{$ref: "#/components/schemas/Pricing"}]
        overridden_fields: {type: array, readOnly: true, items: {type: string}}
    TeamPreview:
      type: object
      required: [access, warnings]
      properties:
        access: {$ref: "#/components/schemas/AccessChanges"}
        warnings: {type: array, items: {type: string}}

    Provider:
      type: object
      required: [name, type, credential]
      properties:
        name: {type: string, format: name, description: It is also the id.}
        type: {type: string}  # its enum is kProviderTypes
        api_key:
          type: string
          writeOnly: true
          maxLength: 16384
          description: >-
            Stored sealed and never returned. A PUT without it keeps the key; an empty one removes it. For vertex it may be the JSON of a
            service account, and with Entra ID it is the client secret.
        base_url: {type: string, format: uri, description: "Required for azure, oracle and jina."}
        api_version: {type: string, maxLength: 64}
        region: {type: string, maxLength: 128, description: Required for bedrock.}
        profile: {type: string, maxLength: 256, description: For bedrock. A profile of the nodes' shared files.}
        role_arn: {type: string, maxLength: 2048, description: For bedrock. A role to assume.}
        external_id: {type: string, maxLength: 1224, description: For `role_arn`.}
        project: {type: string, maxLength: 128, description: Required for vertex.}
        location: {type: string, maxLength: 128, description: Required for vertex.}
        auth: {type: string, enum: [entra], description: For azure. `tenant_id` and `client_id` each imply it.}
        tenant_id: {type: string, maxLength: 256}
        client_id: {type: string, maxLength: 256}
        scope: {type: string, maxLength: 256, description: Of the tokens of Entra ID.}
        token_url: {type: string, format: uri, description: Where the tokens for vertex or of Entra ID are fetched.}
        models: {$ref: "#/components/schemas/Names"}
        dialects:
          type: array
          description: The APIs that the server speaks, if not those of its type.
          maxItems: 4
          items: {type: string, enum: [chat, responses, messages, gemini]}
        drop_fields: {$ref: "#/components/schemas/Names"}
        own_keys: {type: string, enum: ["off", allowed, required], description: Whether callers bring keys of their own.}
        price_factor: {type: number, minimum: 0, maximum: 100, description: "Multiplies its prices from the catalog and its guessed ones. With 0 its models are free."}
        drain_timeout:
          type: string
          format: go-duration
          description: How long a response is still read after its client has left, such as `30s`.
        timeout: {type: string, format: go-duration, description: Overrides `llm.timeout` for this provider.}
        headers:
          type: object
          description: Headers for each call to it. Unlike `api_key` they are not sealed, and every viewer can read them.
          additionalProperties: {type: string, maxLength: 4096}
        resilience:
          type: object
          description: Overrides the `resilience` of the configuration. Durations are like `500ms` or `30s`.
          properties:
            retry:
              type: object
              properties:
                max_retries: {type: integer, minimum: 0, maximum: 10}
                initial_backoff: {type: string, format: go-duration}
                max_backoff: {type: string, format: go-duration}
                backoff_factor: {type: number, minimum: 1, maximum: 10}
                jitter_factor: {type: number, minimum: 0, maximum: 1}
            circuit_breaker:
              type: object
              properties:
                failure_threshold: {type: integer, minimum: 0, maximum: 1000000}
                success_threshold: {type: integer, minimum: 1, maximum: 1000}
                timeout: {type: string, format: go-duration}
                fail_fast: {type: boolean}
        description: {type: string}
        enabled: {type: boolean, default: true}
        credential: {type: string, readOnly: true, enum: [none, sealed, unreadable]}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
    Pool:
      type: object
      required: [members, name]
      properties:
        name: {type: string, readOnly: true}
        members: {type: array, minItems: 1, maxItems: 256, items: {type: string, format: name}}
        strategy: {type: string, enum: [round_robin, least_loaded, weighted, random, adaptive], default: round_robin}
        weights: {type: object, description: By member., additionalProperties: {type: number, minimum: 0}}
        health_aware: {type: boolean, default: true}
        description: {type: string}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
    Budget:
      type: object
      required: [amount, user_path, period, period_seconds, source]
      properties:
        user_path: {type: string, readOnly: true}
        name: {type: string, readOnly: true, description: "Of an id PATH/name:NAME/PERIOD."}
        period: {type: string, readOnly: true, description: "hourly, daily, weekly, monthly or a number of seconds."}
        period_seconds: {type: integer, readOnly: true}
        source: {type: string, readOnly: true}
        amount: {type: number, minimum: 0, description: In dollars.}
        thresholds:
          type: array
          description: Percentages of the amount. Each raises an alert once in a period.
          maxItems: 16
          items: {type: integer, minimum: 1, maximum: 100}
        models:
          type: array
          description: "It covers only these, each a provider's own id or provider/model, with * for any text. Needs a name."
          maxItems: 64
          items: {type: string, minLength: 1, maxLength: 512}
        providers:
          type: array
          description: "It covers only these, with * for any text. Needs a name."
          maxItems: 64
          items: {type: string, minLength: 1, maxLength: 128}
        fallback_model: {type: string, maxLength: 512, description: "Serves the calls that this budget has no room for. Other budgets still apply."}
        per_key: {type: boolean, description: "Each key has the amount. A person's own keys and tokens share one."}
        per_end_user: {type: boolean, description: "Each end user has the amount. Needs a name."}
        max_end_users: {type: integer, minimum: 0, maximum: 10000, description: "In a period, beside those with an amount of their own. 1000 by default."}
        end_user_amounts:
          type: object
          description: Dollars by end user, in place of the amount.
          additionalProperties: {type: number, minimum: 0}
        tenant_id: {type: string, maxLength: 256, default: default, description: "`default` covers every tenant."}
        last_reset_at: {type: string, format: date-time, readOnly: true}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        description: {type: string}
    UsageEntry:
      type: object
      description: A node of release 0.2.0 leaves out `end_user`, `tags` and `billed`.
      required:
        [id, timestamp, node_id, request_id, auth_key_id, tenant_id, user_path, requested_model, provider_name,
         provider, status_code, input_tokens, output_tokens, total_tokens, stream, cache_type, total_cost, cost_source,
         model, endpoint, provider_id, cached_input_tokens, cache_write_input_tokens, reasoning_tokens, input_cost,
         output_cost, estimated]
      properties:
        id: {type: string}
        timestamp: {type: string, format: date-time}
        node_id: {type: string}
        request_id: {type: string}
        auth_key_id: {type: string}
        tenant_id: {type: string}
        user_path: {type: string}
        end_user: {type: string}
        tags: {type: array, items: {type: string}}
        requested_model: {type: string}
        provider_name: {type: string}
        provider: {type: string, description: "The provider's type."}
        status_code: {type: integer}
        input_tokens: {type: integer}
        output_tokens: {type: integer}
        total_tokens: {type: integer}
        stream: {type: boolean}
        cache_type: {type: [string, "null"]}
        total_cost: {type: [number, "null"], description: "In dollars. Of a cache hit, what it saved."}
        cost_source: {type: [string, "null"], description: "catalog, model, override, provider, estimate or no_price."}
        model: {type: string}
        endpoint: {type: string}
        provider_id: {type: string, description: "The id of the provider's response."}
        cached_input_tokens: {type: integer}
        cache_write_input_tokens: {type: integer}
        reasoning_tokens: {type: integer}
        input_cost: {type: [number, "null"]}
        output_cost: {type: [number, "null"]}
        estimated: {type: boolean, description: "A count or a rate was assumed, as when the provider's counts never came."}
        billed:
          type: [string, "null"]
          description: A JSON object with the model, tier, units and iterations that were priced, where the other fields do not show them all.
    UsagePage:
      type: object
      required: [entries, next, limit, offset, total, missing_nodes]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/UsageEntry"}}
        next: {type: [string, "null"]}
        limit: {type: integer}
        offset: {type: integer}
        total: {type: integer, description: "Each node counts up to 100,000."}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    UsageSummary:
      type: object
      required:
        [total_requests, total_input_tokens, total_output_tokens, total_tokens, total_cached_input_tokens,
         total_cache_write_input_tokens, total_input_cost, total_output_cost, total_cost, unpriced_requests,
         guessed_requests, guessed_cost, failed_requests, missing_nodes]
      properties:
        total_requests: {type: integer, description: "Calls that consumed tokens."}
        total_input_tokens: {type: integer}
        total_output_tokens: {type: integer}
        total_tokens: {type: integer}
        total_cached_input_tokens: {type: integer}
        total_cache_write_input_tokens: {type: integer}
        total_input_cost: {type: [number, "null"]}
        total_output_cost: {type: [number, "null"]}
        total_cost: {type: [number, "null"], description: "In dollars; null when no call had a price."}
        unpriced_requests: {type: integer, description: "Calls that the costs leave out, since their model has no price."}
        guessed_requests: {type: integer, description: "Calls whose model or tier has a guessed price."}
        guessed_cost: {type: number, description: "Their part of `total_cost`."}
        failed_requests: {type: integer, description: "Requests that were refused or failed."}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    UsageSums:
      type: object
      required:
        [requests, input_tokens, output_tokens, total_tokens, cached_input_tokens, cache_write_input_tokens, input_cost,
         output_cost, total_cost, unpriced_requests, guessed_requests, guessed_cost, failed_requests]
      properties:
        requests: {type: integer, description: Calls that consumed tokens.}
        input_tokens: {type: integer}
        output_tokens: {type: integer}
        total_tokens: {type: integer}
        cached_input_tokens: {type: integer}
        cache_write_input_tokens: {type: integer}
        input_cost: {type: [number, "null"]}
        output_cost: {type: [number, "null"]}
        total_cost: {type: [number, "null"], description: In dollars; null when no call had a price.}
        unpriced_requests: {type: integer, description: "Calls that the costs leave out, since their model has no price."}
        guessed_requests: {type: integer, description: Calls whose model or tier has a guessed price.}
        guessed_cost: {type: number, description: "Their part of `total_cost`."}
        failed_requests: {type: integer, description: Requests that were refused or failed.}
    IntervalUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [date]
          properties:
            date: {type: string, description: "Such as 2030-01-31, 2030-W05, 2030-01 or 2030, or the time at which an hour begins."}
    ModelUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [model, provider_name, provider]
          properties:
            model: {type: string}
            provider_name: {type: string}
            provider: {type: string, description: The provider's type.}
    ProviderUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [provider_name, provider]
          properties:
            provider_name: {type: string}
            provider: {type: string, description: The provider's type.}
    UserPathUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [user_path, person]
          properties:
            user_path: {type: string}
            person: {type: [string, "null"], description: "The address, or else the name, of the user whose own path it is. Null for a role in a team, but a lead who has signed in sees its members."}
    MonthUsage:
      type: object
      required: [month, by, lines, total, truncated, expired, missing_nodes]
      properties:
        expired: {type: boolean, description: "The month began before the retention of usage, and llm.usage.monthlySums is 0."}
        month: {type: string}
        by: {type: string}
        lines: {type: array, items: {$ref: "#/components/schemas/MonthLine"}}
        total: {$ref: "#/components/schemas/UsageSums"}
        truncated: {type: boolean, description: The smallest lines are missing.}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    MonthLine:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [month, name, label]
          properties:
            month: {type: string}
            name: {type: string, description: "The team, the person's user path, the key's id, the model or the provider."}
            label: {type: [string, "null"], description: "The person, the key's name or holder, or the model's provider."}
    TeamUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [team]
          properties:
            team: {type: string}
    AuthKeyUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [auth_key_id, name]
          properties:
            auth_key_id: {type: string, description: Empty for the master key and for bearer tokens.}
            name: {type: [string, "null"]}
            personal_key: {type: [string, "null"], description: "The name of a personal key, and its holder."}
            person: {type: [string, "null"], description: "The address, or else the name, of the user whose own key it is. Null for a role in a team, but a lead who has signed in sees its members."}
    EndUserUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [end_user]
          properties:
            end_user: {type: string}
    TagUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [tag]
          properties:
            tag: {type: string}
    PersonalModelUsage:
      allOf:
        - $ref: "#/components/schemas/UsageSums"
        - type: object
          required: [model]
          properties:
            model: {type: string}
    Recalculation:
      type: object
      required: [confirmation]
      properties:
        confirmation: {type: string, enum: [recalculate]}
        correct_budgets: {type: boolean, default: false, description: "Also corrects the current period of every budget by what its calls cost now, including those of earlier recalculations. It is safe to repeat."}
        only_guessed: {type: boolean, default: false, description: "Only the calls with a guessed price. Nodes of 0.4.0 count as missing."}
        selector: {type: string, maxLength: 512, description: "`provider/model`, `provider/` or `model`."}
        user_path: {type: string, format: user-path}
        days: {type: integer, minimum: 1, maximum: 3660, default: 30}
        start_date: {type: string, description: "The first day in UTC, such as the day on which a price changed."}
        end_date: {type: string}
    Recalculated:
      type: object
      required: [status, matched, recalculated, with_pricing, without_pricing, missing_nodes]
      properties:
        status: {type: string, enum: [ok, partial]}
        matched: {type: integer}
        recalculated: {type: integer}
        corrected_budgets: {type: integer, description: "With `correct_budgets`, how many counts have changed."}
        with_pricing: {type: integer}
        without_pricing: {type: integer}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        warnings: {type: array, items: {type: string}}
    AuthKeyStats:
      type: object
      required:
        [key, window, requests, latency, cache, usage, top_models, top_providers, top_errors, daily, rate_limit_status,
         last_used_at, missing_nodes]
      properties:
        key: {$ref: "#/components/schemas/AuthKey"}
        window: {$ref: "#/components/schemas/KeyWindow"}
        requests: {$ref: "#/components/schemas/KeyRequests"}
        latency: {$ref: "#/components/schemas/KeyLatency"}
        cache: {$ref: "#/components/schemas/KeyCache"}
        usage: {$ref: "#/components/schemas/KeyUsage"}
        top_models: {type: array, items: {$ref: "#/components/schemas/LabelCount"}}
        top_providers: {type: array, items: {$ref: "#/components/schemas/LabelCount"}}
        top_errors: {type: array, items: {$ref: "#/components/schemas/LabelCount"}}
        daily: {type: array, items: {$ref: "#/components/schemas/KeyDay"}}
        rate_limit_status: {type: object, additionalProperties: {$ref: "#/components/schemas/RateLimitStatus"}, description: By limit.}
        last_used_at: {type: [string, "null"], format: date-time}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    KeyWindow:
      type: object
      required: [start_date, end_date, days, timezone]
      properties:
        start_date: {type: string}
        end_date: {type: string}
        days: {type: integer}
        timezone: {type: string}
    KeyRequests:
      type: object
      required:
        [total, success_count, client_error_count, server_error_count, error_count, stream_count, success_rate,
         error_rate]
      properties:
        total: {type: integer}
        success_count: {type: integer}
        client_error_count: {type: integer}
        server_error_count: {type: integer}
        error_count: {type: integer}
        stream_count: {type: integer}
        success_rate: {type: number}
        error_rate: {type: number}
    KeyLatency:
      type: object
      required: [min_ns, avg_ns, max_ns]
      properties:
        min_ns: {type: integer}
        avg_ns: {type: integer}
        max_ns: {type: integer}
    KeyCache:
      type: object
      required: [exact_hits, total_hits, misses, hit_rate]
      properties:
        exact_hits: {type: integer}
        total_hits: {type: integer}
        misses: {type: integer}
        hit_rate: {type: number}
    KeyUsage:
      type: object
      description: Without the hits of the cache.
      required:
        [total_requests, input_tokens, output_tokens, total_tokens, cached_input_tokens, cache_write_input_tokens,
         input_cost, output_cost, total_cost, unpriced_requests, guessed_requests, guessed_cost, failed_requests]
      properties:
        total_requests: {type: integer, description: Calls that consumed tokens.}
        input_tokens: {type: integer}
        output_tokens: {type: integer}
        total_tokens: {type: integer}
        cached_input_tokens: {type: integer}
        cache_write_input_tokens: {type: integer}
        input_cost: {type: [number, "null"]}
        output_cost: {type: [number, "null"]}
        total_cost: {type: [number, "null"], description: In dollars; null when no call had a price.}
        unpriced_requests: {type: integer, description: "Calls that the costs leave out, since their model has no price."}
        guessed_requests: {type: integer, description: Calls whose model or tier has a guessed price.}
        guessed_cost: {type: number, description: "Their part of `total_cost`."}
        failed_requests: {type: integer, description: Requests that were refused or failed.}
    KeyDay:
      type: object
      required: [date, requests, errors, cache_hits]
      properties:
        date: {type: string}
        requests: {type: integer}
        errors: {type: integer}
        cache_hits: {type: integer}
    LabelCount:
      type: object
      required: [label, count]
      properties:
        label: {type: string}
        count: {type: integer}
    RateLimitStatus:
      type: object
      required: [limit, used, reserved, remaining]
      properties:
        limit: {type: integer}
        used: {type: integer}
        reserved: {type: integer}
        remaining: {type: integer}
        reset_at: {type: string, format: date-time, description: A limit on parallel calls has none.}
    CacheOverview:
      type: object
      required: [summary, daily, missing_nodes]
      properties:
        summary: {$ref: "#/components/schemas/CacheSummary"}
        daily: {type: array, items: {$ref: "#/components/schemas/CacheDay"}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    CacheSummary:
      type: object
      required: [total_hits, exact_hits, total_input_tokens, total_output_tokens, total_tokens, total_saved_cost]
      properties:
        total_hits: {type: integer}
        exact_hits: {type: integer}
        total_input_tokens: {type: integer}
        total_output_tokens: {type: integer}
        total_tokens: {type: integer}
        total_saved_cost: {type: [number, "null"], description: In dollars; null when no call had a price.}
    CacheDay:
      type: object
      required: [date, hits, exact_hits, input_tokens, output_tokens, total_tokens, saved_cost]
      properties:
        date: {type: string}
        hits: {type: integer}
        exact_hits: {type: integer}
        input_tokens: {type: integer}
        output_tokens: {type: integer}
        total_tokens: {type: integer}
        saved_cost: {type: [number, "null"]}
    CacheExplanation:
      type: object
      required: [path, cache_type, streaming, cacheable, hit]
      properties:
        path: {type: string}
        cache_type: {type: string, enum: [exact]}
        streaming: {type: boolean}
        cacheable: {type: boolean}
        hit: {type: boolean}
        miss_reason: {type: string}
        exact_cache_key: {type: string, description: Of a request that is cacheable.}
        exact_ttl_seconds: {type: integer}
    BudgetStatus:
      allOf:
        - $ref: "#/components/schemas/Budget"
        - $ref: "#/components/schemas/BudgetPeriod"
    BudgetPeriod:
      type: object
      required:
        [period_start, period_end, spent, presumed, reserved, remaining, usage_ratio, projected_spend, exhausted_at]
      properties:
        period_start: {type: string, format: date-time}
        period_end: {type: string, format: date-time}
        end_users: {type: integer, description: "How many count towards `max_end_users` in this period."}
        end_user: {type: string, description: Whose count the following fields show. Empty for the calls that name nobody.}
        end_user_amount: {type: number}
        raise: {$ref: "#/components/schemas/BudgetRaise"}
        spent: {type: number}
        presumed: {type: number, description: "The part of `spent` that was charged for calls lost with a node."}
        reserved: {type: number, description: "For calls in flight, or by a node that cannot be reached and is not given up yet."}
        remaining: {type: number}
        usage_ratio: {type: number}
        projected_spend: {type: number, description: "By the end of the period, at the pace so far."}
        exhausted_at: {type: [string, "null"], format: date-time, description: When the amount runs out at that pace; null if it lasts.}
    BudgetReleased:
      type: object
      required: [released]
      properties:
        released: {type: number, description: In dollars.}
    KeyBudget:
      type: object
      required: [auth_key_id, name, user_path, budget_id, amount, spent, reserved, remaining, period_end]
      properties:
        auth_key_id: {type: string}
        name: {type: string}
        user_path: {type: string}
        budget_id: {type: string, description: "/key:ID/PERIOD for a budget that only the key states."}
        raise: {$ref: "#/components/schemas/BudgetRaise"}
        amount: {type: number}
        spent: {type: number}
        reserved: {type: number}
        remaining: {type: number}
        period_end: {type: string, format: date-time}
    BudgetSettings:
      type: object
      description: By the clocks of the time zone.
      properties:
        time_zone: {type: string, minLength: 1, maxLength: 100, description: "A name such as Europe/Berlin. UTC by default."}
        daily_reset_hour: {type: integer, minimum: 0, maximum: 23}
        daily_reset_minute: {type: integer, minimum: 0, maximum: 59}
        weekly_reset_weekday: {type: integer, minimum: 0, maximum: 6, description: "Sunday is 0. Monday by default."}
        weekly_reset_hour: {type: integer, minimum: 0, maximum: 23}
        weekly_reset_minute: {type: integer, minimum: 0, maximum: 59}
        monthly_reset_day: {type: integer, minimum: 1, maximum: 31, description: "A shorter month takes its last day."}
        monthly_reset_hour: {type: integer, minimum: 0, maximum: 23}
        monthly_reset_minute: {type: integer, minimum: 0, maximum: 59}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    CurrentBudgetSettings:
      allOf: [{$ref: "#/components/schemas/BudgetSettings"}]
      required:
        [time_zone, daily_reset_hour, daily_reset_minute, weekly_reset_weekday, weekly_reset_hour, weekly_reset_minute,
         monthly_reset_day, monthly_reset_hour, monthly_reset_minute]
    RaisedBudget:
      type: object
      properties:
        budget_id: {type: string, maxLength: 512, description: "Such as /team/monthly. A key with one budget needs none."}
        auth_key_id: {type: string, maxLength: 512, description: "For a key's own budget, or its part of a budget for each key."}
    NewBudgetRaise:
      type: object
      required: [amount]
      properties:
        budget_id: {type: string, maxLength: 512, description: "Such as /team/monthly. A key with one budget needs none."}
        auth_key_id: {type: string, maxLength: 512, description: "For a key's own budget, or its part of a budget for each key."}
        amount: {type: number, minimum: 0, description: "In dollars for each period, in place of the usual amount."}
        expires_at: {type: string, format: date-time, description: By default the end of the present period.}
    BudgetRaise:
      type: object
      description: A raise in force. The `amount` of the budget's status is then that of the raise.
      required: [amount, usual_amount, expires_at]
      properties:
        amount: {type: number}
        usual_amount: {type: number}
        expires_at: {type: string, format: date-time}
    BudgetRaiseChange:
      type: object
      required: [budget_id, confirmed, waiting_for]
      properties:
        budget_id: {type: string}
        raise: {$ref: "#/components/schemas/BudgetRaise"}
        confirmed: {type: boolean}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    BudgetReset:
      type: object
      required: [user_path]
      properties:
        user_path: {type: string, format: user-path}
        period: {type: string}
        period_seconds: {type: integer, minimum: 1, description: "In place of `period`."}
        name: {type: string, format: name, maxLength: 64, description: Of a budget that has one.}
    BudgetRelease:
      type: object
      required: [user_path]
      properties:
        user_path: {type: string, format: user-path}
        period: {type: string}
        period_seconds: {type: integer, minimum: 1, description: "In place of `period`."}
        name: {type: string, format: name, maxLength: 64, description: Of a budget that has one.}
        end_user: {type: string, description: Of a budget for each end user.}
        auth_key_id: {type: string, description: Of a budget for each key.}
    PersonalKey:
      type: object
      required: [person, id, user, name, redacted_value, created, expires_at, rotated]
      properties:
        person: {type: [string, "null"], readOnly: true, description: "The user's address, or else their name."}
        id: {type: string}
        user: {type: string, description: "CONNECTOR:SUBJECT."}
        name: {type: string}
        redacted_value: {type: string}
        created: {type: string}
        expires_at: {type: string, description: The user's present terms may end it earlier.}
        rotated: {type: boolean}
        revoked: {type: boolean, description: "Present once a disable, a new password or a reset of factors has ended it."}
        allowed_tools: {type: array, items: {type: string}, description: Absent from a key that was made without tools.}
    PersonalSpending:
      type: object
      required: [user, period, spent, period_end]
      properties:
        user: {type: string, description: "Whom the name stood for, as CONNECTOR:SUBJECT."}
        period: {type: string}
        spent: {type: number, description: In dollars.}
        period_end: {type: string}
        amount: {type: number, description: Only where the person has an amount of their own.}
    PersonalShare:
      type: object
      required: [user, person, amount, spent, spent_percent, period_end]
      properties:
        user: {type: string, description: "As CONNECTOR:SUBJECT."}
        person: {type: [string, "null"], readOnly: true, description: "The user's address, or else their name."}
        amount: {type: number, description: In dollars.}
        spent: {type: number}
        spent_percent: {type: integer}
        period_end: {type: string}
    PersonalUsage:
      type: object
      description: Without access to models, `user_path` is null and only `user` is beside it.
      required: [user, user_path]
      properties:
        user: {type: string, description: "Whom the name stood for, as CONNECTOR:SUBJECT."}
        user_path: {type: [string, "null"]}
        budgets: {type: array, items: {$ref: "#/components/schemas/PersonalBudget"}}
        usage: {type: array, items: {$ref: "#/components/schemas/PersonalModelUsage"}}
        usage_by_day: {type: array, items: {$ref: "#/components/schemas/IntervalUsage"}}
        usage_is_partial: {type: boolean, description: "A node did not answer, or left out its smallest groups."}
    PersonalBudget:
      type: object
      required: [id, personal, amount, spent, remaining, period_end]
      properties:
        id: {type: string}
        personal: {type: boolean, description: "It is the person's own, and not one of a path above."}
        amount: {type: number}
        spent: {type: number}
        remaining: {type: number}
        period_end: {type: string, format: date-time}
        models: {type: array, items: {type: string}}
        providers: {type: array, items: {type: string}}
        fallback_model: {type: string}
        end_user: {type: string}
        per_key: {type: boolean}
    PersonalAmount:
      type: object
      required: [amount, user]
      properties:
        user: {type: string, readOnly: true}
        person: {type: [string, "null"], readOnly: true, description: "The user's address, or else their name."}
        amount: {type: number, minimum: 0, description: "In dollars, for each period of the person's terms."}
        expires_at: {type: string, format: date-time, description: From then on the amount of the terms holds again.}
        requested: {type: boolean, readOnly: true, description: The person has asked for it.}
        warnings: {type: array, readOnly: true, description: In the response to a write., items: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    PersonalChange:
      type: object
      required: [confirmed, waiting_for]
      properties:
        user: {type: string, description: "Only for a budget. Whom the name stood for, as CONNECTOR:SUBJECT."}
        confirmed: {type: boolean}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    BudgetsReset:
      type: object
      required: [confirmation]
      properties:
        confirmation: {type: string, enum: [reset]}
    ResetCount:
      type: object
      required: [reset, confirmed, waiting_for]
      properties:
        reset: {type: integer}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Voters:
      type: object
      required: [node_id, has_quorum, shares, voters]
      properties:
        node_id: {type: string}
        has_quorum: {type: boolean}
        shares: {type: integer, description: "Among how many regions, or nodes of a pair, the limits are divided. 0 if they are not."}
        standby_share: {type: integer, description: The percentage of each limit that a standby region has. Absent while the shares are equal.}
        voters: {type: array, items: {$ref: "#/components/schemas/Voter"}}
    Voter:
      type: object
      required: [node_id, state, reachable]
      properties:
        node_id: {type: string}
        state: {type: string, enum: [joining, voting, leaving]}
        reachable: {type: boolean}
    DroppedVoters:
      type: object
      required: [dropped]
      properties:
        dropped: {type: array, items: {type: string}}
    ModelCatalog:
      type: object
      required: [price_catalog, models]
      properties:
        price_catalog: {type: string, description: Its name and version.}
        models: {type: array, items: {$ref: "#/components/schemas/ServedModel"}}
    ServedModel:
      type: object
      required: [id, provider_name, provider_type, model, price_source, pricing, catalog_model]
      properties:
        id: {type: string, description: As provider/model.}
        provider_name: {type: string}
        provider_type: {type: string}
        model: {type: string}
        price_source: {type: string, description: "catalog, model, override, provider, estimate or no_price."}
        pricing: {oneOf: [{$ref: "#/components/schemas/Pricing"}, {type: "null"}]}
        catalog_model: {type: [string, "null"], description: The model of the catalog whose price it has.}
    ModelCategory:
      type: object
      required: [category, count]
      properties:
        category: {type: string}
        count: {type: integer}
    ProviderStatuses:
      type: object
      required: [node_id, providers, usual_paths, configured_names]
      properties:
        node_id: {type: string}
        usual_paths: {type: object, additionalProperties: {type: string}, description: "By the type of provider, the path that its `base_url` usually has."}
        configured_names:
          type: array
          description: The aliases, combos and pools of the configuration. A record of the same name hides one.
          items:
            type: object
            required: [kind, name, targets]
            properties:
              kind: {type: string, enum: [alias, combo, pool]}
              name: {type: string}
              targets: {type: array, items: {type: string}}
        providers: {type: array, items: {$ref: "#/components/schemas/ProviderStatus"}}
    ProviderStatus:
      type: object
      required:
        [name, type, source, base_url, identity, healthy, problem, circuit, outages, model_count, discovered_at,
         discovery_error, active_requests, total_requests, total_errors, latency_ewma_us, last_error,
         configured_models, price_factor, has_key]
      properties:
        name: {type: string}
        type: {type: string}
        source: {type: string, enum: [admin, config]}
        base_url: {type: [string, "null"]}
        identity: {type: [string, "null"], description: As whom this node calls a cloud's provider.}
        healthy: {type: boolean}
        problem: {type: [string, "null"], description: Why it cannot be called at all.}
        circuit: {$ref: "#/components/schemas/Circuit"}
        outages: {type: array, items: {$ref: "#/components/schemas/Outage"}}
        model_count: {type: integer}
        discovered_at: {type: [string, "null"], format: date-time}
        discovery_error: {type: [string, "null"]}
        active_requests: {type: integer}
        total_requests: {type: integer}
        total_errors: {type: integer}
        latency_ewma_us: {type: integer}
        last_error: {type: [string, "null"]}
        configured_models: {type: array, items: {type: string}}
        price_factor: {type: number}
        has_key: {type: boolean}
        fallbacks: {type: array, items: {type: string}, description: In the list. What the rule `NAME/*` of `llm.fallback.rules` names.}
        variables:
          type: object
          description: In the list. For each key of the provider that a variable of this node overrides, the variable's name.
          additionalProperties: {type: string}
        declared_by_variables: {type: boolean, description: In the list. The provider stays without its block in the configuration.}
        hides_configured: {type: boolean, description: In the list. The configuration has a provider of this record's name.}
    Circuit: {type: string, enum: [closed, open, half_open]}
    Outage:
      type: object
      required: [model, circuit, for_all_callers, rests_until, rest_status]
      properties:
        model: {type: [string, "null"], description: Null for the whole provider.}
        circuit: {$ref: "#/components/schemas/Circuit"}
        for_all_callers: {type: boolean}
        rests_until: {type: [string, "null"], format: date-time}
        rest_status: {type: [integer, "null"], description: The provider's status that began the rest.}
    ProviderTests:
      type: object
      required: [nodes, missing_nodes]
      properties:
        nodes: {type: array, items: {$ref: "#/components/schemas/ProviderTest"}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    ProviderTest:
      type: object
      required: [node_id, status, error]
      properties:
        node_id: {type: string}
        status: {type: string, enum: [ok, failed, untested]}
        error: {type: [string, "null"]}
        model_count: {type: integer, description: Absent where the node does not have the provider.}
        identity: {type: string, description: As whom the node calls a cloud's provider.}
    ModelRefresh:
      type: object
      required: [status, model_count, provider_count, steps]
      properties:
        status: {type: string, enum: [ok, partial]}
        model_count: {type: integer}
        provider_count: {type: integer}
        steps: {type: array, items: {$ref: "#/components/schemas/ModelRefreshStep"}}
    ModelRefreshStep:
      type: object
      required: [name, status, error, model_count]
      properties:
        name: {type: string, description: Of the provider.}
        status: {type: string, enum: [ok, failed]}
        error: {type: [string, "null"]}
        model_count: {type: integer}
    ModelRefreshes:
      type: object
      required: [nodes, missing_nodes]
      properties:
        nodes: {type: array, items: {$ref: "#/components/schemas/NodeModelRefresh"}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    NodeModelRefresh:
      type: object
      description: A node that serves no models has only `error` beside its id.
      required: [node_id]
      properties:
        node_id: {type: string}
        status: {type: string, enum: [ok, partial]}
        model_count: {type: integer}
        provider_count: {type: integer}
        steps: {type: array, items: {$ref: "#/components/schemas/ModelRefreshStep"}}
        error: {type: string}
    GatewaySwitches:
      type: object
      required:
        [EDITION, FEATURE_FALLBACK_MODE, LOGGING_ENABLED, USAGE_ENABLED, USAGE_PRICING_RECALCULATION_ENABLED,
         BUDGETS_ENABLED, GUARDRAILS_ENABLED, CACHE_ENABLED, SEMANTIC_CACHE_ENABLED]
      properties:
        EDITION: {type: string}
        FEATURE_FALLBACK_MODE: {type: string, enum: ["off", manual, auto]}
        LOGGING_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
        USAGE_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
        USAGE_PRICING_RECALCULATION_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
        BUDGETS_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
        GUARDRAILS_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
        CACHE_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
        SEMANTIC_CACHE_ENABLED: {$ref: "#/components/schemas/GatewaySwitch"}
    GatewaySwitch: {type: string, enum: ["on", "off"]}
    GatewayFeatures:
      type: object
      required: [features]
      properties:
        features: {type: array, items: {$ref: "#/components/schemas/GatewayFeature"}}
    GatewayFeature:
      type: object
      required: [key, label, configured, available, effective]
      properties:
        key: {type: string}
        label: {type: string}
        configured: {type: boolean}
        available: {type: boolean}
        effective: {type: boolean}
    GuardrailType:
      type: object
      required: [type, label, defaults, schema]
      properties:
        type: {type: string}
        label: {type: string}
        defaults: {type: object, additionalProperties: true, description: By field of its config.}
        schema: {type: object, additionalProperties: true, description: The JSON Schema of its config.}
    PriceImport:
      anyOf:
        - $ref: "#/components/schemas/Imported"
        - $ref: "#/components/schemas/PriceFileImport"
    PriceFileImport:
      type: object
      required: [mode, applied, added_keys, changed_keys, removed_keys, ignored_fields]
      properties:
        mode: {type: string, enum: [dry_run, merge, replace]}
        applied: {type: boolean}
        added_keys: {type: array, items: {type: string}}
        changed_keys: {type: array, items: {type: string}}
        removed_keys: {type: array, items: {type: string}}
        ignored_fields: {type: array, items: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    ChatCompletion:
      type: object
      description: As OpenAI's API has it. It is the provider's, which may add fields or leave some out.
      properties:
        id: {type: string}
        model: {type: string}
        choices: {type: array, items: {type: object, additionalProperties: true, description: As the provider has written it.}}
      additionalProperties: true
    AuditPage:
      properties:
        entries:
          items:
            oneOf:
              - $ref: "#/components/schemas/AuditEntry"
              - $ref: "#/components/schemas/LoggedRequest"
    LoggedRequest:
      type: object
      description: Only a request that is read alone has its bodies. A node of release 0.2.0 leaves out `end_user` and `tags`.
      required:
        [kind, id, timestamp, node_id, client_ip, request_id, auth_key_id, tenant_id, user_path, requested_model,
         provider_name, provider, status_code, input_tokens, output_tokens, total_tokens, stream, cache_type,
         total_cost, cost_source, auth_method, subject, user_agent, method, path, resolved_model, workflow_version_id,
         error_type, error_message, duration_ns]
      properties:
        kind: {type: string, enum: [request]}
        id: {type: string}
        timestamp: {type: string, format: date-time}
        node_id: {type: string}
        client_ip: {type: string}
        request_id: {type: string}
        auth_key_id: {type: string}
        tenant_id: {type: string}
        user_path: {type: string}
        end_user: {type: string}
        tags: {type: array, items: {type: string}}
        requested_model: {type: string}
        provider_name: {type: string}
        provider: {type: string, description: "The provider's type."}
        status_code: {type: integer}
        input_tokens: {type: integer}
        output_tokens: {type: integer}
        total_tokens: {type: integer}
        stream: {type: boolean}
        cache_type: {type: [string, "null"]}
        total_cost: {type: [number, "null"], description: "In dollars. Of a cache hit, what it saved."}
        cost_source: {type: [string, "null"], description: "catalog, model, override, provider, estimate or no_price."}
        auth_method: {type: string}
        subject: {type: string}
        user_agent: {type: string}
        method: {type: string}
        path: {type: string}
        resolved_model: {type: string}
        workflow_version_id: {type: string}
        error_type: {type: string}
        error_message: {type: string}
        request_body: {type: string}
        provider_request_body: {type: string, description: With `llm.audit.logProviderRequests`.}
        response_body: {type: string}
        duration_ns: {type: integer}
    RequestPage:
      type: object
      required: [entries, next, limit, offset, total, missing_nodes]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/LoggedRequest"}}
        next: {type: [string, "null"]}
        limit: {type: integer}
        offset: {type: integer}
        total: {type: integer, description: "Each node counts up to 100,000."}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    Conversation:
      type: object
      required: [anchor_id, truncated, entries]
      properties:
        anchor_id: {type: string}
        truncated: {type: boolean, description: It may have further turns.}
        entries: {type: array, items: {$ref: "#/components/schemas/LoggedRequest"}}
