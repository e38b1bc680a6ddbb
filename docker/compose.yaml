# A complete demo pool on one host: a simulated network, three nodes, two miners, Prometheus with
# the alert rules, and Grafana with the dashboards.
#
#   docker compose --file docker/compose.yaml build
#   docker compose --file docker/compose.yaml run --rm node-1 pool create --yes
#   docker compose --file docker/compose.yaml up --detach
#
# Run the second command only once. No service gives that permit, because it would then replace a
# pool whose volumes are missing with an empty one.
#
# Site:       http://127.0.0.1:8001 (also 8002 and 8003)
# Grafana:    http://127.0.0.1:3000
# Prometheus: http://127.0.0.1:9090
# Mining:     127.0.0.1:5071 (also 5072 and 5073)
#
# See docs/setup/containers.md for how this file is tested.

name: raftpool

x-raftpool: &raftpool
  image: raftpool
  # Only `devnet` builds the image, because concurrent builds of one tag can fail.
  pull_policy: never
  restart: unless-stopped
  init: false
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *raftpool
  # Probes and Prometheus scrapes come from other containers.
  environment:
    RAFTPOOL__HEALTH__LISTEN: "0.0.0.0:8001"
  secrets: [wallet-password]
  # Must be longer than a drain.
  stop_grace_period: 4m
  ulimits:
    nofile: 1048576
  depends_on:
    authority:
      condition: service_completed_successfully
    devnet:
      condition: service_started

x-miner: &miner
  <<: *raftpool
  healthcheck:
    disable: true
  depends_on:
    form:
      condition: service_completed_successfully

services:
  devnet:
    <<: *raftpool
    build:
      context: ..
      dockerfile: docker/Dockerfile
    command:
      - devnet
      - --host=0.0.0.0
      # The two miners find a block about once a minute.
      - --difficulty=10000
      - --wallet-password-file=/run/secrets/wallet-password
      - --state-file=/var/lib/raftpool/network.json
    secrets: [wallet-password]
    volumes:
      - devnet:/var/lib/raftpool
    healthcheck:
      disable: true

  # Creates the node certificates once. Each node also gets ca.key, so it renews its certificate
  # automatically.
  authority:
    <<: *raftpool
    restart: "no"
    # New volumes are owned by root; the script makes the image's user the owner of the
    # certificates.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    entrypoint: ["/bin/sh", "/usr/local/bin/authority.sh"]
    command: []
    volumes:
      - ./authority.sh:/usr/local/bin/authority.sh:ro
      - authority:/etc/raftpool/authority
      - certificates-1:/etc/raftpool/certificates-1
      - certificates-2:/etc/raftpool/certificates-2
      - certificates-3:/etc/raftpool/certificates-3
    healthcheck:
      disable: true

  node-1:
    <<: *node
    volumes:
      - ./config/node-1.toml:/etc/raftpool/raftpool.toml:ro
      - certificates-1:/etc/raftpool/certificates:ro
      - data-1:/var/lib/raftpool
    ports: ["127.0.0.1:5071:5071", "127.0.0.1:8001:8000"]

  node-2:
    <<: *node
    volumes:
      - ./config/node-2.toml:/etc/raftpool/raftpool.toml:ro
      - certificates-2:/etc/raftpool/certificates:ro
      - data-2:/var/lib/raftpool
    ports: ["127.0.0.1:5072:5072", "127.0.0.1:8002:8000"]

  node-3:
    <<: *node
    volumes:
      - ./config/node-3.toml:/etc/raftpool/raftpool.toml:ro
      - certificates-3:/etc/raftpool/certificates:ro
      - data-3:/var/lib/raftpool
    ports: ["127.0.0.1:5073:5073", "127.0.0.1:8003:8000"]

  # Bootstraps the cluster and adds the other two nodes, using the admin socket in node 1's data
  # directory.
  form:
    <<: *raftpool
    restart: on-failure
    entrypoint: ["/bin/sh", "/usr/local/bin/form.sh"]
    command: []
    secrets: [wallet-password]
    volumes:
      - ./form.sh:/usr/local/bin/form.sh:ro
      - ./config/node-1.toml:/etc/raftpool/raftpool.toml:ro
      - certificates-1:/etc/raftpool/certificates:ro
      - data-1:/var/lib/raftpool
    healthcheck:
      disable: true
    depends_on:
      node-1:
        condition: service_started
      node-2:
        condition: service_started
      node-3:
        condition: service_started

  miner-1:
    <<: *miner
    command:
      - miner
      - --pool=node-1:5071
      - --pool=node-2:5072
      - --pool=node-3:5073
      - --address=xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca
      - --worker=rig1
      - --threads=1
      - --load=25

  miner-2:
    <<: *miner
    command:
      - miner
      - --pool=node-2:5072
      - --pool=node-3:5073
      - --pool=node-1:5071
      - --address=xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c
      - --worker=rig2
      - --threads=1
      - --load=25

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes:
      - ./config/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../ops/prometheus/raftpool.rules.yml:/etc/prometheus/raftpool.rules.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    environment:
      # Anonymous read-only access with login disabled. Grafana is reachable only from this host.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    volumes:
      - ./grafana/datasources.yml:/etc/grafana/provisioning/datasources/raftpool.yml:ro
      - ./grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/raftpool.yml:ro
      - ../ops/grafana:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:3000:3000"]
    depends_on: [prometheus]

secrets:
  wallet-password:
    file: ./config/wallet-password

volumes:
  devnet:
  authority:
  certificates-1:
  certificates-2:
  certificates-3:
  data-1:
  data-2:
  data-3:
  prometheus:
  grafana:
