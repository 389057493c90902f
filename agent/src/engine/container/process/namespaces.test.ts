import { SwarmError } from '@skep/kernel';
import { expect, test } from 'vitest';

import type { NetworkProvider, PreparedNetwork } from '../../api/network-provider.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import type { ContainerEntry } from '../../state/container-record.ts';
import { prepareNamespaces, type PreparedNamespaces } from './namespaces.ts';

const PATH = '/run/netns/c1';
const PREPARED: PreparedNetwork = {
  netnsPath: PATH,
  hostsEntries: [],
  resolvConf: '',
  interfaces: [],
  ports: [],
};

function make(
  prepare: NetworkProvider['prepare'],
  sysctls: Readonly<Record<string, string>> = {},
): { readonly entry: ContainerEntry; readonly namespaces: Promise<PreparedNamespaces> } {
  const record = { id: 'c1', name: 'web', config: { network: { sysctls } }, effective: {} };
  const entry = { record, health: undefined } as unknown as ContainerEntry;
  const context = { networks: { prepare } } as unknown as EngineContext;
  return { entry, namespaces: prepareNamespaces(context, entry) };
}

test('returns the namespace before its interfaces are ready', async () => {
  const interfaces = Promise.withResolvers<PreparedNetwork>();
  const { entry, namespaces } = make((_request, _namespacePath, opened) => {
    opened?.(PATH);
    return interfaces.promise;
  });
  const { networkPath, network } = await namespaces;
  expect([networkPath, entry.record.network]).toEqual([PATH, undefined]);
  interfaces.resolve(PREPARED);
  expect(await network).toBe(PREPARED);
  expect(entry.record.network?.prepared).toBe(PREPARED);
});

test('rejects if the network fails before its namespace is opened', async () => {
  const error = new SwarmError('failed_precondition', 'port is already allocated');
  await expect(make(() => Promise.reject(error)).namespaces).rejects.toBe(error);
});

test('waits for the interfaces if sysctls are set', async () => {
  const { entry, namespaces } = make(
    (_request, _namespacePath, opened) => {
      opened?.(PATH);
      return Promise.resolve(PREPARED);
    },
    { 'net.ipv4.conf.eth0.forwarding': '1' },
  );
  expect((await namespaces).networkPath).toBe(PATH);
  expect(entry.record.network?.prepared).toBe(PREPARED);
});
