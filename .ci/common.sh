# Commands that the scripts in this folder share. Source it after runner.sh.

kv_sim=(dotnet sim/KvStore.Simulator/bin/Release/net11.0/kv-sim.dll)
# The generated manifests are compared as text, so the version is fixed.
helm_package=kubernetes-helm=4.2.0

# install_packages PACKAGE...: installs the Debian packages that are missing.
install_packages() {
  local package missing=() as_root=()
  for package in "$@"; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ "${#missing[@]}" -gt 0 ] || return 0
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  quiet "${as_root[@]}" apt-get update -qq \
    && quiet "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
      apt-get install -y -qq --no-install-recommends "${missing[@]}"
}

# require_node: Debian's Node.js is too old, so it is not installed here.
require_node() {
  [ "$(node -p 'parseInt(process.versions.node)' 2>/dev/null || echo 0)" -ge 26 ] \
    || { echo "FAIL  Node.js 26 or later, with npm, must be on the path"; return 1; }
}

# install_newer_redis: Debian has Redis 7.0. Without Redis 7.4 and 8, the differential tests are skipped.
install_newer_redis() { install_redis redis7.4 7.4 && install_redis redis8 8.8; }

# install_redis NAME VERSION: puts NAME-server on the path.
install_redis() {
  command -v "$1-server" >/dev/null || ! command -v micromamba >/dev/null || {
    quiet micromamba create -y -q -p "$work/$1" -c conda-forge --override-channels "redis-server=$2" \
      && mkdir -p "$work/bin" && ln -s "$work/$1/bin/redis-server" "$work/bin/$1-server"
  }
}
PATH=$PATH:$work/bin

# clear_overrides: unsets the variables that change what a test checks, so that a commit always gets the same verdict.
clear_overrides() {
  unset KV_SEED KV_SIM_FIRST KV_SIM_SEEDS KV_SIM_MUTANTS KV_FUZZ KV_KILL_ROUNDS KV_RACES KV_NODE_FOLDER KV_COLD_STARTS \
    KV_PREVIOUS_BUILD KV_PREVIOUS_FOLDER KV_RELEASE KV_WRITE_PAGES KV_WRITE_BUDGET KV_BALANCER KV_CROSSING_SEEDS KV_SHRINK
}

# Building the solution turns the analyzers on: see build/Analyzers.props.
# They are not precompiled, so the JIT must optimise them early, as in build/ShortRuns.props. A compiler allocates
# quickly, so its collector gets a large young generation.
step_build() {
  DOTNET_TC_CallCountingDelayMs=0 DOTNET_TC_CallCountThreshold=0x1000 DOTNET_gcConcurrent=0 \
    DOTNET_GCDynamicAdaptationMode=0 DOTNET_GCgen0size=0x8000000 dotnet build -c Release
}

# precompile_node: the step's nodes are a ReadyToRun copy of the build, which starts in half the processor time.
precompile_node() {
  [ -e "$work/node/KvStore.Host.dll" ] \
    || quiet dotnet publish src/KvStore.Host -c Release -r linux-x64 --no-self-contained -o "$work/node" \
      -p:PublishReadyToRun=true -p:BuildProjectReferences=false -p:RestoreRecursive=false || return 1
  export KV_NODE_FOLDER=$work/node
}

# must_test COMMAND...: also fails if no test passed. `dotnet test` succeeds when its filter matches nothing.
must_test() {
  "$@" 2>&1 | tee "$work/tested.$step" || return 1
  grep -aqE 'Passed: +[1-9]' "$work/tested.$step" || { echo "FAIL  no test was executed by: $*"; return 1; }
}

# tests_of PROJECT FILTER [ARGUMENT...]: runs tests of one project that is already built.
# Naming the assembly saves the seconds in which MSBuild would evaluate the projects.
tests_of() {
  must_test dotnet test "tests/KvStore.$1.Tests/bin/Release/net11.0/KvStore.$1.Tests.dll" \
    --settings build/Tests.runsettings --filter "$2" "${@:3}"
}

# cross Simulated|Real SEEDS: runs so many seeds of the crossing test, from KV_SEED on.
cross() { KV_CROSSING_SEEDS=$2 tests_of Crossing "FullyQualifiedName~$1_nodes"; }

# projects_with CATEGORY: starting the other test projects only to match nothing takes seconds each.
projects_with() { grep -rl --include='*.cs' "\"Category\", \"$1\"" tests | cut -d. -f2 | sort -ru; }

# all_tests FILTER: the same for every project.
all_tests() { must_test dotnet test -c Release --no-build --filter "$1"; }
