# The seeded checks that .ci/release, .ci/long and .ci/explore share.

# Each mode is a set of options of `kv-sim run`.
safety_modes=(
  "" --quorum --linearizable --leader{," --calm"," --forgets"}
  "--resets "{--leader,--collections,"--groups --leader"}
  "--losses "{--leader,--collections,"--groups --leader","--groups --collections","--leader --forgets"}
  "--losses --leader "{--pipelines,--linearizable}
  "--resumes "{,"--losses "}{--leader{," --pipelines"," --linearizable"},--collections{," --linearizable"}}
  "--resumes --groups "{,"--losses "}{--leader{," --pipelines"," --linearizable"},--collections}
  --recoveries{," --collections"," --groups"," --wait-for-copy "{on,"on --collections",off}}
  "--damage "{--linearizable,--quorum,"--linearizable --collections"}
  "--wait-for-copy on"{," --leader"," --collections"," --linearizable"," --watch"," --groups --leader"}
  "--wait-for-copy off"{," --leader"," --collections"," --groups --leader"}
  --collections{," --calm"," --linearizable"," --linearizable --calm"}
  --groups{," --calm"," --quorum"," --linearizable"," --leader"," --leader --calm"}
  "--groups --collections"{," --calm"," --linearizable"}
  --chunks{," --leader --calm"," --linearizable"," --groups --linearizable"}
  {--forgets,--bulk}{," --collections"," --linearizable"," --groups"," --groups --linearizable"}
  "--pipelines "{--leader,"--leader --calm",--linearizable,--collections,"--groups --linearizable"}
  "--linearizable "{--mishaps,--resizes,"--resizes --calm"}
  --watch{," --linearizable"," --collections"," --groups"," --groups --pins --leader"}
  --databases{," --leader"," --linearizable"," --forgets"," --cold"," --losses --leader"," --recoveries"}
  --modules{," --leader"," --linearizable"," --groups --linearizable"}
  --cold{," --leader --bulk"," --linearizable --bulk"," --forgets"," --chunks"," --watch"," --leader --calm"}
  "--cold --groups"{," --linearizable"}
  "--disasters "{--leader,--quorum,--linearizable}
  --protocol-20{," --leader"," --collections"," --linearizable"," --losses --leader"," --groups --leader"}
  "--disasters --groups"{," --linearizable"," --collections"," --pins --leader"}
)
upgrade_modes=("--upgrades "{--forgets,"--leader --calm",--linearizable,--groups,--leader})

# sweep OPTIONS MODE...: the plan of each failing seed is saved with the step's output.
sweep() {
  local mode
  for mode in "${@:2}"; do
    echo "run $mode $1 --from $KV_SEED --jobs 2 --failures \"$failed_folder\""
  done | "${kv_sim[@]}" batch
}

# draw_seed: chooses a fresh seed, unless KV_SEED repeats an earlier one.
draw_seed() {
  export KV_SEED=${KV_SEED:-$((RANDOM << 15 | RANDOM))}
  repeat_with="KV_SEED=$KV_SEED"
  failed_folder=$PWD/artifacts/failures/$KV_SEED
}

step_inputs() {
  local status=0
  KV_FUZZ=all all_tests "Category=Fuzz&Category!=OptIn" || status=1
  tests_of Core "Category!=Slow&Category!=Fuzz" || status=1
  tests_of Protocol "Category!=Slow&Category!=Fuzz" || status=1
  return $status
}
