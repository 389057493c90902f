import { join } from 'node:path';

import { processTimers } from '@skep/io/timers';
import { VolumeReport, type NodeVolume } from '@skep/wire';
import { pino } from 'pino';
import type { NodeTls } from '../../cluster/identity-store.ts';
import type { EngineFixture } from '../../engine/testing/engine-fixture.ts';
import { PeerImageServer } from '../../images/peer-image-server.ts';
import { NodeVolumes } from '../node-volumes.ts';

const log = pino({ level: 'silent' });

/** An engine with its volume service, reachable on loopback. */
export class TestNode {
  readonly reports: VolumeReport[] = [];
  readonly nodeId: string;
  readonly fixture: EngineFixture;
  readonly #tls: NodeTls;
  volumes: NodeVolumes;
  #server: PeerImageServer | undefined;
  #port: number | undefined;

  constructor(nodeId: string, fixture: EngineFixture, tls: NodeTls) {
    this.nodeId = nodeId;
    this.fixture = fixture;
    this.#tls = tls;
    this.volumes = this.#newVolumes();
  }

  get addr(): string {
    return `127.0.0.1:${String(this.#port)}`;
  }

  /** The copy in the last report. */
  reported(name: string): NodeVolume | undefined {
    return this.reports.at(-1)?.volumes.find((volume) => volume.name === name);
  }

  path(volume: string, file = ''): string {
    return join(this.fixture.engine.volumes.mountpoint(volume), file);
  }

  async start(): Promise<void> {
    const routes = [this.volumes.route];
    const options = { routes, bytesPerSecond: 0, timers: processTimers, nowMs: () => Date.now(), log };
    this.#server = new PeerImageServer(this.#tls, { ...options, images: this.fixture.engine.shared });
    this.#port = await this.#server.listen(0, '127.0.0.1');
    this.volumes.start((report) => report.t === 'volumes' && this.reports.push(VolumeReport.parse(report)));
    await this.volumes.ready();
    this.volumes.connected();
  }

  async stop(): Promise<void> {
    await this.#server?.close();
    await this.volumes.stop();
  }

  /** Restarts the engine too. Containers keep running. */
  async restart(whileDown?: () => unknown): Promise<void> {
    await this.stop();
    await this.fixture.close();
    await whileDown?.();
    await this.fixture.open();
    this.volumes = this.#newVolumes();
    await this.start();
  }

  #newVolumes(): NodeVolumes {
    return new NodeVolumes({
      engine: this.fixture.engine,
      nodeId: () => this.nodeId,
      timers: processTimers,
      log,
      identity: () => Promise.resolve(this.#tls),
      port: () => Promise.resolve(this.#port),
    });
  }
}
