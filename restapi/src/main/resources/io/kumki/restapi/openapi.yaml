openapi: 3.1.0
info:
  title: Kumki REST API
  version: "4.1.4"
  summary: Health checks, status, control and events of one member of a PostgreSQL cluster
  description: >-
    Every member serves it, on port 8008 by default. Paths, parameters, status codes and texts are those of Patroni 4.1, whose version
    is given above. Extensions are marked "Kumki only". Objects may get more fields, so ignore unknown ones. A path that isn't
    here answers GET, HEAD and OPTIONS as a health check that fails, with 503.
    A request may name its recipient in the headers Kumki-Member and Kumki-Cluster, URL-encoded. Any other member answers 421 (Kumki only).
servers:
  - url: http://localhost:8008
tags:
  - name: health
    description: >-
      For load balancers. GET answers with the status document, HEAD and OPTIONS with the status code alone. Answered from memory.
  - name: status
    description: What this member and its cluster are doing. Open to every client that reaches the port.
  - name: control
    description: >-
      Protected calls. The member checks the allowlist (403), the client certificate (403) and the password (401) in this order, if
      they are configured. Otherwise it admits only members' machines, and clients whose header Kumki-Token has the api_token of a
      member's key in etcd (403, Kumki only).
  - name: members
    description: Calls between members.
paths:
  /:
    get:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /primary:
    get:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      parameters:
        - $ref: '#/components/parameters/Drain'
        - $ref: '#/components/parameters/Balancer'
        - $ref: '#/components/parameters/Drained'
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '404': {$ref: '#/components/responses/Draining'}
        '502': {$ref: '#/components/responses/Held'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      parameters:
        - $ref: '#/components/parameters/Drain'
        - $ref: '#/components/parameters/Balancer'
        - $ref: '#/components/parameters/Drained'
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '404': {$ref: '#/components/responses/Bare404'}
        '502': {$ref: '#/components/responses/Bare502'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      parameters:
        - $ref: '#/components/parameters/Drain'
        - $ref: '#/components/parameters/Balancer'
        - $ref: '#/components/parameters/Drained'
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '404': {$ref: '#/components/responses/Bare404'}
        '502': {$ref: '#/components/responses/Bare502'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /master:
    get:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /read-write:
    get:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader until its lease ends, unless its server is a standby or can't commit
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /leader:
    get:
      tags: [health]
      summary: 200 on the leader until its lease ends, also in a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader until its lease ends, also in a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader until its lease ends, also in a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /standby-leader:
    get:
      tags: [health]
      summary: 200 on the leader of a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader of a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader of a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /standby_leader:
    get:
      tags: [health]
      summary: 200 on the leader of a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader of a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader of a standby cluster
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /replica:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on a running standby without the tag `noloadbalance`
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on a running standby without the tag `noloadbalance`
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on a running standby without the tag `noloadbalance`
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /read-only:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on the leader, and where `/replica` is 200
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader, and where `/replica` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader, and where `/replica` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /health:
    parameters:
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 while the server runs, whatever its role
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 while the server runs, whatever its role
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 while the server runs, whatever its role
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /sync:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on a synchronous standby, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on a synchronous standby, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on a synchronous standby, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /synchronous:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on a synchronous standby, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on a synchronous standby, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on a synchronous standby, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /quorum:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on a standby that counts for the quorum of commits, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on a standby that counts for the quorum of commits, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on a standby that counts for the quorum of commits, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /async:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on a standby that no commit waits for, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on a standby that no commit waits for, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on a standby that no commit waits for, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /asynchronous:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on a standby that no commit waits for, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on a standby that no commit waits for, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on a standby that no commit waits for, if `/replica` is 200 there
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /read-only-sync:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on the leader, and where `/sync` is 200
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader, and where `/sync` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader, and where `/sync` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /read-only-synchronous:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on the leader, and where `/sync` is 200
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader, and where `/sync` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader, and where `/sync` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /read-only-quorum:
    parameters:
      - $ref: '#/components/parameters/Lag'
      - $ref: '#/components/parameters/ReplicationState'
      - $ref: '#/components/parameters/MinLsn'
      - $ref: '#/components/parameters/Timeout'
      - $ref: '#/components/parameters/Tag'
    get:
      tags: [health]
      summary: 200 on the leader, and where `/quorum` is 200
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadPosition'}
        '503': {$ref: '#/components/responses/Unhealthy'}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 on the leader, and where `/quorum` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 on the leader, and where `/quorum` is 200
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '400': {$ref: '#/components/responses/Bare400'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /liveness:
    get:
      tags: [health]
      summary: 200 while the agent's loop is running
      description: >-
        For an orchestrator that restarts what hangs; always 200 in maintenance mode.
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /readiness:
    get:
      tags: [health]
      summary: 200 on the leader, and on a standby that streams and keeps up
      parameters:
        - $ref: '#/components/parameters/Lag'
        - $ref: '#/components/parameters/Mode'
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
  /patroni:
    get:
      tags: [status]
      summary: The status document of this member
      parameters:
        - $ref: '#/components/parameters/Fresh'
      responses:
        '200':
          description: the state of this member
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Status'}
        default: {$ref: '#/components/responses/Refused'}
  /cluster:
    get:
      tags: [status]
      summary: All members, as etcd has them now
      parameters:
        - $ref: '#/components/parameters/Lease'
      responses:
        '200':
          description: read from etcd for this answer
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
  /history:
    get:
      tags: [status]
      summary: The timelines that have ended, oldest first
      responses:
        '200':
          description: "timeline, end position in bytes, reason, time, new leader; old entries lack the last ones"
          content:
            application/json:
              schema: {$ref: '#/components/schemas/History'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
  /decisions:
    get:
      tags: [status]
      summary: "Kumki only: the last 100 decisions since the agent started, newest first"
      responses:
        '200':
          description: what was decided, why, and the outcome
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Decisions'}
        default: {$ref: '#/components/responses/Refused'}
  /events:
    get:
      tags: [status]
      summary: "Kumki only: changes of this member and its cluster, as server-sent events"
      description: >-
        See docs/reference/rest.md, Events. The schema Event describes the field data.
      parameters:
        - $ref: '#/components/parameters/LastEventId'
      responses:
        '200':
          description: "one event after the other, until one side ends the connection; each data line is one Event"
          content:
            text/event-stream:
              schema: {type: string}
        '503':
          description: there are already 64 subscribers
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /metrics:
    get:
      tags: [status]
      summary: Metrics for Prometheus
      responses:
        '200':
          description: OpenMetrics for a client whose Accept header prefers it
          content:
            text/plain:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /openapi.yaml:
    get:
      tags: [status]
      summary: "Kumki only: the description of this API for programs"
      responses:
        '200':
          description: OpenAPI 3.1
          content:
            application/yaml:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /ui:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/html:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/ui.css:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/css:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/ui.js:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/page.js:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/actions.js:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/members.js:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/verdict.js:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /ui/dialogs.js:
    get:
      tags: [status]
      summary: "Kumki only: the dashboard"
      responses:
        '200':
          description: a file of the page
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /config:
    get:
      tags: [status]
      summary: The dynamic configuration
      responses:
        '200':
          description: >-
            as last read from etcd. A client that may not change it gets "***" for commands, access rules, custom parameters and
            unknown keys (Kumki only)
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Config'}
        '502': {$ref: '#/components/responses/NoConfig'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      tags: [control]
      summary: "Merge into the dynamic configuration; null removes a key"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Config'}
      responses:
        '200':
          description: the whole configuration after the change
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Config'}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/Conflict'}
        '411': {$ref: '#/components/responses/NoLength'}
        '412': {$ref: '#/components/responses/RemoteRefused'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '428': {$ref: '#/components/responses/RemoteAsksFirst'}
        '502': {$ref: '#/components/responses/NotWritten'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      tags: [control]
      summary: Replace the dynamic configuration
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Config'}
      responses:
        '200':
          description: the whole configuration after the change
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Config'}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '412': {$ref: '#/components/responses/RemoteRefused'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '428': {$ref: '#/components/responses/RemoteAsksFirst'}
        '502': {$ref: '#/components/responses/NotWritten'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
  /switchover:
    post:
      tags: [control]
      summary: Transfer leadership from a healthy leader, now or later
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Switchover'}
      responses:
        '200':
          description: "it is done; the text names the new leader"
          content:
            text/html:
              schema: {type: string}
        '202':
          description: it is scheduled
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '412':
          description: "it is not possible; the text says why, and the header Kumki-Reason has details"
          content:
            text/html:
              schema: {type: string}
            application/json:
              schema:
                type: object
                properties:
                  message: {type: string, description: the text of the other form}
                  candidates:
                    type: object
                    description: why each member can't take over
                    additionalProperties: {type: string}
        '413': {$ref: '#/components/responses/LargeBody'}
        '422':
          description: scheduled_at cannot be read or is in the past
          content:
            text/html:
              schema: {type: string}
        '503':
          description: it failed, its outcome is not known, or etcd does not answer
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      tags: [control]
      summary: Delete a scheduled switchover
      security: [{basic: []}, {}]
      responses:
        '200':
          description: it is deleted
          content:
            text/html:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: none is scheduled
          content:
            text/html:
              schema: {type: string}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
  /failover:
    post:
      tags: [control]
      summary: Make a member the leader, even if there is no healthy leader
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Switchover'}
      responses:
        '200':
          description: "it is done; the text names the new leader"
          content:
            text/html:
              schema: {type: string}
        '202':
          description: with a leader it is a switchover and may be scheduled
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '412':
          description: "it is not possible; the text says why, and the header Kumki-Reason has details"
          content:
            text/html:
              schema: {type: string}
            application/json:
              schema:
                type: object
                properties:
                  message: {type: string, description: the text of the other form}
                  candidates:
                    type: object
                    description: why each member can't take over
                    additionalProperties: {type: string}
        '413': {$ref: '#/components/responses/LargeBody'}
        '422':
          description: scheduled_at cannot be read or is in the past
          content:
            text/html:
              schema: {type: string}
        '503':
          description: it failed, its outcome is not known, or etcd does not answer
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /restart:
    post:
      tags: [control]
      summary: Restart the server of this member, now or later, if the request's conditions hold
      security: [{basic: []}, {}]
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Restart'}
      responses:
        '200':
          description: it runs again
          content:
            text/html:
              schema: {type: string}
        '202':
          description: it is scheduled
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409':
          description: a restart is scheduled already
          content:
            text/html:
              schema: {type: string}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '422':
          description: schedule cannot be read or is in the past
          content:
            text/html:
              schema: {type: string}
        '500':
          description: not in maintenance mode
          content:
            text/html:
              schema: {type: string}
        '503':
          description: a condition does not hold, another operation runs, or the server does not start
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      tags: [control]
      summary: Delete a scheduled restart
      security: [{basic: []}, {}]
      responses:
        '200':
          description: it is deleted
          content:
            text/html:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: none is scheduled
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /reinitialize:
    post:
      tags: [control]
      summary: Replace this member's data with a new base backup
      security: [{basic: []}, {}]
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Reinitialize'}
      responses:
        '200':
          description: "it has begun; the state in /patroni and the events show the progress"
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '503':
          description: there is no leader, this member is the leader, or another operation runs
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /verdict:
    get:
      tags: [status]
      summary: "Kumki only: the verdict on the cluster's health"
      responses:
        '200':
          description: also if the cluster is unhealthy
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Verdict'}
        default: {$ref: '#/components/responses/Refused'}
  /facts:
    get:
      tags: [control]
      summary: "Kumki only: what this member contributes to the verdict"
      security: [{basic: []}, {}]
      parameters:
        - {name: fresh, in: query, description: With any value the member repeats its self-tests, schema: {type: string}}
        - {$ref: '#/components/parameters/Losses'}
      responses:
        '200':
          description: for other members and kumkictl doctor
          content:
            application/json:
              schema:
                type: object
                properties:
                  losses: {type: array, items: {$ref: '#/components/schemas/HealthFinding'}, description: what a change of leader would lose}
                  logical_slots: {type: object, additionalProperties: {type: string}, description: the database of each logical slot}
                  subscriptions: {type: array, items: {type: string}, description: their publishers don't repeat what replaced data lacks}
                  parameters: {type: object, additionalProperties: {type: string}}
                  slots: {type: array, items: {type: object, additionalProperties: true}}
                  archiver_fails_on: {type: string}
                  socket_in_data: {type: string}
                  archived_until: {type: string}
                  error: {type: string, description: why PostgreSQL couldn't be asked}
                  evidence: {type: object, additionalProperties: true, description: 'its self-tests, its access rules, its libraries, and the age of its transactions'}
                  sections: {type: object, additionalProperties: true}
                  findings: {type: array, items: {$ref: '#/components/schemas/HealthFinding'}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}
  /transactions:
    get:
      tags: [control]
      summary: "Kumki only: the long transactions on this member, and those that its planned stops ended"
      security: [{basic: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/Within'}
      responses:
        '200':
          description: one line for each session
          content:
            application/json:
              schema:
                type: object
                required: [ended]
                properties:
                  open: {type: array, items: {type: string}}
                  ended: {type: array, items: {type: string}}
                  error: {type: string, description: why the open ones can't be listed}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}
  /backup:
    get:
      tags: [control]
      summary: "Kumki only: the state of the backups and of the last request"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: from memory
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BackupOverview'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [control]
      summary: "Kumki only: take a backup on this member"
      security: [{basic: []}, {}]
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, properties: {type: {type: string, enum: [full, diff, incr], default: diff}, new_repository: {type: boolean, default: false, description: accept that the earlier backups have vanished}}}
      responses:
        '202':
          description: accepted; GET /backup shows progress and result
          content:
            application/json:
              schema: {type: object, required: [id], properties: {id: {type: string}}}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/BackupError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        default: {$ref: '#/components/responses/Refused'}
  /dumps:
    get:
      tags: [control]
      summary: "Kumki only: the dumps in this member's directory"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: with the error of the last scheduled dump
          content:
            application/json:
              schema:
                type: object
                properties:
                  error: {type: string}
                  files:
                    type: array
                    items: {type: object, properties: {file: {type: string}, database: {type: string}, time: {type: string}, bytes: {type: integer}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        '502': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
  /dump:
    get:
      tags: [control]
      summary: "Kumki only: the last requested dump or load"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: it is under way until it has a result or an error
          content:
            application/json:
              schema: {type: object, properties: {id: {type: string}, result: {type: string}, error: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [control]
      summary: "Kumki only: take dumps on this member"
      security: [{basic: []}, {}]
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, properties: {database: {type: string}}}
      responses:
        '202':
          description: accepted; GET /dump shows the result
          content:
            application/json:
              schema: {type: object, required: [id], properties: {id: {type: string}}}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/BackupError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        default: {$ref: '#/components/responses/Refused'}
  /loaddump:
    post:
      tags: [control]
      summary: "Kumki only: load one of this member's dumps into a database on the leader"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [file, database], properties: {file: {type: string}, database: {type: string}, skip_errors: {type: boolean, default: false}}}
      responses:
        '202':
          description: accepted; GET /dump shows the result
          content:
            application/json:
              schema: {type: object, required: [id], properties: {id: {type: string}}}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/BackupError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        default: {$ref: '#/components/responses/Refused'}
  /procedure:
    get:
      tags: [control]
      summary: "Kumki only: the last procedure, with its progress and the reports of the members"
      security: [{basic: []}, {}]
      responses:
        '200': {$ref: '#/components/responses/Procedure'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [control]
      summary: "Kumki only: ask the members to check a procedure"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [kind], properties: {kind: {type: string}}, additionalProperties: true}
      responses:
        '202': {$ref: '#/components/responses/Procedure'}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '504': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      tags: [control]
      summary: "Kumki only: start a checked procedure"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [start], properties: {start: {type: integer}}}
      responses:
        '202': {$ref: '#/components/responses/Procedure'}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '504': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      tags: [control]
      summary: "Kumki only: cancel a procedure before its point of no return"
      security: [{basic: []}, {}]
      responses:
        '202': {$ref: '#/components/responses/Procedure'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        '504': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
  /restore:
    get:
      tags: [control]
      summary: "Kumki only: the state of the last restore"
      security: [{basic: []}, {}]
      responses:
        '200': {$ref: '#/components/responses/Restores'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [control]
      summary: "Kumki only: ask the members to check a restore or its undo"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [to], properties: {to: {type: string, description: 'a time, or "undo"'}}}
      responses:
        '202': {$ref: '#/components/responses/Restores'}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '504': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      tags: [control]
      summary: "Kumki only: start a checked restore, or delete the replaced data"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, properties: {start: {type: integer}, confirm: {type: boolean}}}
      responses:
        '202': {$ref: '#/components/responses/Restores'}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '504': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      tags: [control]
      summary: "Kumki only: cancel a restore that has replaced no data yet"
      security: [{basic: []}, {}]
      responses:
        '202': {$ref: '#/components/responses/Restores'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        '504': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
  /restorepoints:
    get:
      tags: [control]
      summary: "Kumki only: the times that a Citus cluster can be restored to"
      security: [{basic: []}, {}]
      responses:
        '200': {$ref: '#/components/responses/RestorePoints'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [control]
      summary: "Kumki only: create a restore point in all Citus groups"
      security: [{basic: []}, {}]
      responses:
        '200': {$ref: '#/components/responses/RestorePoints'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/ProcedureError'}
        default: {$ref: '#/components/responses/Refused'}
  /upgradefiles:
    get:
      tags: [control]
      summary: "Kumki only: the encrypted catalogs of a running major upgrade, for the standbys"
      security: [{basic: []}, {}]
      parameters:
        - $ref: '#/components/parameters/Offset'
      responses:
        '200':
          description: the next part; empty after the end
          content:
            application/octet-stream: {}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}
  /backups:
    get:
      tags: [control]
      summary: "Kumki only: the complete backups in the repository"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: the oldest first
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/Backup'}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        '502': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
  /verifybackup:
    get:
      tags: [control]
      summary: "Kumki only: this member's running and last verification of a backup"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: from memory
          content:
            application/json:
              schema: {$ref: '#/components/schemas/VerificationReport'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [control]
      summary: "Kumki only: restore the newest backup into a scratch directory on this member, and check it"
      security: [{basic: []}, {}]
      responses:
        '202':
          description: begun; GET /verifybackup shows the step and the result
          content:
            application/json:
              schema: {type: object, required: [id], properties: {id: {type: string}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      tags: [control]
      summary: "Kumki only: stop this member's verification"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: whether one was running
          content:
            application/json:
              schema: {type: object, required: [cancelled], properties: {cancelled: {type: boolean}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
  /checkbackup:
    post:
      tags: [control]
      summary: "Kumki only: test what this member needs for backups"
      security: [{basic: []}, {}]
      responses:
        '200':
          description: the findings, good and bad
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [check, ok, text]
                  properties:
                    check: {type: string, enum: [last_attempt, repository, newest_backup, standby, archive, primary]}
                    ok: {type: boolean}
                    text: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/BackupError'}
        default: {$ref: '#/components/responses/Refused'}
  /pooler:
    post:
      tags: [members]
      summary: "Kumki only: hold the pooler's clients, wait until this member is the primary, or replace the server connections"
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [action], properties: {action: {type: string, enum: [hold, await, reconnect]}}}
      responses:
        '200':
          description: the transactions that outlasted the drain, whether this member takes writes from clients, or the result of the reconnect
          content:
            application/json:
              schema: {type: object, properties: {open_transactions: {type: integer}, serving: {type: boolean}, timeline: {type: integer}, reconnect: {type: string, enum: [done, 'off', down]}}}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}
  /reload:
    post:
      tags: [control]
      summary: Read the configuration files again, as on SIGHUP
      security: [{basic: []}, {}]
      responses:
        '202':
          description: before the next turn of the loop
          content:
            text/html:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503':
          description: too many requests in progress
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /sigterm:
    post:
      tags: [control]
      summary: Accepted, but has no effect
      security: [{basic: []}, {}]
      responses:
        '202':
          description: accepted and ignored
          content:
            text/html:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503':
          description: too many requests in progress
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}
  /citus:
    get:
      tags: [health]
      summary: 200 if the Citus groups that this member checks have running primaries and no problems (Kumki only)
      responses:
        '200':
          description: healthy
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Citus'}
        '503':
          description: unhealthy, with the same body. A node without Citus sends its status document
          content:
            application/json:
              schema: {type: object, additionalProperties: true}
        default: {$ref: '#/components/responses/Refused'}
    head:
      tags: [health]
      summary: 200 if the Citus groups that this member checks have running primaries and no problems (Kumki only)
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    options:
      tags: [health]
      summary: 200 if the Citus groups that this member checks have running primaries and no problems (Kumki only)
      responses:
        '200': {$ref: '#/components/responses/Bare200'}
        '503': {$ref: '#/components/responses/Bare503'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [members]
      summary: A Citus worker reports a change of its primary to the coordinator
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Group'}
      responses:
        '200':
          description: OK
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        default: {$ref: '#/components/responses/Refused'}
  /mpp:
    post:
      tags: [members]
      summary: A Citus worker reports a change of its primary to the coordinator
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Group'}
      responses:
        '200':
          description: OK
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        default: {$ref: '#/components/responses/Refused'}
  /failsafe:
    get:
      tags: [members]
      summary: The members that a leader asks while etcd is unreachable
      responses:
        '200':
          description: "name and address of each, as last read; also while the mode is off"
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Failsafe'}
        '502': {$ref: '#/components/responses/NoConfig'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      tags: [members]
      summary: A leader that can't reach etcd reports that it is still running
      security: [{basic: []}, {}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/FailsafeCall'}
      responses:
        '200':
          description: "accepted; header lsn: the last known position of this member"
          content:
            text/html:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadBody'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/LargeBody'}
        '500':
          description: this member is itself a leader
          content:
            text/html:
              schema: {type: string}
        '502': {$ref: '#/components/responses/FailsafeOff'}
        default: {$ref: '#/components/responses/Refused'}
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
  parameters:
    Lag:
      name: lag
      in: query
      description: >-
        503 if this member is further behind the leader than that. Bytes, or a number with B, kB, MB, GB, TB. An unreadable value sets no limit.
      schema: {type: string}
      example: 10MB
    ReplicationState:
      name: replication_state
      in: query
      description: 503 unless the field of that name in the status document is the same
      schema: {type: string}
      example: streaming
    Tag:
      name: tag_KEY
      in: query
      description: 503 unless the member has a tag KEY of that value; any number of them
      schema: {type: string}
    Within: {name: within, in: query, description: how far back to list ended transactions, schema: {type: string, default: 1h}}
    Offset: {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
    Drain:
      name: drain
      in: query
      description: Kumki only. Asks for 404 or 502 while new connections should wait. A planned stop lets requests finish that take up to this time, 10s at most
      schema: {type: string, pattern: '^[0-9]{1,6}(ms|s)$'}
      example: 2s
    Balancer: {name: balancer, in: query, description: 'Kumki only. With drain, a name that no other balancer has', schema: {type: string}}
    Drained: {name: drained, in: query, description: 'Kumki only. The named balancer has no session on this server, and opens none', schema: {type: boolean}}
    MinLsn:
      name: min_lsn
      in: query
      description: Kumki only. 200 only when this position is replayed here; waited for up to timeout
      schema: {type: string, pattern: '^[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}$'}
      example: 0/5A3F1C8
    Timeout:
      name: timeout
      in: query
      description: Kumki only. How long to wait for min_lsn, 10s at most; 0ms looks into memory only
      schema: {type: string, pattern: '^[0-9]{1,6}(ms|s)$', default: 1s}
      example: 200ms
    Mode:
      name: mode
      in: query
      description: Which position is compared, written or replayed
      schema: {type: string, enum: [apply, write], default: apply}
    Lease:
      name: lease
      in: query
      description: Kumki only. With any value the leader is asked what is left of its lease
      schema: {type: string}
    Fresh:
      name: fresh
      in: query
      description: Kumki only. With any value the server is queried for this answer; otherwise the status may be a second old
      schema: {type: string}
    Losses:
      name: losses
      in: query
      description: With any value the answer has only the fields losses, logical_slots and subscriptions
      schema: {type: string}
    LastEventId:
      name: Last-Event-ID
      in: header
      description: The id of the last event that was seen; without it all of the state comes first
      schema: {type: string}
      example: 1795294500000-42
  responses:
    RemoteRefused:
      description: "this cluster can't follow the remote that standby_cluster names; nothing was changed"
      content:
        text/html:
          schema: {type: string}
    RemoteAsksFirst:
      description: "following that remote would discard data that only this cluster has; nothing was changed. standby_cluster.overwrite_from accepts the loss"
      content:
        text/html:
          schema: {type: string}
    Healthy:
      description: "yes"
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Status'}
    Unhealthy:
      description: "no; or a text, if too many requests wait for a position"
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Status'}
    Bare200:
      description: "yes; no body, no headers"
    Bare400:
      description: "min_lsn or timeout cannot be used; no body, no headers"
    Draining:
      description: "only with drain: the open sessions may continue, and new connections should wait"
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Status'}
    Held:
      description: "only with drain: the primary is held. Its sessions may continue until another member answers 200, and new connections should wait"
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Status'}
    Bare404:
      description: "only with drain: new connections should wait; no body, no headers"
    Bare502:
      description: "only with drain: the primary is held; no body, no headers"
    Bare503:
      description: "no; no body, no headers"
    BadPosition:
      description: "min_lsn or timeout cannot be used; the text says what can"
      content:
        text/html:
          schema: {type: string}
    Unchanged:
      description: If-None-Match names what the client has already
    Unavailable:
      description: etcd does not answer, a key is unusable, or too many requests are in progress
      content:
        text/html:
          schema: {type: string}
    NoConfig:
      description: etcd has no usable object under this key
      content:
        text/html:
          schema: {type: string}
    NotWritten:
      description: etcd refused the write
      content:
        text/html:
          schema: {type: string}
    FailsafeOff:
      description: failsafe mode is off
      content:
        text/html:
          schema: {type: string}
    Conflict:
      description: other clients changed it first
      content:
        text/html:
          schema: {type: string}
    Procedure:
      description: the content of the key "procedure"
      content:
        application/json:
          schema:
            type: object
            properties:
              run:
                type: object
                required: [kind, number, phase, step, detail, values, reports]
                properties:
                  kind: {type: string}
                  number: {type: integer}
                  phase: {type: string, enum: [CHECKING, RUNNING, COMMITTED, DONE, FAILED]}
                  step: {type: string}
                  detail: {type: string, description: 'the plan, then the progress, then the result'}
                  values: {type: object, additionalProperties: {type: string}}
                  reports:
                    type: object
                    additionalProperties: {type: object, properties: {step: {type: string}, ok: {type: boolean}, text: {type: string}}}
              upgrade:
                type: object
                properties:
                  from: {type: integer}
                  to: {type: integer}
                  old_identifier: {type: string}
                  new_identifier: {type: string}
                  reserve: {type: string}
                  wal_kept_until: {type: integer}
                  stage: {type: string, enum: [UNCONFIRMED, CONFIRMED, UNDONE]}
    Restores:
      description: the key "restore" by Citus group; an ordinary cluster is group 0
      content:
        application/json:
          schema: {type: object, additionalProperties: {type: object, additionalProperties: true}}
    RestorePoints:
      description: the oldest first
      content:
        application/json:
          schema: {type: array, items: {type: string}}
    ProcedureError:
      description: the request was refused, or etcd didn't confirm it
      content:
        application/json:
          schema: {type: object, required: [error], properties: {error: {type: string}}}
    BackupError:
      description: 409 if this member can't do that now, 502 if pgBackRest failed
      content:
        application/json:
          schema: {type: object, required: [error], properties: {error: {type: string}}}
    BadBody:
      description: "the body cannot be used; the text says what is wrong"
      content:
        text/html:
          schema: {type: string}
    Unauthorized:
      description: name and password are needed, or wrong
      content:
        text/html:
          schema: {type: string}
    Forbidden:
      description: not from this address, or not without a client certificate or a member's token
      content:
        text/html:
          schema: {type: string}
    SlowBody:
      description: the body did not arrive within 5 s
      content:
        text/html:
          schema: {type: string}
    NoLength:
      description: the request has no Content-Length
      content:
        text/html:
          schema: {type: string}
    LargeBody:
      description: the body has more than 1 MiB, 40,000 values or 50 levels
      content:
        text/html:
          schema: {type: string}
    Refused:
      description: "414, 431, 400 for a request that cannot be read; 421 for one that names another member or cluster; 501 for a method that is not served; 500 for an error in the agent"
      content:
        text/html:
          schema: {type: string}
  schemas:
    HealthFinding:
      type: object
      required: [severity, check, problem, remedy, effects]
      properties:
        severity: {type: string, enum: [critical, warning, unknown, note]}
        check: {type: string}
        code: {type: string, description: a stable name of this very problem; only some findings have one}
        problem: {type: string}
        remedy: {type: string}
        open_problem: {type: string, description: the text for readers without a password}
        effects: {type: object, additionalProperties: {type: string}, description: the answers that it causes}
    Verdict:
      type: object
      required: [status, time, answers, findings]
      properties:
        status: {type: string, enum: [healthy, unknown, warning, changing, critical]}
        time: {type: string}
        answers:
          type: object
          description: for write, failover, restore and site_loss
          additionalProperties:
            type: object
            properties:
              question: {type: string}
              answer: {type: string, enum: ['yes', at_risk, unknown, changing, 'no', 'off']}
              reason: {type: string}
              evidence_age_seconds: {type: integer, description: 'for a yes, the age of the oldest test on which it rests'}
        findings: {type: array, items: {$ref: '#/components/schemas/HealthFinding'}}
        estimated_seconds: {$ref: '#/components/schemas/Estimates'}
        restorable_until: {type: string}
        last_backup: {type: string}
        verified: {type: string, description: 'when the last test restore ended, if it passed'}
        members:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              state: {type: string, description: 'as in /patroni, or unreachable, or vanished'}
              site: {type: string}
              left: {type: string}
              replay_lag: {type: integer}
              poolers: {type: array, items: {type: object, additionalProperties: true}}
        witnesses:
          type: array
          description: the etcd servers without a member, with site and state (running, unreachable or unchecked)
          items: {type: object, additionalProperties: {type: string}}
        leader_changes:
          type: array
          description: newest first, with time, from, to, reason and loss
          items: {type: object, additionalProperties: {type: string}}
    Status:
      type: object
      required: [state, role, dcs_last_seen, patroni]
      properties:
        state:
          type: string
          enum: [initializing new cluster, initdb failed, running custom bootstrap script, custom bootstrap failed, creating replica, running,
            starting, starting after custom bootstrap, start failed, restarting, restart failed, stopping, stopped, stop failed, crashed, unknown]
        role: {type: string, enum: [primary, replica, standby_leader, promoted, demoted, uninitialized]}
        postmaster_start_time: {type: string}
        server_version: {type: integer}
        xlog:
          type: object
          properties:
            location: {type: integer}
            received_location: {type: [integer, 'null']}
            replayed_location: {type: [integer, 'null']}
            replayed_timestamp: {type: [string, 'null']}
            paused: {type: boolean}
            received_since_start: {type: boolean}
            confirms_commits: {type: boolean}
        sync_standby: {type: boolean}
        quorum_standby: {type: boolean}
        timeline: {type: [integer, 'null']}
        replication_state: {type: string}
        replication:
          type: array
          items:
            type: object
            properties:
              usename: {type: string}
              application_name: {type: string}
              client_addr: {type: [string, 'null']}
              state: {type: string}
              sync_state: {type: string}
              sync_priority: {type: integer}
        pause: {type: boolean}
        cluster_unlocked: {type: boolean}
        failsafe_mode_is_active: {type: boolean}
        dcs_last_seen: {type: integer}
        site: {type: string, description: its zone or data centre}
        tags: {$ref: '#/components/schemas/Tags'}
        database_system_identifier: {type: string}
        pending_restart: {type: boolean}
        pending_restart_reason: {$ref: '#/components/schemas/PendingRestart'}
        patroni:
          type: object
          required: [version, scope, name]
          properties:
            version: {type: string}
            scope: {type: string}
            name: {type: string}
        kumki:
          type: object
          properties:
            version: {type: string}
        scheduled_restart: {$ref: '#/components/schemas/ScheduledRestart'}
        watchdog_failed: {type: boolean}
        logger_records_lost: {type: integer, description: records that the log couldn't take since the last reload; only in GET /patroni}
        standstill:
          type: object
          properties:
            seconds: {type: integer}
            reason: {type: string}
        no_readers: {type: string, enum: [diverged, uncompared, damaged, behind], description: why this standby fails the checks for reading}
        rejoin:
          type: object
          properties:
            rule: {type: string}
            reason: {type: string}
            since: {type: string}
        parameter_problems: {type: array, items: {type: string}}
        rejected_parameters: {type: array, items: {type: string}, description: those of parameter_problems that say that a value isn't in force}
        logical_slots_ready: {type: object, additionalProperties: {type: boolean}}
        logical_slots_lost: {type: object, additionalProperties: {type: string}}
        clone: {$ref: '#/components/schemas/Clone'}
        lease: {$ref: '#/components/schemas/Lease'}
        volumes: {type: object, additionalProperties: {$ref: '#/components/schemas/Volume'}}
        crashes: {type: integer}
        impaired: {type: string}
        unable: {type: string}
        trouble: {type: string}
        foreign_timeline: {type: string}
        silent_leader: {type: string}
        lapsed_revision: {type: integer, format: int64}
        wal_writer: {type: string, description: the leader that wrote this standby's WAL on its timeline}
        cannot_commit:
          type: object
          description: on a leader whose primary has been unable to commit for at least 5 s
          properties:
            cause: {type: string, enum: [silent, disk_hangs, storage_fails, no_sessions]}
            seconds: {type: integer}
            reason: {type: string}
        citus: {$ref: '#/components/schemas/Citus'}
        backup: {$ref: '#/components/schemas/BackupStatus'}
        backup_verification:
          type: object
          description: on every member that has backups on
          properties:
            interval_seconds: {type: integer, description: only with a schedule}
            last: {$ref: '#/components/schemas/VerificationSummary'}
            last_verdict: {$ref: '#/components/schemas/VerificationSummary'}
        dumps:
          type: object
          description: only if dumps are on
          properties:
            responsible: {type: boolean}
            last_success: {type: string}
            overdue: {type: boolean}
            nothing_matches: {type: boolean}
            failing: {type: boolean}
        pooler: {$ref: '#/components/schemas/Pooler'}
        archiver_stuck: {type: string, description: the WAL segment that the primary's archiver is stuck on}
        archive_backlog_seconds: {type: integer, description: how long the oldest WAL segment has waited for the archiver}
        waits_for_checkpoint: {type: string, description: a change of the synchronous standbys that waits for a checkpoint}
        estimated_seconds: {$ref: '#/components/schemas/Estimates'}
        replay_seconds: {type: object, additionalProperties: {type: number}, description: 'on the leader, how long each standby must replay before a promotion'}
        multiple_primaries: {type: array, items: {type: string}}
    Estimates:
      type: object
      description: how long the leader expects each event to stop writes now
      properties:
        failover: {type: number, description: the death of its machine; only with a standby that can take over}
        crash_recovery: {type: number, description: a restart in place after a crash}
        crash: {type: number, description: 'a crash, after which the agent restarts in place or hands over'}
    Pooler:
      type: object
      properties:
        primary: {$ref: '#/components/schemas/PoolerPort'}
        standby: {$ref: '#/components/schemas/PoolerPort'}
        named_statements: {type: boolean, description: whether named prepared statements outlast a transaction}
        problems: {type: array, items: {type: string}}
        used: {type: boolean, description: whether an application used this pooler's transaction pooling in the last 12 hours}
        misfits: {type: array, items: {type: string}, description: what this member's server logged in the last 12 hours about sessions that lost their state}
        hba_problem: {type: string, description: the one of the problems that is about pg_hba rules which PgBouncer can't check}
    PoolerPort:
      type: object
      required: [port, state, pools, clients, waiting, servers, longest_wait_ms]
      properties:
        port: {type: integer}
        state: {type: string, enum: [running, held, down]}
        target: {type: string, description: the member that it leads to}
        pools: {type: integer}
        clients: {type: integer}
        waiting: {type: integer}
        servers: {type: integer}
        longest_wait_ms: {type: integer}
    BackupStatus:
      type: object
      description: the status document has it only on the leader and on the chosen standby
      required: [failing]
      properties:
        last_success: {type: string}
        age_seconds: {type: integer}
        interval_seconds: {type: integer, description: the longest planned time between two backups}
        running_since: {type: string}
        percent: {type: integer}
        failing: {type: boolean}
    VerificationSummary:
      type: object
      required: [ended, outcome]
      properties:
        ended: {type: string}
        outcome: {type: string, enum: [passed, failed, could_not_run]}
    VerificationReport:
      type: object
      properties:
        preferred: {type: string, description: the member that should verify}
        id: {type: string, description: 'of the running verification, or else of the last one since the agent started'}
        interval_seconds: {type: integer, description: only with a schedule}
        step: {type: string, description: only while a verification runs}
        last: {$ref: '#/components/schemas/Verification'}
        last_verdict: {$ref: '#/components/schemas/Verification'}
    Verification:
      type: object
      required: [ended, outcome, reason]
      properties:
        ended: {type: string}
        outcome: {type: string, enum: [passed, failed, could_not_run]}
        reason: {type: string, description: 'what was checked, or what went wrong'}
        backup: {type: string, description: the label}
        restore_seconds: {type: number, description: for the copy and the replay of WAL}
        reached: {type: string, description: 'the time of the last replayed commit, or else the end of the backup'}
    BackupOverview:
      type: object
      required: [status]
      properties:
        taken_by: {type: string, description: the member that takes the backups}
        status: {$ref: '#/components/schemas/BackupStatus'}
        error: {type: string, description: of the last attempt}
        request:
          type: object
          description: the last POST /backup. It is under way until it has a backup or an error
          required: [id]
          properties:
            id: {type: string}
            backup: {$ref: '#/components/schemas/Backup'}
            error: {type: string}
    Backup:
      type: object
      required: [label, type, started, ended, database_bytes, stored_bytes, checksum_errors]
      properties:
        label: {type: string}
        type: {type: string, enum: [full, diff, incr]}
        started: {type: string}
        ended: {type: string}
        database_bytes: {type: integer}
        stored_bytes: {type: integer, description: what this backup added to the repository}
        checksum_errors: {type: boolean}
    Lease:
      type: object
      description: the time left on the lease by the leader's clock, and the lease's length in seconds
      required: [left_ms, ttl]
      properties:
        left_ms: {type: integer}
        ttl: {type: integer}
    Tags: {type: object, additionalProperties: true}
    PendingRestart:
      type: object
      additionalProperties:
        type: object
        properties:
          old_value: {type: string}
          new_value: {type: string}
    ScheduledRestart:
      type: object
      properties:
        schedule: {type: string}
        role: {type: string}
        postgres_version: {type: string}
        timeout: {type: integer}
        restart_pending: {type: boolean}
        postmaster_start_time: {type: string}
    Clone:
      type: object
      properties:
        method: {type: string}
        source: {type: string}
        bytes: {type: integer}
        total_bytes: {type: integer}
        percent: {type: integer}
        seconds: {type: integer}
    Volume:
      type: object
      properties:
        free_bytes: {type: integer}
        total_bytes: {type: integer}
        full_in_minutes: {type: integer}
    Cluster:
      type: object
      required: [members, scope]
      properties:
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        scope: {type: string}
        pause: {type: boolean}
        lease: {$ref: '#/components/schemas/Lease'}
        procedure: {type: string, description: a sentence about a procedure that runs or waits for the operator}
        scheduled_switchover:
          type: object
          required: [at]
          properties:
            site: {type: string}
            at: {type: string}
            from: {type: string}
            to: {type: string}
    Member:
      type: object
      required: [name]
      properties:
        name: {type: string}
        role: {type: string, enum: [leader, standby_leader, sync_standby, quorum_standby, replica]}
        state: {type: string}
        api_url: {type: [string, 'null']}
        host: {type: string}
        port: {type: integer}
        timeline: {type: integer}
        pending_restart: {type: boolean}
        pending_restart_reason: {$ref: '#/components/schemas/PendingRestart'}
        scheduled_restart: {$ref: '#/components/schemas/ScheduledRestart'}
        site: {type: string, description: its zone or data centre}
        tags: {$ref: '#/components/schemas/Tags'}
        receive_lsn: {type: string}
        receive_lag: {type: [integer, string]}
        replay_lsn: {type: string}
        replay_lag: {type: [integer, string]}
        lsn: {type: string}
        lag: {type: [integer, string]}
        group: {type: integer, description: only with Citus}
    Citus:
      type: object
      required: [group, role, database]
      properties:
        group: {type: integer}
        role: {type: string, enum: [coordinator, worker]}
        database: {type: string}
        problems: {type: array, items: {type: string}}
        groups:
          type: array
          description: only in GET /citus
          items:
            type: object
            required: [group, leader, members]
            properties:
              group: {type: integer}
              leader: {type: [string, 'null']}
              registered: {type: boolean, description: only on the coordinator's leader}
              held_back: {type: boolean, description: only on the coordinator's leader}
              members: {type: array, items: {$ref: '#/components/schemas/Member'}}
    History: {type: array, items: {type: array, items: {type: [integer, string]}}}
    Decisions:
      type: array
      items:
        type: object
        required: [time, rule, reason, actions, outcome, repeated]
        properties:
          time: {type: string}
          rule: {type: string}
          reason: {type: string}
          actions: {type: array, items: {type: string}}
          outcome: {type: string}
          repeated: {type: integer}
    Event:
      type: object
      required: [id, time, node]
      properties:
        id: {type: string}
        time: {type: string}
        node: {type: string}
        role: {type: string}
        state: {type: string}
        leader: {type: [string, 'null']}
        before: {type: [string, 'null']}
        known: {type: boolean}
        change: {type: string, enum: [joined, changed, left]}
        member: {$ref: '#/components/schemas/Member'}
        rule: {type: string}
        reason: {type: string}
        actions: {type: array, items: {type: string}}
        outcome: {type: string}
        operation: {type: string}
        took_ms: {type: integer}
        method: {type: string}
        source: {type: string}
        bytes: {type: integer}
        total_bytes: {type: integer}
        percent: {type: integer}
        seconds: {type: integer}
        patroni: {$ref: '#/components/schemas/Status'}
        cluster:
          oneOf:
            - {$ref: '#/components/schemas/Cluster'}
            - {type: 'null'}
    Config: {type: object, additionalProperties: true, description: 'in a request, "***" keeps the stored value (Kumki only)'}
    Switchover:
      type: object
      properties:
        leader: {type: string, description: needed for a switchover}
        candidate: {type: string, description: needed for a failover}
        member: {type: string, description: old name of candidate}
        site: {type: string, description: 'the best standby of this site takes over, as with prepare_candidate; a candidate overrides it'}
        scheduled_at: {type: string, description: ISO 8601 with a time zone; switchover only}
        prepare_candidate: {type: boolean, description: "let the candidate catch up and become synchronous, instead of answering 412"}
        max_wait: {type: [integer, string], default: 15, description: how long a switchover waits for long transactions and for the candidate}
        give_up: {type: [boolean, string], default: false, description: "after that time, fail instead of going ahead"}
    Restart:
      type: object
      properties:
        schedule: {type: string, description: ISO 8601 with a time zone}
        role: {type: string, enum: [primary, standby_leader, replica]}
        postgres_version: {type: string, description: only if the running version is lower}
        timeout: {type: [integer, string], description: "seconds, or with a unit"}
        restart_pending: {type: boolean}
        max_wait: {type: [integer, string], default: 15, description: how long it waits for long transactions}
        give_up: {type: [boolean, string], default: false, description: "after that time, fail instead of going ahead"}
    Reinitialize:
      type: object
      properties:
        force: {type: [boolean, string], description: cancel a running operation first}
        from_leader: {type: [boolean, string], description: copy the leader by pg_basebackup}
    Group: {type: object, additionalProperties: true}
    Failsafe: {type: object, additionalProperties: {type: string}}
    FailsafeCall:
      type: object
      required: [name]
      properties:
        name: {type: string}
        conn_url: {type: string}
        api_url: {type: string}
        slots: {type: object, additionalProperties: {type: integer}}
