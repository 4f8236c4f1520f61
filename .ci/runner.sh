# Runs named steps and sums up their results. A script sources this file from the repository root, declares its steps
# with `step`, and ends with `run_steps "$@"`.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' HUP INT TERM

step_names=()
declare -A step_limits=() step_summaries=()

# A script may set these before run_steps.
required_steps=(install build) # the others need them, so --changed includes them, and their failure ends the run
background_steps=()   # run at low priority, beside the steps that are declared after the first of them
idle_steps=()         # run last, with nothing beside them
skips_fail=''         # if set, a step that skips a check fails
failed_folder=''      # keeps the output of failed steps
repeat_with=''        # the variables that repeat this run
check_inputs() { :; } # runs after each step, and fails it if what was to be tested has changed

# step NAME LIMIT SUMMARY: declares a step. The function step_NAME runs it. LIMIT, such as 20m, only ends a step that
# hangs, so give it several times what a slow machine needs.
step() {
  step_names+=("$1")
  step_limits[$1]=$2
  step_summaries[$1]=$3
}

# is_among NAME NAME...
is_among() { [[ " ${*:2} " == *" $1 "* ]]; }

# quiet COMMAND...: shows the command's output only if it fails.
quiet() { "$@" > "$work/quiet.$step" 2>&1 || { tail -20 "$work/quiet.$step"; return 1; }; }

list_steps() {
  local name
  for name in "${step_names[@]}"; do
    printf '%-11s %4s  %s\n' "$name" "${step_limits[$name]}" "${step_summaries[$name]}"
  done
}

# count_results FILE: prints "PASSED FAILED". `dotnet test` reports "Passed!  - Failed: 0, Passed: 12, ..." for each
# project, and the test scripts report "12 passed, 0 failed".
count_results() {
  awk '
    /Failed: +[0-9]+, Passed: +[0-9]+/ {
      match($0, /Failed: +[0-9]+/); f += substr($0, RSTART + 7, RLENGTH - 7)
      match($0, /Passed: +[0-9]+/); p += substr($0, RSTART + 7, RLENGTH - 7)
    }
    /^[0-9]+ passed, [0-9]+ failed$/ { p += $1; f += $3 }
    END { print p + 0, f + 0 }' "$1"
}

# count_skipped FILE: `dotnet test` reports "Skipped: 2", and a script prints "skipped: REASON" for each omitted check.
count_skipped() {
  awk '
    match($0, /, Skipped: +[0-9]+/) { s += substr($0, RSTART + 10, RLENGTH - 10) }
    /^skipped: / { s++ }
    END { print s + 0 }' "$1"
}

# processes_of_step: they have its mark in their environment, even those whose parent has died.
processes_of_step() { grep -lszx "KV_STEP_$$=$step" /proc/[0-9]*/environ | cut -d/ -f3; }

# end_at_limit: ends the step and its processes, unless this function's input is closed before the step's limit.
end_at_limit() {
  timeout --foreground "${step_limits[$step]}" cat
  [ $? -eq 124 ] || return 0
  touch "$work/$step.late"
  kill -KILL "$(< "$work/$step.pid")"
  processes_of_step | xargs -r kill -TERM
  # Scripts get ten seconds to remove their namespaces and folders.
  for _ in {1..100}; do
    [ -n "$(processes_of_step)" ] || return 0
    sleep 0.1
  done
  processes_of_step | xargs -r kill -KILL
} > /dev/null 2>&1

# execute NAME: runs a step, and leaves its output, exit status and duration in files.
execute() {
  local step=$1 since=$SECONDS log=$work/$1.log status failures watchdog
  echo "== $step: ${step_summaries[$step]}"
  # The step stays in the foreground, where Ctrl-C and sudo's prompt reach it.
  exec {watchdog}> >(end_at_limit)
  {
    exec {watchdog}>&-
    echo "$BASHPID" > "$work/$step.pid"
    export "KV_STEP_$$=$step"
    "step_$step"
  } < /dev/null 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  exec {watchdog}>&-
  if [ -e "$work/$step.late" ]; then
    echo "FAIL  $step did not end within its limit of ${step_limits[$step]}" | tee -a "$log"
    status=1
  fi
  check_inputs | tee -a "$log" || status=1
  read -r _ failures < <(count_results "$log")
  [ "$failures" -eq 0 ] || status=1
  if [[ -n $skips_fail && $(count_skipped "$log") -gt 0 ]]; then
    echo "FAIL  $step has skipped a check" | tee -a "$log"
    status=1
  fi
  echo "$status $((SECONDS - since))" > "$work/$step.result"
  [[ $status -eq 0 || -z $failed_folder ]] || { mkdir -p "$failed_folder" && cp "$log" "$failed_folder"; }
  return "$status"
}

is_background() { is_among "$1" "${background_steps[@]}"; }

# execute_in_lanes NAME...: the output of the background steps is shown afterwards.
execute_in_lanes() {
  local name
  # A pipeline rather than a background job, which would ignore Ctrl-C.
  {
    renice -n 10 -p "$BASHPID" > /dev/null
    for name in "$@"; do ! is_background "$name" || execute "$name"; done > "$work/background"
  } | for name in "$@"; do is_among "$name" "${background_steps[@]}" "${idle_steps[@]}" || execute "$name"; done
  cat "$work/background"
  for name in "$@"; do ! is_among "$name" "${idle_steps[@]}" || execute "$name"; done
}

# record NAME: adds to passed, failed, failed_steps, skips and times. A step that reports no counts is one check.
record() {
  local name=$1 status=1 seconds=0 step_passed step_failed step_skipped
  read -r status seconds < "$work/$name.result"
  read -r step_passed step_failed < <(count_results "$work/$name.log")
  step_skipped=$(count_skipped "$work/$name.log")
  [ "$step_skipped" -eq 0 ] || skips+=("$step_skipped skipped in $name")
  if [ "$status" -ne 0 ]; then
    failed_steps+=("$name")
    failed=$((failed + (step_failed > 0 ? step_failed : 1)))
  elif ! grep -aqE '^[0-9]+ passed, [0-9]+ failed$|Passed: +[0-9]+|^skipped: ' "$work/$name.log"; then
    step_passed=1
  fi
  passed=$((passed + step_passed))
  times+=("$name $seconds s")
}

# The names come last, because a reader may see only the end of the output.
report_failures() {
  local name logs=() failure='^ *Failed [A-Za-z_]+\.|^FAIL |^seed [0-9]+: |: error [A-Z]+[0-9]+'
  for name in "${failed_steps[@]}"; do logs+=("$work/$name.log"); done
  grep -ahE -A 12 "$failure" "${logs[@]}" | cut -c1-300 | head -150
  grep -ahE "$failure" "${logs[@]}" | cut -c1-300 | awk '!seen[$0]++' | head -30
  printf 'failed: %s\n' "${failed_steps[@]}"
  [ -z "$failed_folder" ] || echo "their output is in $failed_folder"
  echo "to repeat: ${repeat_with:+$repeat_with }$0 ${failed_steps[*]}"
}

# busy_seconds: the processor time of the whole machine, which also counts build servers and orphaned nodes.
busy_seconds() { awk -v hz="$(getconf CLK_TCK)" '/^cpu / { print int(($2 + $3 + $4 + $7 + $8) / hz) }' /proc/stat; }

# run_changed BASE: runs the steps that the working tree's changes since that commit can affect.
run_changed() {
  local affected name names=()
  affected=$(.ci/affected "$1") || return 2
  for name in "${step_names[@]}"; do
    ! grep -qxe "$name" -e all <<< "$affected" || names+=("$name")
  done
  if [ "${#names[@]}" -eq 0 ]; then
    echo "the changes since $1 affect none of these steps"
    return 0
  fi
  run_steps "${required_steps[@]}" "${names[@]}"
}

# run_steps [--list | --changed BASE | NAME...]: runs the named steps, or all of them, in the order of their
# declaration. A step finds itself and those after it in `pending`.
run_steps() {
  local name pending=() passed=0 failed=0 failed_steps=() skips=() times=() busy
  if [[ ${1:-} == --changed && $# -eq 2 ]]; then
    run_changed "$2"
    return
  fi
  for name in "$@"; do
    case $name in
      --list) list_steps; return 0 ;;
      --changed) echo "$0: --changed takes one commit, and no steps" >&2; return 2 ;;
      -h | --help) awk 'NR > 1 && !sub(/^# ?/, "") { exit } NR > 1' ".ci/${0##*/}"; list_steps; return 0 ;;
    esac
    if ! [[ $name =~ ^[a-z0-9]+$ ]] || ! is_among "$name" "${step_names[@]}"; then
      echo "$0: unknown step '$name'; the steps are: ${step_names[*]}" >&2
      return 2
    fi
  done
  for name in "${step_names[@]}"; do
    [[ $# -gt 0 ]] && ! is_among "$name" "$@" || pending+=("$name")
  done
  busy=$(busy_seconds)
  for name in "${pending[@]}"; do
    if is_background "$name"; then
      execute_in_lanes "${pending[@]}"
      for name in "${pending[@]}"; do record "$name"; done
      break
    fi
    execute "$name"
    record "$name"
    pending=("${pending[@]:1}")
    is_among "$name" "${failed_steps[@]}" || continue
    check_inputs > /dev/null || break
    if is_among "$name" "${required_steps[@]}"; then
      echo "the step $name failed, so the remaining steps did not run"
      break
    fi
  done
  printf '== %s\n' "${times[@]}" "total $SECONDS s, and $(($(busy_seconds) - busy)) s of processor time" "${skips[@]}"
  [ "$failed" -eq 0 ] || report_failures
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
}
