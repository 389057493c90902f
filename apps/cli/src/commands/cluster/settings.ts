import { defined, fail, ok, parseDurationMs, replacingPatch, unwrap, type Result } from '@skep/kernel';
import { HostPermission, type Cluster } from '@skep/model';

import { parseHostPermissions } from '../../flags/host-permissions.ts';
import { keyValues, compact, parseBytesFlag, parseMilliseconds, parseNanoCpus } from '../../flags/parse.ts';
import { parseReservedPorts } from '../../flags/reserved-ports.ts';
import { print } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { addPoolOptions, poolSettingsOf, type PoolFlags } from './pool-flags.ts';
import { printUnlockKey } from './recovery.ts';

interface SettingsOptions extends PoolFlags {
  readonly alertCpu?: string;
  readonly alertDisk?: string;
  readonly alertMemory?: string;
  readonly alertServiceCpu?: string;
  readonly alertServiceMemory?: string;
  readonly alertDuration?: string;
  readonly autolock?: string;
  readonly certExpiry?: string;
  readonly deployerPermissions?: string;
  readonly dispatcherHeartbeat?: string;
  readonly encryptNetworks?: string;
  readonly networkKeyInterval?: string;
  readonly historyRetention?: string;
  readonly logDriver?: string;
  readonly logOpt?: readonly string[];
  readonly logRetention?: string;
  readonly logRetentionSize?: string;
  readonly maskSensitiveValues?: string;
  readonly requireSecondFactor?: string;
  readonly publishIpv6?: string;
  readonly portReadiness?: string;
  readonly startFirst?: string;
  readonly strictNodeAddresses?: string;
  readonly pinDigests?: string;
  readonly reservedPorts?: string;
  readonly portTakeoverDelay?: string;
  readonly restrictLoopback?: string;
  readonly systemReservedCpu?: string;
  readonly systemReservedMemory?: string;
  readonly taskHistoryLimit?: string;
  readonly volumeFailover?: string;
  readonly disconnectTimeout?: string;
  readonly adoptionWindow?: string;
  readonly failoverHold?: string;
  readonly networkVolumeFailover?: string;
}

const NS_PER_MS = 1_000_000;

/** Registers `swarm update`. */
export function registerSettings(program: Command): void {
  const command = addReleaseOptions(
    addPortOptions(addPoolOptions(addAccessOptions(program.command('update')))),
  );
  addEncryptionOptions(
    addAlertOptions(addReservationOptions(addFailoverOptions(addRetentionOptions(command)))),
  )
    .description('update the cluster settings')
    .examples(
      'swarm update --dispatcher-heartbeat 5s',
      'swarm update --autolock true',
      'swarm update --alert-memory 85 --alert-duration 5m',
      'swarm update --volume-failover false',
      'swarm update --disconnect-timeout 30m --failover-hold 10m',
      'swarm update --encrypt-networks true',
      'swarm update --reserved-ports 5432,9100-9110/tcp',
      'swarm update --log-opt max-size=50m --log-opt max-file=3',
      'swarm update --log-retention 30d --log-retention-size 5g',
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
      'node heartbeat interval; failover starts after 3 missed heartbeats (initially 1s)',
    )
    .option(
      '--log-driver <name>',
      'default logging driver of new containers; replaces its options (initially json-file)',
    )
    .option(
      '--log-opt <key=value>',
      'set an option of the default logging driver (repeatable); max-size=-1 means unlimited',
      collect,
    )
    .option(
      '--publish-ipv6 <true|false>',
      "open the published ports of services on the nodes' IPv6 addresses",
    )
    .option(
      '--restrict-loopback <true|false>',
      'require the host.network permission for Git servers and registries on a loopback address',
    )
    .option('--task-history-limit <number>', 'number of tasks to retain per slot (initially 5)')
    .handle<SettingsOptions>(async ({ connection, options }) => {
      const { client } = connection;
      const current = options.logDriver === undefined ? undefined : await client.call('getCluster', {});
      const body = unwrap(settingsPatch(options, current?.logDriver));
      await client.call('patchCluster', { body });
      print('Swarm updated.');
      if (body['logDriver'] !== undefined) {
        print(
          'The log settings apply to new containers. To recreate the tasks of a service, run "swarm service update --force SERVICE".',
        );
      }
      if (options.encryptNetworks !== undefined) {
        print(
          'The default applies to new networks. On existing ones, it encrypts only the traffic of nodes with a public address.',
        );
      }
      if (options.defaultAddrPool !== undefined) {
        print(
          'The pools apply to new networks, and to new tasks on ingress. Run "swarm doctor" to check the others.',
        );
      }
      if (options.autolock === 'true') {
        await printUnlockKey(connection);
      }
    });
}

function addRetentionOptions(command: Command): Command {
  return command
    .option(
      '--log-retention <duration>',
      'how long to keep the logs of ended tasks; 0 deletes them (initially 7d)',
    )
    .option(
      '--log-retention-size <bytes>',
      'size limit of the logs of ended tasks on each node (initially 1g)',
    )
    .option(
      '--history-retention <duration>',
      'how long to keep events and the revisions of removed services and stacks; 0 keeps them forever (initially 90d)',
    );
}

function addFailoverOptions(command: Command): Command {
  return command
    .option(
      '--adoption-window <duration>',
      'how long a node can be down and still get its replaced tasks back (initially 10m)',
    )
    .option(
      '--disconnect-timeout <duration>',
      'how long a node keeps its tasks while only other nodes can reach it; 0 fails over at once (initially 10m)',
    )
    .option(
      '--failover-hold <duration>',
      'how long failover waits when most nodes are down together; 0 turns it off (initially 5m)',
    )
    .option(
      '--network-volume-failover <true|false>',
      'replace the single writer of a network or plugin volume while it may still run (true), or wait (false)',
    )
    .option(
      '--volume-failover <true|false>',
      "when a volume's node is unavailable, start its tasks on another node without the data (true), or wait (false)",
    );
}

function addPortOptions(command: Command): Command {
  return command
    .option(
      '--reserved-ports <port-ranges>',
      'host ports that cannot be published: none, or a comma-separated list of PORT[-PORT][/PROTOCOL]; replaces the list',
    )
    .option(
      '--port-takeover-delay <duration>',
      'how long a service waits for a port that a host process has released (initially 2m)',
    );
}

function addReleaseOptions(command: Command): Command {
  return command
    .option(
      '--port-readiness <true|false>',
      'send traffic to a new task only once its port accepts connections',
    )
    .option(
      '--start-first <true|false>',
      'update services with a domain and no exclusive resource start-first by default',
    )
    .option('--pin-digests <true|false>', 'run the same image digest in all tasks of a revision');
}

function addEncryptionOptions(command: Command): Command {
  return command
    .option('--encrypt-networks <true|false>', 'encrypt new overlay networks by default')
    .option(
      '--strict-node-addresses <true|false>',
      'accept VXLAN packets only from nodes, and reject joins that fail their checks',
    )
    .option(
      '--network-key-interval <duration>',
      'age at which a node rotates its WireGuard key (initially 12h)',
    );
}

function addReservationOptions(command: Command): Command {
  return command
    .option(
      '--system-reserved-cpu <cpus>',
      'CPUs reserved for Skep on each node, up to a quarter of its capacity (initially 0.25)',
    )
    .option(
      '--system-reserved-memory <bytes>',
      'memory reserved for Skep on each node, up to a quarter of its capacity (initially 512m)',
    );
}

function addAccessOptions(command: Command): Command {
  return command
    .option(
      '--mask-sensitive-values <true|false>',
      'hide environment values, command lines and config contents from viewers and operators',
    )
    .option(
      '--require-second-factor <off|admins|all>',
      'local users who need a second factor; those without one are signed out and must set one up',
    );
}

function addAlertOptions(command: Command): Command {
  return command
    .option(
      '--alert-cpu <percent>',
      'CPU usage of a node that raises an alert; 0 turns it off (initially 90)',
    )
    .option('--alert-disk <percent>', 'disk usage of a node that raises an alert (initially 90)')
    .option(
      '--alert-memory <percent>',
      'memory usage of a node that raises an alert; 0 turns it off (initially 90)',
    )
    .option(
      '--alert-service-cpu <percent>',
      "share of a task's CPU limit that raises an alert; 0 turns it off (initially 0)",
    )
    .option(
      '--alert-service-memory <percent>',
      "share of a task's memory limit that raises an alert; 0 turns it off (initially 90)",
    )
    .option(
      '--alert-duration <duration>',
      'how long the usage must stay high before an alert (initially 10m)',
    );
}

const parsePercent = (text?: string): number | undefined =>
  text === undefined ? undefined : Number.parseInt(text, 10);

/** Converts flags to a merge patch of the cluster spec. */
export function settingsPatch(
  options: SettingsOptions,
  currentDriver?: Cluster['logDriver'],
): Result<Record<string, unknown>> {
  const { certExpiry, deployerPermissions, dispatcherHeartbeat, taskHistoryLimit } = options;
  const patch: Record<string, unknown> = defined({
    ...poolSettingsOf(options),
    alertThresholds: compact({
      cpuPercent: parsePercent(options.alertCpu),
      diskPercent: parsePercent(options.alertDisk),
      memoryPercent: parsePercent(options.alertMemory),
      serviceCpuPercent: parsePercent(options.alertServiceCpu),
      serviceMemoryPercent: parsePercent(options.alertServiceMemory),
      durationMs: parseMilliseconds('--alert-duration', options.alertDuration),
    }),
    autoLockManagers: parseBoolean(options.autolock),
    ca: certExpiry === undefined ? undefined : { nodeCertExpiryNs: nanoseconds(certExpiry) },
    deployerPermissions:
      deployerPermissions === undefined ? undefined : parseHostPermissions(deployerPermissions),
    dispatcher:
      dispatcherHeartbeat === undefined ? undefined : { heartbeatPeriodNs: nanoseconds(dispatcherHeartbeat) },
    encryptNetworks: parseBoolean(options.encryptNetworks),
    failover: compact({
      disconnectTimeoutMs: parseMilliseconds('--disconnect-timeout', options.disconnectTimeout),
      adoptionWindowMs: parseMilliseconds('--adoption-window', options.adoptionWindow),
      holdTimeoutMs: parseMilliseconds('--failover-hold', options.failoverHold),
      networkVolumes: parseBoolean(options.networkVolumeFailover),
    }),
    networkKeyIntervalMs: parseMilliseconds('--network-key-interval', options.networkKeyInterval),
    historyRetentionMs: parseMilliseconds('--history-retention', options.historyRetention),
    logDriver: logDriverPatch(options, currentDriver),
    logRetention: compact({
      periodMs: parseMilliseconds('--log-retention', options.logRetention),
      maxBytes: parseBytesFlag('--log-retention-size', options.logRetentionSize),
    }),
    maskSensitiveValues: parseBoolean(options.maskSensitiveValues),
    orchestration:
      taskHistoryLimit === undefined ? undefined : { taskHistoryRetentionLimit: Number(taskHistoryLimit) },
    publishIpv6: parseBoolean(options.publishIpv6),
    portReadiness: parseBoolean(options.portReadiness),
    startFirst: parseBoolean(options.startFirst),
    strictNodeAddresses: parseBoolean(options.strictNodeAddresses),
    pinDigests: parseBoolean(options.pinDigests),
    reservedPorts: parseReservedPorts(options.reservedPorts),
    portTakeoverDelayMs: parseMilliseconds('--port-takeover-delay', options.portTakeoverDelay),
    requireSecondFactor: options.requireSecondFactor,
    restrictLoopback: parseBoolean(options.restrictLoopback),
    systemReserved: compact({
      nanoCpus: parseNanoCpus('--system-reserved-cpu', options.systemReservedCpu),
      memoryBytes: parseBytesFlag('--system-reserved-memory', options.systemReservedMemory),
    }),
    volumeFailover: parseBoolean(options.volumeFailover),
  });
  return Object.keys(patch).length > 0
    ? ok(patch)
    : fail('invalid_argument', 'nothing to update; see "swarm update --help" for the settings');
}

/** As for a service, `--log-driver` replaces the driver and all its options, and `--log-opt` alone changes options. */
function logDriverPatch(
  { logDriver: name, logOpt }: SettingsOptions,
  current: object = {},
): object | undefined {
  const options = keyValues(logOpt);
  if (name !== undefined) {
    return replacingPatch(current, { name, options });
  }
  return logOpt === undefined ? undefined : { options };
}

const parseBoolean = (text?: string): boolean | undefined =>
  text === undefined ? undefined : text === 'true';

const nanoseconds = (duration: string): number => unwrap(parseDurationMs(duration)) * NS_PER_MS;
