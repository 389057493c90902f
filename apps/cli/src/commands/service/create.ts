import { defined } from '@skep/kernel';

import type { ServiceSpec } from '@skep/model';

import { parseEnvironment, parseMode } from '../../flags/parse.ts';
import { noteWarnings, print } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import { collect, type Command } from '../command.ts';
import { LIST_FLAGS, applyListFlags, changeCapabilities, listHelp } from './list-flags.ts';
import { SERVICE_FLAGS, addSettingFlags, applySettingFlags } from './setting-flags.ts';
import { addSpecFlags, applyTaskFlags, updateConfigOf, type SpecFlags } from './spec-flags.ts';

interface CreateFlags extends SpecFlags, WaitFlags {
  readonly name?: string;
  readonly schedule?: string;
  readonly replicas?: string;
  readonly maxConcurrent?: string;
  readonly mode?: string;
  readonly envFile?: readonly string[];
  readonly addHost?: readonly string[];
}

export function registerServiceCreate(service: Command): void {
  const command = service
    .command('create <image> [command...]')
    .description('create a service')
    .examples(
      'swarm service create --name web --replicas 3 --publish 8080:80 nginx:alpine',
      'swarm service create --name app --domain app.example.com nginx:alpine',
      "swarm service create --name clock busybox sh -c 'while date; do sleep 1; done'",
    )
    .option('--name <name>', 'service name (default: derived from the image name)')
    .option('--replicas <count>', 'number of tasks (default: 1)')
    .option(
      '--mode <replicated|global|replicated-job|global-job>',
      'service mode (default: replicated, or replicated-job with --schedule)',
    )
    .option(
      '--max-concurrent <count>',
      'maximum number of concurrent tasks of a replicated job (default: --replicas)',
    )
    .option('--env-file <file>', 'read environment variables from a file (repeatable)', collect)
    .option('--add-host <name:ip>', 'same as --host', collect);
  for (const { name, short, value, what, syntax } of LIST_FLAGS) {
    command.option(
      `${short === undefined ? '' : `${short}, `}--${name} <${value}>`,
      listHelp('add', what, syntax),
      collect,
    );
  }
  addSettingFlags(addSpecFlags(command), SERVICE_FLAGS).waitOptions('for the service to converge');
  command.handle<CreateFlags>(async ({ connection, options, args }) => {
    const [image = '', ...containerArgs] = args;
    const { item, warnings } = await connection.client.call('createService', {
      body: toSpec(image, containerArgs, options),
    });
    noteWarnings(warnings);
    print(item.id);
    await waitForConvergence(connection, [item], options);
  });
}

export function toSpec(image: string, args: readonly string[], flags: CreateFlags): ServiceSpec {
  const env = parseEnvironment(undefined, flags.envFile);
  const update = updateConfigOf('update', flags, undefined);
  const rollback = updateConfigOf('rollback', flags, undefined);
  const base: ServiceSpec = defined({
    name: flags.name ?? nameFromImage(image),
    mode: parseMode(
      flags.mode ?? (flags.schedule === undefined ? undefined : 'replicated-job'),
      flags.replicas,
      flags.maxConcurrent,
    ),
    task: {
      container: {
        image,
        ...(args.length === 0 ? {} : { args: [...args] }),
        ...(env.length === 0 ? {} : { env }),
      },
    },
    update,
    rollback,
    endpoint: flags.endpointMode === undefined ? undefined : { mode: flags.endpointMode as 'vip' },
  });
  const all = flags as Readonly<Record<string, unknown>>;
  const hosts = [...((all['host'] as readonly string[] | undefined) ?? []), ...(flags.addHost ?? [])];
  const withLists = applyListFlags(base, { ...all, host: hosts }, { add: '' });
  const spec = changeCapabilities(applySettingFlags(withLists, flags), flags);
  return { ...spec, task: applyTaskFlags(spec.task, flags) };
}

/** Derives a service name from an image: `registry:5000/shop/web:1.2@sha256:...` becomes `web`. */
export function nameFromImage(image: string): string {
  const last = image.split('@')[0]?.split('/').at(-1) ?? image;
  return last.split(':')[0] ?? last;
}
