# This room's part of the admin API (admin/api/openapi.yaml).
paths:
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
          content: {application/json: {schema: {$ref: "#/components/schemas/Users"}}}
        default: {$ref: "#/components/responses/Error"}
  /user-groups:
    get:
      operationId: listUserGroups
      summary: The groups that users have or roles name, with their connector, `members` and `role`. At most the 2,000 largest.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/UserGroups"}}}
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
          content: {application/json: {schema: {$ref: "#/components/schemas/UserDetails"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: eraseUser
      summary: Removes a person's data from all nodes for good, and names what still has some.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ErasedUser"}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/export:
    get:
      operationId: exportUser
      summary: The data that all nodes hold of a person.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/UserExport"}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/readmit:
    post:
      operationId: readmitUser
      summary: Lets a person who was erased, or deleted by SCIM, log in again as a new user.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ReadmittedUser"}}}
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
          content: {application/json: {schema: {$ref: "#/components/schemas/DisabledUser"}}}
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
          content: {application/json: {schema: {$ref: "#/components/schemas/FactorChange"}}}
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
          content: {application/json: {schema: {$ref: "#/components/schemas/FactorChange"}}}
        default: {$ref: "#/components/responses/Error"}
  /users/{id}/revoke-app-password:
    post:
      operationId: revokeAppPassword
      summary: Removes one of the passwords that a user has made for an app with `basicAuth`.
      x-role: operator
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: password, in: query, required: true, schema: {type: string}, description: "Its `id` among the user's `factors`."}
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/FactorChange"}}}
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
          content: {application/json: {schema: {$ref: "#/components/schemas/EnabledUser"}}}
        default: {$ref: "#/components/responses/Error"}
  /own-users:
    get:
      operationId: listOwnUsers
      summary: The users of Kith's own, their groups, and the connectors that can have such users.
      x-role: viewer
      parameters:
        - {name: ids, in: query, schema: {type: string}, description: "Only these users, with commas between them. An unknown id is left out."}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/OwnUsers"}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: inviteUser
      summary: Creates a user. Without `password_hash`, the response has a `link` that works once, and `mailed`.
      x-role: admin
      parameters:
        - {name: force, in: query, schema: {type: boolean}, description: "With `guardRenames`, takes a name that another user had before."}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OwnUser"}}}}
      responses:
        "201":
          description: Created
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedOwnUser"}}}
        default: {$ref: "#/components/responses/Error"}
  /own-users/{id}:
    put:
      operationId: editOwnUser
      summary: Changes the fields that the body names. With `mail`, a new `email` replaces an unused `link`.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
        - {name: force, in: query, schema: {type: boolean}, description: "With `guardRenames`, also makes a rename that changes the user's access, or takes a former name."}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OwnUser"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedOwnUser"}}}
        default: {$ref: "#/components/responses/Error"}
  /own-users/{id}/preview:
    post:
      operationId: previewOwnUser
      summary: Says what the user would gain or lose by this edit, and changes nothing.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OwnUser"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/OwnUserPreview"}}}
        default: {$ref: "#/components/responses/Error"}
  /own-users/{id}/reset:
    post:
      operationId: resetOwnUser
      summary: Ends the user's password and logins, and responds with a new `link` and `mailed`.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: connector, in: query, schema: {type: string}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedOwnUser"}}}
        default: {$ref: "#/components/responses/Error"}
  /access/preview:
    post:
      operationId: previewPeople
      summary: Says what people of any provider would gain or lose by other groups, a disable, an enable or an invitation, and changes nothing.
      x-role: operator
      parameters:
        - {name: only, in: query, schema: {type: string, enum: [last_administrator]}, description: "Looks for this alert alone, and waits for no other comparison."}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PeoplePlan"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/OwnUserPreview"}}}
        default: {$ref: "#/components/responses/Error"}
  /memberships:
    get:
      operationId: listMemberships
      summary: The memberships that Kith keeps, the one that ends first at the top.
      x-role: viewer
      parameters:
        - {name: user, in: query, description: "An id, subject, user name or e-mail address.", schema: {type: string}}
        - {name: connector, in: query, schema: {type: string}}
        - {name: group, in: query, schema: {type: string}}
        - {name: app, in: query, schema: {type: string}}
        - {name: ended, in: query, description: Includes those that have ended., schema: {type: boolean}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/Memberships"}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: addMembership
      summary: Gives a user of any connector a group or an application until a time, or changes that time.
      x-role: admin
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NewMembership"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedMembership"}}}
        default: {$ref: "#/components/responses/Error"}
  /memberships/{id}:
    delete:
      operationId: removeMembership
      summary: Ends a membership now.
      x-role: admin
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangedMembership"}}}
        default: {$ref: "#/components/responses/Error"}
  /user-imports:
    post:
      operationId: importUsers
      summary: Adds users from another system. If any of its `problems` is an error, `applied` is false and nothing changes.
      x-role: admin
      parameters:
        - {name: dry_run, in: query, schema: {type: boolean}}
        - {name: resend, in: query, schema: {type: boolean}, description: "Also renews the invitations that have not expired. With `carefulImports` it spares those that were delivered."}
        - {name: update, in: query, schema: {type: boolean}, description: "Also makes the `corrections`."}
        - {name: newcomers, in: query, schema: {type: boolean}, description: "Lets `access` cover the new users too."}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/UserImport"}}}}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ImportedUsers"}}}
        default: {$ref: "#/components/responses/Error"}
  /scim:
    get:
      operationId: getScim
      summary: For each connector with SCIM, its users, its last request and the latest problems.
      x-role: viewer
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {$ref: "#/components/schemas/ScimOverview"}}}
        default: {$ref: "#/components/responses/Error"}
components:
  schemas:
    UserImport:
      type: object
      additionalProperties: false
      description: Each entry has a `username`, and may have a `place`, by which problems name it.
      properties:
        connector: {type: string}
        files:
          type: array
          description: What `kith users import` reads. Their people are added to the lists.
          items:
            type: object
            required: [name, content]
            properties:
              name: {type: string}
              content: {type: string, description: The file's bytes in base64.}
        groups_column: {type: string, description: "One of `spare_columns`, which is then read as the groups."}
        users:
          type: array
          maxItems: 10000
          items: {type: object}
          description: As `OwnUser`, with `disabled`, and with `doubt` where the list leaves open whether the person is still there.
        subjects: {type: array, items: {type: object}, description: "With `subject`."}
        apps: {type: array, items: {type: object}, description: "With `seed`, in base32."}
        passkeys:
          type: array
          items: {type: object}
          description: With `name`, `relying_party`, `counter`, `verified`, `discoverable`, `synced`, and in base64url `credential_id` and the COSE `public_key`.
    OwnUser:
      type: object
      additionalProperties: false
      properties:
        username: {type: string, maxLength: 200}
        name: {type: string, maxLength: 200}
        given_name: {type: string, maxLength: 200}
        family_name: {type: string, maxLength: 200}
        email: {type: string, maxLength: 200}
        subject: {type: string, maxLength: 200, description: "Of a new user: their `sub` in the former system."}
        claims: {type: object, description: "All further claims: texts, whole numbers, booleans, or lists of those."}
        changed_claims: {type: object, writeOnly: true, description: "Sets these claims and keeps the others. Null removes one."}
        groups: {type: array, maxItems: 100, items: {type: string, maxLength: 200}}
        add_groups: {type: array, maxItems: 100, items: {type: string, maxLength: 200}, writeOnly: true, description: Keeps the other groups.}
        remove_groups: {type: array, maxItems: 100, items: {type: string, maxLength: 200}, writeOnly: true}
        guest: {type: boolean, description: "`everyone` does not admit a guest."}
        until: {$ref: "#/components/schemas/End"}
        apps: {type: array, writeOnly: true, items: {type: string}, description: Applications to give the user.}
        connector: {type: string, description: "Of a new user, if several connectors have `ownUsers`."}
        password_hash: {type: string, writeOnly: true, description: "Of a new user: the hash from the former system."}
    End: {type: [string, "null"], description: "A time, a date that lasts through its day in UTC, a span such as `30d`, or null for no end."}
    NewMembership:
      type: object
      additionalProperties: false
      required: [user, until]
      properties:
        user: {type: string, description: "An id, subject, user name or e-mail address."}
        connector: {type: string}
        group: {type: string, maxLength: 200}
        app: {type: string, description: In place of `group`.}
        until: {$ref: "#/components/schemas/End"}
    Membership:
      type: object
      required: [id, user_id, connector, subject, username, name, group, until, granted_at, granted_by, granted_by_name, requested, status]
      properties:
        id: {type: string}
        user_id: {type: string}
        connector: {type: string}
        subject: {type: string}
        username: {type: string}
        name: {type: string}
        group: {type: string}
        app: {type: string, description: "If the group is `app:NAME`."}
        until: {type: [string, "null"], format: date-time, description: "Its own end, or the account's if that is earlier."}
        ends_with_account: {type: boolean, description: "`until` is the account's end, and moves with it."}
        granted_at: {type: string, format: date-time}
        granted_by: {type: string, description: Who has last set its end.}
        granted_by_name: {type: string}
        approved_by_name: {type: string, description: Who has approved the request for it.}
        request_id: {type: string}
        reason: {type: string, description: Of the request.}
        requested: {type: boolean, description: It gives no role.}
        status: {type: string, enum: [active, ended]}
    OwnSessions: {type: array, items: {type: string}, description: The applications whose own sessions may last beyond an end.}
    Memberships:
      type: object
      required: [memberships, apps, own_sessions]
      properties:
        memberships: {type: array, items: {$ref: "#/components/schemas/Membership"}}
        apps: {type: array, items: {type: string}, description: The applications that can be given.}
        own_sessions: {$ref: "#/components/schemas/OwnSessions"}
    ChangedMembership:
      allOf:
        - $ref: "#/components/schemas/Membership"
        - type: object
          required: [own_sessions, warnings, confirmed, waiting_for]
          properties:
            own_sessions: {$ref: "#/components/schemas/OwnSessions"}
            warnings: {type: array, items: {type: string}}
            confirmed: {$ref: "#/components/schemas/Confirmed"}
            waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    User:
      type: object
      required: [id, connector, subject, username, name, email, status, disabled_by]
      properties:
        id: {type: string}
        connector: {type: string}
        subject: {type: string}
        username: {type: string}
        name: {type: string}
        email: {type: string}
        status: {type: string, enum: [active, disabled, gone, provisioned]}
        disabled_by: {type: array, items: {$ref: "#/components/schemas/UserDisable"}}
        invited: {type: boolean}
        link_expired: {type: boolean}
        guest: {type: boolean}
        until: {type: string, format: date-time, description: When the account ends.}
        scim: {type: string, enum: [matched, missing], description: Whether a SCIM user stands for the login.}
        warnings: {type: array, items: {type: string}}
    UserDisable:
      type: object
      required: [cause, actor, reason, since, by_name]
      properties:
        cause: {type: string, enum: [administrator, provisioning]}
        actor: {type: string}
        reason: {type: string}
        since: {type: string, format: date-time}
        by_name: {type: boolean}
    Users:
      type: object
      required: [users, matched]
      properties:
        users: {type: array, items: {$ref: "#/components/schemas/ListedUser"}}
        matched: {type: integer}
    ListedUser:
      allOf:
        - $ref: "#/components/schemas/User"
        - type: object
          properties:
            factors: {type: integer, description: Of a user who could have a second factor.}
            groups: {type: array, items: {type: string}, description: With `with_groups`.}
    UserGroups:
      type: object
      required: [groups, matched]
      properties:
        groups: {type: array, items: {$ref: "#/components/schemas/UserGroup"}}
        matched: {type: integer}
    UserGroup:
      type: object
      required: [name, connector, members]
      properties:
        name: {type: string}
        connector: {type: string}
        members: {type: integer}
        role: {type: string, enum: [viewer, operator, admin]}
    UserProfile:
      allOf:
        - $ref: "#/components/schemas/User"
        - type: object
          required:
            [immutable_id, groups, scim_groups, first_seen, last_check, sessions, grants, mcp_sessions,
             mcp_accounts, llm_keys, saml_apps, admin_tokens, made_keys]
          properties:
            immutable_id: {type: string}
            groups: {type: array, items: {type: string}}
            scim_groups: {type: array, items: {type: string}}
            memberships: {type: array, items: {$ref: "#/components/schemas/Membership"}, description: Also those that have ended.}
            first_seen: {type: [string, "null"], format: date-time}
            last_sign_in: {type: [string, "null"], format: date-time, description: With history.enabled.}
            last_check: {type: [string, "null"], format: date-time}
            given_name: {type: string, description: This and the next four are only of Kith's own users.}
            family_name: {type: string}
            claims: {$ref: "#/components/schemas/UserClaims"}
            former_usernames: {type: array, items: {type: string}}
            oidc_sub: {type: string}
            factors: {type: array, items: {$ref: "#/components/schemas/Factor"}}
            role: {type: string, enum: [none, viewer, operator, admin]}
            teams: {$ref: "#/components/schemas/TeamRoles"}
            sessions: {type: array, items: {$ref: "#/components/schemas/Session"}}
            grants: {type: array, items: {$ref: "#/components/schemas/Grant"}}
            mcp_sessions: {type: array, items: {$ref: "#/components/schemas/UserMcpSession"}}
            mcp_accounts: {type: array, items: {$ref: "#/components/schemas/UserMcpAccount"}}
            llm_keys: {type: array, items: {$ref: "#/components/schemas/UserKey"}}
            saml_apps: {type: array, items: {$ref: "#/components/schemas/UserSamlLogin"}}
            admin_tokens: {type: array, items: {$ref: "#/components/schemas/Token"}}
            made_keys: {type: array, items: {$ref: "#/components/schemas/MadeKey"}}
    UserDetails:
      allOf:
        - $ref: "#/components/schemas/UserProfile"
        - type: object
          required: [other_accounts, missing_nodes]
          properties:
            other_accounts: {type: array, items: {$ref: "#/components/schemas/OtherAccount"}}
            missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    UserClaims: {type: object, additionalProperties: true, description: "The further claims: texts, whole numbers, booleans, or lists of those."}
    TeamRoles: {type: object, additionalProperties: {type: string, enum: [viewer, operator]}, description: By team.}
    Factor:
      type: object
      description: What is not required is of a passkey, except `id` and `app`.
      required: [kind, name, created, last_used]
      properties:
        kind: {type: string, enum: [passkey, totp, recovery_code, application_password, enrollment_link, elsewhere]}
        name: {type: string}
        created: {type: string, format: date-time}
        last_used: {type: [string, "null"], format: date-time}
        relying_party: {type: string}
        stands_alone: {type: boolean}
        synced: {type: boolean}
        may_be_cloned: {type: boolean}
        id: {type: string, description: Of a password for one app.}
        app: {type: string, description: The one app that this password opens.}
    UserMcpSession:
      type: object
      required: [ref, client_id, in_flight]
      properties:
        ref: {type: string}
        client_id: {type: string}
        in_flight: {type: integer}
    UserMcpAccount:
      type: object
      required: [app, type, created, expires]
      properties:
        app: {type: string}
        type: {type: string, enum: [oauth, personalToken]}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time}
        allowed_apps: {type: array, items: {type: string}}
    UserKey:
      type: object
      description: A personal key for models.
      required: [id, name, redacted_value, created, expires_at, rotated, expired]
      properties:
        id: {type: string}
        name: {type: string}
        redacted_value: {type: string}
        created: {type: string, format: date-time}
        expires_at: {type: string, format: date-time}
        rotated: {type: boolean}
        revoked: {type: boolean, description: "Present once a disable, a new password or a reset of factors has ended it."}
        expired: {type: boolean}
    UserSamlLogin:
      type: object
      required: [app, entity_id, last_login]
      properties:
        app: {type: string}
        entity_id: {type: string}
        last_login: {type: string, format: date-time}
    MadeKey:
      type: object
      description: A key that the person has made for others.
      required: [kind, id, name, active, created_by, created_at, expires_at]
      properties:
        kind: {type: string}
        id: {type: string}
        name: {type: string}
        active: {type: boolean}
        created_by: {type: [string, "null"]}
        created_at: {type: string, format: date-time}
        expires_at: {type: [string, "null"], format: date-time}
    OtherAccount:
      allOf:
        - $ref: "#/components/schemas/User"
        - type: object
          required: [same_person]
          properties:
            same_person: {type: boolean}
    EnabledUser:
      allOf:
        - $ref: "#/components/schemas/User"
        - type: object
          required: [warnings, confirmed, waiting_for]
          properties:
            warnings: {type: array, items: {type: string}}
            confirmed: {$ref: "#/components/schemas/Confirmed"}
            waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    DisabledUser:
      allOf:
        - $ref: "#/components/schemas/EnabledUser"
        - type: object
          required: [other_accounts, made_keys]
          properties:
            other_accounts: {type: array, items: {$ref: "#/components/schemas/OtherAccount"}}
            made_keys: {type: array, items: {$ref: "#/components/schemas/MadeKey"}}
            ended_keys: {type: array, items: {$ref: "#/components/schemas/MadeKey"}, description: With `everything`.}
    FactorChange:
      allOf:
        - $ref: "#/components/schemas/User"
        - type: object
          required: [confirmed, waiting_for]
          properties:
            url: {type: string, description: The link with which the user enrolls a factor.}
            expires_at: {type: string, format: date-time}
            link: {type: string, description: The link with which a user without a password begins again.}
            link_expires_at: {type: string, format: date-time}
            mailed: {type: boolean}
            confirmed: {$ref: "#/components/schemas/Confirmed"}
            waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    ErasedUser:
      type: object
      required: [id, status, other_accounts, older_backups, naming_rows, warnings, confirmed, waiting_for]
      properties:
        id: {type: string}
        status: {type: string, enum: [erased]}
        other_accounts: {type: array, items: {$ref: "#/components/schemas/User"}}
        older_backups: {type: array, items: {$ref: "#/components/schemas/OlderBackup"}}
        naming_rows: {type: array, items: {$ref: "#/components/schemas/NamingRow"}}
        warnings: {type: array, items: {type: string}}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    OlderBackup:
      type: object
      required: [name, node_id]
      properties:
        name: {type: string}
        node_id: {type: string}
    NamingRow:
      type: object
      description: A row that still names the person.
      required: [kind, id]
      properties:
        kind: {type: string}
        id: {type: string}
    ReadmittedUser:
      type: object
      required: [id, status, confirmed, waiting_for]
      properties:
        id: {type: string}
        status: {type: string, enum: [readmitted]}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    UserExport:
      type: object
      required: [exported_at, user, logins, truncated, missing_nodes]
      properties:
        exported_at: {type: string, format: date-time}
        user: {anyOf: [{$ref: "#/components/schemas/UserProfile"}, {$ref: "#/components/schemas/User"}]}
        logins: {type: array, items: {$ref: "#/components/schemas/Login"}}
        changes: {type: array, items: {$ref: "#/components/schemas/ExportedChange"}}
        scim_users: {type: array, items: {type: object, additionalProperties: true, description: As the provider has sent it.}}
        history: {type: array, items: {$ref: "#/components/schemas/HistoryEntry"}}
        llm_usage: {type: array, items: {$ref: "#/components/schemas/ExportedUsage"}}
        llm_calls: {type: array, items: {$ref: "#/components/schemas/ExportedCall"}}
        truncated: {type: array, items: {type: string}, description: The lists that lack their older items.}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    ExportedChange:
      type: object
      required: [id, time, action, target, by_this_user]
      properties:
        id: {type: string}
        time: {type: string, format: date-time}
        action: {type: string}
        target: {type: string}
        by_this_user: {type: boolean}
        client_ip: {type: string}
        changes: {type: object, additionalProperties: {$ref: "#/components/schemas/AuditedField"}}
    ExportedUsage:
      type: object
      required: [month, model, node_id, requests, input_tokens, output_tokens, cost]
      properties:
        month: {type: string}
        model: {type: string}
        node_id: {type: string}
        requests: {type: integer}
        input_tokens: {type: integer}
        output_tokens: {type: integer}
        cost: {type: number}
    ExportedCall:
      type: object
      required:
        [time, model, input_tokens, output_tokens, cost, status, request_id, path, key_id, user_path, provider_name,
         client_ip, user_agent, request_body, response_body]
      properties:
        time: {type: string, format: date-time}
        model: {type: [string, "null"]}
        input_tokens: {type: [integer, "null"]}
        output_tokens: {type: [integer, "null"]}
        cost: {type: [number, "null"]}
        status: {type: [integer, "null"]}
        request_id: {type: [string, "null"]}
        path: {type: [string, "null"]}
        key_id: {type: [string, "null"]}
        user_path: {type: [string, "null"]}
        provider_name: {type: [string, "null"]}
        client_ip: {type: [string, "null"]}
        user_agent: {type: [string, "null"]}
        request_body: {type: [string, "null"]}
        response_body: {type: [string, "null"]}
    OwnUsers:
      type: object
      required: [users, groups, connectors]
      properties:
        users: {type: array, items: {$ref: "#/components/schemas/OwnUserDetails"}}
        groups: {type: array, items: {type: string}}
        connectors: {type: array, items: {type: string}}
    OwnUserDetails:
      type: object
      required:
        [id, connector, subject, foreign_subject, username, name, given_name, family_name, email, groups, claims,
         former_usernames, status, invited, guest, until, has_password, link_expires_at]
      properties:
        id: {type: string}
        connector: {type: string}
        subject: {type: string}
        foreign_subject: {type: boolean, description: The subject is that of the former system.}
        username: {type: string}
        name: {type: string}
        given_name: {type: string}
        family_name: {type: string}
        email: {type: string}
        groups: {type: array, items: {type: string}}
        claims: {$ref: "#/components/schemas/UserClaims"}
        former_usernames: {type: array, items: {type: string}}
        status: {type: string, enum: [active, invited, link_expired, disabled]}
        invited: {type: boolean}
        guest: {type: boolean}
        until: {type: [string, "null"], format: date-time, description: When the account ends.}
        has_password: {type: boolean}
        link_expires_at: {type: [string, "null"], format: date-time}
        delivery: {$ref: "#/components/schemas/Delivery"}
    Delivery: {type: string, enum: [waiting, sent, failed], description: Of an unused invitation that Kith mails.}
    PeoplePlan:
      type: object
      additionalProperties: false
      properties:
        users: {type: array, maxItems: 10000, items: {type: string}, description: "Their ids. Up to 100 may be subjects, user names or addresses."}
        connector: {type: string}
        add_groups: {type: array, maxItems: 100, items: {type: string}}
        remove_groups: {type: array, maxItems: 100, items: {type: string}}
        until: {type: [string, "null"], description: "Makes `add_groups` memberships with this end, also for an own user."}
        status: {type: string, enum: [disabled, enabled]}
        newcomer: {type: object, description: "In place of `users`: somebody to invite, as `OwnUser`."}
    OwnUserPreview:
      type: object
      required: [access, warnings]
      properties:
        access: {$ref: "#/components/schemas/AccessChanges"}
        warnings: {type: array, items: {type: string}}
    ChangedOwnUser:
      allOf:
        - $ref: "#/components/schemas/OwnUserDetails"
        - type: object
          required: [confirmed, waiting_for]
          properties:
            link: {type: string}
            mailed: {type: boolean, description: With `link`.}
            warnings: {type: array, items: {type: string}}
            confirmed: {$ref: "#/components/schemas/Confirmed"}
            waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    ImportedUsers:
      type: object
      required: [applied, connector, created, disabled, existing, updated, renewed, apps, passkeys, roles, corrections, problems, invitations]
      properties:
        applied: {type: boolean}
        connector: {type: string}
        created: {type: integer}
        disabled: {type: integer, description: How many of the created users the list calls suspended or gone.}
        existing: {type: integer}
        updated: {type: integer, description: "With `update`, how many of the existing users are corrected."}
        renewed: {type: integer}
        apps: {type: integer}
        passkeys: {type: integer}
        roles: {type: array, items: {$ref: "#/components/schemas/GainedRole"}}
        corrections: {type: array, items: {$ref: "#/components/schemas/Correction"}, description: "What `update` changes, or would change."}
        access: {$ref: "#/components/schemas/AccessChanges"}
        problems: {type: array, items: {$ref: "#/components/schemas/ImportProblem"}}
        invitations: {type: array, items: {$ref: "#/components/schemas/Invitation"}}
        spare_columns: {type: array, items: {type: string}, description: The unknown titles in tables that have no column of groups.}
        to_mail: {type: integer, description: Unless it is applied.}
        confirmed: {$ref: "#/components/schemas/Confirmed"}
        waiting_for: {$ref: "#/components/schemas/WaitingFor"}
    Correction:
      type: object
      required: [place, username, fields]
      properties:
        place: {type: string}
        username: {type: string}
        fields: {type: array, items: {$ref: "#/components/schemas/CorrectedField"}}
    CorrectedField:
      type: object
      required: [name, before, after]
      properties:
        name: {type: string, enum: [name, given_name, family_name, email, groups, claims, disabled]}
        before: {type: string}
        after: {type: string}
    GainedRole:
      type: object
      required: [place, username, role, teams]
      properties:
        place: {type: string}
        username: {type: string}
        role: {type: string, enum: [none, viewer, operator, admin]}
        teams: {$ref: "#/components/schemas/TeamRoles"}
    ImportProblem:
      type: object
      required: [place, severity, message]
      properties:
        place: {type: string}
        severity: {type: string, enum: [error, warning]}
        message: {type: string}
    Invitation:
      type: object
      required: [username, link, link_expires_at, mailed]
      properties:
        username: {type: string}
        link: {type: string}
        link_expires_at: {type: string, format: date-time}
        mailed: {type: boolean, description: The mail server has taken it.}
        delivery: {$ref: "#/components/schemas/Delivery"}
    ScimOverview:
      type: object
      required: [connectors, missing_nodes]
      properties:
        connectors: {type: array, items: {$ref: "#/components/schemas/ScimConnector"}}
        missing_nodes: {$ref: "#/components/schemas/MissingNodes"}
    ScimConnector:
      type: object
      required:
        [connector, users, groups, active_without_login, inactive_without_login, unmatched_deactivations,
         last_request, problems]
      properties:
        connector: {type: string}
        users: {type: integer}
        groups: {type: integer}
        active_without_login: {type: integer}
        inactive_without_login: {type: integer}
        unmatched_deactivations: {type: array, items: {$ref: "#/components/schemas/ScimDeactivation"}}
        last_request: {oneOf: [{$ref: "#/components/schemas/ScimRequest"}, {type: "null"}]}
        problems: {type: array, items: {$ref: "#/components/schemas/ScimRequest"}}
    ScimDeactivation:
      type: object
      required: [id, user_name, time]
      properties:
        id: {type: string}
        user_name: {type: string}
        time: {type: string, format: date-time}
    ScimRequest:
      type: object
      required: [time, node, method, path, status, detail]
      properties:
        time: {type: string, format: date-time}
        node: {type: string}
        method: {type: string}
        path: {type: string}
        status: {type: integer}
        detail: {type: string}
