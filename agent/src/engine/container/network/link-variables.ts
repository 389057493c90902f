import { parsePortRange } from '../../state/port-checks.ts';

interface LinkInfo {
  readonly alias: string;
  /** The container that has the link. */
  readonly containerName: string;
  /** This and the following fields describe the target container. */
  readonly address: string;
  readonly exposedPorts: readonly string[];
  readonly env: readonly string[];
}

interface Port {
  readonly number: number;
  readonly protocol: string;
}

/** Minimum number of consecutive ports for range variables. */
const RANGE_MIN = 3;
/** Every image sets these, and they do not describe the service. */
const EXCLUDED_VARIABLES: readonly string[] = ['HOME', 'PATH'];

/**
 * Returns the environment variables of a legacy link, such as `DB_PORT=tcp://172.17.0.2:5432`,
 * `DB_PORT_5432_TCP_ADDR=172.17.0.2` and `DB_ENV_VERSION=9`. Programs that predate DNS service discovery read them.
 */
export function linkVariables({
  alias,
  containerName,
  address,
  exposedPorts,
  env,
}: LinkInfo): readonly string[] {
  const prefix = alias.replaceAll('-', '_').toUpperCase();
  const url = ({ number, protocol }: Port): string => `${protocol}://${address}:${String(number)}`;
  const keyOf = ({ number, protocol }: Port): string =>
    `${prefix}_PORT_${String(number)}_${protocol.toUpperCase()}`;
  const ports = portsOf(exposedPorts);
  const [first] = ports;
  return [
    ...(first === undefined ? [] : [`${prefix}_PORT=${url(first)}`]),
    ...rangesOf(ports).flatMap(([start, end]) => [
      `${keyOf(start)}_START=${url(start)}`,
      `${keyOf(start)}_PORT_START=${String(start.number)}`,
      `${keyOf(start)}_END=${url(end)}`,
      `${keyOf(start)}_PORT_END=${String(end.number)}`,
    ]),
    ...ports.flatMap((port) => [
      `${keyOf(port)}=${url(port)}`,
      `${keyOf(port)}_ADDR=${address}`,
      `${keyOf(port)}_PORT=${String(port.number)}`,
      `${keyOf(port)}_PROTO=${port.protocol}`,
    ]),
    `${prefix}_NAME=/${containerName}/${alias}`,
    ...env
      .filter((entry) => entry.includes('=') && !EXCLUDED_VARIABLES.includes(entry.split('=', 1)[0] ?? ''))
      .map((entry) => `${prefix}_ENV_${entry}`),
  ];
}

/** Sorted by number, with TCP first. */
function portsOf(exposed: readonly string[]): readonly Port[] {
  return exposed
    .flatMap((text) => {
      const range = parsePortRange(text);
      return range === undefined ? [] : [{ number: range.first, protocol: range.protocol }];
    })
    .sort((a, b) => a.number - b.number || (a.protocol === 'tcp' ? -1 : 1));
}

/** Returns the first and last port of each range of consecutive ports with one protocol. */
function rangesOf(ports: readonly Port[]): readonly (readonly [Port, Port])[] {
  const ranges: Port[][] = [];
  for (const port of ports) {
    const range = ranges.find((one) => {
      const last = one.at(-1);
      return last?.protocol === port.protocol && last.number + 1 === port.number;
    });
    if (range === undefined) {
      ranges.push([port]);
    } else {
      range.push(port);
    }
  }
  return ranges.flatMap((range) => {
    const [start, end] = [range[0], range.at(-1)];
    return range.length < RANGE_MIN || start === undefined || end === undefined
      ? []
      : [[start, end] as const];
  });
}
