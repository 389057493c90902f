import { Controller, Inject } from '@nestjs/common';
import type { ClusterRow, JoinTokensView, RaftView, RequestOf, ResponseOf } from '@skep/contract';
import { syncUnlockKey, type ControlPlane } from '@skep/controlplane';
import { fieldChanges, summarize } from '@skep/controlplane/audit';
import { type RandomBytes, isRecord, mergePatch } from '@skep/kernel';
import { Cluster, ClusterSpec, DEFAULT_LOG_DRIVER, failoverSettingsOf, logSettingsOf } from '@skep/model';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { DEFAULT_NETWORK_KEY_INTERVAL_MS } from '@skep/model/network-encryption';
import { DEFAULT_SYSTEM_RESERVED } from '@skep/model/system-reserved';
import { rotateNetworkKeys, updateCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { z } from 'zod';

import { AuditLog } from '../../audit/audit-log.ts';
import { Writer, toUpdateContext } from '../../audit/writer.ts';
import { findNode } from '../../core/lookup.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { RaftReporter } from '../../health/raft-reporter.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { validateValue } from '../../request/validate.ts';
import { toClusterView } from '../../views/views.ts';

/** The settings that are not part of the spec. */
const ExtraSettings = Cluster.pick({
  volumeFailover: true,
  restrictLoopback: true,
  publishIpv6: true,
  portReadiness: true,
  startFirst: true,
  pinDigests: true,
  reservedPorts: true,
  portTakeoverDelayMs: true,
  historyRetentionMs: true,
  strictNodeAddresses: true,
  maskSensitiveValues: true,
  requireSecondFactor: true,
  encryptNetworks: true,
  networkKeyIntervalMs: true,
  caForceRotate: true,
  addressPools: true,
  subnetPrefixLength: true,
})
  .extend({ deployerPermissions: Cluster.shape.deployerRights })
  .partial()
  .strip();

const LogFields = Cluster.pick({ logDriver: true, logRetention: true }).partial();

const AlertFields = Cluster.pick({ alertThresholds: true });

const FailoverFields = Cluster.pick({ failover: true });
const ReservationFields = Cluster.pick({ systemReserved: true });

function settingsOf(cluster: ClusterRow): unknown {
  const { spec, deployerPermissions, volumeFailover, restrictLoopback, maskSensitiveValues } = cluster;
  // An empty object makes the audit entry name each field that is set for the first time.
  const { driver, retention: logRetention } = logSettingsOf(cluster);
  const logDriver = { options: {}, ...driver };
  return {
    ...spec,
    deployerPermissions,
    volumeFailover,
    failover: cluster.failover,
    addressPools: cluster.addressPools,
    subnetPrefixLength: cluster.subnetPrefixLength,
    restrictLoopback,
    publishIpv6: cluster.publishIpv6,
    portReadiness: cluster.portReadiness,
    startFirst: cluster.startFirst,
    pinDigests: cluster.pinDigests,
    reservedPorts: cluster.reservedPorts ?? [],
    portTakeoverDelayMs: cluster.portTakeoverDelayMs,
    historyRetentionMs: cluster.historyRetentionMs,
    strictNodeAddresses: cluster.strictNodeAddresses,
    maskSensitiveValues,
    requireSecondFactor: cluster.requireSecondFactor ?? 'off',
    encryptNetworks: cluster.encryptNetworks ?? false,
    networkKeyIntervalMs: cluster.networkKeyIntervalMs ?? DEFAULT_NETWORK_KEY_INTERVAL_MS,
    logDriver,
    logRetention,
    systemReserved: cluster.systemReserved,
    alertThresholds: cluster.alertThresholds ?? DEFAULT_ALERT_THRESHOLDS,
  };
}

/** Returns the log settings that a patch changes. `null` restores the default. */
function patchedLogFields(
  cluster: Cluster,
  { logDriver, logRetention }: Record<string, unknown>,
): z.output<typeof LogFields> {
  const driver = cluster.logDriver;
  const { retention } = logSettingsOf(cluster);
  // The options of one driver are invalid for another.
  const isOtherDriver = isRecord(logDriver) && (logDriver['name'] ?? driver.name) !== driver.name;
  const merge = (current: object, patch: unknown, initial: object): unknown =>
    patch === undefined ? undefined : patch === null ? initial : mergePatch(current, patch);
  return validateValue(LogFields, {
    logDriver: merge(isOtherDriver ? {} : driver, logDriver, DEFAULT_LOG_DRIVER),
    logRetention: merge(retention, logRetention, logSettingsOf(undefined).retention),
  });
}

/** Returns the alert thresholds if a patch changes them. */
function patchedAlertFields(
  { alertThresholds: current = DEFAULT_ALERT_THRESHOLDS }: Cluster,
  { alertThresholds: patch }: Record<string, unknown>,
): Pick<Cluster, 'alertThresholds'> {
  const alertThresholds = mergeWithDefaults(current, patch, DEFAULT_ALERT_THRESHOLDS);
  return patch === undefined ? {} : validateValue(AlertFields, { alertThresholds });
}

/** Returns the failover settings that a patch names. `null` restores the default, for one or for all. */
function patchedFailoverFields({ failover: patch }: Record<string, unknown>): Pick<Cluster, 'failover'> {
  const initial: Record<string, unknown> = failoverSettingsOf(undefined);
  const failover = isRecord(patch)
    ? Object.fromEntries(Object.entries(patch).map(([key, value]) => [key, value ?? initial[key]]))
    : patch;
  return validateValue(FailoverFields, { failover: failover === null ? initial : failover });
}

/** Returns the system reservation if a patch changes it. */
function patchedReservation(
  { systemReserved: current }: Cluster,
  { systemReserved: patch }: Record<string, unknown>,
): Partial<Pick<Cluster, 'systemReserved'>> {
  const systemReserved = mergeWithDefaults(current, patch, DEFAULT_SYSTEM_RESERVED);
  return patch === undefined ? {} : validateValue(ReservationFields, { systemReserved });
}

/** Applies a merge patch in which `null` restores the default of one field or of all. */
function mergeWithDefaults(current: object, patch: unknown, defaults: object): unknown {
  const merged = patch === null ? {} : mergePatch(current, patch);
  return isRecord(merged) ? { ...defaults, ...merged } : merged;
}

@Controller()
export class ClusterController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(RaftReporter) private readonly raft: RaftReporter,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('getCluster')
  get(): ClusterRow {
    return this.controlPlane.view((tx) => toClusterView(requireCluster(tx)));
  }

  @Handles('patchCluster')
  async patch(
    @Input() { query, body }: RequestOf<'patchCluster'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchCluster'>> {
    const { deployerPermissions: deployerRights, ...extra } = validateValue(ExtraSettings, body);
    const patch = Object.fromEntries(
      Object.entries(body).filter(
        ([key]) =>
          ![ExtraSettings, LogFields, AlertFields, FailoverFields, ReservationFields].some(({ shape }) =>
            Object.hasOwn(shape, key),
          ),
      ),
    );
    const before = settingsOf(this.get());
    const { rev } = await this.writer.write<Cluster>(
      caller,
      {
        action: 'cluster.update',
        target: (cluster) => ({ kind: 'cluster', id: cluster.id, name: cluster.spec.name }),
        detail: (cluster) => summarize(fieldChanges(before, settingsOf(toClusterView(cluster)))),
      },
      (tx) => {
        const spec = validateValue(ClusterSpec, mergePatch(requireCluster(tx).spec, patch));
        const logs = patchedLogFields(requireCluster(tx), body);
        const cluster = updateCluster(tx, {
          spec,
          deployerRights,
          ...extra,
          ...logs,
          ...patchedFailoverFields(body),
          ...patchedAlertFields(requireCluster(tx), body),
          ...patchedReservation(requireCluster(tx), body),
          version: query.version,
        });
        return syncUnlockKey(tx, cluster, this.randomBytes);
      },
    );
    return { rev, item: this.get() };
  }

  @Handles('rotateNetworkKeys')
  async rotateNetworkKeys(@From() caller: Caller): Promise<ResponseOf<'rotateNetworkKeys'>> {
    const { rev } = await this.writer.write<Cluster>(
      caller,
      {
        action: 'networkKeys.rotate',
        target: (cluster) => ({ kind: 'cluster', id: cluster.id, name: cluster.spec.name }),
      },
      rotateNetworkKeys,
    );
    return { rev, item: this.get() };
  }

  @Handles('getJoinTokens')
  async getJoinTokens(@From() caller: Caller): Promise<JoinTokensView> {
    const tokens = this.#joinTokens();
    await this.auditLog.recordDisclosureOnce(caller, 'joinToken.read', JSON.stringify(tokens));
    return tokens;
  }

  #joinTokens(): JoinTokensView {
    return this.controlPlane.view((tx) => ({ ...requireCluster(tx).joinTokens }));
  }

  @Handles('rotateJoinToken')
  async rotateJoinToken(
    @Input() { body }: RequestOf<'rotateJoinToken'>,
    @From() caller: Caller,
  ): Promise<JoinTokensView> {
    const context = toUpdateContext<string>(caller, {
      action: 'joinToken.rotate',
      target: { kind: 'cluster' },
      detail: body.role,
    });
    await this.controlPlane.rotateJoinToken(context, body.role);
    return this.#joinTokens();
  }

  @Handles('getRaft')
  getRaft(): RaftView {
    return this.raft.view();
  }

  @Handles('getRaftProgress')
  getRaftProgress(): RaftView {
    return this.raft.view();
  }

  @Handles('transferLeadership')
  async transferLeadership(@Input() { body }: RequestOf<'transferLeadership'>): Promise<RaftView> {
    const node = this.controlPlane.view((tx) => findNode(tx, body.node, this.controlPlane.nodeId));
    await this.controlPlane.transferLeadership(node.id);
    return this.raft.view();
  }
}
