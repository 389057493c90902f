/** Consecutive host ports. Without a protocol, the range covers all protocols. */
export interface PortRange {
  readonly first: number;
  readonly last: number;
  readonly protocol?: string | undefined;
}

export const PORT_TAKEOVER_DELAY_MAX_MS = 3_600_000;

export const PORT_RANGE_FORMAT =
  'must be a port or a range from 1 to 65535 with an optional protocol, such as 22, 53/udp or 9100-9110/tcp';

/** Parses `22`, `53/udp` or `9100-9110/tcp`. Returns undefined for any other text. */
export function parsePortRange(text: string): PortRange | undefined {
  const [, from, to = from, protocol] = /^(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp|sctp))?$/.exec(text) ?? [];
  const [first, last] = [Number(from), Number(to)];
  return first >= 1 && first <= last && last <= 65_535 ? { first, last, protocol } : undefined;
}

export function coversPort(range: PortRange, protocol: string, port: number): boolean {
  return port >= range.first && port <= range.last && (range.protocol ?? protocol) === protocol;
}
