import type { ResponseOf } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { isNetworkMode, nextCount, type ServiceMode, type ServiceSpec } from '@skep/model';
import { hasAutoscaleLabels } from '@skep/model/autoscale-labels';

import type { Connection } from '../../connection/connection.ts';
import { qualify } from '../../connection/project.ts';
import { parseCount, parseCommand } from '../../flags/parse.ts';
import { noteWarnings, print } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import { collect, type Command } from '../command.ts';
import { LIST_FLAGS, applyListFlags, changeCapabilities, listHelp } from './list-flags.ts';
import { SERVICE_FLAGS, addSettingFlags, applySettingFlags } from './setting-flags.ts';
import { addSpecFlags, applyTaskFlags, updateConfigOf, type SpecFlags } from './spec-flags.ts';

interface UpdateFlags extends SpecFlags, WaitFlags {
  readonly image?: string;
  readonly args?: string;
  readonly replicas?: string;
  readonly maxConcurrent?: string;
  readonly force?: boolean;
  readonly rollback?: boolean;
}

export function registerServiceUpdate(service: Command): void {
  const command = service
    .command('update <service>')
    .description('update a service; settings that you do not specify keep their current values')
    .examples(
      'swarm service update --image nginx:1.28 web',
      'swarm service update --env-add LEVEL=debug --env-rm TRACE web',
    )
    .option('--image <image>', 'image to run')
    .option('--args <command>', 'set the command arguments')
    .option('--replicas <count>', 'number of tasks')
    .option('--max-concurrent <count>', 'maximum number of concurrent tasks of a replicated job')
    .option('--force', 'replace all tasks even if nothing changed')
    .option('--rollback', 'roll back to the previous revision');
  for (const { name, value, key, what, syntax } of LIST_FLAGS) {
    command.option(`--${name}-add <${value}>`, listHelp('add or update', what, syntax), collect);
    command.option(`--${name}-rm <${key}>`, listHelp('remove', what), collect);
  }
  addSettingFlags(addSpecFlags(command), SERVICE_FLAGS).waitOptions('for the update to complete');
  command.handle<UpdateFlags>(async ({ connection, options, args }) => {
    const [name = ''] = args;
    const { item, warnings } = await updateService(connection, name, options);
    noteWarnings(warnings);
    print(name);
    await waitForConvergence(connection, [item], options);
  });
}

async function updateService(
  connection: Connection,
  name: string,
  given: UpdateFlags,
): Promise<ResponseOf<'putService'>> {
  const { client } = connection;
  const options = withQualifiedRemovals(connection, given);
  const params = { service: name };
  if (options.rollback === true) {
    return client.call('rollbackService', { params, body: {} });
  }
  const before = await client.call('getService', { params });
  const ids = new Map<string, string>();
  const targets = (before.spec.task.networks ?? []).map(({ target }) => target);
  for (const target of targets.filter((each) => !isNetworkMode(each))) {
    const network = await client.call('getNetwork', { params: { network: target } });
    ids.set(network.spec.name, network.id);
  }
  const isScale = options.replicas !== undefined && hasAutoscaleLabels(before.spec);
  const query = { version: before.version, ...(isScale ? { scale: true } : {}) };
  return client.call('putService', { params, query, body: applyUpdateFlags(before.spec, options, ids) });
}

/** A spec refers to the objects of its project by their qualified names, and to shared objects by their own. */
function withQualifiedRemovals(connection: Connection, flags: UpdateFlags): UpdateFlags {
  const removals = Object.entries(flags)
    .filter(([key]) => ['networkRm', 'secretRm', 'configRm'].includes(key))
    .map(
      ([key, names]) =>
        [key, (names as string[]).flatMap((name) => [name, qualify(connection, name)])] as const,
    );
  return { ...flags, ...Object.fromEntries(removals) };
}

/** Applies flags to a spec. `networkIds` resolves `--network-rm` names, because the spec stores IDs. */
export function applyUpdateFlags(
  spec: ServiceSpec,
  flags: UpdateFlags,
  networkIds: ReadonlyMap<string, string>,
): ServiceSpec {
  const all = flags as Readonly<Record<string, unknown>>;
  const removed = ((all['networkRm'] as readonly string[] | undefined) ?? []).flatMap((name) => [
    name,
    networkIds.get(name) ?? name,
  ]);
  const withLists = applyListFlags(spec, { ...all, networkRm: removed }, { add: '-add', remove: '-rm' });
  const next = changeCapabilities(applySettingFlags(withLists, flags), flags);
  const { task } = next;
  const container = {
    ...task.container,
    ...(flags.image === undefined ? {} : { image: flags.image }),
    ...(flags.args === undefined ? {} : { args: parseCommand(flags.args) }),
  };
  const update = updateConfigOf('update', flags, spec.update);
  const rollback = updateConfigOf('rollback', flags, spec.rollback);
  const forceUpdate = flags.force === true ? { forceUpdate: nextCount(task.forceUpdate) } : {};
  return {
    ...next,
    task: applyTaskFlags({ ...task, ...forceUpdate, container }, flags),
    mode: applyModeFlags(spec.mode, flags),
    ...(update === undefined ? {} : { update }),
    ...(rollback === undefined ? {} : { rollback }),
    ...(flags.endpointMode === undefined
      ? {}
      : { endpoint: { ...next.endpoint, mode: flags.endpointMode as 'vip' } }),
  };
}

function applyModeFlags(mode: ServiceMode, flags: UpdateFlags): ServiceMode {
  const replicas = parseCount('--replicas', flags.replicas);
  const concurrency = parseCount('--max-concurrent', flags.maxConcurrent);
  if (replicas !== undefined && mode.type !== 'replicated' && mode.type !== 'replicated-job') {
    throw new SwarmError(
      'invalid_argument',
      `--replicas cannot be used with a ${mode.type} service, which runs one task per node`,
    );
  }
  if (concurrency !== undefined && mode.type !== 'replicated-job') {
    throw new SwarmError('invalid_argument', '--max-concurrent can only be used with a replicated-job');
  }
  if (mode.type === 'replicated') {
    return { type: 'replicated', replicas: replicas ?? mode.replicas };
  }
  return mode.type === 'replicated-job'
    ? {
        ...mode,
        maxConcurrent: concurrency ?? mode.maxConcurrent,
        totalCompletions: replicas ?? mode.totalCompletions,
      }
    : mode;
}
