import { SwarmError } from '@skep/kernel';

import { parsePortRange, portsOfRange } from '../../engine/state/port-checks.ts';

/** Every port of TCP, UDP and SCTP. */
const EXPOSED_MAX = 3 * 65_535;

/** Normalizes `80` to `80/tcp`. @throws SwarmError `invalid_argument` unless it is a single port. */
export function withProtocol(port: string): string {
  const [only, ...more] = portsIn(port);
  if (only === undefined || more.length > 0) {
    throw invalid(port);
  }
  return only;
}

/** Expands a filter value such as `80`, `80/udp` or `8000-8010/tcp`. @throws SwarmError `invalid_argument`. */
export function portsIn(range: string): readonly string[] {
  return portsOfRange(requireRange(range));
}

/** Validates exposed ports and port ranges, and returns them unchanged. @throws SwarmError. */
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
