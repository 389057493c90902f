import { asRebuild } from '@skep/compose';
import type { Plan, ServiceView, StackView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { parseBuildTimeout } from '../../flags/build.ts';
import { formatTerm } from '../../terminal/deployment-text.ts';
import { ago, note, print, printJson, printRaw, type ListOptions } from '../../terminal/output.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import { waitForDeploy } from '../../wait/stack-deploy.ts';
import { tasksOfRemoved, waitForTasksToStop } from '../../wait/task-stop.ts';
import { collect, type Command } from '../command.ts';
import { printListWithNotes } from '../list-notes.ts';
import { formatCounts } from '../service/replicas.ts';
import { printServices } from '../service/service.ts';
import { registerLogs } from '../task/logs.ts';
import { addTaskListOptions, printTasks, type TaskListOptions } from '../task/task.ts';
import { noteRemainingVolumes } from '../volume/placements.ts';
import { registerStackBackup } from './backup.ts';
import { printPlannedBuilds, withBuiltImages, withExistingImages } from './builds.ts';
import { assertSameFileSet } from './file-set.ts';
import { REBUILD_HELP, followSync, parseRebuild, buildSettingOf } from './git-builds.ts';
import { storedGit, withStoredSource } from './git-settings.ts';
import {
  addGitOptions,
  addSyncOptions,
  parseGitSource,
  parseSyncOptions,
  printDeployed,
  registerGit,
  type GitOptions,
} from './git.ts';
import { registerHistory } from './history.ts';
import { readInput, type FileOptions, type StackInput } from './input.ts';
import { registerStackMove } from './move.ts';
import { printDeferred, renderPlan } from './plan.ts';
import { registerStackRestore } from './restore.ts';
import { registerStopAndStart } from './stop.ts';
import { readTemplate, type TemplateOptions } from './template.ts';

interface PlanOptions extends FileOptions, GitOptions, TemplateOptions {
  readonly prune?: boolean;
  readonly reset?: boolean;
}

interface PreviewOptions extends PlanOptions {
  readonly resolveImage?: 'changed' | 'never';
}

interface DeployOptions extends PlanOptions, WaitFlags {
  readonly message?: string;
  readonly buildNode?: string;
  readonly buildTimeout?: string;
  readonly rebuild?: boolean;
}

export function registerStack(program: Command): void {
  const stack = program.command('stack').description('manage stacks');
  stack.addSubcommands({
    'plan diff': () => registerPlan(stack),
    deploy: () => registerDeploy(stack),
    rollback: () => registerRollback(stack),
    'stop start': () => registerStopAndStart(stack),
    backup: () => registerStackBackup(stack),
    restore: () => registerStackRestore(stack),
    move: () => registerStackMove(stack),
    'ls services ps': () => registerLists(stack),
    history: () => registerHistory(stack),
    'export config': () => registerRevisions(stack),
    git: () => registerGit(stack),
    logs: () => registerLogs(stack, 'stack'),
  });
  stack
    .command('rm <stack...>')
    .description('remove stacks and keep their volumes, with the generated secrets that these need')
    .examples('swarm stack rm shop')
    .waitOptions('for the tasks to stop')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const removed: ServiceView[] = [];
      const names: string[] = [];
      try {
        for (const name of args) {
          const { items } = await connection.client.call('listServices', { query: { stack: name } });
          await connection.client.call('removeStack', { params: { stack: name } });
          removed.push(...items);
          names.push(name);
          print(name);
        }
      } finally {
        // If a name is invalid, wait for the stacks before it and then report the error.
        if (removed.length > 0) {
          const tasks = tasksOfRemoved(connection, removed);
          await waitForTasksToStop(
            connection,
            { subject: names.join(', '), tasks, isRemoval: true },
            options,
          );
          await noteRemainingVolumes(connection.client, removed);
        }
      }
    });
}

const RESET_HELP = 'revert drift: undo changes made outside the Compose file since the last deploy';

function addFileOptions(command: Command): Command {
  return command
    .option(
      '-c, --compose-file <path>',
      'Compose file, or - for stdin; later files override earlier ones (repeatable; default: COMPOSE_FILE, or compose.yaml and compose.override.yaml)',
      collect,
    )
    .option('--template <name>', 'use an application template instead of a file (see "swarm template ls")')
    .option(
      '-e, --env <name=value>',
      'set a variable for interpolation; overrides the environment (repeatable)',
      collect,
    )
    .option(
      '--env-file <path>',
      'read variables from a file (repeatable; default: .env in the directory of the Compose file)',
      collect,
    )
    .option('--profile <name>', 'enable a Compose profile (repeatable)', collect)
    .option('--build', 'build the images of services that have a build section (default)')
    .option('--no-build', 'use existing images instead of building')
    .option('--no-prune', 'keep services that are no longer in the Compose file')
    .option('--reset', RESET_HELP);
}

/**
 * The options that a plan and its deploy share.
 */
function planOptions({ prune, reset }: PlanOptions): { prune?: false; reset?: true } {
  return { ...(prune === false ? { prune } : {}), ...(reset === true ? { reset } : {}) };
}

function registerPlan(stack: Command): void {
  for (const verb of ['plan', 'diff']) {
    const plan = stack
      .command(`${verb} <stack>`)
      .description(
        verb === 'plan'
          ? 'preview the changes of a deploy'
          : 'preview the changes of a deploy (same as "stack plan")',
      )
      .option(
        '--resolve-image <changed|never>',
        'look up changed images in their registries, or none (default: changed)',
      )
      .examples(`swarm stack ${verb} -c compose.yaml shop`);
    addGitOptions(addFileOptions(plan)).handle<PreviewOptions>(async ({ connection, options, args }) => {
      const lookups = options.resolveImage === 'never' ? { resolveImage: options.resolveImage } : {};
      const [name = ''] = args;
      const params = { stack: name };
      const template = await readTemplate(connection, name, options);
      const gitSource = parseGitSource(options);
      if (gitSource !== undefined) {
        const stored = await storedGit(connection, name);
        const body = withStoredSource({ ...gitSource, ...planOptions(options) }, stored);
        const setting = buildSettingOf(stored, options);
        printPlan(
          await connection.client.call('planStackGit', { params, body: { ...body, ...setting, ...lookups } }),
        );
        return;
      }
      const input = template ?? readInput(name, options);
      printPlannedBuilds(input);
      const text = await withExistingImages({ connection, stack: name, input });
      const body = { ...text, ...planOptions(options), ...lookups };
      printPlan(await connection.client.call('planStack', { params, body }), input);
    });
  }
}

function registerDeploy(stack: Command): void {
  const deploy = stack
    .command('deploy <stack>')
    .description('create or update a stack from Compose files, a Git repository or a template')
    .examples(
      'swarm stack deploy -c compose.yaml shop',
      'swarm stack deploy --template gitea -e HTTPS_DOMAIN=git.example.com code',
      'swarm stack deploy --git https://git.example/team/shop.git --ref main --poll-interval 5m shop',
    );
  addSyncOptions(addGitOptions(addFileOptions(deploy)))
    .option(
      '--build-node <name>',
      'node to build on (default: this host, or the default build node with --git or a remote manager)',
    )
    .option('--build-timeout <duration>', 'time limit of each build through a manager (default: 1h)')
    .option('--rebuild', REBUILD_HELP)
    .option('-m, --message <text>', 'deploy message for the stack history')
    .waitOptions('for the services to converge')
    .handle<DeployOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const template = await readTemplate(connection, name, options);
      const gitSource = parseGitSource(options);
      const wait = { stack: name, flags: options };
      const rebuild = parseRebuild(options);
      if (gitSource === undefined) {
        const read = template ?? readInput(name, options);
        if (template === undefined && options.composeFile === undefined) {
          const paths = read.texts?.map((text) => text.name) ?? [];
          await assertSameFileSet(connection.client, name, { ...read, paths });
        }
        const input = rebuild === true ? { ...read, builds: read.builds.map(asRebuild) } : read;
        const timeoutMs = parseBuildTimeout('--build-timeout', options.buildTimeout);
        const deploy = { connection, stack: name, input, placement: { node: options.buildNode, timeoutMs } };
        const text = await withBuiltImages(deploy, planOptions(options), options.quiet === true);
        const deployed = await connection.client.call('deployStack', {
          params: { stack: name },
          body: defined({ ...text, ...planOptions(options), message: options.message }),
        });
        print(renderPlan(deployed.plan, input.warnings));
        printDeferred(input.warnings, deployed.plan);
        // This is the only time that they are shown, because a secret cannot be read back.
        template?.generatedPasswords.forEach(note);
        await waitForDeploy(connection, wait, deployed);
      } else {
        const stored = await storedGit(connection, name);
        const body = {
          ...withStoredSource({ ...gitSource, ...planOptions(options) }, stored),
          ...defined({ pollIntervalMs: stored?.pollIntervalMs, rebuild }),
          ...parseSyncOptions(options),
          ...buildSettingOf(stored, options),
        };
        const response = connection.client.call('deployStackGit', { params: { stack: name }, body });
        const deployed = await followSync(connection, { stack: name, isQuiet: options.quiet }, response);
        printDeployed(deployed);
        await waitForDeploy(connection, wait, deployed);
      }
    });
}

interface RollbackOptions extends WaitFlags {
  readonly revision?: string;
  readonly dryRun?: boolean;
  readonly message?: string;
  readonly reset?: boolean;
}

function registerRollback(stack: Command): void {
  stack
    .command('rollback <stack>')
    .description('roll back a stack without running its migrations')
    .examples('swarm stack rollback --dry-run shop', 'swarm stack rollback --revision 3 shop')
    .option(
      '--revision <number>',
      'revision, as listed by "swarm stack history" (default: the last good one; required after a rollback)',
    )
    .option('--dry-run', 'show the plan without applying it')
    .option('-m, --message <text>', 'deploy message for the stack history')
    .option('--reset', RESET_HELP)
    .waitOptions('for the services to converge')
    .handle<RollbackOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const { client } = connection;
      const params = { stack: name };
      const target =
        options.revision === undefined
          ? { rollback: true as const }
          : { revision: parseRevision(options.revision) };
      const body = { ...target, ...planOptions(options) };
      if (options.dryRun === true) {
        printPlan(await client.call('planStack', { params, body }));
        return;
      }
      const { message } = options;
      const deployed = await client.call('deployStack', { params, body: defined({ ...body, message }) });
      print(renderPlan(deployed.plan));
      await waitForDeploy(connection, { stack: name, flags: options }, deployed);
    });
}

function parseRevision(text: string): number {
  const revision = Number(text);
  if (!/^\d+$/.test(text) || revision < 1 || !Number.isSafeInteger(revision)) {
    const message = `invalid --revision "${text}"; use a revision number from "swarm stack history"`;
    throw new SwarmError('invalid_argument', message);
  }
  return revision;
}

function printPlan(plan: Plan, { warnings = [], texts }: Partial<StackInput> = {}): void {
  print(renderPlan(plan, warnings, texts));
  printDeferred(warnings, plan);
  process.exitCode = plan.blockers.length === 0 ? 0 : 2;
}

function stoppedSuffix({ services, stoppedServices, sleepingServices }: StackView): string {
  if (stoppedServices === undefined) {
    return sleepingServices === undefined ? '' : ' (sleeping)';
  }
  return stoppedServices < services ? ' (partly stopped)' : ' (stopped)';
}

function registerLists(stack: Command): void {
  stack
    .command('ls')
    .description('list stacks')
    .examples('swarm stack ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listStacks', {});
      const nowMs = Date.now();
      await printListWithNotes<StackView>(
        connection.client,
        {
          kind: 'stack',
          key: ({ name }) => name,
          items,
          header: ['NAME', 'SERVICES', 'TASKS', 'REVISION', 'DEPLOYED', 'BY', 'RESULT'],
          row: (item) => [
            item.name,
            String(item.services),
            formatCounts(item) + stoppedSuffix(item),
            String(item.revision),
            ago(item.updatedAtMs, nowMs),
            item.deployedBy,
            formatTerm(item.deployment?.state),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    });
  stack
    .command('services <stack>')
    .description('list the services of a stack')
    .examples('swarm stack services shop')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options, args }) => {
      const { items } = await connection.client.call('listServices', { query: { stack: args[0] ?? '' } });
      await printServices(connection, items, options);
    });
  addTaskListOptions(
    stack.command('ps <stack>').description('list the tasks of a stack').examples('swarm stack ps shop'),
  ).handle<TaskListOptions>(({ connection, options, args }) =>
    printTasks(connection, { stack: args[0] ?? '' }, options),
  );
}

function registerRevisions(stack: Command): void {
  stack
    .command('export <stack>')
    .description('print the current state of a stack as a Compose file')
    .examples('swarm stack export shop > compose.yaml')
    .handle(async ({ connection, args }) => {
      const { source } = await connection.client.call('exportStack', { params: { stack: args[0] ?? '' } });
      printRaw(source);
    });
  stack
    .command('config <stack>')
    .description('print the Compose file that a stack was deployed from')
    .examples('swarm stack config --revision 3 shop')
    .option(
      '--revision <number>',
      'revision to print (default: the current one, or what is live after a rollback)',
    )
    .option('--json', 'print the file and its deploy data as JSON')
    .handle<{ revision?: string; json?: boolean }>(async ({ connection, options, args }) => {
      const view = await connection.client.call('getStackSource', {
        params: { stack: args[0] ?? '' },
        query: options.revision === undefined ? {} : { revision: parseRevision(options.revision) },
      });
      if (options.json === true) {
        printJson(view);
      } else {
        printRaw(view.source);
      }
    });
}
