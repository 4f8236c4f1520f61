# Three nodes. Clients on this machine reach them at 127.0.0.1:6100, 6101 and 6102, with a password; their pages are at
# 8080, 8081 and 8082. The nodes know each other by a secret. Make both first:
#   openssl rand -hex 32 > client-password; openssl rand -hex 32 > cluster.secret
#   chmod 644 client-password cluster.secret; chmod 700 .
# Compose mounts them with their owner and mode, and the image runs as user 1654: so the files must be readable by all,
# and their folder keeps other users out. A node that can't read them restarts for ever; `docker compose logs` says why.
# From outside: kv --password-file client-password verify localhost:6100 localhost:6101 localhost:6102
# Upgrade one node at a time (docs/operations/upgrading.md): docker compose up -d --build --no-deps --wait n1
# From 0.1.0, stop all nodes first: docker compose stop && docker compose up -d --build
x-node: &node
  build: .
  secrets: [cluster, clients]
  environment:
    KV__CLUSTER__SECRET_FILE: /run/secrets/cluster
    KV__CLIENTS__PASSWORD_FILE: /run/secrets/clients
    # The names by which Prometheus asks for metrics (ops/prometheus.yml).
    KV__WEB__HOSTS__0: n1
    KV__WEB__HOSTS__1: n2
    KV__WEB__HOSTS__2: n3
  restart: unless-stopped
  # A node takes up to 30 s to leave.
  stop_grace_period: 40s
  # The image has no program that speaks HTTP, but bash, which can.
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - >-
        exec 3<>/dev/tcp/127.0.0.1/8080 &&
        printf 'GET /health/ready HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3 && grep -q '^HTTP/1.1 200' <&3
    interval: 5s
    timeout: 3s
    start_period: 60s

# The first start needs all three nodes.
services:
  n1:
    <<: *node
    command: ["--set", "akka.remote.dot-netty.tcp.public-hostname=n1", "--name", "n1", "--seed", "n1:4053", "--seed", "n2:4053", "--seed", "n3:4053"]
    ports: ["127.0.0.1:6100:6100", "127.0.0.1:8080:8080"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    command: ["--set", "akka.remote.dot-netty.tcp.public-hostname=n2", "--name", "n2", "--seed", "n1:4053", "--seed", "n2:4053", "--seed", "n3:4053"]
    ports: ["127.0.0.1:6101:6100", "127.0.0.1:8081:8080"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    command: ["--set", "akka.remote.dot-netty.tcp.public-hostname=n3", "--name", "n3", "--seed", "n1:4053", "--seed", "n2:4053", "--seed", "n3:4053"]
    ports: ["127.0.0.1:6102:6100", "127.0.0.1:8082:8080"]
    volumes: ["n3:/data"]
  # One address for clients that know only one: localhost:6379 leads to the leader, or else to a ready node.
  proxy:
    image: haproxy:3.0-alpine
    restart: unless-stopped
    depends_on: [n1, n2, n3]
    ports: ["127.0.0.1:6379:6379"]
    volumes: ["./ops/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

secrets:
  cluster:
    file: cluster.secret
  clients:
    file: client-password

volumes:
  n1:
  n2:
  n3:
