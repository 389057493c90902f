import { join } from 'node:path';

import { z } from 'zod';

import { readTextIfPresent } from '@skep/io/fs';
import { isSwarmError, tryParseJson } from '@skep/kernel';

import type { NetworkAttachment } from '../engine/api/network-provider.ts';
import { mergeAttachments } from '../engine/container/network/references.ts';
import { findByReference } from '../network/host/network-views.ts';
import { convertRecords } from './engine-database.ts';

/** The fields of a container record that this step uses. */
interface Container {
  readonly config: {
    readonly mounts?: readonly { readonly target: string }[];
    readonly healthcheck?: object;
    readonly network?: { readonly attachments?: readonly NetworkAttachment[] };
  };
  readonly effective: {
    readonly exposedPorts: readonly string[];
    readonly stopSignal: string;
    readonly healthcheck: object | null;
    readonly shown?: object;
  };
  readonly mounts: readonly { readonly isAnonymous?: boolean; readonly destination: string }[];
  readonly network: { readonly request: { readonly attachments?: readonly NetworkAttachment[] } } | null;
}

const NetworksFile = z.object({ networks: z.array(z.object({ id: z.string(), name: z.string() })) });
type Networks = z.infer<typeof NetworksFile>['networks'];

/**
 * Converts the container records of 0.1.0. They lack the declared settings, and have an attachment for each name or ID
 * that the user gave for a network.
 */
export function migrateContainerRecords(dataRoot: string): Promise<void> {
  return convertRecords<Container>(dataRoot, 'container', (records) => {
    const text = readTextIfPresent(join(dataRoot, 'network', 'networks.json')) ?? '';
    const networks = NetworksFile.safeParse(tryParseJson(text)).data?.networks ?? [];
    return records
      .filter(([, { effective }]) => effective.shown === undefined)
      .map(([id, record]) => [id, withMergedAttachments(withDeclaredConfig(record), networks)]);
  });
}

function withDeclaredConfig(record: Container): Container {
  const { config, effective, mounts } = record;
  const mountTargets = new Set((config.mounts ?? []).map(({ target }) => target));
  const anonymous = mounts.filter(
    ({ isAnonymous, destination }) => isAnonymous === true && !mountTargets.has(destination),
  );
  const { stopSignal } = effective;
  const healthcheck = config.healthcheck ?? effective.healthcheck;
  const shown = {
    exposedPorts: effective.exposedPorts,
    volumes: anonymous.map(({ destination }) => destination),
    ...(stopSignal === 'SIGTERM' ? {} : { stopSignal }),
    ...(healthcheck === null ? {} : { healthcheck }),
  };
  return { ...record, effective: { ...effective, shown } };
}

function withMergedAttachments(record: Container, networks: Networks): Container {
  const { config, network } = record;
  const stored = config.network?.attachments;
  const attachments =
    stored && mergeAttachments({ referenceOf: (one) => referenceOf(networks, one) }, stored);
  if (attachments === undefined || JSON.stringify(attachments) === JSON.stringify(stored)) {
    return record;
  }
  return {
    ...record,
    config: { ...config, network: { ...config.network, attachments } },
    network: network && { ...network, request: { ...network.request, attachments } },
  };
}

/** Returns the name of a local network, or its ID if the name finds another one. */
function referenceOf(networks: Networks, reference: string): string | undefined {
  try {
    const { id, name } = findByReference(networks, reference === 'default' ? 'bridge' : reference);
    return findByReference(networks, name).id === id ? name : id;
  } catch (error) {
    if (isSwarmError(error)) {
      return undefined;
    }
    throw error;
  }
}
