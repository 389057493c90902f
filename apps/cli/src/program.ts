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
import { acceptLegacyNames } from './usage/legacy-names.ts';
import { convertUsageErrors } from './usage/usage.ts';
import { checkValues } from './usage/values.ts';
import { VERSION } from './version.ts';

/** Aliases that every command group accepts for its subcommands. */
const SUBCOMMAND_ALIASES: Readonly<Record<string, string>> = { ls: 'list', rm: 'remove' };

/** Builds the command tree, which is also the source for completion and the reference pages. */
export function createProgram(): Command {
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
  registerCluster(program);
  registerSettings(program);
  registerRecovery(program);
  registerNode(program);
  registerRebalance(program);
  registerService(program);
  registerSchedule(program);
  registerStack(program);
  registerDeployment(program);
  registerPreview(program);
  registerTemplate(program);
  registerTask(program);
  registerPayload(program, 'secret');
  registerPayload(program, 'config');
  registerSops(program);
  registerVault(program);
  registerDomain(program);
  registerProxy(program);
  registerFloatingIp(program);
  registerNetwork(program);
  registerCertificate(program);
  registerRegistry(program);
  registerNotification(program);
  registerSilence(program);
  registerHeartbeat(program);
  registerEngine(program);
  registerVolume(program);
  registerBuild(program);
  registerBuilds(program);
  registerLogs(program, 'any');
  registerWhy(program);
  registerExec(program);
  registerRun(program);
  registerPortForward(program);
  registerCp(program);
  registerSystem(program);
  registerUpgrade(program);
  registerMigrate(program);
  registerProject(program);
  registerAccess(program);
  registerSso(program);
  registerAudit(program);
  registerDocker(program);
  registerContext(program);
  registerMachine(program);
  registerCompletion(program);
  configureParsing(program);
  return program;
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
  acceptLegacyNames(program);
  convertUsageErrors(program);
}
