import { randomBytes } from 'node:crypto';

import { newHexId } from '@skep/kernel';

import { readFileOrEmpty } from '../../../process/optional-files.ts';
import { joinedContainer } from '../../container/process/namespaces.ts';
import { blockedNetworksOf } from '../session/blocked-networks.ts';
import { memoized, type Build } from '../session/build.ts';
import { addBuildFirewall } from './build-firewall.ts';

export interface RunNetwork {
  /** Only a loopback interface. */
  readonly isIsolated?: boolean;
  /** Absent for the namespace of the host. */
  readonly namespacePath?: string;
  readonly resolvConf: string;
  /** The address of `host-gateway`. */
  readonly gateway?: string | undefined;
}

/** The network of a stage's RUN steps, set up on first use. Parallel stages have their own, so ports do not conflict. */
export class StageNetwork {
  readonly #build: Build;
  readonly #prepared = new Map<string, Promise<RunNetwork>>();

  constructor(build: Build) {
    this.#build = build;
  }

  /** `override` is the value of `RUN --network`. */
  open(override: string): Promise<RunNetwork> {
    const mode = (override || (this.#build.request.networkMode ?? '')).replace(/^(?:default)?$/, 'bridge');
    return memoized(this.#prepared, mode, () => this.#prepare(mode));
  }

  async #prepare(mode: string): Promise<RunNetwork> {
    const { context, request, workspace } = this.#build;
    const { networks } = context;
    if (mode.startsWith('container:')) {
      const { id, state } = joinedContainer(context, mode);
      const resolvConf = readFileOrEmpty(context.paths.container(id).resolvConf);
      return { namespacePath: `/proc/${String(state.pid)}/ns/net`, resolvConf };
    }
    if (mode === 'host' || mode === 'none' || networks === undefined) {
      return {
        isIsolated: mode !== 'host',
        resolvConf: readFileOrEmpty('/etc/resolv.conf'),
        gateway: '127.0.0.1',
      };
    }
    const id = newHexId(randomBytes);
    const prepared = await networks.prepare({
      containerId: id,
      containerName: `build-${id.slice(0, 12)}`,
      hostname: id.slice(0, 12),
      mode,
      attachments: [{ network: mode }],
      publications: [],
      publishAllPorts: false,
      exposedPorts: [],
      isBuild: true,
      dns: {},
      labels: {},
      sysctls: {},
    });
    let removeFirewall: (() => Promise<void>) | undefined;
    // The next container with this address gets the same MAC address, so the firewall goes first.
    workspace.defer(async () => {
      try {
        await removeFirewall?.();
      } finally {
        await networks.release(id);
      }
    });
    if (request.blockedNetworks !== undefined) {
      removeFirewall = await addBuildFirewall(id, prepared, blockedNetworksOf(request.blockedNetworks));
    }
    return {
      namespacePath: prepared.netnsPath,
      resolvConf: prepared.resolvConf,
      gateway: prepared.interfaces.find(({ gateway }) => gateway !== undefined)?.gateway,
    };
  }
}
