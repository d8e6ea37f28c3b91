# The admin API. The program embeds this file, adds what its modes declare (document.cpp), serves the whole as JSON, and
# validates request bodies against its schemas.
openapi: 3.1.0
info:
  title: Kith admin API
  version: "1"
  description: >-
    Manages the rows that all nodes of a cluster share, and the node itself. `x-role` is the least role that an
    operation needs; the master key has the role admin. A role in a team reaches only the operations with
    `x-teams`, and there only what is that team's. Request bodies may repeat read-only fields, which are
    ignored, and null stands for a field that is left out. Any other unknown field is refused with 400.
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
          content: {application/json: {schema: {type: object, properties: {master_key: {type: boolean}, connector: {type: [string, "null"]}}}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content:
            application/json:
              schema:
                type: object
                properties:
                  applied: {type: boolean}
                  plan: {type: string}
                  unchanged: {type: integer}
                  changes:
                    type: array
                    description: "Each has resource, name, action and fields. Once applied, it also has id, and a new key its value."
                    items: {type: object}
                  confirmed: {type: boolean}
                  waiting_for: {type: array, items: {type: string}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /health:
    get:
      operationId: getHealth
      summary: The node's `status`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /status:
    get:
      operationId: getStatus
      summary: What `kith status` says of this node, with what needs attention as `warnings` and `warning_details`.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /incidents:
    get:
      operationId: listIncidents
      summary: What was lost or overruled in the cluster, as `incidents`, acknowledged or not.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object, properties: {node_id: {type: string}, text: {type: string}}}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /users:
    get:
      operationId: listUsers
      summary: What `kith users list -o json` prints.
      x-role: viewer
      parameters:
        - {name: search, in: query, schema: {type: string}}
        - {name: status, in: query, schema: {type: string, enum: [active, disabled, gone, provisioned, invited]}}
        - {name: provisioned, in: query, description: "Includes provisioned users whatever `scim.listProvisioned` says.", schema: {type: boolean}}
        - {name: group, in: query, description: "The whole name, in any case.", schema: {type: string}}
        - {name: factor, in: query, description: "Users who could have a second factor and have none. `factors` counts each user's.", schema: {type: string, enum: [missing]}}
        - {name: invited, in: query, description: Whether the user has yet to accept an invitation., schema: {type: boolean}}
        - {name: with_groups, in: query, description: "Adds each user's `groups`.", schema: {type: boolean}}
        - {name: order, in: query, schema: {type: string, enum: [name, active_first]}}
        - {name: scim, in: query, description: "Whether a SCIM user stands for the login.", schema: {type: string, enum: [matched, missing]}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: offset, in: query, schema: {type: integer}}
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /user-groups:
    get:
      operationId: listUserGroups
      summary: The groups that users have or roles name, with their connector, `members` and `role`. At most the 2,000 largest.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}:
    get:
      operationId: getUser
      summary: One user with their sessions and grants, by id, subject, user name or e-mail address.
      x-role: viewer
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/disable:
    post:
      operationId: disableUser
      summary: Ends all that the user holds, and refuses their logins and tokens.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: reason, in: query, schema: {type: string, maxLength: 500}}
        - {name: everything, in: query, description: "Also ends the person's other accounts, and the keys that they made.", schema: {type: boolean}}
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/reset-factors:
    post:
      operationId: resetUserFactors
      summary: Removes a user's second factors, and ends the logins and keys that came of them. A user without a password gets a new `link`.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/enrollment-link:
    post:
      operationId: makeEnrollmentLink
      summary: Makes a link with which a user enrolls a first factor.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/enable:
    post:
      operationId: enableUser
      summary: Takes back an administrator's disable.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: reason, in: query, schema: {type: string, maxLength: 500}}
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /clients:
    get:
      operationId: listClients
      summary: The clients of the OpenID provider.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /caches:
    get:
      operationId: listCaches
      summary: What `kith cache stats -o json` prints.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/x-ndjson: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /roots:
    get:
      operationId: listRoots
      summary: The root secrets that this node uses, by name.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /certificates:
    get:
      operationId: listCertificates
      summary: The certificates that ACME issues, as this node serves them.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object, properties: {certificates: {type: array, items: {$ref: "#/components/schemas/Certificate"}}}}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /configuration/apps:
    post:
      operationId: addApplication
      summary: Adds an application as a new version. Where `applied` is false, paste `lines` as `reason` says. Only this response has a client's secret.
      x-role: admin
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/NewApplication"}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
        - {name: format, in: query, schema: {type: string, enum: [csv, jsonl]}}
      responses:
        "200":
          description: OK
          content: {text/csv: {schema: {type: string}}, application/x-ndjson: {schema: {type: string}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /access/changes:
    get:
      operationId: previewReload
      summary: Who would gain or lose what by this node's edited file.
      x-role: admin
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
        - {name: url, in: query, required: true, schema: {type: string}}
        - {name: method, in: query, schema: {type: string}}
        - {name: user, in: query, schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: claims, in: query, description: "NAME=VALUE, one on each line.", schema: {type: string}}
        - {name: tool, in: query, schema: {type: string}}
        - {name: arguments, in: query, description: "Of the tool, as a JSON object.", schema: {type: string}}
        - {name: scopes, in: query, description: "Separated by spaces.", schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /connectors:
    get:
      operationId: listConnectors
      summary: This node's connectors, and what their health checks say.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes/status:
    get:
      operationId: getStatusOfNodes
      summary: What `/status` says at each node.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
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
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /reload:
    post:
      operationId: reload
      summary: Reloads this node's configuration.
      x-role: admin
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /restart:
    post:
      operationId: restart
      summary: Restarts this node without refusing a connection. `warnings` says what an earlier release would ignore.
      x-role: admin
      parameters:
        - {name: force, in: query, description: Go back to an earlier release also at the compatibility level 0.4. Restart also the last node that has unsaved state., schema: {type: boolean}}
      responses:
        "202":
          description: Accepted
          content: {application/json: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Error"}
  /leave:
    post:
      operationId: leave
      summary: Drains and stops this node.
      x-role: admin
      responses:
        "202":
          description: Accepted
          content: {application/json: {schema: {type: object}}}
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
    AccessUser: {name: user, in: query, description: "A subject, user name or address.", schema: {type: string}}
    AccessConnector: {name: connector, in: query, schema: {type: string}}
    AccessKind: {name: kind, in: query, schema: {type: string, enum: [app, client, model, tool, role]}}
    AccessName: {name: name, in: query, schema: {type: string}}
    AccessPart: {name: part, in: query, description: "Any path, model or tool of `name`.", schema: {type: string}}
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
      properties:
        id: {type: string, description: The name of the TLS profile.}
        directory: {type: string}
        profile: {type: [string, "null"], description: The authority's certificate profile.}
        domains: {type: array, items: {type: string}}
        missing_domains: {type: array, items: {type: string}, description: Those that the served certificate lacks.}
        state: {type: string, enum: [valid, ordering, failing]}
        served:
          type: [object, "null"]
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
      properties:
        next: {type: [string, "null"]}
        rows:
          type: array
          items:
            type: object
            properties:
              who: {type: string, enum: [anonymous, user, unseen]}
              connector: {type: string}
              subject: {type: string}
              user: {type: string}
              email: {type: string}
              kind: {type: string}
              name: {type: string}
              part: {type: string}
              access: {type: string, enum: [allow, unknown]}
              note: {type: string}
    AccessChanges:
      type: object
      properties:
        people: {type: integer}
        alerts:
          type: array
          items:
            type: object
            properties:
              code: {type: string, enum: [locks_out_author, opens_to_anonymous]}
              text: {type: string}
        changes:
          type: array
          items:
            type: object
            properties:
              kind: {type: string}
              name: {type: string}
              part: {type: string}
              change: {type: string, enum: [gains, loses, unknown]}
              who: {type: string, enum: [anonymous, user, unseen, app]}
              app: {type: string, description: "With `who` app, the application whose `actsAsUser` changes."}
              count: {type: integer}
              users: {type: array, maxItems: 100, items: {type: object}}
              note: {type: string}
              text: {type: string}
        more: {type: integer, description: Changes beyond the first 1000.}
    ConfigurationChange:
      type: object
      required: [text]
      properties:
        text: {type: string, description: The configuration as YAML or JSON.}
        keep_comments: {type: boolean, description: "The version keeps the text as `commented_text`, unless the text has keys of a node's own file."}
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
        type: {type: string, enum: [proxy, forwardAuth, oidc]}
        host: {type: string, minLength: 1, maxLength: 260, description: "Required, except for a client."}
        upstream: {type: string, minLength: 1, maxLength: 2000, description: Required for a proxy.}
        name: {type: string, minLength: 1, maxLength: 64, description: "Required for a client, and also its ID."}
        redirect_urls: {type: array, minItems: 1, maxItems: 20, items: {type: string, minLength: 1, maxLength: 2000}, description: Required for a client.}
        home_url: {type: string, minLength: 1, maxLength: 2000, description: Where the account page links to a client.}
        public: {type: boolean, description: The client gets no secret.}
        groups: {type: array, minItems: 1, maxItems: 100, items: {type: string, minLength: 1, maxLength: 1000}, description: Their members may use it.}
        everyone: {type: boolean, description: In place of `groups`.}
        connectors: {type: array, minItems: 1, maxItems: 20, items: {type: string, minLength: 1, maxLength: 64}, description: "Whose users count. By default all."}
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
      properties:
        id: {type: string}
        deleted: {type: boolean}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Caller:
      type: object
      required: [name, role, method]
      properties:
        name: {type: string}
        role: {type: string, enum: [admin, operator, viewer]}
        method: {type: string, enum: [master_key, session, token, socket]}
        team: {type: [string, "null"], description: The team that the role is limited to.}
        teams:
          type: array
          description: All teams in which the caller has a role.
          items: {type: object, properties: {user_path: {type: string}, role: {type: string, enum: [operator, viewer]}}}
        expires_at: {type: [string, "null"], description: Of a token.}
    ClusterStatus:
      type: object
      description: Without a cluster there is no field but `enabled`.
      required: [enabled]
      properties:
        enabled: {type: boolean}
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
      required: [node_id, node_name, region, zone, advertise_url, sync_address, status, leader, last_heartbeat]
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
        state: {type: string, description: "joining, ready or draining; why it went if it is offline."}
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
      properties:
        node_id: {type: string}
        apps:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              type: {type: string}
              route_patterns: {type: array, items: {type: string}}
              upstreams: {type: array, items: {type: object, properties: {url: {type: string}, healthy: {type: boolean}}}}
    Storage:
      type: object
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
            properties:
              what: {type: string, description: "`rows` or `limits`."}
              since: {type: string}
              kinds: {type: array, items: {type: string}}
              message: {type: string}
        kinds:
          type: object
          additionalProperties:
            type: object
            properties: {count: {type: integer}, tombstones: {type: integer}, digest: {type: string}}
    AcceptedLoss:
      type: object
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
        body: {type: object}
    Imported:
      type: object
      properties:
        notes: {type: array, description: "What was set aside, and why.", items: {type: string}}
        written: {type: integer}
        unchanged: {type: integer}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Backup:
      type: object
      properties:
        name: {type: string}
        path: {type: string}
        bytes: {type: integer}
        node_id: {type: string, description: The node that has the file.}
        created_at: {type: string, format: date-time, description: Absent in a backup of rows alone.}
        cluster_id: {type: string, description: Absent in a backup of an earlier release.}
        generation: {type: string, description: Only in a backup of a cluster that was itself restored.}
        sealed: {type: boolean, description: "False: the node had no key, and left root secrets and grants out."}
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
      properties:
        dry_run: {type: boolean}
        created_at: {type: string, format: date-time}
        holds: {$ref: "#/components/schemas/BackupCounts"}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        since: {type: array, description: What was revoked or spent after the backup., items: {type: string}}
        undone: {type: array, description: The later changes that overwriting takes back., items: {type: string}}
        notes: {type: array, description: "What becomes of the configuration and the cluster's id.", items: {type: string}}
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
      items: {type: object, properties: {node_id: {type: string}, since: {type: string, format: date-time}}}
    AuditEntry:
      type: object
      properties:
        kind: {type: string, enum: [change]}
        id: {type: string}
        timestamp: {type: string, format: date-time}
        node_id: {type: string}
        client_ip: {type: string}
        actor: {type: string}
        target: {type: string}
        action: {type: string, description: "Such as auth_key.created or DELETE /sessions."}
        changes: {type: object, description: "For each changed field of a row, `from` and `to`. A field that is long or may hold a secret has neither."}
        actor_user: {type: object, description: "The user's present `id`, `username` and `name`, or `id` and `erased`."}
        target_user: {type: object, description: Like `actor_user`.}
        target_name: {type: string, description: The present name of a key or token.}
    AuditPage:
      type: object
      required: [entries, next, missing_nodes]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/AuditEntry"}}
        next: {type: [string, "null"]}
        limit: {type: integer}
        offset: {type: integer}
        total: {type: integer, description: "Only of requests. Each node counts up to 100,000."}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
        gaps: {$ref: "#/components/schemas/Gaps"}
