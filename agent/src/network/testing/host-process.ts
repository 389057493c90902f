import { flushCompileCache } from 'node:module';

import { defined, errorMessage } from '@skep/kernel';
import type { WireDenial } from '@skep/wire';
import { pino } from 'pino';

import type { LiveNetwork, NetworkRequest, PreparedNetwork } from '../../engine/api/network-provider.ts';
import type { LocalNetworkSpec } from '../api/network-api.ts';
import { NetworkManager } from '../network-manager.ts';
import type { NetworkManagerOptions } from '../network-options.ts';
import { completeUpdate, type ClusterNetworkState } from '../state/state.ts';

// Node writes this cache when it exits, but the tests kill this process.
flushCompileCache();

/** The commands that integration tests send to a network manager in a test host's namespace. */
export interface HostCommands {
  open(options: Omit<NetworkManagerOptions, 'logger'>): void;
  adopt(live: readonly LiveNetwork[]): void;
  setClusterState(state: ClusterNetworkState): void;
  clearClusterState(): void;
  prepare(request: NetworkRequest): PreparedNetwork;
  connect(input: {
    readonly containerId: string;
    readonly network: string;
    readonly address?: string;
  }): PreparedNetwork;
  disconnect(input: { readonly containerId: string; readonly network: string }): PreparedNetwork;
  release(containerId: string): void;
  running(input: { readonly containerId: string; readonly isRunning: boolean; readonly pid: number }): void;
  createLocalNetwork(spec: LocalNetworkSpec): { readonly id: string; readonly subnet: string };
  stats(input: null): { readonly problems: readonly string[]; readonly reconciles: number };
  denials(input: null): readonly WireDenial[];
  encryptionLabels(input: null): Readonly<Record<string, string>>;
  removeAll(input: null): void;
  close(input: null): void;
}

export type HostCommand = keyof HostCommands;

export interface HostCall {
  readonly id: number;
  readonly command: HostCommand;
  readonly input: unknown;
}

export interface HostResponse {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

let manager: NetworkManager | undefined;

function opened(): NetworkManager {
  if (manager === undefined) {
    throw new Error('open first');
  }
  return manager;
}

async function run(call: HostCall): Promise<unknown> {
  const input = call.input as never;
  switch (call.command) {
    case 'open':
      manager = await NetworkManager.open({
        ...(input as Omit<NetworkManagerOptions, 'logger'>),
        logger: pino({ level: process.env['SKEP_TEST_LOG'] ?? 'silent' }, pino.destination(2)),
      });
      return undefined;
    case 'adopt':
      return opened().provider.adopt(input);
    case 'setClusterState':
      return opened().updateCluster(completeUpdate(input));
    case 'clearClusterState':
      return opened().clearClusterState();
    case 'prepare':
      return opened().provider.prepare(input);
    case 'connect': {
      const { containerId, network, address } = input as Parameters<HostCommands['connect']>[0];
      return opened().provider.connect(
        containerId,
        defined({
          network,
          ipv4Address: address,
        }),
      );
    }
    case 'disconnect': {
      const { containerId, network } = input as Parameters<HostCommands['disconnect']>[0];
      return opened().provider.disconnect(containerId, network);
    }
    case 'release':
      return opened().provider.release(input);
    case 'running': {
      const { containerId, isRunning, pid } = input as Parameters<HostCommands['running']>[0];
      opened().provider.running?.(containerId, isRunning, pid);
      return undefined;
    }
    case 'createLocalNetwork': {
      const view = await opened().createLocalNetwork(input);
      return { id: view.id, subnet: view.ipam[0]?.subnet };
    }
    case 'stats':
      return opened().stats();
    case 'denials':
      return (await opened().denials())?.recent;
    case 'encryptionLabels':
      return opened().encryption.labels();
    case 'removeAll':
      return opened().removeAll();
    case 'close':
      return opened().close();
  }
}

process.on('message', (message) => {
  const call = message as HostCall;
  run(call).then(
    (value) => process.send?.({ id: call.id, value } satisfies HostResponse),
    (error: unknown) => process.send?.({ id: call.id, error: errorMessage(error) } satisfies HostResponse),
  );
});
process.on('disconnect', () => process.exit(0));
