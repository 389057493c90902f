import { createHash } from 'node:crypto';

import {
  DATA_SOURCES_LABEL,
  FILE_DIGEST_LABEL,
  canonicalSpec,
  type ConfigReference,
  type SecretReference,
  type ServiceSpec,
} from '@skep/model';
import { originalNameOf } from '@skep/orchestrator/core/commands/payload-versions';
import type { ReadTx } from '@skep/store';

export function withNetworkNames(tx: ReadTx, spec: ServiceSpec): ServiceSpec {
  const networks = spec.task.networks?.map((network) => ({
    ...network,
    target: tx.get('network', network.target)?.spec.name ?? network.target,
  }));
  return networks === undefined ? spec : { ...spec, task: { ...spec.task, networks } };
}

/**
 * Returns a spec for comparison, without internal labels. It has names instead of IDs, because each dry run generates
 * new IDs.
 */
export function readableSpec(tx: ReadTx, spec: ServiceSpec): unknown {
  const { labels = {}, task, ...rest } = canonicalSpec(withNetworkNames(tx, spec));
  const { secrets, configs, ...container } = task.container;
  const { [FILE_DIGEST_LABEL]: _digest, [DATA_SOURCES_LABEL]: _sources, ...visibleLabels } = labels;
  return {
    ...rest,
    labels: visibleLabels,
    task: {
      ...task,
      container: {
        ...container,
        ...(secrets === undefined ? {} : { secrets: secrets.map((secret) => withVersion(tx, secret)) }),
        ...(configs === undefined ? {} : { configs: configs.map((config) => withContent(tx, config)) }),
      },
    },
  };
}

/** Marks a reference to an old version of a secret. Not even a digest of the value is revealed. */
function withVersion(tx: ReadTx, { secretId, ...reference }: SecretReference): unknown {
  const secret = tx.get('secret', secretId);
  return secret === undefined || originalNameOf(secret) === undefined
    ? reference
    : { ...reference, version: secret.spec.name };
}

/** Adds a digest, so that new content under the same name is a change. An unresolved reference has no ID. */
function withContent(tx: ReadTx, { configId, ...reference }: ConfigReference): unknown {
  const config = configId === '' ? tx.byName('config', reference.configName) : tx.get('config', configId);
  const digest = createHash('sha256').update(config?.data ?? '');
  return { ...reference, content: digest.digest('hex').slice(0, 12) };
}
