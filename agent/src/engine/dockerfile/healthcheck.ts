import { parseDurationMs, unwrap } from '@skep/kernel';
import type { ImageHealthcheckConfig } from '@skep/oci';

import { invalid } from './errors.ts';
import { flagValue, type Flags } from './flags.ts';
import { jsonArray, splitFirst } from './syntax.ts';

/** Parses `NONE` or `CMD command`. @throws SwarmError `invalid_argument` */
export function parseHealthcheck(text: string, flags: Flags): ImageHealthcheckConfig {
  const test = parseTest(text);
  const value = (name: string): string => (test[0] === 'NONE' ? '' : flagValue(flags, name));
  const duration = (name: string): number => {
    const ms = value(name) === '' ? 0 : unwrap(parseDurationMs(value(name)));
    if (ms !== 0 && ms < 1) {
      throw invalid(`Interval "${name}" cannot be less than 1ms`);
    }
    return ms;
  };
  if (!/^\d{0,9}$/.test(value('retries'))) {
    throw invalid(`--retries must be a non-negative integer, not "${value('retries')}"`);
  }
  return {
    test,
    intervalMs: duration('interval'),
    timeoutMs: duration('timeout'),
    startPeriodMs: duration('start-period'),
    startIntervalMs: duration('start-interval'),
    retries: Number(value('retries')),
  };
}

function parseTest(text: string): readonly string[] {
  const [word, command] = splitFirst(text);
  const type = word.toUpperCase();
  if (type === '') {
    throw invalid('HEALTHCHECK requires at least one argument');
  }
  if (type === 'NONE') {
    if (command !== '') {
      throw invalid('HEALTHCHECK NONE takes no arguments');
    }
    return ['NONE'];
  }
  if (type !== 'CMD') {
    throw invalid(`Unknown type "${type}" in HEALTHCHECK (try CMD)`);
  }
  const args = jsonArray(command);
  if (command === '' || args?.length === 0) {
    throw invalid('Missing command after HEALTHCHECK CMD');
  }
  return args === undefined ? ['CMD-SHELL', command] : ['CMD', ...args.map(String)];
}
