import type { Task, TaskStatus } from '@skep/model';
import { LISTENING_PORTS_MAX, onlyTcpPort, resolveImplicitPort } from '@skep/model/port-readiness';
import { sleepAfterMsOf } from '@skep/model/sleep';
import type { PortCheck } from '@skep/wire';

import type { TcpListener } from '../../network/kernel/tcp-activity.ts';

/** How long a task waits for a port that is expected, but not required. */
const EXPECTED_WAIT_MS = 60_000;
const POLL_MIN_MS = 50;
/** The proxy holds no request for longer. */
const HOLD_MAX_MS = 240_000;

export interface PortObservation {
  readonly ports: NonNullable<TaskStatus['ports']>;
  /** The entries of `EXPOSE`, such as `80/tcp`. */
  readonly exposed: readonly string[];
  /** The time since the first observation. */
  readonly ageMs: number;
}

const requiredPorts = ({ required, implicit, exposed }: PortCheck, ports: TaskStatus['ports']): number[] => [
  ...required,
  ...implicit.map((port) => resolveImplicitPort(port, exposed, ports)),
];

/** Returns a port for which a starting task must still wait. */
export function awaitedPortOf(
  check: PortCheck,
  { ports, exposed, ageMs }: PortObservation,
): number | undefined {
  const isClosed = (port: number): boolean => !ports.listening.includes(port);
  // Without a predecessor, only the image suggests that anything will listen. Images also expose ports that stay unused.
  const likely = check.published.filter((port) => exposed.some((entry) => onlyTcpPort([entry]) === port));
  const expected =
    check.expected ?? ([...check.published, ...requiredPorts(check, ports)].every(isClosed) ? likely : []);
  return [...requiredPorts(check, ports), ...(ageMs < EXPECTED_WAIT_MS ? expected : [])].find(isClosed);
}

/** Returns the ports of the listeners that traffic from outside can reach. */
export function reachablePorts({ networks, spec }: Task, listeners: readonly TcpListener[]): number[] {
  const ingress = networks.find(
    ({ networkId }) => spec.networks?.every(({ target }) => target !== networkId) ?? true,
  );
  const isOwn = (address: string): boolean =>
    ingress?.addresses[0]?.startsWith(`${address}/`) ?? !address.startsWith('127.');
  return listeners.filter(({ address }) => address === '0.0.0.0' || isOwn(address)).map(({ port }) => port);
}

/** Adds open ports. The list only grows and is bounded, so short-lived listeners cause a limited number of reports. */
export function withOpenPorts(
  check: PortCheck,
  ports: PortObservation['ports'],
  open: readonly number[],
): PortObservation['ports'] {
  const used = new Set([...requiredPorts(check, ports), ...check.implicit, ...check.published]);
  const all = [...new Set([...ports.listening, ...open])];
  const limit = Math.max(LISTENING_PORTS_MAX, ports.listening.length);
  return {
    ...ports,
    listening: all.filter((port, index) => index < limit || used.has(port)).sort((a, b) => a - b),
  };
}

/** Returns the time until the next observation. It grows with the age of the task, and more slowly while a port is closed. */
export function pollDelayMs(
  check: PortCheck,
  { ports, ageMs }: PortObservation,
  { status, labels }: Pick<Task, 'status' | 'labels'>,
): number {
  const isStarting = status.state === 'starting';
  const used = [...requiredPorts(check, ports), ...check.published];
  const isOpen = ports.listening.length > 0 && used.every((port) => ports.listening.includes(port));
  // A request may be waiting for the task of a service that sleeps.
  if (!isOpen && ageMs < HOLD_MAX_MS && sleepAfterMsOf({ labels }) !== undefined) {
    return POLL_MIN_MS;
  }
  return isOpen && !isStarting
    ? Math.min(1000 + ageMs / 4, 300_000)
    : Math.min(POLL_MIN_MS + ageMs / 10, isStarting ? 500 : 30_000);
}
