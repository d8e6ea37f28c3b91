openapi: 3.0.3
info: { title: People, version: "1" }
servers: [{ url: "https://people.internal/api/v1" }]
paths:
  /people:
    get:
      operationId: findPeople
      summary: Finds colleagues by a part of their name.
      parameters:
        - { name: name, in: query, required: true, schema: { type: string, minLength: 2 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 50 } }
      responses: { "200": { description: The people who match. } }
  /people/{email}/status:
    put:
      operationId: setStatus
      summary: Sets the status that colleagues see.
      parameters:
        - { name: email, in: path, required: true, schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [status]
              properties:
                status: { type: string, enum: [available, busy, away] }
      responses: { "204": { description: It is set. } }
