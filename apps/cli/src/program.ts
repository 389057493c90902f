import { registerAccess } from './commands/access.ts';
import { registerAudit } from './commands/audit/audit.ts';
import { registerBuild } from './commands/build/build.ts';
import { registerBuilds } from './commands/build/builds.ts';
import { registerCertificate } from './commands/certificate/certificate.ts';
import { registerCluster } from './commands/cluster/cluster.ts';
import { registerRecovery } from './commands/cluster/recovery.ts';
import { registerSettings } from './commands/cluster/settings.ts';
import { Command } from './commands/command.ts';
import { registerCompletion } from './commands/completion.ts';
import { registerContext } from './commands/context.ts';
import { registerCp } from './commands/cp/cp.ts';
import { registerDeployment } from './commands/deployment.ts';
import { registerDocker } from './commands/docker/docker.ts';
import { registerDomain } from './commands/domain.ts';
import { registerEngine } from './commands/engine/engine.ts';
import { registerFloatingIp } from './commands/floating-ip.ts';
import { registerHeartbeat } from './commands/heartbeat.ts';
import { registerMachine } from './commands/machine/machine.ts';
import { registerMigrate } from './commands/migrate.ts';
import { registerNetwork } from './commands/network.ts';
import { registerNode } from './commands/node/node.ts';
import { registerRebalance } from './commands/node/rebalance.ts';
import { registerNotification } from './commands/notification.ts';
import { registerPayload } from './commands/payload/payload.ts';
import { registerSops, registerVault } from './commands/payload/secret-sources.ts';
import { registerPortForward } from './commands/port-forward/port-forward.ts';
import { registerPreview } from './commands/preview/preview.ts';
import { registerProject } from './commands/project/project.ts';
import { addAllProjects } from './commands/project/scope.ts';
import { registerProxy } from './commands/proxy.ts';
import { registerRegistry } from './commands/registry.ts';
import { registerSchedule } from './commands/schedule/schedule.ts';
import { registerService } from './commands/service/service.ts';
import { registerSilence } from './commands/silence.ts';
import { registerSso } from './commands/sso.ts';
import { registerStack } from './commands/stack/stack.ts';
import { registerTemplate } from './commands/stack/template-catalog.ts';
import { registerSystem } from './commands/system/system.ts';
import { registerExec } from './commands/task/exec.ts';
import { registerLogs } from './commands/task/logs.ts';
import { registerRun } from './commands/task/run.ts';
import { registerTask } from './commands/task/task.ts';
import { registerUpgrade } from './commands/upgrade/upgrade.ts';
import { registerVolume } from './commands/volume/volume.ts';
import { registerWhy } from './commands/why/why.ts';
import { allowBooleanValues } from './usage/boolean-flags.ts';
import { GENERAL_HELP } from './usage/general-help.ts';
import { convertUsageErrors } from './usage/usage.ts';
import { checkValues } from './usage/values.ts';
import { VERSION } from './version.ts';

/** Aliases that every command group accepts for its subcommands. */
const SUBCOMMAND_ALIASES: Readonly<Record<string, string>> = { ls: 'list', rm: 'remove' };

/**
 * Builds the command tree, which is also the source for completion and the reference pages. With `argv`, it builds only
 * the part that this command line needs.
 */
export function createProgram(argv: readonly string[] = []): Command {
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
    addCommands(program);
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

function addCommands(program: Command): void {
  program.addSubcommands({
    'init join leave join-token ca info': () => registerCluster(program),
    update: () => registerSettings(program),
    'unlock-key unlock backup restore': () => registerRecovery(program),
    node: () => registerNode(program),
    rebalance: () => registerRebalance(program),
    service: () => registerService(program),
    schedule: () => registerSchedule(program),
    stack: () => registerStack(program),
    deployment: () => registerDeployment(program),
    preview: () => registerPreview(program),
    template: () => registerTemplate(program),
    'task ps': () => registerTask(program),
    secret: () => registerPayload(program, 'secret'),
    config: () => registerPayload(program, 'config'),
    sops: () => registerSops(program),
    vault: () => registerVault(program),
    domain: () => registerDomain(program),
    proxy: () => registerProxy(program),
    'floating-ip': () => registerFloatingIp(program),
    network: () => registerNetwork(program),
    certificate: () => registerCertificate(program),
    registry: () => registerRegistry(program),
    notification: () => registerNotification(program),
    silence: () => registerSilence(program),
    heartbeat: () => registerHeartbeat(program),
    'container image': () => registerEngine(program),
    'volume recover': () => registerVolume(program),
    build: () => registerBuild(program),
    builds: () => registerBuilds(program),
    logs: () => registerLogs(program, 'any'),
    why: () => registerWhy(program),
    exec: () => registerExec(program),
    run: () => registerRun(program),
    'port-forward': () => registerPortForward(program),
    cp: () => registerCp(program),
    'events top system version doctor': () => registerSystem(program),
    upgrade: () => registerUpgrade(program),
    migrate: () => registerMigrate(program),
    'project role': () => registerProject(program),
    'user token setup-link': () => registerAccess(program),
    sso: () => registerSso(program),
    audit: () => registerAudit(program),
    docker: () => registerDocker(program),
    'context login logout': () => registerContext(program),
    machine: () => registerMachine(program),
    // Without a name, because it needs all other commands.
    '': () => registerCompletion(program),
  });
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
  addAllProjects(program);
  checkValues(program);
  allowBooleanValues(program);
  convertUsageErrors(program);
}
