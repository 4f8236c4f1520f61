# Adds a second group, n4 to n6, to the three nodes of docker-compose.yml, which become g1 and keep their volumes. Half
# of the slots move as soon as g2 is complete. Make the secrets as that file says, then run in its folder:
#   docker compose -f docker-compose.yml -f ops/compose.sharded.yml up -d
# The new nodes are at 127.0.0.1:6103 to 6105, with pages at 8083 to 8085. This file needs Compose 2.24.4 or later.
x-first: &first
  environment:
    KV__CONSISTENCY__VOTERS: 3
    KV__REBALANCE__AUTO: "on"

x-second: &second
  extends: {file: docker-compose.yml, service: n1}
  environment:
    KV__GROUP: g2
    KV__CONSISTENCY__VOTERS: 3
    KV__REBALANCE__AUTO: "on"
    KV__WEB__HOSTS__0: n4
    KV__WEB__HOSTS__1: n5
    KV__WEB__HOSTS__2: n6

services:
  n1: *first
  n2: *first
  n3: *first
  n4:
    <<: *second
    command: ["--set", "akka.remote.dot-netty.tcp.public-hostname=n4", "--name", "n4", "--seed", "n1:4053", "--seed", "n2:4053", "--seed", "n3:4053", "--seed", "n4:4053", "--seed", "n5:4053", "--seed", "n6:4053"]
    ports: !override ["127.0.0.1:6103:6100", "127.0.0.1:8083:8080"]
    volumes: ["n4:/data"]
  n5:
    <<: *second
    command: ["--set", "akka.remote.dot-netty.tcp.public-hostname=n5", "--name", "n5", "--seed", "n1:4053", "--seed", "n2:4053", "--seed", "n3:4053", "--seed", "n4:4053", "--seed", "n5:4053", "--seed", "n6:4053"]
    ports: !override ["127.0.0.1:6104:6100", "127.0.0.1:8084:8080"]
    volumes: ["n5:/data"]
  n6:
    <<: *second
    command: ["--set", "akka.remote.dot-netty.tcp.public-hostname=n6", "--name", "n6", "--seed", "n1:4053", "--seed", "n2:4053", "--seed", "n3:4053", "--seed", "n4:4053", "--seed", "n5:4053", "--seed", "n6:4053"]
    ports: !override ["127.0.0.1:6105:6100", "127.0.0.1:8085:8080"]
    volumes: ["n6:/data"]

volumes:
  n4:
  n5:
  n6:
