import { Readable } from 'node:stream';

import type { PreviewPorts, ScrubStep } from '@skep/controlplane/previews';
import { StackDeployer, inProcessStackPorts, type Requester } from '@skep/controlplane/stacks';
import { SwarmError, defined } from '@skep/kernel';
import type { Preview } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { fakeBuildEvents } from '../gitops/fake-builds.ts';
import type { SimDisks } from '../storage/sim-disks.ts';
import type { ManagerParts } from '../swarm/manager-extension.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { SOURCE, SOURCE_VOLUME, delay } from './fake-forge.ts';
import { PERSONAL_DATA, type PreviewChecker } from './preview-checker.ts';

const CALLER: Requester = { actor: { name: 'system', from: 'sim', via: 'system' }, requestId: 'previews' };

/** The write of the scrub command. */
const SCRUBBED = -2;

interface Parts extends ExtensionContext {
  readonly manager: ManagerParts;
  readonly disks: SimDisks;
  readonly checker: PreviewChecker;
}

/** Returns the ports of one manager: the real stack deployer, the fake Git server, and requests to the simulated nodes. */
export function previewPorts(parts: Parts): PreviewPorts<Requester> {
  const { manager, checker, world, plant } = parts;
  const { forge } = checker;
  const { ports } = manager;
  const distorted = plant === 'ignorePreviewMaximum' ? withoutMaximum : <T>(tx: T): T => tx;
  return {
    ...ports,
    view: (fn) => ports.view((tx) => fn(distorted(tx))),
    update: (context, fn) => ports.update(context, (tx) => fn(distorted(tx))),
    stacks: new StackDeployer(inProcessStackPorts(ports, () => delay(parts, manager))),
    confirmLeadership: () => Promise.reject(new Error('not simulated')),
    openForge: (_settings, signal) => forge.open({ manager, signal }),
    listBranches: (_source, signal) => forge.branches({ manager, signal }),
    withRepository: (_source, signal, work) => work(forge.connect({ manager, signal })),
    withContexts: async ({ commit }, signal, work) => {
      await forge.fetch({ manager, signal }, commit);
      return work({ pack: ({ options }) => Promise.resolve({ options, input: Readable.from([]) }) });
    },
    runBuild: (request) =>
      fakeBuildEvents(request, {
        commit: Number(request.commit),
        run: () => build(parts, request.commit, request.options.tags ?? []),
      }),
    hasImage: () => Promise.resolve(true),
    callerFor: () => CALLER,
    confinedCaller: () => CALLER,
    systemCaller: () => CALLER,
    addressCheck: () => undefined,
    audit: {
      recordCredentialUse: () => Promise.resolve(),
      recordRepeatedCredentialUse: () => Promise.resolve(),
    },
    listCopies: async () => {
      await delay(parts, manager);
      return [
        { backup: 'backup', node: world.hosts.at(-1)?.nodeId ?? '', name: SOURCE_VOLUME, stack: SOURCE },
      ];
    },
    exec: (taskId, step) => scrub(parts, taskId, step),
    deleteData: (preview, only) => deleteData(parts, preview, only),
  };
}

function withoutMaximum<T extends ReadTx>(tx: T): T {
  const byName = (kind: 'stack', name: string): unknown => {
    const found = tx.byName(kind, name);
    const previews = found?.git?.previews && { ...found.git.previews, maxCount: 100 };
    return previews === undefined ? found : defined({ ...found, git: { ...found?.git, previews } });
  };
  return withOverrides(tx, { byName } as Partial<T>);
}

/** Returns the code of the error, if the build fails or its node is lost. */
async function build(parts: Parts, commit: string, tags: readonly string[]): Promise<string | undefined> {
  const { manager, disks, checker, random } = parts;
  if (checker.forge.commits.get(commit)?.defect === 'build') {
    return 'failed_precondition';
  }
  const nodeIds = manager.dispatcher.connectedNodeIds();
  const effect = (): void => tags.forEach((tag) => checker.images.add(tag));
  try {
    const nodeId = nodeIds.length === 0 ? manager.nodeId : random.pick([...nodeIds]);
    await disks.sessions.call(manager, { nodeId, workMs: 0, effect });
  } catch {
    return 'unavailable';
  }
  await delay(parts, manager);
  return undefined;
}

/**
 * The scrub command deletes the personal data, but its bytes stay in the volume, as in a database. Only the dump leaves
 * them out.
 */
function scrub(parts: Parts, taskId: string, { name }: ScrubStep): Promise<string | undefined> {
  const { world, random, plant, manager, disks } = parts;
  const nodeId = manager.ports.view((tx) => tx.get('task', taskId)?.nodeId) ?? '';
  const effect = (): string | undefined => {
    const container = world.hostOf(nodeId).agent.engine.running.find((each) => each.taskId === taskId);
    if (container === undefined || (name === 'scrub command' && world.isSafetyPhase && random.chance(0.1))) {
      return 'exit code 1';
    }
    const writesOf = (pattern: RegExp): number[] =>
      disks.of(nodeId).open(container.volumes.find((each) => pattern.test(each)) ?? '').writes;
    const [data, result] = [writesOf(/_data/), writesOf(/result$/)];
    if (name === 'scrub command' && plant !== 'skipScrub') {
      data.push(SCRUBBED);
    } else if (name === 'dump') {
      result.push(...data.filter((write) => write !== PERSONAL_DATA || !data.includes(SCRUBBED)));
    } else if (name === 'load') {
      data.push(...result);
    }
    return undefined;
  };
  return disks.sessions.call(manager, { nodeId, workMs: random.nextInt(300), effect });
}

/** Follows `deletePreviewData` of the manager. The images are not on a node, so no outage leaves one behind. */
async function deleteData(
  parts: Parts,
  { id, images = [] }: Preview,
  only?: (volume: string) => boolean,
): Promise<void> {
  const { world, plant, manager, disks, checker } = parts;
  const isOwn = (name: string): boolean =>
    plant === 'deleteSourceVolume' || (name.startsWith(`${id}_`) && only?.(name) !== false);
  const responses = await Promise.all(
    world.hosts.map(async ({ nodeId }) => {
      const effect = (): string[] => [...disks.of(nodeId).volumes.keys()].filter(isOwn);
      const names = await disks.sessions.call(manager, { nodeId, workMs: 0, effect }).catch(() => undefined);
      return { nodeId, names };
    }),
  );
  for (const { nodeId, names = [] } of responses) {
    for (const volume of names) {
      await disks.request(manager, nodeId, { ask: 'removeVolume', volume, withEndedTasks: true });
    }
  }
  if (plant !== 'keepPreviewImages' && only === undefined) {
    images.forEach((image) => checker.images.delete(image));
  }
  const silent = responses.flatMap(({ nodeId, names }) => (names === undefined ? nodeId : []));
  const records = manager.ports.view((tx) => tx.list('volume'));
  if (records.some(({ name, nodeId }) => isOwn(name) && silent.includes(nodeId))) {
    throw new SwarmError('unavailable', `a volume of ${id} is on a node that did not respond`);
  }
}
