# The SDK runs on the builder's own processor and cross-compiles: docker buildx build --platform linux/amd64,linux/arm64 .
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH
WORKDIR /source
COPY . .
# ReadyToRun code shortens the start; the JIT still recompiles hot methods.
RUN dotnet publish src/KvStore.Host -c Release -a "$TARGETARCH" -p:PublishReadyToRun=true -o /app \
 && dotnet publish src/KvStore.Cli -c Release -a "$TARGETARCH" -p:PublishReadyToRun=true -o /app

# The entry point needs sh, Compose's health check needs bash, and the Helm chart's preStop hook needs sleep.
FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /app /app
COPY --chmod=755 ops/image-entrypoint.sh /app/entrypoint
RUN mkdir /data && chown app /data && ln -s /app/kv /usr/local/bin/kv \
 && ln -s /app/entrypoint /usr/local/bin/redis-server && ln -s /app/entrypoint /usr/local/bin/valkey-server
VOLUME /data
USER app
EXPOSE 6100 4053 8080
# `docker compose exec n1 /app/kv --password-file /run/secrets/clients cluster show` shows the cluster.
# A node refuses to start without a password for its clients (KV__CLIENTS__PASSWORD or KV__CLIENTS__PASSWORD_FILE). A
# node with peers also needs a secret for them (KV__CLUSTER__SECRET_FILE): docker-compose.yml has both.
# On an IPv6 network, set these three to "::".
ENV KV__GATEWAY__HOST=0.0.0.0
ENV KV__WEB__HOST=0.0.0.0
ENV AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME=0.0.0.0
# Commands and variables for the images of Redis, such as "redis-server --appendonly yes" or REDIS_PASSWORD, work too:
# docs/reference/redis-conf.md.
ENV KVSTORE_IN_IMAGE=yes
ENTRYPOINT ["/app/entrypoint"]
