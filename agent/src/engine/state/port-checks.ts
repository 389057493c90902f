import { fail, ok, type Result } from '@skep/kernel';

import type { PortPublication } from '../api/network-provider.ts';

const PORT_MAX = 65_535;

/** Checks the numbers of port publications; the provider checks whether the ports are free. */
export function parsePublications(
  publications: readonly PortPublication[],
): Result<readonly PortPublication[]> {
  for (const publication of publications) {
    const { containerPort, hostPort = 0, hostPortEnd = hostPort } = publication;
    const isPort = (value: number, min: number): boolean =>
      Number.isInteger(value) && value >= min && value <= PORT_MAX;
    if (
      !isPort(containerPort, 1) ||
      !isPort(hostPort, 0) ||
      !isPort(hostPortEnd, 0) ||
      hostPortEnd < hostPort
    ) {
      return fail(
        'invalid_argument',
        `invalid port specification: ${String(hostPort)}-${String(hostPortEnd)}:${String(containerPort)}/${publication.protocol}`,
      );
    }
  }
  return ok(publications);
}

/** Parses `80`, `53/udp` or `8000-8010/tcp`. Returns undefined for any other text. */
export function parsePortRange(
  text: string,
): { readonly first: number; readonly last: number; readonly protocol: string } | undefined {
  const match = /^(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp|sctp))?$/i.exec(text);
  const first = Number(match?.[1] ?? 0);
  const last = Number(match?.[2] ?? first);
  return match === null || first < 1 || last < first || last > PORT_MAX
    ? undefined
    : { first, last, protocol: (match[3] ?? 'tcp').toLowerCase() };
}

/**
 * Expands port ranges to a sorted list without duplicates. Invalid entries, which images may contain, are kept as they
 * are.
 */
export function expandPorts(ports: readonly string[]): readonly string[] {
  const each = ports.flatMap((text) => {
    const range = parsePortRange(text);
    return range === undefined ? [text] : portsOfRange(range);
  });
  return [...new Set(each)].sort();
}

/** Lists the ports of a range: `8000/tcp`, `8001/tcp` and so on. */
export function portsOfRange({
  first,
  last,
  protocol,
}: NonNullable<ReturnType<typeof parsePortRange>>): readonly string[] {
  return Array.from({ length: last - first + 1 }, (_, index) => `${String(first + index)}/${protocol}`);
}
