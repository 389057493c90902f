import { SESSION_LEVEL_MIN, sessionLevelOf } from '@skep/model';
import { SESSION_PROTOCOL_VERSION, UNSUPPORTED_AGENT, unsupportedAgentFrame } from '@skep/wire';
import type { Logger } from 'pino';

import type { ReadsState } from '../../../consensus/state/state-access.ts';
import { CLOSE_POLICY, type Channel } from '../../../transport/channel.ts';
import type { Hello } from './registration.ts';

interface Ports extends ReadsState {
  readonly log: Logger;
}

/** Rejects the sessions of agents below the minimum level. They keep their containers and their identity, and retry. */
export class LevelGuard {
  readonly #ports: Ports;
  readonly #loggedNodeIds = new Set<string>();

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Returns true after it has closed the channel. A removed node passes, so that it learns of its removal. */
  rejects(channel: Channel, nodeId: string, { v, description }: Hello): boolean {
    if (v !== SESSION_PROTOCOL_VERSION) {
      channel.close(CLOSE_POLICY, `session protocol ${String(v)} is not supported; upgrade swarmd`);
      return true;
    }
    if (
      sessionLevelOf(description) >= SESSION_LEVEL_MIN ||
      this.#ports.view((tx) => tx.get('node', nodeId)) === undefined
    ) {
      return false;
    }
    if (!this.#loggedNodeIds.has(nodeId)) {
      this.#loggedNodeIds.add(nodeId);
      const { hostname, engine } = description;
      this.#ports.log.warn({ nodeId, hostname, version: engine.version }, UNSUPPORTED_AGENT);
    }
    channel.send(unsupportedAgentFrame());
    channel.close(CLOSE_POLICY, 'this version of Skep is not supported');
    return true;
  }
}
