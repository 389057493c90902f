import { createHash } from 'node:crypto';

import {
  FILE_DIGEST_LABEL,
  canonicalSpec,
  type ConfigReference,
  type SecretReference,
  type ServiceSpec,
} from '@skep/model';
import { originalNameOf } from '@skep/orchestrator/control/payload-versions';
import type { ReadTx } from '@skep/store';

/** A service's spec with the names of its networks in place of their ids. */
export function withNetworkNames(tx: ReadTx, spec: ServiceSpec): ServiceSpec {
  const networks = spec.task.networks?.map((network) => ({
    ...network,
    target: tx.get('network', network.target)?.spec.name ?? network.target,
  }));
  return networks === undefined ? spec : { ...spec, task: { ...spec.task, networks } };
}

/**
 * The spec as people compare it: names in place of ids, for new objects get other ids at each rehearsal, and nothing that
 * the cluster notes for itself.
 */
export function readableSpec(tx: ReadTx, spec: ServiceSpec): unknown {
  const { labels = {}, task, ...rest } = canonicalSpec(withNetworkNames(tx, spec));
  const { secrets, configs, ...container } = task.container;
  const { [FILE_DIGEST_LABEL]: _digest, ...told } = labels;
  return {
    ...rest,
    labels: told,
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

/** Of a secret's text not even a digest is told, only that it is a former one. */
function withVersion(tx: ReadTx, { secretId, ...reference }: SecretReference): unknown {
  const secret = tx.get('secret', secretId);
  return secret === undefined || originalNameOf(secret) === undefined
    ? reference
    : { ...reference, version: secret.spec.name };
}

/** Other content under the same name is a change. A reference that is not yet resolved has no id. */
function withContent(tx: ReadTx, { configId, ...reference }: ConfigReference): unknown {
  const config = configId === '' ? tx.byName('config', reference.configName) : tx.get('config', configId);
  const digest = createHash('sha256').update(config?.data ?? '');
  return { ...reference, content: digest.digest('hex').slice(0, 12) };
}
