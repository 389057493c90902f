import type { ServiceView } from '@skep/contract';
import { formatHost, SwarmError } from '@skep/kernel';
import type { PortConfig } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { parseCount } from '../../flags/parse.ts';
import { noteWarnings, print, printRaw, shortId, type ListOptions } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import { tasksOfRemoved, waitForTasksToStop } from '../../wait/task-stop.ts';
import type { Command } from '../command.ts';
import { toQuery } from '../filters.ts';
import { printListWithNotes } from '../list-notes.ts';
import { imageTitle } from '../task/image-title.ts';
import { registerLogs } from '../task/logs.ts';
import { addTaskListOptions, printServiceTasks, type TaskListOptions } from '../task/task.ts';
import { noteRemainingVolumes } from '../volume/placements.ts';
import { registerAutoscale } from './autoscale.ts';
import { registerServiceCreate } from './create.ts';
import { formatReplicas } from './replicas.ts';
import { registerRevisions } from './revisions.ts';
import { registerRollout } from './rollout.ts';
import { registerStagedUpdates } from './staged-update.ts';
import { registerServiceUpdate } from './update.ts';
import { registerWebhook } from './webhook.ts';

const FILTERS = ['name', 'id', 'label', 'mode'];

export function registerService(program: Command): void {
  const service = program.command('service').description('manage services');
  service.addSubcommands({
    create: () => registerServiceCreate(service),
    update: () => registerServiceUpdate(service),
    ls: () => registerLs(service),
    'inspect export ps': () => registerInspectAndPs(service),
    scale: () => registerScale(service),
    autoscale: () => registerAutoscale(service),
    'history rollback': () => registerRevisions(service),
    'pause pull resume': () => registerRollout(service),
    rollout: () => registerStagedUpdates(service),
    webhook: () => registerWebhook(service),
    'restart rm': () => registerRestartAndRm(service),
    logs: () => registerLogs(service, 'service'),
  });
}

function registerLs(service: Command): void {
  service
    .command('ls')
    .description('list services')
    .examples('swarm service ls', "swarm service ls --format '{{.Name}} {{.Replicas}}'")
    .filterOption(FILTERS)
    .listOptions()
    .handle<ListOptions & { filter?: string[] }>(async ({ connection, options }) => {
      const filters = toQuery(options.filter, FILTERS);
      const { items } = await connection.client.call('listServices', { query: filters });
      await printServices(connection, items, options);
    });
}

export async function printServices(
  { client }: Connection,
  items: readonly ServiceView[],
  options: ListOptions,
): Promise<void> {
  const isTable = (options.format ?? 'table') === 'table';
  await printListWithNotes<ServiceView>(
    client,
    {
      kind: 'service',
      key: ({ spec }) => spec.name,
      defaultNote: ({ why }) => why?.headline,
      items,
      header: ['ID', 'NAME', 'MODE', 'REPLICAS', 'IMAGE', 'PORTS'],
      row: (service) => {
        const { id, spec, endpoint } = service;
        return [
          shortId(id),
          spec.name,
          spec.mode.type,
          formatReplicas(service, Date.now()),
          isTable ? imageTitle(spec.task.container.image) : spec.task.container.image,
          (endpoint?.ports ?? []).map(formatPort).join(', '),
        ];
      },
      id: ({ id }) => shortId(id),
    },
    options,
  );
}

function formatPort({
  publishedPort,
  targetPort,
  protocol,
  publishMode,
  hostIp = 'host',
}: PortConfig): string {
  const from = publishMode === 'ingress' ? '*' : formatHost(hostIp);
  return `${from}:${String(publishedPort ?? 0)}->${String(targetPort)}/${protocol}`;
}

function registerInspectAndPs(service: Command): void {
  service
    .command('inspect <service...>')
    .description('show detailed information on services')
    .examples("swarm service inspect --format '{{.Spec.Task.Container.Image}}' web")
    .handleInspect(({ client }, name) => client.call('getService', { params: { service: name } }));
  service
    .command('export <service>')
    .description(
      'print a service as a Compose file; deploying that file to the original stack removes the other services of the stack',
    )
    .examples('swarm service export web > compose.yaml')
    .handle(async ({ connection, args }) => {
      const { source } = await connection.client.call('exportService', {
        params: { service: args[0] ?? '' },
      });
      printRaw(source);
    });
  addTaskListOptions(
    service
      .command('ps <service...>')
      .description('list the tasks of services')
      .examples('swarm service ps web'),
  ).handle<TaskListOptions>(({ connection, options, args }) => printServiceTasks(connection, args, options));
}

function registerScale(service: Command): void {
  service
    .command('scale <service=replicas...>')
    .description('scale replicated services')
    .examples('swarm service scale web=6 api=2')
    .waitOptions('for the services to converge')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const targets = args.map((text) => {
        const [name = '', count = ''] = text.split(/=(?=[^=]*$)/);
        if (name === '' || count === '') {
          throw new SwarmError(
            'invalid_argument',
            `invalid argument "${text}"; expected <service>=<replicas>, such as web=3`,
          );
        }
        return { name, replicas: parseCount(`"${text}"`, count) ?? 0 };
      });
      const scaled: ServiceView[] = [];
      for (const { name, replicas } of targets) {
        const params = { service: name };
        const { item, warnings } = await connection.client.call('scaleService', {
          params,
          body: { replicas },
        });
        noteWarnings(warnings);
        scaled.push(item);
        print(`${name} scaled to ${String(replicas)}`);
      }
      await waitForConvergence(connection, scaled, options);
    });
}

function registerRestartAndRm(service: Command): void {
  service
    .command('restart <service...>')
    .description('replace all tasks of services with a rolling update')
    .examples('swarm service restart web')
    .waitOptions('for the restart to complete')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const restarted: ServiceView[] = [];
      for (const name of args) {
        restarted.push((await connection.client.call('restartService', { params: { service: name } })).item);
        print(name);
      }
      await waitForConvergence(connection, restarted, options);
    });
  service
    .command('rm <service...>')
    .description('remove services')
    .examples('swarm service rm web api')
    .waitOptions('for the tasks to stop')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const removed: ServiceView[] = [];
      for (const name of args) {
        const params = { service: name };
        removed.push(await connection.client.call('getService', { params }));
        await connection.client.call('removeService', { params });
        print(name);
      }
      const what = removed.map(({ spec }) => spec.name).join(', ');
      const tasks = tasksOfRemoved(connection, removed);
      await waitForTasksToStop(connection, { subject: what, tasks, isRemoval: true }, options);
      await noteRemainingVolumes(connection.client, removed);
    });
}
