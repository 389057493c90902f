import { backoffMs, formatHostPort, hostOf, toErrorRecord } from '@skep/kernel';
import { dueRoles, type RoleAssignment, type SetReport, type SetReports } from '@skep/orchestrator';
import type { SetRole } from '@skep/wire';

import { sessionEpochOf } from './set-poller.ts';
import type { VolumePorts } from './volume-ports.ts';

const BACKOFF = { baseMs: 250, maxMs: 15_000 };
/** How long a node may take to report a role that it has accepted, before it gets it again. */
const CONFIRM_MS = 15_000;
const LOST_REQUEST_CODES: readonly string[] = ['unavailable', 'deadline_exceeded', 'cancelled', 'not_leader'];
const CLOSED_PORT =
  'the node does not accept connections from other nodes; check its image-port setting and its log';

interface Attempt {
  readonly assignment: RoleAssignment;
  /** The request, and the session that it was sent in. */
  readonly text: string;
  failures: number;
  retryAtMs: number;
  isAccepted: boolean;
  port?: number | undefined;
  error?: string | undefined;
}

const keyOf = (setId: string, nodeId: string): string => `${setId}/${nodeId}`;

/** Sends each node its role in each volume set, until the node reports it. */
export class RoleSender {
  readonly #ports: VolumePorts;
  readonly #onResponse: (nodeId: string) => void;
  #attempts = new Map<string, Attempt>();

  constructor(ports: VolumePorts, onResponse: (nodeId: string) => void) {
    this.#ports = ports;
    this.#onResponse = onResponse;
  }

  /** Adds the reasons for which nodes have rejected their roles to their reports. */
  withErrors(reports: SetReports): SetReports {
    const merged = new Map(reports);
    for (const { assignment, error } of this.#attempts.values()) {
      const { setId, nodeId, role } = assignment;
      const known = merged.get(nodeId);
      if (error !== undefined && known !== undefined && role.type !== 'none') {
        const own: SetReport = known.find((each) => each.setId === setId) ?? {
          setId,
          revision: 0,
          role: role.type,
        };
        merged.set(nodeId, [...known.filter((each) => each !== own), { ...own, error: own.error ?? error }]);
      }
    }
    return merged;
  }

  /** Returns whether a node has yet to accept its role. */
  sendDue(reports: SetReports): boolean {
    const ports = this.#ports;
    const earlier = this.#attempts;
    this.#attempts = new Map();
    for (const assignment of ports.view(dueRoles)) {
      const { setId, nodeId, revision } = assignment;
      const role = ports.reports.get(nodeId) && this.#wireRole(assignment);
      if (role === undefined) {
        continue;
      }
      const text = JSON.stringify([revision, role, sessionEpochOf(ports, nodeId)]);
      const last = earlier.get(keyOf(setId, nodeId));
      const attempt: Attempt =
        last?.text === text ? last : { assignment, text, failures: 0, retryAtMs: 0, isAccepted: false };
      this.#attempts.set(keyOf(setId, nodeId), attempt);
      const isConfirmed =
        attempt.isAccepted &&
        reports
          .get(nodeId)
          ?.some((each) => each.setId === setId && each.revision === revision && each.role === role.type);
      if (isConfirmed !== true && ports.clock.monotonicMs() >= attempt.retryAtMs) {
        void this.#send(attempt, role);
      }
    }
    return [...this.#attempts.values()].some(({ isAccepted, error }) => !isAccepted && error === undefined);
  }

  /** A standby gets its role after the primary, whose response has the port. */
  #wireRole({ setId, role }: RoleAssignment): SetRole | undefined {
    if (role.type !== 'standby' || role.primaryId === undefined) {
      return role;
    }
    const { primaryId: nodeId, project } = role;
    const port = this.#attempts.get(keyOf(setId, nodeId))?.port;
    const addr = this.#ports.view((tx) => tx.get('node', nodeId)?.status.addr);
    return port === undefined || addr === undefined
      ? undefined
      : { type: 'standby', project, from: { nodeId, addr: formatHostPort(hostOf(addr), port) } };
  }

  async #send(attempt: Attempt, role: SetRole): Promise<void> {
    const { clock, log } = this.#ports;
    const { setId, nodeId, revision } = attempt.assignment;
    attempt.retryAtMs = Infinity;
    try {
      const { port } = await this.#ports.request(nodeId, { ask: 'configureSet', setId, revision, role });
      const isClosed = port === undefined && role.type === 'primary' && role.standbyIds.length > 0;
      Object.assign(attempt, {
        port,
        isAccepted: !isClosed,
        error: isClosed ? CLOSED_PORT : undefined,
        failures: 0,
      });
      attempt.retryAtMs = clock.monotonicMs() + CONFIRM_MS;
    } catch (error) {
      const { code, message } = toErrorRecord(error);
      log.debug({ setId, nodeId, err: message }, 'failed to configure a volume set');
      attempt.retryAtMs = clock.monotonicMs() + backoffMs(attempt.failures, BACKOFF);
      attempt.failures += 1;
      // A former primary rejects its role while its last container stops.
      attempt.error = LOST_REQUEST_CODES.includes(code) || attempt.failures < 4 ? attempt.error : message;
    }
    this.#onResponse(nodeId);
  }
}
