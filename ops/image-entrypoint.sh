#!/bin/sh
# The image's entry point, which is also its redis-server and valkey-server. See docs/reference/redis-conf.md.
set -e

case ${0##*/} in
  redis-server | valkey-server) set -- redis-server "$@" ;;
esac

case ${1-} in
  sh | bash | /bin/sh | /bin/bash | /usr/bin/sh | /usr/bin/bash)
    # Redis's image starts there too.
    cd /data
    exec "$@"
    ;;
  kv | /app/kv)
    shift
    exec /app/kv "$@"
    ;;
  --version) exec /app/KvStore.Host --version ;;
  check)
    shift
    exec /app/KvStore.Host check --set kv.data-folder=/data "$@"
    ;;
  local)
    shift
    # These nodes find each other on loopback, so they need no cluster secret.
    unset AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME
    exec /app/KvStore.Host local --set kv.data-folder=/data/local "$@"
    ;;
  node) shift ;;
  # Bitnami's start scripts take flags.
  /opt/bitnami/scripts/redis/run.sh | /opt/bitnami/scripts/valkey/run.sh) shift ;;
esac

exec /app/KvStore.Host node --set kv.data-folder=/data "$@"
