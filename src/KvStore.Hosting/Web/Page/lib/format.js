// Numbers, sizes and times, for people.
const wholeNumbers = new Intl.NumberFormat("en");

/** Enough for one key in a hundred million, as a percentage. */
const maxDecimals = 6;

const rounded = value => value.toFixed(value < 9.95 ? 1 : 0);

export const whole = number => wholeNumbers.format(number);

export const count = (number, noun, plural = `${noun}s`) => `${whole(number)} ${number === 1 ? noun : plural}`;

export function size(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** unit;
  return `${value.toFixed(unit > 0 && value < 100 ? 1 : 0)} ${units[unit]}`;
}

/** A share from 0 to 1. It rounds to neither 0 % nor 100 %, which would claim "none" or "all". */
export function percent(share) {
  const margin = 100 * Math.min(share, 1 - share);
  const decimals = margin > 0 && margin < 1 ? Math.min(maxDecimals, Math.ceil(-Math.log10(margin))) : 0;
  return `${(100 * share).toFixed(decimals)} %`;
}

export function latency(microseconds) {
  if (microseconds < 1000) return `${rounded(microseconds)} µs`;
  return microseconds < 1e6 ? `${rounded(microseconds / 1000)} ms` : `${rounded(microseconds / 1e6)} s`;
}

export function duration(seconds) {
  if (seconds < 120) return `${Math.ceil(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

export const moment = unixMs =>
  new Date(Number(unixMs)).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "medium" });

/** Where clients reach a member. One that listens on every interface is at the host of its peer port. */
export function addressOf({ gateway, address }) {
  const peerHost = address.replace(/^.*@|:\d+$/g, "");
  return gateway ? gateway.replace(/^(0\.0\.0\.0|\[::\])(?=:)/, () => peerHost) : address;
}
