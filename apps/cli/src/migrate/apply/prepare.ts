import { payloadFromDocker, type DockerPayload } from '@skep/docker-api';
import { SwarmError, defined, formatBytes } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';

import { uploadToCluster } from '../../commands/build/cluster-build.ts';
import { pullOnNodes } from '../../commands/engine/image-push.ts';
import { noteWarnings } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import type { SourceState } from '../docker/objects.ts';
import { withImage } from '../plan/compose-file.ts';
import type { ImagePlan } from '../plan/images.ts';
import type { NodePlan } from '../plan/nodes.ts';
import type { ObjectPlan } from '../plan/objects.ts';
import type { WorkloadPlan } from '../plan/plan.ts';
import type { Migration } from './migration.ts';

/* The steps that need no downtime. Each can be repeated. */

export async function copyNodeLabels({ connection }: Migration, { moves }: NodePlan): Promise<void> {
  for (const { to, addedLabels: labels } of moves.values()) {
    if (Object.keys(labels).length > 0) {
      await connection.client.call('patchNode', { params: { node: to.id }, body: { labels } });
    }
  }
}

export async function createObjects(
  migration: Migration,
  source: SourceState,
  plans: readonly ObjectPlan[],
): Promise<void> {
  const {
    connection: { client },
    helpers,
    line,
  } = migration;
  const unique = (kind: 'secrets' | 'configs'): DockerPayload[] => [
    ...new Map(plans.flatMap((plan) => plan[kind]).map((payload) => [payload.ID, payload])).values(),
  ];
  const create = async (kind: 'secret' | 'config', { Spec }: DockerPayload, data: string): Promise<void> => {
    const { name, labels, templating } = payloadFromDocker(Spec, kind);
    await client.call(kind === 'secret' ? 'createSecret' : 'createConfig', {
      body: defined({ name, labels, templating, data }),
    });
    line.end(`${kind} ${name}: created`);
  };
  for (const body of new Map(
    plans.flatMap(({ networks }) => networks).map((spec) => [spec.name, spec]),
  ).values()) {
    await client.call('createNetwork', { body });
    line.end(`network ${body.name}: created`);
  }
  for (const config of unique('configs')) {
    await create('config', config, config.Spec.Data ?? '');
  }
  const secrets = unique('secrets');
  if (secrets.length > 0) {
    line.show('reading the secrets from Docker');
    const values = await helpers.readSecrets(secretReaderOf(source), secrets);
    for (const secret of secrets) {
      await create('secret', secret, values.get(secret.ID)?.toString('base64') ?? '');
    }
  }
}

function secretReaderOf({ nodes, localNodeId }: SourceState): string {
  const usable = nodes.filter(({ engine, spec }) => engine !== undefined && spec.Availability === 'active');
  const node = usable.find(({ id }) => id === localNodeId) ?? usable[0];
  if (node === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'no active Docker node can be reached to read the secrets; name one with --source-node',
    );
  }
  return node.id;
}

/** Puts the images on the nodes, and returns the specs with the references that work in Skep. */
export async function prepareImages(
  migration: Migration,
  { services }: WorkloadPlan,
): Promise<ServiceSpec[]> {
  const specs: ServiceSpec[] = [];
  for (const { spec, image } of services) {
    specs.push(withImage(spec, await prepareImage(migration, image)));
  }
  return specs;
}

async function prepareImage(migration: Migration, { pull, copy, nodeIds }: ImagePlan): Promise<string> {
  const { connection, docker, line, options } = migration;
  const fetch = async (request: {
    readonly image: string;
    readonly from?: string;
  }): Promise<string | undefined> => {
    const [failed] =
      nodeIds.length === 0
        ? []
        : await pullOnNodes(connection.client, { ...request, nodes: [...nodeIds] }, new ProgressLine(false));
    return failed && `${failed.node} cannot pull ${request.image}: ${failed.error?.message ?? ''}`;
  };
  if (pull !== undefined) {
    line.show(`image ${pull}: pulling`);
    const failure = await fetch({ image: pull });
    if (failure === undefined) {
      return pull;
    }
    if (copy !== undefined) {
      line.clear();
      noteWarnings([`${failure}; using the copy in Docker`]);
    } else {
      throw new SwarmError(
        'failed_precondition',
        `${failure}; if the registry needs credentials, run "swarm registry login"`,
      );
    }
  }
  const { nodeId = '', tag = '', imageId, sizeBytes = 0 } = copy ?? {};
  const { items } = await connection.client.call('listImages', { query: { name: [tag] } });
  let holder = items.find(({ id }) => id === imageId)?.nodes.find(({ tags }) => tags.includes(tag))?.nodeId;
  if (holder === undefined) {
    line.end(`image ${tag}: copying ${formatBytes(sizeBytes)}`);
    const archive = await docker
      .engineOf(nodeId)
      .stream('GET', `/images/get?names=${encodeURIComponent(tag)}`);
    const job = {
      placement: { node: nodeIds[0] },
      isQuiet: options.isQuiet,
      onOutput: (): void => undefined,
    };
    holder = (await uploadToCluster(connection, archive, job)).nodeId;
  }
  const failure = await fetch({ image: tag, from: holder });
  if (failure !== undefined) {
    throw new SwarmError('failed_precondition', failure);
  }
  return tag;
}
