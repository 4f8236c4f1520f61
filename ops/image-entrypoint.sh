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
  # Bitnami's start scripts take flags.
  /opt/bitnami/scripts/redis/run.sh | /opt/bitnami/scripts/valkey/run.sh) shift ;;
esac

exec /app/KvStore.Host node --set kv.data-folder=/data "$@"
