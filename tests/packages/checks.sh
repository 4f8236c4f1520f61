# A work folder and the checks of the scripts that test the packages, which source it.
set -uo pipefail
repository=$(cd "$(dirname "$0")/../.." && pwd)
work=$(cd "$(mktemp -d)" && pwd -P)
passed=0
failed=0
patience_seconds=60
poll_seconds=0.1

clean_up() {
  for pid in $(jobs -pr); do kill "$pid" 2> /dev/null; done
  wait
  rm -rf "$work"
}
trap clean_up EXIT

finish() {
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}

# check NAME COMMAND...: the command must succeed; its output is shown only if it fails.
check() {
  if "${@:2}" > "$work/output" 2>&1; then
    passed=$((passed + 1))
    echo "ok    $1"
  else
    failed=$((failed + 1))
    echo "FAIL  $1"
    tail -30 "$work/output"
    return 1
  fi
}

# prints LINE COMMAND...: the command succeeds, and one of its lines is LINE.
prints() {
  local output
  output=$("${@:2}" 2>&1) && grep -qxF -- "$1" <<< "${output//$'\r'/}" && return
  printf 'expected the line "%s" in:\n%s\n' "$1" "$output"
  return 1
}

# eventually COMMAND...: repeats the command until it succeeds, for at most patience_seconds.
eventually() {
  local deadline=$((SECONDS + patience_seconds))
  while ((SECONDS < deadline)); do
    "$@" > /dev/null 2>&1 && return
    sleep "$poll_seconds"
  done
  "$@"
}

has_ended() { ! kill -0 "$1" 2> /dev/null; }

# stop PID: SIGTERM ends the process with exit code 0.
stop() { kill "$1" && eventually has_ended "$1" && wait "$1"; }

# prepare_samples: packs the built solution into the work folder, and copies the samples beside the packages.
prepare_samples() (
  cd "$repository" && dotnet pack -c Release --no-build -o "$work/artifacts" \
    && git ls-files -z --cached --others --exclude-standard samples | tar -c --null -T - | tar -x -C "$work"
)

# The cache is empty, so that an older package of the same version cannot be used instead.
sample() { NUGET_PACKAGES="$work/cache" dotnet "$1" "$work/samples/$2" -c Release -nodeReuse:false; }
