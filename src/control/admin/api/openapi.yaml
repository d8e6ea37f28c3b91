# The admin API. The program embeds this file, adds what its modes declare (document.cpp), serves the whole as JSON, and
# validates request bodies against its schemas. The tests check responses against them (tools/runner/contract.py).
openapi: 3.1.0
info:
  title: Kith admin API
  version: "1"
  description: >-
    Manages the rows that all nodes of a cluster share, and the node itself. `x-role` is the least role that an
    operation needs; the master key has the role admin. A role in a team reaches only the operations with
    `x-teams`, and there only what is that team's. Request bodies may repeat read-only fields, which are
    ignored, and null stands for a field that is left out. Any other unknown field is refused with 400.
    A later release may add fields to a response.
servers:
  - url: /admin/api/v1
security:
  - bearer: []
  - apiKey: []
  - session: []
paths:
  /auth/me:
    get:
      operationId: getCaller
      summary: Who the caller is.
      x-role: viewer
      x-teams: true
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Caller"}}}
        default: {$ref: "#/components/responses/Error"}
  /auth/methods:
    get:
      operationId: getLoginMethods
      summary: How one can sign in. Needs no credentials.
      x-role: none
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/LoginMethods"}}}
        default: {$ref: "#/components/responses/Error"}
  /auth/login:
    get:
      operationId: login
      summary: Signs in through `admin.connector`, then redirects to the dashboard.
      x-role: none
      responses:
        "302":
          description: Redirect
        default: {$ref: "#/components/responses/Error"}
  /auth/logout:
    post:
      operationId: logout
      summary: Ends the browser's session, also at its provider, then redirects to the dashboard.
      x-role: none
      responses:
        "302":
          description: Redirect
        default: {$ref: "#/components/responses/Error"}
  /openapi.json:
    get:
      operationId: getOpenApi
      summary: This document.
      x-role: viewer
      x-teams: true
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/OpenApiDocument"}}}
        default: {$ref: "#/components/responses/Error"}
  /cluster/status:
    get:
      operationId: getClusterStatus
      summary: The cluster that holds the rows.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ClusterStatus"}}}
        default: {$ref: "#/components/responses/Error"}
  /cluster/nodes:
    get:
      operationId: listNodes
      summary: Its nodes, online and offline. Empty without a cluster.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Node"}}}}
        default: {$ref: "#/components/responses/Error"}
  /storage:
    get:
      operationId: getStorage
      summary: This node's database, and the count and digest of each kind of row.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Storage"}}}
        default: {$ref: "#/components/responses/Error"}
  /storage/accept-loss:
    post:
      operationId: acceptStorageLoss
      summary: Opens what damage has shut on every member, to go on with the rows and counts that are left.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AcceptedLoss"}}}
        default: {$ref: "#/components/responses/Error"}
  /export:
    get:
      operationId: exportRows
      summary: All rows, tombstones included, one on each line.
      x-role: admin
      parameters:
        - {name: kind, in: query, description: "Only rows of this kind.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/ExportedRow"}}}
        default: {$ref: "#/components/responses/Error"}
  /apply:
    post:
      operationId: applyRows
      summary: Makes the rows match a document of up to 8 MiB, in one write. A bad entry refuses the whole request.
      x-role: admin
      parameters:
        - {name: dry_run, in: query, description: Only lists the changes., schema: {type: boolean}}
        - {name: prune, in: query, description: Ends the other rows of the document's resources., schema: {type: boolean}}
        - {name: plan, in: query, description: Of a dry run. Other changes than its own get 409., schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: By resource and then by name, the fields of each row.
              additionalProperties: {type: object, additionalProperties: {type: object}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AppliedRows"}}}
        default: {$ref: "#/components/responses/Error"}
  /import:
    post:
      operationId: importRows
      summary: Merges up to 64 MiB of an export. A bad line refuses the whole request.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Overwrite"
      requestBody:
        required: true
        content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/ExportedRow"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Imported"}}}
        default: {$ref: "#/components/responses/Error"}
  /backups:
    get:
      operationId: listBackups
      summary: The backups of all reachable nodes, newest first. X-Missing-Nodes names the others.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Backup"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createBackup
      summary: Writes a backup of the whole cluster to this node's disk.
      x-role: admin
      responses:
        "201":
          description: Created
          content: {application/json: {schema: {$ref: "#/components/schemas/Backup"}}}
        default: {$ref: "#/components/responses/Error"}
  /backups/{id}:
    put:
      operationId: uploadBackup
      summary: Stores a backup on this node, in pieces of at most 16 MiB, and checks it.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: offset, in: query, description: Where this piece begins., schema: {type: integer}}
        - {name: more, in: query, description: Another piece follows., schema: {type: boolean}}
      requestBody: {required: true, content: {application/vnd.sqlite3: {schema: {type: string}}}}
      responses:
        "201":
          description: Created
          content: {application/json: {schema: {$ref: "#/components/schemas/Backup"}}}
        "202":
          description: The piece is stored
          content: {application/json: {schema: {$ref: "#/components/schemas/Backup"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteBackup
      summary: Deletes a backup, on whichever node it is.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/DeletedBackup"}}}
        default: {$ref: "#/components/responses/Error"}
  /backups/{id}/download:
    get:
      operationId: downloadBackup
      summary: The file of a backup, from whichever node has it.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/vnd.sqlite3: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /backups/{id}/restore:
    post:
      operationId: restoreBackup
      summary: Merges a backup into the cluster. Nothing that is revoked comes back, and nothing counts twice.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: overwrite, in: query, description: "As for an import, but true by default.", schema: {type: boolean}}
        - {name: dry_run, in: query, description: Checks and reports without a change., schema: {type: boolean}}
        - {name: skip_sealed, in: query, description: Goes on without what no key opens., schema: {type: boolean}}
        - {name: rehearsal, in: query, description: Makes this cluster a copy for tests that cannot disturb the original or its users., schema: {type: boolean}}
        - {name: any_region, in: query, description: Also takes what is of nodes that this region has never had., schema: {type: boolean}}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RestoreKeys"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Restored"}}}
        default: {$ref: "#/components/responses/Error"}
  /audit/log:
    get:
      operationId: getAuditLog
      summary: The changes of all reachable nodes, newest first.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/LogSearch"
        - {name: kind, in: query, schema: {type: string, enum: [change]}}
        - {name: names, in: query, description: "Adds `actor_user`, `target_user` and `target_name`.", schema: {type: boolean}}
        - {name: limit, in: query, description: "25 by default, at most 100.", schema: {type: integer}}
        - $ref: "#/components/parameters/Before"
        - $ref: "#/components/parameters/LogOffset"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AuditPage"}}}
        default: {$ref: "#/components/responses/Error"}
  /audit/log/events:
    get:
      operationId: streamAuditLog
      summary: The new entries of all members as server-sent events, for 15 minutes. It takes the filters of the log, and is also served as /audit/log/stream.
      x-role: operator
      responses:
        "200":
          description: OK
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /audit/log/export:
    get:
      operationId: exportAuditLog
      summary: The same as CSV, without pages.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Days"
        - $ref: "#/components/parameters/StartDate"
        - $ref: "#/components/parameters/EndDate"
        - $ref: "#/components/parameters/LogSearch"
        - {name: kind, in: query, schema: {type: string, enum: [change]}}
      responses:
        "200":
          description: OK
          headers: {X-Missing-Nodes: {$ref: "#/components/headers/MissingNodes"}}
          content: {text/csv: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /members:
    get:
      operationId: getMembers
      summary: What `kith members -o json` prints.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Members"}}}
        default: {$ref: "#/components/responses/Error"}
  /health:
    get:
      operationId: getHealth
      summary: The node's `status`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/NodeHealth"}}}
        default: {$ref: "#/components/responses/Error"}
  /status:
    get:
      operationId: getStatus
      summary: What `kith status` says of this node, with what needs attention as `warnings` and `warning_details`, and at the other members as `member_warnings`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/NodeStatus"}}}
        default: {$ref: "#/components/responses/Error"}
  /incidents:
    get:
      operationId: listIncidents
      summary: What was lost or overruled in the cluster, as `incidents`, acknowledged or not.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Incidents"}}}
        default: {$ref: "#/components/responses/Error"}
  /incidents/acknowledge:
    post:
      operationId: acknowledgeIncidents
      summary: Ends the warnings about incidents at every node, and returns their number as `acknowledged`.
      x-role: admin
      parameters:
        - {name: code, in: query, description: "Those with this code.", schema: {type: string}}
        - {name: all, in: query, description: "All of them.", schema: {type: boolean}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AcknowledgedIncidents"}}}
        default: {$ref: "#/components/responses/Error"}
  /apps:
    get:
      operationId: listApps
      summary: The apps that this node serves, and the health of their upstreams.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Apps"}}}
        default: {$ref: "#/components/responses/Error"}
  /metrics:
    get:
      operationId: getMetrics
      summary: This node's `node_id`, and its metrics as Prometheus `text`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Metrics"}}}
        default: {$ref: "#/components/responses/Error"}
  /departed/{id}:
    delete:
      operationId: forgetNode
      summary: Forgets a node that is gone, by its mesh id or name.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ForgottenNode"}}}
        default: {$ref: "#/components/responses/Error"}
  /sessions:
    get:
      operationId: listSessions
      summary: What `kith sessions list -o json` prints.
      x-role: viewer
      parameters:
        - {name: user, in: query, schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Sessions"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: endSessions
      summary: Ends the sessions of a user, of a connector, or of everybody.
      x-role: operator
      parameters:
        - {name: user, in: query, schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: everybody, in: query, schema: {type: boolean}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/EndedSessions"}}}
        default: {$ref: "#/components/responses/Error"}
  /sessions/{id}:
    get:
      operationId: getSession
      summary: One session, by its reference.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/SessionDetails"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: endSession
      summary: Ends one session.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/EndedSessions"}}}
        default: {$ref: "#/components/responses/Error"}
  /clients:
    get:
      operationId: listClients
      summary: The clients of the OpenID provider.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Clients"}}}
        default: {$ref: "#/components/responses/Error"}
  /grants:
    get:
      operationId: listGrants
      summary: The grants of the OpenID provider.
      x-role: viewer
      parameters:
        - {name: client, in: query, schema: {type: string}}
        - {name: user, in: query, schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Grants"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: revokeGrants
      summary: Revokes the grants of a client.
      x-role: operator
      parameters:
        - {name: client, in: query, schema: {type: string}}
        - {name: user, in: query, schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/RevokedGrants"}}}
        default: {$ref: "#/components/responses/Error"}
  /grants/{id}:
    delete:
      operationId: revokeGrant
      summary: Revokes one grant.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/RevokedGrants"}}}
        default: {$ref: "#/components/responses/Error"}
  /caches:
    get:
      operationId: listCaches
      summary: What `kith cache stats -o json` prints.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Caches"}}}
        default: {$ref: "#/components/responses/Error"}
  /caches/{id}:
    get:
      operationId: getCacheValue
      summary: One value of a cache.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: key, in: query, schema: {type: string}}
        - {name: database, in: query, schema: {type: integer}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/CacheValue"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteCacheValue
      summary: Removes one key, or everything.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: key, in: query, schema: {type: string}}
        - {name: everything, in: query, schema: {type: boolean}}
        - {name: database, in: query, schema: {type: integer}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/RemovedCacheValues"}}}
        default: {$ref: "#/components/responses/Error"}
  /events:
    get:
      operationId: followEvents
      summary: Cluster events, one on each line. Empty lines keep the connection alive.
      x-role: viewer
      parameters:
        - {name: kind, in: query, schema: {type: string}}
        - {name: level, in: query, schema: {type: string}}
        - {name: since, in: query, description: "A duration such as 10m.", schema: {type: string}}
        - {name: follow, in: query, schema: {type: boolean}}
      responses:
        "200":
          description: OK
          content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/ClusterEvent"}}}
        default: {$ref: "#/components/responses/Error"}
  /roots:
    get:
      operationId: listRoots
      summary: The root secrets that this node uses, by name.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Roots"}}}
        default: {$ref: "#/components/responses/Error"}
  /roots/replace:
    post:
      operationId: replaceRoots
      summary: Replaces the root secrets on every node, and seals the credentials in rows anew.
      x-role: admin
      parameters:
        - {name: now, in: query, schema: {type: boolean}, description: End the old roots at once.}
        - {name: publish, in: query, schema: {type: string}, description: How long until the new roots sign.}
        - {name: keep, in: query, schema: {type: string}, description: How long the old ones last after that.}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ReplacedRoots"}}}
        default: {$ref: "#/components/responses/Error"}
  /certificates:
    get:
      operationId: listCertificates
      summary: The certificates that ACME issues, as this node serves them.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Certificates"}}}
        default: {$ref: "#/components/responses/Error"}
  /certificates/{id}/renew:
    post:
      operationId: renewCertificate
      summary: Has a new certificate ordered for this TLS profile at once. It responds before the order has ended.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Certificate"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration:
    get:
      operationId: listConfigurationVersions
      summary: The versions of the cluster's configuration, and which one this node runs.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationHistory"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/versions/{id}:
    get:
      operationId: getConfigurationVersion
      summary: One version, by its number or as `current`, with its text and files.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationContent"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/difference:
    get:
      operationId: compareConfigurationVersions
      summary: Where two versions differ.
      x-role: admin
      parameters:
        - {name: from, in: query, description: "By default the one before `to`.", schema: {type: integer}}
        - {name: to, in: query, description: "By default the current one.", schema: {type: integer}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationComparison"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/patch:
    post:
      operationId: patchConfiguration
      summary: Sets or removes some keys of the working copy, and keeps its comments. Where the files rule, it gives the lines to paste.
      x-role: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationPatch"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/PatchedConfiguration"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/apply:
    post:
      operationId: applyConfiguration
      summary: Makes a configuration current on all nodes, or on none. 422 if a node cannot run it.
      x-role: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationChange"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AppliedConfiguration"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/apps:
    get:
      operationId: listApplications
      summary: The applications that people sign in to, as the configuration writes them. Viewers get no `allow`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Applications"}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: addApplication
      summary: Adds an application as a new version. Where `applied` is false, paste `lines` as `reason` says. Only this response has a client's secret.
      x-role: admin
      parameters:
        - {name: dry_run, in: query, description: "Nothing changes, and `access` says who would gain or lose what.", schema: {type: boolean}}
        - {name: base, in: query, description: The change is refused unless this version is the current one., schema: {type: integer, minimum: 0}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/NewApplication"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AddedApplication"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/apps/{id}:
    get:
      operationId: getApplication
      summary: One application by its name, with the values to enter in it.
      x-role: viewer
      parameters: [{$ref: "#/components/parameters/Id"}]
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ApplicationDetails"}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: changeApplication
      summary: Changes the fields that the body names, as a new version. With a `reason`, edit by hand as it says. Only this response has a new secret.
      x-role: admin
      parameters:
        - {$ref: "#/components/parameters/Id"}
        - {name: dry_run, in: query, description: "Nothing changes, and `access` says who would gain or lose what.", schema: {type: boolean}}
        - {name: base, in: query, description: The change is refused unless this version is the current one., schema: {type: integer, minimum: 0}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ApplicationChange"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedApplication"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: removeApplication
      summary: Removes an application, as a new version. With a `reason`, edit by hand as it says.
      x-role: admin
      parameters:
        - {$ref: "#/components/parameters/Id"}
        - {name: dry_run, in: query, description: "Nothing changes, and `access` says who would gain or lose what.", schema: {type: boolean}}
        - {name: base, in: query, description: The change is refused unless this version is the current one., schema: {type: integer, minimum: 0}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedApplication"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/tools:
    get:
      operationId: listToolServers
      summary: The MCP servers and REST APIs, as the configuration writes them. Viewers get no `allow`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ToolServers"}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: addToolServer
      summary: Adds one as a new version, and stores its secret. The first turns the MCP gateway on. With a `reason`, paste `lines` as it says.
      x-role: admin
      parameters:
        - {name: dry_run, in: query, description: "Nothing changes, and `access` says who would gain or lose what.", schema: {type: boolean}}
        - {name: base, in: query, description: The change is refused unless this version is the current one., schema: {type: integer, minimum: 0}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ToolServerChange"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedApplication"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/tools/{id}:
    get:
      operationId: getToolServer
      summary: One of them by its name.
      x-role: viewer
      parameters: [{$ref: "#/components/parameters/Id"}]
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ToolServerDetails"}}}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: changeToolServer
      summary: Changes the fields that the body names, as a new version. With a `reason`, edit by hand as it says.
      x-role: admin
      parameters:
        - {$ref: "#/components/parameters/Id"}
        - {name: dry_run, in: query, description: "Nothing changes, and `access` says who would gain or lose what.", schema: {type: boolean}}
        - {name: base, in: query, description: The change is refused unless this version is the current one., schema: {type: integer, minimum: 0}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ToolServerChange"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedApplication"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: removeToolServer
      summary: Removes one as a new version. Its stored secret stays for a rollback. With a `reason`, edit by hand as it says.
      x-role: admin
      parameters:
        - {$ref: "#/components/parameters/Id"}
        - {name: dry_run, in: query, description: "Nothing changes, and `access` says who would gain or lose what.", schema: {type: boolean}}
        - {name: base, in: query, description: The change is refused unless this version is the current one., schema: {type: integer, minimum: 0}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedApplication"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/recipes:
    get:
      operationId: listRecipes
      summary: The manual's recipes for applications and hosted MCP servers.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Recipes"}}}
        default: {$ref: "#/components/responses/Error"}
  /secrets:
    get:
      operationId: listSecrets
      summary: The secrets that this node's configuration names, and those that are stored. No response has a value.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Secrets"}}}
        default: {$ref: "#/components/responses/Error"}
  /secrets/{id}:
    put:
      operationId: putSecret
      summary: Stores a secret for all nodes, also under a name that the configuration lacks so far. The status is 422 if a node cannot run with it, and 409 if it stays with its node.
      x-role: admin
      parameters: [{$ref: "#/components/parameters/Id"}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/SecretValue"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/SavedSecret"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteSecret
      summary: Deletes a stored secret. The status is 409 while it is in use, unless the file of each node has the same value.
      x-role: admin
      parameters: [{$ref: "#/components/parameters/Id"}]
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Deleted"}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/rollback:
    post:
      operationId: rollBackConfiguration
      summary: Applies an earlier version again, under a new number.
      x-role: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationRollback"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ConfigurationOutcome"}}}
        default: {$ref: "#/components/responses/Error"}
  /history:
    get:
      operationId: listHistory
      summary: Sign-ins, refusals, calls and changes of all nodes, newest first. A role in a team gets its metered calls.
      x-role: viewer
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/HistoryUser"
        - $ref: "#/components/parameters/HistoryConnector"
        - $ref: "#/components/parameters/HistoryKind"
        - $ref: "#/components/parameters/HistoryOutcome"
        - $ref: "#/components/parameters/HistoryApp"
        - $ref: "#/components/parameters/HistoryModel"
        - $ref: "#/components/parameters/HistoryTool"
        - $ref: "#/components/parameters/HistoryKey"
        - $ref: "#/components/parameters/HistoryTeam"
        - $ref: "#/components/parameters/HistoryRequestId"
        - $ref: "#/components/parameters/HistorySearch"
        - $ref: "#/components/parameters/HistorySince"
        - $ref: "#/components/parameters/HistoryUntil"
        - $ref: "#/components/parameters/HistoryBefore"
        - {name: limit, in: query, description: The entries of a page., schema: {type: integer, minimum: 1, maximum: 500, default: 50}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/HistoryPage"}}}
        default: {$ref: "#/components/responses/Error"}
  /history/export:
    get:
      operationId: exportHistory
      summary: The same as CSV, without pages.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/HistoryUser"
        - $ref: "#/components/parameters/HistoryConnector"
        - $ref: "#/components/parameters/HistoryKind"
        - $ref: "#/components/parameters/HistoryOutcome"
        - $ref: "#/components/parameters/HistoryApp"
        - $ref: "#/components/parameters/HistoryModel"
        - $ref: "#/components/parameters/HistoryTool"
        - $ref: "#/components/parameters/HistoryKey"
        - $ref: "#/components/parameters/HistoryTeam"
        - $ref: "#/components/parameters/HistoryRequestId"
        - $ref: "#/components/parameters/HistorySearch"
        - $ref: "#/components/parameters/HistorySince"
        - $ref: "#/components/parameters/HistoryUntil"
        - $ref: "#/components/parameters/HistoryBefore"
      responses:
        "200":
          description: OK
          content: {text/csv: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /history/latest:
    get:
      operationId: getHistoryLatest
      summary: The last use of each application, and the last sign-in of some users.
      x-role: viewer
      parameters:
        - {name: users, in: query, description: "Up to 500 ids or names, with commas between.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/HistoryLatest"}}}
        default: {$ref: "#/components/responses/Error"}
  /history/{id}:
    get:
      operationId: getHistoryEntry
      summary: One entry, with a tool's arguments and result if they are stored.
      x-role: operator
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/HistoryEntry"}}}
        default: {$ref: "#/components/responses/Error"}
  /logins:
    get:
      operationId: listLogins
      summary: The latest logins, failed logins and denials of all nodes, newest first.
      x-role: viewer
      parameters:
        - {name: outcome, in: query, schema: {type: string, enum: [login, failure, denial]}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: subject, in: query, schema: {type: string}}
        - {name: search, in: query, description: "Part of a user, address, app, path or cause.", schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 100}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Logins"}}}
        default: {$ref: "#/components/responses/Error"}
  /access:
    get:
      operationId: listAccess
      summary: Who can use what. What is denied has no row.
      x-role: operator
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/AccessUser"
        - $ref: "#/components/parameters/AccessConnector"
        - $ref: "#/components/parameters/AccessKind"
        - $ref: "#/components/parameters/AccessName"
        - $ref: "#/components/parameters/AccessPart"
        - $ref: "#/components/parameters/AccessLastUse"
        - {name: limit, in: query, description: A page ends after a whole person., schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
        - {name: after, in: query, description: The last page's `next`., schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AccessPage"}}}
        default: {$ref: "#/components/responses/Error"}
  /access/export:
    get:
      operationId: exportAccess
      summary: The same as CSV, without pages.
      x-role: operator
      x-teams: true
      parameters:
        - $ref: "#/components/parameters/AccessUser"
        - $ref: "#/components/parameters/AccessConnector"
        - $ref: "#/components/parameters/AccessKind"
        - $ref: "#/components/parameters/AccessName"
        - $ref: "#/components/parameters/AccessPart"
        - $ref: "#/components/parameters/AccessLastUse"
        - {name: format, in: query, schema: {type: string, enum: [csv, jsonl]}}
      responses:
        "200":
          description: OK
          content: {text/csv: {schema: {type: string}}, application/x-ndjson: {schema: {$ref: "#/components/schemas/AccessRow"}}}
        default: {$ref: "#/components/responses/Error"}
  /access/resources:
    get:
      operationId: listAccessResources
      summary: The kinds, names and parts of that table.
      x-role: operator
      x-teams: true
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AccessResources"}}}
        default: {$ref: "#/components/responses/Error"}
  /access/teams:
    get:
      operationId: countPeopleByTeam
      summary: How many people each team has, also one that follows from a group and has no record.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/TeamSizes"}}}
        default: {$ref: "#/components/responses/Error"}
  /access/changes:
    get:
      operationId: previewReload
      summary: Who would gain or lose what by this node's edited file.
      x-role: admin
      parameters:
        - {name: keep, in: query, description: Whose value counts where a working copy and the current version conflict. Without it a conflict is refused., schema: {type: string, enum: [file, cluster]}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/AccessChanges"}}}
        default: {$ref: "#/components/responses/Error"}
  /explain:
    get:
      operationId: explainRequest
      summary: What `kith explain -o json` prints, by the configuration that this node runs.
      x-role: operator
      parameters:
        - {name: url, in: query, description: "Needed without a client, a model or a tool.", schema: {type: string}}
        - {name: client, in: query, description: The name or ID of an OpenID or SAML client., schema: {type: string}}
        - {name: model, in: query, schema: {type: string}}
        - {name: method, in: query, schema: {type: string}}
        - {name: client_ip, in: query, description: "For a policy with networks. By default one that it admits.", schema: {type: string}}
        - {name: user, in: query, schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: claims, in: query, description: "NAME=VALUE, one on each line.", schema: {type: string}}
        - {name: tool, in: query, schema: {type: string}}
        - {name: arguments, in: query, description: "Of the tool, as a JSON object.", schema: {type: string}}
        - {name: scopes, in: query, description: "Separated by spaces.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Explanation"}}}
        default: {$ref: "#/components/responses/Error"}
  /connectors:
    get:
      operationId: listConnectors
      summary: This node's connectors, and what their health checks say.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Connectors"}}}
        default: {$ref: "#/components/responses/Error"}
  /connectors/{id}/test:
    post:
      operationId: testConnector
      summary: Has every node probe this connector's provider, and says how that went.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ConnectorTests"}}}
        default: {$ref: "#/components/responses/Error"}
  /mail:
    get:
      operationId: getMail
      summary: How this node sends mail.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/MailSettings"}}}
        default: {$ref: "#/components/responses/Error"}
  /mail/test:
    post:
      operationId: testMail
      summary: Has this node send a test message, with one attempt. The status is 409 without `mail`.
      x-role: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/TestMail"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/TestedMail"}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes/status:
    get:
      operationId: getStatusOfNodes
      summary: What `/status` says at each node.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/MemberStatuses"}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes/{id}/reload:
    post:
      operationId: reloadNode
      summary: Reloads the configuration of the member with this `node_id` or `mesh_id`.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Reloaded"}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes/{id}/restart:
    post:
      operationId: restartNode
      summary: Restarts that member without refusing a connection.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "202":
          description: Accepted
          content: {application/json: {schema: {$ref: "#/components/schemas/Restarting"}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes/{id}/leave:
    post:
      operationId: leaveNode
      summary: Drains and stops that member.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "202":
          description: Accepted
          content: {application/json: {schema: {$ref: "#/components/schemas/Leaving"}}}
        default: {$ref: "#/components/responses/Error"}
  /reload:
    post:
      operationId: reload
      summary: Reloads this node's configuration. The edits of a working copy reach all nodes.
      x-role: admin
      parameters:
        - {name: keep, in: query, description: Whose value counts where a working copy and the current version conflict. Without it a conflict is refused., schema: {type: string, enum: [file, cluster]}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Reloaded"}}}
        default: {$ref: "#/components/responses/Error"}
  /restart:
    post:
      operationId: restart
      summary: Restarts this node without refusing a connection. `warnings` says what an earlier release would ignore.
      x-role: admin
      parameters:
        - {name: force, in: query, description: Go back to an earlier release also at the compatibility level 0.4. Restart also the last node that has unsaved state., schema: {type: boolean}}
        - {name: edits, in: query, description: "With false, the edits of a working copy stay unapplied.", schema: {type: boolean, default: true}}
      responses:
        "202":
          description: Accepted
          content: {application/json: {schema: {$ref: "#/components/schemas/Restarting"}}}
        default: {$ref: "#/components/responses/Error"}
  /leave:
    post:
      operationId: leave
      summary: Drains and stops this node.
      x-role: admin
      responses:
        "202":
          description: Accepted
          content: {application/json: {schema: {$ref: "#/components/schemas/Leaving"}}}
        default: {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    bearer: {type: http, scheme: bearer, description: The master key or a token.}
    apiKey: {type: apiKey, in: header, name: X-API-Key, description: The master key or a token.}
    session:
      type: apiKey
      in: cookie
      name: __Host-kith_session
      description: >-
        A user of `admin.connector`. Requests other than GET also need the header `X-Requested-With`. The header
        `X-Kith-Team` chooses the team to act for, by its percent-encoded id.
  headers:
    MissingNodes: {description: "The nodes whose data is missing, percent-encoded, with commas between.", schema: {type: string}}
    Total: {description: How many rows match., schema: {type: integer}}
  parameters:
    HistoryUser: {name: user, in: query, description: "An id, subject, user name or address.", schema: {type: string}}
    HistoryConnector: {name: connector, in: query, description: Of that user., schema: {type: string}}
    HistoryKind: {name: kind, in: query, description: "Values of HistoryKind, with commas between.", schema: {type: string}}
    HistoryOutcome: {name: outcome, in: query, schema: {type: string, enum: [ok, refused, failed]}}
    HistoryApp: {name: app, in: query, description: "An application, an OpenID or SAML client, or an MCP server.", schema: {type: string}}
    HistoryModel: {name: model, in: query, schema: {type: string}}
    HistoryTool: {name: tool, in: query, description: TOOL or SERVER/TOOL., schema: {type: string}}
    HistoryKey: {name: key, in: query, description: The id or the name of a key., schema: {type: string}}
    HistoryTeam: {name: team, in: query, description: Selects the calls at or below this user path., schema: {type: string}}
    HistoryRequestId: {name: request_id, in: query, schema: {type: string}}
    HistorySearch: {name: search, in: query, description: Part of any text., schema: {type: string}}
    HistorySince: {name: since, in: query, description: "A date in UTC, a time of RFC 3339, or an age such as 7d.", schema: {type: string}}
    HistoryUntil: {name: until, in: query, description: Likewise. A date is included., schema: {type: string}}
    HistoryBefore: {name: before, in: query, description: The last page's `next`., schema: {type: string}}
    AccessUser: {name: user, in: query, description: "A subject, user name or address.", schema: {type: string}}
    AccessConnector: {name: connector, in: query, schema: {type: string}}
    AccessKind: {name: kind, in: query, schema: {type: string, enum: [app, client, model, tool, role]}}
    AccessName: {name: name, in: query, schema: {type: string}}
    AccessPart: {name: part, in: query, description: "Any path, model or tool of `name`.", schema: {type: string}}
    AccessLastUse: {name: last_use, in: query, description: "Adds `last_used` and `unused_since` to people's apps and clients, from the history. A team's lead gets neither.", schema: {type: boolean}}
    Id:
      name: id
      in: path
      required: true
      description: The `id`, percent-encoded.
      schema: {type: string}
    Search: {name: search, in: query, description: "Part of the id, name, description or `created_by`.", schema: {type: string}}
    Limit: {name: limit, in: query, description: By default all rows are returned., schema: {type: integer}}
    Offset: {name: offset, in: query, schema: {type: integer}}
    Days: {name: days, in: query, description: "The last so many UTC days. 30 by default; the audit log has no default.", schema: {type: integer}}
    StartDate: {name: start_date, in: query, description: "The first day, such as 2026-11-21.", schema: {type: string}}
    EndDate: {name: end_date, in: query, description: "The last day. Today by default.", schema: {type: string}}
    LogSearch: {name: search, in: query, description: "Part of a change's actor, action or target.", schema: {type: string}}
    Before: {name: before, in: query, description: "The `next` of the previous page.", schema: {type: string}}
    LogOffset: {name: offset, in: query, description: "At most 10000.", schema: {type: integer}}
    Overwrite:
      name: overwrite
      in: query
      description: Writes each live row as a new edit, so that it replaces later edits and deletions.
      schema: {type: boolean}
  responses:
    Error:
      description: >-
        400 bad request, 401 no credentials, 403 role too low, 404 not found, 409 conflict, 413 too large,
        503 still catching up, 507 the disk is full.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  schemas:
    Certificate:
      type: object
      required: [id, directory, profile, domains, missing_domains, state, served, failures, error, next_try, warning]
      properties:
        id: {type: string, description: The name of the TLS profile.}
        directory: {type: string}
        profile: {type: [string, "null"], description: The authority's certificate profile.}
        domains: {type: array, items: {type: string}}
        missing_domains: {type: array, items: {type: string}, description: Those that the served certificate lacks.}
        state: {type: string, enum: [valid, ordering, failing]}
        served:
          type: [object, "null"]
          required:
            [serial, fingerprint, names, not_before, not_after, renew_at, window_start, window_end, explanation_url]
          properties:
            serial: {type: string, description: In hex.}
            fingerprint: {type: string, description: The SHA-256 of the certificate in hex.}
            names: {type: array, items: {type: string}}
            not_before: {type: string, format: date-time}
            not_after: {type: string, format: date-time}
            renew_at: {type: string, format: date-time}
            window_start: {type: [string, "null"], format: date-time, description: Of the authority's renewal information.}
            window_end: {type: [string, "null"], format: date-time}
            explanation_url: {type: [string, "null"]}
        failures: {type: integer, description: In a row.}
        error: {type: [string, "null"]}
        next_try: {type: [string, "null"], format: date-time}
        warning: {type: [string, "null"], description: What the status says of it.}
    AccessPage:
      type: object
      required: [next, rows]
      properties:
        next: {type: [string, "null"]}
        rows: {type: array, items: {$ref: "#/components/schemas/AccessRow"}}
    AccessRow:
      type: object
      required: [who, connector, subject, user, email, kind, name, part, access, note]
      properties:
        who: {type: string, enum: [anonymous, user, unseen]}
        connector: {type: string}
        subject: {type: string}
        user: {type: string}
        email: {type: string}
        kind: {type: string, enum: [app, client, model, tool, role, ""], description: Empty in a row that is only a note.}
        name: {type: string}
        part: {type: string}
        access: {type: string, enum: [allow, unknown]}
        note: {type: string}
        until: {type: string, format: date-time, description: "When the access ends by itself. The note says so too."}
        last_used: {type: string, format: date-time, description: "A session counts at its first use, and a client at a sign-in and at a day's first refresh."}
        unused_since: {type: string, format: date-time, description: "In place of `last_used`, the oldest use by anybody that the history has, or else its oldest entry. Absent where regions keep their own histories."}
    AccessKind: {type: string, enum: [app, client, model, tool, role]}
    AccessResources:
      type: object
      required: [resources]
      properties:
        resources: {type: array, items: {$ref: "#/components/schemas/AccessResource"}}
    AccessResource:
      type: object
      required: [kind, name, parts]
      properties:
        kind: {$ref: "#/components/schemas/AccessKind"}
        name: {type: string}
        parts: {type: array, items: {type: string}}
    AccessChanges:
      type: object
      required: [people, alerts, changes, more]
      properties:
        people: {type: integer}
        alerts: {type: array, items: {$ref: "#/components/schemas/AccessAlert"}}
        changes: {type: array, items: {$ref: "#/components/schemas/AccessChange"}}
        more: {type: integer, description: Changes beyond the first 1000.}
        uncompared: {type: integer, description: "In a change of very many people, those whom `changes` and `moves` leave out. The alerts cover them too."}
        moves: {type: array, items: {$ref: "#/components/schemas/AccessChange"}, description: Who changes to another team.}
    AccessAlert:
      type: object
      required: [code, text]
      properties:
        code: {type: string, enum: [locks_out_author, opens_to_anonymous, last_administrator, strands_passkeys]}
        text: {type: string}
    AccessChange:
      type: object
      required: [kind, name, part, change, who, count, users, note, text]
      properties:
        kind: {$ref: "#/components/schemas/AccessKind"}
        name: {type: string}
        part: {type: string}
        change: {type: string, enum: [gains, loses, unknown, moves], description: "Only the list `moves` has `moves`."}
        who: {type: string, enum: [anonymous, user, unseen, app]}
        app: {type: string, description: "With `who` app, the application whose `actsAsUser` changes."}
        count: {type: integer}
        users: {type: array, items: {$ref: "#/components/schemas/AffectedUser"}, description: At most 100.}
        note: {type: string}
        text: {type: string}
    AffectedUser:
      type: object
      required: [connector, subject, user]
      properties:
        connector: {type: string}
        subject: {type: string}
        user: {type: string}
    ConfigurationChange:
      type: object
      required: [text]
      properties:
        text: {type: string, description: The configuration as YAML or JSON.}
        keep_comments: {type: boolean, description: "The version keeps the text as `commented_text`, unless the text has keys of a node's own file. With a working copy, only those keys are left out, and without this the former comments stay too."}
        whole: {type: boolean, description: "With a working copy, a key that needs a restart is removed if the text omits it. By default that holds only for an edit of a whole version, with `keep_comments` or with the line that names its base."}
        files:
          type: object
          description: The scripts, policies and documents, by their names in the text.
          additionalProperties: {type: string}
        base: {type: integer, minimum: 0, description: The change is refused unless this version is the current one.}
        comment: {type: string, maxLength: 200}
        dry_run: {type: boolean, default: false, description: "Every node checks it, and nothing changes. The response has `access`, as AccessChanges."}
    NewApplication:
      type: object
      required: [type]
      properties:
        type: {type: string, enum: [proxy, forwardAuth, oidc, saml, ldap]}
        recipe: {type: string, minLength: 1, maxLength: 64, description: "Gives the keys of the manual's recipe, and defaults for the other fields."}
        address: {type: string, minLength: 1, maxLength: 2000, description: "Where people open the application, for a recipe with an `example`."}
        host: {type: string, minLength: 1, maxLength: 260, description: Required for proxy and forwardAuth.}
        upstream: {type: string, minLength: 1, maxLength: 2000, description: Required for a proxy.}
        name: {type: string, minLength: 1, maxLength: 64, description: "Required for the other types, and also a client's ID."}
        redirect_urls: {type: array, minItems: 1, maxItems: 20, items: {type: string, minLength: 1, maxLength: 2000}, description: Required for a client.}
        home_url: {type: string, minLength: 1, maxLength: 2000, description: Where the account page links to a client.}
        public: {type: boolean, description: The client gets no secret.}
        groups: {type: array, minItems: 1, maxItems: 100, items: {type: string, minLength: 1, maxLength: 1000}, description: Their members may use it.}
        everyone: {type: boolean, description: In place of `groups`.}
        allow: {$ref: "#/components/schemas/ApplicationAllow"}
        entity_id: {type: string, minLength: 1, maxLength: 1024, description: Of a SAML application.}
        metadata_url: {type: string, minLength: 1, maxLength: 2000, description: Where it publishes its metadata.}
        consumer_urls: {type: array, minItems: 1, maxItems: 20, items: {type: string, minLength: 1, maxLength: 2000}, description: Its assertion consumer services.}
        listen: {type: string, minLength: 1, maxLength: 300, description: "For the first LDAP application, such as ldap://127.0.0.1:1389. With `http.tls` the default is ldaps://0.0.0.0:1636."}
        certificate_file: {type: string, minLength: 1, maxLength: 1000, description: "Likewise. A PEM file at each node, in place of the certificate of `http.tls`."}
        key_file: {type: string, minLength: 1, maxLength: 1000, description: The key of that certificate.}
        without_tls: {type: boolean, description: Likewise. Passwords are accepted from other machines without TLS.}
        connectors: {type: array, minItems: 1, maxItems: 20, items: {type: string, minLength: 1, maxLength: 64}, description: "Whose users count. By default all."}
    ApplicationChange:
      type: object
      properties:
        host: {type: string, minLength: 1, maxLength: 260, description: "It renames an application that has no `name` key."}
        upstream: {type: string, minLength: 1, maxLength: 2000}
        redirect_urls: {type: array, minItems: 1, maxItems: 100, items: {type: string, minLength: 1, maxLength: 2000}}
        home_url: {type: string, maxLength: 2000, description: An empty text removes it.}
        second_factor: {type: boolean, description: Whether it demands one. Not for LDAP.}
        entity_id: {type: string, minLength: 1, maxLength: 1024, description: Of a SAML application.}
        metadata_url: {type: string, maxLength: 2000, description: Where it publishes its metadata.}
        consumer_urls: {type: array, maxItems: 20, items: {type: string, minLength: 1, maxLength: 2000}, description: Its assertion consumer services.}
        allow: {$ref: "#/components/schemas/ApplicationAllow"}
        connectors: {type: array, maxItems: 20, items: {type: string, minLength: 1, maxLength: 64}, description: "Whose users count. An empty list stands for all."}
        public_paths: {type: array, maxItems: 100, items: {type: string, minLength: 1, maxLength: 2000}, description: "The paths that need no login, each with all below it. They replace the former ones, and other policies stay."}
        secrets: {type: string, enum: [add, replace, keep_newest], description: "`add` makes a secret that works beside the former ones, and `replace` one that works alone. `keep_newest` ends all but the last one that was made."}
    ApplicationAllow:
      type: object
      description: Either everyone, or those whom any entry admits.
      properties:
        everyone: {type: boolean}
        groups: {type: array, maxItems: 1000, items: {type: string, minLength: 1, maxLength: 1000}}
        users: {type: array, maxItems: 1000, items: {type: string, minLength: 1, maxLength: 1000}}
        domains: {type: array, maxItems: 1000, items: {type: string, minLength: 1, maxLength: 1000}}
    ToolServerChange:
      type: object
      description: An empty text or list removes a setting.
      properties:
        name: {type: string, minLength: 1, maxLength: 64, description: "Of a new server, and the prefix of its tools."}
        recipe: {type: string, minLength: 1, maxLength: 64, description: A hosted server that gives a new one its defaults.}
        url: {type: string, maxLength: 2000, description: "The MCP endpoint, or the base URL of a REST API."}
        document: {type: string, minLength: 1, description: "The text of an OpenAPI document, which makes it a REST API."}
        document_url: {type: string, minLength: 1, maxLength: 2000, description: In place of that.}
        allow: {$ref: "#/components/schemas/ApplicationAllow"}
        review: {type: boolean, description: New and changed tools are withheld until they are approved.}
        credential: {type: string, enum: [none, key, account], description: "What it gets: nothing, one key, or the token of each person's own account. The other fields imply it."}
        key: {type: string, minLength: 1, maxLength: 16384, description: It is stored as a secret.}
        key_header: {type: string, maxLength: 100, description: "By default as the document says, or else as a bearer token."}
        issuer: {type: string, maxLength: 2000}
        authorization_url: {type: string, maxLength: 2000}
        token_url: {type: string, maxLength: 2000}
        client_id: {type: string, maxLength: 1024, description: "Without one, Kith registers itself."}
        client_secret: {type: string, minLength: 1, maxLength: 16384, description: It is stored as a secret.}
        scopes: {type: array, maxItems: 100, items: {type: string, minLength: 1, maxLength: 256}}
    ConfigurationRollback:
      type: object
      properties:
        version: {type: integer, minimum: 0, description: "By default the one before the current one. 0 is each node's file."}
        base: {type: integer, minimum: 0, description: The change is refused unless this version is the current one.}
        comment: {type: string, maxLength: 200}
        dry_run: {type: boolean, default: false, description: "Every node checks it, and nothing changes."}
    Error:
      type: object
      required: [error]
      properties:
        error:
          type: object
          required: [type, message]
          properties:
            type: {type: string}
            message: {type: string}
            param: {type: [string, "null"], description: The field that is wrong.}
            code: {type: [string, "null"]}
    Confirmed: {type: boolean, readOnly: true, description: After a write. Whether every member has stored it.}
    WaitingFor:
      type: array
      readOnly: true
      description: After a write. The members that have not confirmed it.
      items: {type: string}
    Deleted:
      type: object
      required: [id, deleted, confirmed, waiting_for]
      properties:
        id: {type: string}
        deleted: {type: boolean}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Caller:
      type: object
      required: [name, role, method, team, teams, expires_at]
      properties:
        name: {type: string}
        role: {type: string, enum: [admin, operator, viewer]}
        method: {type: string, enum: [master_key, session, token, socket]}
        team: {type: [string, "null"], description: The team that the role is limited to.}
        teams:
          type: array
          description: All teams in which the caller has a role.
          items: {type: object, required: [user_path, role], properties: {user_path: {type: string}, role: {type: string, enum: [operator, viewer]}}}
        expires_at: {type: [string, "null"], description: Of a token.}
    ClusterStatus:
      oneOf:
        - $ref: "#/components/schemas/NoCluster"
        - $ref: "#/components/schemas/EnabledCluster"
    NoCluster:
      type: object
      required: [enabled]
      properties:
        enabled: {type: boolean, enum: [false]}
    EnabledCluster:
      type: object
      required:
        [enabled, node_id, node_name, region, zone, advertise_url, heartbeat_interval_seconds, leader, is_leader,
         failover_mode, node_count, offline_count, status, reason]
      properties:
        enabled: {type: boolean, enum: [true]}
        node_id: {type: string}
        node_name: {type: string}
        region: {type: string}
        zone: {type: string}
        advertise_url: {type: string}
        heartbeat_interval_seconds: {type: integer}
        leader: {type: [string, "null"], description: The leader's node_id.}
        is_leader: {type: boolean}
        failover_mode: {type: string, enum: [single_node, active_passive, active_active]}
        node_count: {type: integer, description: Nodes that are online.}
        offline_count: {type: integer}
        status: {type: string, enum: [healthy, degraded, syncing]}
        reason: {type: [string, "null"], description: Why it is degraded.}
    Node:
      type: object
      required:
        [node_id, node_name, region, zone, advertise_url, sync_address, status, leader, last_heartbeat, self, mesh_id,
         state, version, rtt_ms, rows_lag_ms, requests]
      properties:
        node_id: {type: string}
        node_name: {type: string}
        region: {type: string}
        zone: {type: string}
        advertise_url: {type: string}
        sync_address: {type: string}
        status: {type: string, enum: [online, offline]}
        leader: {type: boolean}
        last_heartbeat: {type: string, format: date-time}
        self: {type: boolean}
        mesh_id: {type: string}
        incarnation: {type: string, description: It changes with each start.}
        state: {type: string, description: "joining, ready or draining; why it went if it is offline."}
        withdrawn: {type: boolean, description: It says that it has withdrawn. Its `state` is still `ready`.}
        version: {type: string}
        rtt_ms: {type: [number, "null"]}
        rows_lag_ms:
          type: [integer, "null"]
          description: How long its rows have differed from this node's; 0 if equal, null if it keeps none.
        requests:
          type: [integer, "null"]
          description: Requests that it had served since its start, at its last heartbeat.
    Apps:
      type: object
      required: [node_id, apps]
      properties:
        node_id: {type: string}
        apps:
          type: array
          items:
            type: object
            required: [name, type, route_patterns, upstreams]
            properties:
              name: {type: string}
              type: {type: string}
              route_patterns: {type: array, items: {type: string}}
              upstreams: {type: array, items: {type: object, required: [url, healthy], properties: {url: {type: string}, healthy: {type: boolean}}}}
    Storage:
      type: object
      required: [type, path, ready, error, unsaved_rows, shut, kinds]
      properties:
        type: {type: string}
        path: {type: string}
        ready: {type: boolean}
        error: {type: [string, "null"], description: Why the last write to the disk failed.}
        unsaved_rows: {type: integer}
        shut:
          type: array
          description: What damage has taken, while requests that depend on it are refused.
          items:
            type: object
            required: [what, since, kinds, message]
            properties:
              what: {type: string, description: "`rows` or `limits`."}
              since: {type: string}
              kinds: {type: array, items: {type: string}}
              message: {type: string}
        kinds:
          type: object
          additionalProperties:
            type: object
            required: [count, tombstones, digest]
            properties: {count: {type: integer}, tombstones: {type: integer}, digest: {type: string}}
    AcceptedLoss:
      type: object
      required: [opened, missing_nodes]
      properties:
        opened:
          type: object
          description: By node id, of the nodes where something was shut.
          additionalProperties: {type: array, items: {type: string}}
        missing_nodes: {type: array, items: {type: string}}
    ExportedRow:
      type: object
      required: [kind, id, state, generation, updated_ms, counter, created_ms]
      properties:
        kind: {type: string}
        id: {type: string, minLength: 1, maxLength: 512}
        state: {type: string, enum: [live, deactivated, deleted]}
        # SCIM's statements have the Unix time here. What is left below 2^32 is room for later generations.
        generation: {type: integer, minimum: 0, maximum: 4000000000}
        updated_ms: {type: integer, minimum: 0, maximum: 32503680000000}
        counter: {type: integer, minimum: 0, maximum: 65535}
        created_ms: {type: integer, minimum: 0, maximum: 32503680000000}
        cluster_id: {type: string, description: "Of the cluster that exported it, from compatibility level 0.4 on."}
        body: {type: object, additionalProperties: true, description: "The stored fields, which depend on the kind."}
    Imported:
      type: object
      required: [written, unchanged, confirmed, waiting_for]
      properties:
        notes: {type: array, description: "What was set aside, and why.", items: {type: string}}
        written: {type: integer}
        unchanged: {type: integer}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Backup:
      type: object
      required: [name, bytes, node_id]
      properties:
        name: {type: string}
        path: {type: string, description: Absent until an upload is whole.}
        bytes: {type: integer}
        node_id: {type: string, description: The node that has the file.}
        created_at: {type: string, format: date-time, description: Absent in a backup of rows alone.}
        cluster_id: {type: string, description: Absent in a backup of an earlier release.}
        generation: {type: string, description: Only in a backup of a cluster that was itself restored.}
        sealed: {type: boolean, description: "False: the node had no key, and left root secrets and grants out."}
        needs: {type: string, description: "What a restore needs beside this file, in sentences."}
        holds: {$ref: "#/components/schemas/BackupCounts"}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        made_by: {type: string, description: The node that made it.}
        other_regions:
          type: array
          description: The members whose users, grants and logs are only in the backups of their own region.
          items: {type: string}
        error: {type: string, description: Why the file cannot be read.}
    BackupCounts: {type: object, description: "Items by part, such as grants.", additionalProperties: {type: integer}}
    RestoreKeys:
      type: object
      properties:
        former_keys:
          type: array
          description: "Master keys, storage keys or pre-shared keys of the backup's time. Not with a session."
          maxItems: 32
          items: {type: string}
    Restored:
      type: object
      required: [dry_run, since, notes, written, unchanged, restored, left_out, shut, confirmed, waiting_for]
      properties:
        dry_run: {type: boolean}
        created_at: {type: string, format: date-time}
        holds: {$ref: "#/components/schemas/BackupCounts"}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        since: {type: array, description: What was revoked or spent after the backup., items: {type: string}}
        undone: {type: array, description: The later changes that overwriting takes back., items: {type: string}}
        notes: {type: array, description: "What the restore keeps, and what becomes of the configuration and the cluster's id.", items: {type: string}}
        written: {type: integer, description: Rows.}
        unchanged: {type: integer, description: Rows.}
        restored: {$ref: "#/components/schemas/BackupCounts"}
        left_out: {type: array, description: "What was not restored, and why.", items: {type: string}}
        shut: {type: array, description: "Losses that the backup does not make up for.", items: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    MissingNodes: {type: array, description: Nodes whose data could not be read., items: {type: string}}
    Gaps:
      type: array
      description: Nodes for which a copy stands in that may lack their last calls. Left out if there are none.
      items: {type: object, required: [node_id, since], properties: {node_id: {type: string}, since: {type: string, format: date-time}}}
    AuditEntry:
      type: object
      required: [kind, id, timestamp, node_id, client_ip, actor, target, action]
      properties:
        kind: {type: string, enum: [change]}
        id: {type: string}
        timestamp: {type: string, format: date-time}
        node_id: {type: string}
        client_ip: {type: string}
        actor: {type: string}
        target: {type: string}
        action: {type: string, description: Such as auth_key.created or DELETE /sessions.}
        changes: {type: object, additionalProperties: {$ref: "#/components/schemas/AuditedField"}, description: By the field of a row.}
        actor_user: {$ref: "#/components/schemas/AuditedUser"}
        target_user: {$ref: "#/components/schemas/AuditedUser"}
        target_name: {type: string, description: The present name of a key or token.}
    HistoryKind: {type: string, enum: [sign_in, access, model_call, tool_call, change]}
    HistoryEntry:
      type: object
      description: What is not known is left out.
      required: [id, timestamp, node_id, kind, outcome, count, cause]
      properties:
        id: {type: string}
        timestamp: {type: string, format: date-time}
        last_timestamp: {type: string, format: date-time, description: Of the last repeat.}
        node_id: {type: string}
        kind: {$ref: "#/components/schemas/HistoryKind"}
        outcome: {type: string, enum: [ok, refused, failed]}
        count: {type: integer, description: How often it happened within ten minutes.}
        mixed: {type: boolean, description: It counts a flood whose addresses or causes differ.}
        cause: {type: string, description: A sentence for administrators.}
        reason: {type: string, description: "A few words, as in the access log."}
        door: {type: string, description: "The type of the app or block that was asked, or `login` or `admin`."}
        user: {type: string, description: "CONNECTOR:SUBJECT, or the subject of another issuer's token."}
        user_id: {type: string}
        user_name: {type: string}
        connector: {type: string, description: Of a sign-in that names no user.}
        key: {type: string}
        key_name: {type: string}
        user_path: {type: string}
        client_ip: {type: string}
        client: {type: string, description: The agent that made a tool call.}
        app: {type: string}
        tool: {type: string}
        model: {type: string}
        request_id: {type: string}
        method: {type: string}
        host: {type: string}
        path: {type: string}
        status: {type: integer}
        duration_ms: {type: number}
        arguments: {type: string, description: Only with history.toolBodies and in a single entry.}
        result: {type: string, description: Likewise.}
        requested_model: {type: string, description: From here to `cost_lines` the fields are those of a model call.}
        provider: {type: string}
        stream: {type: boolean}
        attempts: {type: array, items: {$ref: "#/components/schemas/HistoryAttempt"}}
        first_token_ms: {type: integer, description: Of a stream.}
        input_tokens: {type: integer}
        cached_input_tokens: {type: integer}
        cache_write_input_tokens: {type: integer}
        output_tokens: {type: integer}
        reasoning_tokens: {type: integer}
        cost: {type: number, description: In dollars.}
        cost_source: {type: string}
        cost_lines: {type: array, items: {$ref: "#/components/schemas/HistoryCostLine"}}
        actor: {type: string, description: From here on the fields are those of AuditEntry.}
        action: {type: string}
        target: {type: string}
        changes: {type: object, additionalProperties: {$ref: "#/components/schemas/AuditedField"}}
        actor_user: {$ref: "#/components/schemas/AuditedUser"}
        target_user: {$ref: "#/components/schemas/AuditedUser"}
        target_name: {type: string}
    HistoryAttempt:
      type: object
      required: [provider, model, outcome, reason]
      properties:
        provider: {type: string}
        model: {type: string}
        outcome: {type: string, enum: [ok, failed, skipped]}
        reason: {type: string}
        status: {type: integer, description: The provider's.}
        duration_ms: {type: integer}
    HistoryCostLine:
      type: object
      description: "If today's rates do not give the recorded cost, the units are only `input` and `output`."
      required: [unit, cost]
      properties:
        unit: {type: string, description: Such as input_tokens or cache_read_tokens.}
        count: {type: integer}
        cost_per_million: {type: number}
        cost: {type: number}
    HistoryPage:
      type: object
      required: [entries, next, enabled, missing_nodes]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/HistoryEntry"}}
        next: {type: [string, "null"]}
        enabled: {type: boolean, description: Without history.enabled only model calls and changes are stored.}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    HistoryLatest:
      type: object
      required: [users, apps, missing_nodes]
      properties:
        users: {type: object, additionalProperties: {type: [string, "null"], format: date-time}}
        apps: {type: object, additionalProperties: {type: [string, "null"], format: date-time}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    AuditedField:
      type: object
      description: A field that is long or may hold a secret has neither.
      properties:
        from: {description: Any JSON.}
        to: {description: Any JSON.}
    AuditedUser:
      type: object
      description: "The user's present names, or `erased`."
      required: [id]
      properties:
        id: {type: string}
        username: {type: string}
        name: {type: string}
        erased: {type: boolean}
    AuditPage:
      type: object
      required: [entries, next, limit, offset, missing_nodes]
      properties:
        # The mode that reports to the audit log replaces this list of choices.
        entries: {type: array, items: {oneOf: [{$ref: "#/components/schemas/AuditEntry"}]}}
        next: {type: [string, "null"]}
        limit: {type: integer}
        offset: {type: integer}
        total: {type: integer, description: "Only of requests. Each node counts up to 100,000."}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
    Token:
      type: object
      required: [name, role, active, refusal, deactivated_at]
      properties:
        name: {type: string, format: name, description: The audit log names it.}
        description: {type: string, maxLength: 1024, default: ""}
        role: {type: string, enum: [viewer, operator, admin], description: At most that of its maker.}
        team:
          type: [string, "null"]
          minLength: 1
          default: null
          description: The id of the team that it is limited to. By default, the team that its maker acts for.
        team_generation: {type: integer, readOnly: true, description: How often a team of that id was deleted before.}
        lifetime: {type: string, format: go-duration, writeOnly: true, description: "720h by default, at most 8784h."}
        expires_at: {type: string, format: date-time, description: In place of `lifetime`.}
        value: {type: string, readOnly: true, description: The token itself. Only the response to POST has it.}
        redacted_value: {type: string, readOnly: true}
        created_by: {type: string, readOnly: true}
        parent_id: {type: string, readOnly: true, description: The token that made it.}
        person:
          type: object
          readOnly: true
          description: Who made it, or made its parent.
          properties:
            connector: {type: string}
            provider: {type: string}
            subject: {type: string}
            role_values: {type: array, items: {type: string}}
            tenancy: {type: object, additionalProperties: {type: string}, description: The claims that tell the tenant and the SCIM user.}
        active: {type: boolean, readOnly: true}
        refusal: {type: [string, "null"], readOnly: true, description: Why it is not active.}
        deactivated_at: {type: [string, "null"], format: date-time, readOnly: true}
    Secret:
      type: object
      required: [name, source, keys, changed_at, writable, replaced_in_file]
      properties:
        name: {type: string, description: "As between the angle brackets. That of a secret which is written out in the configuration is `kept-in-file:` and its place."}
        source:
          type: string
          enum: [stored, file, provider, missing]
          description: "Of the value in force. `provider` is a secret manager, a variable or a credential."
        keys: {type: array, description: The keys of the configuration that use it., items: {type: string}}
        changed_at: {type: [string, "null"], format: date-time, description: When it was stored.}
        writable: {type: boolean, description: Whether a value can be stored for it.}
        replaced_in_file: {type: boolean, description: "This node's file has another value, which does not count."}
    Secrets:
      type: object
      required: [secrets]
      properties:
        secrets: {type: array, items: {$ref: "#/components/schemas/Secret"}}
    MailSettings:
      type: object
      required: [configured]
      properties:
        configured: {type: boolean}
        smtp: {type: string, description: The server's host and port. Left out with a webhook.}
        from: {type: string}
    TestMail:
      type: object
      required: [to]
      properties:
        to: {type: string, minLength: 1, maxLength: 254}
    TestedMail:
      type: object
      required: [mailed]
      properties:
        mailed: {type: boolean, description: The server has taken the message.}
        error: {type: string}
    SecretValue:
      type: object
      required: [value]
      properties:
        value: {type: string, minLength: 1, description: At most 64 KiB.}
    SavedSecret:
      type: object
      required: [secret, confirmed, waiting_for]
      properties:
        secret: {$ref: "#/components/schemas/Secret"}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Failover:
      type: object
      required: [connector]
      properties:
        connector:
          type: string
          minLength: 1
          maxLength: 256
          description: The member at which logins begin, healthy or not. The id is the continuity connector.
        description: {type: string, default: ""}
    LoginMethods:
      type: object
      required: [master_key, connector]
      properties:
        master_key: {type: boolean}
        connector: {type: [string, "null"]}
        connector_name: {type: string, description: "The name that the pages give the connector, if it has one."}
        site_name: {type: string, description: "`pages.siteName`."}
        logo: {type: string, description: "`pages.logo`, as a data URL."}
        account_url: {type: string, description: The address of the account page.}
    OpenApiDocument:
      type: object
      description: As OpenAPI 3.1 defines it.
      additionalProperties: true
      required: [paths, components]
      properties:
        paths:
          type: object
          additionalProperties:
            type: object
            additionalProperties: {$ref: "#/components/schemas/OpenApiOperation"}
        components:
          type: object
          additionalProperties: true
          required: [schemas]
          properties:
            schemas:
              type: object
              additionalProperties: {type: object, additionalProperties: true, description: A JSON Schema.}
    OpenApiOperation:
      type: object
      additionalProperties: true
      required: [x-role]
      properties:
        x-role: {type: string, enum: [none, viewer, operator, admin], description: The least role that may call it.}
        x-teams: {type: boolean, description: Whether a role in a team is enough.}
    AppliedRows:
      type: object
      required: [applied, plan, unchanged, changes]
      properties:
        applied: {type: boolean}
        plan: {type: string}
        unchanged: {type: integer}
        changes: {type: array, items: {$ref: "#/components/schemas/RowChange"}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    RowChange:
      type: object
      required: [resource, name, action, fields]
      properties:
        resource: {type: string}
        name: {type: string}
        action: {type: string, enum: [create, update, deactivate, delete]}
        fields: {type: object, additionalProperties: {$ref: "#/components/schemas/AppliedField"}}
        id: {type: string, description: Once it is applied.}
        value: {type: string, description: "Of a new key, once it is applied."}
        warnings: {type: array, items: {type: string}}
    AppliedField:
      type: object
      description: A sealed field has neither.
      properties:
        before: {description: Any JSON. A new row has none.}
        after: {description: Any JSON.}
    DeletedBackup:
      type: object
      required: [name, deleted]
      properties:
        name: {type: string}
        deleted: {type: boolean}
    Health: {type: string, enum: [starting, syncing, up, wrong_clock, wrong_configuration, disk_stalled, link_broken, standby, no_majority, draining, left, key_refused, refused]}
    Severity: {type: string, enum: [warning, critical]}
    NodeHealth:
      type: object
      required: [status, version, commit]
      properties:
        status: {$ref: "#/components/schemas/Health"}
        version: {type: string}
        commit: {type: string}
        obstacle: {type: string, description: The closed ports for which the node cannot catch up.}
    StatusSummary:
      type: object
      description: "What is not required here, a member of an earlier release may leave out."
      required:
        [node, version, status, started, uptime_seconds, address, workers, apps, connectors, clusters, sessions,
         requests, connections, memory_bytes, secret_provider, warnings]
      properties:
        node: {type: string}
        version: {type: string}
        status: {$ref: "#/components/schemas/Health"}
        not_ready: {oneOf: [{$ref: "#/components/schemas/NotReady"}, {type: "null"}]}
        started: {type: string, format: date-time}
        uptime_seconds: {type: integer}
        address: {type: string}
        workers: {type: integer}
        apps: {type: array, items: {type: string}}
        connectors: {type: array, items: {type: string}}
        clusters: {type: array, items: {$ref: "#/components/schemas/ClusterSummary"}}
        sessions: {type: [integer, "null"], description: Null if they are in Redis.}
        sessions_persist: {type: boolean, description: "Whether they outlast a stop. Only at a single node that holds them."}
        requests: {type: [integer, "null"]}
        connections: {type: [integer, "null"]}
        memory_bytes: {type: [integer, "null"]}
        secret_provider: {type: [string, "null"]}
        warnings: {type: array, items: {type: string}}
        warning_details: {type: array, items: {$ref: "#/components/schemas/WarningDetail"}}
        member_warnings: {type: array, items: {$ref: "#/components/schemas/MemberWarning"}, description: Of the other members that respond within a second.}
        configuration_warnings: {type: array, items: {type: string}}
        compatibility: {$ref: "#/components/schemas/CompatibilityStatus"}
        cluster_id: {type: [string, "null"]}
        mcp_servers: {type: array, items: {description: An item of `apps` in the response of /mcp.}, description: Only with the parameter `try`.}
    NodeStatus:
      allOf: [{$ref: "#/components/schemas/StatusSummary"}]
      required: [not_ready, warning_details, configuration_warnings, compatibility, cluster_id]
    MemberStatus:
      allOf:
        - $ref: "#/components/schemas/StatusSummary"
        - type: object
          required: [node_id]
          properties:
            node_id: {type: string}
    MemberStatuses:
      type: object
      required: [nodes, missing_nodes]
      properties:
        nodes: {type: array, items: {$ref: "#/components/schemas/MemberStatus"}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    NotReady:
      type: object
      required: [part, reason]
      properties:
        part: {type: string}
        reason: {type: string}
    ClusterPhase: {type: string, enum: [syncing, ready, draining, left]}
    ClusterSummary:
      type: object
      required: [name, phase, members, leader]
      properties:
        name: {type: string}
        phase: {$ref: "#/components/schemas/ClusterPhase"}
        members: {type: integer}
        leader: {type: [string, "null"]}
    WarningDetail:
      type: object
      required: [code, severity, message, remedy]
      properties:
        code: {type: string}
        severity: {$ref: "#/components/schemas/Severity"}
        message: {type: string}
        remedy: {type: string}
    MemberWarning:
      type: object
      required: [node, code, severity, message, remedy]
      properties:
        node: {type: string}
        code: {type: string}
        severity: {$ref: "#/components/schemas/Severity"}
        message: {type: string}
        remedy: {type: string}
    CompatibilityStatus:
      type: object
      description: "What is not required here, a member of an earlier release may leave out."
      required: [level, source, reason, comes_from, corrections]
      properties:
        level: {type: string}
        source: {type: string, enum: [installation, variable, file, version, decided]}
        reason: {type: string}
        comes_from: {type: [string, "null"], description: The release that ran here before.}
        corrections: {type: array, items: {$ref: "#/components/schemas/BehaviorChange"}}
        risks: {type: array, items: {$ref: "#/components/schemas/LevelRisk"}}
        line_to_add: {type: [string, "null"], description: The line of the configuration that ends the risks.}
        older_nodes: {type: array, items: {type: string}, description: The nodes that run an earlier release.}
    BehaviorChange:
      type: object
      required: [release, level, path, message, remedy]
      properties:
        rule: {type: string, description: A member of an earlier release may leave it out.}
        release: {type: string}
        level: {type: [string, "null"], description: Null if it holds at every level.}
        path: {type: string}
        message: {type: string}
        remedy: {type: string}
    LevelRisk:
      type: object
      required: [rule, level, path, risk]
      properties:
        rule: {type: string}
        level: {type: string}
        path: {type: string}
        risk: {type: string}
    Members:
      type: object
      required: [node, version, counters, clusters]
      properties:
        node: {type: string}
        version: {type: string}
        counters: {$ref: "#/components/schemas/GatewayCounters"}
        clusters: {type: array, items: {$ref: "#/components/schemas/ClusterMembership"}}
    GatewayCounters:
      type: object
      description: Since the node's start.
      required:
        [requests, requests_forwarded_out, requests_forwarded_in, forwarded_twice_refused, forward_failures,
         catch_up_waits, catch_up_pulls, catch_up_lost, sessions_unavailable, sessions_created,
         sessions_not_at_level, sessions_revoked, revocations_not_at_level, blind_refusals, rate_limited,
         logins_started, logins_failed]
      properties:
        requests: {type: integer}
        requests_forwarded_out: {type: integer}
        requests_forwarded_in: {type: integer}
        forwarded_twice_refused: {type: integer}
        forward_failures: {type: integer}
        catch_up_waits: {type: integer}
        catch_up_pulls: {type: integer}
        catch_up_lost: {type: integer}
        sessions_unavailable: {type: integer}
        sessions_created: {type: integer}
        sessions_not_at_level: {type: integer}
        sessions_revoked: {type: integer}
        revocations_not_at_level: {type: integer}
        blind_refusals: {type: integer}
        rate_limited: {type: integer}
        logins_started: {type: integer}
        logins_failed: {type: integer}
    ClusterMembership:
      type: object
      required:
        [name, phase, degraded, fresh, log_digest, memory, journal, leader, primary, roster, members, not_members,
         refusals, counters]
      properties:
        name: {type: string}
        phase: {$ref: "#/components/schemas/ClusterPhase"}
        degraded: {type: boolean}
        fresh: {type: boolean, description: Whether this node has lately heard from a majority.}
        log_digest: {type: string, description: Members with the same digest have applied the same writes.}
        memory: {$ref: "#/components/schemas/ClusterMemory"}
        journal: {oneOf: [{$ref: "#/components/schemas/Journal"}, {type: "null"}]}
        leader: {oneOf: [{$ref: "#/components/schemas/Leader"}, {type: "null"}], description: Null where nobody is elected.}
        primary: {type: [string, "null"], description: The id of the member that is preferred as the leader.}
        roster: {$ref: "#/components/schemas/Roster"}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
        not_members: {type: array, items: {$ref: "#/components/schemas/AbsentNode"}}
        refusals: {type: array, items: {$ref: "#/components/schemas/RefusedLink"}}
        counters: {$ref: "#/components/schemas/ClusterCounters"}
    ClusterMemory:
      type: object
      description: In bytes.
      required: [sessions, sessions_limit, caches, codes, events, limits, unread, latest_writes, queues, journal]
      properties:
        sessions: {type: integer}
        sessions_limit: {type: integer}
        caches: {type: integer}
        codes: {type: integer}
        events: {type: integer}
        limits: {type: integer}
        unread: {type: integer}
        latest_writes: {type: integer}
        queues: {type: integer}
        journal: {type: integer}
    Journal:
      type: object
      required: [directory, bytes, generation, whole, failing]
      properties:
        directory: {type: string}
        bytes: {type: integer}
        generation: {type: integer}
        whole: {type: boolean}
        failing: {type: [string, "null"]}
    Leader:
      type: object
      required: [id, self, epoch, majority, voters]
      properties:
        id: {type: [string, "null"]}
        self: {type: boolean}
        epoch: {type: [integer, "null"]}
        majority: {type: boolean}
        voters: {type: array, items: {type: string}}
    Roster:
      type: object
      required: [nodes, reached, majority]
      properties:
        nodes: {type: integer}
        reached: {type: integer}
        majority: {type: boolean}
    Member:
      type: object
      required:
        [name, id, self, state, reach, membership, data, region, zone, since, rtt_us, health, key_epoch, keys,
         version, protocol, incarnation, equal_ms_ago, differing_parts, config, on_roster, blocks]
      properties:
        name: {type: string}
        id: {type: string}
        self: {type: boolean}
        state: {type: string}
        withdrawn: {type: boolean, description: It says that it has withdrawn. Its `state` is still `ready`.}
        reach: {type: string, enum: [alive, suspect, unreachable]}
        membership: {type: string, description: Its address for membership.}
        data: {type: string, description: Its address for replication.}
        region: {type: string}
        zone: {type: string}
        since: {type: string, format: date-time}
        rtt_us: {type: [integer, "null"]}
        health: {type: integer}
        key_epoch: {type: [string, "null"]}
        keys: {type: array, items: {type: string}}
        version: {type: string}
        protocol: {type: array, items: {type: integer}, description: The lowest and the highest version that it speaks.}
        incarnation: {type: integer}
        equal_ms_ago: {type: [integer, "null"], description: When it last held the same sessions as this node.}
        differing_parts: {type: integer}
        config: {type: [string, "null"], description: The digest of its configuration.}
        on_roster: {type: boolean}
        blocks: {type: array, items: {type: string}, description: What waits for it.}
    AbsentNode:
      type: object
      description: A node that has gone. An address at which no member responds has an empty name and id.
      required: [name, id, membership, why, since, on_roster, blocks]
      properties:
        name: {type: string}
        id: {type: string}
        membership: {type: string}
        why: {type: string}
        since: {type: string, format: date-time}
        dial: {$ref: "#/components/schemas/FailedDial"}
        on_roster: {type: boolean}
        blocks: {type: array, items: {type: string}, description: What waits for it.}
    FailedDial:
      type: object
      required: [why, reason, detail, tries, last]
      properties:
        why: {type: string}
        reason: {type: string}
        detail: {type: string}
        tries: {type: integer}
        last: {type: string, format: date-time}
    RefusedLink:
      type: object
      required: [remote, reason, explanation, detail, by_peer, count, since, last]
      properties:
        remote: {type: string}
        reason: {type: string}
        explanation: {type: string}
        detail: {type: string}
        by_peer: {type: boolean}
        count: {type: integer}
        since: {type: string, format: date-time}
        last: {type: string, format: date-time}
    ClusterCounters:
      type: object
      description: Since the node's start.
      required:
        [connections_accepted, links_established, half_open_limit, refused_by_us, refused_by_peer, records_refused,
         messages_refused, turned_away, unacknowledged_writes, codes_minted, codes_unacknowledged, codes_reused,
         dials, stalls, divergences, members_up, members_down]
      properties:
        connections_accepted: {type: integer}
        links_established: {type: integer}
        half_open_limit: {type: integer}
        refused_by_us: {type: object, additionalProperties: {type: integer}, description: By reason.}
        refused_by_peer: {type: object, additionalProperties: {type: integer}, description: By reason.}
        records_refused: {type: integer}
        messages_refused: {type: integer}
        turned_away: {type: integer}
        unacknowledged_writes: {type: integer}
        codes_minted: {type: integer}
        codes_unacknowledged: {type: integer}
        codes_reused: {type: integer}
        dials: {type: integer}
        stalls: {type: integer}
        divergences: {type: integer}
        members_up: {type: integer}
        members_down: {type: integer}
    ForgottenNode:
      type: object
      required: [id]
      properties:
        id: {type: string}
    Reloaded:
      type: object
      description: A member of an earlier release may leave out `notices` and `warnings`.
      required: [changed, waiting, refused]
      properties:
        changed: {type: array, items: {type: string}}
        waiting: {type: array, items: {type: string}, description: What takes effect at the next start.}
        refused: {type: array, items: {type: string}}
        notices: {type: array, items: {type: string}}
        warnings: {type: array, items: {type: string}}
    Restarting:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [restarting]}
        warnings: {type: array, items: {type: string}, description: A member of an earlier release may leave it out.}
    Leaving:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [leaving]}
    Incidents:
      type: object
      required: [incidents]
      properties:
        incidents: {type: array, items: {$ref: "#/components/schemas/Incident"}}
    Incident:
      type: object
      required: [code, severity, message, remedy, time_ms, acknowledged]
      properties:
        code: {type: string}
        severity: {$ref: "#/components/schemas/Severity"}
        message: {type: string}
        remedy: {type: string}
        time_ms: {type: integer}
        acknowledged: {type: boolean}
    AcknowledgedIncidents:
      type: object
      required: [acknowledged]
      properties:
        acknowledged: {type: integer}
    Metrics:
      type: object
      required: [node_id, text]
      properties:
        node_id: {type: string}
        text: {type: string}
    ClusterEvent:
      type: object
      description: Its further fields depend on its kind, as the manual's reference of events lists them.
      additionalProperties: true
      required: [time, cluster, kind, level, node]
      properties:
        time: {type: string, format: date-time}
        cluster: {type: string}
        seq: {type: integer, description: An event that only this node has observed has none.}
        kind: {type: string}
        level: {type: string, enum: [info, warn, error]}
        node: {type: string}
    Sessions:
      type: object
      required: [sessions, matched, live]
      properties:
        sessions: {type: array, items: {$ref: "#/components/schemas/Session"}}
        matched: {type: integer}
        live: {type: integer}
    Session:
      type: object
      description: What is not required is of the latest login.
      required: [ref, users, created, last_seen, expires]
      properties:
        ref: {type: string}
        users: {type: array, items: {$ref: "#/components/schemas/SessionUser"}}
        created: {type: string, format: date-time}
        last_seen: {type: string, format: date-time}
        expires: {type: string, format: date-time}
        name: {type: string}
        email: {type: string}
        client_ip: {type: string}
        user_agent: {type: string}
        browser: {type: string}
    SessionUser:
      type: object
      required: [connector, user]
      properties:
        connector: {type: string}
        user: {type: string}
    SessionDetails:
      oneOf:
        - $ref: "#/components/schemas/LiveSession"
        - $ref: "#/components/schemas/EndedSession"
    LiveSession:
      allOf:
        - $ref: "#/components/schemas/Session"
        - type: object
          required: [state, identities]
          properties:
            state: {type: string, enum: [live]}
            identities: {type: array, items: {$ref: "#/components/schemas/SessionIdentity"}}
    EndedSession:
      type: object
      required: [ref, state, reason]
      properties:
        ref: {type: string}
        state: {type: string, enum: [ended]}
        reason: {type: string}
    SessionIdentity:
      type: object
      required: [connector, user, issuer, acr, authenticated, claims]
      properties:
        connector: {type: string}
        user: {type: string}
        issuer: {type: string}
        acr: {type: string}
        authenticated: {type: string, format: date-time}
        claims: {type: array, items: {type: string}, description: Their names.}
        values: {type: object, additionalProperties: {type: [string, array], items: {type: string}}, description: Only with `values=true`.}
    EndedSessions:
      type: object
      required: [ended, users, confirmed, waiting_for]
      properties:
        ended: {type: integer, description: How many were live at this node.}
        users: {type: array, items: {$ref: "#/components/schemas/SessionUser"}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Clients:
      type: object
      required: [clients]
      properties:
        clients: {type: array, items: {$ref: "#/components/schemas/Client"}}
    Client:
      type: object
      required:
        [client_id, name, public, grant_types, redirect_urls, scopes, idps, access_token_type, backchannel_logout,
         grants]
      properties:
        client_id: {type: string}
        name: {type: string}
        public: {type: boolean}
        grant_types: {type: array, items: {type: string}}
        redirect_urls: {type: array, items: {type: string}}
        scopes: {type: array, items: {type: string}}
        idps: {type: array, items: {type: string}}
        access_token_type: {type: string, enum: [jwt, opaque]}
        backchannel_logout: {type: boolean}
        grants: {type: integer}
    Grants:
      type: object
      required: [grants, matched, live]
      properties:
        grants: {type: array, items: {$ref: "#/components/schemas/Grant"}}
        matched: {type: integer}
        live: {type: integer}
    Grant:
      type: object
      required: [id, client_id, connector, user, scopes, refresh_token, created, refreshed, expires]
      properties:
        id: {type: string}
        client_id: {type: string}
        agent: {type: [string, "null"], description: The name of a client that has registered itself. A member of an earlier release may leave it out.}
        connector: {type: string}
        user: {type: string}
        scopes: {type: array, items: {type: string}}
        refresh_token: {type: boolean}
        created: {type: string, format: date-time}
        refreshed: {type: string, format: date-time}
        expires: {type: string, format: date-time}
    RevokedGrants:
      type: object
      required: [ended, confirmed, waiting_for]
      properties:
        ended: {type: integer}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Caches:
      type: object
      required: [caches]
      properties:
        caches: {type: array, items: {$ref: "#/components/schemas/Cache"}}
    Cache:
      type: object
      required: [name, type, places]
      properties:
        name: {type: string}
        type: {type: string, enum: [cluster, redis]}
        places: {type: array, items: {$ref: "#/components/schemas/CachePlace"}}
        sessions: {oneOf: [{$ref: "#/components/schemas/SessionStoreFailures"}, {type: "null"}], description: Only of Redis. Null unless it holds the sessions.}
    CachePlace:
      type: object
      description: "This node's memory, or a Redis server. One that does not respond has no counts."
      required: [where, error]
      properties:
        where: {type: string}
        error: {type: string}
        keys: {type: integer}
        memory_bytes: {type: integer}
        max_memory_bytes: {type: integer}
        evicted: {type: integer}
    SessionStoreFailures:
      type: object
      required: [failures, unreadable]
      properties:
        failures: {type: integer}
        unreadable: {type: integer}
    CacheValue:
      type: object
      required: [base64, expires]
      properties:
        base64: {type: string}
        expires: {type: [string, "null"], format: date-time}
    RemovedCacheValues:
      type: object
      required: [removed, confirmed]
      properties:
        removed: {type: integer}
        confirmed: {type: boolean}
    Roots:
      type: object
      required: [roots, values]
      properties:
        roots: {type: array, items: {$ref: "#/components/schemas/Root"}}
        values: {type: array, items: {$ref: "#/components/schemas/KeyedValue"}}
    Root:
      type: object
      required: [id, use, cluster, origin, state, created_at, signs_from, ends_at]
      properties:
        id: {type: string}
        use: {type: string, enum: [signing, sealing]}
        cluster: {type: [string, "null"]}
        origin: {type: string, enum: [first, replacement]}
        state: {type: string, enum: [published, active, accepted]}
        created_at: {type: string, format: date-time}
        signs_from: {type: [string, "null"], format: date-time}
        ends_at: {type: [string, "null"], format: date-time}
    KeyedValue:
      type: object
      description: "Something that depends on a key, and what a replacement does to it."
      required: [name, form, follows_roots, after_routine, after_leak]
      properties:
        name: {type: string}
        form: {type: string, enum: [sealed, derived]}
        follows_roots: {type: boolean}
        after_routine: {type: string}
        after_leak: {type: string}
    ReplacedRoots:
      allOf:
        - $ref: "#/components/schemas/Roots"
        - type: object
          required: [resealed, warnings, confirmed, waiting_for]
          properties:
            resealed: {type: integer}
            warnings: {type: array, items: {type: string}}
            confirmed: {$ref: "#/components/schemas/Confirmed"}
            waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Certificates:
      type: object
      required: [certificates]
      properties:
        certificates: {type: array, items: {$ref: "#/components/schemas/Certificate"}}
    ConfigurationHistory:
      type: object
      required: [current, running, problem, versions, overruled]
      properties:
        current: {type: integer}
        running: {type: integer, description: The version that this node runs.}
        problem: {type: [string, "null"], description: Why that is not the current one.}
        guided_edits: {type: boolean}
        working_copy: {type: boolean, description: "This node's file is a working copy: a reload applies its edits, and other changes are written into it."}
        versions: {type: array, items: {$ref: "#/components/schemas/ConfigurationVersion"}}
        overruled: {type: array, items: {$ref: "#/components/schemas/ConfigurationVersion"}}
    ConfigurationVersion:
      type: object
      description: "Version 0 is each node's file, and has no time and no hash."
      required: [version, created_at, actor, comment, restores, source, term, parent]
      properties:
        version: {type: integer}
        hash: {type: string}
        created_at: {type: [string, "null"], format: date-time}
        actor: {type: string}
        comment: {type: string}
        restores: {type: [integer, "null"], description: The version that a rollback has applied again.}
        source: {type: string, enum: [cluster, file]}
        term: {type: integer}
        parent: {type: [string, "null"], description: The hash of the version before it.}
    ConfigurationContent:
      allOf:
        - $ref: "#/components/schemas/ConfigurationVersion"
        - type: object
          required: [text, files]
          properties:
            text: {type: string}
            commented_text: {type: string}
            files: {type: object, additionalProperties: {type: string}}
            checks_base: {type: boolean, description: A change that is based on another version than the current one is refused.}
            guided_edits: {type: boolean}
            whole: {type: boolean, description: The text also has the keys that need a restart.}
    ConfigurationComparison:
      type: object
      required: [from, to, differences]
      properties:
        from: {type: integer}
        to: {type: integer}
        differences: {type: array, items: {$ref: "#/components/schemas/ConfigurationDifference"}}
    ConfigurationDifference:
      type: object
      description: "It has `key`, or `file` and `line`. The last of a long list has only `more`."
      properties:
        key: {type: string}
        file: {type: string}
        line: {type: integer}
        before: {type: string}
        after: {type: string}
        more: {type: integer, description: How many are left out.}
    ConfigurationOutcome:
      type: object
      required: [applied, version, differences, checked_by, warnings]
      properties:
        applied: {type: boolean}
        version: {type: integer}
        differences: {type: array, items: {$ref: "#/components/schemas/ConfigurationDifference"}}
        checked_by: {type: array, items: {type: string}}
        warnings: {type: array, items: {type: string}}
        access: {$ref: "#/components/schemas/AccessChanges"}
        failures: {type: object, additionalProperties: {type: string}, description: "Once it is applied. Why a node does not run it, by its name."}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    ConfigurationPatch:
      type: object
      required: [patch]
      properties:
        patch: {type: object, additionalProperties: true, description: "A JSON merge patch (RFC 7396): maps are merged, other values replace, and null removes a key."}
        comment: {type: string, maxLength: 200}
        dry_run: {type: boolean}
    PatchedConfiguration:
      type: object
      description: Without a `reason` it also has the fields of AppliedConfiguration.
      required: [applied, lines, warnings]
      properties:
        applied: {type: boolean}
        reason: {type: string, description: "Why the change has to be made by hand, and how."}
        lines: {type: string, description: "The keys that are set, as YAML."}
        warnings: {type: array, items: {type: string}}
        access: {$ref: "#/components/schemas/AccessChanges"}
        version: {type: integer}
        differences: {type: array, items: {$ref: "#/components/schemas/ConfigurationDifference"}}
        checked_by: {type: array, items: {type: string}}
        ignored: {type: array, items: {type: string}}
        failures: {type: object, additionalProperties: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    TeamSizes:
      type: object
      required: [teams]
      properties:
        teams:
          type: array
          items:
            type: object
            required: [team, people]
            properties:
              team: {type: string}
              people: {type: integer}
    AppliedConfiguration:
      allOf:
        - $ref: "#/components/schemas/ConfigurationOutcome"
        - type: object
          required: [ignored]
          properties:
            ignored: {type: array, items: {type: string}, description: The keys of a node's own file to which the text gives another value.}
    ToolServers:
      type: object
      required: [servers, url, base]
      properties:
        servers: {type: array, items: {$ref: "#/components/schemas/ToolServer"}}
        url: {type: string, description: "Kith's own, or an empty text."}
        base: {type: integer, description: The current version.}
    ToolServerDetails:
      type: object
      required: [server, url, base]
      properties:
        server: {$ref: "#/components/schemas/ToolServer"}
        url: {type: string, description: "Kith's own, or an empty text."}
        base: {type: integer, description: The current version.}
    ToolServer:
      type: object
      required: [name, type, editable]
      properties:
        name: {type: string}
        type: {type: string, enum: [mcpProxy, mcpBridge]}
        editable: {type: boolean, description: "`apps` has an item with this name. Only then does it have the other fields."}
        url: {type: string, description: "Left out if it has a user or a query, which may be secret."}
        credential: {type: string, enum: [none, key, account, other]}
        issuer: {type: string}
        authorization_url: {type: string}
        token_url: {type: string}
        scopes: {type: array, items: {type: string}}
        client_id: {type: string}
        key_header: {type: string}
        document_url: {type: string}
        document_file: {type: string}
        stdio: {type: boolean, description: "`kith bridge` runs it, so only `allow` and `review` can be changed."}
        review: {type: boolean}
        allow: {$ref: "#/components/schemas/ApplicationAllow"}
        has_rules: {type: boolean, description: It has policies that `allow` does not show.}
    Recipes:
      type: object
      required: [recipes]
      properties:
        recipes: {type: array, items: {$ref: "#/components/schemas/Recipe"}}
    Recipe:
      type: object
      required: [name, title, type, fields]
      properties:
        name: {type: string}
        title: {type: string}
        type: {type: string, enum: [proxy, oidc, saml, ldap, mcpProxy]}
        example: {type: string, description: The address that `address` replaces.}
        needs_client: {type: boolean, description: The service needs a client that an administrator has registered.}
        fields: {$ref: "#/components/schemas/RecipeFields"}
    RecipeFields:
      type: object
      description: The defaults that it gives. `host` and `upstream` are only examples.
      properties:
        name: {type: string}
        host: {type: string}
        upstream: {type: string}
        url: {type: string}
        credential: {type: string, enum: [none, key, account, other]}
        issuer: {type: string}
        authorization_url: {type: string}
        token_url: {type: string}
        scopes: {type: array, items: {type: string}}
    AddedApplication:
      type: object
      description: Without a `reason` it also has the fields of AppliedConfiguration.
      required: [applied, name, lines, warnings]
      properties:
        applied: {type: boolean}
        reason: {type: string, description: Why the lines have to be added by hand.}
        name: {type: string}
        lines: {type: string}
        warnings: {type: array, items: {type: string}}
        client: {$ref: "#/components/schemas/ClientSettings"}
        saml: {type: object, description: What is to be entered in a SAML application., additionalProperties: {type: string}}
        ldap: {type: object, description: What is to be entered in an LDAP application., additionalProperties: {type: string}}
        needs_restart: {type: boolean, description: LDAP begins when the nodes restart.}
        access: {$ref: "#/components/schemas/AccessChanges"}
        effect: {type: string, description: "For an LDAP application, a sentence in place of `access`."}
        version: {type: integer}
        differences: {type: array, items: {$ref: "#/components/schemas/ConfigurationDifference"}}
        checked_by: {type: array, items: {type: string}}
        ignored: {type: array, items: {type: string}}
        failures: {type: object, additionalProperties: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Application:
      type: object
      required: [name, type, editable]
      properties:
        name: {type: string}
        type: {type: string, enum: [proxy, forwardAuth, oidc, saml, ldap], description: "An LDAP application is a service account, and its name begins with `ldap:`."}
        editable: {type: boolean, description: "`apps` has an item with this very name or host. Only then does it have the other fields."}
        host: {type: string}
        upstream: {type: string, description: "Left out if it has a user or a query, which may be secret."}
        home_url: {type: string}
        redirect_urls: {type: array, items: {type: string}}
        public: {type: boolean}
        second_factor: {type: boolean, description: It demands one wherever it demands a login.}
        entity_id: {type: string}
        metadata_url: {type: string}
        consumer_urls: {type: array, items: {type: string}}
        needs_restart: {type: boolean, description: This node serves LDAP only after a restart.}
        secrets: {type: integer, description: How many secrets the client has.}
        hashed_secrets: {type: integer, description: How many of them are kept as a hash.}
        allow: {$ref: "#/components/schemas/ApplicationAllow"}
        connectors: {type: array, items: {type: string}}
        public_paths: {type: array, items: {type: string}, description: The locations of the policies that only open a path to everybody.}
        has_rules: {type: boolean, description: "It has other `policies`, `authentication` or `authorization`."}
    Applications:
      type: object
      required: [apps, base]
      properties:
        apps: {type: array, items: {$ref: "#/components/schemas/Application"}}
        base: {type: integer, description: The current version.}
    ApplicationDetails:
      type: object
      required: [app, base]
      properties:
        app: {$ref: "#/components/schemas/Application"}
        base: {type: integer, description: The current version.}
        client: {$ref: "#/components/schemas/ClientSettings"}
        saml: {type: object, description: What is to be entered in a SAML application., additionalProperties: {type: string}}
        ldap: {type: object, description: What is to be entered in an LDAP application., additionalProperties: {type: string}}
    ChangedApplication:
      type: object
      description: Where it is applied, it also has the fields of AppliedConfiguration.
      required: [applied, name, lines, warnings]
      properties:
        applied: {type: boolean}
        reason: {type: string, description: "Why the change has to be made by hand, and how."}
        name: {type: string, description: After the change.}
        lines: {type: string, description: The keys that are set.}
        warnings: {type: array, items: {type: string}}
        client_secret: {type: string}
        access: {$ref: "#/components/schemas/AccessChanges"}
        effect: {type: string, description: "For an LDAP application, a sentence in place of `access`."}
        version: {type: integer}
        differences: {type: array, items: {$ref: "#/components/schemas/ConfigurationDifference"}}
        checked_by: {type: array, items: {type: string}}
        ignored: {type: array, items: {type: string}}
        failures: {type: object, additionalProperties: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    ClientSettings:
      type: object
      description: What is to be entered in the application.
      required: [client_id, scopes, issuer, discovery_url, authorization_url, token_url, userinfo_url]
      properties:
        client_id: {type: string}
        client_secret: {type: string}
        scopes: {type: string}
        issuer: {type: string}
        discovery_url: {type: string}
        authorization_url: {type: string}
        token_url: {type: string}
        userinfo_url: {type: string}
    Logins:
      type: object
      required: [entries, has_more, missing_nodes]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/NodeLogin"}}
        has_more: {type: boolean}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    NodeLogin:
      allOf:
        - $ref: "#/components/schemas/Login"
        - type: object
          required: [node_id]
          properties:
            node_id: {type: string}
    Login:
      type: object
      required: [time, outcome, count, connector, subject, user, client_ip, app, method, host, path, status, cause]
      properties:
        time: {type: string, format: date-time}
        outcome: {type: string, enum: [login, failure, denial]}
        count: {type: integer}
        connector: {type: string}
        subject: {type: string}
        user: {type: string}
        client_ip: {type: string}
        app: {type: string}
        method: {type: string}
        host: {type: string}
        path: {type: string}
        status: {type: [integer, "null"]}
        cause: {type: string}
        client: {type: string, description: "The OpenID or SAML client, or the application that a login is for."}
        request_id: {type: string, description: A member of an earlier release may leave it out.}
    Explanation:
      type: object
      required: [method, host, path, users, app, policy, decision, why]
      properties:
        method: {type: string}
        host: {type: string}
        path: {type: string}
        reading: {type: string, description: "The path that the policy has judged, if that is another."}
        tool: {type: string}
        model: {type: string}
        users: {type: array, items: {$ref: "#/components/schemas/ExplainedUser"}}
        app: {oneOf: [{$ref: "#/components/schemas/ExplainedApp"}, {type: "null"}]}
        policy: {oneOf: [{$ref: "#/components/schemas/ExplainedPolicy"}, {type: "null"}]}
        decision: {type: string, enum: [allow, deny, login, step_up, hook, own, refuse, no_route, no_tool, unknown]}
        why: {type: string}
        approval: {type: string, enum: [user, group, admin], description: Who has to approve the tool's call.}
        headers: {type: array, items: {$ref: "#/components/schemas/ExplainedHeader"}, description: Of a request that is allowed.}
        notes: {type: array, items: {type: string}}
    ExplainedUser:
      type: object
      required: [user, connector, claims_from]
      properties:
        user: {type: string}
        connector: {type: string}
        claims_from: {type: string, enum: [configuration, session, user record, command line]}
        status: {type: string, enum: [disabled, unknown], description: Left out for an active user and where no node was asked.}
    ExplainedApp:
      type: object
      required: [name, type]
      properties:
        name: {type: string}
        type: {type: string}
        tool: {type: string, description: The app's own name of the tool.}
        others: {type: array, items: {type: string}, description: Further apps that have a tool of that name.}
    ExplainedPolicy:
      type: object
      description: That of a tool has `tools` and `scopes`. That of a request has the others.
      required: [index, rules]
      properties:
        index: {type: integer}
        rules: {type: array, items: {$ref: "#/components/schemas/ExplainedRule"}}
        tools: {type: array, items: {type: string}}
        scopes: {type: array, items: {type: string}}
        location: {type: string}
        methods: {type: array, items: {type: string}}
        idps: {type: array, items: {type: string}}
        allow_unauthenticated: {type: boolean}
        allow_all: {type: boolean}
        fail_closed: {type: boolean}
        networks: {type: array, items: {type: string}, description: The decision is that for a client within one of these.}
        aggregation: {type: string, enum: [and, or]}
    ExplainedRule:
      type: object
      required: [join, holds, conditions]
      properties:
        join: {type: string, enum: [and, or]}
        holds: {type: boolean}
        conditions: {type: array, items: {$ref: "#/components/schemas/ExplainedCondition"}}
    ExplainedCondition:
      type: object
      required: [operator, holds, left, right]
      properties:
        operator: {type: string}
        holds: {type: boolean}
        left: {$ref: "#/components/schemas/ExplainedOperand"}
        right: {$ref: "#/components/schemas/ExplainedOperand"}
        problem: {type: string, description: "What makes it false, whatever the values are."}
    ExplainedOperand:
      type: object
      required: [text, value]
      properties:
        text: {type: string}
        value: {description: "Any JSON, since a claim or an argument may be. Null if there is none."}
    ExplainedHeader:
      type: object
      required: [name, sent]
      properties:
        name: {type: string}
        sent: {type: boolean}
    Connectors:
      type: object
      required: [connectors]
      properties:
        connectors: {type: array, items: {$ref: "#/components/schemas/Connector"}}
    Connector:
      type: object
      required: [name, type, scim, healthy]
      properties:
        name: {type: string}
        type: {type: string}
        scim: {type: boolean}
        healthy: {type: [boolean, "null"], description: "Null without a health check, and before the first."}
    ConnectorTests:
      type: object
      required: [nodes, missing_nodes]
      properties:
        nodes: {type: array, items: {$ref: "#/components/schemas/ConnectorTest"}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    ConnectorTest:
      type: object
      required: [node_id, status, error]
      properties:
        node_id: {type: string}
        status: {type: string, enum: [ok, failed]}
        error: {type: [string, "null"]}
