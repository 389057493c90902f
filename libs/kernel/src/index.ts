export { assert, assertNever, present, InvariantError, INVARIANT_EXIT_CODE } from './assert.ts';
export { backoffMs, type BackoffPolicy } from './backoff.ts';
export { decodeBase64, encodeBase64, isBase64 } from './base64.ts';
export { ManualClock, isFromFuture, isWithinLast, type Clock } from './clock.ts';
export { closest, didYouMean } from './closest.ts';
export { decodeCbor, encodeCbor } from './codec.ts';
export { escapeControls, escapeLine } from './control-characters.ts';
export { lacksHardwareVirtualization } from './cpu-info.ts';
export { decodeText, decodeTextLossy, withLineFeeds } from './decode-text.ts';
export { defined } from './defined.ts';
export { isDeepEqual } from './deep-equal.ts';
export { sha256Hex } from './digest.ts';
export {
  ERROR_CODES,
  ERROR_MAPPINGS,
  SwarmError,
  errorMessage,
  fail,
  fromErrorRecord,
  isSwarmError,
  ok,
  toErrorRecord,
  unwrap,
  type ErrorCode,
  type ErrorRecord,
  type FieldError,
  type Result,
} from './errors.ts';
export { decodeFileName, encodeFileName } from './file-name.ts';
export { Listeners } from './listeners.ts';
export { memoizeByObject, setOrDelete } from './maps.ts';
export { MultiMap } from './multi-map.ts';
export { LFS_POINTER_BYTES_MAX, isLfsPointer } from './git-lfs.ts';
export {
  formatHost,
  formatHostPort,
  hostOf,
  parseHostPort,
  parseListenAddress,
  withPort,
  type HostPort,
} from './host-port.ts';
export { OBJECT_ID_LENGTH, newHexId, newObjectId, type RandomBytes } from './ids.ts';
export {
  containsIp,
  containsPrefix,
  formatIp,
  formatPrefix,
  lastOf,
  networkOf,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  plainAddress,
  prefixOf,
  requireIp,
  requirePrefix,
  type IpAddress,
  type IpFamily,
  type IpPrefix,
} from './ip.ts';
export { isJournal, journalLine } from './journal-lines.ts';
export { isRecord, ownValue, stringAt, tryParseJson } from './json.ts';
export { isLoopbackHost } from './loopback.ts';
export { Prng } from './prng.ts';
export { parseProcStat, type ProcStat } from './proc-stat.ts';
export { shellQuote } from './shell-quote.ts';
export { mapInSteps, runSteps, takeSteps, type Steps } from './steps.ts';
export { compileTemplate, type Template } from './template/template.ts';
export { joinWithinLimit, type TemplateFunctions } from './template/functions.ts';
export { TemplateBudget } from './template/limits.ts';
export { every, poll, type Timers } from './timers.ts';
export { formatBytes, formatDurationMs, parseBytes, parseDurationMs } from './units.ts';
export { VERSION } from './version.ts';
export { logFile } from './log-file.ts';
export { mergePatch, replacingPatch } from './merge-patch.ts';
export { splitCertificates } from './pem.ts';
