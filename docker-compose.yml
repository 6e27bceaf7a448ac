# A cluster on this machine. Profiles select what to start; .env names the default ones.
#   consul         Consul, and three nodes that find each other and the plan there (default)
#   static         three nodes with a fixed list of members; POST /config runs a plan
#   gcs            three nodes that read the plan from a bucket, and a fake Google Cloud Storage
#   heal           an api-server that starts three nodes, and starts them again when they die
#   observability  Prometheus and Grafana, in addition to one of the above
#   target         a small shop to test, in addition to one of the above (default)
# Ports are published only on 127.0.0.1. Environment variables choose your plans, secrets, ports and images: see
# docs/reference/containers.md.
name: tutti

x-container: &container
  image: ${TUTTI_IMAGE:-tutti}
  pull_policy: never
  depends_on: [image]
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  restart: on-failure
  # A node that is stopped during a run needs some seconds to hand over its load and to send its last measurements.
  stop_grace_period: 30s
  networks: [tutti]

x-node: &node
  <<: *container
  env_file: ['${NODES_ENV_FILE:-examples/deploy/nodes.env}']
  # Only Docker Desktop knows this name by itself.
  extra_hosts: ['host.docker.internal:host-gateway']

x-plans: &plans
  type: bind
  source: ${PLAN_DIR:-./examples}
  target: /plans
  read_only: true
  bind: { create_host_path: false }

x-secrets: &secrets
  <<: *plans
  # A mount cannot be optional. The nodes do not read this default.
  source: ${PLAN_SECRETS_DIR:-./examples/data}
  target: /secrets

x-environment: &environment
  CLUSTER_BIND_ADDR: 0.0.0.0:7000
  CLUSTER_HEALTH_ADDR: 0.0.0.0:8080
  # Safe here, because only this machine can reach the nodes: the project has its own network, and publishes ports only on
  # 127.0.0.1. Anywhere else, set CLUSTER_SECRET and API_AUTH_TOKEN, and set up HTTPS.
  CLUSTER_INSECURE: 'true'
  # One generator for each node, because all containers share the cores of this machine.
  GENERATORS: '1'
  LOG_FORMAT: text
  CLUSTER_FILES_DIR: /plans
  PLAN_SECRETS_DIR: ${PLAN_SECRETS_DIR:+/secrets}
  PLAN_ALLOW_CODE: '${PLAN_ALLOW_CODE:-false}'
  # For commands right after `docker compose up`, when the nodes may still be electing their leader.
  TUTTI_PATIENCE_SECS: '60'

x-static-node: &static-node
  <<: *node
  profiles: [static]

x-static-environment: &static-environment
  <<: *environment
  CLUSTER_NODES: a=node-a:7000,b=node-b:7000,c=node-c:7000
  CLUSTER_CONFIG_SOURCE: api

x-bucket-node: &bucket-node
  <<: *node
  profiles: [gcs]
  volumes: [/data, *plans, *secrets]
  depends_on: [image, gcs]

x-bucket-environment: &bucket-environment
  <<: *environment
  CLUSTER_NODES: a=gcs-a:7000,b=gcs-b:7000,c=gcs-c:7000
  CLUSTER_CONFIG_SOURCE: gcs
  CLUSTER_CONFIG_PROFILE: ${CLUSTER_CONFIG_PROFILE:-}
  GCS_CONFIG_BUCKET: plans
  GCS_CONFIG_OBJECT: plan.yaml
  GCS_POLL_SECS: '1'
  GCS_RESULTS_BUCKET: results
  GCS_API_ENDPOINT: http://gcs:4443

services:
  # Builds the image for all other services, and starts no container. Builds that share a tag would race each other.
  image:
    image: ${TUTTI_IMAGE:-tutti}
    pull_policy: ${TUTTI_PULL_POLICY:-never}
    build:
      context: .
      # Passed only if it is set; the Dockerfile has the default.
      args: [NODE_IMAGE]
    deploy: { replicas: 0 }
    networks: [tutti]

  # Consul refuses to start if this file says that it has been off for a week, which protects only other servers. Older
  # versions do not accept the setting for that, server_rejoin_age_max.
  prepare-consul:
    <<: *container
    profiles: [consul]
    restart: 'no'
    # The folder belongs to the user of Consul's image.
    user: root
    cap_add: [DAC_OVERRIDE]
    entrypoint: [rm, -f, /consul/data/server_metadata.json]
    volumes: ['consul-data:/consul/data']
    healthcheck: { disable: true }

  consul:
    profiles: [consul]
    image: ${CONSUL_IMAGE:-docker.io/hashicorp/consul:1.20.6}
    command:
      - agent
      - -server
      - -bootstrap-expect=1
      - -node=consul
      - -client=0.0.0.0
      - -data-dir=/consul/data
      - -ui
      # Makes this single server elect itself sooner.
      - -hcl=performance { raft_multiplier = 1 }
      - -hcl=disable_update_check = true
    volumes: ['consul-data:/consul/data', './examples:/examples:ro']
    ports: ['127.0.0.1:${CONSUL_PORT:-8500}:8500']
    healthcheck:
      # Consul already answers before it has a leader, but stores nothing until then.
      test: [CMD, consul, catalog, nodes]
      interval: 1s
      timeout: 3s
      retries: 60
    depends_on:
      prepare-consul: { condition: service_completed_successfully }
    networks: [tutti]

  tutti:
    <<: *node
    profiles: [consul]
    scale: 3
    environment:
      <<: *environment
      DISCOVERY_MODE: consul
      CONSUL_ADDR: consul:8500
      CLUSTER_EXPECT_NODES: '3'
      # When `--scale` removes a container, its node leaves the cluster instead of staying as a dead member.
      CLUSTER_LEAVE_ON_STOP: 'true'
      CLUSTER_CONFIG_SOURCE: consul-kv
      CLUSTER_CONFIG_PROFILE: ${CLUSTER_CONFIG_PROFILE:-}
      CONSUL_CONFIG_WATCH: 'true'
      # Consul's keys outlive the nodes, and `up` alone must not repeat the last test.
      CONSUL_CONFIG_ONCE: 'true'
    # An anonymous volume, which each container keeps when it is recreated. Replicas would share a named one.
    volumes: [/data, *plans, *secrets]
    ports: ['127.0.0.1:${TUTTI_PORTS:-8081-8089}:8080']
    depends_on:
      image: { condition: service_started }
      consul: { condition: service_healthy }

  node-a:
    <<: *static-node
    environment: { <<: *static-environment, CLUSTER_NODE_ID: a }
    volumes: ['data-a:/data', *plans, *secrets]
    ports: ['127.0.0.1:${NODE_A_PORT:-8081}:8080']
  node-b:
    <<: *static-node
    environment: { <<: *static-environment, CLUSTER_NODE_ID: b }
    volumes: ['data-b:/data', *plans, *secrets]
    ports: ['127.0.0.1:${NODE_B_PORT:-8082}:8080']
  node-c:
    <<: *static-node
    environment: { <<: *static-environment, CLUSTER_NODE_ID: c }
    volumes: ['data-c:/data', *plans, *secrets]
    ports: ['127.0.0.1:${NODE_C_PORT:-8083}:8080']

  gcs:
    profiles: [gcs]
    image: ${GCS_IMAGE:-docker.io/fsouza/fake-gcs-server:1.56.1}
    # The image's entry point adds `-data /data`, where each folder is a bucket.
    command: [-scheme, http, -backend, memory, -log-level, warn]
    volumes: ['./examples:/data/plans:ro']
    tmpfs: [/data/results]
    ports: ['127.0.0.1:${GCS_PORT:-4443}:4443']
    networks: [tutti]
  gcs-a:
    <<: *bucket-node
    environment: { <<: *bucket-environment, CLUSTER_NODE_ID: a }
    ports: ['127.0.0.1:${NODE_A_PORT:-8081}:8080']
  gcs-b:
    <<: *bucket-node
    environment: { <<: *bucket-environment, CLUSTER_NODE_ID: b }
    ports: ['127.0.0.1:${NODE_B_PORT:-8082}:8080']
  gcs-c:
    <<: *bucket-node
    environment: { <<: *bucket-environment, CLUSTER_NODE_ID: c }
    ports: ['127.0.0.1:${NODE_C_PORT:-8083}:8080']

  # Starts the nodes as containers of their own: docker ps --filter label=tutti.cluster
  api-server:
    <<: *node
    profiles: [heal]
    command: [api-server]
    # The socket of the Docker engine belongs to root.
    user: root
    environment:
      <<: *environment
      API_SERVER_PROVIDER: docker
      API_SERVER_ADDR: 0.0.0.0:7070
      API_SERVER_DATA_DIR: /hosts
      API_SERVER_FIRST_API_PORT: ${HEAL_FIRST_PORT:-8081}
      # For the health check; the nodes get their own.
      CLUSTER_HEALTH_ADDR: 127.0.0.1:7070
      # The nodes share this name, so that `tutti submit` in this container reaches one of them.
      API_HOST_NAMES: nodes
      TUTTI_NODES: http://nodes:8080
      # The network of these containers stays on this machine, so it may carry an API token.
      TUTTI_TRUST_NETWORK: 'true'
    volumes: ['${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock', 'hosts:/hosts', *plans, *secrets]
    ports: ['127.0.0.1:${API_SERVER_PORT:-7070}:7070']
    # It stops the nodes first.
    stop_grace_period: 60s

  target:
    <<: *container
    profiles: [target]
    entrypoint: [node, /app/examples/shop/server.ts]
    command: ['0.0.0.0:18080']
    healthcheck:
      test: [CMD, node, /app/node/src/cli/is-alive.ts]
    environment: { CLUSTER_HEALTH_ADDR: '127.0.0.1:18080' }
    stop_grace_period: 1s
    ports: ['127.0.0.1:${TARGET_PORT:-18080}:18080']

  prometheus:
    profiles: [observability]
    image: ${PROMETHEUS_IMAGE:-docker.io/prom/prometheus:v3.5.0}
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=7d
    volumes: ['./examples/deploy/prometheus:/etc/prometheus:ro', 'prometheus-data:/prometheus']
    ports: ['127.0.0.1:${PROMETHEUS_PORT:-9091}:9090']
    networks: [tutti]

  grafana:
    profiles: [observability]
    image: ${GRAFANA_IMAGE:-docker.io/grafana/grafana:12.1.0}
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
    volumes:
      - ./examples/deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./examples/deploy/grafana/dashboards:/var/lib/grafana/dashboards:ro
    ports: ['127.0.0.1:${GRAFANA_PORT:-3000}:3000']
    depends_on: [prometheus]
    networks: [tutti]

  # Prints the addresses, then exits.
  where-consul:
    <<: *container
    profiles: [consul]
    restart: 'no'
    entrypoint: [sh, -c]
    command:
      - |
        echo 'The cluster is up. On this machine:'
        echo '  Consul:  http://127.0.0.1:${CONSUL_PORT:-8500}/ui'
        echo '  API:     http://127.0.0.1 on ports ${TUTTI_PORTS:-8081-8089}, one for each node: docker compose ps tutti'
        echo '  Result:  /result on any of these, or: docker compose exec tutti tutti result'
        echo 'Run a plan:  docker compose exec -T consul consul kv put loadtest/config - <examples/compose.yaml'
        echo 'Follow it:   docker compose exec tutti tutti reload --wait'
    healthcheck: { disable: true }
    depends_on:
      tutti: { condition: service_healthy }
  where-static:
    <<: *container
    profiles: [static]
    restart: 'no'
    entrypoint: [sh, -c]
    command:
      - |
        echo 'The nodes are up. On this machine:'
        echo '  API:     http://127.0.0.1:${NODE_A_PORT:-8081} (a), http://127.0.0.1:${NODE_B_PORT:-8082} (b), http://127.0.0.1:${NODE_C_PORT:-8083} (c)'
        echo '  Result:  http://127.0.0.1:${NODE_A_PORT:-8081}/result, or: docker compose exec node-a tutti result'
        echo 'Run a plan:  docker compose exec node-a tutti submit /app/examples/compose.yaml --wait'
    healthcheck: { disable: true }
    depends_on:
      node-a: { condition: service_healthy }
      node-b: { condition: service_healthy }
      node-c: { condition: service_healthy }
  where-gcs:
    <<: *container
    profiles: [gcs]
    restart: 'no'
    entrypoint: [sh, -c]
    command:
      - |
        echo 'The nodes are up. On this machine:'
        echo '  API:     http://127.0.0.1:${NODE_A_PORT:-8081} (a), http://127.0.0.1:${NODE_B_PORT:-8082} (b), http://127.0.0.1:${NODE_C_PORT:-8083} (c)'
        echo '  Bucket:  http://127.0.0.1:${GCS_PORT:-4443}/storage/v1/b/plans/o'
        echo '  Result:  http://127.0.0.1:${NODE_A_PORT:-8081}/result, and in http://127.0.0.1:${GCS_PORT:-4443}/storage/v1/b/results/o'
        echo "Run a plan:  curl --data-binary @examples/compose.yaml 'http://127.0.0.1:${GCS_PORT:-4443}/upload/storage/v1/b/plans/o?uploadType=media&name=plan.yaml'"
    healthcheck: { disable: true }
    depends_on:
      gcs-a: { condition: service_healthy }
      gcs-b: { condition: service_healthy }
      gcs-c: { condition: service_healthy }
  where-heal:
    <<: *container
    profiles: [heal]
    restart: 'no'
    entrypoint: [sh, -c]
    command:
      - |
        echo 'The api-server is up, and starts three nodes. On this machine:'
        echo '  Nodes:   docker ps --filter label=tutti.cluster'
        echo '  API:     http://127.0.0.1 on the ports from ${HEAL_FIRST_PORT:-8081} on, one for each node'
        echo '  Result:  /result on any of these, or: docker compose exec api-server tutti result'
        echo 'Run a plan:           docker compose exec api-server tutti submit /app/examples/compose.yaml --wait'
        echo 'Change their number:  docker compose exec api-server tutti scale 6 --wait'
    healthcheck: { disable: true }
    depends_on:
      api-server: { condition: service_healthy }

networks:
  tutti: {}

volumes:
  consul-data: {}
  data-a: {}
  data-b: {}
  data-c: {}
  hosts: {}
  prometheus-data: {}
