// Prints results in the format that .ci/runner.sh counts.
export default async function* report(events) {
  let [passed, failed] = [0, 0];
  for await (const { type, data } of events) {
    if (type === "test:pass" && !data.skip) {
      passed++;
      yield `ok    ${data.name} (${(data.details.duration_ms / 1000).toFixed(1)} s)\n`;
    } else if (type === "test:fail") {
      failed++;
      const error = data.details.error.cause ?? data.details.error;
      yield `FAIL  ${data.name}\n${`${error.stack ?? error}`.replace(/^/gm, "  ")}\n`;
    } else if (type === "test:diagnostic" && /^(Error|Warning)/.test(data.message)) {
      // An error that was thrown after its test had ended.
      failed++;
      yield `FAIL  ${data.message}\n`;
    }
  }
  if (passed === 0 || failed > 0)
    process.exitCode = 1;
  yield `${passed} passed, ${failed} failed\n`;
}
