# Runs named steps and sums up their results. A script sources this file from the repository root, declares its steps
# with `step`, and ends with `run_steps "$@"`.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' HUP INT TERM

step_names=()
declare -A step_summaries=()

# step NAME SUMMARY: declares a step. The function step_NAME runs it.
step() {
  step_names+=("$1")
  step_summaries[$1]=$2
}

# quiet COMMAND...: shows the command's output only if it fails.
quiet() { "$@" > "$work/quiet" 2>&1 || { tail -20 "$work/quiet"; return 1; }; }

list_steps() {
  local name
  for name in "${step_names[@]}"; do
    printf '%-11s %s\n' "$name" "${step_summaries[$name]}"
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

# run_step NAME: adds to passed, failed, failed_steps and times. A step that reports no counts is one check.
run_step() {
  local name=$1 since=$SECONDS status step_passed step_failed
  echo "== $name: ${step_summaries[$name]}"
  "step_$name" < /dev/null 2>&1 | tee "$work/$name.log"
  status=${PIPESTATUS[0]}
  read -r step_passed step_failed < <(count_results "$work/$name.log")
  if [ "$status" -ne 0 ] || [ "$step_failed" -gt 0 ]; then
    failed_steps+=("$name")
    failed=$((failed + (step_failed > 0 ? step_failed : 1)))
  elif ! grep -aqE '^[0-9]+ passed, [0-9]+ failed$|Passed: +[0-9]+' "$work/$name.log"; then
    step_passed=1
  fi
  passed=$((passed + step_passed))
  times+=("$name $((SECONDS - since)) s")
}

# The names come last, because a reader may see only the end of the output.
report_failures() {
  local name logs=() failure='^ *Failed [A-Za-z_]+\.|^FAIL |: error [A-Z]+[0-9]+'
  for name in "${failed_steps[@]}"; do logs+=("$work/$name.log"); done
  grep -ahE -A 12 "$failure" "${logs[@]}" | cut -c1-300 | head -150
  grep -ahE "$failure" "${logs[@]}" | cut -c1-300 | awk '!seen[$0]++' | head -30
  printf 'failed: %s\n' "${failed_steps[@]}"
  echo "to repeat: ${repeat_with:+$repeat_with }$0 ${failed_steps[*]}"
}

# run_steps [--list | NAME...]: runs the named steps, or all of them, in the order of their declaration.
run_steps() {
  local name passed=0 failed=0 failed_steps=() times=()
  for name in "$@"; do
    case $name in
      --list) list_steps; return 0 ;;
      -h | --help) echo "usage: $0 [--list | STEP...]"; list_steps; return 0 ;;
    esac
    if [ -z "$name" ] || [ -z "${step_summaries[$name]:-}" ]; then
      echo "$0: unknown step '$name'; the steps are: ${step_names[*]}" >&2
      return 2
    fi
  done
  for name in "${step_names[@]}"; do
    [ $# -eq 0 ] || [[ " $* " == *" $name "* ]] || continue
    run_step "$name"
    if [[ " ${failed_steps[*]} " == *" build "* ]]; then
      echo "the build failed, so the remaining steps did not run"
      break
    fi
  done
  printf '== %s\n' "${times[@]}" "total $SECONDS s"
  [ "$failed" -eq 0 ] || report_failures
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
}
