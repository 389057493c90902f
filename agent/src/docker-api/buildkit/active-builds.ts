import { once } from 'node:events';
import type { Readable } from 'node:stream';

import type { DockerApiContext } from '../context.ts';
import { BuildHistory } from './build-history.ts';
import type { BuildRun } from './build-run.ts';
import type { ClientSession } from './client-session.ts';
import { Rendezvous } from './rendezvous.ts';

/** Registry of running builds and client sessions, which arrive on separate connections. */
export class ActiveBuilds {
  readonly runs = new Rendezvous<BuildRun>('the build');
  readonly sessions = new Rendezvous<ClientSession>('the session');
  /** The builds of `POST /build?version=2` and their uploaded contexts, by the client's `buildid`. */
  readonly httpBuilds = new Rendezvous<AbortController>('the build');
  readonly uploads = new Rendezvous<Readable>('the context of the build');
  readonly history: BuildHistory;

  constructor({ buildHistoryDirectory, log }: DockerApiContext) {
    this.history = new BuildHistory(buildHistoryDirectory, log);
  }

  /** Registers a session, and resolves when the client closes it. */
  async holdSession(session: ClientSession): Promise<void> {
    this.sessions.put(session.id, session);
    if (!session.signal.aborted) {
      await once(session.signal, 'abort');
    }
    this.sessions.remove(session.id, session);
  }
}
