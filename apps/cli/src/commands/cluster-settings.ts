import type { Command } from 'commander';

import { defined, fail, ok, parseDurationMs, unwrap, type Result } from '@skep/kernel';
import { HostRight } from '@skep/model';

import { print } from '../output.ts';
import { action } from '../run.ts';
import { parseHostRights } from './host-rights.ts';
import { printUnlockKey } from './recovery.ts';

interface SettingsOptions {
  readonly autolock?: string;
  readonly certExpiry?: string;
  readonly deployerRights?: string;
  readonly dispatcherHeartbeat?: string;
  readonly maskSensitiveValues?: string;
  readonly restrictLoopback?: string;
  readonly taskHistoryLimit?: string;
  readonly volumeFailover?: string;
}

const NS_PER_MS = 1_000_000;

/** `swarm update`. */
export function registerSettings(program: Command): void {
  program
    .command('update')
    .description('change settings of the cluster')
    .option(
      '--autolock <true|false>',
      'true: managers need the unlock key after each start; false: they do not',
    )
    .option('--cert-expiry <duration>', 'how long certificates of nodes are valid (90 days at first)')
    .option(
      '--deployer-rights <rights>',
      `what services of deployers may do to the hosts: ${HostRight.options.join(',')}, or some of them, all, none`,
    )
    .option(
      '--dispatcher-heartbeat <duration>',
      'how often nodes say that they are there; after three that did not come, their tasks are replaced (1s at first)',
    )
    .option(
      '--mask-sensitive-values <true|false>',
      'hide environment values, command lines and config contents from viewers and operators',
    )
    .option(
      '--restrict-loopback <true|false>',
      "require host.network for git servers and registries on a host's loopback",
    )
    .option('--task-history-limit <number>', 'how many former tasks are kept for each replica')
    .option(
      '--volume-failover <true|false>',
      'when the node of a volume is unavailable, start its tasks elsewhere without the data (true), or wait (false)',
    )
    .action(
      action<SettingsOptions>(async ({ connection, options }) => {
        await connection.client.call('patchCluster', { body: unwrap(settingsPatch(options)) });
        print('Swarm updated.');
        if (options.autolock === 'true') {
          await printUnlockKey(connection);
        }
      }),
    );
}

/** The merge patch of the cluster's spec that flags ask for. */
export function settingsPatch(options: SettingsOptions): Result<Record<string, unknown>> {
  const { autolock, certExpiry, deployerRights, dispatcherHeartbeat, taskHistoryLimit, volumeFailover } =
    options;
  const patch: Record<string, unknown> = defined({
    autoLockManagers: autolock === undefined ? undefined : autolock === 'true',
    ca: certExpiry === undefined ? undefined : { nodeCertExpiryNs: nanoseconds(certExpiry) },
    deployerRights: deployerRights === undefined ? undefined : parseHostRights(deployerRights),
    dispatcher:
      dispatcherHeartbeat === undefined ? undefined : { heartbeatPeriodNs: nanoseconds(dispatcherHeartbeat) },
    maskSensitiveValues:
      options.maskSensitiveValues === undefined ? undefined : options.maskSensitiveValues === 'true',
    orchestration:
      taskHistoryLimit === undefined ? undefined : { taskHistoryRetentionLimit: Number(taskHistoryLimit) },
    restrictLoopback: switchOf(options.restrictLoopback),
    volumeFailover: volumeFailover === undefined ? undefined : volumeFailover === 'true',
  });
  return Object.keys(patch).length > 0
    ? ok(patch)
    : fail('invalid_argument', 'no setting is named; swarm update --help lists them');
}

const switchOf = (text?: string): boolean | undefined => (text === undefined ? undefined : text === 'true');

const nanoseconds = (duration: string): number => unwrap(parseDurationMs(duration)) * NS_PER_MS;
