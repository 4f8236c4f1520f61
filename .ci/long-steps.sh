# The steps that are too slow for the gate. .ci/long has all of them, and .ci/release a selection.
# Their random choices follow KV_SEED.
source .ci/seeded.sh

step install 20m "install the servers and tools that are missing"
step_install() {
  install_packages btrfs-progs e2fsprogs etcd-server iproute2 libfaketime memcached netcat-openbsd openssl python3 \
    redis-server redis-tools snowball-data xfsprogs && install_newer_redis
}

step build 20m "build the solution with analyzers"

# These run in virtual time, so they can use whatever processor time the real nodes leave.
background_steps=(virtual seeds model liveness)
# These count or measure what other work would disturb.
idle_steps=(alone busy overload indexes budget bench)
# At a low priority, a test host may need more than the default of 90 s to start.
export VSTEST_CONNECTION_TIMEOUT=600

virtual_projects=(Simulator Core Commands Search Actors)
slow_filter='Category=Slow&Category!=Fuzz&Category!=OptIn'

step virtual 90m "slow tests in virtual time, with the simulator's saved plans of liveness"
step_virtual() {
  local project status=0
  for project in "${virtual_projects[@]}"; do tests_of "$project" "$slow_filter" || status=1; done
  return $status
}

step slow 30m "the other slow tests, except those of processes"
step_slow() {
  local project status=0
  for project in $(projects_with Slow); do
    is_among "$project" EndToEnd Crossing "${virtual_projects[@]}" || tests_of "$project" "$slow_filter" || status=1
  done
  return $status
}

step crossing 120m "mixes of settings, types, procedures and faults under hard limits: 260 simulated, and 40 real"
step_crossing() { cross Simulated 260 && precompile_node && cross Real 40; }

step processes 150m "slow tests of real processes, with more rounds of kill -9"
step_processes() {
  precompile_node && KV_KILL_ROUNDS=6 tests_of EndToEnd \
    "Category=Slow&Category!=OptIn&FullyQualifiedName!~Tests.Libraries&FullyQualifiedName!~RollingUpgrade"
}

step upgrade 40m "rolling upgrades from the last release, on real processes and simulated"
step_upgrade() {
  local status=0
  tests_of EndToEnd "FullyQualifiedName~RollingUpgrade" || status=1
  sweep "--seeds 10" "${upgrade_modes[@]}" || status=1
  return $status
}

step libraries 40m "locks, caches, backplanes and job queues on three nodes, with five times the races"
step_libraries() { KV_RACES=all tests_of EndToEnd "FullyQualifiedName~Tests.Libraries"; }

step packages 20m "pack, install and run the tools and the single file"
step_packages() { tests/packages/run; }

step files 20m "the release's archive for Linux x64, with the server and kv"
step_files() { tests/packages/files; }

step samples 20m "the samples, built outside the repository from the packages"
step_samples() { install_packages curl && tests/packages/samples; }

step bank 20m "the sample of Akka.Persistence and leases through kills, a partition, restarts and a full store; needs network namespaces"
step_bank() { tests/chaos/bank; }

step queues 40m "Celery, RQ and BullMQ on three nodes that are restarted and killed"
install_queue_modules() {
  local packages=(redis-tools)
  require_node || return 1
  install_packages "${packages[@]}" && mkdir -p "$work/queues" && cp tests/clients/queues/package.json "$work/queues/" \
    && quiet npm install --prefix "$work/queues" --no-package-lock --no-audit --no-fund
}
step_queues() {
  install_packages python3-celery python3-redis python3-rq && install_queue_modules \
    && CLIENT_MODULES="$work/queues" tests/clients/queues/run 10000
}

step balanced 120m "the libraries and the job queues behind the shipped HAProxy"
step_balanced() { install_packages haproxy && KV_BALANCER=on step_libraries && KV_BALANCER=on step_queues; }

step swap 20m "a node takes over the configuration, files and socket of Debian's Redis, gets peers, and is killed"
step_swap() {
  install_packages openssl python3-django-redis python3-rq redis-server redis-tools && tests/clients/swap
}

step wayback 20m "a Redis is replaced by three nodes, and RQ goes back to it while a node and the export are killed"
step_wayback() { install_packages openssl python3-rq redis-server redis-tools && tests/clients/way-back; }

step sharded 20m "clients of Redis Cluster on two groups, also while slots move"
step_sharded() {
  local packages=(python3-redis redis-tools)
  require_node || return 1
  install_packages "${packages[@]}" && mkdir "$work/modules" && cp tests/clients/package.json "$work/modules/" \
    && quiet npm install --prefix "$work/modules" --no-package-lock --no-audit --no-fund \
    && CLIENT_MODULES="$work/modules" tests/clients/sharded
}

step signals 40m "six libraries through stops, a kill and a power cut, beside Redis; needs network namespaces"
step_signals() {
  local packages=(haproxy netcat-openbsd php-cli php-predis prometheus-redis-exporter python3-redis ruby-sidekiq)
  require_node || return 1
  # Debian has redis-py 4.
  if command -v micromamba >/dev/null; then
    quiet micromamba create -y -p "$work/redis-py" -c conda-forge --override-channels python=3.12 redis-py=7.4.0 \
      || return 1
    export CLIENT_PYTHON=$work/redis-py/bin/python
  fi
  install_packages "${packages[@]}" && mkdir "$work/signals" && cp tests/clients/package.json "$work/signals/" \
    && quiet npm install --prefix "$work/signals" --no-package-lock --no-audit --no-fund \
    && quiet dotnet build tests/clients/counters/dotnet -c Release && precompile_node \
    && CLIENT_MODULES="$work/signals" tests/chaos/run signals --control
}

step pins 20m "seven libraries that use several slots at once, while a group is added and their pins move"
step_pins() {
  local packages=(python3-channels-redis redis-tools ruby-sidekiq)
  require_node || return 1
  install_packages "${packages[@]}" && mkdir "$work/pinned" && cp tests/clients/pinned/package.json "$work/pinned/" \
    && quiet npm install --prefix "$work/pinned" --no-package-lock --no-audit --no-fund \
    && CLIENT_MODULES="$work/pinned" tests/clients/pins
}

step search 20m "six search libraries on three nodes and on two groups; RedisVL is skipped without micromamba"
step_search() {
  local python='' packages=(python3)
  require_node || return 1
  if command -v micromamba >/dev/null; then
    quiet micromamba create -y -p "$work/redisvl" -c conda-forge --override-channels \
      python=3.14 redisvl=0.16.0 redis-py=7.1.0 || return 1
    python=$work/redisvl/bin/python
  fi
  install_packages "${packages[@]}" && mkdir "$work/search" && cp tests/clients/search/package.json "$work/search/" \
    && quiet npm install --prefix "$work/search" --no-package-lock --no-audit --no-fund \
    && quiet dotnet build tests/clients/search/dotnet -c Release \
    && CLIENT_MODULES="$work/search" REDISVL_PYTHON=$python tests/clients/search/run
}

step go 20m "go-redis against three nodes"
step_go() { install_packages golang-go golang-gopkg-redis.v5-dev && tests/clients/go; }

step import 20m "imports from Redis 6, 7.4 and 8 and from Valkey; skipped without micromamba"
step_import() {
  local package servers=()
  command -v micromamba >/dev/null || { echo "skipped: micromamba is not installed"; return 0; }
  for package in redis-server=6 redis-server=7.4 redis-server=8 valkey-server; do
    quiet micromamba create -y -p "$work/${package/=/-}" -c conda-forge --override-channels "$package" || return 1
    servers+=("$work/${package/=/-}/bin/${package%=*}")
  done
  KV_REDIS_SERVERS=$(IFS=:; echo "${servers[*]}") tests_of Cli "FullyQualifiedName~RealServerTests"
}

step browser 20m "the web console in Chromium on clusters, and Axe in light and dark at two widths"
step_browser() {
  local packages=(chromium)
  require_node || return 1
  install_packages "${packages[@]}" && tests/browser/run slow
}

step alone 20m "tests that need an idle machine"
step_alone() { KV_COLD_STARTS=2 tests_of EndToEnd "Category=Alone"; }

step busy 120m "the quick tests, five times in a row beside two busy loops"
step_busy() {
  local round status=0 loops=()
  for round in 1 2; do
    # The limit ends a loop that outlives a killed step.
    timeout 120m sh -c 'while :; do :; done' &
    loops+=($!)
  done
  for round in 1 2 3 4 5; do
    echo "round $round"
    must_test dotnet test -c Release --no-build || status=1
  done
  kill "${loops[@]}"
  return $status
}

step overload 90m "light clients are served while heavy ones overload the nodes; needs network namespaces"
step_overload() { precompile_node && tests/chaos/overload all; }

step inputs 60m "property tests, and ten times the random inputs"

step seeds 180m "simulator seeds, of clusters at every level and of replicas"
step_seeds() {
  local status=0
  sweep "--seeds 10" "${safety_modes[@]}" || status=1
  "${kv_sim[@]}" replicas --from "$KV_SEED" --seeds 1000 --jobs 2 || status=1
  return $status
}

step model 60m "the model of voter changes holds, and fails without each of its rules"
step_model() { install_packages gcc libc6-dev spin && tests/model/run; }

step liveness 60m "simulator seeds in which only a majority is healed"
step_liveness() { sweep --liveness "--seeds 50" "--groups --seeds 10"; }

step mutants 180m "every deliberate bug is found"
step_mutants() {
  # Each mutant names what finds it with the default seed.
  unset KV_SEED
  KV_SIM_MUTANTS=all must_test dotnet test tests/KvStore.Simulator.Tests -c Release \
    --filter "FullyQualifiedName~Tests.Mutants"
}

step fuzz 20m "malformed input at the ports of two nodes"
step_fuzz() {
  local status=0
  tests/fuzz/run --seed "$KV_SEED" --mb 40 --seconds 90 || status=1
  tests/fuzz/run --seed "$KV_SEED" --mb 20 --seconds 45 --files 0 --tls || status=1
  tests/fuzz/run --seed "$KV_SEED" --mb 10 --seconds 30 --files 0 --secret || status=1
  return $status
}

step chaos 20m "linearizability while nodes are killed, paused and partitioned; skipped without network namespaces"
step_chaos() { precompile_node && tests/chaos/run registers --seconds 90; }

step discovery 20m "nodes that find each other by name; skipped without network namespaces"
step_discovery() { tests/chaos/run discovery; }

step helm 60m "the chart and the manifests on a Kubernetes control plane; skipped without micromamba or namespaces"
step_helm() {
  local previous
  if ! command -v micromamba >/dev/null || ! unshare --mount --net --pid --fork --mount-proc true 2>/dev/null; then
    echo "skipped: the chart's test needs micromamba, and root with the right to create namespaces"
    return 0
  fi
  install_packages iproute2 openssl procps python3 \
    && quiet micromamba create -y -p "$work/kubernetes" -c conda-forge --override-channels \
      "$helm_package" kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16 \
    && previous=${KV_PREVIOUS_FOLDER:-$(tests/upgrade/build-previous)} \
    && KV_PREVIOUS_FOLDER=$previous PATH=$work/kubernetes/bin:$PATH tests/platforms/kubernetes
}

step failover 40m "counters, locks and job queues at level linearizable while the leader fails; needs network namespaces"
step_failover() {
  install_packages python3-celery python3-redis ruby-sidekiq && install_queue_modules \
    && export CLIENT_MODULES="$work/queues" \
    && tests/chaos/failover rounds --rounds 5 --libraries bullmq,celery,sidekiq \
    && install_packages python3-rq && tests/chaos/failover lost-machine tail --libraries rq,bullmq
}

step jobs 60m "four job queues at the followers notice none of 20 kills and 20 power cuts; needs network namespaces"
step_jobs() { fail_under_jobs 20; }
# fail_under_jobs ROUNDS: the leader is killed so many times, and loses power as often.
fail_under_jobs() {
  install_packages python3-celery python3-redis python3-rq ruby-sidekiq && install_queue_modules && precompile_node \
    && CLIENT_MODULES="$work/queues" tests/chaos/failover jobs --rounds "$1"
}

step resumed 90m "no client of kv proxy or KvClient notices ten faults of each kind; needs network namespaces"
step_resumed() {
  install_packages python3-celery python3-redis python3-rq ruby-sidekiq && install_queue_modules && precompile_node \
    && quiet micromamba create -y -q -p "$work/queues/arq" -c conda-forge --override-channels arq \
    && quiet dotnet build tests/clients/counters/dotnet -c Release \
    && CLIENT_MODULES="$work/queues" tests/chaos/failover resumed messages --rounds 10 \
      --libraries arq,bullmq,celery,rq,sidekiq \
    && tests/chaos/failover resumed --groups 2 --rounds 4
}

step memory 20m "a full container answers OOM; needs network namespaces"
step_memory() { tests/chaos/memory full-container; }

step lasting 90m "a healthy majority serves while one node's link or disk stays faulty; needs network namespaces"
step_lasting() {
  local status=0
  install_packages iptables strace && precompile_node || return 1
  tests/chaos/lasting all || status=1
  tests/chaos/lasting flapping restart --nodes 5 --dns || status=1
  return $status
}

step majority 40m "only a majority acknowledges, through cuts, pauses and restarts; needs network namespaces"
step_majority() { install_packages haproxy iptables python3-redis && precompile_node && tests/chaos/majority; }

step losses 40m "repairs, returns and changes of size lose no data and no majority; needs network namespaces"
step_losses() { precompile_node && tests/chaos/losses; }

step indexes 90m "search stays up and cheap under imports, new fields, restarts and memory limits"
step_indexes() { tests/chaos/search && tests/chaos/search --nodes 3 eviction cache embeddings alter; }

step moves 20m "a rebalance ends while a large key is renewed or rewritten"
step_moves() { tests/chaos/moves; }

step moments 20m "random past moments restore with the right total, on three nodes and during a rebalance"
step_moments() { tests/chaos/moments; }

step recovery 90m "undo, restore, import, repair, removal and kv keep lose nothing under load, killed or when full"
step_recovery() { tests/chaos/recovery; }

step resize 20m "a cluster grows to five nodes and shrinks to one, without an error at the nodes that stay"
step_resize() { precompile_node && tests/chaos/resize; }

step s3 20m "backups and the archive in SeaweedFS, through a total loss; skipped without micromamba or namespaces"
step_s3() {
  if ! command -v micromamba >/dev/null || ! unshare --net true 2>/dev/null; then
    echo "skipped: the test needs micromamba, and root with the right to create namespaces"
    return 0
  fi
  install_packages iproute2 python3 \
    && quiet micromamba create -y -p "$work/seaweed" -c conda-forge --override-channels seaweedfs=4.18 \
    && tests/chaos/s3 --weed "$work/seaweed/bin/weed"
}

step soak 60m "two groups replace dead nodes and take backups under load, after an upgrade from the last release"
step_soak() {
  local previous
  previous=${KV_PREVIOUS_FOLDER:-$(tests/upgrade/build-previous)} \
    && tests/chaos/soak --minutes 0 --previous "$previous"
}

# publish_for RUNTIME: the server from its publish profile, and kv. Both reuse the libraries of `build`.
publish_for() {
  local options=(-c Release -p:BuildProjectReferences=false -p:RestoreRecursive=false)
  [ ! -d "$work/platforms/$1/cli" ] || return 0
  quiet dotnet publish src/KvStore.Host "${options[@]}" -p:PublishProfile="$1" -o "$work/platforms/$1" \
    && quiet dotnet publish src/KvStore.Cli "${options[@]}" -r "$1" --self-contained -o "$work/platforms/$1/cli"
}

# emulate SCENARIO RUNTIME...: KV_EMULATORS may name a folder that keeps Wine and QEMU between runs.
emulate() {
  local runtime root=${KV_EMULATORS:-$work/emulators}
  if [ "$(uname -m)" != x86_64 ] || ! unshare --mount --net --pid --fork --mount-proc true 2>/dev/null; then
    echo "skipped: emulation needs x64, and root with the right to create namespaces"
    return 0
  fi
  install_packages debootstrap iproute2 python3 && quiet tests/platforms/make-root "$root" || return 1
  for runtime in "${@:2}"; do publish_for "$runtime" || return 1; done
  tests/platforms/run "$root" "$work/platforms" "$1"
}

step windows 60m "the Windows build under Wine, also as a service; skipped without namespaces"
step_windows() { emulate windows win-x64; }

step arm64 60m "the Linux Arm64 build under QEMU; skipped without namespaces"
step_arm64() { emulate arm64 linux-arm64; }

step mixed 60m "one cluster of Linux x64, Windows and Arm64, whose leader is killed; skipped without namespaces"
step_mixed() { emulate mixed win-x64 linux-arm64; }

# may_make_root: prints the reason if it may not.
may_make_root() {
  [ "$(uname -m)" = x86_64 ] && unshare --mount --net --pid --fork --mount-proc true 2>/dev/null && return 0
  echo "skipped: the test needs x64, and root with the right to create namespaces"
  return 1
}

step image 40m "the Dockerfile's steps and the manual's docker run line, in bubblewrap; skipped without namespaces"
step_image() {
  may_make_root || return 0
  install_packages bubblewrap debootstrap iproute2 python3 && quiet tests/platforms/make-root "$work/base" image \
    && quiet python3 -B tests/platforms/image_build.py "$work/base" "$work/image" \
    && python3 -B tests/platforms/image_scenarios.py "$work/image"
}

step systemd 60m "both systemd units in a QEMU guest; skipped without namespaces"
step_systemd() {
  may_make_root || return 0
  install_packages debootstrap e2fsprogs qemu-system-x86 && quiet tests/platforms/make-root "$work/guest" guest \
    && precompile_node && tests/platforms/systemd "$work/guest" "$work/node"
}

step sockets 20m "the node's tests on the portable gateway transport"
step_sockets() { KV__GATEWAY__TRANSPORT=sockets tests_of Node "FullyQualifiedName!~Polling"; }

step cold 20m "the tests of commands with every value on disk"
# The others measure memory or allocations, or look at a store's outbox, waits or lack of a log.
step_cold() {
  local others=(Tests.Execution. MemoryUsageTests NamedEventTests Transactions.TransactionTests Counting_watched_keys
    A_small_change_writes_one_chunk A_conversion_is_one_message Digests_are_the_same In_a_cache_the_next_key
    WAITAOF_without_a_log A_connection_has_the_level_of_its_user)
  KV_ALL_COLD=1 tests_of Commands \
    "Category!=Slow&Category!=Alone&Category!=OptIn$(printf '&FullyQualifiedName!~%s' "${others[@]}")"
}

step budget 20m "instructions, allocations and system calls for each command; KV_WRITE_BUDGET=1 rewrites their table"
step_budget() {
  local scope
  scope=$(cat /proc/sys/kernel/yama/ptrace_scope 2>/dev/null)
  if [ "$(uname -m)" != x86_64 ] || [[ $EUID != 0 && ${scope:-0} != 0 ]]; then
    echo "skipped: counting needs x64, and the right to attach strace to a node"
    return 0
  fi
  install_packages gcc libc6-dev strace && dotnet bench/KvStore.Bench/bin/Release/net11.0/KvStore.Bench.dll budget \
    --host src/KvStore.Host/bin/Release/net11.0/KvStore.Host ${KV_WRITE_BUDGET:+--write}
}

step bench 120m "short benchmarks, which fail if a message or a key is lost"
step_bench() {
  local status=0
  install_packages dataset-fashion-mnist dict-gcide postgresql || return 1
  bench/run --rounds 1 --scale 0.05 || status=1
  bench/persistence 1 0.5 || status=1
  bench/failover --rounds 1 || status=1
  return $status
}

step oracles 20m "comparisons with what no script can install; skipped without KV_HISTORIES or KV_JSON_MODULE"
step_oracles() {
  [ -n "${KV_HISTORIES:-}${KV_JSON_MODULE:-}" ] || { echo "skipped: neither variable is set"; return 0; }
  all_tests "Category=OptIn&FullyQualifiedName!~Tests.Mutants"
}
