import { defined, fail, ok, parseDurationMs, unwrap, type Result } from '@skep/kernel';
import { HostPermission } from '@skep/model';

import { parseHostPermissions } from '../../flags/host-permissions.ts';
import { print } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { printUnlockKey } from './recovery.ts';

interface SettingsOptions {
  readonly autolock?: string;
  readonly certExpiry?: string;
  readonly deployerPermissions?: string;
  readonly dispatcherHeartbeat?: string;
  readonly maskSensitiveValues?: string;
  readonly restrictLoopback?: string;
  readonly taskHistoryLimit?: string;
  readonly volumeFailover?: string;
}

const NS_PER_MS = 1_000_000;

/** Registers `swarm update`. */
export function registerSettings(program: Command): void {
  program
    .command('update')
    .description('update the cluster settings')
    .examples(
      'swarm update --dispatcher-heartbeat 5s',
      'swarm update --autolock true',
      'swarm update --volume-failover false',
      'swarm update --deployer-permissions host.paths,host.network',
    )
    .option('--autolock <true|false>', 'require the unlock key when a manager restarts')
    .option('--cert-expiry <duration>', 'validity period of node certificates (initially 90 days)')
    .option(
      '--deployer-permissions <permissions>',
      `host permissions of the deployer role: all, none, or a comma-separated list of ${HostPermission.options.join(', ')}`,
    )
    .option(
      '--dispatcher-heartbeat <duration>',
      'node heartbeat interval; tasks are rescheduled after 3 missed heartbeats (initially 1s)',
    )
    .option(
      '--mask-sensitive-values <true|false>',
      'hide environment values, command lines and config contents from viewers and operators',
    )
    .option(
      '--restrict-loopback <true|false>',
      'require the host.network permission for Git servers and registries on a loopback address',
    )
    .option('--task-history-limit <number>', 'number of tasks to retain per slot (initially 5)')
    .option(
      '--volume-failover <true|false>',
      "when a volume's node is unavailable, start its tasks on another node without the data (true), or wait (false)",
    )
    .handle<SettingsOptions>(async ({ connection, options }) => {
      await connection.client.call('patchCluster', { body: unwrap(settingsPatch(options)) });
      print('Swarm updated.');
      if (options.autolock === 'true') {
        await printUnlockKey(connection);
      }
    });
}

/** Converts flags to a merge patch of the cluster spec. */
export function settingsPatch(options: SettingsOptions): Result<Record<string, unknown>> {
  const { certExpiry, deployerPermissions, dispatcherHeartbeat, taskHistoryLimit } = options;
  const patch: Record<string, unknown> = defined({
    autoLockManagers: parseBoolean(options.autolock),
    ca: certExpiry === undefined ? undefined : { nodeCertExpiryNs: nanoseconds(certExpiry) },
    deployerPermissions:
      deployerPermissions === undefined ? undefined : parseHostPermissions(deployerPermissions),
    dispatcher:
      dispatcherHeartbeat === undefined ? undefined : { heartbeatPeriodNs: nanoseconds(dispatcherHeartbeat) },
    maskSensitiveValues: parseBoolean(options.maskSensitiveValues),
    orchestration:
      taskHistoryLimit === undefined ? undefined : { taskHistoryRetentionLimit: Number(taskHistoryLimit) },
    restrictLoopback: parseBoolean(options.restrictLoopback),
    volumeFailover: parseBoolean(options.volumeFailover),
  });
  return Object.keys(patch).length > 0
    ? ok(patch)
    : fail('invalid_argument', 'nothing to update; see "swarm update --help" for the settings');
}

const parseBoolean = (text?: string): boolean | undefined =>
  text === undefined ? undefined : text === 'true';

const nanoseconds = (duration: string): number => unwrap(parseDurationMs(duration)) * NS_PER_MS;
