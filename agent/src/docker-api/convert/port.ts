import { SwarmError } from '@skep/kernel';

import { parsePortRange, portsOfRange } from '../../engine/state/port-checks.ts';

/** Most ports that one container can expose: all of three protocols. */
const EXPOSED_MAX = 3 * 65_535;

/** `80` is `80/tcp`. @throws SwarmError `invalid_argument` for anything that is no port. */
export function withProtocol(port: string): string {
  const [only, ...more] = portsIn(port);
  if (only === undefined || more.length > 0) {
    throw invalid(port);
  }
  return only;
}

/** The ports of a filter: `80`, `80/udp` or `8000-8010/tcp`. @throws SwarmError `invalid_argument`. */
export function portsIn(range: string): readonly string[] {
  return portsOfRange(requireRange(range));
}

/** Checks what a container is to expose, ranges too; they stay as they were written. @throws SwarmError. */
export function checkExposed(ports: readonly string[]): readonly string[] {
  const count = ports.map(requireRange).reduce((sum, { first, last }) => sum + last - first + 1, 0);
  if (count > EXPOSED_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `ExposedPorts: the ranges contain too many ports (maximum ${String(EXPOSED_MAX)})`,
    );
  }
  return ports;
}

function requireRange(text: string): NonNullable<ReturnType<typeof parsePortRange>> {
  const range = parsePortRange(text);
  if (range === undefined) {
    throw invalid(text);
  }
  return range;
}

function invalid(port: string): SwarmError {
  return new SwarmError('invalid_argument', `invalid port specification: "${port}"`);
}
