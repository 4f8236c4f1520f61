# Identical nodes that find each other by their service's name (docs/operations/discovery.md). Make the secrets as
# docker-compose.yml says, then run in its folder:
#   FOUNDERS=3 docker compose -f ops/compose.scaled.yml up -d       # the first start, which founds the database
#   docker compose -f ops/compose.scaled.yml up -d --scale node=5   # any later one
# Compose recreates the containers once when FOUNDERS is dropped. Other containers connect to node:6100;
# its `ps` command shows the ports on this machine. This file needs Compose 2.24.4 or later.
name: kvstore-scaled

services:
  node:
    extends: {file: ../docker-compose.yml, service: n1}
    command: !reset []
    deploy: {replicas: 3}
    environment:
      KV__CONSISTENCY__VOTERS: 3
      KV__DISCOVERY__NAME: node
      KV__DISCOVERY__FOUNDERS: ${FOUNDERS:-0}
    ports: !override ["127.0.0.1::6100", "127.0.0.1::8080"]
    # Each node takes a folder of its own in this volume.
    volumes: ["data:/data"]

secrets:
  cluster:
    file: ../cluster.secret
  clients:
    file: ../client-password

volumes:
  data:
