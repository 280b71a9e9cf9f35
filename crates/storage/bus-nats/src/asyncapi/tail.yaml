  parameters:
    log:
      description: The log's id, a UUID in lower case.
      examples:
        - 01935f3a-7c00-7000-8000-000000000001
  securitySchemes:
    password:
      type: userPassword
      description: A user and password of the NATS server.
    credentials:
      type: asymmetricEncryption
      description: A user's JWT and key, as `nsc` writes them to a file of credentials.
  schemas:
    headers:
      description: CloudEvents 1.0 attributes with names in lower case, the event's hashes, and what JetStream reads.
      type: object
      properties:
        ce-specversion:
          type: string
          const: '1.0'
        ce-id:
          description: The event's id.
          type: string
          format: uuid
        ce-source:
          description: The log.
          type: string
          pattern: '^urn:charter:[0-9a-f-]{36}$'
        ce-type:
          description: '`charter.<type>.v<version>`.'
          type: string
          pattern: '^charter\.[a-z_.]+\.v[1-9][0-9]*$'
        ce-time:
          description: When the event was recorded; never before its predecessor, unless it corrects the clock.
          type: string
          format: date-time
        ce-datacontenttype:
          type: string
          const: application/json
        ce-sequence:
          description: The offset, padded with zeros to 20 digits so that text sorts as numbers.
          type: string
          pattern: '^[0-9]{20}$'
        charter-hash:
          description: The event's hash.
          type: string
          pattern: '^[0-9a-f]{64}$'
        charter-prev-hash:
          description: The predecessor's hash; zeros before offset 1.
          type: string
          pattern: '^[0-9a-f]{64}$'
        traceparent:
          description: W3C trace context, where something on the way adds it.
          type: string
        Nats-Msg-Id:
          description: '`<log>:<offset>`, by which the server recognises a message it has.'
          type: string
          pattern: '^[0-9a-f-]{36}:[1-9][0-9]*$'
        Nats-Expected-Last-Sequence:
          description: The offset less one; the server stores the message only behind that sequence.
          type: string
          pattern: '^(0|[1-9][0-9]*)$'
      required:
        - ce-specversion
        - ce-id
        - ce-source
        - ce-type
        - ce-time
        - ce-datacontenttype
        - ce-sequence
        - charter-hash
        - charter-prev-hash
        - Nats-Msg-Id
        - Nats-Expected-Last-Sequence
    envelope:
      description: >-
        An event, in the form that every interface of Charter uses. It contains the payload byte for byte as it was
        hashed.
      type: object
      additionalProperties: false
      properties:
        offset:
          description: Its place in the log, dense from 1; the policy version.
          type: integer
          minimum: 1
        event_id:
          description: Its id.
          type: string
          format: uuid
        command_id:
          description: The command it is part of.
          type: string
          format: uuid
        command_index:
          description: Its place in the command, from 0.
          type: integer
          minimum: 0
        command_size:
          description: How many events the command became.
          type: integer
          minimum: 1
        type:
          description: '`<area>.<past tense>`.'
          type: string
        schema:
          description: The version of the payload.
          type: integer
          minimum: 1
        recorded_at:
          description: When it was recorded.
          type: string
          format: date-time
        actor:
          description: Who acted.
          type: object
          properties:
            kind:
              type: string
              enum: [user, service, module, system]
            id:
              description: The user's id (a UUID) for a user or a service, the name of a module; absent for the system.
              type: string
          required: [kind]
          additionalProperties: false
        via:
          description: How the command came in.
          type: string
          enum: [api, cli, module, import, system]
        request_id:
          description: The request it came with.
          type: string
        reason:
          description: Why, in the caller's words.
          type: string
        payload:
          description: What happened.
          type: object
        prev_hash:
          description: The predecessor's hash; zeros before offset 1.
          type: string
          pattern: '^[0-9a-f]{64}$'
        hash:
          description: SHA-256 of all of the above and the log's id; `crates/storage/store/src/chain.rs` says how.
          type: string
          pattern: '^[0-9a-f]{64}$'
      required:
        - offset
        - event_id
        - command_id
        - command_index
        - command_size
        - type
        - schema
        - recorded_at
        - actor
        - via
        - payload
        - prev_hash
        - hash
