import { Command } from './commands/command.ts';
import { allowBooleanValues } from './usage/boolean-flags.ts';
import { GENERAL_HELP } from './usage/general-help.ts';
import { convertUsageErrors } from './usage/usage.ts';
import { VERSION } from './version.ts';

/** Aliases that every command group accepts for its subcommands. */
const SUBCOMMAND_ALIASES: Readonly<Record<string, string>> = { ls: 'list', rm: 'remove' };

/**
 * Builds the command tree, which is also the source for completion and the reference pages. With `argv`, it builds only
 * the part that this command line needs.
 */
export async function createProgram(argv: readonly string[] = []): Promise<Command> {
  const program = new Command('swarm')
    .description('Skep: deploy services to a cluster of hosts')
    .option(
      '-H, --host <address>',
      'socket or manager to connect to, such as https://manager:8377 (default: the current context, or unix:///run/skep/skep.sock)',
    )
    .option('--token <token>', 'API token (default: from the context)')
    .option('--ca-file <file>', 'root CA certificate of the cluster (default: from the context)')
    .option('--context <name>', 'context to use (default: the current context)')
    .option('--project <name>', 'project to use (default: from the context)')
    .version(VERSION, '-v, --version', 'print the client version')
    .enablePositionalOptions()
    .addHelpText('after', GENERAL_HELP);
  program.nextWords = withoutGlobalOptions(program, argv);
  if (!['-v', '--version'].includes(program.nextWords[0] ?? '')) {
    await addCommands(program);
  }
  configureParsing(program);
  return program;
}

/** Skips the leading options that take a value. */
function withoutGlobalOptions(program: Command, words: readonly string[]): readonly string[] {
  const [flag, value] = (words[0] ?? '').split('=');
  const option = program.options.find(({ long, short }) => [long, short].includes(flag ?? ''));
  return option?.required === true
    ? withoutGlobalOptions(program, words.slice(value === undefined ? 2 : 1))
    : words;
}

/** Each dynamic import is a chunk of the bundle, so a command does not load the others. */
async function addCommands(program: Command): Promise<void> {
  const needed = program.neededOf({
    'init join leave join-token ca info': async () =>
      (await import('./commands/cluster/cluster.ts')).registerCluster(program),
    update: async () => (await import('./commands/cluster/settings.ts')).registerSettings(program),
    'unlock-key unlock backup restore': async () =>
      (await import('./commands/cluster/recovery.ts')).registerRecovery(program),
    node: async () => (await import('./commands/node/node.ts')).registerNode(program),
    rebalance: async () => (await import('./commands/node/rebalance.ts')).registerRebalance(program),
    service: async () => (await import('./commands/service/service.ts')).registerService(program),
    schedule: async () => (await import('./commands/schedule/schedule.ts')).registerSchedule(program),
    stack: async () => (await import('./commands/stack/stack.ts')).registerStack(program),
    deployment: async () => (await import('./commands/deployment.ts')).registerDeployment(program),
    preview: async () => (await import('./commands/preview/preview.ts')).registerPreview(program),
    template: async () => (await import('./commands/stack/template-catalog.ts')).registerTemplate(program),
    'task ps': async () => (await import('./commands/task/task.ts')).registerTask(program),
    secret: async () => (await import('./commands/payload/payload.ts')).registerPayload(program, 'secret'),
    config: async () => (await import('./commands/payload/payload.ts')).registerPayload(program, 'config'),
    sops: async () => (await import('./commands/payload/secret-sources.ts')).registerSops(program),
    vault: async () => (await import('./commands/payload/secret-sources.ts')).registerVault(program),
    domain: async () => (await import('./commands/domain.ts')).registerDomain(program),
    proxy: async () => (await import('./commands/proxy.ts')).registerProxy(program),
    'floating-ip': async () => (await import('./commands/floating-ip.ts')).registerFloatingIp(program),
    network: async () => (await import('./commands/network.ts')).registerNetwork(program),
    certificate: async () =>
      (await import('./commands/certificate/certificate.ts')).registerCertificate(program),
    registry: async () => (await import('./commands/registry.ts')).registerRegistry(program),
    notification: async () => (await import('./commands/notification.ts')).registerNotification(program),
    silence: async () => (await import('./commands/silence.ts')).registerSilence(program),
    heartbeat: async () => (await import('./commands/heartbeat.ts')).registerHeartbeat(program),
    'container image': async () => (await import('./commands/engine/engine.ts')).registerEngine(program),
    'volume recover': async () => (await import('./commands/volume/volume.ts')).registerVolume(program),
    build: async () => (await import('./commands/build/build.ts')).registerBuild(program),
    builds: async () => (await import('./commands/build/builds.ts')).registerBuilds(program),
    logs: async () => (await import('./commands/task/logs.ts')).registerLogs(program, 'any'),
    why: async () => (await import('./commands/why/why.ts')).registerWhy(program),
    exec: async () => (await import('./commands/task/exec.ts')).registerExec(program),
    run: async () => (await import('./commands/task/run.ts')).registerRun(program),
    'port-forward': async () =>
      (await import('./commands/port-forward/port-forward.ts')).registerPortForward(program),
    cp: async () => (await import('./commands/cp/cp.ts')).registerCp(program),
    'events top system version doctor': async () =>
      (await import('./commands/system/system.ts')).registerSystem(program),
    upgrade: async () => (await import('./commands/upgrade/upgrade.ts')).registerUpgrade(program),
    migrate: async () => (await import('./commands/migrate.ts')).registerMigrate(program),
    'project role': async () => (await import('./commands/project/project.ts')).registerProject(program),
    'user token setup-link': async () => (await import('./commands/access.ts')).registerAccess(program),
    sso: async () => (await import('./commands/sso.ts')).registerSso(program),
    audit: async () => (await import('./commands/audit/audit.ts')).registerAudit(program),
    docker: async () => (await import('./commands/docker/docker.ts')).registerDocker(program),
    'context login logout': async () => (await import('./commands/context.ts')).registerContext(program),
    machine: async () => (await import('./commands/machine/machine.ts')).registerMachine(program),
    // Without a name, because it needs all other commands.
    '': async () => (await import('./commands/completion.ts')).registerCompletion(program),
  });
  for (const register of needed) {
    await register();
  }
  (await import('./commands/project/scope.ts')).addAllProjects(program);
  (await import('./usage/values.ts')).checkValues(program);
}

function configureParsing(program: Command): void {
  for (const group of program.commands) {
    for (const command of [group, ...group.commands]) {
      const alias = command === group ? undefined : SUBCOMMAND_ALIASES[command.name()];
      if (alias !== undefined) {
        command.alias(alias);
      }
      // Flags after the first argument belong to the container's command: `service create nginx sh -c ...`.
      if (
        command.registeredArguments.some((argument) => argument.variadic && argument.name() === 'command')
      ) {
        command.passThroughOptions();
      }
    }
    group.enablePositionalOptions();
  }
  allowBooleanValues(program);
  convertUsageErrors(program);
}
