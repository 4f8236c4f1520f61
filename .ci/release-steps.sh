# The release check's selection from long-steps.sh. It must stay within three times the gate's time, so add a check
# here only if it guards stored data or the upgrade.
step_names=()

# reuse NAME...: takes steps as they are.
reuse() { step_names+=("$@"); }

reuse install

step gate 90m "all of .ci/run"
# Its last line would count the tests a second time.
step_gate() { .ci/run | sed -u '$d'; }

step virtual 60m "the simulator's saved plans of liveness, and its other slow tests"
step_virtual() { tests_of Simulator "$slow_filter"; }

step seeds 60m "one simulator seed in each mode"
step_seeds() { sweep "--seeds 1" "${safety_modes[@]}" "${upgrade_modes[@]}"; }

step upgrade 40m "rolling upgrades from the last release, on real processes"
step_upgrade() {
  precompile_node && tests_of EndToEnd "FullyQualifiedName~RollingUpgrade"
}

# The gate has opened the folders and backups of every format.
step durability 20m "no write is lost to kill -9 or to damaged files, and the last release's folders keep new writes"
step_durability() {
  local names=(KillTests damaged_snapshot_reaches Two_damaged_logs StoredIndexTests)
  names+=("$(awk 'END { print $2 }' tests/Released/releases.txt)")
  precompile_node && tests_of EndToEnd "Category=Slow&($(IFS='|'; echo "${names[*]/#/DisplayName~}"))"
}

reuse slow losses chaos

step lasting 20m "a healthy majority serves through five kinds of lasting faults"
step_lasting() {
  install_packages strace && precompile_node \
    && tests/chaos/lasting first-seed two-clusters hung-sync long-quota large-write
}

step majority 20m "a pulled cable, a loss in one direction and paused machines lose no acknowledged write"
step_majority() { precompile_node && tests/chaos/majority cut-leader deaf-leader frozen-follower frozen-leader; }

reuse resize

step moments 20m "ten past moments restore with the right total, on three nodes and during a rebalance"
step_moments() { precompile_node && tests/chaos/moments --moments 10; }

step recovery 20m "a killed undo, restore and import lose no write and leave no part of a key"
step_recovery() {
  precompile_node && tests/chaos/recovery undo restore load --groups 1 --levels linearizable --conditions killed
}

reuse swap samples

step crossing 30m "mixes of settings, types, procedures and faults under hard limits: 30 simulated, and 3 real"
step_crossing() { cross Simulated 30 && precompile_node && cross Real 3; }

step queues 20m "BullMQ on three nodes whose leader is killed"
step_queues() {
  install_queue_modules && precompile_node \
    && CLIENT_MODULES="$work/queues" LIBRARIES=bullmq SCENARIOS=kill tests/clients/queues/run 10000
}

step jobs 20m "four job queues at the followers notice neither two kills of the leader nor two power cuts"
step_jobs() { fail_under_jobs 2; }

step overload 20m "light clients are served while heavy ones overload one group, in four ways"
step_overload() {
  precompile_node && KV_LOAD_SECONDS=10 tests/chaos/overload --groups 1 --level linearizable \
    large-writers long-pipeline popular-page slow-subscribers
}

reuse budget
